//! The one reader of files in which an administrator has saved a secret.
//!
//! Windows saves text with a byte order mark, in UTF-16, with CR LF, or with a blank at its end. None of
//! that belongs to the secret.

use std::path::{Path, PathBuf};

use watchword_base::text;
use zeroize::Zeroizing;

use crate::{KeyError, read_private};

/// The content of such a file.
pub struct SecretFile {
    path: PathBuf,
    content: Zeroizing<Vec<u8>>,
}

impl SecretFile {
    /// Reads a file that only its owner may access.
    ///
    /// # Errors
    /// When it cannot be read, is too large, or others may read it.
    pub fn read(path: &Path) -> Result<Self, KeyError> {
        Ok(Self::new(path, read_private(path)?))
    }

    /// For a file whose permissions the caller has checked by other rules.
    pub(crate) fn new(path: &Path, content: Zeroizing<Vec<u8>>) -> Self {
        Self { path: path.to_owned(), content }
    }

    /// The whole text, for a document such as a private key.
    ///
    /// # Errors
    /// When its encoding could only be guessed.
    pub fn text(&self) -> Result<Zeroizing<String>, KeyError> {
        let text = text::certain(&self.content).map(Zeroizing::new);
        text.ok_or_else(|| KeyError::SecretEncoding(self.path.clone()))
    }

    /// The first line, for a secret that another system has, too. Blanks may belong to that.
    ///
    /// # Errors
    /// As [`Self::text`].
    pub fn line(&self) -> Result<Zeroizing<String>, KeyError> {
        Ok(Zeroizing::new(self.text()?.split(['\r', '\n']).take(1).collect()))
    }

    /// The text without blanks and line ends at its end, for a secret of Watchword's own.
    ///
    /// # Errors
    /// As [`Self::text`].
    pub fn passphrase(&self) -> Result<Zeroizing<String>, KeyError> {
        Ok(Zeroizing::new(self.text()?.trim_ascii_end().to_owned()))
    }

    /// The same, for a secret that nobody has to type. It may be random bytes.
    pub fn key_material(&self) -> Zeroizing<Vec<u8>> {
        match self.passphrase() {
            Ok(text) => Zeroizing::new(text.as_bytes().to_vec()),
            Err(_) => Zeroizing::new(self.content.trim_ascii_end().to_vec()),
        }
    }

    /// The bytes as they are. Releases up to 1.0 derived keys from these.
    pub fn raw(&self) -> &[u8] {
        &self.content
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn file(content: &[u8]) -> SecretFile {
        SecretFile::new(Path::new("secret.txt"), Zeroizing::new(content.to_vec()))
    }

    #[test]
    fn secret_is_the_same_however_windows_saves_it() {
        let utf_16: Vec<u8> =
            "\u{feff}sésame\r\n".encode_utf16().flat_map(u16::to_le_bytes).collect();
        for content in
            ["sésame".as_bytes(), "sésame\n".as_bytes(), "\u{feff}sésame\r\n".as_bytes(), &utf_16]
        {
            let file = file(content);
            assert_eq!(*file.line().expect("a line"), "sésame");
            assert_eq!(*file.passphrase().expect("a passphrase"), "sésame");
            assert_eq!(*file.key_material(), "sésame".as_bytes());
        }
        assert_eq!(*file(b"sesame \r\n").passphrase().expect("a passphrase"), "sesame");
        let error = file(b"s\xe9same").line().expect_err("a code page").to_string();
        assert!(error.contains("secret.txt") && error.contains("save it as UTF-8"), "{error}");
        assert_eq!(*file(b"\xe9\0\x01\n").key_material(), b"\xe9\0\x01");
    }
}

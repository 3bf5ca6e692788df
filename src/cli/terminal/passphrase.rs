//! The passphrase of a backup, from a file or from the terminal.

use std::path::PathBuf;

use clap::Args;
use watchword_keys::SecretFile;
use zeroize::Zeroizing;

use crate::Failure;
use crate::terminal::input::{ask, ask_new_password, warn_of_stray_characters};

/// Says where the passphrase comes from.
#[derive(Args)]
pub struct PassphraseArgs {
    /// File containing the passphrase or recovery key, readable only by its owner [default: prompt]
    #[arg(long, value_name = "FILE")]
    pub(crate) passphrase_file: Option<PathBuf>,
}

/// A passphrase, and the file that had it. That may be a pipe, which can be read only once.
struct GivenPassphrase {
    passphrase: Zeroizing<String>,
    file: Option<SecretFile>,
}

impl PassphraseArgs {
    /// Whether a file was named.
    pub fn is_given(&self) -> bool {
        self.passphrase_file.is_some()
    }

    /// Reads the passphrase. A terminal asks twice for a new one.
    pub fn read(&self, is_new: bool) -> Result<Zeroizing<String>, Failure> {
        Ok(self.given(is_new)?.passphrase)
    }

    fn given(&self, is_new: bool) -> Result<GivenPassphrase, Failure> {
        let Some(path) = &self.passphrase_file else {
            let typed = if is_new {
                ask_new_password()?
            } else {
                ask("Recovery key or backup passphrase: ")?.unwrap_or_default()
            };
            return Ok(GivenPassphrase { passphrase: Zeroizing::new(typed), file: None });
        };
        let file = SecretFile::read(path)?;
        let passphrase = file.passphrase()?;
        warn_of_stray_characters(path, &passphrase);
        Ok(GivenPassphrase { passphrase, file: Some(file) })
    }

    /// The passphrase, and what releases up to 1.0 made of a file with it: they kept a byte order mark, and
    /// blanks at its end.
    pub fn candidates(&self) -> Result<Vec<Zeroizing<String>>, Failure> {
        let GivenPassphrase { passphrase, file } = self.given(false)?;
        let mut all = vec![passphrase.clone()];
        for (mark, blank) in [("\u{feff}", ""), ("", " "), ("\u{feff}", " ")] {
            all.push(Zeroizing::new(format!("{mark}{}{blank}", *passphrase)));
        }
        if let Some(file) = &file
            && let Ok(text) = std::str::from_utf8(file.raw())
        {
            all.push(Zeroizing::new(text.trim_end_matches(['\r', '\n']).to_owned()));
        }
        Ok(all)
    }
}

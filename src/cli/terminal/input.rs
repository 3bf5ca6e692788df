//! Reads the user's input: hidden at a terminal, or else from standard input. Also reads the user's
//! text files.

use std::fs::Metadata;
use std::io::{self, BufRead, IsTerminal, Read, stdin};
use std::os::unix::fs::PermissionsExt;
use std::path::{Path, PathBuf};

use clap::Args;
use watchword_base::output::escaped;
use watchword_base::size_limit::{self, Limited, MIB};
use watchword_base::text::{CodePages, Lines};
use watchword_keys::SecretFile;
use watchword_keys::certificate::{FormatError, certificates_in, pem};
use zeroize::Zeroizing;

use crate::Failure;
use crate::terminal::output::{print_note, print_prompt};

/// The largest file other than an import. A node takes no larger request.
const FILE_BYTES_MAX: u64 = 8 * MIB;
/// The longest answer to a prompt, with its line end. A node takes no longer text.
const LINE_BYTES_MAX: u64 = 64 * 1024;

/// How a text file is written.
#[derive(Args)]
pub(crate) struct EncodingArgs {
    /// Code page for non-Unicode files, such as windows-1250 [default: based on your locale]
    #[arg(long, value_name = "CODE_PAGE", value_parser = code_pages)]
    encoding: Option<CodePages>,
}

impl EncodingArgs {
    pub(crate) fn pages(&self) -> CodePages {
        self.encoding.clone().unwrap_or_else(usual_pages)
    }
}

fn code_pages(name: &str) -> Result<CodePages, String> {
    CodePages::named(name).ok_or_else(|| "unknown code page".to_owned())
}

/// The usual code pages for the language of the user who runs the command.
fn usual_pages() -> CodePages {
    let names = ["LC_ALL", "LC_CTYPE", "LANG"].into_iter();
    let mut locales = names.filter_map(|name| std::env::var(name).ok());
    let locale = locales.find(|locale| !locale.is_empty());
    CodePages::of_locale(&locale.unwrap_or_default())
}

/// Reads a file that is no import, such as a certificate or a picture.
pub fn read_file(path: &Path) -> io::Result<Vec<u8>> {
    size_limit::read_file(path, FILE_BYTES_MAX)
}

/// Reads a text file, with LF as the only line end.
pub fn read_text(path: &Path) -> Result<String, Failure> {
    read_long_text(path, FILE_BYTES_MAX)
}

/// The same for a kind of file that has a limit of its own.
pub(crate) fn read_long_text(path: &Path, bytes_max: u64) -> Result<String, Failure> {
    let failed = |error| Failure::new(format!("cannot read {}: {error}", path.display()));
    let file = Limited::open(path, bytes_max).map_err(failed)?;
    let mut lines = Lines::new(file, usual_pages());
    let text = lines.rest().map_err(failed)?;
    note_code_page(path, lines.code_page());
    Ok(text)
}

/// Reads a shared secret: the first line of the file.
pub fn read_secret(file: &Path) -> Result<String, Failure> {
    let secret = SecretFile::read(file)?.line()?;
    warn_of_stray_characters(file, &secret);
    Ok(secret.to_string())
}

/// Warns of what `echo "secret" > file` in cmd.exe adds, and of what nobody could type at a prompt.
pub(crate) fn warn_of_stray_characters(file: &Path, secret: &str) {
    let stray = if secret.contains('\n') {
        "line breaks"
    } else if secret.starts_with('"') && secret.trim_end().ends_with('"') {
        "quotation marks"
    } else if secret.ends_with(char::is_whitespace) {
        "trailing spaces"
    } else {
        return;
    };
    print_note(&format!(
        "watchword: warning: the secret in {} includes its {stray}",
        file.display()
    ));
}

/// Reads a file that only its owner may access.
pub(crate) fn read_private_text(file: &Path) -> Result<Zeroizing<String>, Failure> {
    Ok(SecretFile::read(file)?.text()?)
}

/// Reads the certificates in a file of any format, and returns them in PEM. A key in the same file is
/// left out, so that it is never sent to a node.
pub(crate) fn read_certificates(file: &Path) -> Result<String, Failure> {
    let path = file.display();
    let content = read_file(file);
    let content = content.map_err(|error| Failure::new(format!("cannot read {path}: {error}")))?;
    match certificates_in(&content) {
        Ok(all) if all.is_empty() => Err(Failure::new(format!("{path} contains no certificate"))),
        Ok(all) => Ok(all.iter().map(|one| pem("CERTIFICATE", one)).collect()),
        Err(FormatError::Passphrase) => Err(Failure::new(format!(
            "{path} is encrypted; only its certificates are required, so export them with: \
             openssl pkcs12 -legacy -nokeys -in {path} -out certificates.pem"
        ))),
        Err(error) => Err(Failure::new(format!("{path} contains no certificate: {error}"))),
    }
}

/// The same for several files.
pub(crate) fn read_authorities(files: &[PathBuf]) -> Result<Vec<String>, Failure> {
    files.iter().map(|file| read_certificates(file)).collect()
}

/// Prints which code page was used for a file. It is only a guess.
pub(crate) fn note_code_page(path: &Path, code_page: Option<&str>) {
    if let Some(page) = code_page {
        let path = path.display();
        print_note(&format!("watchword: {path} is not a Unicode file; using code page {page}"));
    }
}

/// Asks for a new password twice, or reads one line if standard input is not a terminal.
pub(crate) fn ask_new_password() -> Result<String, Failure> {
    ask_new("password")
}

/// The same for another secret with the name `what`.
pub(crate) fn ask_new(what: &str) -> Result<String, Failure> {
    if !stdin().is_terminal() {
        return Ok(read_line()?.unwrap_or_default());
    }
    let secret = rpassword::prompt_password(format!("New {what}: "))?;
    if rpassword::prompt_password(format!("Confirm {what}: "))? != secret {
        return Err(Failure::new("the entries do not match; no changes were made"));
    }
    Ok(secret)
}

/// Shows `prompt` and reads the answer, or reads one line if standard input is not a terminal.
/// `None`: the input has ended.
pub fn ask(prompt: &str) -> Result<Option<String>, Failure> {
    if !stdin().is_terminal() {
        return Ok(read_line()?);
    }
    Ok(Some(rpassword::prompt_password(escaped(prompt))?))
}

/// The same for what everybody may see, such as a name: the terminal shows it.
pub(crate) fn ask_openly(prompt: &str) -> Result<Option<String>, Failure> {
    if stdin().is_terminal() {
        print_prompt(prompt);
    }
    Ok(read_line()?)
}

/// Warns that a secret was given on the command line, where `ps` shows it to all users. `instead`
/// is the better option. Call this after the command has succeeded: a command that fails prints
/// only the reason.
pub(crate) fn warn_of_argument(option: &str, instead: &str) {
    print_note(&format!(
        "watchword: warning: the secret passed with {option} was visible to all users of this \
         host; use {instead} instead"
    ));
}

/// Warns if other users may read a file with secrets.
pub(crate) fn warn_of_exposed(path: &Path, metadata: &Metadata) {
    let mode = metadata.permissions().mode() & 0o777;
    if metadata.is_file() && mode & 0o077 != 0 {
        let path = path.display();
        print_note(&format!(
            "watchword: warning: {path} contains secrets and is accessible to other users (mode \
             {mode:03o}); run: chmod 600 {path}"
        ));
    }
}

/// Reads the next line of standard input, without its line end. `None`: the input has ended.
pub(super) fn read_line() -> io::Result<Option<String>> {
    next_line(stdin().lock())
}

fn next_line(input: impl BufRead) -> io::Result<Option<String>> {
    let mut line = Vec::new();
    let length = Read::take(input, LINE_BYTES_MAX + 1).read_until(b'\n', &mut line)?;
    let invalid = |reason: String| io::Error::new(io::ErrorKind::InvalidData, reason);
    if length as u64 > LINE_BYTES_MAX {
        return Err(invalid(format!("the input line exceeds the limit of {LINE_BYTES_MAX} bytes")));
    }
    let line = String::from_utf8(line);
    let line = line.map_err(|_| invalid("the input is not valid UTF-8".to_owned()))?;
    // PowerShell begins what it pipes with a byte order mark.
    let line = line.strip_prefix('\u{feff}').unwrap_or(&line);
    Ok((length > 0).then(|| line.trim_end_matches(['\r', '\n']).to_owned()))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_endless_answer_is_refused() {
        let error = next_line(io::BufReader::new(io::repeat(b'x'))).expect_err("too long");
        assert_eq!(error.to_string(), "the input line exceeds the limit of 65536 bytes");
        assert_eq!(next_line(&b"one\r\ntwo\n"[..]).expect("reads").as_deref(), Some("one"));
        assert_eq!(next_line(io::empty()).expect("reads"), None);
    }
}

//! Files of tokens, from makers of tokens and from other MFA servers.
//!
//! [`read_token_files`] recognises the format by the content. The readers know nothing of nodes, and
//! have no clock. Whatever a file holds becomes an [`Entry`], also what cannot be imported.

mod authelia;
mod entry;
mod fernet;
mod freeipa;
mod google_authenticator;
mod input;
mod keycloak;
mod ldif;
mod maker;
mod multiotp;
mod privacyidea;
mod privacyidea_csv;
mod source;
#[cfg(test)]
mod tests;
mod uri;
mod value;
mod yaml;

use std::collections::{BTreeMap, BTreeSet};

use watchword_base::text::CodePages;

use crate::pskc::RoundBudget;
use input::Input;
use value::shown;

pub use entry::{Entry, Item, Omission, Owner, Pin, TokenState};
pub use source::Source;

/// The most entries that an export may have. Each takes about 1.5 KB until the import is planned.
const ENTRIES_MAX: usize = 120_000;
/// The longest name of a user or realm. Many entries may have a copy of one name.
const NAME_BYTES_MAX: usize = 512;
/// The most warnings, and the most notes. Each file of a folder may have its own.
const REMARKS_MAX: usize = 100;

/// A file with its name.
#[derive(Clone, Copy)]
pub struct NamedFile<'a> {
    /// Its name, with as much of its path as is known. Some sources name the owner only here.
    pub name: &'a str,
    /// Its content.
    pub bytes: &'a [u8],
}

/// What the readers need to know besides the files.
#[derive(Clone, Default)]
pub struct TokenFileOptions<'a> {
    /// The password or key of an encrypted file, as it was handed over.
    pub secret: Option<&'a str>,
    /// The encodings that a file may have, if it is not Unicode.
    pub pages: CodePages,
    /// The time in seconds since 1970, which decides whether a token has expired.
    pub now_seconds: u64,
    /// Whether all tokens go into stock. No entry then has an owner.
    pub into_stock: bool,
}

/// What one export holds.
#[derive(Clone)]
pub struct TokenFile {
    /// Its format.
    pub source: Source,
    /// Everything in it, in its order.
    pub entries: Vec<Entry>,
    /// The users whom the source has disabled, with or without a token.
    pub disabled_users: Vec<Owner>,
    /// What the format lacks and which export is better, or what looks odd.
    pub warnings: Vec<String>,
    /// The parts that were skipped because they hold no tokens.
    pub notes: Vec<String>,
    /// Whether the keys were encrypted.
    pub is_encrypted: bool,
    /// The code page, if the text is not Unicode.
    pub code_page: Option<&'static str>,
}

impl TokenFile {
    /// Each user whom it names, as often as it does.
    pub fn users(&self) -> impl Iterator<Item = &Owner> {
        self.entries.iter().filter_map(|entry| entry.owner.as_ref()).chain(&self.disabled_users)
    }

    fn add_disabled_user(&mut self, name: &str, realm: Option<&str>) -> Result<(), TokenFileError> {
        if self.disabled_users.len() >= ENTRIES_MAX {
            return Err(unusable(format!(
                "the file has more than {ENTRIES_MAX} disabled users; split it into smaller files"
            )));
        }
        if name.len() + realm.map_or(0, str::len) > NAME_BYTES_MAX {
            return Err(unusable("the name of a disabled user is too long"));
        }
        self.disabled_users.extend(Owner::new(name, realm));
        Ok(())
    }

    fn add(&mut self, entry: Entry) -> Result<(), TokenFileError> {
        if self.entries.len() >= ENTRIES_MAX {
            return Err(unusable(format!(
                "the file has more than {ENTRIES_MAX} entries; split it into smaller files"
            )));
        }
        let length = |owner: &Owner| owner.name.len() + owner.realm.as_ref().map_or(0, String::len);
        if entry.owner.as_ref().map_or(0, length) > NAME_BYTES_MAX {
            return Err(unusable(format!("{}: the username is too long", entry.place)));
        }
        self.entries.push(entry);
        Ok(())
    }

    fn warn(&mut self, warning: &str) {
        add_once(&mut self.warnings, warning);
    }

    fn note(&mut self, note: &str) {
        add_once(&mut self.notes, note);
    }
}

fn add_once(list: &mut Vec<String>, text: &str) {
    if list.len() > REMARKS_MAX || list.iter().any(|known| known == text) {
        return;
    }
    let more = "further messages are not shown; import fewer files at a time to see them";
    list.push(if list.len() < REMARKS_MAX { text } else { more }.to_owned());
}

/// Why nothing of an export can be used.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum TokenFileError {
    /// It is encrypted, and no secret was given.
    #[error("the file is encrypted; enter the password or key supplied with it")]
    Encrypted,
    /// The secret is wrong, or the file was changed.
    #[error("incorrect password or key")]
    WrongKey,
    /// Anything else, with the reason. Of several files, it names the one at fault.
    #[error("{0}")]
    Unusable(String),
}

/// A fault in the only record of a file is a fault of the file.
impl From<Omission> for TokenFileError {
    fn from(omission: Omission) -> Self {
        Self::Unusable(omission.to_string())
    }
}

fn unusable(reason: impl Into<String>) -> TokenFileError {
    TokenFileError::Unusable(reason.into())
}

/// Reads one export, which is one file or the files of one folder.
///
/// # Errors
/// When a file is damaged, cut short or of an unknown format, or the secret does not open it. A bad
/// token is an entry of its own, and does not stop the others.
pub fn read_token_files(
    files: &[NamedFile<'_>],
    options: &TokenFileOptions<'_>,
) -> Result<TokenFile, TokenFileError> {
    let rounds = RoundBudget::default();
    let inputs: Result<Vec<_>, _> =
        files.iter().map(|file| Input::new(*file, options, &rounds)).collect();
    let inputs = inputs?;
    let mut sources = inputs.iter().map(|input| input.source);
    let source = sources.find(|source| *source != Source::Table).unwrap_or(Source::Table);
    let mut file = TokenFile {
        source,
        entries: Vec::new(),
        disabled_users: Vec::new(),
        warnings: Vec::new(),
        notes: Vec::new(),
        is_encrypted: false,
        code_page: inputs.iter().find_map(|input| input.code_page),
    };
    match inputs.as_slice() {
        [input] => read(input, &mut file)?,
        inputs => inputs.iter().try_for_each(|input| read_one_of_several(input, &mut file))?,
    }
    if file.entries.is_empty() {
        return Err(unusable(match source {
            Source::Keycloak => keycloak::NO_TOKENS,
            Source::FreeIpa => freeipa::NO_TOKENS,
            // Its warnings say more, and an empty table has never been an error.
            Source::Table if !file.warnings.is_empty() => return Ok(file),
            _ => "no tokens found",
        }));
    }
    // A user may be in another file of the folder than the tokens.
    let disabled: BTreeSet<_> = file.disabled_users.iter().map(identity).collect();
    for entry in &mut file.entries {
        let is_disabled = entry.owner.as_ref().is_some_and(|it| disabled.contains(&identity(it)));
        if is_disabled && entry.state == TokenState::Active {
            entry.state = TokenState::OwnerDisabled;
        }
        entry.owner.take_if(|_| options.into_stock);
    }
    if options.into_stock {
        file.disabled_users.clear();
    }
    if let Some(warning) = namesakes(&file.entries) {
        file.warn(&warning);
    }
    Ok(file)
}

fn identity(owner: &Owner) -> (String, Option<String>) {
    (owner.name.to_lowercase(), owner.realm.clone())
}

fn read(input: &Input<'_>, file: &mut TokenFile) -> Result<(), TokenFileError> {
    if input.text.trim().is_empty() {
        return Err(unusable("the file is empty"));
    }
    if input.source != file.source {
        return Err(unusable(format!(
            "the format does not match the other files ({})",
            file.source
        )));
    }
    match input.source {
        Source::Pskc | Source::PrivacyIdeaPskc => maker::read_pskc(input, file),
        Source::Table => maker::read_table(input, file),
        Source::PrivacyIdea => privacyidea::read_encrypted(input, file),
        Source::PrivacyIdeaYaml => privacyidea::read_yaml(input, file),
        Source::PrivacyIdeaCsv => privacyidea_csv::read(input, file),
        Source::Keycloak => keycloak::read(input, file),
        Source::AutheliaCsv => authelia::read_csv(input, file),
        Source::AutheliaYaml => authelia::read_yaml(input, file),
        Source::Uris => uri::read(input, file),
        Source::FreeIpa => freeipa::read(input, file),
        Source::MultiOtp => multiotp::read(input, file),
        Source::GoogleAuthenticator => google_authenticator::read(input, file),
    }
}

/// Reads a file of a folder, and names it in what comes of it.
fn read_one_of_several(input: &Input<'_>, file: &mut TokenFile) -> Result<(), TokenFileError> {
    let (before, name) = (file.entries.len(), input.shown_name());
    match (read(input, file), file.source.is_per_user()) {
        // One user's damaged file is like one bad row.
        (Err(TokenFileError::Unusable(reason)), true) => {
            file.add(Entry::omitted(name, Omission::Invalid(reason)))
        }
        (Err(TokenFileError::Unusable(reason)), false) => {
            Err(unusable(format!("{name}: {reason}")))
        }
        (Ok(()), false) => {
            for entry in file.entries.iter_mut().skip(before) {
                entry.place = format!("{name}, {}", entry.place);
            }
            Ok(())
        }
        (result, _) => result,
    }
}

/// A warning if one name occurs in two realms: these may be two people.
fn namesakes(entries: &[Entry]) -> Option<String> {
    let mut realms = BTreeMap::new();
    entries.iter().filter_map(|entry| entry.owner.as_ref()).find_map(|owner| {
        let realm = owner.realm.as_deref()?;
        let first = *realms.entry(owner.name.to_lowercase()).or_insert(realm);
        (first != realm).then(|| {
            let (name, first, realm) = (shown(&owner.name), shown(first), shown(realm));
            format!(
                "{name:?} exists in realms {first:?} and {realm:?}; these may be different users"
            )
        })
    })
}

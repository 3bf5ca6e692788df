//! Reads a configuration from TOML, resolves its references, and knows the line of each value.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};

use serde_json::{Map, Value};
use toml::Spanned;
use toml::de::{DeTable, DeValue};
use watchword_api::{
    CONFIGURATION_BYTES_MAX, Configuration, REFERENCED_BYTES_MAX, STORED_SECRET, Setting,
    SettingKind, picture_uri, without_secret,
};
use watchword_base::invisible;
use watchword_base::size_limit::MIB;

use crate::Failure;
use crate::terminal::input::{
    read_file, read_long_text, read_private_text, read_secret, read_text,
};

const SETTINGS: &str = "settings";
/// Longest name of a value, with those of its tables, in bytes. Each value keeps a copy.
const PATH_BYTES_MAX: usize = 1_000;
const ERRORS_MAX: usize = 100;
/// Fields that must be references, so that the file can be kept under version control.
const SECRET_FIELDS: [&str; 4] = ["secret", "password", "token", "routing_key"];

/// Tables of a source whose keys are an administrator's choice, and may be `file` or `token`.
const FREE_KEYS: [&str; 3] = ["attributes", "user_attributes", "usernames"];

/// A file that was read.
pub(super) struct ConfigurationFile {
    path: PathBuf,
    text: String,
    /// Where each value begins, by its section, its record and its fields.
    offsets: BTreeMap<Vec<String>, usize>,
    errors: Vec<Failure>,
    /// The size of the files and variables that were read for its references.
    referenced_bytes: u64,
    /// Whether secrets must be references.
    refuses_secrets: bool,
}

impl ConfigurationFile {
    pub(super) fn read(path: &Path) -> Result<(Self, Configuration), Failure> {
        let text = read_long_text(path, CONFIGURATION_BYTES_MAX as u64)?;
        let mut file = Self::new(path, &text);
        let root = file.parse(&text)?;
        let mut configuration = Configuration::new();
        for (name, section) in root.get_ref() {
            let (offset, name) = (name.span().start, name.get_ref().to_string());
            let Some(table) = section.get_ref().as_table() else {
                let reason = format!("{name} must be a section, as `config export` prints them");
                return Err(file.failure(Some(offset), &reason));
            };
            file.offsets.insert(vec![name.clone()], offset);
            let mut records = BTreeMap::new();
            file.read_records(&name, "", table, &mut records)?;
            configuration.insert(name, records);
        }
        file.finish(configuration)
    }

    /// Reads a file that has only settings, without the heading of their section.
    pub(super) fn read_settings(path: &Path) -> Result<(Self, Configuration), Failure> {
        let text = read_text(path)?;
        let mut file = Self { refuses_secrets: false, ..Self::new(path, &text) };
        let root = file.parse(&text)?;
        let mut records = BTreeMap::new();
        file.read_records(SETTINGS, "", root.get_ref(), &mut records)?;
        file.finish([(SETTINGS.to_owned(), records)].into())
    }

    fn new(path: &Path, text: &str) -> Self {
        Self {
            path: path.to_owned(),
            text: text.to_owned(),
            offsets: BTreeMap::new(),
            errors: Vec::new(),
            referenced_bytes: 0,
            refuses_secrets: true,
        }
    }

    fn parse<'a>(&self, text: &'a str) -> Result<Spanned<DeTable<'a>>, Failure> {
        let root = DeTable::parse(text).map_err(|error| {
            self.failure(error.span().map(|span| span.start), &error.message().replace('\n', ", "))
        })?;
        if root.get_ref().is_empty() {
            return Err(self.failure(None, "the file is empty"));
        }
        Ok(root)
    }

    fn finish(self, configuration: Configuration) -> Result<(Self, Configuration), Failure> {
        if !self.errors.is_empty() {
            return Err(Failure::several(self.errors));
        }
        Ok((self, configuration))
    }

    /// The error for a request whose body is wrong at `pointer`.
    pub(super) fn failure_at(&self, pointer: &str, reason: &str) -> Failure {
        let parts =
            pointer.split('/').skip(2).map(|part| part.replace("~1", "/").replace("~0", "~"));
        let parts: Vec<_> = parts.collect();
        let record = parts.get(..2).unwrap_or(&parts);
        // Operations name a field without the tables around it.
        let field = parts.iter().skip(2).rfind(|part| part.parse::<usize>().is_err());
        let in_record = || {
            let mut paths = self.offsets.iter();
            paths
                .find(|(path, _)| path.starts_with(record) && path.last() == field)
                .map(|(_, at)| at)
        };
        let offset =
            self.offsets.get(&parts).or_else(in_record).or_else(|| self.offsets.get(record));
        self.failure(offset.copied(), reason)
    }

    fn failure(&self, offset: Option<usize>, reason: &str) -> Failure {
        let before = offset.and_then(|offset| self.text.get(..offset));
        let line = before
            .map_or_else(String::new, |it| format!("line {}: ", it.matches('\n').count() + 1));
        Failure::new(format!("{}: {line}{reason}", self.path.display()))
    }

    /// The names of settings have dots, which TOML reads as nested tables unless they are quoted.
    fn read_records(
        &mut self,
        section: &str,
        prefix: &str,
        table: &DeTable<'_>,
        records: &mut BTreeMap<String, Value>,
    ) -> Result<(), Failure> {
        for (key, value) in table {
            let (offset, name) = (key.span().start, format!("{prefix}{}", key.get_ref()));
            self.check_length(section.len() + name.len(), offset)?;
            if section == SETTINGS
                && let Some(inner) =
                    value.get_ref().as_table().filter(|it| Reference::of(it).is_none())
            {
                self.read_records(section, &format!("{name}."), inner, records)?;
                continue;
            }
            let record = self.convert(vec![section.to_owned(), name.clone()], offset, value)?;
            if records.insert(name.clone(), record).is_some() {
                return Err(
                    self.failure(Some(offset), &format!("{name} is specified more than once"))
                );
            }
        }
        Ok(())
    }

    fn check_length(&self, path_bytes: usize, offset: usize) -> Result<(), Failure> {
        if path_bytes <= PATH_BYTES_MAX {
            return Ok(());
        }
        Err(self.failure(Some(offset), &format!("a name is longer than {PATH_BYTES_MAX} bytes")))
    }

    /// An invalid value is noted in `errors`, so that the others are checked too.
    fn convert(
        &mut self,
        path: Vec<String>,
        offset: usize,
        value: &Spanned<DeValue<'_>>,
    ) -> Result<Value, Failure> {
        self.check_length(path.iter().map(String::len).sum(), offset)?;
        let below = |part: String| [path.as_slice(), &[part]].concat();
        let converted = match value.get_ref() {
            DeValue::String(text) if self.refuses_secrets && is_secret(&path, text) => Err(
                r#"secrets must not be in this file; use { file = "PATH" } or { env = "NAME" }"#
                    .to_owned(),
            ),
            DeValue::String(text) => Ok(text.as_ref().into()),
            DeValue::Integer(number) => i64::from_str_radix(number.as_str(), number.radix())
                .map(Value::from)
                .map_err(|error| error.to_string()),
            DeValue::Float(_) => Err("expected a whole number".to_owned()),
            DeValue::Boolean(value) => Ok((*value).into()),
            DeValue::Datetime(date) => Ok(date.to_string().into()),
            DeValue::Array(items) => {
                let numbered = items.iter().enumerate();
                let items = numbered
                    .map(|(at, it)| self.convert(below(at.to_string()), it.span().start, it));
                Ok(items.collect::<Result<_, _>>()?)
            }
            DeValue::Table(table) => match Reference::of(table).filter(|_| !has_free_keys(&path)) {
                // Further errors would not be shown, and each may have read a large file.
                Some(_) if self.errors.len() >= ERRORS_MAX => Ok(Value::Null),
                Some(reference) => {
                    let resolved = self.resolve(&path, reference);
                    if let Ok(text) = &resolved {
                        self.count_reference(reference, text, offset)?;
                    }
                    resolved.map(Value::from)
                }
                None => {
                    let mut fields = Map::new();
                    for (key, value) in table {
                        let name = key.get_ref().to_string();
                        fields.insert(
                            name.clone(),
                            self.convert(below(name), key.span().start, value)?,
                        );
                    }
                    Ok(fields.into())
                }
            },
        };
        let converted = converted.unwrap_or_else(|reason| {
            if self.errors.len() < ERRORS_MAX {
                self.errors
                    .push(self.failure(Some(offset), &format!("{}: {reason}", path.join("."))));
            }
            Value::Null
        });
        self.offsets.insert(path, offset);
        Ok(converted)
    }

    /// Adds a reference that was resolved to `text` to the total.
    fn count_reference(
        &mut self,
        reference: Reference<'_>,
        text: &str,
        offset: usize,
    ) -> Result<(), Failure> {
        // Of a secret file, all is read and only one line is kept.
        let file = match reference {
            Reference::File(name) => std::fs::metadata(self.beside(name)).ok(),
            Reference::Variable(_) | Reference::Keep => None,
        };
        self.referenced_bytes += file.map_or(0, |file| file.len()).max(text.len() as u64);
        if self.referenced_bytes <= REFERENCED_BYTES_MAX as u64 {
            return Ok(());
        }
        let reason = format!(
            "the referenced files and variables exceed the limit of {} MiB in total; check these \
             references, or split the configuration into several files",
            REFERENCED_BYTES_MAX as u64 / MIB
        );
        Err(self.failure(Some(offset), &reason))
    }

    fn beside(&self, name: &str) -> PathBuf {
        self.path.with_file_name("").join(name)
    }

    fn resolve(&self, path: &[String], reference: Reference<'_>) -> Result<String, String> {
        let text = match reference {
            Reference::Keep => STORED_SECRET.to_owned(),
            Reference::Variable(name) => std::env::var(name)
                .map_err(|_| format!("environment variable {name} is not set"))?,
            Reference::File(name) => read_referenced(path, &self.beside(name))?,
        };
        match text.trim_end_matches(['\r', '\n']) {
            "" => Err("the referenced value is empty".to_owned()),
            // Another system may have the same secret, with all its spaces.
            text if is_secret(path, text) || matches!(reference, Reference::File(_)) => {
                Ok(text.to_owned())
            }
            text => match invisible::check_ends(text) {
                Ok(()) => Ok(text.to_owned()),
                Err(error) => Err(format!("the referenced value {error}")),
            },
        }
    }
}

/// A value that is kept elsewhere.
#[derive(Clone, Copy)]
enum Reference<'a> {
    File(&'a str),
    Variable(&'a str),
    Keep,
}

impl<'a> Reference<'a> {
    fn of(table: &'a DeTable<'_>) -> Option<Self> {
        let (key, value) = table.iter().next().filter(|_| table.len() == 1)?;
        match (key.get_ref().as_ref(), value.get_ref()) {
            ("file", DeValue::String(name)) => Some(Self::File(name)),
            ("env", DeValue::String(name)) => Some(Self::Variable(name)),
            ("keep", DeValue::Boolean(true)) => Some(Self::Keep),
            _ => None,
        }
    }
}

/// Reads `file` for the field at `path`.
fn read_referenced(path: &[String], file: &Path) -> Result<String, String> {
    let setting = setting_at(path).and_then(|key| Setting::find(key).ok());
    if setting.is_some_and(|it| matches!(it.kind, SettingKind::Picture)) {
        let content = read_file(file).map_err(|error| format!("{}: {error}", file.display()))?;
        return picture_uri(&content).ok_or_else(|| "not a PNG or SVG image".to_owned());
    }
    let text = if is_secret(path, "any text") { read_secret_or_key(file) } else { read_text(file) };
    text.map_err(|Failure(reason)| reason)
}

/// A provider's key in PEM or JSON has several lines. Any other secret is read as by `--secret-file`.
fn read_secret_or_key(file: &Path) -> Result<String, Failure> {
    let text = read_private_text(file)?;
    let is_key = text.contains("PRIVATE KEY-----");
    if is_key { Ok(text.to_string()) } else { read_secret(file) }
}

/// Whether `text` would be a secret in the field at `path`.
fn is_secret(path: &[String], text: &str) -> bool {
    match (setting_at(path), path) {
        (Some(key), _) => without_secret(key, text) != text,
        (None, [table @ .., _]) if has_free_keys(table) => false,
        (None, [_, _, .., table, field]) if table == "webhook" && field == "url" => true,
        (None, [_, _, .., field]) => SECRET_FIELDS.contains(&field.as_str()),
        (None, _) => false,
    }
}

fn has_free_keys(table: &[String]) -> bool {
    matches!(table, [section, _, .., name] if section == "sources" && FREE_KEYS.contains(&name.as_str()))
}

fn setting_at(path: &[String]) -> Option<&str> {
    match path {
        [section, key] if section == SETTINGS => Some(key),
        _ => None,
    }
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;
    use proptest::test_runner::RngSeed;
    use serde_json::json;

    use super::*;
    use crate::command::administration::configuration::export::to_toml;

    fn read(text: &str) -> Result<Configuration, String> {
        let directory = tempfile::tempdir().expect("a directory");
        let path = directory.path().join("cluster.toml");
        std::fs::write(&path, text).expect("written");
        ConfigurationFile::read(&path).map(|(_, it)| it).map_err(|Failure(reason)| reason)
    }

    #[test]
    fn secret_is_the_first_line_of_its_file_and_a_key_is_all_of_it() {
        let key = "-----BEGIN PRIVATE KEY-----\nAAAA\n-----END PRIVATE KEY-----";
        for (content, expected) in [("swordfish\r\nfor the VPN\r\n", "swordfish"), (key, key)] {
            let file = tempfile::NamedTempFile::new().expect("a private file");
            std::fs::write(&file, content).expect("written");
            let path = ["providers", "any", "password"].map(str::to_owned);
            assert_eq!(read_referenced(&path, file.path()).as_deref(), Ok(expected));
        }
    }

    proptest! {
        #![proptest_config(ProptestConfig { failure_persistence: None, rng_seed: RngSeed::Fixed(1), ..ProptestConfig::default() })]

        #[test]
        fn an_export_reads_back(name in ".{1,60}", text in ".{0,60}") {
            let record = json!({ "policy": { "allowed_groups": [text], "application": text } });
            let configuration = serde_json::from_value(json!({ "applications": { name: record } }));
            let configuration: Configuration = configuration.expect("a configuration");
            let written = to_toml(&configuration).expect("TOML");
            prop_assert_eq!(read(&watchword_base::output::escaped_lines(&written)), Ok(configuration));
        }
    }

    #[test]
    fn attribute_that_is_called_like_a_reference_or_a_secret_reads_back() {
        for name in ["file", "env", "token"] {
            let source = json!({ "user_attributes": { name: "extensionAttribute1" } });
            let configuration = serde_json::from_value(json!({ "sources": { "corp": source } }));
            let configuration: Configuration = configuration.expect("a configuration");
            assert_eq!(read(&to_toml(&configuration).expect("TOML")), Ok(configuration));
        }
    }

    #[test]
    fn a_setting_may_be_written_in_every_way_of_toml() {
        let directory = tempfile::tempdir().expect("a directory");
        let path = directory.path().join("settings.toml");
        for text in ["'lockout.minutes' = 45", "lockout.minutes = 45", "[lockout]\nminutes = 45"] {
            std::fs::write(&path, text).expect("written");
            let (_, found) = ConfigurationFile::read_settings(&path).expect(text);
            assert_eq!(json!(found), json!({ "settings": { "lockout.minutes": 45 } }), "{text}");
        }
    }

    #[test]
    fn references_are_limited_together() {
        let file = tempfile::NamedTempFile::new().expect("a file");
        std::fs::write(&file, "a".repeat(4 * MIB as usize)).expect("written");
        let record =
            |number| format!("d{number}.ldap.authorities = [{{ file = {:?} }}]\n", file.path());
        let text = format!("[directories]\n{}", (10..10_000).map(record).collect::<String>());
        assert!(read(&text).is_err_and(|reason| reason.contains("limit of 64 MiB in total")));
    }

    #[test]
    fn a_huge_name_over_many_items_is_refused() {
        let text = format!("[groups]\n{} = [{}]", "a".repeat(200_000), "1,".repeat(20_000));
        assert!(read(&text).is_err_and(|reason| reason.contains("line 2: a name is longer")));
    }
}

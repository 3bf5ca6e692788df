//! Environment variables that override the keys of the configuration file, such as `WATCHWORD_PEERS__ADVERTISE`.
//!
//! Kubernetes sets variables such as `WATCHWORD_PORT` for a service of that name. So only names with two
//! underscores, and those of the keys outside any section, count.

use std::ffi::OsString;

use toml::{Table, Value};
use watchword_base::invisible;

use super::file::check_value;

const PREFIX: &str = "WATCHWORD_";
const SEPARATOR: &str = "__";
const TOP_LEVEL_KEYS: [&str; 3] = ["data_dir", "backup_dir", "dual_stack"];
/// Without these, a node may create an empty cluster. So a variable that nearly names one is an error.
const SAFEGUARDS: [&str; 4] =
    ["data_dir", "node__cluster", "bootstrap__join_only", "bootstrap__create_until"];

/// The keys that are true or false. For any other, `no` or `1` is a name or a number.
const BOOLEANS: [&str; 4] =
    ["dual_stack", "bootstrap__join_only", "node__witness", "peers__outbound_only"];

/// The variables that override keys, in the order of their names.
#[derive(Default)]
pub(super) struct Overrides(Vec<Override>);

struct Override {
    variable: String,
    /// The sections and the key, in lower case and still joined.
    path: String,
    value: OsString,
}

impl Overrides {
    pub(super) fn among(variables: impl IntoIterator<Item = (OsString, OsString)>) -> Self {
        let recognise = |(name, value): (OsString, OsString)| {
            let variable = name.into_string().ok()?;
            let path = invisible::visible(&variable).strip_prefix(PREFIX)?.to_ascii_lowercase();
            let is_key = path.contains(SEPARATOR) || TOP_LEVEL_KEYS.contains(&path.as_str());
            (is_key || misspelt(&path).is_some()).then_some(Override { variable, path, value })
        };
        let mut all: Vec<_> = variables.into_iter().filter_map(recognise).collect();
        all.sort_by(|one, other| one.variable.cmp(&other.variable));
        Self(all)
    }

    pub(super) fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    /// Whether they name the data directory. Then the node needs no file.
    pub(super) fn has_data_dir(&self) -> bool {
        self.0.iter().any(|it| it.path == "data_dir" || misspelt(&it.path) == Some("data_dir"))
    }

    /// Their names, for an error message.
    pub(super) fn names(&self) -> String {
        Vec::from_iter(self.0.iter().map(|it| it.variable.as_str())).join(", ")
    }

    /// Writes them into the content of a file.
    pub(super) fn apply(&self, file: &mut Table) -> Result<(), String> {
        for Override { variable, path, value } in &self.0 {
            invisible::check(variable).map_err(|error| format!("the name {variable:?} {error}"))?;
            let text = value.to_str().ok_or_else(|| format!("{variable} is not valid UTF-8"))?;
            if let Some(key) = misspelt(path) {
                let meant = key.to_ascii_uppercase();
                return Err(format!("unknown variable {variable}; use {PREFIX}{meant}"));
            }
            // A template leaves a variable empty when its value is missing.
            if text.trim().is_empty() {
                return Err(format!("{variable} is empty; give it a value, or unset it"));
            }
            invisible::check_ends(text).map_err(|error| format!("{variable} {error}"))?;
            let mut names: Vec<&str> = path.split(SEPARATOR).collect();
            let Some(key) = names.pop() else { continue };
            let mut section = &mut *file;
            for name in names {
                let inner = section.entry(name).or_insert_with(|| Table::new().into());
                section = inner
                    .as_table_mut()
                    .ok_or_else(|| format!("{variable}: {name} is not a section"))?;
            }
            let value = if BOOLEANS.contains(&path.as_str()) {
                let invalid = || format!("{variable} must be true or false, not {text:?}");
                watchword_core::yes_no::parse(text).ok_or_else(invalid)?.into()
            } else {
                parse(text)
            };
            check_value(variable, &value)?;
            section.insert(key.to_owned(), value);
        }
        Ok(())
    }
}

/// The safeguard from which `path` differs only in its underscores.
fn misspelt(path: &str) -> Option<&'static str> {
    SAFEGUARDS.into_iter().find(|key| *key != path && key.replace('_', "") == path.replace('_', ""))
}

/// A value as in the file, except that a text needs no quotes.
fn parse(text: &str) -> Value {
    match text.parse::<Value>() {
        // No key takes these, so they are texts that happen to look like them.
        Err(_) | Ok(Value::Float(_) | Value::Datetime(_)) => text.into(),
        Ok(value) => value,
    }
}

#[cfg(test)]
mod tests {
    use std::path::Path;

    use super::*;
    use crate::config::Config;

    fn parse(file: &str, variables: &[(&str, &str)]) -> Result<Config, String> {
        let variables = variables.iter().map(|(name, value)| (name.into(), value.into()));
        let parsed = Config::parse(Path::new("w.toml"), file, &Overrides::among(variables));
        parsed.map_err(|error| error.to_string())
    }

    #[test]
    fn a_variable_wins_over_the_file_and_foreign_ones_are_ignored() {
        let variables = [
            ("WATCHWORD_DATA_DIR", "/data"),
            ("WATCHWORD_PEERS__LISTEN", "[::]:7401"),
            ("WATCHWORD_PEERS__ADVERTISE", "192.0.2.1"),
            ("WATCHWORD_RADIUS__IN_FLIGHT_MAX", "9"),
            ("WATCHWORD_BOOTSTRAP__PEERS", r#"["192.0.2.1", "b:1"]"#),
            ("WATCHWORD_BOOTSTRAP__SECRET_FILE", "/secret"),
            ("WATCHWORD_PORT", "tcp://192.0.2.9:443"),
        ];
        let config = parse("[peers]\nadvertise = 'a'\nsearch = ['s:1']\n", &variables).unwrap();
        assert_eq!(config.peers.advertised(), "192.0.2.1:7401");
        assert_eq!((config.peers.search.len(), config.radius.in_flight_max), (1, 9));
        assert_eq!(Vec::from_iter(config.bootstrap.unwrap().peers), ["192.0.2.1:7401", "b:1"]);
    }

    #[test]
    fn booleans_are_read_as_templates_write_them() {
        for (text, expected) in
            [("True", true), ("yes", true), ("1", true), ("FALSE", false), ("off", false)]
        {
            let variables =
                [("WATCHWORD_PEERS__OUTBOUND_ONLY", text), ("WATCHWORD_NODE__SITE", "no")];
            assert_eq!(
                parse("data_dir = 'd'", &variables).expect(text).peers.outbound_only,
                expected
            );
        }
        let said = parse("data_dir = 'd'", &[("WATCHWORD_DUAL_STACK", "maybe")]).unwrap_err();
        assert!(said.contains("WATCHWORD_DUAL_STACK must be true or false"), "{said}");
    }

    #[test]
    fn an_invisible_character_is_refused_in_any_value_and_in_a_name() {
        for letter in
            ['\r', '\n', '\t', ' ', '\u{a0}', '\u{200b}', '\u{feff}', '\u{202e}', '\u{3164}']
        {
            let escaped = format!("\\u{:04X}", u32::from(letter));
            let expected = format!("invisible character U+{:04X}", u32::from(letter));
            let refused = [
                parse("", &[("WATCHWORD_DATA_DIR", &format!("/data{letter}"))]),
                parse("", &[("WATCHWORD_DATA_DIR", &format!("{letter}/data"))]),
                parse("", &[("WATCHWORD_DATA_DIR", &format!("\"/data{escaped}\""))]),
                parse("data_dir = 'd'", &[(&format!("{letter}WATCHWORD_DATA_DIR"), "/data")]),
                parse("data_dir = 'd'", &[("WATCHWORD_NODE__CLUSTER", &format!("prod{letter}"))]),
                parse(&format!("data_dir = \"/data{escaped}\""), &[]),
                parse(&format!("data_dir = 'd'\npeers.search = [\"a{escaped}\"]"), &[]),
            ];
            for said in refused.map(Result::unwrap_err) {
                assert!(said.contains(&expected), "{said}");
            }
        }
        assert!(parse("", &[("WATCHWORD_DATA_DIR", "/my données")]).is_ok());
    }

    #[test]
    fn manual_has_no_other_boolean_key() {
        let manual = include_str!("../../../docs/reference/configuration.md");
        let rows = manual.lines().filter_map(|line| line.strip_prefix("| `")?.split_once("` | `"));
        let booleans = rows
            .filter(|(_, default)| default.starts_with("false`") || default.starts_with("true`"));
        let keys = booleans.map(|(key, _)| key.trim_start_matches('[').replace("] ", SEPARATOR));
        assert_eq!(std::collections::BTreeSet::from_iter(keys), BOOLEANS.map(str::to_owned).into());
    }

    #[test]
    fn a_mistake_is_blamed_on_the_file_or_on_the_environment() {
        let level = ("WATCHWORD_LOG__LEVEL", "warn");
        for (file, variable, expected) in [
            ("data_dir = 'd'\n[log]\nlevle = 'warn'", level, "line 3: unknown field `levle`"),
            ("data_dir = 'd'", ("WATCHWORD_LOG__LEVLE", "warn"), "WATCHWORD_LOG__LEVLE"),
            ("data_dir = 'd'", ("WATCHWORD_PEERS__LISTEN", "7400"), "peers.listen"),
            ("data_dir = 'd'", ("WATCHWORD_DATA_DIR", ""), "WATCHWORD_DATA_DIR is empty"),
            ("data_dir = 'd'", ("WATCHWORD_DATADIR", "/data"), "use WATCHWORD_DATA_DIR"),
            ("data_dir = 'd'", ("WATCHWORD_BOOTSTRAP_JOIN_ONLY", "true"), "BOOTSTRAP__JOIN_ONLY"),
            ("data_dir = 'd'", ("WATCHWORD_DATA_DIR__X", "y"), "data_dir is not a section"),
            (
                "data_dir = 'd'\n[bootstrap]\npeers = ['a']\nsecret_file = 's'",
                level,
                "must include",
            ),
        ] {
            let said = parse(file, &[variable]).unwrap_err();
            assert!(said.contains(expected) && !said.contains('\n'), "{said}");
        }
    }
}

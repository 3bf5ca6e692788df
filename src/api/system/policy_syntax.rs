//! The values of a policy that are written as text, each with its one parser and its one printer.
//!
//! Names and dates stay text here: only a node knows its directories, its dictionaries and its time zone.

use std::convert::Infallible;
use std::fmt;
use std::str::FromStr;

use watchword_core::client::SecondFactor;
use watchword_core::factor::Factor;

use crate::InvalidRequest;

/// The allowed methods: `none`, `any`, or a list such as `app,totp`.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct AllowedMethods(pub SecondFactor);

impl From<&SecondFactor> for AllowedMethods {
    fn from(methods: &SecondFactor) -> Self {
        Self(methods.clone())
    }
}

impl FromStr for AllowedMethods {
    type Err = InvalidRequest;

    fn from_str(text: &str) -> Result<Self, InvalidRequest> {
        let list = match text.trim() {
            "none" => return Ok(Self(SecondFactor::None)),
            "any" => return Ok(Self(SecondFactor::Any)),
            list => list,
        };
        let mut factors = Vec::new();
        for word in list.split(',') {
            let name = word.trim();
            let Some(factor) = Factor::ALL.into_iter().find(|it| it.name() == name) else {
                let known = Factor::ALL.map(Factor::name).join(", ");
                return Err(InvalidRequest::new(format!(
                    "unknown second factor {word:?}; valid values: none, any, {known}"
                )));
            };
            if factors.contains(&factor) {
                return Err(InvalidRequest::new(format!("{name} is listed more than once")));
            }
            factors.push(factor);
        }
        Ok(Self(SecondFactor::Only(factors.into())))
    }
}

impl fmt::Display for AllowedMethods {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match &self.0 {
            SecondFactor::None => f.write_str("none"),
            SecondFactor::Any => f.write_str("any"),
            SecondFactor::Only(factors) => write_list(f, factors.iter().map(|it| it.name())),
        }
    }
}

/// The allowed methods of one group: `GROUP: METHODS`.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct GroupMethods {
    /// The group's name, which may contain colons.
    pub group: String,
    /// What its members can use.
    pub methods: AllowedMethods,
}

impl FromStr for GroupMethods {
    type Err = InvalidRequest;

    fn from_str(text: &str) -> Result<Self, InvalidRequest> {
        let text = text.trim();
        let (group, methods) = text.rsplit_once(':').ok_or_else(|| {
            InvalidRequest::new(format!("invalid value {text:?}; use the format GROUP: FACTORS"))
        })?;
        Ok(Self { group: group.trim().to_owned(), methods: methods.parse()? })
    }
}

impl fmt::Display for GroupMethods {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}: {}", self.group, self.methods)
    }
}

/// The users who need no MFA: `none`, or a list such as `disabled,undelivered,unenrolled:2027-02-01`.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct PolicyExemptions {
    /// Disabled users.
    pub disabled: bool,
    /// Users whom no provider reaches.
    pub undelivered: bool,
    /// Users who have never enrolled, until this day starts.
    pub unenrolled_until: Option<String>,
}

impl PolicyExemptions {
    /// The day of a grace period that never ends.
    pub const NO_DEADLINE: &'static str = "9999-12-31";
}

impl FromStr for PolicyExemptions {
    type Err = InvalidRequest;

    fn from_str(text: &str) -> Result<Self, InvalidRequest> {
        let mut exemptions = Self::default();
        for word in text.split(',').map(str::trim) {
            match word.split_once(':') {
                None if word == "none" => {}
                None if word == "disabled" => exemptions.disabled = true,
                None if word == "undelivered" => exemptions.undelivered = true,
                Some(("unenrolled", day)) => exemptions.unenrolled_until = Some(day.to_owned()),
                _ => {
                    let known = "none, disabled, undelivered, unenrolled:DATE";
                    let reason = format!("unknown exemption {word:?}; valid values: {known}");
                    return Err(InvalidRequest::new(reason));
                }
            }
        }
        Ok(exemptions)
    }
}

impl fmt::Display for PolicyExemptions {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let unenrolled = self.unenrolled_until.as_ref().map(|day| format!("unenrolled:{day}"));
        let words = [
            self.disabled.then_some("disabled"),
            self.undelivered.then_some("undelivered"),
            unenrolled.as_deref(),
        ];
        write_list(f, words.into_iter().flatten())
    }
}

/// Who verifies the password, in order: a list such as `corp,local`. Empty, or `none`: the application.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct PasswordSources(pub Vec<PasswordSource>);

/// One of the [`PasswordSources`].
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum PasswordSource {
    /// Watchword's own passwords.
    Local,
    /// The directory with this name.
    Directory(String),
}

impl PasswordSources {
    /// In place of a list: the directory from which each user is synced, and Watchword for all others. A
    /// directory with this name takes precedence.
    pub const USER_SOURCE: &str = "user-source";
}

impl FromStr for PasswordSources {
    type Err = Infallible;

    fn from_str(text: &str) -> Result<Self, Infallible> {
        let source = |name: &str| match name.trim() {
            "local" => PasswordSource::Local,
            name => PasswordSource::Directory(name.to_owned()),
        };
        Ok(Self(match text.trim() {
            "none" => Vec::new(),
            list => list.split(',').map(source).collect(),
        }))
    }
}

impl fmt::Display for PasswordSources {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let names = self.0.iter().map(|source| match source {
            PasswordSource::Local => "local",
            PasswordSource::Directory(name) => name.as_str(),
        });
        write_list(f, names)
    }
}

/// Which attributes of an upstream RADIUS server are forwarded.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum AttributeFilter {
    /// `all`.
    All,
    /// `only:NAME,NAME`.
    Only(Vec<String>),
    /// `except:NAME,NAME`.
    Except(Vec<String>),
}

impl FromStr for AttributeFilter {
    type Err = InvalidRequest;

    fn from_str(text: &str) -> Result<Self, InvalidRequest> {
        let names = |list: &str| -> Vec<String> {
            list.split(',').map(str::trim).filter(|it| !it.is_empty()).map(str::to_owned).collect()
        };
        match text.trim().split_once(':') {
            None if text.trim() == "all" => Ok(Self::All),
            Some(("only", list)) => Ok(Self::Only(names(list))),
            Some(("except", list)) => Ok(Self::Except(names(list))),
            _ => Err(InvalidRequest::new(format!(
                "invalid filter {text:?}; use all, only:NAME,NAME or except:NAME,NAME"
            ))),
        }
    }
}

impl fmt::Display for AttributeFilter {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::All => f.write_str("all"),
            Self::Only(names) => write!(f, "only:{}", names.join(",")),
            Self::Except(names) => write!(f, "except:{}", names.join(",")),
        }
    }
}

/// Writes the words with commas between, or `none`.
fn write_list<'a>(f: &mut fmt::Formatter<'_>, words: impl Iterator<Item = &'a str>) -> fmt::Result {
    let words = Vec::from_iter(words);
    if words.is_empty() { f.write_str("none") } else { f.write_str(&words.join(",")) }
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;
    use proptest::test_runner::{RngAlgorithm, TestRng, TestRunner};
    use proptest::{collection, option, sample};
    use serde_json::json;

    use super::*;
    use crate::{ClientView, TextOf};

    /// Checks that each value survives printing, JSON and parsing.
    fn assert_round_trip<T>(values: impl Strategy<Value = T>)
    where
        T: FromStr + fmt::Display + fmt::Debug + Clone + PartialEq,
    {
        let config = ProptestConfig { failure_persistence: None, ..ProptestConfig::default() };
        let seeded = TestRng::deterministic_rng(RngAlgorithm::ChaCha);
        let result = TestRunner::new_with_rng(config, seeded).run(&values, |value| {
            let sent = json!(TextOf::new(value.clone()));
            prop_assert_eq!(sent.as_str().map(str::to_owned), Some(value.to_string()));
            let received: TextOf<T> = serde_json::from_value(sent).expect("a string");
            prop_assert_eq!(received.parse().ok(), Some(value));
            Ok(())
        });
        result.expect("a round trip");
    }

    fn methods() -> impl Strategy<Value = AllowedMethods> {
        let list = sample::subsequence(Factor::ALL.to_vec(), 1..=Factor::ALL.len()).prop_shuffle();
        let list = list.prop_map(|factors| SecondFactor::Only(factors.into()));
        prop_oneof![Just(SecondFactor::None), Just(SecondFactor::Any), list]
            .prop_map(AllowedMethods)
    }

    #[test]
    fn allowed_methods_round_trip() {
        assert_round_trip(methods());
        let rules = ("[a-zé:,=]([a-zé:,= ]{0,8}[a-z:,])?", methods());
        assert_round_trip(rules.prop_map(|(group, methods)| GroupMethods { group, methods }));
    }

    #[test]
    fn exemptions_round_trip() {
        let parts = (any::<bool>(), any::<bool>(), option::of("[0-9]{4}-[0-9]{2}-[0-9]{2}"));
        assert_round_trip(parts.prop_map(|(disabled, undelivered, unenrolled_until)| {
            PolicyExemptions { disabled, undelivered, unenrolled_until }
        }));
    }

    #[test]
    fn password_sources_round_trip() {
        let directory = "[A-Z][a-z.: ]{0,8}[a-z]".prop_map(PasswordSource::Directory);
        let source = prop_oneof![Just(PasswordSource::Local), directory];
        assert_round_trip(collection::vec(source, 0..4).prop_map(PasswordSources));
    }

    #[test]
    fn attribute_filters_round_trip() {
        let names = || collection::vec("[A-Za-z0-9.:-]{1,12}", 0..4);
        assert_round_trip(prop_oneof![
            Just(AttributeFilter::All),
            names().prop_map(AttributeFilter::Only),
            names().prop_map(AttributeFilter::Except),
        ]);
    }

    #[test]
    fn values_of_another_release_are_shown_as_they_came() {
        let sent = json!({ "second_factor": "totp,smartcard", "exempt": "guests:30d" });
        let view: ClientView = serde_json::from_value(sent.clone()).expect("a view");
        assert!(view.second_factor.parse().is_err() && view.exempt.parse().is_err());
        assert_eq!(view.second_factor.to_string(), "totp,smartcard");
        assert_eq!(json!(view)["exempt"], sent["exempt"]);
    }
}

//! The parameters of a request, as the audit record of an export shows them.

use std::fmt;

use watchword_api::RequestParts;
use watchword_base::clock::rfc3339;
use watchword_base::output::escaped;
use watchword_core::time::Timestamp;

/// Parameters that say where in a list a page begins.
const CURSORS: [&str; 3] = ["after", "before", "from"];
/// Parameters that select nothing.
const MECHANICS: [&str; 6] =
    ["count", "descending", "limit", "log_position", "sort", "wait_seconds"];
/// Flags that select nothing if they are false. Others, such as `accepted`, do.
const FLAGS: [&str; 6] = ["alone", "emergency", "events", "final_only", "namesakes", "objected"];
/// Characters of a value that are kept. An operation takes only its own parameters, so this bounds a record.
const VALUE_MAX: usize = 256;

/// Names and values, from the path and the query.
#[derive(Clone)]
pub(super) struct Filter(Vec<(String, String)>);

impl Filter {
    pub(super) fn of(request: &RequestParts<'_>) -> Self {
        let path = request.path.iter().map(|&(name, value)| (name.into(), value.into()));
        let query = url::form_urlencoded::parse(request.query.as_bytes());
        let selecting = path.chain(query).filter(|(name, value)| selects(name, value));
        let shortened = selecting
            .map(|(name, value)| (name.into_owned(), value.chars().take(VALUE_MAX).collect()));
        Self(shortened.collect())
    }

    pub(super) fn get(&self, name: &str) -> Option<&str> {
        self.0.iter().find(|(other, _)| other == name).map(|(_, value)| value.as_str())
    }

    /// Whether it asks for a later page of its list.
    pub(super) fn has_cursor(&self) -> bool {
        CURSORS.iter().any(|name| self.get(name).is_some())
    }

    /// What all pages of one list have in common.
    pub(super) fn selection(&self) -> String {
        let common = self.0.iter().filter(|(name, _)| !CURSORS.contains(&name.as_str()));
        format!("{:?}", common.collect::<Vec<_>>())
    }

    /// The text by which it selects a user. Empty: it has none.
    pub(super) fn user(&self) -> String {
        escaped(self.get("user").or(self.get("q")).unwrap_or_default()).into_owned()
    }
}

fn selects(name: &str, value: &str) -> bool {
    let is_default =
        (value == "false" && FLAGS.contains(&name)) || (name == "from" && value == "0");
    !value.is_empty() && !is_default && !MECHANICS.contains(&name)
}

/// `user=jo, since=2027-01-04T08:00:00Z`. A value that could pass for further parameters is quoted.
impl fmt::Display for Filter {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        for (index, (name, value)) in self.0.iter().enumerate() {
            let separator = if index == 0 { "" } else { ", " };
            write!(f, "{separator}{name}=")?;
            match value.parse() {
                Ok(ms) if name == "since" || name == "until" => {
                    f.write_str(&rfc3339(Timestamp(ms)))?;
                }
                _ if value.contains([',', '=', '"']) => write!(f, "{value:?}")?,
                _ => f.write_str(&escaped(value))?,
            }
        }
        Ok(())
    }
}

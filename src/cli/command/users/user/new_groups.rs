//! `--group` creates a group that does not exist, and says so.

use watchword_api::ShowGroup;

use crate::client::connection::Connection;
use crate::terminal::output::print_note;
use crate::{Done, Failure};

/// The groups that a command is about to create.
pub(super) struct NewGroups(Vec<String>);

impl NewGroups {
    /// Finds those of `names` that do not exist.
    pub(super) fn among(node: &Connection, names: &[String]) -> Self {
        let is_missing = |name: &&String| {
            // Any other error is for the command itself to report.
            let shown = node.try_call(ShowGroup { name: name.trim().to_owned() }, None);
            !name.trim().is_empty()
                && shown.is_err_and(|error| error.status().is_some_and(|it| it == 404))
        };
        Self(names.iter().filter(is_missing).cloned().collect())
    }

    /// For a command that creates no group.
    pub(super) fn refuse(&self) -> Done {
        self.0.first().map_or(Ok(()), |name| Err(Failure::new(format!("group {name:?} not found"))))
    }

    pub(super) fn announce(&self) {
        for name in &self.0 {
            print_note(&format!("group {name} is new"));
        }
    }
}

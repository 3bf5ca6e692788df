//! What the sign-in log keeps about an administrator's test.
//!
//! It is the explanation of the attempt, and stays in the archive, so its wording never changes. It has
//! the application's ID, because the name may change.

use std::sync::Arc;

use watchword_base::output::plain;
use watchword_core::access::actor::Actor;
use watchword_core::id::ClientId;
use watchword_core::login::attempt::{Asker, Attempt};
use watchword_core::state::State;

use super::application::parse_id;

/// What is left of a stored text for the administrator's name.
const NAME_BYTES_MAX: usize = 200;

/// Who has tested what.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct TestLabel<'a> {
    /// `None`: only the user's password and methods were tested.
    pub client: Option<ClientId>,
    /// The administrator's name at that time.
    pub by: &'a str,
}

impl<'a> TestLabel<'a> {
    /// The text for a test by `actor`. `None`: not all nodes can store it yet.
    pub fn stored(state: &State, client: Option<ClientId>, actor: &Actor) -> Option<Arc<str>> {
        if !state.rules().keeps_record_context {
            return None;
        }
        let name = match actor {
            Actor::Node(node) => format!("node {node}"),
            Actor::Local { name, .. } => name.to_string(),
            Actor::Application { client, .. } => state.client(*client)?.name.to_string(),
            Actor::Administrator { user, .. } | Actor::User(user) | Actor::Session { user, .. } => {
                state.user(*user)?.name.to_string()
            }
        };
        Some(TestLabel { client, by: &plain(&name) }.text().into())
    }

    /// The label of `attempt`, whose explanation is `text`. `None`: it is no test, or has no label.
    pub(super) fn of(attempt: &Attempt, text: Option<&'a str>) -> Option<Self> {
        if attempt.asker != Asker::AdminTest {
            return None;
        }
        Self::parse(text?)
    }

    fn text(self) -> String {
        let by = self.by.get(..self.by.floor_char_boundary(NAME_BYTES_MAX)).unwrap_or_default();
        match self.client {
            Some(client) => format!("test of {client} by {by}"),
            None => format!("test by {by}"),
        }
    }

    fn parse(text: &'a str) -> Option<Self> {
        if let Some(by) = text.strip_prefix("test by ") {
            return Some(Self { client: None, by });
        }
        let (id, by) = text.strip_prefix("test of ")?.split_once(" by ")?;
        Some(Self { client: Some(parse_id(id)?), by })
    }
}

#[cfg(test)]
mod tests {
    use watchword_core::limits::TEXT_BYTES_MAX;

    use super::*;

    #[test]
    fn no_name_changes_the_meaning_of_a_label_or_makes_it_too_long() {
        let forged = format!("of {} by eve", ClientId([9; 16]));
        for client in [None, Some(ClientId([7; 16]))] {
            for by in ["ann", "", "a by b", &forged] {
                let label = TestLabel { client, by };
                assert_eq!(TestLabel::parse(&label.text()), Some(label));
            }
            assert!(TestLabel { client, by: &"語".repeat(200) }.text().len() <= TEXT_BYTES_MAX);
        }
    }
}

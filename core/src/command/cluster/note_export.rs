//! Records that somebody has exported a log or personal data.

use std::sync::Arc;

use crate::access::actor::Actor;
use crate::access::permission::Permission;
use crate::command::audit::{Audited, Subject, Target};
use crate::command::{Apply, Moment, Refusal};
use crate::history::record::{Event, FieldChange};
use crate::history::typed_name;
use crate::id::UserId;
use crate::state::State;

/// Puts an export into the audit log, and changes nothing else.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct NoteExport {
    /// What was exported, such as "sign-in log".
    pub what: Arc<str>,
    /// The permission with which it was read.
    pub permission: Permission,
    /// What selected its records. Empty: nothing.
    pub filter: Arc<str>,
    /// The name or ID by which the filter selects a user. Empty: it selects none.
    pub user: Arc<str>,
}

impl NoteExport {
    /// The field of its record that has the filter.
    pub(crate) const FILTER_FIELD: &str = "filter";

    /// The user with whom the record is erased. A former or unknown name stands for the user who had it.
    fn user_id(&self, state: &State) -> Option<UserId> {
        let named = state.named(&self.user).map(|(id, _)| id);
        named.or_else(|| self.user.parse().ok()).or_else(|| typed_name::id_of(&self.user))
    }
}

impl Event {
    /// Whether it records an export. That changes nothing, and its user may never have existed.
    pub fn is_export(&self) -> bool {
        self.action.starts_with("export.")
    }
}

impl Apply for NoteExport {
    fn apply(&self, _: &mut State, _: Moment) -> Result<(), Refusal> {
        Ok(())
    }
}

impl Audited for NoteExport {
    fn authorize(&self, state: &State, actor: &Actor) -> Result<(), Refusal> {
        state.check_some(actor, self.permission)
    }

    fn action(&self) -> &'static str {
        if self.user.is_empty() { "export.data" } else { "export.user" }
    }

    fn subject(&self, state: &State) -> Subject {
        if self.user.is_empty() {
            return Subject::new(&self.what, Target::Export);
        }
        let user = self.user_id(state);
        let known = user.and_then(|id| state.user(id)).map(|user| user.name.text());
        Subject { name: known.unwrap_or_else(|| (*self.user).into()), user, target: Target::Export }
    }

    fn details(&self) -> Vec<FieldChange> {
        let details = [("export", &self.what), (Self::FILTER_FIELD, &self.filter)];
        let given = details.into_iter().filter(|(_, value)| !value.is_empty());
        given
            .map(|(field, value)| FieldChange {
                field: field.into(),
                before: None,
                after: Some(value.clone()),
            })
            .collect()
    }
}

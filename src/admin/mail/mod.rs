//! The mails to people: their words, their previews, and the reminders.

pub(crate) mod change;
pub(crate) mod invitation;
pub(crate) mod method_name;
mod preview;
pub(crate) mod reminder;

use std::sync::Arc;

use watchword_core::id::UserId;
use watchword_core::language::Language;
use watchword_core::state::State;
use watchword_delivery::{DeliveryError, Fault};

/// Who reads a mail.
pub(crate) struct Reader {
    /// The name with which the reader signs in.
    pub(crate) username: String,
    /// May be empty.
    pub(crate) full_name: Arc<str>,
    pub(crate) language: Language,
}

impl Reader {
    /// A user, who has the organisation's language if neither the source nor the user has chosen one.
    pub(crate) fn of(state: &State, id: UserId) -> Option<Self> {
        let user = state.user(id)?;
        Some(Self {
            username: state.own_name(id).to_string(),
            full_name: user.profile.full_name.clone(),
            language: state.settings().language_of(user),
        })
    }
}

/// Whether a mail to any other address would fail, too.
pub(crate) fn concerns_all_mail(error: &DeliveryError) -> bool {
    error.is_unreachable()
        || matches!(error, DeliveryError::NotTaken { source, .. }
            if matches!(source.fault(), Fault::Ours | Fault::Theirs))
}

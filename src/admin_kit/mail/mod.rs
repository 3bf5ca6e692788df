//! The mails to people: their words, their previews, and the reminders.

pub mod invitation;
pub mod reminder;

use std::sync::Arc;

use watchword_core::id::UserId;
use watchword_core::language::Language;
use watchword_core::provider::Medium;
use watchword_core::state::State;

use crate::{AdminError, Result};

/// Who reads a mail.
pub struct Reader {
    /// The name with which the reader signs in.
    pub username: String,
    /// May be empty.
    pub full_name: Arc<str>,
    pub language: Language,
}

impl Reader {
    /// A user, who has the organisation's language if neither the source nor the user has chosen one.
    pub fn of(state: &State, id: UserId) -> Option<Self> {
        let user = state.user(id)?;
        Some(Self {
            username: state.own_name(id).to_string(),
            full_name: user.profile.full_name.clone(),
            language: state.settings().language_of(user),
        })
    }
}

/// Why no email with a link can be sent.
pub fn mail_obstacle(state: &State) -> Option<&'static str> {
    if state.carriers(Medium::Mail).is_empty() {
        Some("there is no SMTP server")
    } else if state.settings().app_url().is_empty() {
        Some("the public URL (app.url) is not set")
    } else {
        None
    }
}

/// Refuses to send `what` while there is an [obstacle](mail_obstacle).
pub fn check_can_mail(state: &State, what: &str) -> Result<()> {
    let refusal =
        |reason| AdminError::Conflict(format!("cannot send {what} by email, because {reason}"));
    mail_obstacle(state).map(refusal).map_or(Ok(()), Err)
}

//! What applications can be told about a user.

use watchword_core::id::UserId;
use watchword_core::state::State;

/// A user, at this moment. A text that the user lacks is empty.
pub(crate) struct Person {
    /// It never changes, and nobody else ever gets it.
    pub(crate) id: UserId,
    /// Only the user's own rename changes it.
    pub(crate) username: String,
    /// A name in the form `user@domain`.
    pub(crate) upn: String,
    pub(crate) mail: String,
    pub(crate) full_name: String,
    pub(crate) groups: Vec<String>,
}

impl Person {
    /// `None`: the user was deleted.
    pub(crate) fn of(state: &State, id: UserId) -> Option<Self> {
        let user = state.user(id)?;
        let upns = user.names.iter().filter(|name| name.to_string().contains('@'));
        // Aliases come last, and the mail address behind them.
        let upn = upns.min_by_key(|name| {
            let is_own = *name.bare() == user.name || name.to_user_name() == user.name;
            (state.is_mail_alias(id, name), !is_own)
        });
        Some(Self {
            id,
            username: state.application_name(id).to_string(),
            upn: upn.map(ToString::to_string).unwrap_or_default(),
            mail: user.profile.mail.to_string(),
            full_name: user.profile.full_name.to_string(),
            groups: user.profile.groups.iter().map(ToString::to_string).collect(),
        })
    }
}

//! Removes an app at its own request.

use super::ownership::revoke;
use crate::access::revocation::AccountEvent;
use crate::command::audit::{Subject, record_own_change};
use crate::command::{Apply, Moment, Refusal};
use crate::id::DeviceId;
use crate::state::State;
use crate::user::device::Kind;
use crate::user::notice::{NoticeAuthor, NoticeKind};

/// Removes an app whose user takes the account off the phone. The node has checked the app's
/// signature. The user stays enrolled, so the password alone is no more enough than before.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct RemoveApp {
    /// The app.
    pub device: DeviceId,
    /// Whether the user was warned that it is the last method, and still wants it.
    pub even_if_last: bool,
}

impl Apply for RemoveApp {
    fn apply(&self, state: &mut State, at: Moment) -> Result<(), Refusal> {
        let Self { device, even_if_last } = *self;
        let app = state.app(device).filter(|app| matches!(app.kind, Kind::App { .. }));
        let (user, label) = app
            .and_then(|app| Some((app.user?, app.shown_name())))
            .ok_or(Refusal::DeviceUnknown)?;
        if state.device(device).is_none() {
            // It was only being tried.
            state.enrolments.end_of_device(device);
            return Ok(());
        }
        let mut after = state.clone();
        revoke(&mut after, device)?;
        // Other owners do not count here: no node has asked whether their directories know them.
        let owns = |it: &State| it.owners_in_log(state).contains(&user);
        if owns(state) && !owns(&after) {
            return Err(Refusal::OwnersShutOut);
        }
        if !even_if_last && state.user(user).is_some_and(|user| state.is_last(user, device)) {
            return Err(Refusal::LastMethod);
        }
        let account = state.account(user).ok_or(Refusal::UserUnknown)?;
        let subject = Subject::device_of(state, user, device);
        let before = subject.fields(state);
        *state = after;
        state.revoke(user, AccountEvent::MethodRemoved);
        record_own_change(state, at, user, "device.revoke", subject, &before);
        // The user gets a notice, because a stranger with the phone can remove the app, too.
        let notice = account.notice(at.now, NoticeKind::Removed { label });
        state.add_notice(at.index, notice.by(NoticeAuthor::App));
        Ok(())
    }
}

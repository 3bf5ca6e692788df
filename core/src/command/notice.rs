//! Commands about what people are told of their own accounts; see [`crate::user::notice`].

use std::sync::Arc;

use super::about::Subject;
use super::challenge::block_for_fraud;
use super::change::tell_own;
use super::{Command, Moment, Refusal, device};
use crate::access::actor::Actor;
use crate::history::event::{BY_USER, Deed};
use crate::id::{AccessId, UserId};
use crate::limits::NOTICE_MS;
use crate::state::State;
use crate::user::Block;
use crate::user::notice::{News, Notice};

/// What the person hears of this change of the own account, at the addresses that are known before it.
pub(super) fn before(
    state: &State,
    at: Moment,
    actor: &Actor,
    command: &Command,
) -> Option<Notice> {
    let Actor::Session { user, session } = actor else { return None };
    state.check_own(*user, *session, command)?.ok()?;
    let news = match command.unguarded() {
        Command::RenewSheet { device, .. } => {
            News::Added { device: device.id, label: device.label.clone() }
        }
        Command::ChangeUser { change, .. } if change.pin.is_some() => News::Pin,
        Command::GrantBypass { for_ms: 1.., .. } => News::Bypass,
        _ => News::Removed { label: state.device(command.removed_device()?)?.shown_name() },
    };
    state.notice(*user, at.now, news)
}

/// The person has not made this change. Whoever did knows the password and had a second factor. So
/// everything ends that may be that one's work, and nobody logs in until an administrator has helped.
pub(super) fn object(state: &mut State, at: Moment, number: u64) -> Result<(), Refusal> {
    let notice = state.notices.get(number).filter(|one| at.now.ms_since(one.time) < NOTICE_MS);
    let user = notice.ok_or(Refusal::NoticeUnknown)?.user;
    let subject = Subject::user(state, user);
    let before = subject.fields(state);
    for notice in state.notices.take_from(number, user) {
        if let News::Added { device: added, .. } = notice.news
            && state.device(added).is_some_and(|device| device.user == Some(user))
        {
            device::retire(state, added)?;
        }
    }
    state.accesses.end_all_of(user, at.now);
    state.enrolments.end_all_of(user);
    // Nobody could unblock the last owner. An administrator's block without an end keeps its reason.
    let is_last_owner = state.check_owner_stays(user).is_err();
    if let Some(record) = state.user_mut(user) {
        record.bypass = None;
        if !is_last_owner && record.block.as_ref().is_none_or(|block| block.until.is_some()) {
            let (reason, by): (Arc<str>, _) = ("did not make a change".into(), BY_USER.into());
            let deed = Deed::Blocked { until: None, reason: reason.clone() };
            record.block = Some(Box::new(Block { reason, by, since: at.now, until: None }));
            state.record_event(at.now, user, &BY_USER.into(), deed);
        }
    }
    tell_own(state, at, user, "user.object", subject, &before);
    Ok(())
}

/// Somebody else has logged in under the user's name. That counts like a fraud reported in the app.
pub(super) fn disown(
    state: &mut State,
    at: Moment,
    user: UserId,
    session: AccessId,
) -> Result<(), Refusal> {
    state.user(user).ok_or(Refusal::UserUnknown)?;
    state.accesses.end_others_of(user, Some(session), at.now);
    block_for_fraud(state, at, user);
    Ok(())
}

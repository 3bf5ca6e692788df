//! What happens to a method while its user tries it.

use std::sync::Arc;

use super::ownership::{adopt, distinct_label, replace_devices};
use crate::command::Moment;
use crate::command::audit::{Subject, own_tracer, record_traced_own_change};
use crate::format::Fields;
use crate::id::{DeviceId, EnrolmentId};
use crate::limits::ENROLMENT_FAILURES_MAX;
use crate::state::State;
use crate::user::activation::CodeDigest;
use crate::user::device::{Device, PhoneOrigin};
use crate::user::enrolment::Enrolment;
use crate::user::notice::NoticeKind;
use crate::user::strength::EnrolledBy;

/// An app has shown the code of an enrolment.
pub(super) fn connect_app(state: &mut State, digest: &CodeDigest, (id, app): (DeviceId, Device)) {
    let enrolment = EnrolmentId::of_code(digest);
    if let Some(waiting) = state.enrolments.get(enrolment) {
        let method = Some((id, Arc::new(app)));
        let connected = Enrolment { method, ..Enrolment::clone(waiting) };
        state.enrolments.put(enrolment, connected);
    }
}

/// The method has worked: it counts from now on, and those that it replaces do not.
pub(in crate::command) fn complete_trial(state: &mut State, at: Moment, id: EnrolmentId) {
    let Some(enrolment) = state.enrolments.take(id) else { return };
    let Some((device, added)) = &enrolment.method else { return };
    // The user has seen the key, so somebody may have added it elsewhere since.
    if state.device(*device).is_none() && state.check_token_key(&added.kind, false).is_err() {
        return;
    }
    let user = enrolment.user;
    let news = NoticeKind::Added { device: *device, label: added.shown_name() };
    let (account, author) = (state.account(user), state.author_in(enrolment.session, ""));
    let tracer = own_tracer(state, user, Some(enrolment.session));
    let old_phone = state.replaced_in_portal(user);
    if state.invitation_lasts(user) {
        state.activations.withdraw(user);
    }
    replace_devices(state, at, user, old_phone.as_slice(), Some(enrolment.session));
    replace_devices(state, at, user, &enrolment.replaces, Some(enrolment.session));
    let is_proved = added.phone().is_some() && state.rules().marks_proved_phones;
    let origin = is_proved.then_some(PhoneOrigin::Proved);
    let label = distinct_label(state, user, added, None);
    let added = Device { created: at.now, origin, label, ..Device::clone(added) };
    adopt(state, *device, added, Some(enrolment.session));
    state.accesses.note_shown(enrolment.session, at.now);
    if state.voucher_in(enrolment.session) == EnrolledBy::AccessPass {
        // It has done its job.
        state.use_access_pass(user, u32::MAX);
    }
    let subject = Subject::device_of(state, user, *device);
    let before = Fields::new(state.format());
    record_traced_own_change(state, at, user, "device.add", subject, &before, tracer);
    if let Some(account) = account {
        let notice = account.notice_of_replacement(state, news);
        state.add_notice(at.index, notice.by(author));
    }
    let (added, replaces) = (Some(*device), Arc::default());
    let done = Enrolment { method: None, added, replaces, ..Enrolment::clone(&enrolment) };
    state.enrolments.put(id, done);
}

/// The method has not worked. After some failures it is forgotten, because each text and call costs
/// something, and a passcode could be guessed.
pub(in crate::command) fn fail_trial(state: &mut State, id: EnrolmentId) {
    let Some(tried) = state.enrolments.get(id).cloned() else { return };
    let failures = tried.failures + 1;
    match failures < ENROLMENT_FAILURES_MAX {
        true => state.enrolments.put(id, Enrolment { failures, ..Enrolment::clone(&tried) }),
        false => drop(state.enrolments.take(id)),
    }
}

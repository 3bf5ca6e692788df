//! Commands about methods that users add themselves; see [`crate::user::enrolment`].

use std::sync::Arc;

use serde::{Deserialize, Serialize};

use super::about::Subject;
use super::change::tell_own;
use super::{Moment, NewDevice, Refusal, device};
use crate::history::field_values::Fields;
use crate::id::{AccessId, DeviceId, EnrolmentId, UserId};
use crate::limits::{ENROLMENT_FAILURES_MAX, ENROLMENT_MS};
use crate::mutant::Mutant;
use crate::state::State;
use crate::user::activation::CodeDigest;
use crate::user::device::Device;
use crate::user::enrolment::Enrolment;
use crate::user::notice::News;

/// A method that a user wants to add.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct NewEnrolment {
    /// The user.
    pub user: UserId,
    /// The user's session.
    pub session: AccessId,
    /// The method.
    pub method: NewMethod,
    /// The methods that it replaces, as soon as it has worked.
    pub replaces: Vec<DeviceId>,
}

/// A method to try.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum NewMethod {
    /// The app that shows the code with this digest.
    App(CodeDigest),
    /// A device.
    Device(NewDevice),
    /// A token in stock.
    Stock(DeviceId),
}

impl NewEnrolment {
    /// The id by which it is known.
    pub fn id(&self) -> EnrolmentId {
        match &self.method {
            NewMethod::App(code) => EnrolmentId::of_code(code),
            NewMethod::Device(NewDevice { id, .. }) | NewMethod::Stock(id) => EnrolmentId(id.0),
        }
    }
}

/// Lets a user try a method.
pub(super) fn begin(state: &mut State, at: Moment, new: &NewEnrolment) -> Result<(), Refusal> {
    let user = state.user(new.user).ok_or(Refusal::UserUnknown)?.clone();
    if new.replaces.iter().any(|old| !user.devices.contains(old)) {
        return Err(Refusal::DeviceUnknown);
    }
    state.check_room(&user, matches!(new.method, NewMethod::App(_)), &new.replaces)?;
    let until = at.now.plus_ms(ENROLMENT_MS);
    let method = match &new.method {
        NewMethod::App(_) => None,
        NewMethod::Device(device) => {
            device::check(state, device)?;
            device::check_distinct(state, &user, &device.kind, &new.replaces)?;
            Some((device.id, device::enrolled(device, Some(new.user), at.now)))
        }
        NewMethod::Stock(id) => {
            let token = state.device(*id).ok_or(Refusal::DeviceUnknown)?;
            if token.user.is_some() {
                return Err(Refusal::DeviceTaken);
            }
            Some((*id, Device { user: Some(new.user), ..Device::clone(token) }))
        }
    };
    let enrolment = Enrolment {
        user: new.user,
        session: new.session,
        method: method.map(|(id, device)| (id, Arc::new(device))),
        replaces: new.replaces.as_slice().into(),
        added: None,
        failures: 0,
        until,
    };
    state.enrolments.begin(new.id(), enrolment, at.now);
    if Mutant::CountUntried.is_active() {
        complete(state, at, new.id());
    }
    Ok(())
}

/// The user does not want the method any more.
pub(super) fn cancel(state: &mut State, id: EnrolmentId) -> Result<(), Refusal> {
    state.enrolments.take(id).map(drop).ok_or(Refusal::EnrolmentUnknown)
}

/// An app has shown the code of an enrolment.
pub(super) fn connect(state: &mut State, digest: &CodeDigest, (id, app): (DeviceId, Device)) {
    let enrolment = EnrolmentId::of_code(digest);
    if let Some(waiting) = state.enrolments.get(enrolment) {
        let method = Some((id, Arc::new(app)));
        let connected = Enrolment { method, ..Enrolment::clone(waiting) };
        state.enrolments.put(enrolment, connected);
    }
}

/// The method has worked: it counts from now on, and those that it replaces do not.
pub(super) fn complete(state: &mut State, at: Moment, id: EnrolmentId) {
    let Some(enrolment) = state.enrolments.take(id) else { return };
    let Some((device, added)) = &enrolment.method else { return };
    let user = enrolment.user;
    let news = News::Added { device: *device, label: added.shown_name() };
    let notice = state.notice(user, at.now, news);
    device::replace(state, at, user, &enrolment.replaces, Some(enrolment.session));
    let added = Device { created: at.now, ..Device::clone(added) };
    device::adopt(state, *device, added, Some(enrolment.session));
    state.accesses.note_shown(enrolment.session, at.now);
    let subject = Subject::device_of(state, user, *device);
    tell_own(state, at, user, "device.add", subject, &Fields::default());
    notice.into_iter().for_each(|notice| state.notices.add(at.index, notice));
    let (added, replaces) = (Some(*device), Arc::default());
    let done = Enrolment { method: None, added, replaces, ..Enrolment::clone(&enrolment) };
    state.enrolments.put(id, done);
}

/// The method has not worked. After some failures it is forgotten, because each text and call costs
/// something, and a passcode could be guessed.
pub(super) fn fail(state: &mut State, id: EnrolmentId) {
    let Some(tried) = state.enrolments.get(id).cloned() else { return };
    let failures = tried.failures + 1;
    match failures < ENROLMENT_FAILURES_MAX {
        true => state.enrolments.put(id, Enrolment { failures, ..Enrolment::clone(&tried) }),
        false => drop(state.enrolments.take(id)),
    }
}

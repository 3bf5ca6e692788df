//! Lets a user try a method; see [`crate::user::enrolment`].

use std::sync::Arc;

use super::new_device::{check_device, check_distinct, enrolled};
use crate::access::actor::Actor;
use crate::command::audit::{Audited, Subject};
use crate::command::{Apply, Moment, NewDevice, Refusal};
use crate::id::{AccessId, DeviceId, EnrolmentId, UserId};
use crate::limits::{ENROLMENT_MS, FIRST_METHOD_MS};
use crate::sealed::Sealed;
use crate::state::State;
use crate::user::activation::CodeDigest;
use crate::user::device::{Contact, Device, Kind};
use crate::user::enrolment::Enrolment;
use crate::user::self_service::{Offer, SelfService};

/// Lets a user try a method, which counts as soon as it has worked.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct BeginEnrolment {
    /// The user.
    pub user: UserId,
    /// The user's session.
    pub session: AccessId,
    /// The method.
    pub method: NewMethod,
    /// The methods that it replaces, as soon as it has worked.
    pub replaces: Vec<DeviceId>,
}

impl BeginEnrolment {
    /// The id by which it is known.
    pub fn id(&self) -> EnrolmentId {
        match &self.method {
            NewMethod::App(code) => EnrolmentId::of_code(code),
            NewMethod::Device(NewDevice { id, .. }) | NewMethod::Stock(id) => EnrolmentId(id.0),
        }
    }
}

impl Apply for BeginEnrolment {
    fn apply(&self, state: &mut State, at: Moment) -> Result<(), Refusal> {
        let user = state.user(self.user).ok_or(Refusal::UserUnknown)?.clone();
        if self.replaces.iter().any(|old| !user.devices.contains(old)) {
            return Err(Refusal::DeviceUnknown);
        }
        state.check_room(&user, matches!(self.method, NewMethod::App(_)), &self.replaces)?;
        let is_first = state.rules().extends_first_enrolment
            && !state.devices_of(&user).any(|(_, device)| device.is_everyday());
        let until = at.now.plus_ms(if is_first { FIRST_METHOD_MS } else { ENROLMENT_MS });
        let method = match &self.method {
            NewMethod::App(_) => None,
            NewMethod::Device(device) => {
                check_device(state, device)?;
                check_distinct(state, &user, &device.kind, &self.replaces)?;
                Some((device.id, enrolled(device, Some(self.user), at)))
            }
            NewMethod::Stock(id) => {
                let token = state.device(*id).ok_or(Refusal::DeviceUnknown)?;
                if token.user.is_some() {
                    return Err(Refusal::DeviceTaken);
                }
                if state.is_replaced_token(&user, token) {
                    return Err(Refusal::NotOffered);
                }
                Some((*id, Device { user: Some(self.user), ..Device::clone(token) }))
            }
        };
        let enrolment = Enrolment {
            user: self.user,
            session: self.session,
            method: method.map(|(id, device)| (id, Arc::new(device))),
            replaces: self.replaces.as_slice().into(),
            added: None,
            failures: 0,
            until,
        };
        state.enrolments.begin(self.id(), enrolment, at.now);
        Ok(())
    }

    fn secrets(&self, _: &State) -> Vec<&Sealed> {
        match &self.method {
            NewMethod::Device(device) => device.kind.seals().collect(),
            NewMethod::App(_) | NewMethod::Stock(_) => Vec::new(),
        }
    }
}

impl Audited for BeginEnrolment {
    fn authorize(&self, _: &State, _: &Actor) -> Result<(), Refusal> {
        // Only people themselves do this.
        Err(Refusal::NoChange)
    }

    fn action(&self) -> &'static str {
        "device.try"
    }

    fn subject(&self, state: &State) -> Subject {
        Subject::person(state, self.user)
    }

    fn self_service(&self, _: &State, user: UserId, session: AccessId) -> Option<SelfService> {
        let own = SelfService {
            removes: self.replaces.clone(),
            ..SelfService::enrolling(offer_of(self)?)
        };
        ((self.user, self.session) == (user, session)).then_some(own)
    }
}

/// A method to try.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum NewMethod {
    /// The app that shows the code with this digest.
    App(CodeDigest),
    /// A device.
    Device(NewDevice),
    /// A token in stock.
    Stock(DeviceId),
}

/// What must be offered to a user who adds this method.
fn offer_of(new: &BeginEnrolment) -> Option<Offer> {
    Some(match &new.method {
        NewMethod::App(_) => Offer::App,
        NewMethod::Stock(_) => Offer::Token,
        NewMethod::Device(device) => match &device.kind {
            Kind::Oath { .. } => Offer::Authenticator,
            Kind::Passkey(_) => Offer::Passkey,
            Kind::Phone(phone) if phone.contact == Contact::Call => Offer::Call,
            Kind::Phone(_) => Offer::Text,
            Kind::App { .. } | Kind::Codes(_) | Kind::ScratchCodes { .. } | Kind::Questions(_) => {
                return None;
            }
        },
    })
}

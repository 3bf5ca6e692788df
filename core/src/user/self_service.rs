//! What people may change about themselves.
//!
//! Somebody who finds an open session must not be able to keep it for good. So each change of a method
//! needs a second factor that was shown a few minutes ago, in this session. And nobody can remove their
//! last method by mistake, which would lock them out.

use crate::access::Access;
use crate::client::CONSOLE;
use crate::command::{
    Command, Countable, NewEnrolment, NewMethod, Refusal, UserChange, check_count,
};
use crate::id::{AccessId, DeviceId, UserId};
use crate::limits::{ENROLMENT_MS, SECOND_FACTOR_MS, USER_DEVICES_MAX};
use crate::login::attempt::Acceptance;
use crate::login::policy;
use crate::mutant::Mutant;
use crate::state::State;
use crate::user::User;
use crate::user::device::{Contact, Device, Kind};

macro_rules! offers {
    ($($variant:ident = $name:literal: $doc:literal,)*) => {
        /// Something that people can do for themselves, if an administrator allows it.
        #[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
        pub enum Offer {
            $(#[doc = $doc] $variant,)*
        }

        impl Offer {
            /// All offers.
            pub const ALL: [Self; [$($name),*].len()] = [$(Self::$variant),*];
            /// Their names.
            pub const NAMES: &[&str] = &[$($name),*];

            /// Its name, as administrators write it.
            pub fn name(self) -> &'static str {
                match self {
                    $(Self::$variant => $name,)*
                }
            }
        }
    };
}

offers! {
    App = "app": "Add a smartphone, which approves logins",
    Passkey = "passkey": "Add a passkey",
    Text = "text": "Add a telephone that gets texts",
    Call = "call": "Add a telephone that is called",
    Authenticator = "authenticator": "Add an authenticator app",
    Token = "token": "Add a token from stock, by its serial number",
    Codes = "codes": "Make recovery codes",
    Questions = "questions": "Set security questions",
    Pin = "pin": "Choose a PIN",
    Method = "method": "Choose how to be asked",
    Language = "language": "Choose a language",
    Bypass = "bypass": "Log in once without second factor",
}

/// A change of the own account.
struct Own {
    /// What must be offered for it.
    offer: Option<Offer>,
    needs: Needs,
}

/// What somebody must have shown for a change.
#[derive(PartialEq)]
enum Needs {
    Session,
    /// A second factor, lately.
    Second,
    /// The same, unless the change adds the first method.
    SecondIfEnrolled,
}

impl Own {
    /// A change that could help somebody else to get in.
    fn of(offer: Offer) -> Self {
        Self { offer: Some(offer), needs: Needs::Second }
    }

    /// One that could not.
    fn harmless(offer: Option<Offer>) -> Self {
        Self { offer, needs: Needs::Session }
    }
}

impl Device {
    /// Whether it serves for each login. Codes and questions are only for emergencies.
    pub fn is_everyday(&self) -> bool {
        !matches!(self.kind, Kind::Codes(_) | Kind::Questions(_))
    }
}

impl State {
    /// Whether somebody may make this change of the own account. `None`: it is no such change.
    pub(crate) fn check_own(
        &self,
        user: UserId,
        session: AccessId,
        command: &Command,
    ) -> Option<Result<(), Refusal>> {
        let own = self.own(user, session, command)?;
        Some(self.check_offered(user, session, own).and_then(|()| self.check_limits(user, command)))
    }

    fn own(&self, user: UserId, session: AccessId, command: &Command) -> Option<Own> {
        let is_own = |id| self.device(id).is_some_and(|device| device.user == Some(user));
        Some(match command.unguarded() {
            Command::BeginEnrolment(new) if (new.user, new.session) == (user, session) => {
                Own { offer: Some(offer_of(new)?), needs: Needs::SecondIfEnrolled }
            }
            Command::CancelEnrolment { enrolment } => {
                let enrolment = self.enrolments.get(*enrolment)?;
                (enrolment.user == user).then_some(Own::harmless(None))?
            }
            Command::RenewSheet { user: whose, device } if *whose == user => match device.kind {
                Kind::Codes(_) => Own::of(Offer::Codes),
                _ => Own::of(Offer::Questions),
            },
            _ if command.removed_device().is_some_and(is_own) => {
                Own { offer: None, needs: Needs::Second }
            }
            Command::ChangeUser { user: whose, change } if *whose == user => own_change(change)?,
            Command::GrantBypass { user: whose, for_ms: 0, .. } if *whose == user => {
                Own::harmless(None)
            }
            Command::GrantBypass { user: whose, .. } if *whose == user => Own::of(Offer::Bypass),
            Command::EndAccess { access } => {
                let is_theirs = self.accesses.get(*access)?.person() == Some(user);
                is_theirs.then_some(Own::harmless(None))?
            }
            Command::DisownLogin { user: whose, session: there, .. }
                if (*whose, *there) == (user, session) =>
            {
                Own::harmless(None)
            }
            Command::EndSessions { user: whose } if *whose == user => Own::harmless(None),
            _ => return None,
        })
    }

    fn check_offered(&self, user: UserId, session: AccessId, own: Own) -> Result<(), Refusal> {
        let access = self.own_access(user, session).ok_or(Refusal::AccessUnknown)?;
        let record = self.user(user).ok_or(Refusal::AccessUnknown)?;
        if own.needs != Needs::Session && !self.settings.is_portal_open(record) {
            return Err(Refusal::PortalClosed);
        }
        if own.offer.is_some_and(|offer| !self.settings.offers(record).contains(&offer)) {
            return Err(Refusal::NotOffered);
        }
        let is_enough = match own.needs {
            Needs::Session => true,
            Needs::Second => self.has_shown(access),
            Needs::SecondIfEnrolled => self.may_change_methods(user, session),
        };
        if is_enough || Mutant::TrustSession.is_active() {
            Ok(())
        } else {
            Err(Refusal::SecondFactorNeeded)
        }
    }

    /// Refuses to go further than people may go by themselves.
    fn check_limits(&self, user: UserId, command: &Command) -> Result<(), Refusal> {
        let user = self.user(user).ok_or(Refusal::AccessUnknown)?;
        match command.unguarded() {
            // If the last method is lost, its user says so by another command.
            Command::RevokeDevice { device } | Command::AssignDevice { device, .. }
                if self.is_last(user, *device) =>
            {
                Err(Refusal::LastMethod)
            }
            Command::GrantBypass { for_ms, .. }
                if *for_ms > self.settings.own_bypass_seconds_max(user) * 1000 =>
            {
                Err(Refusal::NotOffered)
            }
            _ => Ok(()),
        }
    }

    fn is_last(&self, user: &User, device: DeviceId) -> bool {
        let everyday = self.devices_of(user).filter(|(_, device)| device.is_everyday());
        everyday.map(|(id, _)| id).eq([device])
    }

    /// Refuses a further method, unless `user` has room for it without the `replaced` ones.
    pub(crate) fn check_room(
        &self,
        user: &User,
        is_app: bool,
        replaced: &[DeviceId],
    ) -> Result<(), Refusal> {
        let kept = || self.devices_of(user).filter(|(id, _)| !replaced.contains(id));
        let apps = kept().filter(|(_, device)| matches!(device.kind, Kind::App { .. }));
        if is_app && apps.count() >= self.settings.own_apps_max(user) {
            return Err(Refusal::TooManyApps);
        }
        check_count(kept().count() + 1, USER_DEVICES_MAX, Countable::Devices)
    }

    /// The session of `user`, if it is open and the user may log in.
    fn own_access(&self, user: UserId, session: AccessId) -> Option<&Access> {
        let access = self.accesses.get(session).filter(|access| access.is_open(self.time))?;
        let is_admitted = |user: &User| user.enabled && user.block_at(self.time).is_none();
        let is_theirs = access.person() == Some(user);
        (is_theirs && self.user(user).is_some_and(|user| is_admitted(user))).then_some(access)
    }

    /// Whether `user` has lately shown a second factor in this session, or has none yet and may enrol
    /// the first.
    pub fn may_change_methods(&self, user: UserId, session: AccessId) -> bool {
        let access = self.own_access(user, session);
        access.is_some_and(|access| {
            let is_new = self.time.ms_since(access.since) < ENROLMENT_MS;
            self.has_shown(access) || (is_new && policy::password_enrols(self, user))
        })
    }

    fn has_shown(&self, access: &Access) -> bool {
        access.shown.is_some_and(|at| self.time.ms_since(at) < SECOND_FACTOR_MS)
    }

    /// Whether this login has shown a second factor that may change methods. Those of an administrator
    /// open the console, too, so the factor must be one that the console takes.
    pub(crate) fn proves_second(&self, user: UserId, accepted: Acceptance) -> bool {
        match accepted {
            Acceptance::Invited => true,
            Acceptance::NewPin => self.grants(user).is_empty(),
            _ => self.shown_by(accepted).is_some_and(|device| {
                let console = self.client(CONSOLE).zip(self.user(user));
                self.grants(user).is_empty()
                    || console.is_some_and(|(console, user)| console.policy.allows(user, device))
            }),
        }
    }
}

/// What must be offered to a user who adds this method.
fn offer_of(new: &NewEnrolment) -> Option<Offer> {
    Some(match &new.method {
        NewMethod::App(_) => Offer::App,
        NewMethod::Stock(_) => Offer::Token,
        NewMethod::Device(device) => match &device.kind {
            Kind::Oath { .. } => Offer::Authenticator,
            Kind::Passkey(_) => Offer::Passkey,
            Kind::Phone(phone) if phone.contact == Contact::Call => Offer::Call,
            Kind::Phone(_) => Offer::Text,
            Kind::App { .. } | Kind::Codes(_) | Kind::Questions(_) => return None,
        },
    })
}

/// `None`: people cannot change this themselves.
fn own_change(change: &UserChange) -> Option<Own> {
    let is_only = |rest: UserChange| rest == UserChange::default();
    match change {
        UserChange { pin: Some(Some(_)), .. } => {
            is_only(UserChange { pin: None, ..change.clone() }).then_some(Own::of(Offer::Pin))
        }
        UserChange { method: Some(_), .. } => {
            is_only(UserChange { method: None, ..change.clone() }).then_some(Own::of(Offer::Method))
        }
        UserChange { language: Some(_), .. } => {
            let is_only = is_only(UserChange { language: None, ..change.clone() });
            is_only.then_some(Own::harmless(Some(Offer::Language)))
        }
        _ => None,
    }
}

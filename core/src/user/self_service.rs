//! What people may change about themselves.
//!
//! Somebody who finds an open session must not be able to keep it for good. So each change of a method
//! needs a second factor that was shown a few minutes ago, in this session. And nobody can remove their
//! last method by mistake, which would lock them out.

use crate::access::Access;
use crate::client::CONSOLE;
use crate::command::{Countable, Refusal, check_count};
use crate::id::{AccessId, DeviceId, UserId};
use crate::limits::{ENROLMENT_MS, FIRST_METHOD_MS, SECOND_FACTOR_MS, USER_DEVICES_MAX};
use crate::login::attempt::Acceptance;
use crate::state::State;
use crate::time::Timestamp;
use crate::user::User;
use crate::user::device::{Device, Kind};
use crate::user::notice::NoticeKind;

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

/// The terms on which people may make a change of their own accounts.
pub(crate) struct SelfService {
    /// What must be offered for it.
    pub(crate) offer: Option<Offer>,
    pub(crate) needs: Needs,
    /// Why it goes further than people may go by themselves, if it does.
    pub(crate) refusal: Option<Refusal>,
    /// What the person is told of it.
    pub(crate) news: Option<NoticeKind>,
    /// The methods that it removes, at once or later.
    pub(crate) removes: Vec<DeviceId>,
}

/// What somebody must have shown for a change.
#[derive(PartialEq)]
pub(crate) enum Needs {
    Session,
    /// A second factor, lately.
    Second,
    /// The same, unless the change adds the first method.
    SecondIfEnrolled,
}

impl SelfService {
    /// A change that could not help somebody else to get in.
    pub(crate) fn harmless(offer: Option<Offer>) -> Self {
        Self { offer, needs: Needs::Session, refusal: None, news: None, removes: Vec::new() }
    }

    /// One that could.
    pub(crate) fn of(offer: Offer) -> Self {
        Self { needs: Needs::Second, ..Self::harmless(Some(offer)) }
    }

    /// One that adds a method, which may be the first.
    pub(crate) fn enrolling(offer: Offer) -> Self {
        Self { needs: Needs::SecondIfEnrolled, ..Self::of(offer) }
    }

    /// One that removes a lost device. `None`: it is not the user's.
    pub(crate) fn losing(state: &State, user: UserId, device: DeviceId) -> Option<Self> {
        let label = state.device(device).filter(|device| device.user == Some(user))?.shown_name();
        let terms = Self { needs: Needs::Second, removes: vec![device], ..Self::harmless(None) };
        Some(terms.announcing(NoticeKind::Removed { label }))
    }

    /// The same for a device that is not lost. It must not be the last.
    pub(crate) fn giving_up(state: &State, user: UserId, device: DeviceId) -> Option<Self> {
        let is_last = state.user(user).is_some_and(|user| state.is_last(user, device));
        Some(Self {
            refusal: is_last.then_some(Refusal::LastMethod),
            ..Self::losing(state, user, device)?
        })
    }

    /// The same change, of which the person is told.
    pub(crate) fn announcing(self, news: NoticeKind) -> Self {
        Self { news: Some(news), ..self }
    }

    /// Checks the terms for `user` in this session. Returns what the person is told.
    pub(crate) fn check(
        self,
        state: &State,
        user: UserId,
        session: AccessId,
    ) -> Result<Option<NoticeKind>, Refusal> {
        let access = state.own_access(user, session).ok_or(Refusal::AccessUnknown)?;
        let record = state.user(user).ok_or(Refusal::AccessUnknown)?;
        if self.needs != Needs::Session && !state.settings.is_portal_open(record) {
            return Err(Refusal::PortalClosed);
        }
        if self.offer.is_some_and(|offer| !state.offers_to(record, state.time).contains(&offer)) {
            return Err(Refusal::NotOffered);
        }
        if self.needs != Needs::Session && state.is_limited(session) {
            return Err(Refusal::OwnFactorNeeded);
        }
        if let Some(offer) = self.offer.filter(|_| self.needs != Needs::Session) {
            state.check_enrolment_hold(offer, session)?;
        }
        let is_enough = match self.needs {
            Needs::Session => true,
            Needs::Second => state.has_shown(access),
            Needs::SecondIfEnrolled => state.may_change_methods(user, session),
        };
        if !is_enough {
            return Err(Refusal::SecondFactorNeeded);
        }
        if !self.removes.iter().all(|device| state.may_give_up((user, record), *device, session)) {
            return Err(Refusal::PasskeyNeeded);
        }
        self.refusal.map_or(Ok(self.news), Err)
    }
}

impl Device {
    /// Whether it serves for each login. Codes and questions are only for emergencies.
    pub fn is_everyday(&self) -> bool {
        !matches!(self.kind, Kind::Codes(_) | Kind::ScratchCodes { .. } | Kind::Questions(_))
    }
}

impl State {
    /// Whether `user` has no other method for each login than `device`.
    pub(crate) fn is_last(&self, user: &User, device: DeviceId) -> bool {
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
        let access = self.access_in_log(session, self.time)?;
        (access.person() == Some(user)).then_some(access.as_ref())
    }

    /// Whether `user` has lately shown a second factor in this session, or has none yet and may enrol
    /// the first.
    pub fn may_change_methods(&self, user: UserId, session: AccessId) -> bool {
        let access = self.own_access(user, session);
        access.filter(|access| access.web.is_none()).is_some_and(|access| {
            let is_extended = self.rules().extends_first_enrolment;
            let limit_ms = if is_extended { FIRST_METHOD_MS } else { ENROLMENT_MS };
            let is_new = self.time.ms_since(access.since) < limit_ms;
            let enrols = || self.password_enrols(user, access) || self.old_server_enrols(access);
            !self.is_limited(session) && (self.has_shown(access) || (is_new && enrols()))
        })
    }

    fn has_shown(&self, access: &Access) -> bool {
        // Somebody without a method has nothing to show again, and may have to install an app first.
        let user = access.person().and_then(|id| self.user(id));
        let is_first = self.rules().extends_first_enrolment
            && user.is_some_and(|user| !self.devices_of(user).any(|(_, it)| it.is_everyday()));
        let limit_ms = if is_first { FIRST_METHOD_MS } else { SECOND_FACTOR_MS };
        access.shown.is_some_and(|at| self.time.ms_since(at) < limit_ms)
    }

    /// Whether this login has shown a second factor that may change methods. Those of an administrator
    /// open the console, too, so the factor must be one that the console takes.
    pub(crate) fn proves_second(&self, user: UserId, accepted: Acceptance) -> bool {
        match accepted {
            Acceptance::Invited | Acceptance::AccessPass => true,
            // These are for a quick sign-in. Somebody who wants to change a method is asked again.
            Acceptance::Browser | Acceptance::PasskeyAlone(_) => false,
            Acceptance::NewPin => self.grants(user).is_empty(),
            _ => self.shown_by(accepted).is_some_and(|it| self.may_step_up(user, it, self.time)),
        }
    }

    /// Whether showing `device` at `now` lets `user` change methods.
    pub fn may_step_up(&self, user: UserId, device: &Device, now: Timestamp) -> bool {
        let console = self.client(CONSOLE).zip(self.user(user));
        self.grants(user).is_empty()
            || console.is_some_and(|(console, user)| self.takes(&console.policy, user, device, now))
    }
}

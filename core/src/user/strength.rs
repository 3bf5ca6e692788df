//! How far a method resists phishing: what a passkey is, and what vouched for a method when it was added.
//!
//! A method is only as strong as the sign-in that added it. So where a policy requires a passkey, a method
//! with a weaker voucher waits, and its user has time to object.

use std::sync::Arc;

use crate::access::revocation::Issuer;
use crate::client::{CONSOLE, ClientPolicy, SecondFactor};
use crate::factor::Factor;
use crate::id::{AccessId, DeviceId, UserId};
use crate::login::attempt::Acceptance;
use crate::sha256::sha256;
use crate::state::State;
use crate::time::Timestamp;
use crate::user::device::{Device, Passkey};
use crate::user::{Bypass, User};

/// The model of an authenticator (AAGUID). All zeros: it names none.
pub type PasskeyModel = [u8; 16];

/// What an authenticator has said when it made a passkey. Only an attestation proves it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct PasskeyTraits {
    /// Its model.
    pub model: PasskeyModel,
    /// Whether the passkey may be copied to other devices ("backup eligible").
    pub is_syncable: bool,
    /// Whether it had such a copy ("backup state").
    pub is_synced: bool,
    /// SHA-256 of the [root](State::attestation_roots) that its attestation leads to.
    pub attested_by: Option<[u8; 32]>,
    /// Why it leads to none, if there were roots.
    pub attestation_failure: Option<AttestationFailure>,
}

/// Why an attestation proves nothing.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum AttestationFailure {
    /// The browser has sent no certificate.
    Missing,
    /// Its format is neither `packed` nor `fido-u2f`.
    UnsupportedFormat,
    /// Its certificate leads to none of the roots.
    UnknownRoot,
    /// A certificate is outside its dates.
    Expired,
    /// A certificate does not meet the requirements of Web Authentication.
    InvalidCertificate,
    /// The signature is wrong.
    InvalidSignature,
}

/// How much is known about where a passkey is. Each grade includes those before it.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub enum PasskeyGrade {
    /// It may be synced.
    #[default]
    Any,
    /// Its authenticator says that it cannot be copied.
    DeviceBound,
    /// A trusted maker has proved that, and the model.
    Attested,
}

/// Which passkeys a policy takes.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct PasskeyRule {
    /// The lowest grade.
    pub grade: PasskeyGrade,
    /// The models, which must be attested. Empty: any.
    pub models: Arc<[PasskeyModel]>,
}

/// Who or what has vouched for a method.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum EnrolledBy {
    /// An administrator, or a program with a key.
    Administrator,
    /// An import from a file.
    Import,
    /// The user's source.
    Source,
    /// The user, with the password alone.
    Password,
    /// The user, with the invitation to add a first method.
    Invitation,
    /// The user, with an invitation after that. Somebody who reads the user's mail has it, too.
    LaterInvitation,
    /// The user, with a temporary access pass.
    AccessPass,
    /// The user, with a method that is no passkey.
    Method(Factor),
    /// The user, with a passkey.
    Passkey(PasskeyGrade),
}

/// Why a policy does not take a method.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Unfit {
    /// It takes none of this kind.
    Factor,
    /// It needs a passkey of this grade.
    Grade(PasskeyGrade),
    /// It needs another model.
    Model,
    /// It takes the method from this time on.
    Waiting(Timestamp),
}

impl SecondFactor {
    /// Whether it requires a passkey. Recovery codes may stand in for a lost one.
    pub fn requires_passkey(&self) -> bool {
        let Self::Only(factors) = self else { return false };
        factors.contains(&Factor::Passkey)
            && factors.iter().all(|factor| matches!(factor, Factor::Passkey | Factor::Recovery))
    }
}

impl ClientPolicy {
    /// Whether it may require a passkey of somebody of whom `old` did not.
    pub(crate) fn starts_to_require_passkey(&self, old: &Self) -> bool {
        let mut demands =
            self.second_factor_of.iter().map(|(_, demand)| demand).chain([&self.second_factor]);
        (&self.second_factor, &self.second_factor_of) != (&old.second_factor, &old.second_factor_of)
            && demands.any(SecondFactor::requires_passkey)
    }
}

impl PasskeyRule {
    /// The lowest grade that it takes. Only an attestation proves a model.
    pub fn needed_grade(&self) -> PasskeyGrade {
        if self.models.is_empty() { self.grade } else { PasskeyGrade::Attested }
    }
}

impl EnrolledBy {
    /// Whether this vouches for a method as well as a passkey of `grade` would.
    pub fn equals(self, grade: PasskeyGrade) -> bool {
        match self {
            Self::Administrator | Self::Import | Self::Invitation | Self::AccessPass => true,
            Self::Passkey(own) => own >= grade,
            Self::Source | Self::Password | Self::LaterInvitation | Self::Method(_) => false,
        }
    }
}

impl State {
    /// The certificates, in DER, of the makers whose attestations are trusted.
    pub fn attestation_roots(&self) -> &[Arc<[u8]>] {
        &self.attestation_roots
    }

    /// The grade of `passkey`. It falls when its root is removed.
    pub fn grade_of(&self, passkey: &Passkey) -> PasskeyGrade {
        let Some(traits) = passkey.traits.filter(|traits| !traits.is_syncable) else {
            return PasskeyGrade::Any;
        };
        let is_trusted = |digest| self.attestation_roots.iter().any(|root| sha256(root) == digest);
        if traits.attested_by.is_some_and(is_trusted) {
            PasskeyGrade::Attested
        } else {
            PasskeyGrade::DeviceBound
        }
    }

    /// Whether `user`, who has `device`, may use it as the second factor under `policy` at `now`.
    pub fn takes(
        &self,
        policy: &ClientPolicy,
        user: &User,
        device: &Device,
        now: Timestamp,
    ) -> bool {
        self.unfit(policy.second_factor_for(user), &policy.passkeys, device, now).is_none()
    }

    /// Why `device` is not what is `demanded` at `now`. `None`: it is.
    pub fn unfit(
        &self,
        demanded: &SecondFactor,
        rule: &PasskeyRule,
        device: &Device,
        now: Timestamp,
    ) -> Option<Unfit> {
        if !demanded.allows(device.factor()) {
            return Some(Unfit::Factor);
        }
        let grade = rule.needed_grade();
        if let Some(passkey) = device.passkey() {
            if self.grade_of(passkey) < grade {
                return Some(Unfit::Grade(grade));
            }
            let is_listed = |traits: PasskeyTraits| rule.models.contains(&traits.model);
            if !rule.models.is_empty() && !passkey.traits.is_some_and(is_listed) {
                return Some(Unfit::Model);
            }
        }
        if !demanded.requires_passkey() {
            return None;
        }
        self.waits_until(device, grade, now).map(Unfit::Waiting)
    }

    /// Until when `device` waits where a passkey of `grade` is required. `None`: it does not at `now`.
    pub fn waits_until(
        &self,
        device: &Device,
        grade: PasskeyGrade,
        now: Timestamp,
    ) -> Option<Timestamp> {
        device.enrolled_by.filter(|voucher| !voucher.equals(grade))?;
        let until = device.created.plus_ms(self.settings.passkey_wait_hours() * 3_600_000);
        (until > now).then_some(until)
    }

    /// The bypass of `user` that counts under `policy` at `now`. Any method lets users give themselves
    /// one, so that never replaces a passkey.
    pub fn bypass_under<'a>(
        &self,
        policy: &ClientPolicy,
        user: &'a User,
        now: Timestamp,
    ) -> Option<&'a Bypass> {
        user.bypass_at(now).filter(|bypass| self.takes_bypass(policy, user, bypass))
    }

    pub(crate) fn takes_bypass(&self, policy: &ClientPolicy, user: &User, bypass: &Bypass) -> bool {
        bypass.issuer != Some(Issuer::User)
            || !self.rules().grades_passkeys
            || !policy.second_factor_for(user).requires_passkey()
    }

    /// What a login of `user` that was accepted `by` this vouches for. `None`: no more than a password.
    pub(crate) fn voucher(&self, user: UserId, by: Acceptance) -> Option<EnrolledBy> {
        if !self.rules().grades_passkeys {
            return None;
        }
        match by {
            Acceptance::AccessPass => return Some(EnrolledBy::AccessPass),
            Acceptance::Invited => return Some(self.invitation_voucher(user)),
            _ => {}
        }
        let device = self.shown_by(by)?;
        let Some(passkey) = device.passkey() else {
            return Some(EnrolledBy::Method(device.factor()));
        };
        let grade = self.grade_of(passkey);
        // Otherwise an SMS would add one passkey, and that one the next.
        let is_waiting = self.waits_until(device, grade, self.time).is_some();
        if is_waiting { device.enrolled_by } else { Some(EnrolledBy::Passkey(grade)) }
    }

    /// What the code of an invitation of `user` vouches for.
    pub(crate) fn invitation_voucher(&self, user: UserId) -> EnrolledBy {
        if self.user(user).is_some_and(|user| user.has_enrolled) {
            EnrolledBy::LaterInvitation
        } else {
            EnrolledBy::Invitation
        }
    }

    /// What vouches for a method that is added in `session`.
    pub fn voucher_in(&self, session: AccessId) -> EnrolledBy {
        let access = self.accesses.get(session);
        access.and_then(|access| access.voucher).unwrap_or(EnrolledBy::Password)
    }

    /// Whether `user` may give up `device` in `session`. Somebody with a weaker method must not
    /// remove the passkey that an application requires.
    pub fn may_give_up(
        &self,
        (id, user): (UserId, &User),
        device: DeviceId,
        session: AccessId,
    ) -> bool {
        let passkey = self.device(device).filter(|device| device.passkey().is_some());
        let Some(passkey) = passkey.filter(|_| self.rules().grades_passkeys) else { return true };
        let voucher = self.voucher_in(session);
        let mut clients =
            self.clients().filter(|(it, _)| *it != CONSOLE || !self.grants(id).is_empty());
        !clients.any(|(_, client)| {
            let policy = &client.policy;
            policy.second_factor_for(user).requires_passkey()
                && !voucher.equals(policy.passkeys.needed_grade())
                && client.is_open_to(user)
                && self.takes(policy, user, passkey, self.time)
        })
    }

    /// Notes how its user got `device`.
    pub(crate) fn note_enrolled_by(&mut self, device: DeviceId, voucher: EnrolledBy) {
        if self.rules().grades_passkeys
            && let Some(device) = self.device_mut(device)
        {
            device.enrolled_by = Some(voucher);
        }
    }
}

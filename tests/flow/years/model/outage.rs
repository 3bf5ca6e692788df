//! Who gets in while the LDAP directory is down, as `docs/passwords/outage-plan.md` describes it.

use watchword_base::clock;
use watchword_core::time::Timestamp;

use super::{Methods, Model, Person, Reason, Source, User, Visit};
use crate::years::calendar::{DAY_MS, is_ahead};

/// The outage plan. It covers only the VPN.
#[derive(Clone, Debug)]
pub(crate) struct Plan {
    pub(crate) groups: Vec<&'static str>,
    pub(crate) is_automatic: bool,
    pub(crate) hours: u32,
    pub(crate) password_days: u32,
}

/// What the company knows of its LDAP directory.
#[derive(Clone, Copy, PartialEq)]
pub(crate) enum DirectoryState {
    Up,
    Down {
        /// The end of the emergency, if one has started and nobody has stopped it.
        emergency_until: Option<Timestamp>,
    },
}

/// The password that the directory has last accepted from a user of the plan.
#[derive(Clone)]
pub(crate) struct VerifiedPassword {
    text: String,
    /// A node renews a hash once a day. The model makes no claim between these two times.
    works_until: Timestamp,
    expires: Timestamp,
}

/// What a directory user can do at the VPN while the directory is down.
#[derive(Clone, Debug, PartialEq)]
pub(crate) enum OutageVerdict {
    /// Only this password works, and only with a passcode.
    Allowed { password: String, reason: Reason },
    /// Nothing works, and the gateway gets no response.
    NoResponse,
    /// The user could not sign in with the directory either. The node may say so.
    Denied,
    /// The manual leaves it open.
    Open,
}

impl Plan {
    fn covers(&self, person: &Person) -> bool {
        self.groups.iter().any(|group| person.groups.contains(group))
    }
}

impl DirectoryState {
    pub(crate) fn is_down(self) -> bool {
        matches!(self, Self::Down { .. })
    }

    pub(crate) fn is_in_emergency(self) -> bool {
        matches!(self, Self::Down { emergency_until } if is_ahead(emergency_until))
    }
}

impl VerifiedPassword {
    /// A clock that was years ahead may have let it expire.
    pub(crate) fn put_in_doubt(&mut self) {
        self.works_until = clock::now();
    }
}

impl Model {
    /// The verdict for a visit to the VPN. No exemption, bypass or pass has a part in it.
    pub(crate) fn outage_verdict(&self, visit: Visit) -> OutageVerdict {
        let person = &self.people[visit.user];
        let policy = &self.policies[&visit.app];
        if self.is_denied(policy, visit) {
            return OutageVerdict::Denied;
        }
        let reason = person.token.as_ref().map(|token| Reason::Passcode(token.kind));
        let reason = reason.filter(|&reason| self.applies(policy, visit, reason));
        let (Some(reason), Some(verified)) = (reason, &person.verified) else {
            return OutageVerdict::NoResponse;
        };
        if !self.directory.is_in_emergency()
            || policy.methods_of(person) == Methods::None
            || !is_ahead(Some(verified.expires))
        {
            return OutageVerdict::NoResponse;
        }
        if !is_ahead(Some(verified.works_until)) {
            return OutageVerdict::Open;
        }
        OutageVerdict::Allowed { password: verified.text.clone(), reason }
    }

    /// The directory has accepted `password`. Returns whether the node must store it.
    pub(crate) fn note_accepted(&mut self, user: User, password: String) -> bool {
        let person = &mut self.people[user];
        let Some(plan) = &self.plan else { return false };
        if person.source != Source::Ldap || !plan.covers(person) || !person.is_in_good_standing() {
            return false;
        }
        let expires = clock::now().plus_ms(u64::from(plan.password_days) * DAY_MS);
        let works_until = expires.minus_ms(DAY_MS);
        person.verified = Some(VerifiedPassword { text: password, works_until, expires });
        true
    }

    /// The directory has rejected `password`, so it has changed if it is the verified one.
    pub(crate) fn note_rejected(&mut self, user: User, password: &str) {
        self.people[user].verified.take_if(|verified| verified.text == password);
    }

    /// Forgets the passwords of users who are outside the plan. Joining it again brings none back.
    pub(crate) fn follow_plan(&mut self) {
        for person in &mut self.people {
            if !self.plan.as_ref().is_some_and(|plan| plan.covers(person)) {
                person.verified = None;
            }
        }
    }
}

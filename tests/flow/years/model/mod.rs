//! What the manual promises: who gets in, with what, and for how long a grant works.
//!
//! It follows `docs/access`, `docs/web/overview.md` and `docs/reference/roles.md`. It must never
//! call the product's access functions or read the node's state, or it would share their mistakes.

mod campaign;
mod ledger;
mod outage;
mod person;
mod policy;

use std::collections::BTreeMap;

use watchword_core::time::Timestamp;

pub(super) use self::campaign::{Campaign, Goal};
pub(super) use self::ledger::{Figures, Ledger, WAREHOUSE};
pub(super) use self::outage::{DirectoryState, OutageVerdict, Plan};
pub(super) use self::person::{Exception, INACTIVE_DAYS, Leave, Person, Source};
pub(super) use self::policy::{App, GROUPS, Methods, Place, Policy};
use super::calendar::is_ahead;
use super::token::TokenKind;

/// An index of [`Model::people`].
pub(crate) type User = usize;

/// What the node must know. No restore rolls it back.
pub(crate) struct Model {
    /// Deleted users stay, so that an index keeps its meaning.
    pub(super) people: Vec<Person>,
    pub(super) policies: BTreeMap<App, Policy>,
    pub(super) campaign: Option<Campaign>,
    pub(super) plan: Option<Plan>,
    pub(super) directory: DirectoryState,
    pub(super) ledger: Ledger,
}

/// A user at an application.
#[derive(Clone, Copy, PartialEq)]
pub(crate) struct Visit {
    pub(super) user: User,
    pub(super) app: App,
    pub(super) place: Place,
}

/// Why a user gets in.
#[derive(Clone, Copy, Debug, PartialEq)]
pub(crate) enum Reason {
    NoMfaRequired,
    TrustedNetwork,
    UserExemption,
    GracePeriod,
    Bypass { issued: Timestamp },
    Pass { issued: Timestamp },
    Passcode(TokenKind),
}

#[derive(Clone, Copy, Debug, PartialEq)]
pub(crate) enum Verdict {
    Denied,
    NoMethod,
    Allowed(Reason),
}

impl Model {
    /// The result of a sign-in. A user who has a temporary access pass enters that.
    pub(super) fn verdict(&self, visit: Visit) -> Verdict {
        let person = &self.people[visit.user];
        let verdict = self.verdict_under(&self.policies[&visit.app], visit);
        if !verdict.requires_mfa() || visit.app == App::Console {
            return verdict;
        }
        let bypass = person.bypass.filter(Exception::is_usable);
        let pass = person.pass.filter(Exception::is_usable);
        match (bypass, pass) {
            (Some(Exception { issued, .. }), _) => Verdict::Allowed(Reason::Bypass { issued }),
            (None, Some(Exception { issued, .. })) => Verdict::Allowed(Reason::Pass { issued }),
            (None, None) => verdict,
        }
    }

    /// The result under `policy`, without bypasses and passes. The preview compares two of these.
    pub(super) fn verdict_under(&self, policy: &Policy, visit: Visit) -> Verdict {
        if self.is_denied(policy, visit) {
            return Verdict::Denied;
        }
        let exemptions = [
            Reason::NoMfaRequired,
            Reason::TrustedNetwork,
            Reason::UserExemption,
            Reason::GracePeriod,
        ];
        let token = self.people[visit.user].token.as_ref();
        let mut reasons = exemptions.into_iter().chain(token.map(|it| Reason::Passcode(it.kind)));
        let reason = reasons.find(|&reason| self.applies(policy, visit, reason));
        reason.map_or(Verdict::NoMethod, Verdict::Allowed)
    }

    /// Whether a grant from `visit` may continue. Another reason does not replace its own.
    pub(super) fn upholds(&self, visit: Visit, reason: Reason) -> bool {
        let policy = &self.policies[&visit.app];
        !self.is_denied(policy, visit)
            && (self.applies(policy, visit, Reason::NoMfaRequired)
                || self.applies(policy, visit, reason))
    }

    fn is_denied(&self, policy: &Policy, visit: Visit) -> bool {
        let person = &self.people[visit.user];
        // The mail server binds to the built-in directory, which has only local passwords.
        let has_no_password = visit.app == App::Mail && person.source != Source::Local;
        (policy.denies_home && visit.place == Place::Home)
            || !person.is_in_good_standing()
            || !policy.admits(person)
            || has_no_password
    }

    fn applies(&self, policy: &Policy, visit: Visit, reason: Reason) -> bool {
        let person = &self.people[visit.user];
        let campaign = self.campaign.filter(|it| it.covers(person));
        let lasts = |exception: Option<Exception>, issued| {
            exception.is_some_and(|it| it.issued == issued && is_ahead(Some(it.until)))
        };
        match reason {
            Reason::NoMfaRequired => policy.methods_of(person) == Methods::None,
            Reason::TrustedNetwork => {
                visit.place == Place::Office && is_ahead(policy.trusts_office_until)
            }
            Reason::UserExemption => is_ahead(person.exempt_until.get(&visit.app).copied()),
            Reason::GracePeriod => {
                let own = policy.grace_until;
                let until = campaign.map_or(own, |it| it.grace_until(visit.app, own));
                !person.has_enrolled && is_ahead(until)
            }
            Reason::Bypass { issued } => lasts(person.bypass, issued),
            Reason::Pass { issued } => lasts(person.pass, issued),
            Reason::Passcode(kind) => {
                [Methods::Any, Methods::Only(kind)].contains(&policy.methods_of(person))
                    && !campaign.is_some_and(|it| it.has_ended_token(visit.app, person))
            }
        }
    }
}

impl Reason {
    /// Whether the user enters more than a password.
    pub(super) fn needs_code(self) -> bool {
        matches!(self, Self::Pass { .. } | Self::Passcode(_))
    }
}

impl Verdict {
    pub(super) fn is_allowed(self) -> bool {
        matches!(self, Self::Allowed(_))
    }

    pub(super) fn is_password_only(self) -> bool {
        matches!(self, Self::Allowed(reason) if !reason.needs_code())
    }

    fn requires_mfa(self) -> bool {
        matches!(self, Self::NoMethod | Self::Allowed(Reason::Passcode(_)))
    }
}

//! Asks `core` what a change does to each case, and sums the answers up by user.

use std::collections::{BTreeSet, HashMap, HashSet};
use std::sync::Arc;

use watchword_admin_kit::caller::owner::Transition;
use watchword_api::{
    AffectedUser, IMPACT_DAYS, ImpactEffect, ImpactGroup, ImpactReason, ImpactReport, ImpactStatus,
};
use watchword_base::clock::rfc3339;
use watchword_base::output::escaped;
use watchword_core::access::role::UserScope;
use watchword_core::factor::Factor;
use watchword_core::id::{ClientId, DirectoryId, UserId};
use watchword_core::login::access::impact::{Effect, Impact, PasswordMismatch, PastLogin};
use watchword_core::login::access::outlook::{Doubt, Outlook};
use watchword_core::login::access::password_source::Accounts;
use watchword_core::login::access::usable_method::Obstacle;
use watchword_core::login::access::{Denial, Origin, Situation, Waiver};
use watchword_core::state::State;
use watchword_core::time::Timestamp;
use watchword_core::user::User;

use super::cases::{Cases, Method, Tally, Who};

const ASSUMPTIONS: [&str; 4] = [
    "Users have today's groups and methods, and know their passwords.",
    "Users who did not sign in during this period are not included.",
    "Lockouts, bypasses, temporary access passes and remembered sign-ins are ignored.",
    "IP addresses are taken as the applications reported them.",
];

/// The report of a change to these applications, before any sign-in is evaluated.
pub(super) fn blank(state: &State, clients: &[ClientId], log_position: u64) -> ImpactReport {
    let period = match state.settings().history_days() {
        IMPACT_DAYS.. => format!("The preview covers the last {IMPACT_DAYS} days."),
        1 => "The preview covers the last day, because the sign-in log keeps no more.".to_owned(),
        days => format!(
            "The preview covers the last {days} days, because the sign-in log keeps no more."
        ),
    };
    ImpactReport {
        status: ImpactStatus::Complete,
        percent: 100,
        log_position,
        applications: names_of(state, clients),
        sign_ins: 0,
        users: 0,
        effects: ImpactEffect::ALL.map(nobody).into(),
        assumptions: [period].into_iter().chain(ASSUMPTIONS.map(str::to_owned)).collect(),
    }
}

fn nobody(effect: ImpactEffect) -> ImpactGroup {
    ImpactGroup { effect, count: 0, users: Vec::new() }
}

/// A change, as one caller may see it.
pub(super) struct Comparison {
    pub(super) change: Transition,
    pub(super) now: Timestamp,
    /// Whose names the caller may see. The counts are of everybody: the change is, too.
    pub(super) visible: UserScope,
    pub(super) cases: Arc<Cases>,
}

/// The sign-ins of one user on which the change has one effect.
#[derive(Default)]
struct Finding {
    clients: BTreeSet<ClientId>,
    reasons: BTreeSet<ImpactReason>,
    tally: Tally,
}

impl Comparison {
    /// The users and directories on which the report depends. Those after the change come first, because
    /// the time for lookups is limited. Blocks.
    pub(super) fn accounts_to_look_up(&self) -> Vec<(UserId, DirectoryId)> {
        let Transition { before, after } = &self.change;
        let cases = self.cases.iter().filter(|(case, _)| self.cases.has_other_sources(case.client));
        let users: BTreeSet<_> = cases
            .filter_map(|(case, _)| Some((id_of(&today(before, &case.who)?)?, case.client)))
            .collect();
        let mut wanted = Vec::new();
        for state in [after, before] {
            for &(user, client) in &users {
                let situation =
                    Situation::at(state, client, Some(user), Origin::signed(""), self.now);
                let directories = situation.iter().flat_map(Situation::directories_to_search);
                wanted.extend(directories.map(|directory| (user, directory)));
            }
        }
        wanted
    }

    /// Fills in a [`blank`] report. Blocks.
    pub(super) fn report(&self, accounts: &Accounts, mut report: ImpactReport) -> ImpactReport {
        let Transition { before, after } = &self.change;
        let cases = &self.cases;
        let mut users = HashSet::new();
        let mut findings: HashMap<(ImpactEffect, Who), Finding> = HashMap::new();
        for (case, tally) in cases.iter() {
            let Some(who) = today(before, &case.who) else { continue };
            let (user, address) = (id_of(&who), cases.address_of(case));
            users.extend(user);
            report.sign_ins += tally.count;
            let factor = case.method.and_then(|method| factor_of(before, method));
            let gateway_signs = case.gateway_signs;
            let login = PastLogin { client: case.client, user, address, factor, gateway_signs };
            let Some(impact) = login.impact(before, after, accounts, self.now) else { continue };
            let reason = reason_of(&impact, self.user(&who));
            let finding = findings.entry((effect_of(impact.effect), who)).or_default();
            finding.clients.insert(case.client);
            finding.reasons.insert(reason);
            finding.tally.add(tally);
        }
        report.users = users.len() as u64;
        if findings.keys().any(|(effect, _)| *effect == ImpactEffect::MayLoseAccess) {
            report.effects.push(nobody(ImpactEffect::MayLoseAccess));
        }
        for group in &mut report.effects {
            for ((effect, who), finding) in &findings {
                if *effect == group.effect {
                    group.count += 1;
                    group.users.extend(self.view(who, finding));
                }
            }
            group.users.sort_unstable_by(|one, other| {
                other.sign_ins.cmp(&one.sign_ins).then_with(|| one.username.cmp(&other.username))
            });
        }
        report
    }

    /// `None`: the caller may not see this user's sign-ins.
    fn view(&self, who: &Who, finding: &Finding) -> Option<AffectedUser> {
        let (state, user) = (&self.change.before, self.user(who));
        self.visible.covers(user).then(|| AffectedUser {
            username: match who {
                Who::User(id) => state.own_name(*id).to_string(),
                Who::Unknown(name) => escaped(name).into_owned(),
            },
            is_known: user.is_some(),
            applications: names_of(state, &finding.clients),
            reasons: finding.reasons.iter().copied().collect(),
            sign_ins: finding.tally.count,
            last_sign_in: rfc3339(finding.tally.last),
        })
    }

    fn user(&self, who: &Who) -> Option<&User> {
        self.change.before.user(id_of(who)?).map(|user| &**user)
    }
}

/// Whom the same sign-in would mean today. `None`: its user was deleted.
fn today(state: &State, who: &Who) -> Option<Who> {
    match who {
        Who::User(id) => state.user(*id).map(|_| who.clone()),
        Who::Unknown(name) => {
            Some(state.named(name).map_or_else(|| who.clone(), |(id, _)| Who::User(id)))
        }
    }
}

fn id_of(who: &Who) -> Option<UserId> {
    match who {
        Who::User(id) => Some(*id),
        Who::Unknown(_) => None,
    }
}

/// `None`: the method was removed.
fn factor_of(state: &State, method: Method) -> Option<Factor> {
    let device = match method {
        Method::Passcode(id) => state.device(id).map(|it| it.token.as_ref().unwrap_or(it)),
        Method::Other(id) => state.device(id),
    };
    device.map(|device| device.factor())
}

fn effect_of(effect: Effect) -> ImpactEffect {
    match effect {
        Effect::LosesAccess => ImpactEffect::LosesAccess,
        Effect::MayLoseAccess(_) => ImpactEffect::MayLoseAccess,
        Effect::NeedsOtherMethod => ImpactEffect::NeedsOtherMethod,
        Effect::GainsAccess => ImpactEffect::GainsAccess,
        Effect::SkipsSecondFactor => ImpactEffect::SkipsMfa,
    }
}

/// Names the rule that explains the effect: the new one, or for a gain the one that goes away.
fn reason_of(impact: &Impact, user: Option<&User>) -> ImpactReason {
    let Impact { effect, before, after, mismatch } = impact;
    match mismatch {
        Some(PasswordMismatch::Unexpected) => return ImpactReason::PasswordUnexpected,
        Some(PasswordMismatch::Missing) => return ImpactReason::PasswordNotSent,
        None => {}
    }
    let outlook = match effect {
        Effect::MayLoseAccess(Doubt::Directory(_)) => return ImpactReason::AccountUnconfirmed,
        Effect::MayLoseAccess(Doubt::Soap) => return ImpactReason::NotOverSoap,
        Effect::GainsAccess => before,
        Effect::LosesAccess | Effect::NeedsOtherMethod | Effect::SkipsSecondFactor => after,
    };
    match outlook {
        Outlook::Denied(Denial::NotInGroup) => ImpactReason::NotInGroup,
        Outlook::Denied(Denial::Network(_)) => ImpactReason::NetworkDenied,
        Outlook::Denied(Denial::UnknownUser) => ImpactReason::UnknownUser,
        Outlook::Denied(Denial::Account(_)) => ImpactReason::AccountInactive,
        Outlook::NoPassword(_) => ImpactReason::NoPassword,
        Outlook::SecondFactor(choices) if !outlook.is_open() => {
            if user.is_some_and(|user| user.devices.is_empty()) {
                ImpactReason::NotEnrolled
            } else if matches!(
                choices.obstacle,
                Some(Obstacle::NotSupported | Obstacle::PinExpired)
            ) {
                ImpactReason::MethodNotSupported
            } else {
                ImpactReason::NoAllowedMethod
            }
        }
        Outlook::SecondFactor(choices) if choices.has_only_recovery_codes() => {
            ImpactReason::RecoveryCodesOnly
        }
        Outlook::SecondFactor(_) if matches!(before, Outlook::SecondFactor(_)) => {
            ImpactReason::MethodNotAllowed
        }
        Outlook::SecondFactor(_) | Outlook::OldServer => ImpactReason::MfaRequired,
        Outlook::Waived(Waiver::NotDemanded(_)) => ImpactReason::PasswordOnly,
        Outlook::Waived(Waiver::TrustedNetwork(_)) => ImpactReason::TrustedNetwork,
        Outlook::Waived(_) => ImpactReason::Exempt,
    }
}

fn names_of<'a>(state: &State, clients: impl IntoIterator<Item = &'a ClientId>) -> Vec<String> {
    let clients = clients.into_iter().filter_map(|id| state.client(*id));
    let mut names: Vec<_> = clients.map(|client| client.name.to_string()).collect();
    names.sort_unstable();
    names
}

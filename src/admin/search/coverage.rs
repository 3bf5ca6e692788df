//! Counts the users who have a second factor that an application would take.

use std::sync::Arc;

use watchword_api::{self as api, CoverageReport, SomeUsers, UserStatus};
use watchword_base::{clock, compiled_here};
use watchword_core::access::role::UserScope;
use watchword_core::client::{PolicyRules, SecondFactor};
use watchword_core::factor::Factor;
use watchword_core::id::UserId;
use watchword_core::login::attempt::Asker;
use watchword_core::provider::Medium;
use watchword_core::state::State;
use watchword_core::user::User;

use super::index::{UserIndex, unindexed};
use super::user_count::covers;
use crate::client::{find_client, parse_second_factor, parse_second_factors_of};
use crate::{Admin, AdminError, Handler};

/// The most names in one list of the report.
const NAMES_MAX: usize = 30;

/// A set of [`Factor`]s.
#[derive(Clone, Copy)]
pub(super) struct FactorSet(u8);

impl FactorSet {
    /// The factors that `user` can show.
    pub(super) fn held_by(state: &State, user: &User) -> Self {
        let devices = state.devices_of(user).map(|(_, device)| device);
        let with_tokens = devices.flat_map(|device| [Some(device), device.token.as_ref()]);
        Self::of(with_tokens.flatten().map(|device| device.factor()))
    }

    fn of(factors: impl Iterator<Item = Factor>) -> Self {
        Self(factors.fold(0, |bits, factor| bits | 1 << factor as u8))
    }

    fn meets(self, other: Self) -> bool {
        self.0 & other.0 != 0
    }
}

/// The policy of an application, now and after a change.
struct PolicyPair {
    policies: [PolicyRules; 2],
    /// The factors that can work there at all.
    working: Vec<Factor>,
    /// The groups whose users may sign in after the change. Empty: everybody may.
    open_to: Vec<Arc<str>>,
}

/// What both policies take from one user. `None`: no second factor is needed.
type Demands = [Option<FactorSet>; 2];

impl PolicyPair {
    fn admits(&self, groups: &[Arc<str>]) -> bool {
        self.open_to.is_empty() || self.open_to.iter().any(|group| groups.contains(group))
    }

    fn demands(&self, groups: &[Arc<str>]) -> Demands {
        self.policies.each_ref().map(|policy| {
            let own = policy.second_factor_of.iter().find(|(group, _)| groups.contains(group));
            let demanded = own.map_or(&policy.second_factor, |(_, demanded)| demanded);
            let taken = self.working.iter().copied().filter(|factor| demanded.allows(*factor));
            (*demanded != SecondFactor::None).then(|| FactorSet::of(taken))
        })
    }
}

#[compiled_here]
impl Handler<api::CountCoverage> for Admin {
    async fn handle(&self, op: api::CountCoverage) -> Result<CoverageReport, AdminError> {
        let state = self.state_for(api::CountCoverage::NEEDS).await?;
        let reach = state.reach(&self.context.actor, api::ListUsers::NEEDS)?;
        let pair = policies(&state, &op.query)?;
        let index = self.index.of(&state);
        let report =
            watchword_cluster::off_thread(move || count(&state, index.as_deref(), &reach, &pair));
        report.await.map_err(|_| AdminError::UnexpectedResult)
    }
}

fn policies(state: &State, query: &api::CoverageQuery) -> Result<PolicyPair, AdminError> {
    let client = query.application.as_deref().map(|name| find_client(state, name)).transpose()?;
    // The state drops an expired exemption only with its next entry.
    let time = clock::now().max(state.time());
    let now = client.map(|(_, client)| client.policy.rules().at(time));
    let mut then = match query.shared_policy.as_deref() {
        Some(name) => {
            let unknown = || AdminError::NotFound { what: "policy", name: name.to_owned() };
            state.policy_by_name(name).ok_or_else(unknown)?.1.rules.clone().at(time)
        }
        None => now.clone().unwrap_or_default(),
    };
    if let Some(text) = &query.second_factor {
        then.second_factor = parse_second_factor(text)?;
    }
    if let Some(text) = &query.second_factor_of {
        let lines: Vec<_> = text.lines().map(str::to_owned).collect();
        then.second_factor_of = parse_second_factors_of(&lines)?;
    }
    let works = |factor: &Factor| match factor {
        Factor::Text => !state.carriers(Medium::Text).is_empty(),
        Factor::Call => !state.carriers(Medium::Call).is_empty(),
        Factor::Passkey => client.is_some_and(|(id, _)| state.is_at_pages(Asker::Client(id))),
        Factor::Totp | Factor::Hotp | Factor::App | Factor::Recovery | Factor::Questions => true,
    };
    let working = Factor::ALL.into_iter().filter(works).collect();
    let open_to = match (&query.groups, client) {
        (Some(text), _) => text.lines().map(Arc::from).collect(),
        (None, Some((_, client))) => client.allowed_groups().to_vec(),
        (None, None) => Vec::new(),
    };
    Ok(PolicyPair { policies: [now.unwrap_or_else(|| then.clone()), then], working, open_to })
}

/// Blocks.
fn count(
    state: &State,
    index: Option<&UserIndex>,
    reach: &UserScope,
    pair: &PolicyPair,
) -> CoverageReport {
    let mut report = CoverageReport::default();
    let demands = |groups: &[Arc<str>]| {
        (covers(reach, groups) && pair.admits(groups)).then(|| pair.demands(groups))
    };
    if let Some(index) = index {
        let by_groups: Vec<_> = index.groups().iter().map(|groups| demands(groups)).collect();
        for line in index.unchanged().filter(|line| !line.flags.has(UserStatus::Disabled)) {
            if let Some(Some(demands)) = by_groups.get(line.groups as usize) {
                add(&mut report, state, line.id, line.factors, *demands);
            }
        }
    }
    for (id, user) in unindexed(state, index).filter(|(_, user)| user.enabled) {
        if let Some(demands) = demands(&user.profile.groups) {
            add(&mut report, state, id, FactorSet::held_by(state, user), demands);
        }
    }
    report
}

fn add(report: &mut CoverageReport, state: &State, id: UserId, held: FactorSet, demands: Demands) {
    let note = |some: &mut SomeUsers| {
        some.count += 1;
        if some.names.len() < NAMES_MAX {
            some.names.extend(state.user(id).map(|user| user.name.as_str().to_owned()));
        }
    };
    match demands {
        [now, Some(then)] => {
            report.asked += 1;
            if !then.meets(held) {
                note(&mut report.lacking);
                if now.is_none_or(|now| now.meets(held)) {
                    note(&mut report.losing);
                }
            }
        }
        [now, None] => {
            report.not_asked += 1;
            if now.is_some() {
                note(&mut report.waived);
            }
        }
    }
}

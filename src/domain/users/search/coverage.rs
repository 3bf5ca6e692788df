//! Counts the users who have a second factor that an application would take.

use std::sync::Arc;

use watchword_admin_kit::application::{group_factors, parse_models};
use watchword_admin_kit::find::find_client;
use watchword_admin_kit::search::factor_set::{FactorSet, methods};
use watchword_admin_kit::search::index::{UserIndex, unindexed};
use watchword_admin_kit::search::user_flag::covers;
use watchword_admin_kit::{AdminError, Caller, Handler, Result};
use watchword_api::{self as api, CoverageReport, SomeUsers, UserStatus};
use watchword_base::{clock, compiled_here};
use watchword_core::access::role::UserScope;
use watchword_core::client::{CONSOLE, ClientPolicy, SecondFactor};
use watchword_core::factor::Factor;
use watchword_core::id::UserId;
use watchword_core::login::access::front::{Front, Input};
use watchword_core::login::attempt::Asker;
use watchword_core::state::State;
use watchword_core::time::Timestamp;
use watchword_core::user::UserEntry;
use watchword_core::user::strength::PasskeyRule;

use crate::Search;

/// The most names in one list of the report.
const NAMES_MAX: usize = 30;

/// The policy of an application, now and after a change.
struct PolicyPair {
    policies: [ClientPolicy; 2],
    /// The factors that can work there at all.
    working: Vec<Factor>,
    front: Front,
    /// The groups whose users may sign in after the change. Empty: everybody may.
    open_to: Vec<Arc<str>>,
    /// Whether it is the console, at which only administrators sign in.
    is_console: bool,
    time: Timestamp,
}

/// What a policy takes from one user.
#[derive(Clone, Copy)]
struct Demand<'a> {
    factors: FactorSet,
    /// The policy, if it may refuse a method of such a factor. Only then are the user's devices read.
    selective: Option<&'a ClientPolicy>,
    front: Front,
    time: Timestamp,
}

impl Demand<'_> {
    fn is_met(self, state: &State, id: UserId, held: FactorSet) -> bool {
        let has_factor = self.factors.meets(held);
        let Some(policy) = self.selective.filter(|_| has_factor) else { return has_factor };
        state.user(id).is_some_and(|user| {
            methods(state, user).any(|method| {
                self.factors.meets(FactorSet::of([method.factor()].into_iter()))
                    && state.policy_obstacle(self.front, policy, user, method, self.time).is_none()
            })
        })
    }
}

/// What both policies take from one user. `None`: no second factor is needed.
type Demands<'a> = [Option<Demand<'a>>; 2];

impl PolicyPair {
    fn admits(&self, groups: &[Arc<str>]) -> bool {
        self.open_to.is_empty() || self.open_to.iter().any(|group| groups.contains(group))
    }

    fn demands(&self, groups: &[Arc<str>]) -> Demands<'_> {
        self.policies.each_ref().map(|policy| {
            let own = policy.second_factor_of.iter().find(|(group, _)| groups.contains(group));
            let demanded = own.map_or(&policy.second_factor, |(_, demanded)| demanded);
            let taken = self.working.iter().copied().filter(|factor| demanded.allows(*factor));
            let is_selective = demanded.requires_passkey()
                || policy.passkeys != PasskeyRule::default()
                || !self.front.prompts();
            (*demanded != SecondFactor::None).then(|| Demand {
                factors: FactorSet::of(taken),
                selective: is_selective.then_some(policy),
                front: self.front,
                time: self.time,
            })
        })
    }
}

#[compiled_here]
impl Handler<api::CountCoverage> for Search {
    async fn handle(&self, caller: &Caller, op: api::CountCoverage) -> Result<CoverageReport> {
        let state = caller.state_for(api::CountCoverage::NEEDS).await?;
        let reach = state.reach(&caller.context.actor, api::ListUsers::NEEDS)?;
        let pair = policies(&state, &op.query)?;
        let index = caller.index.of(&state);
        let report =
            watchword_cluster::off_thread(move || count(&state, index.as_deref(), &reach, &pair));
        report.await.map_err(|_| AdminError::UnexpectedResult)
    }
}

fn policies(state: &State, query: &api::CoverageQuery) -> Result<PolicyPair> {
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
        then.second_factor = text.parse()?.0;
    }
    if let Some(text) = &query.second_factor_of {
        then.second_factor_of = group_factors(text.lines().map(api::TextOf::from))?;
    }
    if let Some(grade) = query.passkeys {
        then.passkeys.grade = grade.into();
    }
    if let Some(text) = &query.passkey_models {
        then.passkeys.models = parse_models(text.lines())?;
    }
    let front = client.map_or(Front::Prompts, |(id, _)| state.front(Asker::Client(id)));
    let mut working = Factor::ALL.to_vec();
    working.retain(|factor| state.setup_obstacle(*factor).is_none());
    working.retain(|factor| *factor != Factor::Passkey || front.takes(Input::Passkey));
    let open_to = match (&query.groups, client) {
        (Some(text), _) => text.lines().map(Arc::from).collect(),
        (None, Some((_, client))) => client.allowed_groups().to_vec(),
        (None, None) => Vec::new(),
    };
    let policies = [now.as_ref().unwrap_or(&then).to_policy(), then.to_policy()];
    let is_console = client.is_some_and(|(id, _)| id == CONSOLE);
    Ok(PolicyPair { policies, working, front, open_to, is_console, time })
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
    if let Some(index) = index.filter(|_| !pair.is_console) {
        let by_groups: Vec<_> = index.groups().iter().map(|groups| demands(groups)).collect();
        for line in index.unchanged().filter(|line| !line.flags.has(UserStatus::Disabled)) {
            if let Some(Some(demands)) = by_groups.get(line.groups as usize) {
                add(&mut report, state, line.id, line.factors, *demands);
            }
        }
    }
    let rest: Box<dyn Iterator<Item = UserEntry<'_>> + '_> = if pair.is_console {
        Box::new(state.administrators().filter_map(|(id, _)| Some((id, state.user(id)?))))
    } else {
        unindexed(state, index)
    };
    for (id, user) in rest.filter(|(_, user)| user.enabled) {
        if let Some(demands) = demands(&user.profile.groups) {
            add(&mut report, state, id, FactorSet::held_by(state, user), demands);
        }
    }
    report
}

fn add(
    report: &mut CoverageReport,
    state: &State,
    id: UserId,
    held: FactorSet,
    demands: Demands<'_>,
) {
    let note = |some: &mut SomeUsers| {
        some.count += 1;
        if some.names.len() < NAMES_MAX {
            some.names.extend(state.user(id).map(|user| user.name.as_str().to_owned()));
        }
    };
    match demands {
        [now, Some(then)] => {
            report.asked += 1;
            if !then.is_met(state, id, held) {
                note(&mut report.lacking);
                if now.is_none_or(|now| now.is_met(state, id, held)) {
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

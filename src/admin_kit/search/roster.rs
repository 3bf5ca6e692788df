//! Remembers the [cohort](super::cohort) of each user of the index, for as long as nothing changes it.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::{Arc, Mutex, PoisonError};

use watchword_base::clock;
use watchword_core::access::role::UserScope;
use watchword_core::campaign::Campaign;
use watchword_core::client::ExemptionScope;
use watchword_core::id::{CampaignId, UserId};
use watchword_core::state::State;
use watchword_core::time::Timestamp;

use super::cohort::{Classifier, Cohort, Contact, guest_code, used_groups};
use super::index::{UserIndex, unindexed};
use super::index_text::IndexLine;
use super::user_flag::{UserFlags, covers};

/// How long a roster is kept. It does not notice the sign-in of a user who would be inactive by the deadline.
const ROSTER_MS: u64 = 15 * 60_000;

/// The cohort of each line of an index, for one campaign.
pub(super) struct Roster {
    basis: Basis,
    made: Timestamp,
    /// The members whose account can open or close while their record stays the same.
    watched: Vec<(UserId, Account)>,
    cohorts: Vec<Cohort>,
    /// By the number of the line. `u32::MAX`: the campaign does not concern the user.
    lines: Vec<u32>,
}

/// What a roster depends on, besides the users' own records.
#[derive(PartialEq)]
struct Basis {
    campaigns: Vec<Arc<Campaign>>,
    /// How many of their starts and deadlines have passed.
    dates_passed: usize,
    clients: u64,
    settings: u64,
    has_outbox: bool,
    providers: UserFlags,
    used_groups: BTreeSet<Arc<str>>,
    administrators: Vec<UserId>,
    exemptions: Vec<(UserId, ExemptionScope, Option<Timestamp>)>,
    spent_budgets: Vec<UserId>,
    guests: Vec<(UserId, Option<bool>)>,
    contacts: Vec<(UserId, Contact)>,
}

/// Whether an account is open at some time.
#[derive(Clone, Copy, PartialEq)]
struct Account {
    is_enabled: bool,
    is_inactive: bool,
    is_blocked: bool,
    is_admitted: bool,
}

/// The rosters of one index.
#[derive(Default)]
pub(super) struct Rosters(Mutex<BTreeMap<CampaignId, Arc<Roster>>>);

impl Basis {
    fn of(state: &State, id: CampaignId, now: Timestamp) -> Self {
        let dates = state.campaigns().flat_map(|(_, it)| [it.starts, it.deadline]);
        let guessed = state.guessed_users().map(|(user, _)| user);
        let guests = state.activations().iter().filter(|it| it.chooses_password);
        let contacted = state.specially_contacted(id);
        Self {
            campaigns: state.campaigns().map(|(_, campaign)| campaign.clone()).collect(),
            dates_passed: dates.filter(|date| *date <= now).count(),
            clients: state.clients_revision(),
            settings: state.settings().revision(),
            has_outbox: state.rules().has_outbox,
            providers: UserFlags::reached(state),
            used_groups: used_groups(state),
            administrators: state.administrators().map(|(user, _)| user).collect(),
            exemptions: state
                .user_exemptions()
                .map(|(user, at, it)| (user, at, it.until))
                .collect(),
            spent_budgets: guessed.filter(|&user| state.is_budget_spent(user)).collect(),
            guests: guests.map(|it| (it.user, guest_code(state, it.user))).collect(),
            contacts: contacted.map(|user| (user, Contact::of(state, id, user, now))).collect(),
        }
    }
}

impl Account {
    fn of(state: &State, id: UserId, time: Timestamp) -> Option<Self> {
        let user = state.user(id)?;
        Some(Self {
            is_enabled: state.counts_as_enabled((id, user), time),
            is_inactive: state.is_inactive((id, user), time),
            is_blocked: user.block_at(time).is_some(),
            is_admitted: state.is_admitted(id),
        })
    }

    /// The account of `id`, if time or an administrator can change it without a change of the user.
    fn to_watch(state: &State, id: UserId, now: Timestamp) -> Option<(UserId, Self)> {
        let account = Self::of(state, id, now)?;
        let changes = Self::of(state, id, now.plus_ms(ROSTER_MS)) != Some(account);
        // Admission goes by the time of the latest entry, which may be behind.
        let has_changed = Self::of(state, id, state.time()) != Some(account);
        (changes || has_changed || account.is_inactive).then_some((id, account))
    }
}

impl Roster {
    fn new(
        state: &State,
        index: &UserIndex,
        (id, campaign): (CampaignId, &Campaign),
        basis: Basis,
        now: Timestamp,
    ) -> Self {
        let mut classifier = Classifier::new(state, (id, campaign));
        let is_member = index.by_groups(|groups| {
            campaign.groups.is_empty() || campaign.groups.iter().any(|it| groups.contains(it))
        });
        let disables_inactive = state.settings().inactive_days() > 0;
        let mut watched = Vec::new();
        let mut lines = Vec::with_capacity(index.lines().len());
        for line in index.lines() {
            let user = if is_member(line) { state.user(line.id) } else { None };
            if user.is_some() && (disables_inactive || line.flags.may_expire()) {
                watched.extend(Account::to_watch(state, line.id, now));
            }
            let number = user.and_then(|user| classifier.number_of(line.id, user));
            lines.push(number.and_then(|number| u32::try_from(number).ok()).unwrap_or(u32::MAX));
        }
        Self { basis, made: now, watched, cohorts: classifier.cohorts, lines }
    }

    fn is_current(&self, state: &State, basis: &Basis, now: Timestamp) -> bool {
        self.basis == *basis
            && self.watched.iter().all(|&(id, it)| Account::of(state, id, now) == Some(it))
    }

    /// The cohort of the user of `line`.
    pub(super) fn cohort_of(&self, line: &IndexLine) -> Option<&Cohort> {
        self.cohorts.get(*self.lines.get(line.number as usize)? as usize)
    }
}

impl Rosters {
    /// The roster of a campaign for the lines of `index`. Blocks.
    pub(super) fn of(
        &self,
        state: &State,
        index: &UserIndex,
        (id, campaign): (CampaignId, &Campaign),
    ) -> Arc<Roster> {
        let now = clock::now().max(state.time());
        let basis = Basis::of(state, id, now);
        let mut rosters = self.0.lock().unwrap_or_else(PoisonError::into_inner);
        rosters.retain(|_, roster| roster.made.0.abs_diff(now.0) < ROSTER_MS);
        if let Some(roster) = rosters.get(&id).filter(|it| it.is_current(state, &basis, now)) {
            return roster.clone();
        }
        let roster = Arc::new(Roster::new(state, index, (id, campaign), basis, now));
        rosters.insert(id, roster.clone());
        roster
    }
}

/// The cohorts of a campaign within `reach`, each with the number of its users. Blocks.
pub fn cohorts(
    state: &State,
    index: Option<&UserIndex>,
    campaign: (CampaignId, &Campaign),
    reach: &UserScope,
) -> Vec<(Cohort, u64)> {
    let mut classifier = Classifier::new(state, campaign);
    let others = unindexed(state, index).filter_map(|(id, user)| classifier.number_of(id, user));
    let others: Vec<_> = others.collect();
    let mut all = counted(&classifier.cohorts, others.into_iter());
    if let Some(index) = index {
        let roster = index.roster(state, campaign);
        let lines = roster.lines.iter().zip(index.lines());
        let members = lines.filter(|(number, line)| **number != u32::MAX && index.has(line.id));
        all.extend(counted(&roster.cohorts, members.map(|(number, _)| *number as usize)));
    }
    all.retain(|(cohort, users)| *users > 0 && covers(reach, &cohort.groups));
    all
}

fn counted(cohorts: &[Cohort], numbers: impl Iterator<Item = usize>) -> Vec<(Cohort, u64)> {
    let mut counts = vec![0; cohorts.len()];
    for number in numbers {
        counts.get_mut(number).into_iter().for_each(|count| *count += 1);
    }
    cohorts.iter().cloned().zip(counts).collect()
}

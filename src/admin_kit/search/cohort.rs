//! Sorts the members of a campaign into cohorts, whose users are alike for all that its page counts.
//!
//! To ask every application about 100,000 users would take many seconds. So they are asked about one user of
//! each cohort, and the index remembers who is in which.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::{Arc, Mutex, PoisonError};

use watchword_api::MemberFilter;
use watchword_base::clock;
use watchword_core::access::role::UserScope;
use watchword_core::campaign::{Campaign, Standing};
use watchword_core::client::{CONSOLE, PORTAL};
use watchword_core::id::{CampaignId, ClientId, SourceId, UserId};
use watchword_core::login::access::outlook::Outlook;
use watchword_core::login::access::password_source::Accounts;
use watchword_core::login::access::{Origin, Situation};
use watchword_core::login::lockout::admission::Entrance;
use watchword_core::state::State;
use watchword_core::time::Timestamp;
use watchword_core::user::User;
use watchword_core::user::method_kind::MethodKind;

use super::factor_set::FactorSet;
use super::index::{UserIndex, unindexed};
use super::index_text::IndexLine;
use super::user_flag::covers;
use crate::application::signs_users_in;

/// How long a roster is trusted. It does not notice that time passes, or that a provider was added.
const ROSTER_MS: u64 = 15 * 60_000;

/// Members of a campaign who are alike.
#[derive(Clone)]
pub struct Cohort {
    /// One of them.
    pub example: UserId,
    /// Those of their groups that anything refers to.
    pub groups: Vec<Arc<str>>,
    pub standing: Standing,
    pub has_mail: bool,
    /// Why they cannot set a wanted method up themselves.
    pub obstacle: Option<&'static str>,
    /// The applications that they lose at the deadline.
    pub loses: Vec<ClientId>,
}

/// What tells cohorts apart.
#[derive(PartialEq, Eq, PartialOrd, Ord)]
struct Traits {
    groups: Vec<Arc<str>>,
    factors: FactorSet,
    /// A bit for each kind of method that stays, and one for each that ends.
    kinds: u16,
    source: Option<SourceId>,
    has_mail: bool,
    has_enrolled: bool,
    has_password: bool,
    /// Somebody with a role, an exemption or the like is a cohort of one.
    individual: Option<UserId>,
}

/// Finds the cohorts of users in one state.
pub(super) struct Classifier<'a> {
    state: &'a State,
    campaign: &'a Campaign,
    now: Timestamp,
    used_groups: BTreeSet<Arc<str>>,
    applications: Vec<ClientId>,
    numbers: BTreeMap<Traits, usize>,
    cohorts: Vec<Cohort>,
}

/// The cohort of each line of an index, for one campaign.
pub(super) struct Roster {
    basis: Basis,
    made: Timestamp,
    cohorts: Vec<Cohort>,
    /// By the number of the line. `u32::MAX`: the campaign does not concern the user.
    lines: Vec<u32>,
}

/// What a roster depends on, besides the users' own records.
#[derive(PartialEq)]
struct Basis {
    campaigns: Vec<Arc<Campaign>>,
    clients: u64,
    settings: u64,
    exemptions: usize,
    used_groups: BTreeSet<Arc<str>>,
}

/// The rosters of one index.
#[derive(Default)]
pub(super) struct Rosters(Mutex<BTreeMap<CampaignId, Arc<Roster>>>);

impl Cohort {
    pub fn needs_letter(&self) -> bool {
        self.standing == Standing::Remaining && !self.has_mail
    }

    pub fn matches(&self, filter: Option<MemberFilter>) -> bool {
        filter.is_none_or(|filter| match filter {
            MemberFilter::Remaining => self.standing == Standing::Remaining,
            MemberFilter::Done => self.standing == Standing::Done,
            MemberFilter::NoEmail => self.needs_letter(),
            MemberFilter::LosingAccess => !self.loses.is_empty(),
        })
    }
}

impl<'a> Classifier<'a> {
    pub(super) fn new(state: &'a State, campaign: &'a Campaign) -> Self {
        let others = state.clients().map(|(id, _)| id).filter(|id| ![CONSOLE, PORTAL].contains(id));
        Self {
            state,
            campaign,
            now: clock::now().max(state.time()),
            used_groups: used_groups(state),
            applications: others.filter(|&id| signs_users_in(state, id)).collect(),
            numbers: BTreeMap::new(),
            cohorts: Vec::new(),
        }
    }

    /// The cohort of `user`. `None`: the campaign does not concern the user.
    pub(super) fn cohort_of(&mut self, id: UserId, user: &User) -> Option<&Cohort> {
        let number = self.number_of(id, user)?;
        self.cohorts.get(number)
    }

    fn number_of(&mut self, id: UserId, user: &User) -> Option<usize> {
        let standing = self.state.standing(self.campaign, id, self.now)?;
        let traits = self.traits(id, user);
        if let Some(&number) = self.numbers.get(&traits) {
            return Some(number);
        }
        let console = (!self.state.grants(id).is_empty()).then_some(CONSOLE);
        let applications = self.applications.iter().copied().chain(console);
        self.cohorts.push(Cohort {
            example: id,
            groups: traits.groups.clone(),
            standing,
            has_mail: traits.has_mail,
            obstacle: self.obstacle(user),
            loses: applications.filter(|&client| self.loses(id, client)).collect(),
        });
        self.numbers.insert(traits, self.cohorts.len() - 1);
        Some(self.cohorts.len() - 1)
    }

    fn traits(&self, id: UserId, user: &User) -> Traits {
        let state = self.state;
        let bit = |(kind, added): (MethodKind, Timestamp)| {
            1 << (2 * kind as u16 + u16::from(self.campaign.ends(kind, added)))
        };
        let is_individual = user.block.is_some()
            || user.bypass.is_some()
            || user.end_date().is_some()
            || !state.grants(id).is_empty()
            || state.exemptions_of(id).next().is_some();
        Traits {
            groups: user
                .profile
                .groups
                .iter()
                .filter(|it| self.used_groups.contains(*it))
                .cloned()
                .collect(),
            factors: FactorSet::held_by(state, user),
            kinds: state.method_kinds(user).map(bit).fold(0, |all, one| all | one),
            source: user.link.as_ref().map(|link| link.source),
            has_mail: !user.profile.mail.is_empty(),
            has_enrolled: user.has_enrolled,
            has_password: user.password.is_some(),
            individual: is_individual.then_some(id),
        }
    }

    fn obstacle(&self, user: &User) -> Option<&'static str> {
        let offers = self.state.settings().offers(user);
        let is_offered =
            self.campaign.goal.wanted().iter().any(|kind| offers.contains(&kind.offer()));
        let unoffered =
            (!is_offered).then_some("the portal does not offer the method (portal.offers)");
        self.state.portal_obstacle(user).or(unoffered)
    }

    /// Recovery codes run out, so they do not count as access.
    fn loses(&self, user: UserId, client: ClientId) -> bool {
        let has_access = |time: Timestamp| {
            let origin = Origin { entrance: Entrance::Proven, ..Origin::signed("") };
            let situation = Situation::at(self.state, client, Some(user), origin, time);
            situation.is_some_and(|situation| match situation.outlook(&Accounts::new()) {
                Outlook::SecondFactor(choices) => {
                    !choices.usable.is_empty() && !choices.has_only_recovery_codes()
                }
                outlook => outlook.is_open(),
            })
        };
        let deadline = self.campaign.deadline;
        has_access(Timestamp(deadline.0.saturating_sub(1))) && !has_access(deadline)
    }
}

fn used_groups(state: &State) -> BTreeSet<Arc<str>> {
    state.group_uses().into_iter().map(|(group, _)| group).collect()
}

impl Roster {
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
        let now = clock::now();
        let basis = Basis {
            campaigns: state.campaigns().map(|(_, campaign)| campaign.clone()).collect(),
            clients: state.clients_revision(),
            settings: state.settings().revision(),
            exemptions: state.user_exemptions().count(),
            used_groups: used_groups(state),
        };
        let mut rosters = self.0.lock().unwrap_or_else(PoisonError::into_inner);
        rosters
            .retain(|_, roster| roster.basis == basis && roster.made.0.abs_diff(now.0) < ROSTER_MS);
        let make = || {
            let mut classifier = Classifier::new(state, campaign);
            let is_member = index.by_groups(|groups| {
                campaign.groups.is_empty() || campaign.groups.iter().any(|it| groups.contains(it))
            });
            let lines = index.lines().iter().map(|line| {
                let user = is_member(line).then(|| state.user(line.id)).flatten();
                let number = user.and_then(|user| classifier.number_of(line.id, user));
                number.and_then(|number| u32::try_from(number).ok()).unwrap_or(u32::MAX)
            });
            let lines = lines.collect();
            Arc::new(Roster { basis, made: now, cohorts: classifier.cohorts, lines })
        };
        rosters.entry(id).or_insert_with(make).clone()
    }
}

/// The cohorts of a campaign within `reach`, each with the number of its users. Blocks.
pub fn cohorts(
    state: &State,
    index: Option<&UserIndex>,
    (id, campaign): (CampaignId, &Campaign),
    reach: &UserScope,
) -> Vec<(Cohort, u64)> {
    let mut classifier = Classifier::new(state, campaign);
    let others = unindexed(state, index).filter_map(|(id, user)| classifier.number_of(id, user));
    let others: Vec<_> = others.collect();
    let mut all = counted(&classifier.cohorts, others.into_iter());
    if let Some(index) = index {
        let roster = index.roster(state, (id, campaign));
        let lines = roster.lines.iter().zip(index.lines());
        let members = lines.filter(|(number, line)| **number != u32::MAX && index.is_true(line));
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

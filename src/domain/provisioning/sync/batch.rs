//! Compares reports with the state, and proposes those that change something, many in one entry.

use std::collections::BTreeSet;
use std::sync::Arc;

use watchword_admin_kit::{AdminError, Result};
use watchword_base::random;
use watchword_cluster::{ProposeError, off_thread};
use watchword_core::access::actor::Actor;
use watchword_core::command::{ApproveLeavers, BatchFence, SweepLeavers, SyncPeople};
use watchword_core::group::Group;
use watchword_core::id::{GroupId, SourceId};
use watchword_core::node::NodeId;
use watchword_core::state::State;
use watchword_core::sync::{
    Forecast, MembershipChange, PersonOutcome, Presence, SourcePerson, SyncEffect, SyncSource,
    Turnover, Turnovers,
};
use watchword_core::{Applied, Command, Refusal};

use super::target::Target;
use super::{SyncError, Synchroniser, metrics};

/// People in one entry. Logins wait while it is applied, which takes some milliseconds.
pub(super) const ENTRY_PEOPLE_MAX: usize = 500;
/// How many of these a person counts as who loses access: the user's sessions end too.
const LOSS_COST: usize = 4;
/// The same for an administrator. All users are searched for what the administrator has issued.
const ADMINISTRATOR_COST: usize = 125;
/// The remark about a person whom `apply` would link without proof, or with a loss of groups.
const UNSAFE_LINK_REMARK: &str = "a local user has this username, and cannot be linked until the upgrade is \
     finished; run: watchword upgrade --finish";

/// What later entries of a run or of a SCIM request will bring. The brake counts it now, so that it
/// judges the whole at once.
#[derive(Clone, Debug, Default)]
pub(crate) struct ToCome {
    /// How many have vanished besides those of an entry.
    pub(crate) vanished: usize,
    pub(crate) turnovers: Turnovers,
}

impl ToCome {
    /// Counts further reports.
    pub(super) fn add<'a>(&mut self, reports: impl IntoIterator<Item = &'a Compared>) {
        for Compared { forecast, .. } in reports {
            self.turnovers.add(&forecast.memberships);
        }
    }

    /// Takes back reports that were counted, because it is their turn.
    pub(super) fn subtract<'a>(&mut self, reports: impl IntoIterator<Item = &'a Compared>) {
        for Compared { forecast, .. } in reports {
            self.turnovers.subtract(&forecast.memberships);
        }
    }

    /// The turnover of the groups that lose members in `batch`. The brake asks about no other.
    fn turnover_after(&self, state: &State, batch: &[&Compared]) -> Vec<(GroupId, Turnover)> {
        let losing = batch.iter().flat_map(|it| &it.forecast.memberships.departures);
        let losing: BTreeSet<GroupId> = losing.copied().collect();
        // Below feature level 6, `apply` would let the only member of a stricter group go.
        let needs_hold = |id| {
            let is_last = |group: &Group| group.members == 1 && self.turnovers.of(id).joins == 0;
            !state.rules().narrows_at_once
                && state.group(id).is_some_and(|group| {
                    state.is_missing_strict_group(group)
                        || (is_last(group) && state.group_tightens_policy(&group.name))
                })
        };
        let later = losing.into_iter().map(|id| {
            (id, if needs_hold(id) { Turnover::OVER_ANY_LIMIT } else { self.turnovers.of(id) })
        });
        later.filter(|(_, turnover)| *turnover != Turnover::default()).collect()
    }
}

/// A report, and what it would do.
pub(super) struct Compared {
    pub(super) person: SourcePerson,
    pub(super) forecast: Forecast,
}

impl Compared {
    pub(super) fn new(
        state: &State,
        id: SourceId,
        source: &SyncSource,
        mut person: SourcePerson,
    ) -> Self {
        keep_username(state, &mut person);
        if !state.rules().follows_directory_passwords {
            // Nodes of the earlier release could not store it.
            person.password_changed = None;
        }
        let mut forecast = state.forecast(id, source, &person);
        if forecast.effect == SyncEffect::Linked
            && forecast.user.is_some_and(|user| state.is_unsafe_link(id, user, &person))
        {
            person.presence = Presence::Unreadable;
            person.remark = UNSAFE_LINK_REMARK.into();
            forecast = state.forecast(id, source, &person);
        }
        Self { forecast, person }
    }

    /// How much of an entry it takes, in people who are merely added.
    fn cost(&self, state: &State) -> usize {
        let Forecast { user, leaves, memberships, fields, .. } = &self.forecast;
        let loses_access =
            *leaves || !memberships.departures.is_empty() || fields.contains(&"password");
        if !loses_access {
            return 1;
        }
        if user.is_some_and(|user| !state.grants(user).is_empty()) {
            ADMINISTRATOR_COST
        } else {
            LOSS_COST
        }
    }

    /// The same, but takes an active person for new without a look. If that is wrong, it costs only a
    /// place in an entry.
    pub(super) fn presuming_new(
        state: &State,
        id: SourceId,
        source: &SyncSource,
        person: SourcePerson,
    ) -> Self {
        if person.presence != Presence::Active {
            return Self::new(state, id, source, person);
        }
        let forecast = Forecast {
            effect: SyncEffect::Added,
            problem: None,
            user: None,
            fields: Vec::new(),
            leaves: false,
            memberships: MembershipChange::default(),
            needs_entry: true,
        };
        Self { person, forecast }
    }

    /// The outcome that the forecast expects.
    pub(super) fn expected(&self) -> PersonOutcome {
        PersonOutcome { effect: self.forecast.effect, problem: self.forecast.problem.clone() }
    }
}

/// How many of the first `reports` fit into one entry. That is at least one.
fn fitting_count(state: &State, reports: &[&Compared]) -> usize {
    let mut cost = 0;
    let fitting = reports.iter().take_while(|report| {
        cost += report.cost(state);
        cost <= ENTRY_PEOPLE_MAX
    });
    fitting.count()
}

/// Puts first the `uid` that is the username already, if an entry has several. Otherwise their order
/// could rename the user, also in applications.
fn keep_username(state: &State, person: &mut SourcePerson) {
    let uids = person.names.iter().take_while(|name| !name.has_domain()).count();
    if uids > 1
        && let Some((_, user)) = state.user_of_any_source(person.object)
        && let Some(place) = person.names.iter().take(uids).position(|it| *it.bare() == user.name)
    {
        person.names.swap(0, place);
    }
}

impl Synchroniser {
    /// Applies reports outside a run, for `actor`, and returns their outcomes in order. They must
    /// follow the rules that the source has in `state`. The brake judges them together, and with what
    /// is `to_come`.
    pub(crate) async fn apply_people(
        &self,
        actor: &Actor,
        state: &State,
        id: SourceId,
        people: Vec<SourcePerson>,
        to_come: ToCome,
    ) -> Result<Vec<PersonOutcome>> {
        let (source, status) =
            state.source(id).zip(state.source_status(id)).ok_or(Refusal::SourceUnknown)?;
        let compared: Vec<_> =
            people.into_iter().map(|person| Compared::new(state, id, source, person)).collect();
        let fence = BatchFence::Revision(status.revision);
        let outcomes = Target::Cluster(&self.replica)
            .propose_people(actor, id, fence, &compared, to_come)
            .await?;
        Target::Cluster(&self.replica).approve_overdue(id, self.replica.node()).await?;
        metrics::count_outcomes(&source.name, &outcomes);
        Ok(outcomes)
    }
}

impl Target<'_> {
    /// Compares reports with its state, on a thread that no login waits for.
    pub(super) async fn compare(
        &self,
        id: SourceId,
        source: &Arc<SyncSource>,
        people: Vec<SourcePerson>,
    ) -> Result<Vec<Compared>, SyncError> {
        let state = self.state();
        let source = source.clone();
        let compare = move || {
            people.into_iter().map(|person| Compared::new(&state, id, &source, person)).collect()
        };
        Ok(off_thread(compare).await?)
    }

    /// Below feature level 6, `apply` holds leavers and removed members. This takes their access away.
    pub(super) async fn approve_overdue(&self, source: SourceId, node: NodeId) -> Result<()> {
        let Some(version) = self.state().overdue_approval(source) else { return Ok(()) };
        self.change(ApproveLeavers { source, version }).await?;
        loop {
            self.change(SweepLeavers { source, node }).await?;
            let state = self.state();
            if !state.needs_sweep(source, state.time()) {
                return Ok(());
            }
        }
    }

    /// Proposes those of `compared` that need an entry, and returns the outcomes of all.
    pub(super) async fn propose_people(
        &self,
        actor: &Actor,
        source: SourceId,
        fence: BatchFence,
        compared: &[Compared],
        mut to_come: ToCome,
    ) -> Result<Vec<PersonOutcome>> {
        let changes: Vec<_> = compared.iter().filter(|it| it.forecast.needs_entry).collect();
        to_come.add(changes.iter().copied());
        let (mut applied, mut size) = (Vec::new(), ENTRY_PEOPLE_MAX);
        let mut rest = changes.as_slice();
        while !rest.is_empty() {
            let (batch, later) = rest.split_at(size.min(fitting_count(&self.state(), rest)));
            to_come.subtract(batch.iter().copied());
            let command = Command::from(SyncPeople {
                source,
                fence,
                actor: actor.clone(),
                seed: random::bytes()?,
                people: batch.iter().map(|it| it.person.clone()).collect(),
                leavers_to_come: u32::try_from(to_come.vanished).unwrap_or(u32::MAX),
                turnover_to_come: to_come.turnover_after(&self.state(), batch),
            });
            match self.apply(command).await {
                Ok(Applied::Synchronised(outcomes)) => {
                    applied.extend(outcomes);
                    rest = later;
                }
                Err(AdminError::Propose(ProposeError::TooLong { .. })) if batch.len() > 1 => {
                    to_come.add(batch.iter().copied());
                    size = batch.len().div_ceil(2);
                }
                Ok(Applied::Refused(refusal)) => return Err(refusal.into()),
                Ok(_) => return Err(AdminError::UnexpectedResult),
                Err(error) => return Err(error),
            }
        }
        let mut applied = applied.into_iter();
        let outcome = |it: &Compared| match it.forecast.needs_entry {
            true => applied.next().ok_or(AdminError::UnexpectedResult),
            false => Ok(it.expected()),
        };
        compared.iter().map(outcome).collect()
    }
}

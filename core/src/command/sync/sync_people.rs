//! Applies what a source reports about some of its people.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use super::put_source::authorize_report;
use super::record::SyncRecorder;
use super::sweep_leavers::disable_leaver;
use crate::access::actor::Actor;
use crate::access::revocation::AccountEvent;
use crate::command::device::ownership::{adopt, remove};
use crate::command::refusal::check_count;
use crate::command::{Applied, Apply, Countable, Moment, Refusal};
use crate::history::notice::Batch;
use crate::id::{DeviceId, GroupId, ObjectId, SourceId, UserId};
use crate::limits::BATCH_PEOPLE_MAX;
use crate::sha256::Sha256;
use crate::state::State;
use crate::sync::phones::PhonePlan;
use crate::sync::plan::{ReportPlan, UserUpdate};
use crate::sync::{
    Departure, PersonOutcome, PersonProblem, RunTicket, SourcePerson, Standing, SyncEffect,
    SyncSource, Turnover, Turnovers,
};
use crate::user::User;
use crate::user::device::{Device, Kind, PhoneOrigin};
use crate::user::notice::NoticeAuthor;

/// `apply` stores this text, so it never changes.
const HELD_TOKEN: &str = "the SCIM token is on hold, so it cannot give or restore a role; replace \
                          it, or take it over";

/// Applies what a source reports about some of its people. A bad report stops no other, and a batch
/// that is applied twice changes nothing more. The result is [`Applied::Synchronised`].
///
/// It travels without a [`Change`](crate::command::Change), which could record only one user.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct SyncPeople {
    /// The source.
    pub source: SourceId,
    /// What keeps a late batch from counting.
    pub fence: BatchFence,
    /// The node that has read the people, or the SCIM client that has sent them.
    pub actor: Actor,
    /// Drawn at random by the proposer. The ids of new users and phones are hashes of it.
    pub seed: [u8; 16],
    /// The people.
    pub people: Vec<SourcePerson>,
    /// How many further people of the run have vanished. The brake counts them now.
    pub leavers_to_come: u32,
    /// The same for the groups that lose members in this batch: who joins and leaves them later.
    pub turnover_to_come: Vec<(GroupId, Turnover)>,
}

/// What keeps a late batch from counting.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum BatchFence {
    /// It belongs to this run.
    Run(RunTicket),
    /// It belongs to no run, and follows the rules of this revision of the source.
    Revision(u64),
}

impl Apply<Applied> for SyncPeople {
    fn apply(&self, state: &mut State, at: Moment) -> Result<Applied, Refusal> {
        let id = self.source;
        let source = self.check(state)?;
        if let (BatchFence::Run(ticket), Some(record)) = (self.fence, state.sources.record_mut(id))
        {
            record.status.note_write(Some(ticket.run));
        }
        let held = self.hold_departures(state, &source, at);
        let mut batch = BatchInProgress {
            held,
            command: self,
            source: &source,
            recorder: SyncRecorder::new(state, &self.actor, id),
            at,
            leavers: BTreeMap::new(),
        };
        let people = self.people.iter().enumerate();
        let mut outcomes: Vec<_> = people.map(|(n, one)| batch.report(state, n, one)).collect();
        batch.settle_leavers(state, &mut outcomes);
        // A name may be free by now: its holder has left, or two people have swapped theirs.
        for (place, (person, first)) in self.people.iter().zip(&mut outcomes).enumerate() {
            if matches!(first.problem, Some(PersonProblem::NameTaken(_)))
                && person.if_revision.is_none()
            {
                let PersonOutcome { effect, problem } = batch.report(state, place, person);
                first.problem = problem;
                if matches!(first.effect, SyncEffect::Unchanged | SyncEffect::PassedOver) {
                    first.effect = effect;
                }
            }
        }
        batch.settle_leavers(state, &mut outcomes);
        Ok(Applied::Synchronised(outcomes))
    }
}

impl SyncPeople {
    /// Checks that the batch counts, and returns its source.
    fn check(&self, state: &State) -> Result<Arc<SyncSource>, Refusal> {
        let record = state.sources.records.get(&self.source).ok_or(Refusal::SourceUnknown)?;
        authorize_report(state, &self.actor, self.source)?;
        check_count(self.people.len(), BATCH_PEOPLE_MAX, Countable::BatchPeople)?;
        match self.fence {
            BatchFence::Run(ticket) if !record.status.admits(&ticket) => {
                Err(Refusal::RunSuperseded)
            }
            _ if record.source.is_paused => Err(Refusal::SourcePaused(record.source.name.clone())),
            BatchFence::Revision(revision) if revision != record.status.revision => {
                Err(Refusal::ChangedMeanwhile)
            }
            BatchFence::Run(_) | BatchFence::Revision(_) => Ok(record.source.clone()),
        }
    }

    /// The groups that lose too many members, each as the departure that these members get.
    fn hold_departures(
        &self,
        state: &mut State,
        source: &SyncSource,
        at: Moment,
    ) -> Vec<Departure> {
        let mut turnovers = Turnovers::default();
        for person in &self.people {
            turnovers.add(&state.membership_change(self.source, source, person));
        }
        if turnovers.shrinking().next().is_none() {
            return Vec::new();
        }
        let waiting = state.waiting_by_group(self.source);
        let to_come: BTreeMap<_, _> = self.turnover_to_come.iter().copied().collect();
        let is_held = |&(id, now): &(GroupId, Turnover)| {
            let later = to_come.get(&id).copied().unwrap_or_default();
            let departures = now.departures + waiting.get(&id).copied().unwrap_or_default();
            let all = Turnover {
                joins: now.joins.saturating_add(later.joins),
                departures: departures.saturating_add(later.departures),
            };
            state.group(id).is_some_and(|group| state.holds_departures(source, group, all, at.now))
        };
        let held: Vec<_> = turnovers.shrinking().filter(is_held).map(|(id, _)| id).collect();
        let Some(record) = state.sources.record_mut(self.source).filter(|_| !held.is_empty())
        else {
            return Vec::new();
        };
        record.status.holds += 1;
        let hold = record.status.holds;
        let held: Vec<_> = held.into_iter().map(|group| Departure { group, hold }).collect();
        for &departure in &held {
            state.hold_recent_departures(self.source, departure);
        }
        held
    }

    fn batch(&self) -> Batch<'static> {
        match self.fence {
            BatchFence::Run(ticket) => Batch::Run(self.source, ticket.run),
            BatchFence::Revision(_) => Batch::Reports(self.source),
        }
    }

    /// The id of the user (`number` zero) or of a phone of the person `object`.
    fn derive_id(&self, object: ObjectId, number: u8) -> [u8; 16] {
        let hash = Sha256::new().chain_update(self.seed).chain_update(object.0);
        hash.chain_update([number]).finalize().first_chunk().copied().unwrap_or_default()
    }
}

/// A batch while it is applied.
struct BatchInProgress<'a> {
    command: &'a SyncPeople,
    source: &'a SyncSource,
    recorder: SyncRecorder<'a>,
    at: Moment,
    /// Leavers with their places in the batch. The brake judges them together.
    leavers: BTreeMap<UserId, usize>,
    /// The groups whose members wait instead of leaving.
    held: Vec<Departure>,
}

impl BatchInProgress<'_> {
    /// Applies the report at `place`, except that a leaver is only noted.
    fn report(&mut self, state: &mut State, place: usize, person: &SourcePerson) -> PersonOutcome {
        let source = self.command.source;
        let mut plan = state.plan(source, self.source, person);
        if let Some((user, candidate)) = plan.candidate.take()
            && let Some(record) = state.sources.record_mut(source)
        {
            record.candidates.insert(user, Arc::new(candidate));
        }
        if let Some(mut update) = plan.update.take() {
            let departures = state.membership_change(source, self.source, person).departures;
            let departures = self.keep_held(state, departures, &mut update);
            let user = plan.user.and_then(|user| state.user(user));
            if plan.effect == SyncEffect::Changed
                && !self.held.is_empty()
                && update.changes(state, user.map(Arc::as_ref)).is_empty()
            {
                plan.effect = SyncEffect::Unchanged;
            }
            let new = || UserId(self.command.derive_id(person.object, 0));
            let id = plan.user.unwrap_or_else(new);
            match self.update_safely(state, id, &plan, update) {
                Ok(()) => {
                    plan.user = Some(id);
                    for group in departures {
                        state.groups.change(group, |group| group.departures.add(self.at.now));
                    }
                }
                Err(problem) => plan = ReportPlan::passed_over(plan.user, problem),
            }
        }
        // If the batch reports somebody twice, the later report counts.
        match plan.user {
            Some(id) if plan.leaves => _ = self.leavers.insert(id, place),
            Some(id) if plan.effect != SyncEffect::PassedOver => _ = self.leavers.remove(&id),
            Some(_) | None => {}
        }
        if !plan.is_outdated() {
            state.list_problem(source, person.object, plan.listing(state, person));
        }
        let effect = if plan.leaves { SyncEffect::Unchanged } else { plan.effect };
        PersonOutcome { effect, problem: plan.problem }
    }

    /// Notes which groups among `departures` are held. Returns the others.
    fn keep_held(
        &self,
        state: &State,
        mut departures: Vec<GroupId>,
        update: &mut UserUpdate,
    ) -> Vec<GroupId> {
        let held: Vec<_> =
            self.held.iter().filter(|it| departures.contains(&it.group)).copied().collect();
        if state.narrows_at_once() && !departures.is_empty() {
            let link = &mut update.link;
            link.departures = link.departures.iter().copied().chain(held).collect();
            state.settle_held_groups(link);
            departures.retain(|group| !link.is_departing(*group));
            state.note_recent_departures(link, &departures);
        } else if !held.is_empty() {
            let names = held.iter().filter_map(|it| Some(state.group(it.group)?.name.clone()));
            let names: BTreeSet<_> = names.chain(update.profile.groups.iter().cloned()).collect();
            update.profile.groups = names.into_iter().collect();
            update.link.departures = update.link.departures.iter().copied().chain(held).collect();
            departures.retain(|group| !update.link.is_departing(*group));
        }
        departures
    }

    /// Updates a user, unless no owner could sign in afterwards, or a held token would give a role. Groups can
    /// decide both.
    fn update_safely(
        &self,
        state: &mut State,
        id: UserId,
        plan: &ReportPlan,
        update: UserUpdate,
    ) -> Result<(), PersonProblem> {
        if plan.user.is_none() && state.user(id).is_some() {
            return Err(PersonProblem::of_refusal(Refusal::IdTaken));
        }
        let held_key = match self.command.actor {
            Actor::Application { key, .. } if state.is_key_held(key) => Some(key),
            _ => None,
        };
        let earlier = (held_key.is_some() || !state.grants(id).is_empty()).then(|| state.clone());
        self.update(state, id, plan.effect, update);
        let Some(earlier) = earlier else { return Ok(()) };
        let problem = if state.has_shut_owners_out(&earlier) {
            PersonProblem::LastOwner
        } else if held_key.is_some_and(|key| state.exceeds_hold(&earlier, key, id)) {
            PersonProblem::Invalid(HELD_TOKEN.into())
        } else {
            return Ok(());
        };
        *state = earlier;
        Err(problem)
    }

    fn update(&self, state: &mut State, id: UserId, effect: SyncEffect, update: UserUpdate) {
        let Moment { index, now, .. } = self.at;
        let changes = update.changes(state, state.user(id).map(Arc::as_ref));
        let UserUpdate { names, profile, method, enabled, mut link, phones, has_new_password } =
            update;
        let (account, earlier) = (state.account(id), state.user(id).cloned());
        let baseline = state.user_baseline(id);
        for (other, yielded) in &names.yielded {
            let changes = state.yield_name(*other, yielded, &names);
            self.recorder.user(state, "user.alias", *other, changes);
        }
        if account.is_none() {
            state.users.insert(id, Arc::new(User::new(names.shown.clone(), now)));
            state.insert_name(&names.shown, id);
        }
        state.set_names(id, &names.shown, &names.all);
        if let Some(user) = state.user_mut(id) {
            (user.profile, user.method, user.enabled) = (profile.into(), method, enabled);
        }
        self.change_phones(state, id, link.object, phones);
        (link.revision, link.modified) = (index, now);
        state.set_link(id, Some(link));
        state.settle_candidates(id);
        state.follow_edit(id, earlier.as_deref());
        if has_new_password {
            state.revoke(id, AccountEvent::PasswordChanged);
        }
        if let Some(account) = account {
            state.revoke_unauthorised_of(id, false);
            state.announce_change(index, &account, NoticeAuthor::Source);
        }
        let action = match effect {
            SyncEffect::Added => "user.add",
            SyncEffect::Linked => "user.link",
            _ if changes.is_empty() => return,
            SyncEffect::Returned => "user.return",
            _ => "user.edit",
        };
        let changes = changes.into_iter().map(|(_, change)| change).collect();
        state.announce_user_difference(&baseline, Some(self.command.batch()));
        self.recorder.user(state, action, id, changes);
    }

    fn change_phones(&self, state: &mut State, id: UserId, object: ObjectId, plan: PhonePlan) {
        // The phone may have been stolen, and tokens can last for a year.
        if !plan.removed.is_empty() {
            state.accesses.end_web_of(id, None, self.at.now);
            if state.rules().revokes_all_grants {
                state.revoke(id, AccountEvent::MethodRemoved);
            }
        }
        for device in plan.removed {
            // The plan has just seen the device.
            drop(remove(state, device));
        }
        for device in plan.adopted {
            state
                .device_mut(device)
                .into_iter()
                .for_each(|it| it.origin = Some(PhoneOrigin::Source));
        }
        for (number, phone) in (1..=u8::MAX).zip(plan.added) {
            let device = Device {
                user: Some(id),
                serial: Arc::default(),
                label: Arc::default(),
                kind: Kind::Phone(phone),
                created: self.at.now,
                exported: None,
                token: None,
                issuer: None,
                origin: Some(PhoneOrigin::Source),
                imported: None,
                enrolled_by: None,
            };
            let ids = (0..=u8::MAX).map(|skip| number.wrapping_add(skip));
            let mut ids = ids.map(|number| DeviceId(self.command.derive_id(object, number)));
            // A batch may report one person twice.
            if let Some(free) = ids.find(|device| state.device(*device).is_none()) {
                adopt(state, free, device, None);
            }
        }
        state.order_phones(id, &plan.given);
    }

    /// Disables the leavers of the batch. If too many have vanished, these wait.
    fn settle_leavers(&mut self, state: &mut State, outcomes: &mut [PersonOutcome]) {
        let (source, since) = (self.command.source, self.at.now);
        let leavers = std::mem::take(&mut self.leavers);
        if leavers.is_empty() {
            return;
        }
        let to_come = usize::try_from(self.command.leavers_to_come).unwrap_or(usize::MAX);
        let people = leavers.values().filter_map(|&place| self.command.people.get(place));
        let vanished = people.filter(|person| state.may_wait(person.presence)).count();
        let holds = vanished > 0
            && state.holds_leavers(source, self.source, to_come.saturating_add(vanished), since);
        let hold = state.sources.record_mut(source).filter(|_| holds).map(|record| {
            record.status.holds += 1;
            record.status.holds
        });
        for (id, place) in leavers {
            let (Some(outcome), Some(person)) =
                (outcomes.get_mut(place), self.command.people.get(place))
            else {
                continue;
            };
            // A waiting owner has no role, so the last one cannot wait.
            let must_stay = state.must_stay(id);
            if let Some(hold) = hold
                && state.may_wait(person.presence)
                && !(must_stay && state.narrows_at_once())
            {
                state.change_link(id, |link| {
                    link.standing = Standing::Waiting { since, hold };
                    (link.revision, link.modified) = (self.at.index, since);
                });
                if state.has_suspended_roles(id) && !state.grants(id).is_empty() {
                    state.revoke_unauthorised();
                }
                outcome.effect = SyncEffect::Waiting;
            } else if must_stay {
                // The other owners have left earlier in this batch.
                let plan = ReportPlan::passed_over(Some(id), PersonProblem::LastOwner);
                state.list_problem(source, person.object, plan.listing(state, person));
                *outcome = PersonOutcome { effect: plan.effect, problem: plan.problem };
            } else {
                let is_counted = !state.narrows_at_once();
                disable_leaver(state, self.at, &self.recorder, id, is_counted);
                outcome.effect = SyncEffect::Left;
            }
        }
    }
}

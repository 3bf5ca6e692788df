//! Follows the log from the start of a period, and finds a suspect's changes and what has come of them.
//!
//! A change is *under review* if the suspect made it during the period, or if it was made with something
//! that such a change set up: an API key, a user, a first role, a sync source, a directory, or a session that a
//! planted factor opened.
//! Consecutive edits of one slot by such changes are a *run*. Anybody else's edit ends the run for good, so
//! a revert never overwrites it.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::Range;
use std::sync::Arc;

use smol_str::SmolStr;

use super::form::{client_field, user_field};
use super::reliance::{self, Reliance};
use super::secret::{SecretRevocation, SuspectSecrets};
use super::synced::{self, SuspectSources};
use super::trace::{IS_ADMINISTRATOR, IS_PROMOTED};
use super::{EXISTS, Edit, NextStep, RecordKey, Reversal, Slot, SlotKind, Trace};
use crate::access::actor::Actor;
use crate::command::{
    Applied, Change, ChangeOrigin, DisputeChange, EditClient, Entry, Refusal, Revert,
};
use crate::format::Format;
use crate::history::record::{Event, FieldChange, Record};
use crate::id::{AccessId, PolicyId, RequestId, UserId};
use crate::limits::REVIEWED_CHANGES_MAX;
use crate::login::attempt::{Attempt, Verdict};
use crate::state::State;
use crate::time::Timestamp;

/// So many sign-ins are named for each change. All are counted.
const NAMED_SIGN_INS_MAX: usize = 20;

/// Whose changes are reviewed.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Suspect {
    /// Whoever the audit log calls so: a user, a user of a node's host, or an application with all its keys.
    Named {
        /// The name.
        name: SmolStr,
        /// The user who has it now, and may have had others.
        user: Option<UserId>,
    },
    /// One API key.
    Key(AccessId),
}

/// Takes the records in their order.
pub struct Review {
    suspect: Suspect,
    period: Range<Timestamp>,
    /// By the numbers of their records.
    findings: BTreeMap<u64, Finding>,
    runs: BTreeMap<Slot, Run>,
    /// The keys and users that changes under review have set up, and the sign-ins that they have made
    /// possible. Each with the number of that change.
    keys: BTreeMap<AccessId, u64>,
    users: BTreeMap<UserId, u64>,
    sign_ins: BTreeMap<u64, u64>,
    sources: SuspectSources,
    secrets: SuspectSecrets,
    findings_max: usize,
    is_cut_short: bool,
}

/// The net effect of consecutive edits of one slot.
struct Run {
    edit: Edit,
    /// The latest of their changes.
    change: u64,
}

/// A change under review.
#[derive(Clone, Debug)]
pub struct Finding {
    /// Its audit record.
    pub event: Arc<Event>,
    /// The change under review that has made it possible. `None`: the suspect made it.
    pub depends_on: Option<u64>,
    /// How many changes under review it has made possible.
    pub dependent_changes: u64,
    /// How many accepted sign-ins have relied on it.
    pub sign_in_count: u64,
    /// The numbers of the first of them.
    pub sign_ins: Vec<u64>,
    /// Whether an earlier review has reverted it.
    pub is_reverted: bool,
    /// What an administrator must do about it.
    pub steps: BTreeSet<NextStep>,
    /// What is still in effect, and can be reverted. `None`: nothing.
    pub revert: Option<PlannedRevert>,
    /// The same for a secret that it has set.
    pub revocation: Option<PlannedRevocation>,
}

/// The revocation of a secret. It is no part of a [`Revert`], because only a node can draw the next secret.
#[derive(Clone, Debug)]
pub struct PlannedRevocation {
    /// What to revoke.
    pub secrets: SecretRevocation,
    /// An audit record that describes it, or why it would be refused.
    pub outcome: Result<Event, Refusal>,
}

/// The revert of one change.
#[derive(Clone, Debug)]
pub struct PlannedRevert {
    /// The command.
    pub command: Revert,
    /// The audit records that it would make, or why it would be refused.
    pub outcome: Result<Vec<Event>, Refusal>,
}

impl Review {
    /// Begins a review of what `suspect` has changed during `period`.
    pub fn new(suspect: Suspect, period: Range<Timestamp>) -> Self {
        Self {
            suspect,
            period,
            findings: BTreeMap::new(),
            runs: BTreeMap::new(),
            keys: BTreeMap::new(),
            users: BTreeMap::new(),
            sign_ins: BTreeMap::new(),
            sources: SuspectSources::default(),
            secrets: SuspectSecrets::default(),
            findings_max: REVIEWED_CHANGES_MAX,
            is_cut_short: false,
        }
    }

    /// Holds any number of changes. They cannot be reverted in portions, because each portion would take the
    /// later ones for somebody else's.
    #[must_use]
    pub fn unlimited(self) -> Self {
        Self { findings_max: usize::MAX, ..self }
    }

    /// Whether there were more changes than one review can hold.
    pub fn is_cut_short(&self) -> bool {
        self.is_cut_short
    }

    /// Takes the next record. It must get all up to the end of the log, also those after the period.
    pub fn see(&mut self, state: &State, number: u64, record: Record) {
        match record {
            Record::Event(event) => self.see_change(state, number, event.into()),
            Record::Attempt { number, attempt } => self.see_sign_in(state, number, &attempt),
            Record::WentOn { .. } | Record::Signed(_) | Record::Explained { .. } => {}
        }
    }

    /// Returns the findings. It tries the reverts that `is_selected` on a copy of `state`, in the name of
    /// `reviewer`, the latest first. They must be proposed in that order, too.
    pub fn finish(
        mut self,
        state: &State,
        reviewer: &Actor,
        is_selected: impl Fn(u64) -> bool,
    ) -> BTreeMap<u64, Finding> {
        for (change, secrets) in self.secrets.revocations(state) {
            if let Some(finding) = self.findings.get_mut(&change) {
                finding.revocation = Some(plan_revocation(state, reviewer, secrets));
            }
        }
        let mut edits = BTreeMap::<u64, Vec<Edit>>::new();
        for Run { edit, change } in
            self.runs.into_values().filter(|it| it.edit.before != it.edit.after)
        {
            edits.entry(change).or_default().push(edit);
        }
        let mut state = state.clone();
        drop(state.take_records());
        for (record, edits) in edits.into_iter().rev() {
            let Some(finding) = self.findings.get_mut(&record) else { continue };
            let command = Revert { record, edits };
            let mut has_commands = false;
            for key in command.records() {
                match state.undo(key, &command.edits, &Arc::default()) {
                    Ok(undo) => {
                        has_commands |= !undo.commands.is_empty();
                        finding.steps.extend(undo.steps);
                    }
                    // Trying it names the reason.
                    Err(_) => has_commands = true,
                }
            }
            if has_commands {
                let mut next = state.clone();
                let outcome = try_revert(&mut next, reviewer, &command);
                if is_selected(record) {
                    state = next;
                }
                finding.revert = Some(PlannedRevert { command, outcome });
            }
        }
        self.findings
    }

    fn see_change(&mut self, state: &State, number: u64, event: Arc<Event>) {
        let trace = event.trace.clone();
        let reverts = trace.as_ref().and_then(|trace| trace.reverts);
        let is_own = self.period.contains(&event.time) && self.is_by_suspect(&event);
        let depends_on = if is_own {
            None
        } else {
            self.origin_of(&event).or_else(|| self.sources.origin_of(state, &event))
        };
        let has_room = self.findings.len() < self.findings_max;
        if !(is_own || depends_on.is_some()) || !has_room {
            self.is_cut_short |= is_own || depends_on.is_some();
            return self.see_other_change(&event, reverts);
        }
        self.sources.see(Some(number), &event);
        let untraced = synced::edits_of(state, &event);
        let edits = trace.iter().flat_map(|trace| &trace.edits).chain(&untraced);
        let mut steps: BTreeSet<_> = edits.clone().filter_map(|edit| self.step_for(edit)).collect();
        for edit in edits {
            self.secrets.see_suspect(number, &event, edit);
            self.extend_run(number, edit);
        }
        if let Some(origin) = depends_on.and_then(|it| self.findings.get_mut(&it)) {
            origin.dependent_changes += 1;
        }
        let step = match trace.map(|trace| trace.reversal) {
            Some(Reversal::Manual(step)) => Some(step),
            Some(Reversal::Traced | Reversal::NoEffect) => None,
            // A user's own fraud report, for example.
            None if matches!(event.actor, Actor::User(_)) => None,
            None if untraced.iter().any(Edit::is_creation) => None,
            // From before the upgrade, or from a source.
            None => Some(NextStep::Compare),
        };
        steps.extend(step);
        let finding = Finding {
            event,
            depends_on,
            dependent_changes: 0,
            sign_in_count: 0,
            sign_ins: Vec::new(),
            is_reverted: false,
            steps,
            revert: None,
            revocation: None,
        };
        self.findings.insert(number, finding);
    }

    /// Takes a change that is not under review. It may be one that `reverts` another.
    fn see_other_change(&mut self, event: &Event, reverts: Option<u64>) {
        self.sources.see(None, event);
        for edit in event.trace.iter().flat_map(|trace| &trace.edits) {
            self.secrets.see_other(event, edit);
            self.end_run(edit, reverts);
        }
        if let Some(finding) = reverts.and_then(|it| self.findings.get_mut(&it)) {
            finding.is_reverted = true;
            // A synced user can only be blocked. It is no new finding that the user can be disabled later.
            if let (None, Some(user)) = (&finding.event.trace, finding.event.user) {
                self.runs.remove(&user_slot(user, EXISTS));
            }
        }
        // An objection has no trace, and leaves an earlier block as it is.
        if let Some(user) = event.user.filter(|_| event.action == DisputeChange::ACTION) {
            self.runs.remove(&user_slot(user, user_field::BLOCK));
        }
    }

    /// What an edit under review leaves to an administrator, even if it is reverted.
    fn step_for(&self, edit: &Edit) -> Option<NextStep> {
        let widens_role = matches!(edit.slot.record, RecordKey::Role(_)) && edit.adds_item();
        if widens_role || edit.slot.field == IS_PROMOTED {
            // Nobody can tell which of their later changes they could have made anyway.
            return Some(NextStep::ReviewOthers);
        }
        // A restore undoes a deletion, but the user may come back with another name, or without a token.
        (edit.is_creation() && self.runs.contains_key(&edit.slot)).then_some(NextStep::Compare)
    }

    fn is_by_suspect(&self, event: &Event) -> bool {
        match &self.suspect {
            Suspect::Named { name, user } => event.is_by(name, *user),
            Suspect::Key(id) => matches!(event.actor, Actor::Application { key, .. } if key == *id),
        }
    }

    /// The change under review without which `event` could not have been made.
    fn origin_of(&self, event: &Event) -> Option<u64> {
        if let Actor::Application { key, .. } = &event.actor {
            return self.keys.get(key).copied();
        }
        let user = event.actor.user()?;
        let trace = event.trace.as_deref()?;
        let by_session = || self.sign_ins.get(&trace.sign_in?).copied();
        let by_role = || {
            let slot =
                Slot { record: RecordKey::User(user), field: IS_ADMINISTRATOR.into(), item: None };
            let run = self.runs.get(&slot).filter(|run| run.edit.before.is_none())?;
            trace.is_privileged.then_some(run.change)
        };
        let by_user = self.users.get(&user).copied();
        by_user.or_else(by_session).or_else(by_role).or_else(|| self.consumed_secret(event, trace))
    }

    /// Changing a password or PIN in a sign-in takes the old one, and enrolling an app takes the invitation.
    fn consumed_secret(&self, event: &Event, trace: &Trace) -> Option<u64> {
        const SECRETS: [&str; 4] =
            [user_field::PASSWORD, user_field::PIN, user_field::INVITATION, user_field::RESENDS];
        if !matches!(event.actor, Actor::User(_)) {
            return None;
        }
        let mut edits =
            trace.edits.iter().filter(|edit| SECRETS.contains(&edit.slot.field.as_str()));
        edits.find_map(|edit| {
            self.runs
                .get(&edit.slot)
                .filter(|run| run.edit.after == edit.before)
                .map(|run| run.change)
        })
    }

    fn extend_run(&mut self, change: u64, edit: &Edit) {
        self.keep_with_expiries(change, &edit.slot);
        let earlier = self.runs.remove(&edit.slot).filter(|run| run.edit.after == edit.before);
        let mut net = edit.clone();
        if let Some(Run { edit: earlier, .. }) = earlier {
            net.before = earlier.before;
            if matches!(earlier.kind, SlotKind::Opaque(_)) {
                net.kind = earlier.kind;
            }
        }
        // A user whom the suspect has deleted and restored is not the suspect's.
        if net.is_creation() && net.before.is_none() {
            match edit.slot.record {
                RecordKey::Key(key) => _ = self.keys.insert(key, change),
                RecordKey::User(user) => _ = self.users.insert(user, change),
                _ => {}
            }
        }
        self.runs.insert(edit.slot.clone(), Run { edit: net, change });
        // One by one, the reverts could leave an application without groups, which allows everybody.
        if edit.slot.field == client_field::ALLOWED_GROUPS {
            let fields = [client_field::ALLOWED_GROUPS, client_field::IS_LIMITED];
            for (slot, run) in &mut self.runs {
                if slot.record == edit.slot.record && fields.contains(&slot.field.as_str()) {
                    run.change = change;
                }
            }
        }
    }

    /// `change` takes over the run of `slot`. If that run's change has edited expiry dates, it takes over all
    /// its runs in that record. Otherwise a revert of one change could make an exemption permanent.
    fn keep_with_expiries(&mut self, change: u64, slot: &Slot) {
        let Some(earlier) = self.runs.get(slot).map(|run| run.change) else { return };
        let runs = self.runs.range_mut(Slot::first_of(&slot.record)..);
        let siblings: Vec<_> = runs
            .take_while(|(other, _)| other.record == slot.record)
            .filter(|(_, run)| run.change == earlier)
            .collect();
        if siblings.iter().any(|(other, _)| other.field == client_field::EXPIRIES) {
            siblings.into_iter().for_each(|(_, run)| run.change = change);
        }
    }

    /// Somebody else has made `edit`, perhaps to revert a change.
    fn end_run(&mut self, edit: &Edit, reverts: Option<u64>) {
        let record = &edit.slot.record;
        if let Some(run) =
            self.runs.remove(&edit.slot).filter(|run| run.edit.before != run.edit.after)
        {
            let step = match run.edit.kind {
                _ if reverts.is_some() => None,
                SlotKind::Compound | SlotKind::Opaque(NextStep::Compare) => Some(NextStep::Compare),
                SlotKind::Plain | SlotKind::Opaque(_) | SlotKind::Marker => None,
            };
            self.note_step(run.change, step);
        }
        if let RecordKey::Policy(policy) = *record
            && reverts.is_none()
        {
            self.note_edited_policy(policy);
        }
        // Removing a record would take the other's change with it. A user is only disabled, and whoever
        // added a token knows its key.
        let is_removed = !matches!(record, RecordKey::User(_) | RecordKey::HardwareToken(_));
        let creation = Slot { record: record.clone(), field: EXISTS.into(), item: None };
        if is_removed
            && reverts.is_none()
            && self.runs.get(&creation).is_some_and(|run| run.edit.before.is_none())
            && let Some(run) = self.runs.remove(&creation)
        {
            self.note_step(run.change, Some(NextStep::Compare));
        }
    }

    /// An application has a copy of its shared policy. A revert of the assignment keeps later edits of it.
    fn note_edited_policy(&mut self, policy: PolicyId) {
        let assigns = |edit: &Edit| {
            edit.slot.field == client_field::SHARED
                && edit.before != edit.after
                && edit.after.as_deref().and_then(Format::decode) == Some(Some(policy))
        };
        for run in self.runs.values().filter(|run| assigns(&run.edit)) {
            if let Some(finding) = self.findings.get_mut(&run.change) {
                finding.steps.insert(NextStep::Compare);
            }
        }
    }

    fn note_step(&mut self, change: u64, step: Option<NextStep>) {
        if let Some(finding) = self.findings.get_mut(&change) {
            finding.steps.extend(step);
        }
    }

    fn see_sign_in(&mut self, state: &State, number: u64, attempt: &Attempt) {
        let Verdict::Accepted(by) = attempt.verdict else { return };
        if self.runs.is_empty() || !attempt.asker.is_login() {
            return;
        }
        let client = attempt.asker.client();
        let policy = client.and_then(|id| state.client(id)).map(|client| &client.policy);
        let records = [
            attempt.user.map(RecordKey::User),
            by.device().map(RecordKey::HardwareToken),
            client.map(RecordKey::Client),
            policy.and_then(|policy| policy.shared).map(RecordKey::Policy),
        ];
        let mut changes = BTreeSet::new();
        for record in records.into_iter().flatten() {
            let runs = self.runs.range(Slot::first_of(&record)..);
            let runs = runs.take_while(|(slot, _)| slot.record == record);
            for (_, run) in runs.filter(|(_, run)| run.edit.before != run.edit.after) {
                let Some(reliance) = reliance::of(state, &run.edit, attempt, by, policy) else {
                    continue;
                };
                if reliance == Reliance::Factor && attempt.asker.is_at_own_pages() {
                    self.sign_ins.insert(number, run.change);
                }
                changes.insert(run.change);
            }
        }
        for change in changes {
            let Some(finding) = self.findings.get_mut(&change) else { continue };
            finding.sign_in_count += 1;
            if finding.sign_ins.len() < NAMED_SIGN_INS_MAX {
                finding.sign_ins.push(number);
            }
        }
    }
}

fn user_slot(user: UserId, field: &'static str) -> Slot {
    Slot { record: RecordKey::User(user), field: SmolStr::new_static(field), item: None }
}

fn plan_revocation(
    state: &State,
    reviewer: &Actor,
    secrets: SecretRevocation,
) -> PlannedRevocation {
    let mut changes = Vec::new();
    for (field, is_revoked) in [("secret", secrets.current), ("previous_secret", secrets.previous)]
    {
        if is_revoked {
            changes.push(FieldChange {
                field: field.into(),
                before: None,
                after: Some("revoked".into()),
            });
        }
    }
    let event = Event {
        time: state.time,
        actor: reviewer.clone(),
        by: state.actor_name(reviewer),
        from: SmolStr::default(),
        request: None,
        action: "client.edit".into(),
        about: state.client(secrets.client).map_or("", |client| &client.name).into(),
        user: None,
        changes,
        trace: None,
    };
    let outcome = state.check_permission(reviewer, EditClient::PERMISSION, None).map(|()| event);
    PlannedRevocation { secrets, outcome }
}

/// Applies `command` to `state`, and returns the audit records that it makes.
fn try_revert(
    state: &mut State,
    reviewer: &Actor,
    command: &Revert,
) -> Result<Vec<Event>, Refusal> {
    let mut request = [0; 16];
    request.iter_mut().zip(command.record.to_be_bytes()).for_each(|(to, from)| *to = from);
    let change = Change {
        request: RequestId(request),
        since: u64::MAX,
        job: None,
        ticket: None,
        actor: reviewer.clone(),
        from: SmolStr::default(),
        command: Box::new(command.clone().into()),
        origin: ChangeOrigin::Manual,
        file: None,
    };
    let entry = Entry { time: state.time, command: change.into() };
    if let Applied::Refused(refusal) = state.apply(u64::MAX, &entry) {
        return Err(refusal);
    }
    let records = state.take_records().into_iter().filter_map(|it| Record::decode(&it.bytes).ok());
    Ok(records
        .filter_map(|it| if let Record::Event(event) = it { Some(*event) } else { None })
        .collect())
}

//! What has happened to the users of a job since it was prepared.
//!
//! A record cannot tell that somebody was enabled and disabled again. The history can.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::ControlFlow;

use watchword_admin_kit::{AdminError, Result};
use watchword_cluster::{HistoryError, Order};
use watchword_core::client::ExemptionScope;
use watchword_core::command::DisputeChange;
use watchword_core::history::record::{Event, FieldChange, Record};
use watchword_core::id::UserId;
use watchword_core::revert::UserPart;

use super::Jobs;
use super::action::Action;
use super::step::{Step, UserStep, left};
use super::store::{Job, SharedJob};

/// The changes that a job must not overwrite.
#[derive(Default)]
pub struct LaterChanges {
    /// The changed fields of each user whom the job will enable, disable or regroup.
    fields: BTreeMap<UserId, Vec<FieldChange>>,
    /// Each edit of the watched users' parts. For an undo, that includes those of the job itself.
    parts: BTreeMap<UserId, Vec<UserPart>>,
    /// The parts that the job itself has edited, where the history says so. An undo that is resumed may have
    /// edited one again.
    own_parts: BTreeMap<UserId, Vec<UserPart>>,
    job: String,
    /// How often each user was invited whose invitation an undo revokes. A resend may keep the code.
    invitations: BTreeMap<UserId, usize>,
    pub(super) is_undo: bool,
    /// The earlier names of renamed and deleted groups. Other groups may have them now.
    pub(super) former_groups: BTreeSet<String>,
}

impl Jobs {
    pub(super) async fn later_changes(&self, job: &SharedJob) -> Result<LaterChanges> {
        let (first, mut later, removes_groups) = {
            let job = job.lock();
            (job.first_record, LaterChanges::watching(&job), !job.groups_to_remove().is_empty())
        };
        let watches_users =
            !later.fields.is_empty() || !later.parts.is_empty() || !later.invitations.is_empty();
        if !watches_users && !removes_groups {
            return Ok(later);
        }
        let state = self.replica.cluster.read_archived().await?;
        let (records, cluster) = (first..state.history().next(), self.replica.cluster.clone());
        if cluster.lacks_history(&records) {
            return Err(left("this node is still downloading the audit log; try again later"));
        }
        let read = watchword_cluster::off_thread(move || {
            let see = |_: u64, record: Record| {
                if let Record::Event(event) = record {
                    later.see(&event);
                }
                ControlFlow::Continue(())
            };
            cluster.visit_some_history(records, Order::OldestFirst, None, |_login| false, see)?;
            Ok::<_, HistoryError>(later)
        });
        Ok(read.await.map_err(|_| AdminError::UnexpectedResult)??)
    }
}

impl LaterChanges {
    /// No changes yet, for the users whom `job` must watch.
    fn watching(job: &Job) -> Self {
        let mut later = Self { job: job.id.clone(), is_undo: job.is_undo, ..Self::default() };
        for step in job.items.iter().flat_map(|item| &item.steps) {
            if let Step::Change(user, UserStep::Edit(edit)) = step
                && (edit.enabled.is_some() || edit.regroups())
            {
                later.fields.insert(*user, Vec::new());
            }
            if let Step::Change(user, UserStep::EndInvitation(Some(_))) = step {
                later.invitations.insert(*user, 0);
            }
            if let Some((user, _)) = later.watched_part(step) {
                later.parts.insert(user, Vec::new());
            }
            if let Step::Change(user, UserStep::Edit(edit)) = step
                && edit.valid_until.is_some()
                && job.is_undo
            {
                later.parts.insert(*user, Vec::new());
            }
        }
        later
    }

    fn see(&mut self, event: &Event) {
        if event.is_export() {
            return;
        }
        if let Some(fields) = event.user.and_then(|user| self.fields.get_mut(&user)) {
            fields.extend_from_slice(&event.changes);
        }
        if let Some(user) = event.user.filter(|_| event.action == "user.invite") {
            self.invitations.entry(user).and_modify(|count| *count += 1);
        }
        let mut changes = event.changes.iter();
        let is_own =
            changes.any(|it| &*it.field == "job" && it.after.as_deref() == Some(&self.job));
        let edits = event.trace.iter().flat_map(|trace| &trace.edits);
        for (user, part) in edits.filter_map(|edit| edit.slot.user_part()) {
            if is_own {
                let own = self.own_parts.entry(user).or_default();
                if !self.is_undo || own.contains(&part) {
                    continue;
                }
                own.push(part);
            }
            self.parts.entry(user).and_modify(|parts| parts.push(part));
        }
        // An objection blocks its user without a trace, and leaves an earlier block as it is.
        if let Some(user) = event.user.filter(|_| event.action == DisputeChange::ACTION) {
            self.parts.entry(user).and_modify(|parts| parts.push(UserPart::Block));
        }
        if matches!(event.action.as_str(), "group.rename" | "group.remove") {
            self.former_groups.insert(event.about.to_string());
        }
    }

    pub(super) fn fields_of(&self, user: UserId) -> &[FieldChange] {
        self.fields.get(&user).map_or(&[], Vec::as_slice)
    }

    /// The part of a user that `step` must leave alone if somebody else has edited it. A job that takes
    /// access away always goes ahead.
    fn watched_part(&self, step: &Step) -> Option<(UserId, UserPart)> {
        if self.is_undo || gives_access(step) { part_of(step) } else { None }
    }

    /// Whether somebody else has edited a watched part since the job was prepared.
    pub(super) fn has_edited(&self, user: UserId, part: UserPart) -> bool {
        let edits = self.parts.get(&user).into_iter().flatten().filter(|it| **it == part);
        edits.count() > usize::from(self.is_undo)
    }

    /// Rejects a step if somebody else has edited its part since the job was prepared.
    pub fn check(&self, step: &Step) -> Result<()> {
        if let Step::Change(user, UserStep::EndInvitation(Some(_))) = step
            && self.invitations.get(user).is_some_and(|count| *count > 1)
        {
            return Err(left("the user was invited again"));
        }
        let Some((user, part)) = self.watched_part(step) else { return Ok(()) };
        if !self.has_edited(user, part) {
            return Ok(());
        }
        let name = match part {
            UserPart::Account => "account",
            UserPart::Block => "block",
            UserPart::Bypass => "bypass",
            UserPart::EndDate => "end date",
            UserPart::Exemption(_) => "exemption",
            UserPart::Hold => "hold",
            UserPart::Method(_) => "hardware token",
            UserPart::Status => "status",
        };
        Err(left(&format!("{name} changed or confirmed since the job was created")))
    }
}

fn gives_access(step: &Step) -> bool {
    match step {
        Step::Change(_, UserStep::Edit(edit)) => edit.enabled == Some(true),
        Step::Change(_, UserStep::Act(action)) => {
            matches!(action, Action::Unblock { .. } | Action::Exempt { .. })
        }
        _ => false,
    }
}

fn part_of(step: &Step) -> Option<(UserId, UserPart)> {
    match *step {
        Step::Restore(user) => Some((user, UserPart::Account)),
        Step::Change(user, UserStep::EndBypass) => Some((user, UserPart::Bypass)),
        Step::Change(user, UserStep::Edit(ref edit)) if edit.enabled == Some(true) => {
            Some((user, UserPart::Status))
        }
        Step::Change(user, UserStep::Act(ref action)) => {
            let part = match *action {
                Action::Block { .. } | Action::RestoreBlock { .. } | Action::Unblock { .. } => {
                    UserPart::Block
                }
                Action::AssignToken(device) => UserPart::Method(device),
                Action::Hold(_) | Action::Release(_) => UserPart::Hold,
                Action::Exempt { client, .. } | Action::Unexempt { client, .. } => {
                    UserPart::Exemption(ExemptionScope::Client(client))
                }
                _ => return None,
            };
            Some((user, part))
        }
        _ => None,
    }
}

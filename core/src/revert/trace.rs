//! Compares the forms of some records before and after a change.

use std::collections::BTreeSet;
use std::sync::Arc;

use smol_str::SmolStr;

use super::form::{Form, group_id, user_field};
use super::slots::{SlotValues, Slots};
use super::{EXISTS, Edit, RecordKey, Reversal, Slot, SlotKind, Trace};
use crate::access::Holder;
use crate::access::role::Grant;
use crate::command::ChangeUser;
use crate::id::{AccessId, UserId};
use crate::persistent_map::{Change, OrdMap, changes};
use crate::state::State;

/// The marker of a user who has any role, also through a group.
pub(super) const IS_ADMINISTRATOR: &str = "is_administrator";
/// The marker of an administrator who has got a further role.
pub(super) const IS_PROMOTED: &str = "is_promoted";

/// The records of a change, as they were before it.
pub(crate) struct Tracer {
    records: Vec<(RecordKey, Option<SlotValues>)>,
    administrators: OrdMap<UserId, Arc<[Grant]>>,
    sign_in: Option<u64>,
}

/// What a trace must know about the command of a change.
#[derive(Clone, Copy)]
pub(crate) struct Traced<'a> {
    pub(crate) reversal: Reversal,
    pub(crate) is_privileged: bool,
    /// The command, if it edits a user.
    pub(crate) user_edit: Option<&'a ChangeUser>,
    pub(crate) reverts: Option<u64>,
}

impl Traced<'_> {
    /// What users do about their own accounts.
    pub(crate) const SELF_SERVICE: Self =
        Self { reversal: Reversal::Traced, is_privileged: false, user_edit: None, reverts: None };
}

impl Tracer {
    /// Begins before a change of `records` that is made in `session`. The first record is its subject.
    /// `None`: the feature level has no traces.
    pub(crate) fn begin(
        state: &State,
        records: Vec<RecordKey>,
        session: Option<AccessId>,
    ) -> Option<Self> {
        if !state.rules().traces_changes {
            return None;
        }
        let sign_in = session.and_then(|id| match state.accesses.get(id)?.holder {
            Holder::Person { attempt, .. } => Some(attempt),
            Holder::Application { .. } => None,
        });
        let records = records.into_iter().map(|key| (read(state, &key), key));
        let records = records.map(|(values, key)| (key, values)).collect();
        Some(Self { records, administrators: state.administrators.clone(), sign_in })
    }

    /// The trace, once `state` has the change.
    pub(crate) fn finish(self, state: &State, command: Traced<'_>) -> Arc<Trace> {
        let Traced { reversal, is_privileged, user_edit, reverts } = command;
        let subject = self.records.first().map(|(key, _)| key.clone());
        let mut edits = Vec::new();
        for (key, before) in self.records {
            let Some(before) = before else {
                // Imports create many users, and their slots are not needed.
                let is_created = Form::of(state, &key).is_some();
                edits.extend(is_created.then(|| switch(key, EXISTS, SlotKind::Plain, true)));
                continue;
            };
            match read(state, &key) {
                Some(after) => edits.extend(differences(&key, &before, &after)),
                None => edits.push(switch(key, EXISTS, SlotKind::Plain, false)),
            }
        }
        for decision in user_edit.into_iter().flat_map(|edit| decisions(state, edit)) {
            if edits.iter().all(|edit| edit.slot != decision.slot) {
                edits.push(decision);
            }
        }
        for Change { key, before, after } in changes(&self.administrators, &state.administrators) {
            let user = RecordKey::User(*key);
            match before.zip(after) {
                None => {
                    edits.push(switch(user, IS_ADMINISTRATOR, SlotKind::Marker, after.is_some()))
                }
                Some((before, after)) if after.iter().any(|grant| !before.contains(grant)) => {
                    edits.push(switch(user, IS_PROMOTED, SlotKind::Marker, true));
                }
                Some(_) => {}
            }
        }
        Arc::new(Trace { subject, reversal, edits, sign_in: self.sign_in, is_privileged, reverts })
    }
}

/// Disabling a disabled user, setting the same end date or confirming a group changes nothing. It is a decision
/// all the same, and no revert may override it. So it is traced as an edit that keeps its value.
fn decisions(state: &State, edit: &ChangeUser) -> Vec<Edit> {
    let format = state.format();
    let keeping = |field: &'static str, item: Option<Arc<[u8]>>, value: Option<Arc<[u8]>>| Edit {
        slot: Slot { record: RecordKey::User(edit.user), field: field.into(), item },
        kind: SlotKind::Plain,
        before: value.clone(),
        after: value,
    };
    let mut decisions = Vec::new();
    if edit.change.enabled == Some(false) {
        decisions.push(keeping(user_field::ENABLED, None, Some(format.encode(&false).into())));
    }
    if let Some(end @ Some(_)) = edit.change.valid_until
        && state.rules().records_confirmations
    {
        decisions.push(keeping(user_field::END_DATE, None, Some(format.encode(&end).into())));
    }
    if let Some(group) = &edit.change.confirmed_group {
        let item = format.encode(&group_id(state, group)).into();
        let is_member = state.user(edit.user).is_some_and(|user| user.is_in(group));
        let value = is_member.then(|| format.encode(&()).into());
        decisions.push(keeping(user_field::GROUPS, Some(item), value));
    }
    decisions
}

fn read(state: &State, key: &RecordKey) -> Option<SlotValues> {
    let mut values = SlotValues::new();
    Form::of(state, key)?.visit(&mut Slots::Read(state.format(), &mut values));
    Some(values)
}

/// The edit of a slot that is only there or not.
fn switch(record: RecordKey, field: &'static str, kind: SlotKind, is_on: bool) -> Edit {
    let slot = Slot { record, field: SmolStr::new_static(field), item: None };
    Edit { slot, kind, before: (!is_on).then(Arc::default), after: is_on.then(Arc::default) }
}

fn differences(record: &RecordKey, before: &SlotValues, after: &SlotValues) -> Vec<Edit> {
    let keys: BTreeSet<_> = before.keys().chain(after.keys()).collect();
    let edit = |key @ (field, item): &(SmolStr, Option<Arc<[u8]>>)| {
        let old = before.get(key);
        let new = after.get(key);
        let mut kinds = old.into_iter().chain(new).map(|(kind, _)| *kind);
        let kind = kinds.clone().find(|it| matches!(it, SlotKind::Opaque(_))).or(kinds.next())?;
        (old != new).then(|| Edit {
            slot: Slot { record: record.clone(), field: field.clone(), item: item.clone() },
            kind,
            before: old.map(|(_, bytes)| bytes.clone()),
            after: new.map(|(_, bytes)| bytes.clone()),
        })
    };
    keys.into_iter().filter_map(edit).collect()
}

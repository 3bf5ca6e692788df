//! Finds the changes that make a draft match a configuration, and an order in which they work.
//!
//! The order needs no rules of its own: a step that is refused is tried again after the others, for as long
//! as any of them succeeds. So an address can move between applications, and an owner can hand over.
//! A step also waits while it is [unsafe](super::order).

use std::collections::BTreeSet;

use serde_json::Value;
use watchword_api::{
    Configuration, ConfigurationAction, ConfigurationChange, ConfigurationPlan,
    ConfigurationRecord, ConfigurationSpec,
};
use watchword_core::id::PolicyId;
use watchword_core::state::State;
use watchword_radius::dictionary::Dictionary;

use super::document;
use super::order::{Order, Progress};
use super::section::{Records, Section};
use crate::access::owner::Transition;
use crate::client::allowed_groups::group_not_found;
use crate::draft::Draft;
use crate::{Admin, AdminError};

/// Plans one configuration.
pub(super) struct Planner<'a> {
    /// Its operations work on `draft`.
    pub(super) admin: &'a Admin,
    pub(super) draft: &'a Draft,
    pub(super) dictionary: &'a Dictionary,
    pub(super) wanted: &'a ConfigurationSpec,
}

/// What must become of one record.
struct Step<'a> {
    section: Section,
    name: String,
    /// `None`: it must go.
    given: Option<&'a Value>,
}

impl Planner<'_> {
    pub(super) async fn plan(&self) -> Result<ConfigurationPlan, AdminError> {
        let ConfigurationSpec { ref configuration, delete } = *self.wanted;
        let (mut pending, mut changes) = (self.listed(configuration)?, Vec::new());
        let (start, mut settled) = (self.records(), Vec::new());
        let order = Order::new(&start, self.wanted);
        let pending_applications = pending.iter().filter_map(Step::application).cloned().collect();
        let mut progress = Progress { pending_applications, ..Progress::default() };
        loop {
            progress.pending_policies.clear();
            let mut round = Round {
                order: &order,
                progress: &mut progress,
                changes: &mut changes,
                has_advanced: false,
                refusal: None,
                delay: None,
            };
            for step in std::mem::take(&mut pending) {
                if self.attempt(&step, &mut round).await {
                    if let Some(name) = step.application() {
                        // Another step may wait for this one, even if it has changed nothing.
                        round.has_advanced |= round.progress.pending_applications.remove(name);
                    }
                    if delete {
                        settled.push((self.records().full(step.section, &step.name)?, step));
                    }
                } else {
                    round.progress.pending_policies.extend(step.policy(&self.draft.state()));
                    pending.push(step);
                }
            }
            if delete {
                for step in self.unlisted(configuration) {
                    self.attempt(&step, &mut round).await;
                }
            }
            match round.refusal.or(round.delay) {
                None => break,
                Some(_) if round.has_advanced => {}
                Some(error) => return Err(error),
            }
        }
        for (record, Step { section, name, .. }) in settled {
            if self.records().full(section, &name)? != record {
                let reason = "it depends on a record that would be deleted";
                return Err(section.blame(&name, AdminError::invalid(reason)));
            }
        }
        let unlisted = self.unlisted(configuration).iter().map(Step::record).collect();
        Ok(ConfigurationPlan { changes, unlisted, warnings: Vec::new() })
    }

    /// The records of `configuration`, each after those that it usually depends on.
    fn listed<'c>(&self, configuration: &'c Configuration) -> Result<Vec<Step<'c>>, AdminError> {
        let (records, mut steps) = (self.records(), Vec::new());
        for section in Section::ALL {
            let mut seen = BTreeSet::new();
            for (name, given) in configuration.get(section.name()).into_iter().flatten() {
                let refuse = |reason| Err(section.blame(name, AdminError::invalid(reason)));
                if name.trim() != name {
                    return refuse("the name must not start or end with a space");
                }
                if !seen.insert(records.stored_name(section, name)) {
                    return refuse("it is also listed under another name");
                }
                steps.push(Step { section, name: name.clone(), given: Some(given) });
            }
        }
        steps.sort_by_cached_key(|step| {
            // Sync rules would create a local group, and only a linked one needs a source.
            let is_local_group = step.section == Section::Groups
                && step.given.is_some_and(|it| it.get("link").is_none());
            let after = if is_local_group { Section::Roles } else { step.section };
            // A role's scope names other groups.
            let has_roles = step.given.is_some_and(|it| it.get("roles").is_some());
            // The defaults of web applications follow the portal, which cannot be removed.
            (after, step.section, has_roles, records.is_removable(step.section, &step.name))
        });
        Ok(steps)
    }

    /// The records that are missing from the sections of `configuration`, each before those that it depends on.
    fn unlisted(&self, configuration: &Configuration) -> Vec<Step<'static>> {
        let (records, mut steps) = (self.records(), Vec::new());
        for section in Section::ALL.into_iter().rev() {
            let Some(listed) = configuration.get(section.name()) else { continue };
            let listed: BTreeSet<_> =
                listed.keys().map(|it| records.stored_name(section, it)).collect();
            let others = records.names(section).into_iter().filter(|name| !listed.contains(name));
            let others = others.filter(|name| records.is_removable(section, name));
            steps.extend(others.map(|name| Step { section, name, given: None }));
        }
        steps
    }

    /// Makes a step, whole or not at all. Returns whether it was made.
    async fn attempt(&self, step: &Step<'_>, round: &mut Round<'_>) -> bool {
        // A long plan must not keep sign-ins waiting.
        tokio::task::yield_now().await;
        let before = self.records();
        match self.make(step, &before).await {
            Ok(Some(_)) if let Some(other) = self.waits_for(step, &before.state, round) => {
                let error = AdminError::invalid(format!(
                    "changing it together with {other} could briefly allow access that neither \
                     configuration allows; apply the changes separately, the stricter one first"
                ));
                round.delay.get_or_insert_with(|| step.section.blame(&step.name, error));
                self.draft.reset(before.state);
                false
            }
            Ok(Some(change)) => {
                round.progress.changed_policies.extend(step.policy(&before.state));
                round.changes.push(change);
                round.has_advanced = true;
                true
            }
            unchanged => {
                // The cluster will not get these operations, so the draft must not keep them.
                self.draft.reset(before.state);
                let Err(error) = unchanged else { return true };
                round.refusal.get_or_insert_with(|| step.section.blame(&step.name, error));
                false
            }
        }
    }

    /// Names what must change before `step`, which the draft already contains, is safe.
    fn waits_for(&self, step: &Step<'_>, before: &State, round: &Round<'_>) -> Option<String> {
        if step.section == Section::Policies {
            let application = round.order.delaying_application(before, &step.name)?;
            return Some(format!("applications.{application}"));
        }
        let change = || Transition { before: before.clone(), after: self.draft.state() };
        let is_early = step.section == Section::Applications
            && round.order.delays_application(&step.name, &change(), round.progress);
        is_early.then(|| "its shared policy or an overlapping address range".to_owned())
    }

    async fn make(
        &self,
        step: &Step<'_>,
        before: &Records<'_>,
    ) -> Result<Option<ConfigurationChange>, AdminError> {
        let Step { section, ref name, given } = *step;
        match given {
            Some(given) => self.admin.put_record(before, section, name, given).await?,
            None => self.admin.remove_record(before, section, name).await?,
        }
        let after = self.records();
        self.check_new_groups(step, &before.state, &after.state)?;
        let (action, fields) = match (before.full(section, name)?, after.full(section, name)?) {
            (old, new) if old == new => return Ok(None),
            (_, None) => (ConfigurationAction::Delete, Vec::new()),
            (None, Some(_)) => {
                let new = after.brief(section, name)?;
                (ConfigurationAction::Create, document::differences(None, new.as_ref()))
            }
            (old, new) => {
                (ConfigurationAction::Update, document::differences(old.as_ref(), new.as_ref()))
            }
        };
        Ok(Some(ConfigurationChange { action, record: step.record(), fields }))
    }

    /// Some operations create the groups that they name. In a file, an unknown name is a typo, which
    /// could drop a group's MFA rule. Only sync rules are meant to bring new groups.
    fn check_new_groups(
        &self,
        step: &Step<'_>,
        before: &State,
        after: &State,
    ) -> Result<(), AdminError> {
        let adds_own =
            step.section == Section::Groups && before.group_by_name(&step.name).is_none();
        let expected = before.group_count() + usize::from(adds_own);
        if step.section == Section::Sources || after.group_count() <= expected {
            return Ok(());
        }
        let listed = self.wanted.configuration.get(Section::Groups.name());
        let unknown = after.groups().map(|(_, group)| &*group.name).find(|name| {
            before.group_by_name(name).is_none() && !listed.is_some_and(|it| it.contains_key(*name))
        });
        unknown.map_or(Ok(()), |name| Err(AdminError::invalid(group_not_found(before, name))))
    }

    fn records(&self) -> Records<'_> {
        Records { keys: &self.admin.keys, dictionary: self.dictionary, state: self.draft.state() }
    }
}

/// One try of all steps that are left.
struct Round<'a> {
    order: &'a Order<'a>,
    progress: &'a mut Progress,
    changes: &'a mut Vec<ConfigurationChange>,
    has_advanced: bool,
    /// The first. Later ones may follow from it.
    refusal: Option<AdminError>,
    /// Names the first step that had to wait.
    delay: Option<AdminError>,
}

impl Step<'_> {
    /// The existing shared policy that it is about.
    fn policy(&self, state: &State) -> Option<PolicyId> {
        let found = state.policy_by_name(&self.name).filter(|_| self.section == Section::Policies);
        found.map(|(id, _)| id)
    }

    fn application(&self) -> Option<&String> {
        (self.section == Section::Applications).then_some(&self.name)
    }

    fn record(&self) -> ConfigurationRecord {
        ConfigurationRecord { section: self.section.name().to_owned(), name: self.name.clone() }
    }
}

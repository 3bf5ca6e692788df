//! Finds the changes that make a draft match a configuration, and an order in which they work.
//!
//! The order needs no rules of its own: a step that is refused is tried again after the others, for as long
//! as any of them succeeds. So an address can move between applications, and an owner can hand over.

use std::collections::BTreeSet;

use serde_json::Value;
use watchword_admin_kit::caller::draft::Draft;
use watchword_admin_kit::group::name_check::group_not_found;
use watchword_admin_kit::{AdminError, Result};
use watchword_api::{
    Configuration, ConfigurationAction, ConfigurationChange, ConfigurationPlan,
    ConfigurationRecord, ConfigurationSpec, FurtherError, InvalidRequest,
};
use watchword_core::history::record::Event;
use watchword_core::state::State;
use watchword_radius::dictionary::Dictionary;

use super::document;
use super::section::provider::POSITION;
use super::section::{Records, Section};
use crate::Admin;

const FURTHER_ERRORS_MAX: usize = 99;

/// Plans one configuration.
pub(super) struct Planner<'a> {
    /// Its operations work on `draft`.
    pub(super) admin: &'a Admin,
    pub(super) draft: &'a Draft,
    pub(super) dictionary: &'a Dictionary,
    pub(super) wanted: &'a ConfigurationSpec,
}

/// A plan that was tried on the draft.
pub(super) struct Planned {
    pub(super) plan: ConfigurationPlan,
    /// For each of its changes, what the audit log would say.
    pub(super) events: Vec<Vec<Event>>,
}

/// What must become of one record.
struct Step<'a> {
    section: Section,
    name: String,
    /// `None`: it must go.
    given: Option<&'a Value>,
}

impl Planner<'_> {
    pub(super) async fn plan(&self) -> Result<Planned> {
        let ConfigurationSpec { ref configuration, delete, .. } = *self.wanted;
        let mut errors = Vec::new();
        let mut pending = self.listed(configuration, &mut errors);
        let mut changes = Vec::new();
        let mut settled = Vec::new();
        loop {
            let changed_before = changes.len();
            let mut refusals = Vec::new();
            for step in std::mem::take(&mut pending) {
                match self.attempt(&step).await {
                    Ok(change) => {
                        changes.extend(change);
                        if delete {
                            settled.push((self.records().full(step.section, &step.name)?, step));
                        }
                    }
                    Err(refusal) => {
                        refusals.push(refusal);
                        pending.push(step);
                    }
                }
            }
            for step in if delete { self.unlisted(configuration) } else { Vec::new() } {
                match self.attempt(&step).await {
                    Ok(change) => changes.extend(change),
                    Err(refusal) => refusals.push(refusal),
                }
            }
            if refusals.is_empty() || changes.len() == changed_before {
                errors.append(&mut refusals);
                break;
            }
        }
        for (record, Step { section, name, .. }) in settled {
            if self.records().full(section, &name)? != record {
                let reason = "it depends on a record that would be deleted";
                errors.push(section.blame(&name, AdminError::invalid(reason)));
            }
        }
        all_at_once(errors)?;
        let unlisted = self.unlisted(configuration).iter().map(Step::record).collect();
        let (changes, events) = changes.into_iter().unzip();
        let plan = ConfigurationPlan { changes, unlisted, ..ConfigurationPlan::default() };
        Ok(Planned { plan, events })
    }

    /// The records of `configuration`, each after those that it usually depends on.
    fn listed<'c>(
        &self,
        configuration: &'c Configuration,
        errors: &mut Vec<AdminError>,
    ) -> Vec<Step<'c>> {
        errors.extend(configuration.keys().filter_map(|name| Section::named(name).err()));
        let (records, mut steps) = (self.records(), Vec::new());
        for section in Section::ALL {
            let mut seen = BTreeSet::new();
            for (name, given) in configuration.get(section.name()).into_iter().flatten() {
                let mut refuse =
                    |reason| errors.push(section.blame(name, AdminError::invalid(reason)));
                if name.trim() != name {
                    refuse("the name must not start or end with a space");
                } else if !seen.insert(records.stored_name(section, name)) {
                    refuse("it is also listed under another name");
                } else {
                    steps.push(Step { section, name: name.clone(), given: Some(given) });
                }
            }
        }
        steps.sort_by_cached_key(|step| {
            let field = |name| step.given.and_then(|given| given.get(name));
            // Sync rules would create a local group, and only a linked one needs a source.
            let is_local_group = step.section == Section::Groups && field("link").is_none();
            let after = if is_local_group { Section::Roles } else { step.section };
            // A role's scope names other groups.
            let has_roles = field("roles").is_some();
            // The defaults of web applications follow the portal, which cannot be removed.
            let is_removable = records.is_removable(step.section, &step.name);
            let position = field(POSITION).and_then(Value::as_u64).unwrap_or(u64::MAX);
            (after, step.section, has_roles, is_removable, position)
        });
        steps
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

    /// Makes a step, whole or not at all. `None`: it changes nothing.
    async fn attempt(&self, step: &Step<'_>) -> Result<Option<(ConfigurationChange, Vec<Event>)>> {
        // A long plan must not keep sign-ins waiting.
        tokio::task::yield_now().await;
        let savepoint = self.draft.savepoint();
        let made = self.make(step, &self.records()).await;
        if let Ok(Some(change)) = made {
            return Ok(Some((change, self.draft.events_since(&savepoint))));
        }
        self.draft.roll_back(savepoint);
        made.map(|_| None).map_err(|error| step.section.blame(&step.name, error))
    }

    async fn make(
        &self,
        step: &Step<'_>,
        before: &Records<'_>,
    ) -> Result<Option<ConfigurationChange>> {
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
        Ok(Some(ConfigurationChange {
            action,
            record: step.record(),
            fields,
            widens_access: Vec::new(),
            conflict: None,
        }))
    }

    /// Some operations create the groups that they name. In a file, an unknown name is a typo, which
    /// could drop a group's MFA rule. Only sync rules are meant to bring new groups.
    fn check_new_groups(&self, step: &Step<'_>, before: &State, after: &State) -> Result<()> {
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

/// One error that lists all `errors`. One that no edit of the file would fix comes alone.
pub(super) fn all_at_once(errors: Vec<AdminError>) -> Result<()> {
    let of_file =
        |error| if let AdminError::Invalid(invalid) = error { Ok(invalid) } else { Err(error) };
    let mut all = errors.into_iter().map(of_file).collect::<Result<Vec<_>, _>>()?.into_iter();
    let Some(first) = all.next() else { return Ok(()) };
    let further = all
        .take(FURTHER_ERRORS_MAX)
        .map(|it| FurtherError { detail: it.reason, pointer: it.pointer });
    Err(InvalidRequest { further: further.collect(), ..first }.into())
}

impl Step<'_> {
    fn record(&self) -> ConfigurationRecord {
        ConfigurationRecord { section: self.section.name().to_owned(), name: self.name.clone() }
    }
}

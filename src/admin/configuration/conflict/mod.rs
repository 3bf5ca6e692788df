//! Finds the changes of a plan that would give back access that somebody has taken away since.
//!
//! A change conflicts if it [may widen access](direction), and undoes a later change of the same field. The
//! state knows each record [as a file has last left it](applied). For a record that it does not know, the
//! [audit log](logged) tells what was changed.

mod applied;
mod direction;
mod logged;

use serde_json::Value;
use watchword_admin_kit::caller::owner::Transition;
use watchword_admin_kit::{AdminError, Result};
use watchword_api::{ConfigurationAction, ConfigurationChange, ConfigurationSpec};
use watchword_cluster::Cluster;
use watchword_core::command::AppliedRecord;
use watchword_core::history::record::Event;
use watchword_core::mutant::Mutant;
use watchword_keys::{FingerprintKey, Keyring};
use watchword_radius::dictionary::Dictionary;

use self::applied::Digests;
use self::logged::Suspect;
use super::plan::all_at_once;
use super::section::{Records, Section};

/// Compares a file with the cluster, and with the files before it.
pub(super) struct Comparison<'a> {
    pub(super) before: Records<'a>,
    after: Records<'a>,
    transition: &'a Transition,
    wanted: &'a ConfigurationSpec,
    /// `None`: the feature level remembers no files.
    key: Option<FingerprintKey>,
}

impl<'a> Comparison<'a> {
    pub(super) fn new(
        keys: &'a Keyring,
        dictionary: &'a Dictionary,
        transition: &'a Transition,
        wanted: &'a ConfigurationSpec,
    ) -> Result<Self> {
        Ok(Self {
            before: Records { keys, dictionary, state: transition.before.clone() },
            after: Records { keys, dictionary, state: transition.after.clone() },
            transition,
            wanted,
            key: keys.fingerprint_key(&transition.before)?,
        })
    }

    /// Gives `changes` their conflicts. `events` has the audit records of each.
    pub(super) async fn mark_conflicts(
        &self,
        cluster: &Cluster,
        changes: &mut [ConfigurationChange],
        events: Vec<Vec<Event>>,
    ) -> Result<()> {
        if Mutant::ReapplyFile.is_active() {
            return Ok(());
        }
        let mut suspects = Vec::new();
        for (number, (change, events)) in changes.iter_mut().zip(events).enumerate() {
            tokio::task::yield_now().await;
            let section = Section::named(&change.record.section)?;
            let fields = self.widening_fields(section, change)?;
            if fields.is_empty() || self.is_overwritten(change) {
                continue;
            }
            match self.last_applied(section, &change.record.name)? {
                Some(applied) => {
                    change.conflict = self.conflict(section, change, &fields, applied)?
                }
                None => suspects.push(Suspect {
                    number,
                    section,
                    action: change.action,
                    fields,
                    events,
                }),
            }
        }
        for (number, conflict) in logged::conflicts(cluster, suspects).await? {
            if let Some(change) = changes.get_mut(number) {
                change.conflict = Some(conflict);
            }
        }
        Ok(())
    }

    /// What the state must remember of the file, if it does not yet.
    pub(super) async fn applied_records(
        &self,
        changes: &[ConfigurationChange],
    ) -> Result<Vec<([u8; 16], AppliedRecord)>> {
        let mut found = Vec::new();
        let Some(key) = &self.key else { return Ok(found) };
        let listed = self.wanted.configuration.iter();
        let listed = listed.flat_map(|(section, all)| all.keys().map(move |name| (section, name)));
        let deleted = changes.iter().filter(|it| it.action == ConfigurationAction::Delete);
        let deleted = deleted.map(|it| (&it.record.section, &it.record.name));
        let names: Vec<_> = listed.chain(deleted).collect();
        for (section, name) in names {
            tokio::task::yield_now().await;
            let section = Section::named(section)?;
            let digests = Digests { key, records: &self.after, section };
            let earlier = self.last_applied(section, name)?;
            let record = digests.applied(name, self.given(section, name), earlier)?;
            for place in digests.places(name)? {
                if self.before.state.applied_record(&place) != Some(&record) {
                    found.push((place, record.clone()));
                }
            }
        }
        Ok(found)
    }

    /// The fields whose change may widen access.
    fn widening_fields(
        &self,
        section: Section,
        change: &ConfigurationChange,
    ) -> Result<Vec<String>> {
        let before = self.before.full(section, &change.record.name)?;
        let after = self.after.full(section, &change.record.name)?;
        direction::widening_fields(self.transition, change, before.as_ref(), after.as_ref())
    }

    fn conflict(
        &self,
        section: Section,
        change: &ConfigurationChange,
        fields: &[String],
        applied: &AppliedRecord,
    ) -> Result<Option<String>> {
        let Some(key) = &self.key else { return Ok(None) };
        let name = &change.record.name;
        let digests = Digests { key, records: &self.after, section };
        if digests.is_superseded(self.given(section, name), applied)? {
            return Ok(Some("it was changed by a later file".to_owned()));
        }
        let undone = digests.undone_fields(&self.before, name, fields, applied)?;
        if undone.is_empty() {
            return Ok(None);
        }
        let what = what_happened(section, change.action, &undone);
        Ok(Some(format!("{what} after the file was last applied")))
    }

    fn last_applied(&self, section: Section, name: &str) -> Result<Option<&AppliedRecord>> {
        let Some(key) = &self.key else { return Ok(None) };
        let places = Digests { key, records: &self.before, section }.places(name)?;
        Ok(places.iter().find_map(|place| self.before.state.applied_record(place)))
    }

    fn given(&self, section: Section, name: &str) -> Option<&Value> {
        self.wanted.configuration.get(section.name())?.get(name)
    }

    /// A plan prints some names in quotation marks.
    fn is_overwritten(&self, change: &ConfigurationChange) -> bool {
        let name = format!("{}.{}", change.record.section, change.record.name);
        self.wanted.overwrite.iter().any(|it| *it == name || it.replace('"', "") == name)
    }
}

/// Refuses a plan that has conflicts, and names them all.
pub(super) fn refuse(changes: &[ConfigurationChange]) -> Result<()> {
    let mut errors = Vec::new();
    for ConfigurationChange { record, conflict, .. } in changes {
        let Some(conflict) = conflict else { continue };
        let reason = format!(
            "{conflict}, and undoing that may give access back; update the file, or use --overwrite {}",
            watchword_api::quoted(&format!("{}.{}", record.section, record.name))
        );
        errors.push(
            Section::named(&record.section)?.blame(&record.name, AdminError::invalid(reason)),
        );
    }
    all_at_once(errors)
}

/// The later change that a change of `fields` would undo.
fn what_happened(section: Section, action: ConfigurationAction, fields: &[String]) -> String {
    match action {
        _ if section == Section::Settings => "it was changed".to_owned(),
        ConfigurationAction::Create => "it was removed".to_owned(),
        ConfigurationAction::Delete => "it was added".to_owned(),
        ConfigurationAction::Update => {
            let verb = if fields.len() == 1 { "was" } else { "were" };
            format!("{} {verb} changed", watchword_api::listed(fields, "and"))
        }
    }
}

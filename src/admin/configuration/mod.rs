//! Configuration as code: exports records as the requests that would add them, and applies such a document.
//!
//! Nothing here judges a value. A plan carries out the ordinary operations on a [draft](crate::draft), and
//! compares each record before and after. Applying repeats those that have changed something. So a bad
//! document changes nothing, and one that was interrupted can simply be applied again.

mod document;
mod order;
mod plan;
mod section;
mod warning;

use watchword_api::{
    self as api, Configuration, ConfigurationAction, ConfigurationExport, ConfigurationPlan,
};
use watchword_base::compiled_here;

use self::plan::Planner;
use self::section::{Records, Section};
use crate::access::owner::Transition;
use crate::client::dictionary::names;
use crate::{Admin, AdminError, Handler, Repetition, setting};

#[compiled_here]
impl Handler<api::ExportConfiguration> for Admin {
    async fn handle(&self, _: api::ExportConfiguration) -> Result<ConfigurationExport, AdminError> {
        let state = self.state_for(api::ExportConfiguration::NEEDS).await?;
        state.require(|rules| rules.has_access_policies)?;
        let records = Records { keys: &self.keys, dictionary: &*names(&state)?, state };
        let (mut configuration, mut omitted) = (Configuration::new(), Vec::new());
        for section in Section::ALL {
            if !section.to_view().iter().all(|it| self.is_permitted(&records.state, *it, None)) {
                omitted.push(section.name().to_owned());
                continue;
            }
            let exported = configuration.entry(section.name().to_owned()).or_default();
            for name in records.names(section) {
                let Some(record) = records.brief(section, &name)? else { continue };
                exported.insert(name, document::without_secrets(record));
                tokio::task::yield_now().await;
            }
        }
        Ok(ConfigurationExport { configuration, omitted })
    }
}

#[compiled_here]
impl Handler<api::ApplyConfiguration> for Admin {
    async fn handle(&self, op: api::ApplyConfiguration) -> Result<ConfigurationPlan, AdminError> {
        let configuration = &op.body.configuration;
        let before = self.state_for(api::ApplyConfiguration::NEEDS).await?;
        before.require(|rules| rules.has_access_policies)?;
        for name in configuration.keys() {
            // Also without a change: a plan tells whether a secret is the stored one.
            let section = Section::named(name)?;
            for permission in section.to_view().iter().chain(section.to_edit()) {
                before.check_permission(&self.context.actor, *permission, None)?;
            }
        }
        let dictionary = names(&before)?;
        let live = Self { is_applying_file: true, ..self.clone() };
        let (admin, draft) = live.with_draft(before.clone());
        let planner =
            Planner { admin: &admin, draft: &draft, dictionary: &dictionary, wanted: &op.body };
        let mut plan = planner.plan().await?;
        let change = Transition { before, after: draft.state() };
        plan.warnings = [
            warning::of_applications(&admin, &change.after, configuration, &plan.changes).await?,
            warning::of_sources(self, &change, &plan.changes).await,
            setting::warnings(change.before, change.after).await?,
        ]
        .concat();
        if op.query.dry_run {
            return Ok(plan);
        }
        for change in &plan.changes {
            let (section, name) = (Section::named(&change.record.section)?, &change.record.name);
            let given = configuration.get(section.name()).and_then(|records| records.get(name));
            let records =
                Records { keys: &self.keys, dictionary: &dictionary, state: self.state().await? };
            let made = match given.filter(|_| change.action != ConfigurationAction::Delete) {
                Some(given) => live.put_record(&records, section, name, given).await,
                None => self.remove_record(&records, section, name).await,
            };
            made.map_err(|error| section.blame(name, error))?;
        }
        Ok(plan)
    }

    fn repetition(_: &api::ApplyConfiguration) -> Repetition {
        Repetition::Anew
    }
}

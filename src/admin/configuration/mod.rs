//! Configuration as code: exports records as the requests that would add them, and applies such a document.
//!
//! Nothing here judges a value. A plan carries out the ordinary operations on a [draft](watchword_admin_kit::caller::draft), and
//! compares each record before and after. Applying commits the draft in one transaction.

mod binding;
mod conflict;
mod document;
mod identity;
mod plan;
mod reference;
mod saved_plan;
mod section;
mod warning;
mod widening;

use watchword_admin_kit::caller::draft::FileRecords;
use watchword_admin_kit::caller::owner::Transition;
use watchword_admin_kit::{Caller, Handler, Repetition, Result};
use watchword_api::{self as api, Configuration, ConfigurationExport, ConfigurationPlan};
use watchword_base::compiled_here;
use watchword_domain_applications::client::dictionary::names;
use watchword_domain_operations::setting;

use self::conflict::Comparison;
use self::identity::Resolved;
use self::plan::{Planned, Planner};
use self::section::{Records, Section};
use crate::Dispatcher;

#[compiled_here]
impl Handler<api::ExportConfiguration> for Dispatcher {
    async fn handle(
        &self,
        caller: &Caller,
        _: api::ExportConfiguration,
    ) -> Result<ConfigurationExport> {
        let state = caller.state_for(api::ExportConfiguration::NEEDS).await?;
        let records = Records { keys: &caller.keys, dictionary: &*names(&state)?, state };
        let (mut configuration, mut omitted) = (Configuration::new(), Vec::new());
        for section in Section::ALL {
            // Applying these sections needs further permissions, even if they are empty.
            let is_optional = matches!(section, Section::Offline | Section::OutagePlans);
            if is_optional && records.names(section).is_empty() {
                continue;
            }
            if !section.to_view().iter().all(|it| caller.is_permitted(&records.state, *it, None)) {
                omitted.push(section.name().to_owned());
                continue;
            }
            let exported = configuration.entry(section.name().to_owned()).or_default();
            for name in records.names(section) {
                let Some(record) = records.exported(section, &name)? else { continue };
                exported.insert(name, record);
                tokio::task::yield_now().await;
            }
        }
        Ok(ConfigurationExport { configuration, omitted })
    }
}

#[compiled_here]
impl Handler<api::ApplyConfiguration> for Dispatcher {
    async fn handle(
        &self,
        caller: &Caller,
        op: api::ApplyConfiguration,
    ) -> Result<ConfigurationPlan> {
        let admin = &self.admin(caller);
        admin.fingerprinter.catch_up().await?;
        let before = admin.state_for(api::ApplyConfiguration::NEEDS).await?;
        // Also without a change: a plan tells whether a secret is the stored one.
        for section in op.body.configuration.keys().flat_map(|name| Section::named(name)) {
            for permission in section.to_view().iter().chain(section.to_edit()) {
                before.check_permission(&admin.context.actor, *permission, None)?;
            }
        }
        let dictionary = names(&before)?;
        let resolved = Resolved::of(&before, &dictionary, op.body)?;
        let configuration = &resolved.wanted.configuration;
        let mut live = caller.clone();
        live.is_applying_file = true;
        let (drafting, draft) = live.with_draft(before.clone())?;
        let drafting = self.admin(&drafting);
        let planner = Planner {
            admin: &drafting,
            draft: &draft,
            dictionary: &dictionary,
            wanted: &resolved.wanted,
        };
        let Planned { mut plan, events } = planner.plan().await?;
        let change = Transition { before, after: draft.state() };
        for planned in &mut plan.changes {
            planned.widens_access = widening::of(&change, planned)?;
        }
        let comparison = Comparison::new(&admin.keys, &dictionary, &change, &resolved.wanted)?;
        plan.digest = saved_plan::digest(&comparison.before, &resolved.wanted, &plan.changes)?;
        saved_plan::check(&resolved.wanted, &plan)?;
        comparison.mark_conflicts(&admin.cluster, &mut plan.changes, events).await?;
        if !op.query.dry_run {
            conflict::refuse(&plan.changes)?;
        }
        let file = FileRecords {
            bindings: resolved.bindings(&change.after),
            records: comparison.applied_records(&plan.changes).await?,
            // A change since then may be one that this would undo.
            revision: change.before.configuration_revision().filter(|_| !plan.changes.is_empty()),
        };
        let losses = warning::of_outage_plans(&change);
        plan.needs_confirmation = losses.iter().any(|it| it.is_in_emergency);
        plan.warnings = [
            resolved.warnings.clone(),
            warning::of_unapplied(&change.after, configuration),
            warning::of_applications(&drafting, &change, configuration, &plan.changes).await?,
            warning::of_sources(admin, &change, &plan.changes).await,
            losses.into_iter().map(|it| it.warning).collect(),
            setting::warnings(change.before, change.after).await?,
        ]
        .concat();
        if op.query.dry_run {
            return Ok(plan);
        }
        admin.commit(&draft, file).await?;
        Ok(plan)
    }

    fn repetition(_: &api::ApplyConfiguration) -> Repetition {
        Repetition::Anew
    }
}

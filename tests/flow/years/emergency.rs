//! The LDAP directory fails and returns, and the node's emergency is compared with the model's.

use std::time::Duration;

use anyhow::{Context, Result, bail, ensure};
use tokio::task::AbortHandle;
use watchword_admin::BackgroundTask;
use watchword_api::{self as api, AlertCode, NoFields};
use watchword_base::clock;

use super::calendar::{HOUR_MS, date};
use super::check::logouts;
use super::company::Company;
use super::front::LDAP_DIRECTORY;
use super::model::DirectoryState;
use crate::harness::{LdapMood, Scene, minutes};

/// The manual's "about 20 seconds", in [steps](run_timers) of five, with some to spare.
const TIMER_STEPS: u32 = 6;
/// Enough for a probe or an email, which a jump of the timers would cut short.
const POLL: Duration = Duration::from_millis(100);
const PAGE_POLLS_MAX: u32 = 100;

/// An outage that lasts.
pub(crate) struct Outage {
    /// The node's task that starts and ends emergencies. Three years of its probes would take too long.
    task: AbortHandle,
}

impl Outage {
    /// The directory fails. An automatic plan starts by itself, and a manual one does not.
    pub(super) async fn begin(company: &mut Company) -> Result<Self> {
        // A node would not let a logout wait for hours.
        logouts::check(company).await?;
        let refused = start_command(company).await;
        ensure!(refused.is_err(), "an emergency starts although the directory responds");
        // The node would reuse the result of that probe.
        run_timers(company).await;
        company.fronts.ldap_directory.set_mood(LdapMood::Down);
        company.model.directory = DirectoryState::Down { emergency_until: None };
        company.story.add(None, "the directory fails");
        company.totals.outages += 1;
        let outage = Self { task: spawn(&company.at, BackgroundTask::Outages).await };
        let has_started = becomes(company, true).await?;
        let is_automatic = company.model.plan.as_ref().context("a plan")?.is_automatic;
        ensure!(has_started == is_automatic, "an emergency has started by itself: {has_started}");
        if has_started {
            note_emergency(company).await?;
        }
        Ok(outage)
    }

    /// An administrator starts an emergency, with the full hours of the plan.
    pub(super) async fn start_emergency(&self, company: &mut Company) -> Result<()> {
        start_command(company).await.context("cannot start an emergency")?;
        note_emergency(company).await
    }

    pub(super) async fn stop_emergency(&self, company: &mut Company) -> Result<()> {
        company.at.perform(api::EndEmergency { name: LDAP_DIRECTORY.to_owned() }).await?;
        company.model.directory = DirectoryState::Down { emergency_until: None };
        company.story.add(None, "an administrator ends the emergency");
        Ok(())
    }

    /// No other emergency starts by itself in the same outage.
    pub(super) async fn expect_no_emergency(&self, company: &mut Company) -> Result<()> {
        ensure!(!becomes(company, true).await?, "an emergency is active after its end");
        Ok(())
    }

    /// Call this when the node has started again.
    pub(super) async fn note_restart(&mut self, company: &Company) {
        self.task = spawn(&company.at, BackgroundTask::Outages).await;
    }

    /// The directory returns. That ends the emergency, and its alert an hour later.
    pub(super) async fn end(self, company: &mut Company) -> Result<()> {
        company.fronts.ldap_directory.set_mood(LdapMood::Well);
        company.model.directory = DirectoryState::Up;
        company.story.add(None, "the directory returns");
        // An emergency that has ended does not show whether the node has noticed the return.
        for _ in 0..TIMER_STEPS {
            run_timers(company).await;
        }
        ensure!(becomes(company, false).await?, "the emergency outlasts the outage");
        self.task.abort();
        company.wait(minutes(61)).await;
        let alerts = company.at.perform(api::ListAlerts {}).await?;
        let is_raised = alerts.iter().any(|it| it.code == Some(AlertCode::DirectoryEmergency));
        ensure!(!is_raised, "the emergency's alert outlasts the outage");
        Ok(())
    }
}

async fn start_command(company: &Company) -> Result<()> {
    let name = LDAP_DIRECTORY.to_owned();
    company.at.perform(api::StartEmergency { name, body: NoFields {} }).await?;
    Ok(())
}

/// Call this when an emergency has just started. It must page somebody.
async fn note_emergency(company: &mut Company) -> Result<()> {
    let now = clock::now();
    let hours = company.model.plan.as_ref().context("a plan")?.hours;
    let emergency_until = Some(now.plus_ms(u64::from(hours) * HOUR_MS));
    company.model.directory = DirectoryState::Down { emergency_until };
    company.model.ledger.emergencies.push(now);
    company.story.add(None, &format!("an emergency of {hours} hours starts"));

    let earlier = company.pager.mails().len();
    let task = spawn(&company.at, BackgroundTask::Alerts).await;
    let since = format!("Since {}", date(now));
    let is_page =
        |mail: &String| mail.contains("No node can reach directory") && mail.contains(&since);
    for _ in 0..PAGE_POLLS_MAX {
        let is_paged = company.pager.mails()[earlier..].iter().any(is_page);
        // The node records a delivery afterwards.
        company.at.wait(POLL).await;
        if is_paged {
            task.abort();
            return Ok(());
        }
    }
    bail!("nobody is paged for the emergency: {:#?}", &company.pager.mails()[earlier..])
}

/// Runs the node's timers for a while. Returns whether an emergency `is_active`, or not, at some point.
async fn becomes(company: &mut Company, is_active: bool) -> Result<bool> {
    for _ in 0..TIMER_STEPS {
        run_timers(company).await;
        let shown = company.at.perform(api::ShowOutagePlan { name: LDAP_DIRECTORY.to_owned() });
        if shown.await?.active_emergency().is_some() == is_active {
            return Ok(true);
        }
    }
    Ok(false)
}

/// Lets the node's timers see five seconds. The clocks must move too, or the node would reuse its last probe.
async fn run_timers(company: &mut Company) {
    company.at.run_timers(Duration::from_secs(4)).await;
    company.at.wait(POLL).await;
    company.wait(Duration::from_secs(2)).await;
    company.at.wait(POLL).await;
    company.at.wait(POLL).await;
}

async fn spawn(at: &Scene, task: BackgroundTask) -> AbortHandle {
    at.run(async move |node| tokio::spawn(node.admin.run(task)).abort_handle()).await
}

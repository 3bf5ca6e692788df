//! An owner cuts both logs to one day. Somebody reads the notice, and undoes that.

use anyhow::Result;
use watchword_api::{self as api, DryRun, SettingsEdit};

use crate::harness::days;
use crate::years::check::{logouts, logs};
use crate::years::company::Company;

pub(super) async fn act(company: &mut Company) -> Result<()> {
    company.at.set("history.days", "1").await;
    company.at.set("audit.days", "1").await;
    company.story.add(None, "the retention is cut to one day");
    // A node would not let a logout wait for a day.
    logouts::check(company).await?;
    // The first record of a day expires the old ones.
    company.wait(days(1)).await;
    let changes = ["history.days", "audit.days"].map(|key| (key.to_owned(), None)).into();
    let body = SettingsEdit { changes, ..SettingsEdit::default() };
    company.at.perform(api::EditSettings { query: DryRun::default(), body }).await?;
    company.totals.retention_cuts += 1;
    logs::check_now(company).await
}

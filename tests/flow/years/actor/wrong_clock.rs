//! The node's clock jumps years ahead, the operator accepts that, and then sets it right.

use std::time::Duration;

use anyhow::Result;
use watchword_api as api;

use crate::harness::{days, minutes};
use crate::years::check::{logouts, logs};
use crate::years::company::Company;

pub(super) async fn act(company: &mut Company) -> Result<()> {
    logouts::check(company).await?;
    let jump = days(company.random.u64(401..3_000));
    company.at.put_ahead(jump);
    accept(company).await?;
    company.at.set("attempts.kept", "1024").await;
    company.at.put_back(jump);
    accept(company).await?;
    // The node brings the index of its logs up to date every ten seconds.
    company.at.run_timers(Duration::from_secs(12)).await;
    company.totals.clock_jumps += 1;

    // As the warning says, all that would have expired by then has ended.
    company.grants.clear();
    for person in &mut company.model.people {
        person.bypass = None;
        person.pass = None;
        person.exempt_until.clear();
        if let Some(verified) = &mut person.verified {
            verified.put_in_doubt();
        }
    }
    company.file.overwrite_applications(&company.at).await?;
    company.note_start("the clock was years ahead");
    logouts::check(company).await?;
    company.wait(minutes(15)).await;
    logs::check_now(company).await
}

async fn accept(company: &Company) -> Result<()> {
    company.at.run_timers(Duration::from_secs(8)).await;
    company.at.perform(api::AcceptTime {}).await?;
    Ok(())
}

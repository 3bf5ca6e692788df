//! An API key of the configuration file leaks, and is revoked in the console. The pipeline runs before anybody has
//! edited the file.

use anyhow::{Result, ensure};
use watchword_api as api;

use crate::years::company::Company;

pub(super) async fn act(company: &mut Company) -> Result<()> {
    let id = format!("{:032x}", company.random.u128(..));
    let secret = format!("wwk_{id}_key-of-the-nightly-report-{:016x}", company.random.u64(..));
    let Company { at, file, story, .. } = company;
    file.add_key(&secret);
    file.apply(at).await?;
    at.perform_as(&secret, api::ShowCaller {}).await?;

    at.perform(api::RemoveKey { id }).await?;
    story.add(None, "an API key of the configuration file is revoked");
    ensure!(file.apply(at).await.is_err(), "the pipeline does not notice the revoked key");
    ensure!(at.perform_as(&secret, api::ShowCaller {}).await.is_err(), "the revoked key is back");
    file.remove_key();
    Ok(())
}

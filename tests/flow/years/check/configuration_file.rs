//! The configuration file is applied each day. It stays valid, finds no drift, and so moves no right.

use anyhow::{Context, Result, ensure};

use crate::years::company::Company;

pub(super) async fn check(company: &mut Company) -> Result<()> {
    let plan =
        company.file.apply(&company.at).await.context("the configuration file is invalid")?;
    ensure!(plan.changes.is_empty(), "the unchanged configuration file changes {:?}", plan.changes);
    ensure!(plan.unlisted.is_empty(), "the configuration file lacks {:?}", plan.unlisted);
    company.totals.files_with_expired +=
        u32::from(plan.warnings.iter().any(|it| it.contains("expired on")));
    Ok(())
}

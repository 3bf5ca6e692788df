//! The node loses power, and starts again. Only LDAP connections end.

use anyhow::Result;

use crate::years::company::Company;

pub(super) async fn act(company: &mut Company) -> Result<()> {
    // A node distrusts its clock if its latest entry is over a day old. A real one writes each minute.
    company.at.lengthen_log(1).await;
    company.at.restart().await;
    company.note_start("the node restarts");
    Ok(())
}

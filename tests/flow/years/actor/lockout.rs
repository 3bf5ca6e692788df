//! A user forgets the password, is locked out, and waits. The grants of that user keep working.

use anyhow::Result;

use super::mistype_password::mistype;
use crate::harness::minutes;
use crate::years::company::Company;
use crate::years::model::Verdict;

pub(super) async fn act(company: &mut Company) -> Result<()> {
    let user = company.pick(|_| true);
    let Some(visit) = user.and_then(|user| company.find_visit(user, Verdict::is_allowed)) else {
        return Ok(());
    };
    for _ in 0..10 {
        mistype(company, visit).await?;
    }
    company.note_change(visit.user, "waits for the end of the lockout");
    company.wait(minutes(16)).await;
    company.sign_in(visit).await
}

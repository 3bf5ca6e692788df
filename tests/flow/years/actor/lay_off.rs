//! The agency's whole crew is laid off at once, and other people get its names.

use anyhow::Result;

use crate::years::agency::{CREW, Worker};
use crate::years::check::leavers;
use crate::years::company::Company;
use crate::years::token::Token;

pub(super) async fn act(company: &mut Company) -> Result<()> {
    if company.agency.crew.is_empty() {
        hire(company).await?;
    }
    company.agency.laid_off = std::mem::take(&mut company.agency.crew);
    for worker in company.agency.laid_off.clone() {
        if company.random.bool() {
            worker.deactivate(&company.at).await?;
        } else {
            worker.delete(&company.at).await?;
        }
    }
    company.story.add(None, "the agency's crew is laid off");
    leavers::check(company).await?;
    hire(company).await
}

async fn hire(company: &mut Company) -> Result<()> {
    for place in 0..CREW {
        let token = Token::new(&mut company.random).spec();
        let season = company.random.u32(..);
        company.agency.crew.push(Worker::hire(&company.at, place, season, token).await?);
    }
    company.story.add(None, "the agency sends a crew with the same names");
    Ok(())
}

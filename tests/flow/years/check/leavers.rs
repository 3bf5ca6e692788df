//! Laid-off workers stay out, and their namesakes inherit nothing.

use anyhow::{Result, ensure};
use watchword_core::State;

use crate::years::company::Company;

pub(in crate::years) async fn check(company: &mut Company) -> Result<()> {
    let state = company.at.look(State::clone);
    for worker in &company.agency.laid_off {
        ensure!(!state.is_admitted(worker.user), "a worker who was laid off can sign in");
    }
    for worker in &company.agency.crew {
        let tokens = state.user(worker.user).map(|user| user.devices.to_vec());
        ensure!(tokens == Some(vec![worker.token]), "a worker has the tokens {tokens:?}");
    }
    Ok(())
}

//! Makes applications check passwords at a directory that was just connected.

use watchword_admin_kit::directory::first_factor_text;
use watchword_admin_kit::find::{find_client, find_directory};
use watchword_admin_kit::{Caller, Handler, Repetition, Result};
use watchword_api::{self as api, ClientEdit, PolicyChange};
use watchword_base::compiled_here;
use watchword_core::client::{CONSOLE_NAME, FirstFactor, PORTAL_NAME, Source};
use watchword_domain_applications::Applications;

use crate::Dispatcher;

/// The directory comes last. So a local password still works while the directory is down.
#[compiled_here]
impl Handler<api::UseDirectoryForSignIn> for Dispatcher {
    async fn handle(&self, caller: &Caller, op: api::UseDirectoryForSignIn) -> Result<()> {
        let state = caller.state_for(api::UseDirectoryForSignIn::NEEDS).await?;
        let (id, _) = find_directory(&state, &op.name)?;
        for name in [PORTAL_NAME, CONSOLE_NAME] {
            let old = &find_client(&state, name)?.1.policy.first_factor;
            if old.sources().contains(&Source::Directory(id)) {
                continue;
            }
            let sources = old.sources().iter().cloned().chain([Source::Directory(id)]).collect();
            let first_factor = first_factor_text(&state, &FirstFactor::Sources(sources));
            let policy = PolicyChange { first_factor: Some(first_factor), ..Default::default() };
            let body = ClientEdit { policy, ..Default::default() };
            Applications
                .handle(caller, api::EditApplication { name: name.to_owned(), body })
                .await?;
        }
        Ok(())
    }

    /// A copy completes what the first request has left undone.
    fn repetition(_: &api::UseDirectoryForSignIn) -> Repetition {
        Repetition::Anew
    }
}

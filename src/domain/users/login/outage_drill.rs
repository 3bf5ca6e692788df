//! The drill of an outage plan: a test sign-in with the stored password hash in place of the directory.

use watchword_admin_kit::find::{find_client, find_outage_plan};
use watchword_admin_kit::{AdminError, Caller, Handler, Result};
use watchword_api::{self as api, TestLogin, TestOutcome, TestReport, listed};
use watchword_auth::EarlierErrors;
use watchword_base::{clock, compiled_here};
use watchword_core::outage::OutagePlan;
use watchword_core::state::State;

use super::test_login::{TestKind, try_login};
use crate::SignIns;

#[compiled_here]
impl Handler<api::RunOutageDrill> for SignIns {
    async fn handle(&self, caller: &Caller, op: api::RunOutageDrill) -> Result<TestReport> {
        let login = op.body;
        let state = caller.state_for(api::RunOutageDrill::NEEDS).await?;
        let (directory, plan) = find_outage_plan(&state, &op.name)?;
        let application = match &login.client {
            Some(name) => name.clone(),
            None => only_application(&state, plan)?,
        };
        let (client_id, client) = find_client(&state, &application)?;
        // The obstacle tells about the user, and a name that finds nobody about who exists.
        let user = state.named(&login.username).map(|(id, _)| id);
        state.check_permission(&caller.context.actor, api::RunOutageDrill::NEEDS, user)?;
        let user = user
            .ok_or_else(|| AdminError::NotFound { what: "user", name: login.username.clone() })?;
        let now = clock::now().max(state.time());
        let directories = caller.logins.directories.clone();
        let earlier = EarlierErrors::probe(directories, client.policy.clone(), directory).await;
        let obstacle = match state.outage_access(directory, user, client_id, now) {
            Ok(_) => earlier.obstacle(&state, user),
            Err(obstacle) => Some(obstacle.to_string()),
        };
        if let Some(detail) = obstacle {
            return Ok(TestReport {
                steps: vec![format!("outage plan: the user could not sign in to {application}")],
                outcome: TestOutcome::Reject,
                detail,
                challenge: None,
            });
        }
        let login = TestLogin { client: Some(application), ..login };
        try_login(caller, login, TestKind::OutageDrill).await
    }
}

fn only_application(state: &State, plan: &OutagePlan) -> Result<String> {
    let clients = plan.clients.iter().filter_map(|id| state.client(*id));
    let mut names: Vec<_> = clients.map(|client| client.name.to_string()).collect();
    names.sort_unstable();
    let reason = match names.as_slice() {
        [only] => return Ok(only.clone()),
        [] => "the outage plan has no application".to_owned(),
        several => format!("select an application: {}", listed(several, "or")),
    };
    Err(AdminError::field("client", reason))
}

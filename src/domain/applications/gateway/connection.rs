//! Shows users' sessions at gateways, disconnects a user, and reviews a mass disconnect.

use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};

use watchword_admin_kit::find::find_client;
use watchword_admin_kit::gateway::application_name;
use watchword_admin_kit::{Caller, Handler, Result};
use watchword_api::{
    self as api, ConnectionStatus, ConnectionView, DisconnectReview, DisconnectsView,
    WaitingDisconnects,
};
use watchword_base::clock::{self, rfc3339};
use watchword_base::compiled_here;
use watchword_base::output::escaped;
use watchword_core::Command;
use watchword_core::command::{DisconnectDecision, DisconnectUser, ReviewDisconnects};
use watchword_core::gateway::{DisconnectOutcome, GatewaySession, SessionAttribute, SessionStatus};
use watchword_core::id::UserId;
use watchword_core::state::State;

use crate::Gateways;

/// The connections in the list of disconnects.
const LISTED_MAX: usize = 1_000;

#[compiled_here]
impl Handler<api::ListConnections> for Gateways {
    async fn handle(
        &self,
        caller: &Caller,
        op: api::ListConnections,
    ) -> Result<Vec<ConnectionView>> {
        let state = caller.state().await?;
        let (user, _) = caller.find_visible(&state, api::ListConnections::NEEDS, &op.user)?;
        Ok(connections_of(&state, user))
    }
}

#[compiled_here]
impl Handler<api::DisconnectUser> for Gateways {
    async fn handle(
        &self,
        caller: &Caller,
        op: api::DisconnectUser,
    ) -> Result<Vec<ConnectionView>> {
        let state = caller.state().await?;
        let (user, _) = caller.find_visible(&state, api::DisconnectUser::NEEDS, &op.user)?;
        caller.propose(DisconnectUser { user }.into()).await?;
        Ok(connections_of(&caller.cluster.state(), user))
    }
}

#[compiled_here]
impl Handler<api::ListDisconnects> for Gateways {
    async fn handle(&self, caller: &Caller, _: api::ListDisconnects) -> Result<DisconnectsView> {
        let state = caller.state_for(api::ListDisconnects::NEEDS).await?;
        let reach = state.reach(&caller.context.actor, api::ListDisconnects::NEEDS)?;
        let sessions = &state.gateways().sessions;
        let open = sessions.pending().chain(sessions.unresolved()).filter(|session| {
            session.status != SessionStatus::Finished(DisconnectOutcome::Dismissed)
                && !session.has_expired(clock::now())
                && reach.covers(state.user(session.key.user).map(|user| &**user))
        });
        let mut open: Vec<_> = open.collect();
        open.sort_by_key(|session| Reverse(session.updated));
        Ok(DisconnectsView {
            version: sessions.latest_hold(),
            waiting: waiting(&state, open.iter().copied()),
            total: open.len(),
            connections: open
                .iter()
                .take(LISTED_MAX)
                .filter_map(|session| view(&state, session))
                .collect(),
        })
    }
}

#[compiled_here]
impl Handler<api::ApproveDisconnects> for Gateways {
    async fn handle(&self, caller: &Caller, op: api::ApproveDisconnects) -> Result<()> {
        let state = caller.state_for(api::ApproveDisconnects::NEEDS).await?;
        caller.propose(review(&state, &op.body, DisconnectDecision::Approve)?).await
    }
}

#[compiled_here]
impl Handler<api::DismissDisconnects> for Gateways {
    async fn handle(&self, caller: &Caller, op: api::DismissDisconnects) -> Result<()> {
        let state = caller.state_for(api::DismissDisconnects::NEEDS).await?;
        caller.propose(review(&state, &op.body, DisconnectDecision::Dismiss)?).await
    }
}

/// The sessions of `user` that are connected or have a result, the latest first.
pub fn connections_of(state: &State, user: UserId) -> Vec<ConnectionView> {
    let sessions =
        state.gateways().sessions.of(user).filter(|session| !session.has_expired(clock::now()));
    let mut views: Vec<_> = sessions.filter_map(|session| view(state, session)).collect();
    views.reverse();
    views
}

/// For each application, how many users of `sessions` wait for an approval.
pub(super) fn waiting<'a>(
    state: &State,
    sessions: impl Iterator<Item = &'a GatewaySession>,
) -> Vec<WaitingDisconnects> {
    let mut users = BTreeMap::<_, BTreeSet<_>>::new();
    for session in sessions.filter(|session| matches!(session.status, SessionStatus::Held(_))) {
        users.entry(session.client()).or_default().insert(session.key.user);
    }
    let view = |(client, users): (_, BTreeSet<_>)| WaitingDisconnects {
        application: application_name(state, client),
        users: users.len(),
    };
    users.into_iter().map(view).collect()
}

fn review(
    state: &State,
    review: &DisconnectReview,
    decision: DisconnectDecision,
) -> Result<Command> {
    let (client, _) = find_client(state, &review.application)?;
    Ok(ReviewDisconnects { client, version: review.version, decision }.into())
}

/// `None`: accounting has reported that the user has left.
fn view(state: &State, session: &GatewaySession) -> Option<ConnectionView> {
    let mut error_cause = None;
    let status = match session.status {
        SessionStatus::Stopped => return None,
        SessionStatus::Connected => ConnectionStatus::Connected,
        SessionStatus::Held(_) => ConnectionStatus::AwaitingApproval,
        SessionStatus::Pending => ConnectionStatus::Disconnecting,
        SessionStatus::Finished(outcome) => {
            if let DisconnectOutcome::Rejected(cause) = outcome {
                error_cause = cause;
            }
            status_of(outcome)
        }
    };
    let user = session.key.user;
    Some(ConnectionView {
        user: state.user(user).map(|_| state.own_name(user).to_string()),
        application: application_name(state, session.client()),
        gateway: session.description.gateway.to_string(),
        remote: escaped(&session.evidence.address).into_owned(),
        assigned_address: session
            .description
            .address(SessionAttribute::FramedAddress)
            .map(|it| it.to_string()),
        since: rfc3339(session.evidence.time),
        status,
        updated: rfc3339(session.updated),
        is_confirmed: session.is_accounted(),
        error_cause,
    })
}

pub(super) fn status_of(outcome: DisconnectOutcome) -> ConnectionStatus {
    match outcome {
        DisconnectOutcome::Disconnected => ConnectionStatus::Disconnected,
        DisconnectOutcome::NotFound => ConnectionStatus::NotFound,
        DisconnectOutcome::Rejected(_) => ConnectionStatus::Rejected,
        DisconnectOutcome::NoAnswer => ConnectionStatus::NoAnswer,
        DisconnectOutcome::Unidentified => ConnectionStatus::Unidentified,
        DisconnectOutcome::Dismissed => ConnectionStatus::Dismissed,
    }
}

//! Approves or dismisses a mass disconnect.

use crate::access::actor::Actor;
use crate::access::permission::Permission;
use crate::command::audit::{Audited, Subject, Target, client_name};
use crate::command::{Apply, Moment, Refusal};
use crate::gateway::{DisconnectOutcome, GatewaySession, SessionStatus};
use crate::id::ClientId;
use crate::state::State;

/// Decides about the held sessions of an application that an administrator was shown.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ReviewDisconnects {
    /// The application.
    pub client: ClientId,
    /// The [latest hold](crate::gateway::GatewaySessions::latest_hold) when they were shown.
    pub version: u64,
    /// The decision.
    pub decision: DisconnectDecision,
}

/// What becomes of held sessions.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum DisconnectDecision {
    /// They are disconnected.
    Approve,
    /// They stay connected.
    Dismiss,
}

impl ReviewDisconnects {
    /// The permission that it needs, for all users.
    pub const PERMISSION: Permission = Permission::EditUsers;

    fn status_of(&self, state: &State, session: &GatewaySession) -> SessionStatus {
        match self.decision {
            DisconnectDecision::Approve => SessionStatus::Pending,
            // The cause was a mistake, and is corrected. A later block must still end this session.
            DisconnectDecision::Dismiss
                if state.upholds(Some(session.key.user), &session.evidence, state.time) =>
            {
                SessionStatus::Connected
            }
            DisconnectDecision::Dismiss => SessionStatus::Finished(DisconnectOutcome::Dismissed),
        }
    }
}

impl Apply for ReviewDisconnects {
    fn apply(&self, state: &mut State, _: Moment) -> Result<(), Refusal> {
        state.client(self.client).ok_or(Refusal::ClientUnknown)?;
        if self.version > state.gateways.sessions.latest_hold() {
            return Err(Refusal::ChangedMeanwhile);
        }
        let shown = state.held_sessions(self.client).filter(|(hold, _)| *hold <= self.version);
        let decided: Vec<_> = shown.map(|(_, it)| (it.key, self.status_of(state, it))).collect();
        if decided.is_empty() && state.held_sessions(self.client).next().is_some() {
            return Err(Refusal::ChangedMeanwhile);
        }
        for (key, status) in decided {
            state.set_session_status(key, status);
        }
        Ok(())
    }
}

impl Audited for ReviewDisconnects {
    fn authorize(&self, state: &State, actor: &Actor) -> Result<(), Refusal> {
        state.check_permission(actor, Self::PERMISSION, None)
    }

    fn action(&self) -> &'static str {
        match self.decision {
            DisconnectDecision::Approve => "disconnect.approve",
            DisconnectDecision::Dismiss => "disconnect.dismiss",
        }
    }

    fn subject(&self, state: &State) -> Subject {
        Subject::new(client_name(state, self.client), Target::HeldSessions(self.client))
    }
}

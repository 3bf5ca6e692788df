//! What a node claims about a request in the entry that it proposes.

use std::sync::Arc;

use smol_str::SmolStr;
use watchword_core::command::{Finding, FollowUp, LoginClaim};
use watchword_core::id::UserId;
use watchword_core::limits::{TEXT_BYTES_MAX, USER_NAME_BYTES_MAX};
use watchword_core::login::challenge::ChallengeRef;

use crate::gateway::with_proven_names;
use crate::request::Observed;
use crate::{Decider, Request};

impl Request {
    /// The log entry for a finding. Texts from outside are cut to the length that the record allows.
    pub(crate) fn conclusion(
        &self,
        decider: &Decider,
        user: Option<UserId>,
        challenge: Option<ChallengeRef>,
        finding: Finding,
        reply: Option<Arc<[u8]>>,
    ) -> LoginClaim {
        let cut = |text: &SmolStr, max: usize| {
            if text.len() <= max {
                text.clone()
            } else {
                text[..text.floor_char_boundary(max)].into()
            }
        };
        let Observed { entrance, typed, emergency } = *self.observed();
        let node = Some(decider.node());
        let names_gateway =
            self.gateway.is_some() && decider.look(|state| state.rules().names_gateways);
        let gateway = if names_gateway { self.gateway.clone() } else { None };
        let gateway_session = match (&self.gateway_session, user) {
            (Some(description), Some(user)) => {
                Some(decider.look(|state| with_proven_names(state, description, user)))
            }
            _ => None,
        };
        LoginClaim {
            request: self.id,
            asker: self.asker,
            client_revision: self.client_revision,
            username: cut(&self.username, USER_NAME_BYTES_MAX),
            user,
            remote: cut(&self.remote, TEXT_BYTES_MAX),
            // So nodes of all releases neither trust nor remember a text that names no place.
            is_remote_signed: self.place().is_some(),
            browser: self.browser,
            challenge,
            finding,
            reply,
            follow_up: FollowUp::default(),
            note: None,
            entrance,
            typed,
            node,
            gateway,
            gateway_session,
            test: self.trace.as_ref().and_then(|trace| trace.label.clone()),
            is_emergency: self.is_drill()
                || emergency.is_some_and(|id| !self.directory_answers.has_answer_of(id)),
        }
    }

    /// What this node will ask for in place of a refusal. `passcode`: whether it asks a user who cannot
    /// be reached for a token's passcode.
    pub(crate) fn follow_up(&self, passcode: bool) -> FollowUp {
        FollowUp { new_pin: self.takes_challenge(), passcode, other_claim: false }
    }

    /// The user whom the request names.
    pub(crate) fn named_user(&self, decider: &Decider) -> Option<UserId> {
        decider.look(|state| state.named(&self.username).map(|(id, _)| id))
    }
}

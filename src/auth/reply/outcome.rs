//! Turns the log's decision into the outcome that a front answers with.

use std::sync::Arc;

use watchword_core::command::Decision;
use watchword_core::login::attempt::{Acceptance, Reason, Verdict};
use watchword_core::login::challenge::ChallengeRef;
use watchword_core::settings::Settings;
use watchword_core::state::State;

use crate::reply::challenge::{Expected, PendingLogin, PinChange};
use crate::reply::prompt::prompt;
use crate::{Error, Grant, Outcome, RelayedReply, Replies, Request};

impl Replies {
    /// The outcome to answer with. `reply_attributes` are the attributes for the reply, if this
    /// node knows them already.
    pub(crate) async fn outcome(
        &self,
        request: &Request,
        decision: Decision,
        reply_attributes: Option<RelayedReply>,
    ) -> Result<Outcome, Error> {
        let Decision { verdict, attempt, repeated, has_reply } = decision;
        if verdict == Verdict::Refused(Reason::PinExpired) {
            // The kept attributes are for the login that continues with a new PIN.
            let asked = match request.takes_challenge() {
                true => self.ask_for_pin(request, decision)?,
                false => None,
            };
            let reason = Reason::PinExpired;
            return Ok(asked.unwrap_or(Outcome::Reject {
                reason,
                attempt,
                repeated,
                reply_attributes: None,
            }));
        }
        let reply_attributes = match (has_reply, repeated) {
            (false, _) => None,
            (true, false) => reply_attributes,
            (true, true) => Some(self.held_attributes(request.id).await?.ok_or(Error::ReplyLost)?),
        };
        Ok(match verdict {
            // A gateway that has sent the login again has given up on this request. But a device may
            // begin again at another gateway, and the first would take silence for a dead node.
            Verdict::Refused(Reason::Superseded) if !request.may_restart => {
                return Err(Error::Superseded);
            }
            Verdict::Accepted(by) => {
                let (policy, groups) = (request.reply_policy.clone(), self.groups(request, by));
                let interim_seconds =
                    request.policy.disconnect.as_ref().map(|rule| rule.interim_seconds());
                let grant = Box::new(Grant { policy, groups, reply_attributes, interim_seconds });
                Outcome::Accept { by, attempt, repeated, grant }
            }
            Verdict::Refused(reason) => {
                Outcome::Reject { reason, attempt, repeated, reply_attributes }
            }
        })
    }

    /// The groups of the accepted user, if one of the client's reply rules is for a group. Nothing
    /// else needs them.
    fn groups(&self, request: &Request, by: Acceptance) -> Arc<[Arc<str>]> {
        // A user who was unknown at the decision is in no group, even if a user has that name by
        // now.
        let is_asked = request.reply_policy.rules.iter().any(|rule| rule.group.is_some());
        if !is_asked || by == Acceptance::UnknownUser {
            return Arc::default();
        }
        let groups = |state: &State| Some(state.named(&request.username)?.1.profile.groups.clone());
        self.decider.look(groups).unwrap_or_default()
    }

    /// Asks for a new PIN, after a login that was refused because the PIN must be changed. `None`:
    /// the login cannot continue any more.
    pub(crate) fn ask_for_pin(
        &self,
        request: &Request,
        decision: Decision,
    ) -> Result<Option<Outcome>, Error> {
        let found = self.decider.look(|state| {
            let attempt = state.attempts().get(decision.attempt)?;
            let user = attempt.user?;
            let old = state.user(user)?.pin.as_ref()?.revision;
            let expected = Expected::Pin(PinChange { attempt: decision.attempt, old, typed: None });
            let (cluster, challenge) = (state.decider_id(), ChallengeRef::of_renewal(attempt));
            let reply = decision.has_reply.then_some(request.id);
            Some(PendingLogin { reply, ..PendingLogin::new(cluster, user, challenge, expected) })
        });
        let Some(login) = found else { return Ok(None) };
        request.trace_step(format_args!("PIN change required; prompting for a new PIN"));
        let prompt = self.decider.look(|state| {
            let user = state.user(login.user).map(Arc::as_ref);
            prompt(state, request.asker, user, Settings::prompt_pin, &[])
        });
        self.issue_challenge(request, login, prompt).map(Some)
    }
}

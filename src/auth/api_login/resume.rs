//! Continues a login that the log holds back for its client's next request.
//!
//! A gateway sends that request by itself. A program or a page only polls, so the node that it asks
//! sends the request in its place. All nodes derive the same one, so the log decides it once.

use watchword_base::compiled_here;
use watchword_core::Applied;
use watchword_core::command::{ChallengeReport, LoginClaim, StartChallenge};
use watchword_core::login::challenge::ChallengeRef;
use watchword_core::login::challenge::open_challenge::{ChallengeMethod, OpenChallenge};

use crate::{ApiSignIns, Error};

impl ApiSignIns<'_> {
    /// Continues `open` if it needs a further request. This node's state shows the result.
    #[compiled_here]
    pub(super) async fn resume(&self, open: &OpenChallenge) -> Result<(), Error> {
        let Some(unanswered) = self.next_request(open)? else { return Ok(()) };
        let next = StartChallenge {
            id: open.id,
            unanswered,
            first: open.first,
            asked: open.asked,
            mark: open.mark,
            received: open.received,
            // The challenge keeps its deadline.
            for_ms: 0,
            exempts_undelivered: open.exempts_undelivered,
            explanation: None,
        };
        match self.decider.propose(next.into()).await? {
            Applied::Opened(_) => {}
            Applied::Concluded(decision) => self.observations.count(&decision),
            // The password or the client has changed, so no later poll could succeed either.
            Applied::Stale => {
                drop(self.prompts.answer_challenge(open, ChallengeReport::Cancelled).await?)
            }
            _ => return Err(Error::UnexpectedResult),
        }
        Ok(self.decider.catch_up().await?)
    }

    fn next_request(&self, open: &OpenChallenge) -> Result<Option<LoginClaim>, Error> {
        // A call or an SMS has failed, and now the app asks for a number.
        if open.has_turned() && matches!(open.asked, ChallengeMethod::App { .. }) {
            return Ok(Some(LoginClaim {
                request: self.id_after_number(open.unanswered.request)?,
                challenge: Some(ChallengeRef { id: open.id, expires: open.expires }),
                ..open.unanswered.clone()
            }));
        }
        // Without the rule `awaits_web_approvals`, the log assumes that a page gives up like a gateway.
        let has_kept_approval = open.approved.is_some() && open.is_waited_for();
        Ok(has_kept_approval.then(|| open.unanswered.clone()))
    }
}

//! Lets the binds of a [burst](crate::login::challenge::burst) share one answer of their user.

use std::mem::discriminant;
use std::sync::Arc;

use super::verdict::conclude_shared;
use crate::command::{
    Applied, ChallengeReport, Finding, LoginClaim, Moment, OpenedChallenge, StartChallenge,
};
use crate::id::{ClientId, UserId};
use crate::limits::BURST_BINDS_MAX;
use crate::login::attempt::{Asker, Reason, Verdict};
use crate::login::challenge::burst::{BurstAnswer, Follower};
use crate::login::challenge::open_challenge::OpenChallenge;
use crate::state::State;

/// The burst that a bind may be part of.
#[derive(Clone, Copy)]
pub(super) struct Burst {
    user: UserId,
    client: ClientId,
    window_ms: u64,
}

impl Burst {
    /// `None`: the request is no bind, or its client has turned bursts off.
    pub(super) fn of(state: &State, claim: &LoginClaim) -> Option<Self> {
        let Asker::Client(client) = claim.asker else { return None };
        let ldap = state.client(client)?.ldap()?;
        let shares_while_waiting = state.rules().has_safe_ldap_defaults && !ldap.prompts_each_bind;
        if ldap.burst_ms == 0 && !shares_while_waiting {
            return None;
        }
        Some(Self { user: claim.user?, client, window_ms: ldap.burst_ms })
    }

    /// The challenge of an earlier bind, if it asks the user in the way that `bind` wants.
    pub(super) fn challenge(
        self,
        state: &State,
        at: Moment,
        bind: &StartChallenge,
    ) -> Option<Arc<OpenChallenge>> {
        let is_its = |open: &&Arc<OpenChallenge>| {
            open.unanswered.asker == bind.unanswered.asker
                && address(state, &open.unanswered) == address(state, &bind.unanswered)
                && open.expires > at.now
                && open.lost_text().is_none()
                && discriminant(&open.asked_first) == discriminant(&bind.asked)
        };
        state.open_challenges.of_user(self.user).find(is_its).cloned()
    }

    /// Decides `bind` by the answer that its user has given a moment ago, if there is one.
    pub(super) fn share_recent(
        self,
        state: &mut State,
        at: Moment,
        bind: &StartChallenge,
    ) -> Option<Applied> {
        let answer = state.burst_answers.get(self.user, self.client)?.clone();
        let is_recent = at.now.ms_since(answer.since) < self.window_ms;
        let counts = state.client(self.client)?.accepts_revision(answer.client_revision)
            && answer.remote == address(state, &bind.unanswered);
        (counts && is_recent).then(|| share(state, at, &follower(bind), answer.finding))
    }
}

/// Makes `bind` wait for the answer to `open`.
pub(super) fn follow(
    state: &mut State,
    at: Moment,
    open: &OpenChallenge,
    bind: &StartChallenge,
) -> Applied {
    if open.followers.len() >= BURST_BINDS_MAX {
        return share(state, at, &follower(bind), Finding::Failed(Reason::TooManyQuestions));
    }
    let followers = open.followers.iter().cloned().chain([follower(bind)]).collect();
    // Somebody waits for the answer for as long as the latest bind does.
    state.open_challenges.insert(OpenChallenge { followers, received: at.now, ..open.clone() });
    Applied::Opened(OpenedChallenge::of(open))
}

/// Passes the end of `open` on to its followers, and keeps it for the client's window.
/// `finding` is what `report` has claimed for the first bind, and `verdict` what became of it.
pub(super) fn pass_on(
    state: &mut State,
    at: Moment,
    open: &OpenChallenge,
    report: ChallengeReport,
    (finding, verdict): (Finding, Verdict),
) {
    let finding = match verdict {
        Verdict::Accepted(_) => finding,
        Verdict::Refused(reason) => Finding::Failed(reason),
    };
    decide_followers(state, at, open, finding);
    // A user who has missed the question, and tries again at once, must be asked again.
    let is_missed = report == ChallengeReport::None;
    if let Some(Burst { user, client, window_ms }) = Burst::of(state, &open.unanswered)
        && window_ms > 0
        && !is_missed
    {
        let (client_revision, since) = (open.unanswered.client_revision, at.now);
        let remote = address(state, &open.unanswered).into();
        state.burst_answers.note(BurstAnswer {
            user,
            client,
            client_revision,
            finding,
            since,
            remote,
        });
    }
}

/// Decides each follower of a challenge that has ended with `finding`.
pub(super) fn decide_followers(
    state: &mut State,
    at: Moment,
    open: &OpenChallenge,
    finding: Finding,
) {
    for follower in open.followers.iter() {
        share(state, at, follower, finding);
    }
}

/// Decides a bind by the finding about another one. The first factor is the bind's own.
fn share(state: &mut State, at: Moment, bind: &Follower, shared: Finding) -> Applied {
    let finding = match shared {
        Finding::Proven { second, pin, .. } => Finding::Proven { first: bind.first, second, pin },
        Finding::Failed(_) | Finding::Renewed { .. } => shared,
    };
    conclude_shared(state, at, &LoginClaim { finding, ..bind.unanswered.clone() })
}

/// What the binds of a burst must have in common. One client may stand for many applications' hosts.
fn address<'a>(state: &State, bind: &'a LoginClaim) -> &'a str {
    if state.rules().ties_bursts_to_addresses { &bind.remote } else { "" }
}

fn follower(bind: &StartChallenge) -> Follower {
    Follower { unanswered: bind.unanswered.clone(), first: bind.first }
}

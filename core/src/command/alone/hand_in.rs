//! Brings what a deputy has decided alone into the state and the history.

use std::sync::Arc;

use crate::alone::{DecidedAlone, JournalEntry, JournalItem};
use crate::command::login::alone::objection;
use crate::command::login::challenge::block_for_fraud;
use crate::command::login::verdict::store;
use crate::command::login::wrong_guess::count_guess;
use crate::command::{Apply, FirstProof, Moment, Refusal};
use crate::gateway::GatewaySession;
use crate::login::attempt::{Attempt, Verdict};
use crate::mutant::Mutant;
use crate::node::NodeId;
use crate::state::State;
use crate::user::device::Kind;

/// A part of a deputy's journal, in its order. Entries that the state has already do nothing.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct HandIn {
    /// The deputy.
    pub deputy: NodeId,
    /// The entries.
    pub entries: Vec<JournalEntry>,
}

impl Apply for HandIn {
    fn apply(&self, state: &mut State, at: Moment) -> Result<(), Refusal> {
        let mut lease = state.leases.of(self.deputy).ok_or(Refusal::LeaseChanged)?.clone();
        let site = state.nodes.get(self.deputy).and_then(|node| node.site.clone());
        let site = site.unwrap_or_default();
        for JournalEntry { place, item } in &self.entries {
            if *place <= lease.handed_in && !Mutant::HandInTwice.is_active() {
                continue;
            }
            lease.handed_in = lease.handed_in.max(*place);
            apply_effect(state, at, item);
            if let JournalItem::GatewaySession(session) = item {
                open_session(state, at, session);
            }
            if let JournalItem::Login { attempt, first } = item {
                lease.last_hand_in = Some(at.now);
                if record(state, at, &site, attempt, *first) {
                    lease.last_objection = Some(at.now);
                }
            }
        }
        state.leases.by_deputy.insert(self.deputy, Arc::new(lease));
        Ok(())
    }
}

/// Takes over a session at a gateway. If its user has lost access during the cut, it is disconnected now.
fn open_session(state: &mut State, at: Moment, session: &GatewaySession) {
    if state.disconnect_rule(session.client()).is_some() {
        let rules = state.rules();
        state.gateways.sessions.open(session.clone(), at.now, rules);
        state.judge_grants_later(session.key.user);
    }
}

/// Records a login. Returns whether the cluster would have refused it.
fn record(
    state: &mut State,
    at: Moment,
    site: &Arc<str>,
    decided: &Attempt,
    first: Option<FirstProof>,
) -> bool {
    let objection = objection(state, decided, first);
    let alone = DecidedAlone { site: site.clone(), time: decided.time, objection };
    let mut attempt =
        Attempt { time: at.now, has_reply: false, alone: Some(Arc::new(alone)), ..decided.clone() };
    if let (Some(user), Verdict::Accepted(_)) = (attempt.user, attempt.verdict) {
        state.note_activity(user, None, at.now);
    }
    if attempt.user.is_some_and(|user| state.is_erased(user)) {
        // The deputy did not know of the erasure yet, so this entry has brought the name back into the log.
        state.note_erasure();
    }
    state.anonymise_if_erased(&mut attempt);
    store(state, attempt);
    objection.is_some()
}

impl State {
    /// Takes the people who were erased meanwhile out of `entries`, so that the log does not get their
    /// names again.
    pub fn leave_out_erased(&self, entries: &mut [JournalEntry]) {
        for entry in entries {
            if let JournalItem::Login { attempt, .. } = &mut entry.item {
                self.anonymise_if_erased(attempt);
            }
        }
    }

    fn anonymise_if_erased(&self, attempt: &mut Attempt) {
        if attempt.user.is_some_and(|user| self.history.erased.contains_key(&user)) {
            attempt.user = None;
            attempt.forget_name_and_place();
        }
    }
}

/// Applies what `item` means for later logins. It can only take rights away.
pub(crate) fn apply_effect(state: &mut State, at: Moment, item: &JournalItem) {
    state.deleted.take_in(item);
    match *item {
        JournalItem::Step { token, step } => state.take_in_step(token, step, at.now),
        JournalItem::Signature { passkey, counter } => {
            if let Some(Kind::Passkey(passkey)) = state.device_mut(passkey).map(|it| &mut it.kind) {
                passkey.counter = passkey.counter.max(counter);
            }
        }
        // It counts as of now: at its own time, it could end a later lock.
        JournalItem::Failure { user, guess, time } => {
            let limits = state.settings.passcode_limits();
            if at.now.ms_since(time) < limits.reset_ms.max(limits.lock_ms) {
                count_guess(state, at, user, guess);
            }
        }
        JournalItem::Guess { user, cost } => state.charge_guess(at.index, user, cost),
        JournalItem::BlindGuess { user, cost } => state.charge_blind_guess(user, cost),
        JournalItem::Fraud(user) => block_for_fraud(state, at, user, None),
        JournalItem::Login { .. }
        | JournalItem::Success { .. }
        | JournalItem::GatewaySession(_) => {}
    }
}

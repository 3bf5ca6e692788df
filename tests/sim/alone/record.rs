//! The record of attempts after a cut.
//!
//! * It has each login that a node has answered, with that verdict. Only a deputy that has lost its
//!   journal may leave some out.
//! * It has no login twice, and no two accepts of one passcode, even if no client has heard of them.
//! * A login is marked with the site if a deputy has decided it alone, and only then.

use std::collections::BTreeMap;

use watchword_core::State;
use watchword_core::login::attempt::{Attempt, Reason, Verdict};
use watchword_radius::packet::Code;

use super::office::Try;
use super::plan::{DEPUTY, Plan};
use crate::history::{History, PasscodeEntry};

/// What became of the tries.
#[derive(Default)]
pub(super) struct Tally {
    /// Accepts that the client has got from the cluster.
    pub(super) by_cluster: u64,
    /// Those that it has got from a deputy that was alone.
    pub(super) alone: u64,
    /// How many of these were for an approval.
    pub(super) approved_alone: u64,
    /// Attempts in the record that are marked, refusals included.
    pub(super) handed_in: u64,
}

/// Checks the record in `state`. The deputy has lost the journal of the first `lost_before` tries.
pub(super) fn check(
    plan: &Plan,
    state: &State,
    history: &History,
    tries: &[Try],
    lost_before: usize,
) -> Result<Tally, String> {
    let recorded = by_login(state, history, tries)?;
    let mut tally = Tally::default();
    for (number, tried) in tries.iter().enumerate() {
        let attempt = recorded.get(&number).copied();
        let may_be_lost = tried.host == DEPUTY && number < lost_before;
        let checked = match (attempt, tried.reply) {
            (Some(attempt), _) => check_attempt(plan, tried, attempt),
            (None, Some(Code::AccessAccept | Code::AccessReject)) if !may_be_lost => {
                Err("it is missing".to_owned())
            }
            (None, _) => Ok(()),
        };
        let Try { host, reply, was_alone } = *tried;
        checked.map_err(|what| format!("host {host} answered login {number} {reply:?}; {what}"))?;
        let is_marked = attempt.is_some_and(|attempt| attempt.alone.is_some());
        tally.handed_in += u64::from(is_marked);
        if reply == Some(Code::AccessAccept) {
            let is_alone = was_alone || is_marked;
            let is_approval = history.logins[number].typed == PasscodeEntry::Nothing;
            tally.by_cluster += u64::from(!is_alone);
            tally.alone += u64::from(is_alone);
            tally.approved_alone += u64::from(is_alone && is_approval);
        }
    }
    Ok(tally)
}

/// Returns the attempts by the numbers of their logins.
fn by_login<'a>(
    state: &'a State,
    history: &History,
    tries: &[Try],
) -> Result<BTreeMap<usize, &'a Attempt>, String> {
    let (mut recorded, mut accepted) = (BTreeMap::new(), BTreeMap::new());
    for (_, attempt) in state.attempts().iter_from(0) {
        let number = attempt.remote.parse::<usize>().ok();
        let Some(number) = number.filter(|number| *number < history.logins.len()) else {
            return Err(format!("nobody has sent {attempt:?}"));
        };
        // A node proposes a login again if it does not know the outcome. If the clocks have leapt
        // meanwhile, that counts as a replay, which the record shows besides the login.
        if attempt.verdict == Verdict::Refused(Reason::RequestReplayed) {
            if tries[number].reply == Some(Code::AccessReject) {
                recorded.insert(number, attempt);
            }
            continue;
        }
        if let Some(first) = recorded.insert(number, attempt) {
            return Err(format!("login {number} is there twice: {first:?} and {attempt:?}"));
        }
        let login = &history.logins[number];
        if let (Verdict::Accepted(_), PasscodeEntry::Right(step)) = (attempt.verdict, login.typed)
            && let Some(first) = accepted.insert((login.person, step), number)
        {
            return Err(format!(
                "logins {first} and {number} are both accepted by passcode {step}"
            ));
        }
    }
    Ok(recorded)
}

fn check_attempt(plan: &Plan, tried: &Try, attempt: &Attempt) -> Result<(), String> {
    let is_accepted = matches!(attempt.verdict, Verdict::Accepted(_));
    let fits_reply = tried.reply.is_none_or(|code| (code == Code::AccessAccept) == is_accepted);
    let fits_side = match &attempt.alone {
        Some(alone) => plan.deputies.contains(&tried.host) && &*alone.site == plan.site(tried.host),
        None => !tried.was_alone,
    };
    match (fits_reply, fits_side) {
        (true, true) => Ok(()),
        (false, _) => Err(format!("the record has another verdict: {attempt:?}")),
        (_, false) => Err(format!("the record names another side: {attempt:?}")),
    }
}

//! Keeps a directory's reply for the client.

use crate::command::{Apply, Moment, Refusal};
use crate::limits::{CHALLENGE_MS_MAX, HELD_REPLY_BYTES_MAX};
use crate::login::challenge::held_reply::HeldReply;
use crate::state::State;

/// Holds a directory's reply until the challenge is answered.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct HoldReply(pub HeldReply);

impl Apply for HoldReply {
    fn apply(&self, state: &mut State, at: Moment) -> Result<(), Refusal> {
        let Self(reply) = self;
        let lives = reply.expires.ms_since(at.now);
        // The node that has set the time may have a clock that is ahead.
        if reply.sealed.len() > HELD_REPLY_BYTES_MAX || lives > 2 * CHALLENGE_MS_MAX {
            return Err(Refusal::ReplyMalformed);
        }
        state.held_replies.hold(reply.clone(), at.now);
        Ok(())
    }
}

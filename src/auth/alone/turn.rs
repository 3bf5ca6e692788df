//! Gets the deputy's note for a right passcode, or asks the user for the next one.

use smol_str::format_smolstr;
use watchword_base::clock;
use watchword_core::alone::Turn;
use watchword_core::command::{Finding, Proof};
use watchword_core::id::DeviceId;
use watchword_core::login::attempt::Reason;
use watchword_core::mutant::Mutant;
use watchword_core::settings::Settings;
use watchword_core::state::State;

use super::notes::NoteAnswer;
use crate::examine::Examination;
use crate::reply::challenge::{Expected, PendingLogin, PromptKind, new_challenge};
use crate::reply::prompt::{passcode_prompt, prompt};
use crate::{Deputy, Error, Request};

impl Deputy {
    /// Returns `examination` with the note that its passcode needs, if any. If the passcode is not this
    /// side's, it returns what to do instead.
    pub(crate) async fn take_turn(
        &self,
        request: &Request,
        examination: Examination,
    ) -> Result<(Examination, Option<u64>), Error> {
        let Examination::Conclude {
            finding: Finding::Proven { second: Proof::Passcode { device, moving_factor }, .. },
            ..
        } = examination
        else {
            return Ok((examination, None));
        };
        let turn =
            self.decider.look(|state| match state.turn(device, moving_factor, clock::now()) {
                // `apply` refuses a used step, or knows that it is the same login again.
                turn if turn == Turn::Ours || state.is_used_up(device, moving_factor) => Turn::Ours,
                turn => turn,
            });
        let reason = match turn {
            Turn::Ours => return Ok((examination, None)),
            Turn::NotOurs if self.decider.look(|state| self.lacks_token(state, device)) => {
                Reason::NeedsCluster
            }
            Turn::NotOurs => Reason::NotItsTurn,
            Turn::NeedsNote { .. } if Mutant::SkipNote.is_active() => {
                return Ok((examination, None));
            }
            Turn::NeedsNote { deputy, note } => {
                // In a box, so that other logins do not carry its size.
                match Box::pin(self.ask_for_note(deputy, device, moving_factor)).await {
                    NoteAnswer::Noted(given) if given == note => {
                        return Ok((examination, Some(note)));
                    }
                    NoteAnswer::Used => Reason::PasscodeUsed,
                    NoteAnswer::Noted(_) | NoteAnswer::Unavailable => Reason::NotItsTurn,
                }
            }
        };
        request.trace_step(format_args!("second factor: {reason}"));
        let may_ask = reason == Reason::NotItsTurn
            && request.takes_challenge()
            // Pages explain a refusal in their own words, and let the user try again.
            && !request.allows_retry
            && self.decider.look(|state| {
                // The lead of a token counts from the time at which it shows the next passcode.
                let next = state.turn(device, moving_factor.saturating_add(1), clock::now().plus_ms(60_000));
                next == Turn::Ours && !state.is_at_pages(request.asker)
            });
        Ok((self.in_place_of(request, examination, reason, may_ask)?, None))
    }

    /// Whether `state` is a fork whose deputy has no step of `token` at all.
    fn lacks_token(&self, state: &State, token: DeviceId) -> bool {
        state.is_fork() && state.leases().deputy_of(token) != Some(self.decider.node())
    }

    /// A question for the next passcode if `may_ask`, or else a refusal.
    fn in_place_of(
        &self,
        request: &Request,
        proven: Examination,
        reason: Reason,
        may_ask: bool,
    ) -> Result<Examination, Error> {
        let Examination::Conclude {
            user: Some(user),
            challenge,
            finding: Finding::Proven { first, .. },
            reply_attributes,
        } = proven
        else {
            return Err(Error::UnexpectedResult);
        };
        if !may_ask {
            let (user, finding) = (Some(user), Finding::Failed(reason));
            return Ok(Examination::Conclude { user, challenge, finding, reply_attributes: None });
        }
        self.decider.look(|state| {
            // An answered challenge keeps its expiry: the password was not shown again.
            let challenge = match challenge {
                Some(challenge) => challenge,
                None => {
                    let expires = clock::now().plus_ms(state.settings().challenge_seconds() * 1000);
                    new_challenge(expires).map_err(Error::Challenge)?
                }
            };
            let expected = Expected::Factor { first, prompted: PromptKind::NextPasscode };
            let login = PendingLogin::new(state.decider_id(), user, challenge, expected);
            let (asker, user) = (request.asker, state.user(user).map(|user| &**user));
            let wait = prompt(state, asker, user, Settings::prompt_next_passcode, &[]);
            let prompt = format_smolstr!("{wait}{}", passcode_prompt(state, asker, user));
            Ok(Examination::Challenge { login, prompt, reply_attributes })
        })
    }
}

//! The node's part of [charging an identical input once](watchword_core::login::lockout::denied_input).

use watchword_core::command::Typed;
use watchword_core::login::attempt::Reason;
use watchword_core::login::lockout::denied_input::InputMark;
use watchword_keys::Keyring;

use crate::Error;
use crate::request::login_context::LoginContext;

impl LoginContext<'_> {
    /// Why `typed` was denied before, if it was. Then it must not be compared with anything that can be
    /// guessed: a repeat is free, so it must have no chance.
    pub(crate) fn earlier_denial(
        &self,
        keys: &Keyring,
        typed: &[u8],
    ) -> Result<Option<Reason>, Error> {
        let Some(denied) = &self.denied_inputs else { return Ok(None) };
        let mark = self.input_mark(keys, typed)?;
        Ok(denied.iter().find(|input| Some(input.mark) == mark).map(|input| input.reason))
    }

    /// Tells `apply` which input is denied, and whether it was compared.
    pub(crate) fn note_denied_input(&self, keys: &Keyring, typed: &[u8]) -> Result<(), Error> {
        let Some(mark) = self.input_mark(keys, typed)? else { return Ok(()) };
        let is_guess = self.request.observed().typed != Typed::NoGuess;
        self.note_typed(if self.earlier_denial(keys, typed)?.is_some() {
            Typed::Repeat(mark)
        } else if is_guess {
            Typed::Guess(mark)
        } else {
            Typed::Mistake(mark)
        });
        Ok(())
    }

    /// `None`: the input is compared and charged, however often it comes.
    fn input_mark(&self, keys: &Keyring, typed: &[u8]) -> Result<Option<InputMark>, Error> {
        if !self.marks_inputs || typed.is_empty() {
            return Ok(None);
        }
        // Otherwise digits that were once typed at a prompt would be split off a password that ends in them.
        let is_alone = typed.len() == self.request.credential.typed().len();
        let mut scope = vec![u8::from(is_alone)];
        // It may be right for a method that this application does not allow, and was not compared with.
        for id in self.user.devices.iter() {
            if self.devices.iter().all(|(allowed, _)| allowed != id) {
                scope.extend(id.0);
            }
        }
        let digest = keys.short_digest("denied input", &[&self.id.0, &scope, typed]);
        let mark = digest.map_err(Error::Challenge)?.first_chunk().copied();
        // The retry of an accepted sign-in must be compared, even if another copy was denied as used.
        let mut denied = self.denied_inputs.iter().flat_map(|all| all.iter());
        let may_be_retry = self.previous_proof.is_some()
            && denied.any(|input| Some(input.mark) == mark && input.reason == Reason::PasscodeUsed);
        Ok(if may_be_retry { None } else { mark })
    }
}

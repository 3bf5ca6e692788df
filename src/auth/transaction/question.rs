//! What a plug-in shows its user, and the transaction in which the answer comes back.

use smol_str::SmolStr;
use watchword_base::clock;
use watchword_core::id::RequestId;
use watchword_core::login::challenge::ChallengeRef;
use watchword_core::login::challenge::open_challenge::{ChallengeMethod, OpenChallenge};
use watchword_core::settings::Settings;
use watchword_core::state::State;

use super::id::{OutOfBand, Transaction};
use super::{Check, CheckOutcome, TransactionStep};
use crate::reply::challenge::{ChallengeToken, Expected, PendingLogin, PromptKind};
use crate::reply::prompt::{PromptText, prompt, text_prompt};
use crate::{Error, Transactions};

impl Transactions {
    /// Passes on a challenge with which `authenticate` has answered `request`.
    pub(super) fn pass_on_challenge(
        &self,
        check: &Check,
        request: RequestId,
        token: &[u8],
        message: SmolStr,
    ) -> Result<CheckOutcome, Error> {
        let token = ChallengeToken::open(&self.keys, check.client, token);
        let token = token.ok_or(Error::UnexpectedResult)?;
        let mut transaction =
            Transaction { token, name: self.name_digest_of(check)?, out_of_band: None };
        let mut step = TransactionStep::Passcode;
        if let Some(login) = transaction.login()
            && let Expected::Factor { prompted, .. } = login.expected
            && prompted != PromptKind::Passcode
        {
            let is_text = prompted == PromptKind::Text;
            step = if is_text { TransactionStep::Text } else { TransactionStep::Approval };
            transaction.out_of_band = Some(self.out_of_band_part(request, login.challenge));
        }
        self.ask_in(check, &transaction, step, message)
    }

    /// Tells the user of a question that has no challenge of its own, such as a call.
    pub(super) fn announce(
        &self,
        check: &Check,
        open: &OpenChallenge,
    ) -> Result<CheckOutcome, Error> {
        let (login, message) =
            self.decider.look(|state| (login_of(state, open), prompt_for(state, open)));
        let login = login.ok_or(Error::UnexpectedResult)?;
        let transaction = Transaction {
            token: ChallengeToken::Pending(login),
            name: self.name_digest_of(check)?,
            out_of_band: Some(self.out_of_band_part(open.unanswered.request, login.challenge)),
        };
        self.ask_in(check, &transaction, TransactionStep::Approval, message)
    }

    /// The digest of the name that the plug-in has sent.
    pub(super) fn name_digest_of(&self, check: &Check) -> Result<[u8; 16], Error> {
        let digest = self.keys.short_digest("transaction", &[check.username.as_bytes()]);
        digest.map_err(Error::Challenge)
    }

    fn out_of_band_part(&self, request: RequestId, challenge: ChallengeRef) -> OutOfBand {
        let seconds = self.decider.look(|state| state.settings().challenge_seconds());
        OutOfBand { request, until: challenge.expires.max(clock::now().plus_ms(seconds * 1000)) }
    }

    fn ask_in(
        &self,
        check: &Check,
        transaction: &Transaction,
        step: TransactionStep,
        message: SmolStr,
    ) -> Result<CheckOutcome, Error> {
        let transaction = transaction.seal(&self.keys, check.client).map_err(Error::Challenge)?;
        Ok(CheckOutcome::Challenge { transaction, step, message })
    }
}

/// The login that answers `open` as it is now. The way of asking, and so its expiry, may have changed
/// since the plug-in got its transaction.
pub(super) fn login_of(state: &State, open: &OpenChallenge) -> Option<PendingLogin> {
    let prompted = match open.asked {
        ChallengeMethod::Text { .. } => PromptKind::Text,
        // An empty answer collects the approval.
        ChallengeMethod::App { .. }
        | ChallengeMethod::Call { .. }
        | ChallengeMethod::Reply { .. } => PromptKind::Number,
    };
    let challenge = ChallengeRef { id: open.id, expires: open.expires };
    let expected = Expected::Factor { first: open.first, prompted };
    Some(PendingLogin::new(state.decider_id(), open.unanswered.user?, challenge, expected))
}

/// What the user must do about `open` now.
pub(super) fn prompt_for(state: &State, open: &OpenChallenge) -> SmolStr {
    let asker = open.unanswered.asker;
    let user = open.unanswered.user.and_then(|user| state.user(user)).map(|user| &**user);
    let say = |text: PromptText, values: &[(&str, &str)]| prompt(state, asker, user, text, values);
    match open.asked {
        ChallengeMethod::App { number: Some(number) } => {
            say(Settings::prompt_app, &[("{number}", &*number.to_string())])
        }
        ChallengeMethod::App { number: None } => say(Settings::prompt_approve, &[]),
        ChallengeMethod::Call { .. } => say(Settings::prompt_call, &[]),
        ChallengeMethod::Reply { .. } => say(Settings::prompt_reply, &[]),
        ChallengeMethod::Text { phone, .. } => text_prompt(state, asker, user, phone),
    }
}

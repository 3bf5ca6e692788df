//! Logins that are approved in an app: what apps may ask and answer.
//!
//! The phone makes the app's key. The app signs its user's answers, so every node can check an
//! answer and none can forge one.

use std::sync::Arc;
use std::time::Duration;

use aws_lc_rs::signature::{ECDSA_P256_SHA256_FIXED, UnparsedPublicKey};
use data_encoding::BASE32_NOPAD;
use serde::{Deserialize, Serialize};
use smol_str::SmolStr;
use watchword_base::random::RandomError;
use watchword_base::{clock, compiled_here};
use watchword_cluster::{ProposeError, ReadError};
use watchword_core::command::{ActivateApp, ChallengeReport, Decision, RemoveApp};
use watchword_core::factor::digits;
use watchword_core::id::{ChallengeId, DeviceId, UserId};
use watchword_core::login::attempt::Verdict;
use watchword_core::login::challenge::open_challenge::{Approval, ChallengeMethod, OpenChallenge};
use watchword_core::provider::{Medium, ProviderEntry};
use watchword_core::state::State;
use watchword_core::time::Timestamp;
use watchword_core::user::activation::CodeDigest;
use watchword_core::user::device::{Kind, PublicKey};
use watchword_core::{Applied, Command, Refusal};
use watchword_delivery::{ProviderError, Subscription};
use watchword_keys::{KeyError, Keyring};
use zeroize::Zeroizing;

use crate::factor::passcode::TypedPin;
use crate::out_of_band::app_question::{ApprovalRequest, may_answer, needs_pin, questions};
use crate::out_of_band::challenge_result::awaits_renewal;
use crate::{Error, Prompts};

/// Where nodes serve the app for phones.
pub const APP_PAGE: &str = "/MultiFactorAuthMobile/";
/// Longest address at which an app is woken, in bytes.
const ENDPOINT_BYTES_MAX: usize = 700;
/// How far an app's clock may be off when it asks, in milliseconds.
const ASKED_AGO_MS_MAX: u64 = 120_000;
/// Random bytes of an activation code: 16 letters and digits.
const CODE_BYTES: usize = 10;

/// Why a request of an app, or of a provider, fails.
#[derive(Debug, thiserror::Error)]
pub enum AppError {
    /// There is no such app, or it has not signed the request.
    #[error("the app is not registered or was revoked")]
    Unknown,
    /// The time in the request is too far from this node's.
    #[error("the phone's clock is out of sync; set the date and time automatically")]
    Clock,
    /// The number is not the one that the login shows. The login is over.
    #[error("the number does not match; sign in again")]
    Number,
    /// Too many activation codes like this one were wrong.
    #[error("too many attempts; try again later")]
    TooManyCodes,
    /// The code is right, but only the portal takes it.
    #[error("this code works only in the portal; enter it on the portal's invitation page")]
    PasswordNeeded,
    /// The phone has done the same too often.
    #[error("too many requests from this phone; try again in a minute")]
    RateLimited,
    /// The PIN is wrong or missing.
    #[error("incorrect PIN")]
    Pin,
    /// The app has no push subscription, or its push service has ended it.
    #[error("the app has no push subscription; register a new one")]
    NotSubscribed,
    /// The push service has not taken a test push.
    #[error("the push service rejected the notification")]
    NotPushed,
    /// The PIN cannot be compared, or the answer by text cannot be processed.
    #[error("cannot verify the response")]
    Internal(#[source] Box<Error>),
    /// The request makes no sense.
    #[error("{0}")]
    Malformed(&'static str),
    /// `apply` refuses the command.
    #[error("{0}")]
    Refused(Refusal),
    /// The log does not take it.
    #[error("cannot save the change")]
    Propose(#[from] ProposeError),
    /// No fresh state can be read.
    #[error("cannot read current data from the cluster")]
    Read(#[from] ReadError),
    /// No keyed digest can be made.
    #[error(transparent)]
    Digest(#[from] KeyError),
    /// Pushes cannot be signed.
    #[error("cannot sign push notifications")]
    Push(#[from] ProviderError),
    /// No random numbers can be drawn.
    #[error(transparent)]
    Random(#[from] RandomError),
    /// The log has answered with something else: an internal contradiction.
    #[error("the cluster returned an unexpected result")]
    UnexpectedResult,
}

/// An app that was enrolled.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct EnrolledApp {
    /// The id with which the app identifies itself.
    pub device: DeviceId,
    /// The name of its user.
    pub username: SmolStr,
    /// The issuer from the settings, which users know from their apps.
    pub issuer: Arc<str>,
    /// Whether its user is only trying it. It counts once it has approved the trial.
    pub is_on_trial: bool,
    /// Whether the nodes know where to send its pushes.
    pub has_push: bool,
    /// The two letters of the language that its user has chosen.
    pub language: Option<String>,
}

/// A user's answer in an app.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum AppAnswer {
    /// Let me in.
    Approve,
    /// Not now.
    Decline,
    /// That is not me.
    Fraud,
}

impl AppAnswer {
    /// The word that is signed.
    pub fn name(self) -> &'static str {
        match self {
            Self::Approve => "approve",
            Self::Decline => "decline",
            Self::Fraud => "fraud",
        }
    }
}

/// What an app signs when it asks at `time` for logins, or for the name of its user.
pub fn question_text(device: DeviceId, time: Timestamp) -> String {
    format!("watchword app 1\nask\n{device}\n{}", time.0)
}

/// What an app signs when it says at `time` how it wants to be woken.
pub fn subscription_text(device: DeviceId, time: Timestamp, subscription: &Subscription) -> String {
    let Subscription { endpoint, keys } = subscription;
    let (p256dh, auth) = keys.as_ref().map_or(("", ""), |keys| (&*keys.p256dh, &*keys.auth));
    format!("watchword app 1\nwake\n{device}\n{}\n{endpoint}\n{p256dh}\n{auth}", time.0)
}

/// What an app signs when it asks at `time` for a test push.
pub fn test_push_text(device: DeviceId, time: Timestamp) -> String {
    format!("watchword app 1\ntest\n{device}\n{}", time.0)
}

/// What an app signs when its user removes the account from the phone at `time`.
pub fn removal_text(device: DeviceId, time: Timestamp, even_if_last: bool) -> String {
    format!("watchword app 1\nremove\n{device}\n{}\n{even_if_last}", time.0)
}

/// What an app signs when its user answers. The text contains the challenge's expiry, so the answer
/// fits no other challenge. It also contains what the program has said (`shown`), if that is
/// anything. So nobody has shown the user another amount.
pub fn answer_text(
    device: DeviceId,
    question: (ChallengeId, Timestamp),
    word: AppAnswer,
    number: Option<u8>,
    shown: &str,
) -> String {
    let (challenge, expires) = question;
    let number = number.map_or_else(|| "-".to_owned(), |number| number.to_string());
    let word = word.name();
    let answer =
        format!("watchword app 1\nanswer\n{device}\n{challenge}\n{}\n{word}\n{number}", expires.0);
    if shown.is_empty() { answer } else { format!("{answer}\n{shown}") }
}

/// The activation code made of these random bytes, in groups that are easy to copy, and its
/// digest.
pub fn new_activation(
    keys: &Keyring,
    drawn: &[u8; CODE_BYTES],
) -> Result<(String, CodeDigest), KeyError> {
    let code = BASE32_NOPAD.encode(drawn);
    let digest = code_digest(keys, &code)?;
    Ok((in_groups(&code), digest))
}

/// Splits a code of 16 letters into groups that are easy to copy.
pub fn in_groups(code: &str) -> String {
    let groups: Vec<_> = (0..4).filter_map(|group| code.get(4 * group..4 * group + 4)).collect();
    groups.join("-")
}

/// The digest of a code. Hyphens, spaces and lower case make no difference. Base32 has no 0, 1
/// and 8, so these stand for the letters that look like them.
///
/// # Errors
/// As [`Keyring::digest`].
pub fn code_digest(keys: &Keyring, code: &str) -> Result<CodeDigest, KeyError> {
    let letters = code.chars().filter(char::is_ascii_alphanumeric);
    let meant = |typed: char| match typed {
        '0' => 'O',
        '1' => 'I',
        '8' => 'B',
        letter => letter.to_ascii_uppercase(),
    };
    let code: String = letters.map(meant).collect();
    keys.digest("activation code", &[code.as_bytes()])
}

impl Prompts {
    /// Enrols an app with its user's activation code.
    ///
    /// # Errors
    /// When the code is wrong, used or expired, or the key is malformed.
    #[compiled_here]
    pub async fn activate_app(
        &self,
        code: &str,
        public_key: &[u8],
        label: &str,
    ) -> Result<EnrolledApp, AppError> {
        let public_key = PublicKey::new(public_key).ok_or(AppError::Malformed(
            "the public key must be an uncompressed P-256 point (65 bytes)",
        ))?;
        let digest = code_digest(&self.keys, code)?;
        // An app that gets no answer asks again. It has the same id then, because the id depends
        // only on code and key.
        let parts = [&digest[..], public_key.as_bytes()];
        let device = DeviceId(self.keys.short_digest("app", &parts)?);
        // A wrong code costs no log entry. It does not delay others either: all who wait for a
        // fresh state share one answer.
        let known = self.decider.find(|state| {
            let is_enrolled = state.app(device).is_some();
            let now = clock::now();
            let is_invited = state.activations().get(&digest, now).is_some()
                || state.enrols_app(&digest, now).is_some();
            (is_enrolled || is_invited).then_some(is_enrolled)
        });
        let Some(is_enrolled) = known.await? else {
            return Err(match self.write_limits.is_code_rate_limited(code) {
                true => AppError::TooManyCodes,
                false => AppError::Refused(Refusal::ActivationUnknown),
            });
        };
        let needs_password = |state: &State| {
            let now = clock::now();
            let Some(invitation) = state.activations().get(&digest, now) else { return false };
            // A guest who used the code up here could never choose a password.
            let is_guest =
                state.has_guest_code(invitation.user) && state.awaits_password(invitation.user);
            is_guest || state.is_portal_only(invitation, now)
        };
        if !is_enrolled && self.decider.look(needs_password) {
            return Err(AppError::PasswordNeeded);
        }
        let label = label.trim().into();
        let new = ActivateApp { digest, device, label, public_key };
        let applied = match is_enrolled {
            true => Applied::Done,
            false => self.propose_unless_refused(Command::ActivateApp(new)).await?,
        };
        match applied {
            Applied::Done => {}
            Applied::Refused(refusal) => return Err(AppError::Refused(refusal)),
            _ => return Err(AppError::UnexpectedResult),
        }
        self.enrolled_app(device)
    }

    /// The present name of an app's user.
    ///
    /// # Errors
    /// When the app is unknown or has not signed this.
    #[compiled_here]
    pub async fn app_account(
        &self,
        device: DeviceId,
        time: Timestamp,
        signature: &[u8],
    ) -> Result<EnrolledApp, AppError> {
        check_time(time)?;
        self.verify_app_signature(device, signature, &question_text(device, time)).await?;
        self.enrolled_app(device)
    }

    /// Removes an app whose user takes the account off the phone.
    ///
    /// # Errors
    /// When the app is unknown or has not signed this, or its user needs it: see [`RemoveApp`].
    #[compiled_here]
    pub async fn remove_app(
        &self,
        device: DeviceId,
        time: Timestamp,
        even_if_last: bool,
        signature: &[u8],
    ) -> Result<(), AppError> {
        check_time(time)?;
        let text = removal_text(device, time, even_if_last);
        self.verify_app_signature(device, signature, &text).await?;
        match self.propose_unless_refused(RemoveApp { device, even_if_last }.into()).await? {
            // A copy of the request may have been quicker.
            Applied::Done | Applied::Refused(Refusal::DeviceUnknown) => Ok(()),
            Applied::Refused(refusal) => Err(AppError::Refused(refusal)),
            _ => Err(AppError::UnexpectedResult),
        }
    }

    fn enrolled_app(&self, device: DeviceId) -> Result<EnrolledApp, AppError> {
        let enrolled = self.decider.look(|state| {
            let app = state.app(device)?;
            let user = state.user(app.user?)?;
            Some(EnrolledApp {
                device,
                username: user.name.text(),
                issuer: state.settings().oath_issuer(),
                is_on_trial: state.device(device).is_none(),
                has_push: matches!(app.kind, Kind::App { push: Some(_), .. }),
                language: user.profile.language.map(|language| language.to_string()),
            })
        });
        enrolled.ok_or(AppError::Unknown)
    }

    /// The logins that the user of an app may answer. If there is none, waits up to `timeout` for
    /// one.
    ///
    /// # Errors
    /// When the app is unknown or has not signed this.
    #[compiled_here]
    pub async fn approval_requests(
        self: &Arc<Self>,
        device: DeviceId,
        time: Timestamp,
        signature: &[u8],
        timeout: Duration,
    ) -> Result<Vec<ApprovalRequest>, AppError> {
        check_time(time)?;
        let user =
            self.verify_app_signature(device, signature, &question_text(device, time)).await?;
        if timeout.is_zero() {
            let side = self.alone().unwrap_or_else(|| self.clone());
            return Ok(side.decider.look(|state| questions(state, user, device)));
        }
        let found = self.wait_on_either_side(|side| async move {
            let find = |state: &State| {
                Some(questions(state, user, device)).filter(|questions| !questions.is_empty())
            };
            side.waiting_phones.find(&side.decider, user, find).await
        });
        Ok(tokio::time::timeout(timeout, found).await.unwrap_or_default())
    }

    /// Sets how an app is woken when a login waits for its user.
    ///
    /// # Errors
    /// When the app is unknown or has not signed this, or the subscription cannot be used.
    #[compiled_here]
    pub async fn wake_app(
        &self,
        device: DeviceId,
        time: Timestamp,
        subscription: &Subscription,
        signature: &[u8],
    ) -> Result<(), AppError> {
        check_time(time)?;
        if !subscription.is_well_formed() || subscription.endpoint.len() > ENDPOINT_BYTES_MAX {
            return Err(AppError::Malformed("invalid push subscription"));
        }
        let text = subscription_text(device, time, subscription);
        self.verify_app_signature(device, signature, &text).await?;
        let is_served = |state: &State| {
            let carriers = state.carriers(Medium::Push);
            let reaches =
                |(_, one): &ProviderEntry| subscription.is_reached_by(&one.fields.gateway);
            // An app may be enrolled before there is a provider.
            (carriers.is_empty() || carriers.iter().any(reaches)).then_some(())
        };
        if subscription.keys.is_some() && self.decider.find(is_served).await?.is_none() {
            return Err(AppError::Malformed(
                "this browser's push service is not allowed; contact your administrator",
            ));
        }
        self.subscribe(device, subscription).await
    }

    /// Takes a user's answer in an app. The first answer to a login counts, whichever node receives
    /// it.
    ///
    /// # Errors
    /// When the app has not signed this, the number is wrong, or the login was answered already.
    #[compiled_here]
    pub async fn answer_login(
        self: &Arc<Self>,
        device: DeviceId,
        challenge: ChallengeId,
        word: AppAnswer,
        number: Option<u8>,
        pin: TypedPin,
        signature: &[u8],
    ) -> Result<(), AppError> {
        self.for_challenge(challenge)
            .take_app_answer(device, challenge, word, number, pin, signature)
            .await
    }

    async fn take_app_answer(
        &self,
        device: DeviceId,
        challenge: ChallengeId,
        word: AppAnswer,
        number: Option<u8>,
        pin: TypedPin,
        signature: &[u8],
    ) -> Result<(), AppError> {
        let open = self.decider.find(|state| state.open_challenges().get(challenge).cloned());
        let open = open.await?.ok_or(AppError::Refused(Refusal::ChallengeUnknown))?;
        let shown = open.explanation.clone().unwrap_or_default();
        let question = (challenge, open.expires);
        let text = answer_text(device, question, word, number, &shown);
        let user = self.verify_app_signature(device, signature, &text).await?;
        let is_its = self.decider.look(|state| may_answer(state, &open, device));
        if open.unanswered.user != Some(user) || !is_its {
            return Err(AppError::Refused(Refusal::ChallengeUnknown));
        }
        let shown = match open.asked {
            ChallengeMethod::App { number } => number,
            ChallengeMethod::Call { .. }
            | ChallengeMethod::Text { .. }
            | ChallengeMethod::Reply { .. } => {
                return Err(AppError::Refused(Refusal::ChallengeUnknown));
            }
        };
        if word == AppAnswer::Approve && shown.is_some() && shown != number {
            self.answer_challenge(&open, ChallengeReport::WrongNumber(device)).await?;
            return Err(AppError::Number);
        }
        let answer = match word {
            AppAnswer::Approve => {
                let pin = self.approval_pin(user, device, &open, pin).await?;
                ChallengeReport::Approved(Approval { device, pin })
            }
            AppAnswer::Decline => ChallengeReport::Declined(device),
            AppAnswer::Fraud => ChallengeReport::Fraud(device),
        };
        match self.answer_challenge(&open, answer).await? {
            // The user may be locked, or the password may have changed.
            Applied::Concluded(Decision { verdict: Verdict::Refused(reason), .. })
                if word == AppAnswer::Approve && !awaits_renewal(reason) =>
            {
                Err(AppError::Refused(Refusal::ChallengeUnknown))
            }
            Applied::Done | Applied::Concluded(_) => Ok(()),
            Applied::Refused(refusal) => Err(AppError::Refused(refusal)),
            _ => Err(AppError::UnexpectedResult),
        }
    }

    /// Checks the PIN that came with an approval, and returns its revision. A wrong PIN counts.
    async fn approval_pin(
        &self,
        user: UserId,
        device: DeviceId,
        open: &OpenChallenge,
        typed: TypedPin,
    ) -> Result<Option<u64>, AppError> {
        let pin = self.decider.look(|state| state.user(user)?.pin.as_deref().cloned());
        let Some(pin) = pin.filter(|_| needs_pin(open)) else { return Ok(None) };
        self.write_limits.admit_pin_check(device)?;
        // Keyboards of phones may write other digits than ASCII.
        let typed = typed.and_then(|typed| digits(std::str::from_utf8(&typed).ok()?));
        let typed = typed.map(|typed| Zeroizing::new(typed.into_bytes()));
        let is_right = self.factors.is_pin(user, &pin, typed).await;
        if is_right.map_err(|error| AppError::Internal(Box::new(error)))? {
            return Ok(Some(pin.revision));
        }
        // Once the login is over, a wrong PIN is answered like the right one.
        Err(match self.answer_challenge(open, ChallengeReport::WrongPin(device)).await? {
            Applied::Refused(refusal) => AppError::Refused(refusal),
            Applied::Concluded(_) => AppError::Refused(Refusal::ChallengeUnknown),
            _ => AppError::Pin,
        })
    }

    /// The app's user, if the app has signed `text`.
    pub(crate) async fn verify_app_signature(
        &self,
        device: DeviceId,
        signature: &[u8],
        text: &str,
    ) -> Result<UserId, AppError> {
        let found = self.decider.find(|state| {
            let app = state.app(device)?;
            let Kind::App { public_key, .. } = &app.kind else { return None };
            Some((app.user?, public_key.clone()))
        });
        let (user, key) = found.await?.ok_or(AppError::Unknown)?;
        // A link that comes and goes may have told the replica that the app was revoked.
        let is_revoked = |state: &State| state.app(device).is_none();
        if self.decider.is_fork() && self.decider.replica().look(is_revoked) {
            return Err(AppError::Unknown);
        }
        let key = UnparsedPublicKey::new(&ECDSA_P256_SHA256_FIXED, key.as_bytes());
        let is_signed = key.verify(text.as_bytes(), signature).is_ok();
        if is_signed { Ok(user) } else { Err(AppError::Unknown) }
    }

    /// Proposes an outsider's command, unless `apply` would refuse it. A refused command costs no
    /// entry.
    pub(crate) async fn propose_unless_refused(
        &self,
        command: Command,
    ) -> Result<Applied, AppError> {
        let refusal = || self.decider.state().foresee(clock::now(), command.clone()).err();
        if refusal().is_some() {
            // This node may be behind.
            self.decider.catch_up().await?;
            if let Some(refusal) = refusal() {
                return Ok(Applied::Refused(refusal));
            }
        }
        Ok(self.decider.propose(command).await?)
    }
}

/// Checks that a signed request is recent: nobody may use a recorded one for long.
pub(crate) fn check_time(time: Timestamp) -> Result<(), AppError> {
    let now = clock::now();
    match now.ms_since(time).max(time.ms_since(now)) > ASKED_AGO_MS_MAX {
        true => Err(AppError::Clock),
        false => Ok(()),
    }
}

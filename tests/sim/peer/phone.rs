//! The users' phones. An app asks any node for logins and answers them. A user who is called
//! listens and presses keys.

use std::rc::Rc;
use std::time::Duration;

use anyhow::Context;
use aws_lc_rs::hmac;
use aws_lc_rs::rand::SystemRandom;
use aws_lc_rs::signature::{ECDSA_P256_SHA256_FIXED_SIGNING, EcdsaKeyPair, KeyPair};
use data_encoding::{BASE64, BASE64URL_NOPAD};
use tokio::time::timeout;
use watchword_api::{self as api, InvitationSpec};
use watchword_auth::{
    AppAnswer, AppError, ApprovalRequest, EnrolledApp, ProviderCallback, Subscription,
    SubscriptionKeys, answer_text, app_key_text, question_text, removal_text, subscription_text,
};
use watchword_base::clock;
use watchword_core::id::{ChallengeId, DeviceId};

use crate::environment::distance::patience;
use crate::environment::host::{Handles, Host};
use crate::peer::provider::{APP_URL, APPS, CARRIER, PASSWORD};

/// How long a phone waits for an answer.
const TIMEOUT: Duration = Duration::from_secs(1);

/// The login that a call is about, as in the provider's address: a challenge and a telephone.
pub type Call = (ChallengeId, DeviceId);

/// An enrolled app.
pub struct Phone {
    app: EnrolledApp,
    key: EcdsaKeyPair,
}

/// A user's answer to a login.
#[derive(Clone, Debug)]
pub struct PhoneAnswer {
    /// Whether the user approves.
    pub word: AppAnswer,
    /// The number that the login shows, as the user has typed it.
    pub number: Option<u8>,
    /// The user's PIN.
    pub pin: Option<String>,
}

impl From<AppAnswer> for PhoneAnswer {
    fn from(word: AppAnswer) -> Self {
        Self { word, number: None, pin: None }
    }
}

impl Phone {
    /// Enrols an app of the user `name`.
    ///
    /// # Errors
    /// When the user cannot be invited, or the node refuses the app.
    pub async fn enrol(node: &Handles, name: &str) -> anyhow::Result<Self> {
        let key = EcdsaKeyPair::generate(&ECDSA_P256_SHA256_FIXED_SIGNING).context("no key")?;
        allow_code_alone(node, name).await?;
        let invitation = node
            .admin
            .call(api::InviteUser {
                user: name.to_owned(),
                body: InvitationSpec {
                    seconds: 600,
                    mail: false,
                    replaces: None,
                    choose_password: false,
                },
            })
            .await?;
        let public_key = key.public_key().as_ref();
        let app = node.logins.prompts.activate_app(&invitation.code, public_key, "phone").await?;
        Ok(Self { app, key })
    }

    /// Returns how the provider wakes the app of the user `name`. The push message is encrypted for
    /// the app, but nothing reads it here.
    pub fn subscription(&self, name: &str) -> Subscription {
        let keys = SubscriptionKeys {
            p256dh: BASE64URL_NOPAD.encode(self.key.public_key().as_ref()),
            auth: BASE64URL_NOPAD.encode(&[0; 16]),
        };
        Subscription { endpoint: format!("https://{CARRIER}{APPS}{name}"), keys: Some(keys) }
    }

    /// Asks the node to wake the app in this way when a login waits.
    ///
    /// # Errors
    /// When the node refuses.
    pub async fn subscribe(
        &self,
        node: &Handles,
        subscription: &Subscription,
    ) -> Result<(), AppError> {
        let (device, time) = (self.app.device, clock::now());
        let signature = self.sign(&subscription_text(device, time, subscription));
        node.logins.prompts.wake_app(device, time, subscription, &signature).await
    }

    /// Hands over the key of the passcodes that the app shows.
    ///
    /// # Errors
    /// When the node does not take it.
    pub async fn give_key(&self, node: &Handles, key: &[u8]) -> Result<(), AppError> {
        let (device, time) = (self.app.device, clock::now());
        let signature = self.sign(&app_key_text(device, time, key));
        node.logins.prompts.take_app_key(device, time, key, &signature).await
    }

    /// Asks whose it is by now.
    ///
    /// # Errors
    /// When the node does not know it any more.
    pub async fn account(&self, node: &Handles) -> Result<EnrolledApp, AppError> {
        let (device, time) = (self.app.device, clock::now());
        node.logins
            .prompts
            .app_account(device, time, &self.sign(&question_text(device, time)))
            .await
    }

    /// Takes the account off the phone. `signed` is what the signature says about `even_if_last`.
    ///
    /// # Errors
    /// When the node refuses.
    pub async fn remove(
        &self,
        node: &Handles,
        even_if_last: bool,
        signed: bool,
    ) -> Result<(), AppError> {
        let (device, time) = (self.app.device, clock::now());
        let signature = self.sign(&removal_text(device, time, signed));
        node.logins.prompts.remove_app(device, time, even_if_last, &signature).await
    }

    fn sign(&self, text: &str) -> Vec<u8> {
        let signed = self.key.sign(&SystemRandom::new(), text.as_bytes());
        signed.map(|signature| signature.as_ref().to_vec()).unwrap_or_default()
    }

    /// Returns the logins that wait for this phone, as `host` knows them.
    pub async fn ask(self: Rc<Self>, host: &Host) -> Vec<ApprovalRequest> {
        self.wait(host, Duration::ZERO).await
    }

    /// The same, but if there is none, the node waits so long for one.
    pub async fn wait(self: Rc<Self>, host: &Host, at_most: Duration) -> Vec<ApprovalRequest> {
        let asked = host.run(async move |node| {
            let (device, time) = (self.app.device, clock::now());
            let signature = self.sign(&question_text(device, time));
            node.logins.prompts.approval_requests(device, time, &signature, at_most).await
        });
        timeout(at_most + patience(TIMEOUT), asked)
            .await
            .ok()
            .flatten()
            .and_then(Result::ok)
            .unwrap_or_default()
    }

    /// Answers a login at `host`. `None`: the node does not reply.
    pub async fn answer(
        self: Rc<Self>,
        host: &Host,
        question: ApprovalRequest,
        said: PhoneAnswer,
    ) -> Option<Result<(), AppError>> {
        let answered = host.run(async move |node| {
            let PhoneAnswer { word, number, pin } = said;
            let (device, challenge) = (self.app.device, question.challenge);
            let about = (challenge, question.expires);
            let signature = self.sign(&answer_text(device, about, word, number, &question.text));
            let pin = pin.map(|pin| pin.into_bytes().into());
            let answered =
                node.logins.prompts.answer_login(device, challenge, word, number, pin, &signature);
            answered.await
        });
        timeout(patience(TIMEOUT), answered).await.ok().flatten()
    }
}

/// Returns what the node has the provider say at this `turn` of a call, after the user has pressed
/// `keys`.
pub async fn hear(
    host: &Host,
    (challenge, device): Call,
    turn: String,
    keys: &'static str,
) -> Option<String> {
    let said = host.run(async move |node| {
        let turn = Some(&*turn).filter(|turn| !turn.is_empty());
        let page = format!("/MultiFactorAuthMobile/v1/voice/{challenge}/{device}");
        let path = turn.map_or_else(|| page.clone(), |turn| format!("{page}/{turn}"));
        let fields = [("Digits".to_owned(), keys.to_owned())];
        let signature = signature(&path, &fields);
        let news = ProviderCallback { path: &path, fields: &fields, signature: &signature };
        node.logins.prompts.next_twiml(challenge, device, turn, &news).await
    });
    timeout(patience(TIMEOUT), said).await.ok().flatten()?.ok()
}

/// Reports to `host`, as the provider, how a call ended. `None`: the node does not reply.
pub async fn tell_of_call(
    host: &Host,
    (challenge, device): Call,
    status: &'static str,
) -> Option<Result<(), AppError>> {
    let told = host.run(async move |node| {
        let path = format!("/MultiFactorAuthMobile/v1/voice/{challenge}/{device}/end");
        let fields = [("CallStatus".to_owned(), status.to_owned())];
        let signature = signature(&path, &fields);
        let news = ProviderCallback { path: &path, fields: &fields, signature: &signature };
        node.logins.prompts.end_call(challenge, device, &news).await
    });
    timeout(patience(TIMEOUT), told).await.ok().flatten()
}

/// Returns the turn that the provider must send back with the next keys. `None`: the call ends.
pub fn next_turn(said: &str) -> Option<&str> {
    let (_, page) = said.split_once("action=\"")?;
    page.split('"').next()?.rsplit('/').next()
}

/// Reports to `host`, as the provider, the result of a text, or a text from a user. `None`: the
/// node does not reply.
pub async fn tell_of_text(
    host: &Host,
    fields: Vec<(String, String)>,
) -> Option<Result<(), AppError>> {
    let told = host.run(async move |node| {
        let path = "/MultiFactorAuthMobile/v1/text";
        let signature = signature(path, &fields);
        let news = ProviderCallback { path, fields: &fields, signature: &signature };
        node.logins.prompts.process_sms_callback(&news).await
    });
    timeout(patience(TIMEOUT), told).await.ok().flatten()
}

/// Signs a report as the provider does: over the address and all fields, sorted.
fn signature(path: &str, fields: &[(String, String)]) -> String {
    let mut fields: Vec<_> = fields.iter().collect();
    fields.sort();
    let said: String = fields.iter().map(|(name, value)| format!("{name}{value}")).collect();
    let key = hmac::Key::new(hmac::HMAC_SHA1_FOR_LEGACY_USE_ONLY, PASSWORD.as_bytes());
    BASE64.encode(hmac::sign(&key, format!("{APP_URL}{path}{said}").as_bytes()).as_ref())
}

/// Lets the app take the invitation of the user `name`, so that a test needs no sign-in to the portal.
async fn allow_code_alone(node: &Handles, name: &str) -> anyhow::Result<()> {
    let needs_password = node.logins.look(|state| {
        state.named(name).is_some_and(|(_, user)| state.invites_only_to_portal(user))
    });
    if needs_password {
        let changes = [("invitation.needs_password".to_owned(), Some("0".to_owned()))].into();
        let body = api::SettingsEdit { changes, if_revision: None };
        node.admin.call(api::EditSettings { query: api::DryRun::default(), body }).await?;
    }
    Ok(())
}

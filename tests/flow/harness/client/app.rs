//! The app on a user's phone.

use std::rc::Rc;
use std::time::Duration;

use tokio::time::sleep;
use watchword_auth::{AppAnswer, AppError, ApprovalRequest, Subscription};
use watchword_base::clock;
use watchword_core::factor::{Algorithm, DIGITS_MIN, Generator, totp};
use watchword_sim::peer::phone::{Phone, PhoneAnswer};

use crate::harness::drive::TICK;
use crate::harness::scene::Scene;

/// How often [`App::wait_for`] asks for logins before it fails.
const LOOKS_MAX: usize = 10_000;
/// The key of the passcodes that apps show.
const KEY: [u8; 20] = *b"a key on some phones";
const PERIOD_SECONDS: u32 = 30;

/// An enrolled app, which asks one of the nodes.
pub(crate) struct App {
    scene: Scene,
    phone: Rc<Phone>,
}

impl Scene {
    /// Enrols an app of `user`.
    pub(crate) async fn app(&self, user: &str) -> App {
        let user = user.to_owned();
        let phone = self.run(async move |node| Phone::enrol(&node, &user).await).await;
        App { scene: self.clone(), phone: Rc::new(phone.expect("it is enrolled")) }
    }
}

impl App {
    /// The same app, but it asks another node, counted from zero.
    pub(crate) fn at(&self, node: usize) -> Self {
        Self { scene: self.scene.node(node), phone: self.phone.clone() }
    }

    /// Returns the logins that wait for an answer of its user.
    pub(crate) async fn logins(&self) -> Vec<ApprovalRequest> {
        self.phone.clone().ask(self.scene.host()).await
    }

    /// Asks once, and lets the node wait so long for a login.
    pub(crate) async fn listen(&self, at_most: Duration) -> Vec<ApprovalRequest> {
        self.phone.clone().wait(self.scene.host(), at_most).await
    }

    /// Waits until `count` logins wait for an answer, and returns them.
    pub(crate) async fn wait_for(&self, count: usize) -> Vec<ApprovalRequest> {
        for _ in 0..LOOKS_MAX {
            let logins = self.logins().await;
            if logins.len() == count {
                return logins;
            }
            sleep(TICK).await;
        }
        panic!("there are never {count} logins")
    }

    /// Answers a login.
    pub(crate) async fn answer(
        &self,
        login: ApprovalRequest,
        said: PhoneAnswer,
    ) -> Result<(), AppError> {
        self.try_answer(login, said).await.expect("the node answers")
    }

    /// The same at a node that may stay silent. `None`: it does.
    pub(crate) async fn try_answer(
        &self,
        login: ApprovalRequest,
        said: PhoneAnswer,
    ) -> Option<Result<(), AppError>> {
        self.phone.clone().answer(self.scene.host(), login, said).await
    }

    /// Asks the node to send a push to this address when a login waits.
    pub(crate) async fn wake_at(&self, endpoint: &str) -> Result<(), AppError> {
        let subscription = Subscription { endpoint: endpoint.to_owned(), keys: None };
        let phone = self.phone.clone();
        self.scene.run(async move |node| phone.subscribe(&node, &subscription).await).await
    }

    /// Asks the node to wake it through the provider, as the app of `user`.
    pub(crate) async fn subscribe(&self, user: &str) -> Result<(), AppError> {
        let (phone, subscription) = (self.phone.clone(), self.phone.subscription(user));
        self.scene.run(async move |node| phone.subscribe(&node, &subscription).await).await
    }

    /// Hands over the key of its passcodes.
    pub(crate) async fn give_key(&self) -> Result<(), AppError> {
        let phone = self.phone.clone();
        self.scene.run(async move |node| phone.give_key(&node, &KEY).await).await
    }

    /// Takes the account off the phone. `signed` is what the signature says about `even_if_last`.
    pub(crate) async fn remove(&self, even_if_last: bool, signed: bool) -> Result<(), AppError> {
        let phone = self.phone.clone();
        self.scene.run(async move |node| phone.remove(&node, even_if_last, signed).await).await
    }

    /// The passcode that it shows now, without asking anybody.
    pub(crate) async fn passcode(&self) -> String {
        let now = self.scene.run(async move |_| clock::now()).await;
        let step = totp::step(now, PERIOD_SECONDS);
        Generator::new(&KEY, Algorithm::Sha1, DIGITS_MIN).passcode(step)
    }

    /// The name of its user, as the node tells it.
    pub(crate) async fn username(&self) -> Result<String, AppError> {
        let phone = self.phone.clone();
        let account = self.scene.run(async move |node| phone.account(&node).await).await;
        account.map(|account| account.username.to_string())
    }

    /// Answers the only login that waits. Waits for it if there is none yet.
    pub(crate) async fn say(&self, said: impl Into<PhoneAnswer>) -> Result<(), AppError> {
        let login = self.wait_for(1).await.remove(0);
        self.answer(login, said.into()).await
    }
}

/// An approval with this number, if the login shows one, and with this PIN, unless it is empty.
pub(crate) fn approval(number: Option<u8>, pin: &str) -> PhoneAnswer {
    let pin = Some(pin.to_owned()).filter(|pin| !pin.is_empty());
    PhoneAnswer { word: AppAnswer::Approve, number, pin }
}

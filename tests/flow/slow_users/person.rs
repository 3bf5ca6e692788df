//! A user with one method, who reads the screen and answers at a certain pace.

use std::cell::{Cell, OnceCell};
use std::time::Duration;

use tokio::time::{Instant, sleep, sleep_until};
use watchword_api::{self as api, SignIn};
use watchword_base::clock;
use watchword_core::user::device::Contact;
use watchword_sim::peer::provider::ProviderRequest;

use super::{Front, Method, Pace};
use crate::harness::{App, Outcome as _, ProviderLog, Scene, approval, text};
use crate::portal::passkey::enrol_key;

pub(super) const PASSWORD: &str = "horse";
/// The group for which the applications allow security questions.
pub(super) const ASKED: &str = "asked";
/// How far "just" is from a deadline. Screens show whole seconds.
const MARGIN: Duration = Duration::from_secs(2);
/// How long it takes to notice a prompt.
const GLANCE: Duration = Duration::from_millis(500);

impl Method {
    /// Whether the user answers on the phone, and types nothing.
    pub(super) fn is_on_phone(self) -> bool {
        matches!(self, Self::Push | Self::Call | Self::SmsReply)
    }

    /// The time that the manual promises.
    fn documented_time(self) -> Duration {
        Duration::from_secs(match self {
            Self::Push | Self::SmsReply => 60,
            Self::Call | Self::Token | Self::RecoveryCode | Self::Questions => 120,
            Self::Sms | Self::Passkey => 300,
        })
    }
}

pub(super) struct Person {
    pub(super) at: Scene,
    pub(super) name: String,
    pub(super) serial: usize,
    pub(super) front: Front,
    pub(super) method: Method,
    pace: Pace,
    app: Option<App>,
    /// What the user types as the second factor.
    code: OnceCell<String>,
    /// The number to match, if the screen shows one.
    pub(super) number: Cell<Option<u8>>,
    /// The first deadline that a screen has shown.
    deadline: OnceCell<Instant>,
    /// Whether nothing hurries the user.
    pub(super) has_no_deadline: Cell<bool>,
}

impl Person {
    pub(super) async fn add(
        at: &Scene,
        serial: usize,
        front: Front,
        method: Method,
        pace: Pace,
    ) -> Self {
        let name = format!("{front:?}.{method:?}.{pace:?}@example.org").to_lowercase();
        let user = at.user(&name).with_password(PASSWORD);
        let user = match method {
            Method::Token => user.with_hotp().await,
            Method::Questions => user.in_groups(&[ASKED]).await,
            _ => user.await,
        };
        let (mut app, mut code, phone) = (None, OnceCell::new(), format!("+{}", dialled(serial)));
        match method {
            Method::Push => app = Some(at.app(&name).await),
            Method::Call => at.add_phone(&name, &phone, Contact::Call).await,
            Method::SmsReply => at.add_phone(&name, &phone, Contact::Reply).await,
            Method::Sms => at.add_phone(&name, &phone, Contact::Text).await,
            Method::Token => code = user.passcode(0).into(),
            Method::RecoveryCode => code = at.add_codes(&name, 2).await.remove(0).into(),
            Method::Questions => {
                at.add_questions(&name, &[("Your first pet?", "Rexford")]).await.done();
                code = "Rexford".to_owned().into();
            }
            Method::Passkey => {
                let (username, password) = (name.clone(), text(PASSWORD));
                enrol_key(at, SignIn { username, password, portal: true, ..SignIn::default() })
                    .await;
            }
        }
        if front == Front::Console {
            let body = api::GrantView { role: "auditor".to_owned(), groups: Vec::new() };
            at.perform(api::AddAdministrator { user: name.clone(), body }).await.done();
        }
        let (number, deadline, has_no_deadline) = Default::default();
        Self {
            at: at.clone(),
            name,
            serial,
            front,
            method,
            pace,
            app,
            code,
            number,
            deadline,
            has_no_deadline,
        }
    }

    /// Whether the user has every reason to expect to be signed in.
    pub(super) fn was_in_time(&self) -> bool {
        match self.pace {
            Pace::AtOnce | Pace::After15Seconds | Pace::JustInTime => true,
            Pace::JustTooLate => self.has_no_deadline.get(),
            Pace::Never => false,
        }
    }

    /// A screen shows a countdown. All screens must agree.
    pub(super) fn sees_seconds_left(&self, seconds: u64) {
        let shown = Instant::now() + Duration::from_secs(seconds);
        let first = *self.deadline.get_or_init(|| shown);
        assert!(first.max(shown) - first.min(shown) < MARGIN, "{} sees two deadlines", self.name);
    }

    /// Waits for the moment to answer a prompt that appears now. Returns whether there is one.
    pub(super) async fn gets_ready(&self) -> bool {
        let asked = Instant::now();
        sleep(2 * GLANCE).await;
        let deadline = *self.deadline.get_or_init(|| asked + self.method.documented_time());
        let moment = match self.pace {
            Pace::AtOnce => asked,
            Pace::After15Seconds => asked + Duration::from_secs(15),
            Pace::JustInTime => deadline - MARGIN,
            Pace::JustTooLate | Pace::Never => deadline + MARGIN,
        };
        sleep_until(moment).await;
        self.pace != Pace::Never
    }

    /// The answer to a prompt that appears now.
    pub(super) async fn types(&self) -> Option<&str> {
        self.gets_ready().await.then(|| self.code.get().expect(&self.name).as_str())
    }

    /// What the user types into a password field that no prompt can follow.
    pub(super) async fn types_everything(&self) -> Option<String> {
        if self.method.is_on_phone() {
            return Some(PASSWORD.to_owned());
        }
        self.has_no_deadline.set(true);
        self.types().await.map(|code| format!("{PASSWORD},{code}"))
    }

    /// Reads or answers what arrives on the phone. The phone must tell the truth about the result.
    pub(super) async fn use_phone(&self, carrier: &ProviderLog) {
        sleep(GLANCE).await;
        if let Some(app) = &self.app {
            let login = app.logins().await.pop().expect(&self.name);
            self.sees_seconds_left(login.expires.ms_since(clock::now()) / 1000);
            if self.gets_ready().await {
                let said = app.answer(login, approval(self.number.get(), "")).await;
                assert_eq!(said.is_ok(), self.was_in_time(), "{}: {said:?}", self.name);
            }
            return;
        }
        let own = dialled(self.serial);
        for request in carrier.requests() {
            match request {
                ProviderRequest::Text { number, text } if number == own => {
                    self.read_sms(text).await
                }
                ProviderRequest::Call(number, call) if number == own => {
                    // A call that is over asks for no key.
                    let keys: &[_] = if self.was_in_time() { &["#"] } else { &[] };
                    if self.gets_ready().await {
                        let said = self.at.answer_call(call, keys).await;
                        assert!(!said.contains("<Gather"), "{}: {said}", self.name);
                    }
                }
                _ => {}
            }
        }
    }

    async fn read_sms(&self, code: String) {
        if self.method == Method::Sms {
            self.code.set(code).expect("one SMS");
        } else if self.gets_ready().await {
            let from = format!("+{}", dialled(self.serial));
            self.at.tell_of_text(&[("From", &from), ("Body", &code)]).await;
        }
    }
}

/// The phone number of a user, as the provider gets it.
fn dialled(serial: usize) -> String {
    format!("49171234{serial:04}")
}

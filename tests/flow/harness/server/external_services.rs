//! The services that the nodes ask: a directory, and a provider of texts and calls.

use std::cell::RefCell;
use std::rc::Rc;

use tokio::time::sleep;
use watchword_api::{self as api, DirectoryFields, PhoneSpec};
use watchword_core::user::device::Contact;
use watchword_sim::peer::directory::{self, CORP, ReplyAttributes};
use watchword_sim::peer::phone::{Call, hear, next_turn, tell_of_call, tell_of_text};
use watchword_sim::peer::provider::{
    self, APP_URL, CARRIER, ProviderReply, ProviderRequest, providers,
};

use crate::harness::drive::TICK;
use crate::harness::outcome::Outcome as _;
use crate::harness::scene::Scene;

/// How long the nodes wait for the directory. It is long, so that a test can delay the directory's
/// answer.
const DIRECTORY_TIMEOUT_MS: u64 = 10_000;
/// How often [`ProviderLog::passcode`] looks for a text before it fails.
const LOOKS_MAX: usize = 10_000;

/// The provider, with the requests that it has received, oldest first.
#[derive(Clone, Default)]
pub(crate) struct ProviderLog(Rc<RefCell<Vec<ProviderRequest>>>);

impl Scene {
    /// Adds the directory `corp`. `check` gets a user name, in small letters and with single
    /// blanks, and a password. If it accepts them, it returns the attributes of the directory's
    /// answer.
    pub(crate) async fn directory(
        &self,
        check: impl Fn(&str, &str) -> Option<ReplyAttributes> + 'static,
    ) {
        let tls_config = self.world.setup.tls_config().expect("a certificate");
        let check: directory::PasswordCheck = Rc::new(check);
        let start = move |sim: &mut turmoil::Sim<'static>| {
            sim.host(CORP, move || directory::run(tls_config.clone(), check.clone()));
        };
        self.drive(start).await;
        let mut spec = directory::directory(self.world.setup.fingerprint());
        if let DirectoryFields::Radius(radius) = &mut spec.fields {
            radius.timeout_ms = Some(DIRECTORY_TIMEOUT_MS);
        }
        self.perform(api::AddDirectory { body: spec }).await.done();
    }

    /// Adds a provider of texts, calls and pushes, which does everything that the nodes ask. A text
    /// contains only the passcode.
    pub(crate) async fn carrier(&self) -> ProviderLog {
        let tls_config = self.world.setup.tls_config().expect("a certificate");
        let carrier = ProviderLog::default();
        let one = carrier.clone();
        let handler: provider::ProviderHandler = Rc::new(move |request| {
            one.0.borrow_mut().push(request);
            ProviderReply::Taken
        });
        let start = move |sim: &mut turmoil::Sim<'static>| {
            sim.host(CARRIER, move || provider::run(tls_config.clone(), handler.clone()));
        };
        self.drive(start).await;
        for message in ["text.message", "text.reply_message"] {
            self.set(message, "{passcode}").await;
        }
        self.set("app.url", APP_URL).await;
        // Tests count the texts, so the changes that set a test up must send none.
        self.set("notify.changes_by_others", "0").await;
        for provider in providers(self.world.setup.fingerprint()) {
            self.perform(api::PutProvider { body: provider }).await.done();
        }
        carrier
    }

    /// Enrols a telephone of `user`.
    pub(crate) async fn add_phone(&self, user: &str, number: &str, contact: Contact) {
        let (user, number) = (user.to_owned(), number.to_owned());
        let (extension, label) = (String::new(), String::new());
        let phone = PhoneSpec { number, extension, contact, label };
        self.perform(api::AddPhone { user, body: phone }).await.done();
    }

    /// Reports something about texts to the node as the provider, in the format of Twilio.
    pub(crate) async fn tell_of_text(&self, fields: &[(&str, &str)]) {
        let own = |&(name, value): &(&str, &str)| (name.to_owned(), value.to_owned());
        let told = tell_of_text(self.host(), fields.iter().map(own).collect()).await;
        told.expect("the node answers").done();
    }

    /// Answers a call and presses `keys`, one entry after each prompt. Returns the last prompt.
    pub(crate) async fn answer_call(&self, call: Call, keys: &[&'static str]) -> String {
        let hears = async |turn: &str, keys| {
            let said = hear(self.host(), call, turn.to_owned(), keys).await;
            said.expect("the node answers")
        };
        let mut said = hears("", "").await;
        for &keys in keys {
            said = hears(next_turn(&said).expect("something is asked"), keys).await;
        }
        said
    }

    /// Reports, as the provider, how a call ended: `busy`, `no-answer` or `completed`.
    pub(crate) async fn end_call(&self, call: Call, status: &'static str) {
        tell_of_call(self.host(), call, status).await.expect("the node answers").done();
    }

    /// Restarts a server, which ends its connections.
    pub(crate) async fn restart_server(&self, host: &'static str) {
        self.drive(move |sim| sim.bounce(host)).await;
    }

    /// Holds back all messages between the nodes and `host`.
    pub(crate) fn hold(&self, host: &str) {
        self.world.hosts.iter().for_each(|node| turmoil::hold(node.name.as_str(), host));
    }

    /// The same for this node alone.
    pub(crate) fn hold_here(&self, host: &str) {
        turmoil::hold(self.host().name.as_str(), host);
    }

    /// Drops all messages between the nodes and `host`.
    pub(crate) fn cut(&self, host: &str) {
        self.world.hosts.iter().for_each(|node| turmoil::partition(node.name.as_str(), host));
    }

    /// Ends that.
    pub(crate) fn repair(&self, host: &str) {
        self.world.hosts.iter().for_each(|node| turmoil::repair(node.name.as_str(), host));
    }

    /// Delivers the messages that were held back.
    pub(crate) fn release(&self, host: &str) {
        self.world.hosts.iter().for_each(|node| turmoil::release(node.name.as_str(), host));
    }
}

impl ProviderLog {
    /// Returns the requests that it has received so far.
    pub(crate) fn requests(&self) -> Vec<ProviderRequest> {
        self.0.borrow().clone()
    }

    /// Returns the passcode in text number `number`, counted from zero.
    pub(crate) async fn passcode(&self, number: usize) -> String {
        self.text(number).await.1
    }

    /// Returns the phone number and the passcode of text number `number`, counted from zero.
    pub(crate) async fn text(&self, number: usize) -> (String, String) {
        let is_text = |request| match request {
            ProviderRequest::Text { number, text } => Some((number, text)),
            ProviderRequest::Call(..) | ProviderRequest::Push(_) => None,
        };
        self.request(number, is_text).await
    }

    /// Returns the phone number of call number `number`, counted from zero, and its login.
    pub(crate) async fn call(&self, number: usize) -> (String, Call) {
        let is_call = |request| match request {
            ProviderRequest::Call(number, call) => Some((number, call)),
            ProviderRequest::Text { .. } | ProviderRequest::Push(_) => None,
        };
        self.request(number, is_call).await
    }

    async fn request<T>(&self, number: usize, is_such: fn(ProviderRequest) -> Option<T>) -> T {
        for _ in 0..LOOKS_MAX {
            if let Some(request) = self.requests().into_iter().filter_map(is_such).nth(number) {
                return request;
            }
            sleep(TICK).await;
        }
        panic!("there is never one with number {number}")
    }
}

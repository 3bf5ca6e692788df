//! One application of each kind, with a sign-in in its own protocol.

use std::time::Duration;

use watchword_api::{
    self as api, CatalogueSpec, LoginAnswer, LoginSpec, LoginState, LoginStep, PasswordRenewal,
    PolicyChange, SignIn, Wait,
};
use watchword_core::client::{EapMethod, PasscodeInput};

use super::member::{Member, NEW_PASSWORD};
use crate::adfs::Farm;
use crate::harness::{
    Accepted, Asked, LdapApplication, Nas, Outcome as _, PlugIn, Question, Scene, text, texts,
};
use crate::radius::eap::Wifi;
use crate::soap::script::Script;

/// More requests than any sign-in needs.
const STEPS_MAX: usize = 20;
/// Long enough for a provider to get an SMS.
const MOMENT: Duration = Duration::from_millis(300);

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Protocol {
    Radius,
    RdGateway,
    Ldap,
    EapPap,
    EapPrompts,
    EapMschap,
    Rest,
    Soap,
    Adfs,
    WindowsLogon,
    Portal,
}

pub(super) struct Application {
    pub(super) protocol: Protocol,
    peer: Peer,
}

enum Peer {
    Gateway(Nas),
    Ldap(LdapApplication),
    Wifi(Wifi),
    /// A program with this key.
    Api(String),
    Script(Script),
    PlugIn(PlugIn),
    Browser,
}

impl Application {
    /// Adds it with all methods allowed, and with number matching only where it is mandatory.
    pub(super) async fn add(at: &Scene, protocol: Protocol) -> Self {
        let peer = match protocol {
            Protocol::Radius => Peer::Gateway(at.client("app").await),
            Protocol::RdGateway => {
                let nas = Nas::start(at, "app").await;
                let addresses = vec![nas.address().to_owned()];
                let body =
                    CatalogueSpec { name: "app".to_owned(), addresses, ..Default::default() };
                let add = api::AddFromCatalogue { entry: "rd-gateway".to_owned(), body };
                Peer::Gateway(nas.knowing(&at.perform(add).await.done().secret.expect("a secret")))
            }
            Protocol::Ldap => Peer::Ldap(at.ldap_application("app", "192.0.2.9", |_| {}).await),
            Protocol::EapPap | Protocol::EapPrompts | Protocol::EapMschap => {
                let method =
                    if protocol == Protocol::EapMschap { "peap-mschapv2" } else { "ttls-pap" };
                let wifi = Wifi::add(at, |it| {
                    it.eap = texts(&[method]);
                    it.passcode_input =
                        (protocol == Protocol::EapPrompts).then_some(PasscodeInput::Challenge);
                });
                Peer::Wifi(wifi.await)
            }
            Protocol::Rest => {
                let key = at.shop_key(&["logins.decide"]).await;
                at.edit_client("shop", |it| it.first_factor = text("local")).await.done();
                Peer::Api(key)
            }
            Protocol::Soap => {
                at.set("soap.enabled", "1").await;
                Peer::Script(Script::new(at, &["logins.decide"]).await)
            }
            Protocol::Adfs => Peer::Api(Farm::add(at, "app", true).await.secret),
            Protocol::WindowsLogon => Peer::PlugIn(at.plug_in("app", |_| {}).await),
            Protocol::Portal => Peer::Browser,
        };
        let application = Self { protocol, peer };
        let allow_all = |it: &mut PolicyChange| {
            it.second_factor = text("app,call,text,totp,hotp,recovery,questions,passkey");
            it.number_matching = Some(protocol == Protocol::WindowsLogon);
            it.exempt = text("none");
            it.timeout_ms = (protocol == Protocol::Radius).then_some(70_000);
        };
        at.edit_client(application.name(), allow_all).await.done();
        application
    }

    pub(super) fn name(&self) -> &'static str {
        match self.protocol {
            Protocol::EapPap | Protocol::EapPrompts | Protocol::EapMschap => "wifi",
            Protocol::Rest => "shop",
            Protocol::Soap => "scripts",
            Protocol::Portal => "portal",
            _ => "app",
        }
    }

    /// Whether users may enter a code together with the password.
    pub(super) fn has_one_field(&self) -> bool {
        matches!(self.peer, Peer::Ldap(_) | Peer::Wifi(_)) || self.protocol == Protocol::Radius
    }

    /// Whether `member` gets in who enters `typed` as the password, and then answers each prompt.
    pub(super) async fn sign_in(&self, at: &Scene, member: &Member, typed: &str) -> bool {
        let shown = at.perform(api::ShowApplication { name: self.name().to_owned() }).await;
        let policy = shown.done().record;
        let password = (policy.first_factor != "none").then_some(typed);
        let mut user = Typist { at, member, answered: 0 };
        match &self.peer {
            Peer::Gateway(nas) => by_radius(nas, &mut user, password).await,
            Peer::Ldap(ldap) => ldap.binds(&member.name, typed).await,
            Peer::Wifi(wifi) => {
                let method = EapMethod::named(&policy.eap[0]).expect("a method");
                by_eap(wifi, method, &user, typed).await
            }
            Peer::Api(key) => by_api(key, &mut user, password).await,
            Peer::Script(script) => {
                script.about(&member.name, "PfAuthUser_4", &[]).await.get("PfAuthUser_4Result")
                    == "true"
            }
            Peer::PlugIn(plug_in) => by_plug_in(plug_in, &mut user, password).await,
            Peer::Browser => at_portal(&mut user, typed).await,
        }
    }
}

/// A member at the prompts of one sign-in.
struct Typist<'a> {
    at: &'a Scene,
    member: &'a Member,
    answered: usize,
}

impl Typist<'_> {
    /// `None`: the member has nothing to enter.
    async fn answer(&mut self) -> Option<String> {
        self.at.wait(MOMENT).await;
        let answer = self.member.answers().into_iter().nth(self.answered)?;
        self.answered += 1;
        Some(answer)
    }
}

async fn by_radius(nas: &Nas, user: &mut Typist<'_>, password: Option<&str>) -> bool {
    let name = user.member.name.clone();
    let first = password.map_or_else(|| Question::named(&name), |it| Question::login(&name, it));
    let mut reply = nas.ask(&first).await;
    while reply.code == Asked {
        let Some(answer) = user.answer().await else { return false };
        reply = nas.ask(&Question::login(&name, &answer).answering(&reply)).await;
    }
    reply.code == Accepted
}

async fn by_eap(wifi: &Wifi, method: EapMethod, user: &Typist<'_>, typed: &str) -> bool {
    let mut device = wifi.device(method, &user.member.name, typed);
    let mut has_answers = false;
    for _ in 0..STEPS_MAX {
        let sent = wifi.nas.send(&device.question());
        let reply = wifi.nas.receive(&sent).await;
        user.at.wait(MOMENT).await;
        let mut answers = user.member.answers();
        // This device cannot give up at a prompt.
        if user.member.passkey().is_some() {
            answers.push("nothing".to_owned());
        }
        if !has_answers {
            has_answers = !answers.is_empty();
            answers.into_iter().for_each(|answer| device.peer.push_answer(answer));
        }
        device.take(&reply, &sent);
        if reply.code != Asked {
            return reply.code == Accepted;
        }
    }
    panic!("the handshake does not end")
}

async fn by_api(key: &str, user: &mut Typist<'_>, password: Option<&str>) -> bool {
    let at = user.at;
    let username = user.member.name.clone();
    let body = LoginSpec { username, password: password.map(str::to_owned), ..Default::default() };
    let mut login = at.perform_as(key, api::Authenticate { body }).await.done();
    while login.status == LoginState::Open {
        let id = login.id.clone().expect("an id");
        login = if login.typed {
            let Some(answer) = user.answer().await else { return false };
            let body = LoginAnswer { answer };
            at.perform_as(key, api::AnswerAuthentication { id, body }).await.done()
        } else {
            let query = Wait { wait: 10 };
            at.perform_as(key, api::ShowAuthentication { id, query }).await.done()
        };
    }
    login.status == LoginState::Accepted
}

async fn by_plug_in(plug_in: &PlugIn, user: &mut Typist<'_>, password: Option<&str>) -> bool {
    let name = user.member.name.clone();
    let mut reply = plug_in.check(&name, password.unwrap_or_default(), "").await;
    while reply.result() == "CHALLENGE" {
        let transaction = reply.transaction();
        user.member.number.set(reply.number());
        user.at.wait(Duration::from_secs(3)).await;
        let answer = if plug_in.poll(&transaction).await == "accept" {
            Some(String::new())
        } else {
            user.answer().await
        };
        let Some(answer) = answer else { return false };
        reply = plug_in.check(&name, &answer, &transaction).await;
    }
    reply.result() == "ACCEPT"
}

async fn at_portal(user: &mut Typist<'_>, password: &str) -> bool {
    let blank = SignIn { username: user.member.name.clone(), portal: true, ..SignIn::default() };
    let mut body = SignIn { password: text(password), ..blank.clone() };
    loop {
        let login = user.at.perform(api::CreateSession { body }).await.done().login;
        if login.status != LoginState::Open {
            return login.status == LoginState::Accepted;
        }
        body = SignIn { login: login.id.clone(), wait_seconds: 10, ..blank.clone() };
        if let Some((passkey, request)) = user.member.passkey().zip(login.passkey) {
            body.passkey = Some(passkey.sign(&request.challenge));
        } else if login.asks == Some(LoginStep::Password) {
            let renewal = PasswordRenewal {
                login: login.id.expect("an id"),
                portal: true,
                application: None,
                password: text(NEW_PASSWORD),
            };
            let renewed = user.at.perform(api::RenewPassword { body: renewal }).await;
            body.login = Some(renewed.done().login);
        } else if login.typed {
            let Some(answer) = user.answer().await else { return false };
            body.passcode = Some(answer);
        }
    }
}

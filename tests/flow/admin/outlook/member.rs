//! One user of each kind. Each tries all that the manual offers to get in.

use std::cell::Cell;
use std::time::Duration;

use watchword_api::{self as api, AccessPassSpec, SignIn};
use watchword_core::user::device::Contact;
use watchword_sim::peer::provider::ProviderRequest;

use super::application::{Application, Protocol};
use crate::harness::authenticator::Authenticator;
use crate::harness::{App, Outcome as _, ProviderLog, Rejected, Scene, User, approval, text};

pub(super) const PASSWORD: &str = "correct horse";
pub(super) const NEW_PASSWORD: &str = "staple of a battery";
const PIN: &str = "4711";
const NEW_PIN: &str = "2580";
const ANSWER: &str = "Rex the First";
/// The smallest guess budget that the setting allows.
const BUDGET: usize = 10;

/// What a user has. Those whose password is special have the app.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Kind {
    Token,
    App,
    Call,
    Sms,
    Reply,
    Questions,
    Codes,
    Pass,
    /// A token, and a PIN that must be changed.
    ExpiredPin,
    NoNtHash,
    NoPassword,
    TemporaryPassword,
    Passkey,
    /// SMS, and no guess budget.
    Guessed,
    Unenrolled,
}

const KINDS: [(Kind, &str); 15] = [
    (Kind::Token, "token"),
    (Kind::App, "app"),
    (Kind::Call, "call"),
    (Kind::Sms, "sms"),
    (Kind::Reply, "reply"),
    (Kind::Questions, "questions"),
    (Kind::Codes, "codes"),
    (Kind::Pass, "pass"),
    (Kind::ExpiredPin, "expired-pin"),
    (Kind::NoNtHash, "no-nt-hash"),
    (Kind::NoPassword, "no-password"),
    (Kind::TemporaryPassword, "temporary-password"),
    (Kind::Passkey, "passkey"),
    (Kind::Guessed, "guessed"),
    (Kind::Unenrolled, "unenrolled"),
];

impl Kind {
    pub(super) fn name(self) -> &'static str {
        KINDS.iter().find(|(kind, _)| *kind == self).expect("listed").1
    }
}

pub(super) struct Company {
    pub(super) at: Scene,
    pub(super) members: Vec<Member>,
}

impl Company {
    pub(super) async fn hire(at: &Scene, protocol: Protocol) -> Self {
        let carrier = at.carrier().await;
        at.set("lockout.passcode_failures", "0").await;
        at.set("questions.asked", "1").await;
        at.set("lockout.guess_budget", &BUDGET.to_string()).await;
        let mut members = Vec::new();
        for (kind, _) in KINDS {
            members.push(Member::add(at, kind, &carrier, protocol).await);
        }
        Self { at: at.clone(), members }
    }
}

pub(super) struct Member {
    pub(super) name: String,
    /// The number that the sign-in shows for the app.
    pub(super) number: Cell<Option<u8>>,
    kind: Kind,
    password: &'static str,
    pin: &'static str,
    token: User,
    app: Option<App>,
    /// Recovery codes, or the temporary access pass.
    codes: Vec<String>,
    carrier: ProviderLog,
    /// How often the member has tried. Each try has its own passcode.
    tries: usize,
    /// How many requests the provider had when this try began.
    earlier_requests: usize,
}

pub(super) fn portal_sign_in(name: &str) -> SignIn {
    SignIn {
        username: name.to_owned(),
        password: text(PASSWORD),
        portal: true,
        ..SignIn::default()
    }
}

pub(super) async fn issue_pass(at: &Scene, name: &str) -> String {
    let body = AccessPassSpec { reason: "lost phone".to_owned(), ..AccessPassSpec::default() };
    at.perform(api::IssueAccessPass { user: name.to_owned(), body }).await.done().pass
}

impl Member {
    pub(super) async fn add(
        at: &Scene,
        kind: Kind,
        carrier: &ProviderLog,
        protocol: Protocol,
    ) -> Self {
        let name = kind.name();
        let meets_mschap = matches!(protocol, Protocol::EapPap | Protocol::EapMschap);
        let user = match kind {
            Kind::NoPassword => at.user(name),
            _ if meets_mschap && kind != Kind::NoNtHash => at.user(name).with_mschap(PASSWORD),
            _ => at.user(name).with_password(PASSWORD),
        };
        let has_token = matches!(kind, Kind::Token | Kind::ExpiredPin | Kind::Guessed);
        let token = if has_token { user.with_hotp().await } else { user.await };
        let mut app = None;
        let mut codes = Vec::new();
        let number = phone_number(kind);
        match kind {
            Kind::Token | Kind::Unenrolled => {}
            Kind::App | Kind::NoNtHash | Kind::NoPassword => app = Some(at.app(name).await),
            Kind::TemporaryPassword => {
                let edit = at.edit_user(name, |it| {
                    it.password = text(PASSWORD);
                    it.password_temporary = Some(true);
                });
                edit.await.done();
                app = Some(at.app(name).await);
            }
            Kind::Call => at.add_phone(name, &number, Contact::Call).await,
            Kind::Sms => at.add_phone(name, &number, Contact::Text).await,
            Kind::Reply => at.add_phone(name, &number, Contact::Reply).await,
            Kind::Questions => {
                at.add_questions(name, &[("Your first pet?", ANSWER)]).await.done();
            }
            Kind::Codes => codes = at.add_codes(name, 4).await,
            Kind::Pass => codes = vec![issue_pass(at, name).await; 4],
            Kind::ExpiredPin => at.set_temporary_pin(name, PIN).await,
            Kind::Passkey => {
                at.open_enrolment().await;
                let session = at.sign_in(portal_sign_in(name)).await;
                Authenticator::synced(1).enrol(at, &session).await;
            }
            Kind::Guessed => {
                let gateway = at.client("guessed-at").await;
                for wrong in token.wrong_passcodes(0).take(BUDGET) {
                    assert_eq!(gateway.login(name, &format!("{PASSWORD},{wrong}")).await, Rejected);
                }
                at.revoke_first_device(name).await;
                at.add_phone(name, &number, Contact::Text).await;
            }
        }
        Self {
            name: name.to_owned(),
            number: Cell::new(None),
            kind,
            password: PASSWORD,
            pin: PIN,
            token,
            app,
            codes,
            carrier: carrier.clone(),
            tries: 0,
            earlier_requests: 0,
        }
    }

    /// Tries the password alone, and then the password with a code behind it.
    pub(super) async fn signs_in(&mut self, at: &Scene, application: &Application) -> bool {
        let mut is_accepted = self.tries_with(at, application, self.password).await;
        if !is_accepted
            && application.has_one_field()
            && let Some(code) = self.code_at_hand()
        {
            let both = format!("{},{code}", self.password);
            is_accepted = self.tries_with(at, application, &both).await;
        }
        if is_accepted {
            self.pin = NEW_PIN;
            if self.kind == Kind::TemporaryPassword && application.protocol == Protocol::Portal {
                self.password = NEW_PASSWORD;
            }
        }
        is_accepted
    }

    async fn tries_with(&mut self, at: &Scene, application: &Application, typed: &str) -> bool {
        self.earlier_requests = self.carrier.requests().len();
        let is_over = Cell::new(false);
        let sign_in = async {
            let is_accepted = application.sign_in(at, self, typed).await;
            is_over.set(true);
            is_accepted
        };
        let (is_accepted, ()) = tokio::join!(sign_in, self.watch_phone(at, &is_over));
        self.tries += 1;
        is_accepted
    }

    /// Approves push notifications and calls, and replies to a two-way SMS.
    async fn watch_phone(&self, at: &Scene, is_over: &Cell<bool>) {
        while !is_over.get() {
            at.wait(Duration::from_secs(1)).await;
            if let Some(app) = &self.app
                && !app.logins().await.is_empty()
            {
                return app.say(approval(self.number.get(), "")).await.done();
            }
            match self.carrier.requests().into_iter().nth(self.earlier_requests) {
                Some(ProviderRequest::Call(_, call)) => {
                    at.answer_call(call, &["#"]).await;
                    return;
                }
                Some(ProviderRequest::Text { text, .. }) if self.kind == Kind::Reply => {
                    let number = phone_number(self.kind);
                    return at.tell_of_text(&[("From", &number), ("Body", &text)]).await;
                }
                Some(_) | None => {}
            }
        }
    }

    fn code_at_hand(&self) -> Option<String> {
        let passcode = self.token.passcode(self.tries as u64);
        match self.kind {
            Kind::Token => Some(passcode),
            Kind::ExpiredPin => Some(passcode + self.pin),
            _ => self.codes.get(self.tries).cloned(),
        }
    }

    /// What the member would enter at the prompts of this try, as far as that is known by now.
    pub(super) fn answers(&self) -> Vec<String> {
        let sent = self.carrier.requests().into_iter().nth(self.earlier_requests);
        match (self.kind, sent) {
            (Kind::Sms | Kind::Guessed, Some(ProviderRequest::Text { text, .. })) => vec![text],
            (Kind::Questions, _) => vec![ANSWER.to_owned()],
            (Kind::ExpiredPin, _) => {
                self.code_at_hand().into_iter().chain([NEW_PIN; 2].map(str::to_owned)).collect()
            }
            _ => self.code_at_hand().into_iter().collect(),
        }
    }

    pub(super) fn passkey(&self) -> Option<Authenticator<'static>> {
        (self.kind == Kind::Passkey).then(|| Authenticator::synced(1))
    }
}

fn phone_number(kind: Kind) -> String {
    format!("+4930227300{:02}", kind as u8)
}

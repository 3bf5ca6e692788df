//! Somebody who follows the steps of the script, and what that does at the nodes.

use std::cell::{Cell, RefCell};
use std::time::Duration;

use data_encoding::{BASE32_NOPAD, BASE64URL_NOPAD, HEXLOWER};
use watchword_api::{self as api, AttemptQuery, AuditQuery, SignIn};
use watchword_base::clock;
use watchword_core::factor::{Algorithm, Generator};
use watchword_core::user::device::Contact;
use watchword_sim::peer::provider::ProviderRequest;

use super::script::Case;
use crate::harness::passkey::{PAGE, created, sign};
use crate::harness::{
    Html, Outcome as _, Pages, ProviderLog, Scene, Tab, User, Visit, minutes, text,
};
use crate::portal::passkey::SYNCED;

const PASSWORD: &str = "correct-horse";
const PIN: &str = "8302";
const NEW_PASSWORD: &str = "battery-staple";

/// A new user with a token and a telephone.
pub(super) struct Person {
    pub(super) at: Scene,
    carrier: ProviderLog,
    name: String,
    number: String,
    user: User,
    /// How often the token's button was pressed.
    presses: Cell<u64>,
    /// What the person or the script of a page knows, by the name of the field that takes it.
    known: RefCell<Vec<(&'static str, String)>>,
}

impl Person {
    pub(super) async fn new(at: &Scene, carrier: &ProviderLog, serial: usize) -> Self {
        let (name, number) = (format!("jo{serial:04}"), format!("44207946{serial:04}"));
        let user = at.user(&name).with_password(PASSWORD).with_hotp().await;
        let (presses, known) = Default::default();
        Self { at: at.clone(), carrier: carrier.clone(), name, number, user, presses, known }
    }

    /// Does all steps but the last. Returns the tab with the form.
    pub(super) async fn reach(&self, case: &Case) -> Tab {
        let mut tab = self.at.tab(Pages::Portal);
        let (_, steps) = case.steps.split_last().expect("a step");
        for (word, rest) in steps {
            match (word.as_str(), rest.as_str()) {
                ("has", what) => self.get(what).await,
                ("sign-in", _) => {
                    tab.open("/").await;
                    self.verify(&mut tab).await;
                }
                ("wait", count) => self.at.pass(minutes(count.parse().expect("minutes"))).await,
                ("open", "$link") => tab.open(&self.link().await).await,
                ("open", path) => tab.open(path).await,
                ("follow", part) => {
                    let mut links = tab.page.all("a").into_iter().map(|link| link.get("href"));
                    let link = links.rfind(|link| link.contains(part));
                    tab.open(&link.unwrap_or_else(|| panic!("no {part}: {:?}", tab.page))).await;
                }
                ("pick-passkey", _) => self.pick_passkey(&tab).await,
                ("send", form) => self.send(&mut tab, form).await,
                _ => panic!("{word} is no step"),
            }
        }
        tab
    }

    async fn get(&self, what: &str) {
        let (at, name) = (&self.at, self.name.as_str());
        match what {
            "phone" => at.add_phone(name, &format!("+{}", self.number), Contact::Text).await,
            "codes" => drop(at.add_codes(name, 10).await),
            "session" => drop(self.session().await),
            "temporary-password" => {
                let edit = |it: &mut api::UserEdit| {
                    (it.password, it.password_temporary) = (text(PASSWORD), Some(true));
                };
                at.edit_user(name, edit).await.done();
            }
            "invitation" => {
                let body = api::InvitationSpec {
                    seconds: 600,
                    mail: false,
                    replaces: None,
                    choose_password: false,
                };
                let code =
                    at.perform(api::InviteUser { user: name.to_owned(), body }).await.done().code;
                self.known.borrow_mut().push(("code", code));
            }
            "remembered-browser" => {
                at.edit_client("portal", |it| it.remember_browser_seconds = Some(86_400))
                    .await
                    .done();
                let remember = api::RememberOwnBrowser { body: api::NoFields {} };
                at.perform_as(&self.session().await, remember).await.done();
            }
            "passkey-alone" => {
                at.edit_client("portal", |it| it.passkey_alone = Some(true)).await.done();
            }
            setting => {
                let (key, value) = setting.split_once('=').expect("a setting");
                at.set(key, value).await;
            }
        }
    }

    async fn session(&self) -> String {
        let (username, password) = (self.name.clone(), text(PASSWORD));
        let passcode = Some(self.passcode());
        self.at
            .sign_in(SignIn { username, password, passcode, portal: true, ..SignIn::default() })
            .await
    }

    /// Does what the script of the sign-in does when somebody picks a passkey in the name field.
    async fn pick_passkey(&self, tab: &Tab) {
        let offer = tab.ask(&tab.to("/sign-in/passkey/question", None)).await.text;
        let offer: api::PasskeyOffer = serde_json::from_str(&offer).expect("an offer");
        let id = HEXLOWER.decode(self.at.view(&self.name).await.id.as_bytes()).expect("an id");
        let mut known = signed(&offer.passkey.expect("a challenge").challenge);
        known.extend([("question", offer.question), ("user_handle", BASE64URL_NOPAD.encode(&id))]);
        self.known.replace(known);
    }

    /// What the script of a page, or the person, puts into the empty fields of `form`.
    fn known_for(&self, form: &Html) -> Vec<(&'static str, String)> {
        match (form.get("data-create-passkey").as_str(), form.get("data-passkey").as_str()) {
            ("", "") => self.known.borrow().clone(),
            ("", challenge) => signed(challenge),
            (challenge, _) => {
                let new = created(challenge);
                vec![("client_data", new.client_data), ("attestation", new.attestation)]
            }
        }
    }

    fn passcode(&self) -> String {
        self.user.passcode(self.presses.replace(self.presses.get() + 1))
    }

    fn texts(&self) -> Vec<String> {
        let own = |request: ProviderRequest| match request {
            ProviderRequest::Text { number, text } if number == self.number => Some(text),
            _ => None,
        };
        self.carrier.requests().into_iter().filter_map(own).collect()
    }

    /// The address in the notice of a change.
    async fn link(&self) -> String {
        for _ in 0..100 {
            let texts = self.texts().join(" ").replace("%20", " ").replace("%2F", "/");
            if let Some((_, link)) = texts.rsplit_once("/not-me/") {
                return format!("/not-me/{}", link.split([' ', '%']).next().unwrap_or_default());
            }
            self.at.wait(Duration::from_millis(200)).await;
        }
        panic!("no notice: {:?}", self.texts());
    }

    /// Answers whatever the sign-in or the question before a change asks.
    pub(super) async fn verify(&self, tab: &mut Tab) {
        let forms = [
            "/sign-in username=$name&password=$password",
            "/sign-in/next answer=$passcode",
            "/confirm/next answer=$passcode",
            "/confirm",
        ];
        let record = self.record().await;
        let has = |wanted: &str| record.iter().any(|action| action == wanted);
        let password = if has("user.password") { "$new" } else { "$password" };
        let passcode = if has("user.pin") { "$with-pin" } else { "$passcode" };
        let forms =
            forms.map(|it| it.replace("$password", password).replace("$passcode", passcode));
        for _ in 0..forms.len() {
            let Some(visit) = forms.iter().find_map(|form| self.fill(tab, form)) else { return };
            tab.go(visit).await;
        }
        panic!("{} does not get in: {:?}", self.name, tab.page.news());
    }

    async fn send(&self, tab: &mut Tab, form: &str) {
        let visit = self.fill(tab, form).unwrap_or_else(|| panic!("no {form}: {:?}", tab.page));
        tab.go(visit).await;
        // A text is on its way.
        self.at.wait(Duration::from_millis(100)).await;
    }

    /// Fills in a form of the page. `form` is a part of its address, and what is typed there.
    pub(super) fn fill(&self, tab: &Tab, form: &str) -> Option<Visit> {
        let (address, typed) = form.split_once(' ').unwrap_or((form, ""));
        let typed: Vec<_> = typed.split('&').filter_map(|field| field.split_once('=')).collect();
        let control = |form: &Html, name: &str| {
            let mut controls = form.all("input").into_iter().chain(form.all("button"));
            controls.rfind(|control| is_named(control, name))
        };
        let form = tab.page.all("form").into_iter().find(|form| {
            tab.to(&form.get("action"), None).path.contains(address)
                && typed.iter().all(|&(name, _)| control(form, name).is_some())
        })?;
        let is_sent = |input: &Html| {
            let is_choice = ["radio", "checkbox"].contains(&input.get("type").as_str());
            (!is_choice || input.has("checked"))
                && typed.iter().all(|&(name, _)| !is_named(input, name))
        };
        let given = form.all("input").into_iter().filter(is_sent);
        let mut fields: Vec<_> = given.map(|it| (it.get("name"), it.get("value"))).collect();
        for (name, known) in self.known_for(&form) {
            let empty = fields.iter_mut().find(|(one, value)| one == name && value.is_empty());
            if let Some((_, value)) = empty {
                *value = known;
            }
        }
        for &(name, value) in &typed {
            let value = match value {
                "$name" => self.name.clone(),
                "$password" => PASSWORD.to_owned(),
                "$number" => format!("+{}", self.number),
                "$passcode" => self.passcode(),
                "$texted" => self.texts().into_iter().rfind(|text| is_passcode(text))?,
                "$last" => control(&form, name)?.get("value"),
                "$totp" => {
                    let copy = form.all("button").into_iter().find(|it| it.has("data-copy"))?;
                    let key = copy.get("data-copy");
                    let key = BASE32_NOPAD.decode(key.as_bytes()).expect("a key");
                    Generator::new(&key, Algorithm::Sha1, 6).passcode(clock::now().0 / 30_000)
                }
                "$pin" => PIN.to_owned(),
                "$with-pin" => format!("{}{PIN}", self.passcode()),
                "$new" => NEW_PASSWORD.to_owned(),
                value => value.to_owned(),
            };
            fields.push((control(&form, name)?.get("name"), value));
        }
        let fields: Vec<_> =
            fields.iter().map(|(name, value)| format!("{name}={}", encoded(value))).collect();
        Some(tab.to(&form.get("action"), Some(fields.join("&"))))
    }

    /// All that has happened in the person's name, and each passcode that was texted.
    pub(super) async fn record(&self) -> Vec<String> {
        self.at.wait(Duration::from_millis(100)).await;
        let (user, limit) = (text(&self.name), Some(100));
        let changes = AuditQuery { user: user.clone(), limit, ..AuditQuery::default() };
        let changes = self.at.perform(api::ListChanges { query: changes }).await.done().items;
        let mut logins = Vec::<api::AttemptView>::new();
        for events in [false, true] {
            let query = AttemptQuery { user: user.clone(), limit, events, ..Default::default() };
            logins.extend(self.at.perform(api::ListAttempts { query }).await.done().items);
        }
        let sessions = self.at.perform(api::ListSessions {}).await.done();
        let mut all: Vec<_> = changes.into_iter().map(|change| change.action).collect();
        all.extend(logins.iter().map(|login| format!("login: {}", login.basis)));
        all.extend(self.texts().iter().filter(|it| is_passcode(it)).map(|_| "text".to_owned()));
        all.extend(
            sessions.iter().filter(|it| it.username == self.name).map(|_| "session".to_owned()),
        );
        all
    }
}

fn signed(challenge: &str) -> Vec<(&'static str, String)> {
    let signed = sign(challenge, PAGE, SYNCED, 0);
    vec![
        ("credential", signed.credential),
        ("client_data", signed.client_data),
        ("authenticator_data", signed.authenticator_data),
        ("signature", signed.signature),
    ]
}

/// A name with a hyphen at its end stands for all that begin so.
fn is_named(control: &Html, name: &str) -> bool {
    let own = control.get("name");
    own == name || name.ends_with('-') && own.starts_with(name)
}

fn is_passcode(text: &str) -> bool {
    text.bytes().all(|byte| byte.is_ascii_digit())
}

fn encoded(value: &str) -> String {
    let byte = |byte: u8| match byte.is_ascii_alphanumeric() {
        true => char::from(byte).to_string(),
        false => format!("%{byte:02X}"),
    };
    value.bytes().map(byte).collect()
}

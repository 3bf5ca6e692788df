//! Nothing gets a user past the allowed groups of an application: each front against each way to skip the
//! second factor. The same user first gets in as a member, which shows that the way works there.
//!
//! `core/tests/state/login/decision_table.rs` has the same for a node that is behind, with remembered browsers
//! and passkeys. Old servers and offline sites have their tests beside their others.

use serde_json::{Value, json};
use watchword_api::{ClientProtocol, OidcClientChange, SamlClientChange};
use watchword_core::Command;
use watchword_core::client::{
    ClientPolicy, EapMethod, ExemptionScope, FOR_EVER, RememberRule, Scope, SecondFactor,
    UserExemption,
};
use watchword_core::command::{ClientFields, EditClient, ExemptUser, PutClient};
use watchword_core::login::attempt::{Reason, Verdict};
use watchword_core::user::device::Contact;
use watchword_radius::attribute::AttributeType;

use crate::adfs::Farm;
use crate::harness::{
    Accepted, Asked, LdapApplication, Nas, Outcome as _, PlugIn, Question, Scene, WebTab, flow,
    text, texts,
};
use crate::radius::eap::Wifi;
use crate::soap::script::Script;
use crate::web::entra::stand_in::{Entra, member};
use crate::web::proxy::{NAVIGATION, Proxy};
use crate::web::{entra, proxy, saml};

const PASSWORD: &str = "horse";
const ADDRESS: &str = "198.51.100.7";
const SITE: &str = "https://site.example.com";

#[derive(Clone, Copy, Debug, PartialEq)]
enum Front {
    Radius,
    Eap,
    Ldap,
    Rest,
    Adfs,
    Soap,
    Windows,
    Oidc,
    Saml,
    ForwardAuth,
    Entra,
}

#[derive(Clone, Copy, Debug, PartialEq)]
enum Way {
    PasswordOnly,
    GroupOverride,
    TrustedNetwork,
    Remembered,
    Session,
    Bypass,
    ExemptUser,
    Unenrolled,
    Disabled,
    OutOfReach,
    UnknownUser,
    /// No way: the user has an app, which must stay silent.
    Push,
}

use Front::{Adfs, Eap, ForwardAuth, Ldap, Oidc, Radius, Rest, Saml, Soap, Windows};

const FRONTS: [Front; 11] =
    [Radius, Eap, Ldap, Rest, Adfs, Soap, Windows, Oidc, Saml, ForwardAuth, Front::Entra];

/// Each way, with the fronts at which it lets a member in.
const TABLE: [(Way, &[Front]); 12] = {
    const WITH_PASSWORD: &[Front] = &[Radius, Eap, Ldap, Oidc, Saml, ForwardAuth];
    const WITH_ADDRESS: &[Front] = &[Radius, Rest, Adfs, Soap, Windows, Oidc, Saml, ForwardAuth];
    const NOT_WEB: &[Front] = &[Radius, Eap, Ldap, Rest, Adfs, Soap, Windows];
    const NOT_ENTRA: &[Front] =
        &[Radius, Eap, Ldap, Rest, Adfs, Soap, Windows, Oidc, Saml, ForwardAuth];
    [
        (Way::PasswordOnly, WITH_PASSWORD),
        (Way::GroupOverride, WITH_PASSWORD),
        (Way::TrustedNetwork, WITH_ADDRESS),
        (Way::Remembered, NOT_ENTRA),
        (Way::Session, &[Oidc, Saml, ForwardAuth]),
        (Way::Bypass, NOT_ENTRA),
        (Way::ExemptUser, NOT_ENTRA),
        (Way::Unenrolled, NOT_ENTRA),
        (Way::Disabled, NOT_WEB),
        (Way::OutOfReach, NOT_ENTRA),
        (Way::UnknownUser, &[Rest, Adfs, Soap, Windows]),
        (Way::Push, &[]),
    ]
};

#[test]
fn no_way_to_skip_the_second_factor_lets_a_non_member_in_at_any_front() {
    flow(async |at| {
        let applications = Applications::add(&at).await;
        let plain: Vec<_> =
            at.look(|state| state.clients().map(|(id, it)| PutClient::of(id, it)).collect());
        let mut wrong = Vec::new();
        for (serial, (way, works_at)) in (0..).zip(TABLE) {
            let name = format!("{way:?}@example.org").to_lowercase();
            let mut visitor = Visitor { at: &at, way, name, serial, session: None };
            configure(&at, &plain, way, &[]).await;
            visitor.add(&applications).await;
            let app = if way == Way::Push { Some(at.app(&visitor.name).await) } else { None };
            if way != Way::UnknownUser {
                configure(&at, &plain, way, &["members"]).await;
            }
            let mut admitting = Vec::new();
            for front in FRONTS.into_iter().filter(|_| way != Way::Push) {
                admitting.extend(applications.admits(front, &mut visitor).await.then_some(front));
            }
            if admitting != works_at {
                wrong.push(format!("{way:?} lets a member in at {admitting:?}"));
            }

            let reason = if way == Way::UnknownUser {
                configure(&at, &plain, way, &["members"]).await;
                Reason::UserUnknown
            } else {
                at.edit_user(&visitor.name, |it| it.groups = texts(&["robots"])).await.done();
                Reason::NotInGroup
            };
            for front in FRONTS {
                let first = at.look(|state| state.attempts().next());
                let is_in = applications.admits(front, &mut visitor).await;
                let logged: Vec<_> = at
                    .look(|it| it.attempts().iter_from(first).map(|(_, it)| it.verdict).collect());
                let must_say_why = works_at.contains(&front) || way == Way::Push;
                if is_in || (must_say_why && logged != [Verdict::Refused(reason)]) {
                    wrong.push(format!("{way:?} at {front:?}: is in: {is_in}; {logged:?}"));
                }
            }
            if let Some(app) = app {
                assert_eq!(app.logins().await.len(), 0, "pushes");
            }
        }
        assert!(wrong.is_empty(), "{}", wrong.join("\n"));
    });
}

/// Limits each application to `groups`, and opens `way` at those that can have it.
async fn configure(at: &Scene, plain: &[PutClient], way: Way, groups: &[&str]) {
    for mut put in plain.iter().cloned() {
        let groups = groups.iter().map(|&group| group.into()).collect();
        match &mut put.fields {
            ClientFields::Web(web) => web.groups = groups,
            _ => put.policy.allowed_groups = groups,
        }
        let mut opened = put.clone();
        open(&mut opened.policy, way);
        if !try_change(at, EditClient(opened).into()).await {
            at.carry_out(EditClient(put)).await;
        }
    }
}

fn open(policy: &mut ClientPolicy, way: Way) {
    match way {
        Way::PasswordOnly => policy.second_factor = SecondFactor::None,
        Way::GroupOverride => {
            policy.second_factor_of = [("robots".into(), SecondFactor::None)].into()
        }
        Way::TrustedNetwork => {
            policy.trusted_networks = ["0.0.0.0/0".parse().expect("a range")].into()
        }
        Way::Remembered => {
            policy.remembering = Some(RememberRule { for_ms: 3_600_000, scope: Scope::User })
        }
        Way::Unenrolled => policy.exemptions.unenrolled_until = Some(FOR_EVER),
        Way::Disabled => policy.exemptions.disabled = true,
        Way::OutOfReach => policy.exemptions.undelivered = true,
        Way::UnknownUser => policy.require_user_match = false,
        Way::Session | Way::Bypass | Way::ExemptUser | Way::Push => {}
    }
}

/// Makes a change, unless it would be refused.
async fn try_change(at: &Scene, change: Command) -> bool {
    let is_possible = at.look(|state| state.foresee(state.time(), change.clone()).is_ok());
    if is_possible {
        at.carry_out(change).await;
    }
    is_possible
}

/// A user who knows the password, and shows nothing else.
struct Visitor<'a> {
    at: &'a Scene,
    way: Way,
    name: String,
    serial: u64,
    /// The browser in which the user has shown both factors.
    session: Option<WebTab>,
}

impl Visitor<'_> {
    async fn add(&mut self, applications: &Applications) {
        let (at, name) = (self.at, &self.name);
        let user = at.user(name).with_password(PASSWORD).in_groups(&["members", "robots"]);
        let user = match self.way {
            Way::UnknownUser => return,
            Way::Unenrolled | Way::OutOfReach | Way::Push => user.await,
            _ => user.with_hotp().await,
        };
        match self.way {
            Way::OutOfReach => at.add_phone(name, "+491712345678", Contact::Text).await,
            Way::Disabled => drop(at.edit_user(name, |it| it.enabled = Some(false)).await.done()),
            Way::Remembered => {
                assert_eq!(applications.vpn.login(name, &user.both(0)).await, Accepted)
            }
            Way::Session => {
                let mut tab = at.web_tab();
                tab.open(&oidc_link()).await;
                tab.type_password(name, PASSWORD).await;
                tab.type_passcode(&user, 0).await;
                self.session = Some(tab);
            }
            Way::ExemptUser => {
                let user = at.look(|state| state.named(name).expect("added").0);
                for client in at.look(|state| state.clients().map(|(id, _)| id).collect::<Vec<_>>())
                {
                    let exemption =
                        Some(UserExemption { until: None, reason: "".into(), by: "".into() });
                    let scope = ExemptionScope::Client(client);
                    try_change(at, ExemptUser { user, scope, exemption }.into()).await;
                }
            }
            _ => {}
        }
    }

    /// Returns whether a web application at `address` lets the user in.
    async fn browse(&mut self, address: &str) -> bool {
        let mut new = self.at.web_tab();
        let has_session = self.session.is_some();
        let tab = self.session.as_mut().unwrap_or(&mut new);
        tab.open(address).await;
        if !has_session {
            tab.type_password(&self.name, PASSWORD).await;
        }
        has_left_signed_in(tab)
    }
}

fn has_left_signed_in(tab: &WebTab) -> bool {
    tab.left_for.as_ref().is_some_and(|answer| !answer.fields.contains_key("error"))
}

fn oidc_link() -> String {
    format!(
        "/sso/oidc/authorize?client_id=oidc&redirect_uri={SITE}/&response_type=code&scope=openid"
    )
}

/// One application for each front.
struct Applications {
    vpn: Nas,
    wifi: Wifi,
    ldap: LdapApplication,
    shop_key: String,
    farm: Farm,
    script: Script,
    windows: PlugIn,
    entra: Entra,
}

impl Applications {
    async fn add(at: &Scene) -> Self {
        let oidc =
            OidcClientChange { redirect_uris: texts(&[&format!("{SITE}/")]), ..Default::default() };
        let saml = SamlClientChange {
            entity_id: text(saml::WIKI_ID),
            consumer_urls: texts(&[saml::CONSUMER]),
            ..Default::default()
        };
        at.add_web_client("oidc", ClientProtocol::Oidc(oidc), |_| {}).await;
        at.add_web_client("saml", ClientProtocol::Saml(saml), |_| {}).await;
        at.add_web_client("site", proxy::protocol(&[SITE]), |_| {}).await;
        Self {
            vpn: at.client("vpn").await,
            wifi: Wifi::add(at, |_| {}).await,
            ldap: at.ldap_application("ldap", "10.1.0.1", |_| {}).await,
            shop_key: at.shop_key(&["logins.decide"]).await,
            farm: Farm::add(at, "farm", true).await,
            script: Script::new(at, &["logins.decide"]).await,
            windows: at.plug_in("windows", |_| {}).await,
            entra: entra::set_up(at).await,
        }
    }

    async fn admits(&self, front: Front, visitor: &mut Visitor<'_>) -> bool {
        let (at, name) = (visitor.at, &visitor.name.clone());
        if visitor.way == Way::Bypass {
            at.bypass(name, None).await.done();
        }
        let by_api = async |key: &str| {
            let route =
                format!("POST /authentications {}", json!({ "username": name, "remote": ADDRESS }));
            let login: Value =
                serde_json::from_str(&at.request(key, &route, &[]).await.text).expect("JSON");
            login["status"] == "accepted"
        };
        match front {
            Radius => {
                let question = Question::login(name, PASSWORD)
                    .with(AttributeType::CALLING_STATION_ID, ADDRESS.as_bytes());
                self.vpn.ask(&question).await.code == Accepted
            }
            Eap => self.by_eap(name).await,
            Ldap => self.ldap.binds(name, PASSWORD).await,
            Rest => by_api(&self.shop_key).await,
            Adfs => by_api(&self.farm.secret).await,
            Soap => {
                let address = [("initiatingIpAddress", ADDRESS)];
                self.script.about(name, "PfAuthUser_4", &address).await.get("PfAuthUser_4Result")
                    == "true"
            }
            Windows => self.windows.check(name, "", "").await.result() == "ACCEPT",
            Oidc => visitor.browse(&oidc_link()).await,
            Saml => visitor.browse(&saml::link(&saml::request("", ""))).await,
            ForwardAuth => {
                let answer = Proxy::Caddy.ask(at, &format!("{SITE}/"), &NAVIGATION).await;
                visitor.browse(proxy::header(&answer, "location")).await
            }
            Front::Entra => {
                let call = self.entra.call(&member(visitor.serial, name));
                has_left_signed_in(&entra::arrive(at, &self.entra, &call).await)
            }
        }
    }

    async fn by_eap(&self, name: &str) -> bool {
        let mut device = self.wifi.device(EapMethod::TtlsPap, name, PASSWORD);
        loop {
            let sent = self.wifi.nas.send(&device.question());
            let answer = self.wifi.nas.receive(&sent).await;
            device.take(&answer, &sent);
            if answer.code != Asked {
                return answer.code == Accepted;
            }
        }
    }
}

//! One application for each front, and how it leads a user through a sign-in.

use std::time::Duration;

use serde_json::{Value, json};
use tokio::time::sleep;
use watchword_api::{ClientProtocol, OidcClientChange, SamlClientChange};
use watchword_base::clock;
use watchword_core::client::EapMethod;
use watchword_radius::attribute::AttributeType;

use super::person::{ASKED, PASSWORD, Person};
use super::{Front, page};
use crate::adfs::Farm;
use crate::harness::{
    Accepted, Answer, Asked, LdapApplication, Nas, Outcome as _, Pages, PlugIn, Question, Scene,
    Sent, text, texts,
};
use crate::radius::eap::Wifi;
use crate::soap::script::Script;
use crate::web::entra::stand_in::{Entra, member};
use crate::web::proxy::{NAVIGATION, Proxy};
use crate::web::{entra, proxy, saml};

const SITE: &str = "https://site.example.com";
/// How long a gateway or a plug-in keeps asking: longer than a call may take.
const WAIT_SECONDS: u32 = 130;
const RETRANSMIT_SECONDS: u32 = 3;
const SECOND: Duration = Duration::from_secs(1);

pub(super) struct Applications {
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
    pub(super) async fn add(at: &Scene) -> Self {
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
        let all = Self {
            vpn: at.client("vpn").await,
            wifi: Wifi::add(at, |it| it.timeout_ms = None).await,
            ldap: at.ldap_application("ldap", "10.1.0.1", |_| {}).await,
            shop_key: at.shop_key(&["logins.decide"]).await,
            farm: Farm::add(at, "farm", true).await,
            script: Script::new(at, &["logins.decide"]).await,
            windows: at.plug_in("windows", |_| {}).await,
            entra: entra::set_up(at).await,
        };
        // No application allows security questions by default.
        at.set("questions.asked", "1").await;
        at.groups(&[ASKED]).await;
        for name in ["vpn", "shop", "farm", "windows", "portal", "console", "oidc", "saml", "site"]
        {
            let questions = texts(&[&format!("{ASKED}: questions")]);
            at.edit_client(name, |it| it.second_factor_of = questions).await.done();
        }
        all
    }

    /// Returns whether the application lets the user in.
    pub(super) async fn sign_in(&self, person: &Person) -> bool {
        let Person { at, name, .. } = person;
        match person.front {
            Front::Radius => self.by_radius(person).await,
            Front::Eap => self.by_eap(person).await,
            Front::Ldap => match person.types_everything().await {
                Some(typed) => self.ldap.binds(name, &typed).await,
                None => false,
            },
            Front::Rest => by_api(&self.shop_key, person).await["status"] == "accepted",
            Front::Adfs => {
                let login = by_api(&self.farm.secret, person).await;
                let body =
                    json!({ "attempt": login["attempt"], "username": name, "sign_in": name });
                at.request(&self.farm.secret, &format!("POST /redemptions {body}"), &[])
                    .await
                    .status
                    == 204
            }
            Front::Soap => {
                self.script.about(name, "PfAuthUser_4", &[]).await.get("PfAuthUser_4Result")
                    == "true"
            }
            Front::Windows => self.by_plug_in(person).await,
            Front::Portal => page::at_own_site(Pages::Portal, person).await,
            Front::Console => page::at_own_site(Pages::Console, person).await,
            Front::Oidc => {
                let query =
                    format!("client_id=oidc&redirect_uri={SITE}/&response_type=code&scope=openid");
                page::for_application(&format!("/sso/oidc/authorize?{query}"), person).await
            }
            Front::Saml => page::for_application(&saml::link(&saml::request("", "")), person).await,
            Front::ForwardAuth => {
                let answer = Proxy::Caddy.ask(at, &format!("{SITE}/"), &NAVIGATION).await;
                page::for_application(proxy::header(&answer, "location"), person).await
            }
            Front::Entra => {
                let call = self.entra.call(&member(person.serial as u64, name));
                let mut tab = entra::arrive(at, &self.entra, &call).await;
                tab.press("Continue", &[]).await;
                page::answer(tab, person).await
            }
        }
    }

    async fn by_radius(&self, person: &Person) -> bool {
        let mut answer =
            exchange(&self.vpn, &self.vpn.sealed(&Question::login(&person.name, PASSWORD))).await;
        if answer.code == Asked {
            let seconds = answer.first(AttributeType::SESSION_TIMEOUT).expect("a deadline");
            person.sees_seconds_left(
                u32::from_be_bytes(seconds.try_into().expect("a number")).into(),
            );
            let Some(code) = person.types().await else { return false };
            answer = self.vpn.ask(&Question::login(&person.name, code).answering(&answer)).await;
        }
        answer.code == Accepted
    }

    async fn by_eap(&self, person: &Person) -> bool {
        let Some(typed) = person.types_everything().await else { return false };
        let mut device = self.wifi.device(EapMethod::TtlsPap, &person.name, &typed);
        loop {
            let sent = self.wifi.nas.sealed(&device.question());
            let answer = exchange(&self.wifi.nas, &sent).await;
            device.take(&answer, &sent);
            if answer.code != Asked {
                return answer.code == Accepted;
            }
        }
    }

    async fn by_plug_in(&self, person: &Person) -> bool {
        let asked = self.windows.check(&person.name, "", "").await;
        let transaction = asked.transaction();
        let typed = if person.method.is_on_phone() {
            person.number.set(asked.number());
            for _ in 0..WAIT_SECONDS {
                if self.windows.poll(&transaction).await != "pending" {
                    break;
                }
                sleep(SECOND).await;
            }
            Some("")
        } else {
            person.types().await
        };
        let Some(typed) = typed else { return false };
        self.windows.check(&person.name, typed, &transaction).await.result() == "ACCEPT"
    }
}

/// Retransmits a request until it is answered, as gateways do.
async fn exchange(nas: &Nas, sent: &Sent) -> Answer {
    for _ in 0..WAIT_SECONDS / RETRANSMIT_SECONDS {
        nas.send_bytes(&sent.bytes);
        for pause in [SECOND / 20, RETRANSMIT_SECONDS * SECOND] {
            sleep(pause).await;
            if let Some(answer) = nas.receive_within(Duration::ZERO, sent).await {
                return answer;
            }
        }
    }
    panic!("the gateway gets no answer")
}

/// Returns the last status that a program with this key sees.
async fn by_api(key: &str, person: &Person) -> Value {
    let at = &person.at;
    let mut login =
        call(at, key, &format!("POST /authentications {}", json!({ "username": person.name })))
            .await;
    let id = login["id"].as_str().expect(&person.name).to_owned();
    let is_deadline =
        |seconds: &u64| login["expires"] == clock::rfc3339(clock::now().plus_ms(seconds * 1000));
    person.sees_seconds_left((0..=600).find(is_deadline).expect("a deadline"));
    person.number.set(serde_json::from_value(login["number"].clone()).expect("a number"));
    if person.method.is_on_phone() {
        while login["status"] == "open" {
            login = call(at, key, &format!("GET /authentications/{id}?wait=15")).await;
        }
    } else if let Some(code) = person.types().await {
        login = call(
            at,
            key,
            &format!("POST /authentications/{id}/answers {}", json!({ "answer": code })),
        )
        .await;
    }
    login
}

pub(super) async fn call(at: &Scene, key: &str, route: &str) -> Value {
    serde_json::from_str(&at.request(key, route, &[]).await.text).expect("JSON")
}

//! What the fronts do at a deputy that is alone, and what the cluster's fronts say meanwhile.

use std::time::Duration;

use futures::future::join_all;
use serde_json::json;
use tokio::time::Instant;
use watchword_api::{self as api, LoginAdvice};
use watchword_auth::AppAnswer;
use watchword_auth::own_directory::BASE;
use watchword_core::alone::Terms;
use watchword_core::client::EapMethod::TtlsPap;
use watchword_core::user::device::Contact;
use watchword_radius::attribute::AttributeType;
use watchword_sim::peer::provider::ProviderRequest;

use super::{
    PASSWORD, allow, flow_with_branch, flow_with_deputy, quick_login, terms, until, until_leased,
};
use crate::harness::ldap_message::{equal, message, search, who_am_i};
use crate::harness::*;
use crate::radius::eap::Wifi;

/// LDAP's result code for a server that cannot answer now.
const UNAVAILABLE: u32 = 52;

#[test]
#[ignore = "slow"]
fn radius_and_eap_go_on_for_the_clients_in_the_terms() {
    flow_with_branch(async |it| {
        let wifi = Wifi::add(&it.head, |_| {}).await;
        let guests = it.head.client_with("guests", |it| it.eap = texts(&["ttls-pap"])).await;
        let id = |name| it.head.look(|state| state.client_by_name(name).expect("a client").0);
        let clients = [id("vpn"), id("wifi")].into();
        allow(&it.head, &it.deputy, Terms { clients, ..terms(&[]) }).await;
        let mut stranded = wifi.device(TtlsPap, "alice", PASSWORD);
        stranded.round(&wifi.nas).await;
        it.cut().await;
        assert_eq!(it.branch_vpn.ask(&Question::status()).await.code, Accepted);
        assert!(it.deputy.run(async |node| node.admin.serves_alone()).await);

        let sent = it.branch_vpn.send(&Question::login("alice", &it.alice.both(it.odd().await)));
        let answer = it.branch_vpn.receive(&sent).await;
        assert_eq!(answer.code, Accepted);
        assert_eq!(it.branch_vpn.ask_again(&sent).await.bytes, answer.bytes);

        let mut device = wifi.device(TtlsPap, "alice", &it.alice.both(it.odd().await));
        // The gateway can still choose another node.
        let first = guests.sealed(&device.question());
        guests.at(2).assert_dropped(&first.bytes, "not_ready").await;
        assert_eq!(device.finish_at(&wifi.nas, &[2]).await.code, Accepted);

        // Another node may still reach the one that has this handshake.
        let round = wifi.nas.at(2).send(&stranded.question());
        assert!(wifi.nas.try_to_receive(&round).await.is_none());
    });
}

#[test]
#[ignore = "slow"]
fn an_ldap_application_goes_on_and_heeds_what_fork_and_replica_know() {
    flow_with_deputy(async |it| {
        it.head.set("fraud.block_days", "1").await;
        it.head.user("svc").with_password(PASSWORD).await;
        it.head.user("jo").with_password(PASSWORD).await;
        let (app, address) = (it.deputy.app("jo").await, LdapConnection::address());
        let wiki =
            it.deputy.ldap_application("wiki", &address, |it| it.lookup_accounts = texts(&["svc"]));
        let wiki = wiki.await;
        it.cut().await;

        let mut looking = it.deputy.connect_ldap().await;
        assert_eq!(looking.bind("", "").await, 0, "a balancer's health check");
        assert_eq!(looking.bind("svc", PASSWORD).await, 0);
        let (code, found) = looking.ask(&search(BASE, 2, &equal("uid", "jo"), &["1.1"])).await;
        assert!(code == 0 && found.contains("uid=jo"), "{found}");

        let mut own = it.deputy.connect_ldap().await;
        let mut others = [it.deputy.connect_ldap().await, it.deputy.connect_ldap().await];
        let burst = join_all(others.iter_mut().map(|other| other.bind("jo", PASSWORD)));
        let approve = async {
            it.deputy.wait(Duration::from_secs(1)).await;
            app.say(AppAnswer::Approve).await.done();
        };
        let (code, others, ()) = tokio::join!(own.bind("jo", PASSWORD), burst, approve);
        assert_eq!((code, others), (0, vec![0, 0]));

        let sent = it.branch_vpn.send(&Question::login("jo", PASSWORD));
        app.say(AppAnswer::Fraud).await.done();
        it.branch_vpn.receive(&sent).await;
        own.send(&message(9, &who_am_i())).await;
        own.assert_closed(UNAVAILABLE, "blocked, disabled or deleted").await;

        let body = api::BlockSpec { reason: "leaked".to_owned(), ..api::BlockSpec::default() };
        it.head.perform(api::BlockUser { user: "svc".to_owned(), body }).await.done();
        assert!(wiki.binds("svc", PASSWORD).await, "it cannot know");
        it.deputy.reconnect();
        let is_blocked =
            || it.deputy.look(|state| state.named("svc").is_some_and(|it| it.1.block.is_some()));
        until("the replica knows", is_blocked).await;
        let answer = wiki.bind("svc", PASSWORD).await;
        assert!(matches!(&answer, BindAnswer::Unavailable(why) if why.contains("modified after")));
    });
}

#[test]
#[ignore = "slow"]
fn pushes_texts_and_calls_work_with_their_reports() {
    flow_with_deputy(async |it| {
        let carrier = it.head.carrier().await;
        for name in ["jo", "sam", "cal", "pia"] {
            it.head.user(name).with_password(PASSWORD).await;
        }
        let numbers = [("sam", 0), ("sam", 1), ("cal", 2), ("pia", 3)];
        for (name, end) in numbers {
            let contact = if name == "sam" { Contact::Text } else { Contact::Call };
            it.head.add_phone(name, &format!("+49 30 2273000{end}"), contact).await;
        }
        it.head.set_temporary_pin("pia", "8302").await;
        it.head.edit_client("vpn", |it| it.number_matching = Some(false)).await.done();
        let (app, vpn) = (it.deputy.app("jo").await, &it.branch_vpn);
        app.subscribe("jo").await.done();
        // A phone that already waits must hear of the fork's logins.
        let log_in = async {
            it.cut().await;
            vpn.send(&Question::login("jo", PASSWORD))
        };
        let (mut asked, sent) = tokio::join!(app.listen(Duration::from_secs(20)), log_in);
        let is_push = |request: &ProviderRequest| matches!(request, ProviderRequest::Push(_));
        until("the phone is woken", || carrier.requests().iter().any(is_push)).await;
        app.answer(asked.remove(0), AppAnswer::Approve.into()).await.done();
        assert_eq!(vpn.receive(&sent).await.code, Accepted);
        assert_eq!(app.username().await.done(), "jo");
        let began = Instant::now();
        app.give_key().await.refused();
        assert!(began.elapsed() < Duration::from_secs(1), "a change waits for no leader");

        let login = Question::login("sam", PASSWORD);
        let login = login.with(AttributeType::CALLING_STATION_ID, b"192.0.2.7");
        assert_eq!(vpn.ask(&login).await.code, Asked);
        let lost = carrier.text(0).await.0;
        it.deputy
            .tell_of_text(&[("MessageStatus", "undelivered"), ("To", &format!("+{lost}"))])
            .await;
        let asked = vpn.ask(&login).await;
        let (number, passcode) = carrier.text(1).await;
        assert_ne!(number, lost);
        let answer = Question::login("sam", &passcode).answering(&asked);
        assert_eq!(vpn.ask(&answer).await.code, Accepted);

        // Pia must choose a new PIN, which only the cluster can keep.
        for (number, (name, keys, code)) in
            [("cal", "#", Accepted), ("pia", "8302#", Rejected)].into_iter().enumerate()
        {
            let sent = vpn.send(&Question::login(name, PASSWORD));
            let said = it.deputy.answer_call(carrier.call(number).await.1, &[keys]).await;
            assert!(said.contains("<Hangup/>"), "{name}: {said}");
            assert_eq!(vpn.receive(&sent).await.code, code, "{name}");
        }
    });
}

#[test]
#[ignore = "slow"]
fn each_front_of_the_cluster_asks_for_the_next_code_and_counts_no_failure() {
    flow_with_deputy(async |it| {
        let at = &it.head;
        at.set("lockout.passcode_failures", "1").await;
        let plug_in = at.plug_in("windows", |it| it.first_factor = text("none")).await;
        let farm = api::AdfsClientChange {
            federation_service: text("fs.example.org"),
            after_password: Some(true),
        };
        let (name, protocol) = ("farm".to_owned(), api::ClientProtocol::Adfs(farm));
        let body = api::ClientSpec { name: name.clone(), protocol, policy: Default::default() };
        at.perform(api::AddApplication { body }).await.done();
        let farm = at.perform(api::AddKey { name, body: Default::default() }).await.done();
        let ann = at.user("ann").with_password(PASSWORD).with_hotp().await;
        let body = api::GrantView { role: "owner".to_owned(), groups: Vec::new() };
        at.perform(api::AddAdministrator { user: "ann".to_owned(), body }).await.done();
        let mut console = at.browser(Pages::Console);
        console.sign_in("ann", PASSWORD, &ann.passcode(0)).await;
        it.cut().await;
        let code = it.alice.passcode(it.odd().await);

        let mut portal = at.browser(Pages::Portal);
        portal.send("/sign-in", &format!("username=alice&password={PASSWORD}")).await;
        let page = portal.send("/sign-in/next", &format!("answer={code}")).await;
        assert!(page.text.contains("That code cannot be used right now."), "{page:?}");

        let (username, password) = ("alice".to_owned(), text(PASSWORD));
        let body = api::SignIn {
            username,
            password,
            passcode: text(&code),
            portal: true,
            ..Default::default()
        };
        let refused = at.perform(api::CreateSession { body }).await.done();
        assert_eq!(refused.login.advice, Some(LoginAdvice::NextCode));

        let route =
            format!("POST /authentications {}", json!({ "username": "alice", "passcode": code }));
        let refused = at.request(&farm.secret.expect("a secret"), &route, &[]).await;
        assert!(refused.text.contains(r#""advice":"next_code""#), "{refused:?}");

        let refused = plug_in.check("alice", &code, "").await;
        assert_eq!(refused.result(), "REJECT");
        assert!(refused.detail("message").starts_with("Wait until your passcode changes."));

        let form = format!("method=passcode&passcode={code}");
        let page = console.send("/people/named/alice/verify", &form).await;
        assert!(page.text.contains("Ask the caller for the next passcode"), "{page:?}");

        let next = it.alice.passcode(it.even().await);
        let page = portal.send("/sign-in/next", &format!("answer={next}")).await;
        assert!(page.text.contains("Sign out"), "one failure would have locked her: {page:?}");
    });
}

#[test]
#[ignore = "slow"]
fn a_site_that_is_alone_lets_no_non_member_in() {
    flow_with_deputy(async |branch| {
        let bob =
            branch.head.user("bob").with_password(PASSWORD).with_totp().in_groups(&["vpn"]).await;
        let limit =
            branch.head.edit_client("vpn", |it| it.allowed_groups = Some(vec!["vpn".into()]));
        limit.await.expect("a limit");
        until_leased(&branch.deputy).await;
        branch.cut().await;
        let step = branch.odd().await;
        assert_eq!(branch.at_branch(step).await, Some(Rejected));
        assert_eq!(quick_login(&branch.branch_vpn, "bob", &bob.both(step)).await, Some(Accepted));
    });
}

//! Who may ask: keys, addresses, rates and policies, and a node that cannot decide.

use std::net::IpAddr;
use std::time::Duration;

use watchword_api::{self as api, KeySpec};
use watchword_base::sender::Sender;

use crate::harness::{Call, Outcome as _, PlugIn, approval, flow, flow_of_three, text, texts};

#[test]
fn a_key_counts_only_for_its_protocol_and_from_its_addresses() {
    flow(async |at| {
        let (windows, jo) = (at.plug_in("windows", |_| {}).await, at.user("jo").with_hotp().await);
        let with_key = |key: &str| PlugIn { key: key.to_owned(), ..windows.clone() };
        let from = |sender| PlugIn { sender, ..windows.clone() };
        let shop = at.shop_key(&["logins.decide"]).await;
        for (plug_in, result) in [
            (with_key(&shop), "401 4033"),
            (with_key(&windows.key[..windows.key.len() - 1]), "401 4033"),
            (with_key(""), "401 4033"),
            (from(Sender::At(IpAddr::from([198, 51, 100, 7]))), "403 303"),
            (from(Sender::Behind(IpAddr::from([192, 0, 2, 7]))), "403 303"),
        ] {
            let reply = plug_in.check("jo", &jo.passcode(0), "").await;
            assert_eq!(reply.result(), result);
            assert!(!reply.body.to_string().contains("wwk_"), "{reply:?}");
        }
        assert_eq!(at.attempts().await.len(), 0);
        let (secret, route) = (windows.key.clone(), "GET /users".to_owned());
        let call = Call { secret, key: "1".to_owned(), route, body: String::new() };
        assert_eq!(at.send(&call).await.status, 401);

        let ending_in_a_slash = with_key(&format!("{}/", windows.key));
        assert_eq!(ending_in_a_slash.check("jo", &jo.passcode(0), "").await.result(), "ACCEPT");
        let keys = at.perform(api::ListKeys {}).await.done();
        let id = keys.into_iter().find(|key| key.client == "windows").expect("its key").id;
        at.perform(api::RemoveKey { id }).await.done();
        assert_eq!(windows.check("jo", &jo.passcode(1), "").await.result(), "401 4033");
    });
}

#[test]
fn the_registry_values_identify_a_user_by_account_name_and_realm() {
    flow(async |at| {
        let windows = at.plug_in("windows", |_| {}).await;
        let name = "windows".to_owned();
        let values = at.perform(api::ShowApplicationSetup { name }).await.done().values;
        for (name, value) in [("send_upn", "0"), ("resolve_upn", "1"), ("default_realm", "DOMAIN")]
        {
            let is_listed = values.iter().any(|it| it.name == name && it.value == value);
            assert!(is_listed, "{name} must be {value}: {values:?}");
        }

        let jo = at.user("jo@corp.example").with_hotp().await;
        at.user("jo@lab.example").await;
        let sam = at.user("sam").with_hotp().await;
        for (user, realm, passcode, is_accepted) in [
            ("jo", "LAB", jo.passcode(0), false),
            ("jo", "", jo.passcode(0), false),
            ("jo", "CORP", jo.passcode(0), true),
            ("sam", "CORP", sam.passcode(0), true),
        ] {
            let form = format!("pass={passcode}&realm={realm}&user={user}");
            let reply = windows.send("POST", "/validate/check", form).await;
            assert_eq!(reply.result() == "ACCEPT", is_accepted, "{user} in {realm:?}: {reply:?}");
        }
    });
}

#[test]
fn the_registry_values_limit_each_wait_and_restart_after_a_wrong_password() {
    flow(async |at| {
        at.plug_in("plain", |_| {}).await;
        at.plug_in("checked", |it| it.first_factor = text("local")).await;
        for (client, restarts) in [("plain", "0"), ("checked", "1")] {
            let name = client.to_owned();
            let values = at.perform(api::ShowApplicationSetup { name }).await.done().values;
            for (name, value) in [
                ("otp_fail_return_to_first_step", restarts),
                ("resolve_timeout", "5000"),
                ("connect_timeout", "5000"),
                ("send_timeout", "5000"),
                ("receive_timeout", "30000"),
            ] {
                let is_listed = values.iter().any(|it| it.name == name && it.value == value);
                assert!(is_listed, "{name} must be {value} for {client}: {values:?}");
            }
        }
    });
}

#[test]
fn an_offline_refill_gets_the_code_that_revokes_offline_data() {
    flow(async |at| {
        let windows = at.plug_in("windows", |_| {}).await;
        let form = "pass=&refilltoken=1&serial=WAN0001".to_owned();
        let reply = windows.send("POST", "/validate/offlinerefill", form).await;
        assert_eq!(reply.result(), "400 905");
    });
}

#[test]
fn unsafe_rules_and_keys_that_allow_more_are_refused() {
    flow(async |at| {
        at.plug_in("windows", |_| {}).await;
        at.edit_client("windows", |it| it.number_matching = Some(false)).await.refused();
        at.edit_client("windows", |it| it.trusted_networks = texts(&["::/0"])).await.refused();
        at.edit_client("windows", |it| it.exempt = text("undelivered")).await.refused();
        let body = KeySpec { permissions: texts(&["users.see"]), ..KeySpec::default() };
        assert!(at.perform(api::AddKey { name: "windows".to_owned(), body }).await.is_err());
        let after_password = at.edit_client("windows", |it| {
            (it.first_factor, it.number_matching) = (text("local"), Some(false));
        });
        after_password.await.done();
    });
}

#[test]
fn the_rate_limits_checks_but_loses_no_approval() {
    flow(async |at| {
        let windows = at.plug_in("windows", |it| it.rate = Some(1)).await;
        at.user("jo").await;
        let app = at.app("jo").await;
        let asked = windows.check("jo", "", "").await;
        app.say(approval(asked.number(), "")).await.done();
        for transaction in ["", "1"] {
            assert_eq!(windows.check("jo", "", transaction).await.result(), "429 303");
        }
        assert_eq!(windows.poll(&asked.transaction()).await, "accept");
        assert_eq!(windows.check("jo", "", &asked.transaction()).await.result(), "ACCEPT");
        assert_eq!(at.counted("watchword_privacyidea_requests_total{result=\"rate_limited\"}"), 2);
    });
}

#[test]
#[ignore = "slow"]
fn a_node_that_is_cut_off_answers_without_a_body_and_another_ends_the_login() {
    flow_of_three(async |at| {
        let windows = at.plug_in("windows", |_| {}).await;
        let jo = at.user("jo").with_hotp().await;
        let app = at.node(1).app("jo").await;
        let asked = windows.check("jo", "", "").await;
        let id = asked.transaction();
        at.fall_silent();
        at.wait(Duration::from_secs(15)).await;
        app.say(approval(asked.number(), "")).await.done();
        let poll = format!("/validate/polltransaction?transaction_id={id}");
        for reply in [
            windows.send("GET", &poll, String::new()).await,
            windows.check("jo", "", &id).await,
            windows.check("jo", &jo.passcode(0), "").await,
        ] {
            assert!(reply.status == 503 && reply.body.is_null(), "{reply:?}");
        }
        assert_eq!(windows.at_node(2).check("jo", "", &id).await.result(), "ACCEPT");
    });
}

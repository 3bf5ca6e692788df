//! What a client demands and allows: factors, trusted networks, remembered logins, its pace and its
//! secrets.

use watchword_api::{
    self as api, ClientEdit, ClientProtocol, ClientView, DirectoryFields, DirectorySpec, LdapEdit,
    PolicyChange, RadiusChange,
};
use watchword_core::client::Requirement;
use watchword_core::user::device::Contact;
use watchword_radius::attribute::AttributeType;
use watchword_radius::packet::Code;

use crate::harness::{
    Accepted, Asked, Nas, Outcome as _, Question, Rejected, Scene, User, flow, flow_of_three,
    minutes, text, texts,
};

const NUMBER: &str = "+49 30 22730000";

/// Jo, who has a password and a token.
async fn jo(at: &Scene) -> User {
    at.user("jo").with_password("correct horse").with_hotp().await
}

/// A login of jo's from `station`.
fn from(station: &str, typed: &str) -> Question {
    Question::login("jo", typed).with(AttributeType::CALLING_STATION_ID, station.as_bytes())
}

async fn code_of(nas: &Nas, question: Question) -> Code {
    nas.ask(&question).await.code
}

/// Changes the addresses, the secret or the rules for signing of the client `vpn`.
async fn edit_radius(at: &Scene, radius: RadiusChange) -> Result<ClientView, String> {
    let edit =
        ClientEdit { protocol: Some(ClientProtocol::Radius(radius)), ..ClientEdit::default() };
    let edited = at
        .perform(api::EditApplication { name: "vpn".to_owned(), body: edit })
        .await
        .map(|edited| edited.record);
    edited.map_err(|error| error.to_string())
}

#[test]
fn a_directory_s_password_is_read_whole_where_nothing_else_is_demanded() {
    flow(async |at| {
        at.directory(|_, typed| {
            ["summer,202612", "never,call", "plain"].contains(&typed).then(Vec::new)
        })
        .await;
        let vpn = at.client_with("vpn", |it| {
            it.first_factor = text("corp");
            it.second_factor = text("none");
        });
        let (vpn, jo) = (vpn.await, at.user("jo").with_hotp().await);
        for typed in ["summer,202612", "never,call", "plain"] {
            assert_eq!(vpn.login("jo", typed).await, Accepted, "{typed}");
        }
        // A user may still type the passcode.
        let typed = format!("plain,{}", jo.passcode(0));
        assert_eq!(vpn.login("jo", &typed).await, Accepted);
    });
}

#[test]
fn a_directory_that_hides_who_is_unknown_must_be_asked_last() {
    flow(async |at| {
        at.client("vpn").await;
        for (name, template) in [("people", "uid={user},dc=example"), ("domain", "{user}@example")]
        {
            let fields = DirectoryFields::Ldap(LdapEdit {
                servers: Some(vec!["ldaps://ldap.example".to_owned()]),
                fingerprints: Some(vec!["ab".repeat(32)]),
                template: text(template),
                ..LdapEdit::default()
            });
            let spec = DirectorySpec { name: name.to_owned(), fields };
            at.perform(api::AddDirectory { body: spec }).await.done();
        }
        let said = at.edit_client("vpn", |it| it.first_factor = text("people,domain")).await;
        let said = said.refused();
        assert!(said.contains("directory people must be last"), "{said}");
        at.edit_client("vpn", |it| it.first_factor = text("domain,people")).await.done();
    });
}

#[test]
fn the_first_factor_is_enough_where_the_client_demands_no_other() {
    flow(async |at| {
        let vpn = at.client_with("vpn", |it| it.second_factor = text("none")).await;
        jo(&at).await;
        assert_eq!(vpn.login("jo", "correct horse").await, Accepted);
        let reason = "first factor alone, as the client demands no other";
        assert_eq!(at.last_reason().await, reason);
        assert_eq!(vpn.login("jo", "correct house").await, Rejected);
        assert_eq!(vpn.login("nobody", "correct horse").await, Rejected);

        let said = at.edit_client("vpn", |it| it.first_factor = text("none")).await.refused();
        assert!(said.contains("must require a second factor"), "{said}");
        for (factors, reason) in [
            ("totp,app,totp", "totp is listed more than once"),
            ("totp,pigeon", "second factor \"pigeon\"; valid values: none, any, totp, hotp"),
        ] {
            let said = at.edit_client("vpn", |it| it.second_factor = text(factors)).await.refused();
            assert!(said.contains(reason), "{said}");
        }
    });
}

#[test]
fn the_first_factor_is_enough_for_those_whom_the_client_exempts() {
    flow(async |at| {
        let vpn = at.client("vpn").await;
        jo(&at).await;
        at.user("mo").with_password("correct horse").await;
        at.edit_user("jo", |it| it.enabled = Some(false)).await.done();
        for (exempt, jo, mo) in [
            ("disabled", Accepted, Rejected),
            ("undelivered,unenrolled:2999-01-31", Rejected, Accepted),
            ("unenrolled:2001-01-31", Rejected, Rejected),
            ("none", Rejected, Rejected),
        ] {
            let shown = at.edit_client("vpn", |it| it.exempt = text(exempt)).await.done();
            assert_eq!(shown.exempt, exempt);
            assert_eq!(vpn.login("jo", "correct horse").await, jo, "{exempt}");
            assert_eq!(vpn.login("mo", "correct horse").await, mo, "{exempt}");
            assert_eq!(vpn.login("mo", "correct house").await, Rejected, "{exempt}");
        }
        for (exempt, reason) in
            [("unenrolled:soon", "invalid date"), ("everybody", "valid values: none, disabled")]
        {
            let said = at.edit_client("vpn", |it| it.exempt = text(exempt)).await.refused();
            assert!(said.contains(reason), "{said}");
        }
    });
}

#[test]
fn who_has_no_token_and_cannot_be_texted_is_let_in_where_the_client_exempts_him() {
    flow(async |at| {
        let vpn = at.client_with("vpn", |it| it.exempt = text("undelivered")).await;
        at.carrier().await;
        at.cut("carrier");
        jo(&at).await;
        at.user("mo").with_password("correct horse").await;
        for (user, code) in [("jo", Asked), ("mo", Accepted)] {
            at.add_phone(user, NUMBER, Contact::Text).await;
            assert_eq!(vpn.login(user, "correct horse").await, code, "{user}");
        }
        let reason = "first factor alone, as nobody could be texted or called";
        assert_eq!(at.last_reason().await, reason);
    });
}

#[test]
fn users_who_have_no_device_yet_are_exempt_until_the_day_that_is_set() {
    flow(async |at| {
        // The simulation begins on 15 January 2027.
        let vpn = at.client_with("vpn", |it| it.exempt = text("unenrolled:2027-01-17")).await;
        at.user("mo").with_password("correct horse").await;
        assert_eq!(vpn.login("mo", "correct horse").await, Accepted);
        at.pass(minutes(2 * 24 * 60)).await;
        assert_eq!(vpn.login("mo", "correct horse").await, Rejected);
    });
}

#[test]
fn a_factor_that_the_client_does_not_allow_is_refused_with_a_reason() {
    flow(async |at| {
        let vpn = at.client_with("vpn", |it| it.second_factor = text("totp")).await;
        let jo = jo(&at).await;
        assert_eq!(vpn.login("jo", &jo.both(0)).await, Rejected);
        assert_eq!(at.last_reason().await, "the client does not allow this second factor");
        let alone = vpn.login("jo", "correct horse").await;
        assert_eq!(alone, Rejected, "there is nothing to ask for");
        at.edit_client("vpn", |it| it.second_factor = text("hotp,totp")).await.done();
        assert_eq!(vpn.login("jo", &jo.both(0)).await, Accepted);
    });
}

#[test]
fn a_user_from_a_trusted_network_is_asked_for_the_password_alone() {
    flow(async |at| {
        let networks = texts(&["192.0.2.0/24", "2001:db8::/64"]);
        let vpn = at.client_with("vpn", |it| it.trusted_networks = networks).await;
        jo(&at).await;
        for station in ["192.0.2.7", "2001:db8::7"] {
            assert_eq!(code_of(&vpn, from(station, "correct horse")).await, Accepted);
            assert_eq!(at.last_reason().await, "first factor, from a trusted network");
            assert_eq!(code_of(&vpn, from(station, "correct house")).await, Rejected);
        }
        for station in ["192.0.3.7", "00-11-22-33-44-55"] {
            assert_eq!(code_of(&vpn, from(station, "correct horse")).await, Asked, "{station}");
        }
        // The address of the client is not the place of its users.
        let own = texts(&[vpn.address()]);
        at.edit_client("vpn", |it| it.trusted_networks = own).await.done();
        let silent = vpn.login("jo", "correct horse").await;
        assert_eq!(silent, Asked, "nobody knows from where");
        at.edit_client("vpn", |it| it.trusted_networks = texts(&[])).await.done();
        assert_eq!(code_of(&vpn, from("192.0.2.7", "correct horse")).await, Asked);
        let home = texts(&["home"]);
        let said = at.edit_client("vpn", |it| it.trusted_networks = home).await.refused();
        assert!(said.contains("invalid IP address or range \"home\""), "{said}");
    });
}

#[test]
fn where_a_user_is_said_to_be_counts_only_if_the_request_is_signed() {
    flow(async |at| {
        let vpn = at.client_with("vpn", |it| {
            it.trusted_networks = texts(&["192.0.2.0/24"]);
            it.remember_seconds = Some(3_600);
        });
        let (vpn, jo) = (vpn.await, jo(&at).await);
        let need_not_sign = RadiusChange {
            require_message_authenticator: Some(Requirement::No),
            ..RadiusChange::default()
        };
        edit_radius(&at, need_not_sign).await.done();
        let unsigned = |typed: &str| from("192.0.2.7", typed).unsigned();
        assert_eq!(code_of(&vpn, unsigned("correct horse")).await, Asked);
        assert_eq!(code_of(&vpn, unsigned(&jo.both(0))).await, Accepted);
        let again = code_of(&vpn, unsigned("correct horse")).await;
        assert_eq!(again, Asked, "the address is anybody's word");
        let there = code_of(&vpn, from("192.0.2.7", "correct horse")).await;
        assert_eq!(there, Accepted, "the network is trusted");
        at.edit_client("vpn", |it| it.trusted_networks = texts(&[])).await.done();
        let there = code_of(&vpn, from("192.0.2.7", "correct horse")).await;
        assert_eq!(there, Asked, "and nobody has signed that jo was there");
    });
}

#[test]
#[ignore = "slow"]
fn a_login_is_remembered_on_every_node_for_as_long_and_as_far_as_the_client_says() {
    flow_of_three(async |at| {
        let vpn = at.client_with("vpn", |it| it.remember_seconds = Some(3_600)).await;
        let jo = jo(&at).await;
        let [here, there] = ["192.0.2.7", "192.0.2.8"];
        assert_eq!(code_of(&vpn, from(here, "correct horse")).await, Asked);
        assert_eq!(code_of(&vpn, from(here, &jo.both(0))).await, Accepted);
        for node in at.nodes() {
            let vpn = vpn.at(node.number());
            // The same passcode again: some clients log in twice for one connection.
            assert_eq!(code_of(&vpn, from(here, &jo.both(0))).await, Accepted);
            assert_eq!(node.last_reason().await, "first factor, both were shown lately");
            assert_eq!(code_of(&vpn, from(there, "correct horse")).await, Asked);
        }
        // A right passcode is used up even if it was not needed.
        assert_eq!(code_of(&vpn, from(here, &jo.both(1))).await, Accepted);
        assert!(at.last_reason().await.starts_with("passcode of "));
        assert_eq!(code_of(&vpn.at(1), from(there, &jo.both(1))).await, Rejected);
        assert_eq!(at.last_reason().await, "passcode used already");
        // The hour began with the first login, and no later login extends it.
        at.pass(minutes(59)).await;
        assert_eq!(code_of(&vpn.at(2), from(here, "correct horse")).await, Accepted);
        at.pass(minutes(1)).await;
        assert_eq!(code_of(&vpn.at(2), from(here, "correct horse")).await, Asked);
    });
}

#[test]
fn a_login_is_remembered_no_longer_than_the_device_is_there() {
    flow(async |at| {
        let vpn = at.client_with("vpn", |it| it.remember_seconds = Some(3_600)).await;
        let jo = jo(&at).await;
        assert_eq!(code_of(&vpn, from("192.0.2.7", &jo.both(0))).await, Accepted);
        assert_eq!(code_of(&vpn, from("192.0.2.7", "correct horse")).await, Accepted);
        at.revoke_first_device("jo").await;
        assert_eq!(code_of(&vpn, from("192.0.2.7", "correct horse")).await, Rejected);
        assert_eq!(at.last_reason().await, "user has no device");
    });
}

#[test]
fn the_old_secret_counts_beside_the_new_one_for_a_while() {
    flow(async |at| {
        let old = at.client("vpn").await;
        let new = old.knowing("brand-new-secret");
        let jo = jo(&at).await;
        assert_eq!(old.login("jo", &jo.both(0)).await, Accepted);
        let change = |keep_old_secret_seconds| RadiusChange {
            secret: text("brand-new-secret"),
            keep_old_secret_seconds,
            ..RadiusChange::default()
        };
        edit_radius(&at, change(3_600)).await.done();
        // Each client gets an answer under the secret that it has used, whether it signs or not.
        for (vpn, counter) in [(&old, 1), (&new, 2), (&old, 3)] {
            assert_eq!(vpn.login("jo", &jo.both(counter)).await, Accepted);
            assert_eq!(code_of(vpn, Question::status()).await, Accepted);
        }
        let need_not_sign = RadiusChange {
            require_message_authenticator: Some(Requirement::No),
            ..RadiusChange::default()
        };
        let shown = edit_radius(&at, need_not_sign).await.done();
        assert!(shown.old_secret_until.is_some());
        assert!(shown.seen_signing, "the client is the same");
        for (vpn, counter) in [(&old, 4), (&new, 5)] {
            let unsigned = Question::login("jo", &jo.both(counter)).unsigned();
            assert_eq!(code_of(vpn, unsigned).await, Accepted);
        }
        let neither = old.knowing("some-other-secret");
        let unsigned = neither.sealed(&Question::login("jo", &jo.both(6)).unsigned());
        neither.assert_dropped(&unsigned.bytes, "secret_mismatch").await;

        // The old secret becomes invalid after the hour, or at once if the administrator grants no
        // time.
        at.pass(minutes(60)).await;
        let status = old.sealed(&Question::status());
        old.assert_dropped(&status.bytes, "bad_message_authenticator").await;
        assert_eq!(new.login("jo", &jo.both(7)).await, Accepted);
        edit_radius(&at, change(3_600)).await.done();
        edit_radius(&at, change(0)).await.done();
        let status = old.sealed(&Question::status());
        old.assert_dropped(&status.bytes, "bad_message_authenticator").await;
        let said = edit_radius(&at, change(1_000 * 24 * 3_600)).await.refused();
        assert!(said.contains("at most 90 days"), "{said}");
    });
}

#[test]
fn what_one_gateway_of_a_range_can_do_is_not_demanded_of_the_others() {
    flow(async |at| {
        let updated = at.client("vpn").await;
        let (old, proxy) = (at.client("old").await, at.client("proxy").await);
        // From now on, all of them are one client.
        for name in ["old", "proxy"] {
            at.perform(api::RemoveApplication { name: name.to_owned() }).await.done();
        }
        let all = RadiusChange { addresses: texts(&["0.0.0.0/0"]), ..RadiusChange::default() };
        edit_radius(&at, all).await.done();
        let jo = jo(&at).await;
        let unsigned = |counter| Question::login("jo", &jo.both(counter)).unsigned();
        let by_proxy = |counter| unsigned(counter).with(AttributeType::PROXY_STATE, b"hop");
        assert_eq!(updated.login("jo", &jo.both(0)).await, Accepted);
        assert_eq!(code_of(&old, unsigned(1)).await, Accepted);
        assert_eq!(code_of(&proxy, by_proxy(2)).await, Accepted);
        assert_eq!(code_of(&proxy, by_proxy(3)).await, Accepted);
        // From each gateway the node demands only what that gateway has shown before.
        let sent = updated.sealed(&unsigned(4));
        updated.assert_dropped(&sent.bytes, "no_message_authenticator").await;
        let sent = old.sealed(&by_proxy(4));
        old.assert_dropped(&sent.bytes, "proxy_state_unsigned").await;
        assert_eq!(code_of(&old, unsigned(4)).await, Accepted);
        let shown = at.perform(api::ShowApplication { name: "vpn".to_owned() }).await.done().record;
        assert_eq!(shown.seen_signing_from, [updated.address()]);
        assert_eq!(shown.seen_without_proxy_from, [updated.address(), old.address()]);
    });
}

#[test]
fn a_client_that_sends_more_than_it_may_is_not_answered() {
    flow(async |at| {
        let vpn = at.client_with("vpn", |it| {
            it.second_factor = text("none");
            it.rate = Some(5);
        });
        let vpn = vpn.await;
        let other = at.client_with("other", |it| it.second_factor = text("none")).await;
        jo(&at).await;
        let sent: Vec<_> =
            (0..8).map(|_| vpn.send(&Question::login("jo", "correct horse"))).collect();
        let others = other.login("jo", "correct horse").await;
        assert_eq!(others, Accepted, "others are not concerned");
        assert_eq!(at.dropped("too_fast"), 3);
        // The client gets its answer as soon as it may send again.
        for sent in &sent {
            assert_eq!(vpn.ask_again(sent).await.code, Accepted);
        }
    });
}

#[test]
fn a_client_is_told_of_that_waits_for_less_time_than_people_have() {
    flow(async |at| {
        let advice = async |change: fn(&mut PolicyChange)| {
            at.edit_client("vpn", change).await.done().warnings().concat()
        };
        at.client("vpn").await;
        assert_eq!(advice(|_| {}).await, "", "nobody has an app, and nobody is called");
        at.set("app.url", "https://mfa.example.org").await;
        let said = advice(|_| {}).await;
        assert!(
            said.contains("after 10 s, but users have 60 s to approve a push notification"),
            "{said}"
        );
        assert!(said.ends_with("watchword application edit vpn --timeout 70s"), "{said}");
        at.carrier().await;
        let said = advice(|it| it.timeout_ms = Some(70_000)).await;
        assert!(said.contains("after 70 s, but users have 120 s to answer a voice call"), "{said}");
        assert!(said.ends_with("--timeout 120s"), "{said}");
        assert_eq!(advice(|it| it.timeout_ms = Some(120_000)).await, "");
        at.set("call.seconds", "130").await;
        let said = advice(|_| {}).await;
        assert!(
            said.ends_with("watchword settings set call.seconds 120"),
            "no client waits longer"
        );
        // No advice: either the client allows no calls, or it does not wait for the answer.
        assert_eq!(advice(|it| it.second_factor = text("totp,text")).await, "");
        let numbers = |it: &mut PolicyChange| {
            it.second_factor = text("app");
            it.number_matching = Some(true);
            it.timeout_ms = Some(10_000);
        };
        assert_eq!(advice(numbers).await, "");
    });
}

//! Attributes for accepted users: reply rules by group, and filters for the attributes of a RADIUS
//! server.

use watchword_radius::attribute::AttributeType;

use crate::harness::{
    Accepted, Answer, Outcome as _, Question, Rejected, flow, flow_of_three, text, texts,
};

/// Returns all values of an attribute in an answer.
fn told(answer: &Answer, kind: AttributeType) -> Vec<&[u8]> {
    assert_eq!(answer.code, Accepted);
    answer.all(kind).collect()
}

#[test]
fn a_user_is_told_what_the_rules_have_for_everybody_and_for_his_groups() {
    flow(async |at| {
        at.groups(&["staff", "admins"]).await;
        let vpn = at.client_with("vpn", |it| {
            it.first_factor = text("none");
            it.require_user_match = Some(false);
            it.reply = texts(&["Filter-Id=vpn", "staff: Class=staff", "admins: Class=admins"]);
        });
        let alice = at.user("alice").with_hotp().in_groups(&["staff", "other"]);
        let (vpn, alice) = (vpn.await, alice.await);
        let accept = vpn.ask(&Question::login("alice", &alice.passcode(0))).await;
        assert_eq!(told(&accept, AttributeType::FILTER_ID), [b"vpn"]);
        assert_eq!(told(&accept, AttributeType::CLASS), [b"staff"], "she is no admin");

        // An unknown user is in no group, and a refused user gets no attributes.
        let accept = vpn.ask(&Question::login("nobody", "")).await;
        assert_eq!(told(&accept, AttributeType::FILTER_ID), [b"vpn"]);
        assert_eq!(told(&accept, AttributeType::CLASS), [b""; 0]);
        let reject = vpn.ask(&Question::login("alice", &alice.wrong_passcode(1))).await;
        assert_eq!((reject.code, reject.first(AttributeType::FILTER_ID)), (Rejected, None));

        at.edit_client("vpn", |it| it.reply = texts(&["Class=0x01"])).await.done();
        let accept = vpn.ask(&Question::login("alice", &alice.passcode(1))).await;
        assert_eq!(accept.first(AttributeType::FILTER_ID), None, "all rules are replaced");
        assert_eq!(told(&accept, AttributeType::CLASS), [[1]]);
    });
}

#[test]
fn first_matching_rule_wins_for_single_values_and_lists_add_up() {
    flow(async |at| {
        let vpn = at.client_with("vpn", |it| it.first_factor = text("none")).await;
        let alice = at.user("alice").with_hotp().in_groups(&["admins", "staff"]).await;
        let cases = [
            // The first rule, the second, and how many attributes are sent.
            ("Cisco-AVPair=\"shell:priv-lvl=15\"", "Cisco-AVPair=\"shell:priv-lvl=1\"", 1),
            ("Cisco-AVPair=\"shell:priv-lvl=15\"", "Cisco-AVPair=\"PRIV-LVL*1\"", 1),
            ("Tunnel-Private-Group-Id=10", "Tunnel-Private-Group-Id=20", 1),
            ("Tunnel-Private-Group-Id:1=10", "Tunnel-Private-Group-Id:2=20", 1),
            ("Session-Timeout=60", "Session-Timeout=600", 1),
            ("Aruba-User-Vlan=10", "Aruba-User-Vlan=20", 1),
            ("PaloAlto-Admin-Role=superuser", "PaloAlto-Admin-Role=reader", 1),
            ("Class=\"OU=admins;\"", "Class=\"OU=staff;\"", 1),
            ("Class=admins", "Class=staff", 2),
            ("Filter-Id=admins", "Filter-Id=staff", 2),
            ("Fortinet-Group-Name=admins", "Fortinet-Group-Name=staff", 2),
            ("Cisco-AVPair=\"ip:route=10.1.0.0\"", "Cisco-AVPair=\"ip:route=10.2.0.0\"", 2),
        ];
        let kinds = [11, 25, 26, 27, 81].map(AttributeType);
        let mut counter = 0..;
        let mut sent = async |rules: &[&str]| {
            at.edit_client("vpn", |it| it.reply = texts(rules)).await.done();
            let passcode = alice.passcode(counter.next().expect("a counter"));
            let accept = vpn.ask(&Question::login("alice", &passcode)).await;
            let values = kinds.into_iter().flat_map(|kind| told(&accept, kind));
            values.map(<[u8]>::to_vec).collect::<Vec<_>>()
        };
        for (first, second, count) in cases {
            let alone = sent(&[first]).await;
            let both = sent(&[&format!("admins: {first}"), &format!("staff: {second}")]).await;
            assert_eq!((both.len(), &both[0]), (count, &alone[0]), "{first}");
        }
        sent(&["staff: Session-Timeout=60", "Session-Timeout=600"]).await;
        assert!(at.look(|state| state.applications_with_hidden_reply_values().is_empty()));
        sent(&["Session-Timeout=600", "staff: Session-Timeout=60"]).await;
        assert_eq!(at.look(|state| state.applications_with_hidden_reply_values().len()), 1);
    });
}

#[test]
fn what_a_directory_says_is_filtered_and_rules_follow_it() {
    flow_of_three(async |at| {
        at.groups(&["staff"]).await;
        at.directory(|_, password| {
            let said = || {
                vec![
                    (AttributeType::FILTER_ID, b"far".to_vec()),
                    (AttributeType::CLASS, vec![1, 2, 3]),
                    (AttributeType::REPLY_MESSAGE, b"welcome".to_vec()),
                ]
            };
            (password == "correct horse").then(said)
        })
        .await;
        let vpn = at.client_with("vpn", |it| {
            it.first_factor = text("corp");
            it.reply = texts(&["staff: Class=0x09"]);
            it.reply_filter = text("only:Filter-Id");
        });
        let alice = at.user("alice").with_hotp().in_groups(&["staff"]);
        let (vpn, alice) = (vpn.await, alice.await);
        let typed = |counter| format!("correct horse,{}", alice.passcode(counter));
        let accept = vpn.ask(&Question::login("alice", &typed(0))).await;
        assert_eq!(told(&accept, AttributeType::CLASS), [[9]]);
        assert_eq!(told(&accept, AttributeType::FILTER_ID), [b"far"]);
        let message = told(&accept, AttributeType::REPLY_MESSAGE);
        assert_eq!(message, [b"welcome"], "it belongs to the answer");

        // A copy at another node gets the same attributes.
        at.edit_client("vpn", |it| it.reply_filter = text("except:Filter-Id")).await.done();
        let sent = vpn.sealed(&Question::login("alice", &typed(1)));
        for node in at.nodes() {
            let vpn = vpn.at(node.number());
            vpn.send_bytes(&sent.bytes);
            let accept = vpn.receive(&sent).await;
            assert_eq!(told(&accept, AttributeType::CLASS), [&[1, 2, 3][..], &[9]]);
            assert_eq!(told(&accept, AttributeType::FILTER_ID), [b""; 0]);
        }
    });
}

#[test]
fn what_cannot_be_said_or_filtered_is_refused() {
    flow(async |at| {
        at.client("vpn").await;
        let long = format!("Filter-Id={}", "x".repeat(250));
        for (rules, reason) in [
            (&["Filter-Idd=x"][..], "attribute \"Filter-Idd\" not found in any dictionary"),
            (&["staff: Session-Timeout=soon"], "Session-Timeout must be a number"),
            (&["State=0x01"], "no reserved attributes"),
            (&["Attr-26.311.16=0x01"], "no reserved attributes"),
            (&["User-Password=x"], "unsupported type of encryption"),
            (&["Attr-11=0x"], "complete attributes with values"),
            (&[&*long; 9], "at most 2048 bytes of reply rules per application"),
        ] {
            let said = at.edit_client("vpn", |it| it.reply = texts(rules)).await.refused();
            assert!(said.contains(reason), "{said}");
        }
        for (filter, reason) in [
            ("some", "use all, only:NAME,NAME or except:NAME,NAME"),
            ("only:Filter-Idd", "not found in any dictionary"),
        ] {
            let said = at.edit_client("vpn", |it| it.reply_filter = text(filter)).await.refused();
            assert!(said.contains(reason), "{said}");
        }
        let shown = at.edit_client("vpn", |_| {}).await.done();
        assert_eq!((shown.reply, shown.reply_filter.as_str()), (Vec::new(), "all"));
    });
}

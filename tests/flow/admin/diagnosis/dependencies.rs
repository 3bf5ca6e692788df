//! Nodes, directories and providers that fail.

use std::time::Duration;

use watchword_api::{DependencyKind, HealthLevel};
use watchword_core::command::{SetOutagePlan, StartEmergency};
use watchword_core::outage::{OutagePlan, OutageStart};
use watchword_core::user::device::Contact;
use watchword_sim::peer::provider::CARRIER;

use super::{NOTHING, PASSWORD, assert_tells, codes, diagnose, diagnose_user, note_drop};
use crate::harness::{
    Accepted, LdapMood, Nas, Outcome as _, Placement, Question, Scene, flow, flow_of,
    flow_of_three, ldap_password, minutes, text,
};

fn seconds(count: u64) -> Duration {
    Duration::from_secs(count)
}

/// A gateway at which jo needs only the password of the directory `ad`.
async fn gateway(at: &Scene) -> Nas {
    at.user("jo").await;
    at.client_with("vpn", |policy| {
        policy.first_factor = text("ad");
        policy.second_factor = text("none");
    })
    .await
}

async fn try_once(vpn: &Nas) {
    let sent = vpn.send(&Question::login("jo", &ldap_password("jo")));
    vpn.receive_within(seconds(1), &sent).await;
}

#[test]
fn directory_is_named_by_its_condition_and_the_callers_failure_is_no_second_cause() {
    flow(async |at| {
        let directory = at.ldap_directory(1).await;
        let vpn = gateway(&at).await;
        assert_eq!(codes(&diagnose(&at).await), NOTHING);

        directory.set_mood(LdapMood::Down);
        at.wait(seconds(2)).await;
        assert_eq!(codes(&diagnose(&at).await), ["directory_unreachable"], "an idle node probes");
        try_once(&vpn).await;
        let view = diagnose_user(&at, "jo").await;
        assert_eq!(codes(&view), ["directory_unreachable"]);
        assert_tells(&view, "for jo");

        directory.set_mood(LdapMood::Busy);
        at.wait(seconds(8)).await;
        try_once(&vpn).await;
        assert_eq!(codes(&diagnose(&at).await), ["directory_busy"]);

        directory.set_mood(LdapMood::Well);
        assert_eq!(vpn.login("jo", &ldap_password("jo")).await, Accepted);
        assert_eq!(codes(&diagnose_user(&at, "jo").await), NOTHING);
    });
}

#[test]
fn outage_replaces_an_older_denial_and_says_whom_its_plan_covers() {
    flow(async |at| {
        let directory = at.ldap_directory(1).await;
        let vpn = at.client_with("vpn", |policy| policy.first_factor = text("ad")).await;
        at.groups(&["on-call"]).await;
        at.user("jo").with_hotp().await;
        let id = at.look(|state| state.directory_by_name("ad").expect("added").0);
        let plan = at.look(|state| OutagePlan {
            groups: [state.group_by_name("on-call").expect("added").0].into(),
            clients: [state.client_by_name("vpn").expect("added").0].into(),
            start: OutageStart::Manual,
            hours: 1,
            password_days: 14,
        });
        at.carry_out(SetOutagePlan { directory: id, plan }).await;
        vpn.login("jo", "wrong").await;
        assert_eq!(codes(&diagnose_user(&at, "jo").await), ["user_wrong_password"]);

        directory.set_mood(LdapMood::Down);
        at.wait(seconds(2)).await;
        try_once(&vpn).await;
        let view = diagnose_user(&at, "jo").await;
        assert_eq!(codes(&view), ["directory_unreachable"]);
        assert_tells(&view, "has an outage plan, which is not active");
        assert_tells(&view, "The outage plan does not cover jo: ");

        at.carry_out(StartEmergency { directory: id }).await;
        let view = diagnose(&at).await;
        assert_eq!(codes(&view), ["directory_unreachable"]);
        assert_tells(&view, "is active until");
    });
}

#[test]
fn undecided_request_is_blamed_only_on_a_directory_that_its_application_uses() {
    flow(async |at| {
        let directory = at.ldap_directory(1).await;
        gateway(&at).await;
        at.user("ben").with_password(PASSWORD).await;
        let wifi = at
            .client_with("wifi", |policy| {
                policy.first_factor = text("local");
                policy.second_factor = text("none");
            })
            .await;
        assert_eq!(wifi.login("ben", PASSWORD).await, Accepted);
        directory.set_mood(LdapMood::Down);
        at.wait(seconds(2)).await;
        note_drop(&at, wifi.address().parse().expect("an address"), "undecided", "ben").await;
        let view = diagnose_user(&at, "ben").await;
        assert_eq!(codes(&view), ["user_requests_dropped", "directory_unreachable"]);

        at.edit_client("wifi", |policy| policy.first_factor = text("ad")).await.done();
        let view = diagnose_user(&at, "ben").await;
        assert_eq!(codes(&view), ["directory_unreachable"]);
        assert_tells(&view, "This may be why a request for ben was not decided.");
    });
}

#[test]
fn provider_is_blamed_only_for_users_whose_methods_need_it() {
    flow(async |at| {
        at.carrier().await;
        let vpn = at.client("vpn").await;
        let users = [
            ("jo", "+442079460123", Contact::Text, "texts"),
            ("ben", "+442079460124", Contact::Call, "calls"),
        ];
        for (name, number, contact, _) in users {
            at.user(name).with_password(PASSWORD).await;
            at.add_phone(name, number, contact).await;
        }
        at.cut(CARRIER);
        for (name, ..) in users {
            vpn.try_login(name, PASSWORD).await;
        }
        at.wait(seconds(15)).await;
        for (name, _, _, provider) in users {
            let view = diagnose_user(&at, name).await;
            assert_eq!(view.causes[0].subject, provider, "{view:?}");
            assert_tells(&view, &format!("This may be why the sign-in of {name} failed"));
        }
    });
}

#[test]
fn rejected_service_account_is_named_although_probes_succeed() {
    flow(async |at| {
        let directory = at.ldap_directory(1).await;
        directory.set_mood(LdapMood::RejectsAccount);
        try_once(&gateway(&at).await).await;
        assert_eq!(codes(&diagnose(&at).await), ["directory_rejected"]);
    });
}

#[test]
fn provider_is_named_until_it_takes_a_message() {
    flow(async |at| {
        at.carrier().await;
        let vpn = at.client("vpn").await;
        at.user("jo").with_password(PASSWORD).await;
        at.add_phone("jo", "+442079460123", Contact::Text).await;
        at.cut(CARRIER);
        vpn.try_login("jo", PASSWORD).await;
        at.wait(seconds(15)).await;
        let view = diagnose_user(&at, "jo").await;
        assert!(codes(&view).iter().all(|code| *code == "provider_failing"), "{view:?}");
        assert_tells(&view, "failing to deliver SMS");

        at.repair(CARRIER);
        at.pass(minutes(2)).await;
        vpn.try_login("jo", PASSWORD).await;
        at.wait(seconds(1)).await;
        assert_eq!(codes(&diagnose(&at).await), NOTHING);
    });
}

#[test]
#[ignore = "slow"]
fn two_faults_are_both_named_and_a_lost_quorum_explains_the_nodes_that_are_down() {
    flow_of_three(async |at| {
        let directory = at.ldap_directory(1).await;
        let vpn = gateway(&at).await;
        directory.drop_packets(0);
        assert_eq!(vpn.login("jo", &ldap_password("jo")).await, Accepted);
        let view = diagnose(&at.node(1)).await;
        assert_eq!(codes(&view), ["directory_partial"]);
        let row = view.dependencies.iter().find(|it| it.kind == DependencyKind::Directory);
        assert_eq!(row.expect("the directory").status, "2 of 3 nodes");

        at.node(2).kill().await;
        at.wait(seconds(10)).await;
        let view = diagnose(&at).await;
        assert_eq!(codes(&view), ["node_down", "directory_partial"]);
        assert_eq!(view.silent_nodes, [3]);

        directory.pass_packets(0);
        at.node(1).kill().await;
        at.wait(seconds(15)).await;
        try_once(&vpn).await;
        let view = diagnose_user(&at, "jo").await;
        assert_eq!(codes(&view), ["no_quorum"]);
        assert_tells(&view, "Not responding: ");
        assert_eq!(view.dependencies[0].health, HealthLevel::Bad);
    });
}

#[test]
#[ignore = "slow"]
fn wrong_clock_is_named_also_by_the_node_that_has_it() {
    flow_of_three(async |at| {
        at.node(2).put_ahead(minutes(30));
        at.wait(seconds(20)).await;
        for node in [at.node(0), at.node(2)] {
            let view = diagnose(&node).await;
            assert_eq!(codes(&view), ["clock_wrong"]);
            assert_eq!(view.causes[0].subject, "3");
        }
    });
}

#[test]
fn witness_is_not_asked_and_is_no_fault() {
    flow_of(&[Placement::at("a"), Placement::at("b"), Placement::witness("c")], async |at| {
        let view = diagnose(&at).await;
        assert_eq!(codes(&view), NOTHING);
        assert!(view.silent_nodes.is_empty() && view.nodes.len() == 2);
        assert_eq!(view.dependencies[0].status, "3 of 3 ready");
    });
}

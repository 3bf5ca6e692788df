//! A cluster whose users all differ in their groups, method, address, password or state.

use std::time::Duration;

use watchword_api::{self as api, CampaignGoal, CampaignSpec, MethodType};
use watchword_core::user::device::Contact;

use crate::harness::{Outcome as _, Scene, Tab, text, texts};
use crate::people::{campaign, guest};

/// It is in the name of each user, group and campaign that the help desk must not see.
pub(super) const OUTSIDE: &str = "zebra";
/// Their traits repeat after 3, 4, 5, 7 and 11 users. The help desk's users fill more than a page.
const USERS: u64 = 77;
const PASSWORD: &str = "correct horse";
const GROUPS: [&[&str]; 7] = [
    &["sales"],
    &["sales", "travel"],
    &["zebras"],
    &["shop"],
    &["sales", "shop"],
    &["zebras", "travel"],
    &["shop", "travel"],
];

/// Returns the tabs of an owner, and of a help desk for the groups `sales` and `shop`.
pub(super) async fn set_up(at: &Scene) -> (Tab, Tab) {
    at.set("app.url", "https://mfa.example.org").await;
    at.carrier().await;
    at.mail_server().await;
    at.groups(&["sales", "shop", "travel", "zebras", "zebra-foals"]).await;
    at.client("vpn").await;
    at.client_with("wiki", |it| it.allowed_groups = texts(&["shop", "zebras"])).await;
    for number in 0..USERS {
        add_user(at, number).await;
    }
    let owner = at.console("zebra-owner", "owner", &[]).await;
    let desk = at.console("desk", "helpdesk", &["sales", "shop"]).await;
    add_synced_users(at).await;
    add_campaigns(at).await;
    // What follows happens to users of whom the node has an index.
    for _ in 0..2 {
        at.perform(api::ListCampaigns {}).await.done();
    }
    for number in 0..USERS {
        change_state(at, number).await;
    }
    settle(at).await;
    (owner, desk)
}

/// Waits for the emails, and for the node's statistics.
pub(super) async fn settle(at: &Scene) {
    at.wait(Duration::from_secs(60)).await;
}

fn groups(number: u64) -> &'static [&'static str] {
    GROUPS[number as usize % GROUPS.len()]
}

fn name(number: u64) -> String {
    let start = if groups(number).contains(&"zebras") { OUTSIDE } else { "user" };
    format!("{start}{number:02}")
}

async fn add_user(at: &Scene, number: u64) {
    let name = name(number);
    let user = at.user(&name).in_groups(groups(number));
    let user = if number.is_multiple_of(3) { user } else { user.with_password(PASSWORD) };
    match number % 5 {
        0 => user.with_totp().await,
        1 => user.with_hotp().await,
        _ => user.await,
    };
    if number % 5 == 2 {
        at.add_phone(&name, &format!("+4420794601{number:02}"), Contact::Text).await;
    }
    let mail = match number % 4 {
        0 => String::new(),
        1 => format!("unknown@u{number}.example.org"),
        _ => format!("{name}@example.org"),
    };
    at.edit_user(&name, |it| it.mail = Some(mail)).await.done();
}

async fn change_state(at: &Scene, number: u64) {
    let user = name(number);
    let is_enrolled = number % 5 < 3;
    let has_password = !number.is_multiple_of(3);
    match number % 11 {
        0 => drop(at.edit_user(&user, |it| it.enabled = Some(false)).await.done()),
        1 => {
            let body =
                api::BlockSpec { reason: "left".to_owned(), seconds: None, until_unblocked: true };
            at.perform(api::BlockUser { user, body }).await.done();
        }
        2 => drop(at.edit_user(&user, |it| it.valid_until = text("2001-01-01")).await.done()),
        3 => drop(at.bypass(&user, Some(1_800)).await.done()),
        4 => {
            let body = api::UserExemptionSpec {
                application: text("vpn"),
                policy: None,
                until: "never".to_owned(),
                reason: "a service account".to_owned(),
            };
            at.perform(api::ExemptUser { user, body }).await.done();
        }
        5 if is_enrolled => {
            let body = api::GrantView { role: "auditor".to_owned(), groups: Vec::new() };
            at.perform(api::AddAdministrator { user, body }).await.done();
        }
        6 | 7 if !is_enrolled && has_password => {
            let body = api::LetterRequest { users: vec![user] };
            at.perform(api::PrintLetters { name: "Everybody".to_owned(), body }).await.done();
        }
        6..=9 if !is_enrolled && !has_password => {
            let mut invitation = guest::invitation(&user);
            invitation.body.seconds = 86_400;
            at.perform(invitation).await.done();
        }
        _ => {}
    }
}

/// Three users of a directory: one is there, one is disabled there, and one has left.
async fn add_synced_users(at: &Scene) {
    let ldap = api::LdapEdit {
        servers: texts(&["ldaps://ldap.example"]),
        base: text("dc=example"),
        filter: text("(uid={user})"),
        ..api::LdapEdit::default()
    };
    let body =
        api::DirectorySpec { name: "staff".to_owned(), fields: api::DirectoryFields::Ldap(ldap) };
    at.perform(api::AddDirectory { body }).await.done();
    for number in 1..=3 {
        at.company().put(number, &format!("zebra-synced{number}@staff"));
    }
    let rules = Some(vec![api::RuleSpec::default()]);
    let fields = api::SourceEdit { preset: text("openldap"), rules, ..api::SourceEdit::default() };
    let body = api::SourceSpec { directory: "staff".to_owned(), fields };
    at.perform(api::AddSource { body }).await.done();
    let run = || api::RunSource { name: "staff".to_owned(), body: api::RunSpec::default() };
    at.perform(run()).await.done();
    at.company().change(2, |person| person.is_disabled = true);
    at.company().delete(3);
    at.perform(run()).await.done();
}

async fn add_campaigns(at: &Scene) {
    let enrolment = campaign::enrolment(at, "sales", 100).await;
    let retirement = CampaignSpec {
        goal: Some(CampaignGoal::Retire),
        old_method: Some(MethodType::Authenticator),
        methods: Some(vec![MethodType::Token]),
        ..enrolment.clone()
    };
    let all = [
        ("Everybody", &[][..], campaign::enrolment(at, "sales", 200).await),
        (
            "Sales first",
            &["sales"],
            CampaignSpec { grace_applications: texts(&["vpn"]), ..enrolment },
        ),
        ("Apps", &["shop", "zebras"], retirement.clone()),
        (
            "Phones",
            &["travel"],
            CampaignSpec { old_method: Some(MethodType::Text), ..retirement.clone() },
        ),
        (
            "Zebra tokens",
            &["zebras"],
            CampaignSpec {
                old_method: Some(MethodType::Token),
                methods: Some(vec![MethodType::Authenticator]),
                ..retirement
            },
        ),
    ];
    for (name, groups, spec) in all {
        let all_users = groups.is_empty();
        campaign::add(
            at,
            CampaignSpec { name: text(name), groups: texts(groups), all_users, ..spec },
        )
        .await;
    }
}

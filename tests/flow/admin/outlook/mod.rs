//! Effective access and the preview equal what real sign-ins do, for each kind of application and of user.

mod application;
mod member;
mod primary_authentication;

use std::panic::{AssertUnwindSafe, catch_unwind};

use serde_json::{Value, json};
use watchword_api::{
    self as api, AccessRule, AccessVerdict, AccessView, ImpactEffect, ImpactQuery, ImpactReport,
    UserAccessQuery,
};

use self::application::{Application, Protocol};
use self::member::{Company, Kind, Member, PASSWORD};
use crate::harness::authenticator::Authenticator;
use crate::harness::{Accepted, Outcome as _, Rejected, Scene, flow, minutes, text};

async fn access(at: &Scene, user: &str, application: &str) -> AccessView {
    let query = UserAccessQuery { application: text(application), from: None };
    at.perform(api::ShowUserAccess { user: user.to_owned(), query }).await.done().remove(0).access
}

/// Previews a change of an application's policy, and then saves it.
async fn change(at: &Scene, application: &str, policy: Value) -> ImpactReport {
    let body: api::ClientEdit =
        serde_json::from_value(json!({ "policy": policy })).expect("an edit");
    let name = application.to_owned();
    let query = ImpactQuery::default();
    let preview = api::PreviewApplicationEdit { name: name.clone(), query, body: body.clone() };
    let report = at.perform(preview).await.done();
    at.perform(api::EditApplication { name, body }).await.done();
    report
}

/// Each affected user as `NAME EFFECT REASON`.
fn lines(report: &ImpactReport) -> Vec<String> {
    let mut lines = Vec::new();
    for group in &report.effects {
        let line = |user: &api::AffectedUser| {
            format!("{} {} {}", user.username, group.effect, user.reasons[0].as_str())
        };
        lines.extend(group.users.iter().map(line));
    }
    lines
}

/// Signs each member in, and compares the result with effective access. Returns who got in.
async fn sign_all_in(company: &mut Company, application: &Application) -> Vec<String> {
    let at = company.at.clone();
    let mut accepted = Vec::new();
    let mut mismatches = Vec::new();
    for member in &mut company.members {
        at.pass(minutes(2)).await;
        let view = access(&at, &member.name, application.name()).await;
        let is_promised = view.verdict.is_open() && view.rule != AccessRule::NotOverSoap;
        let is_accepted = member.signs_in(&at, application).await;
        if is_promised != is_accepted {
            let reason = at.last_reason().await;
            mismatches
                .push(format!("{}: accepted: {is_accepted}, {reason}, {view:?}", member.name));
        }
        accepted.extend(is_accepted.then(|| member.name.clone()));
    }
    assert!(mismatches.is_empty(), "{:?}: {mismatches:#?}", application.protocol);
    accepted
}

/// Checks one row: the kinds of users who get in at first, and a change that shuts some of them out.
fn check(protocol: Protocol, able: &'static str, policy: Value) {
    flow(async move |at| {
        let mut company = Company::hire(&at, protocol).await;
        let application = Application::add(&at, protocol).await;
        let before = sign_all_in(&mut company, &application).await;
        assert_eq!(before.join(" "), able, "{protocol:?}");

        let report = change(&at, application.name(), policy).await;
        let after = sign_all_in(&mut company, &application).await;
        // The preview ignores temporary access passes.
        let has_lost = |name: &String| !after.contains(name) && name != Kind::Pass.name();
        let mut lost: Vec<_> = before.into_iter().filter(has_lost).collect();
        let losing = report.effects.iter().filter(|group| {
            group.effect == ImpactEffect::LosesAccess
                || (group.effect == ImpactEffect::MayLoseAccess && protocol == Protocol::Soap)
        });
        let users = losing.flat_map(|group| &group.users);
        let mut named: Vec<_> = users.map(|user| user.username.clone()).collect();
        named.sort();
        lost.sort();
        assert!(!lost.is_empty(), "{protocol:?}");
        assert_eq!(named, lost, "{protocol:?}: {:#?}", lines(&report));
    });
}

#[test]
#[ignore = "slow"]
fn effective_access_and_the_preview_equal_real_sign_ins() {
    const PROMPTED: &str = "token app call sms reply questions codes pass expired-pin no-nt-hash";
    const ONE_FIELD: &str = "token app call reply codes pass no-nt-hash";
    const OWN_PASSWORD: &str = "token app call sms reply questions codes pass expired-pin \
                                no-nt-hash no-password temporary-password";
    const PAGES: &str = "token app call sms reply questions codes pass expired-pin no-nt-hash \
                         temporary-password passkey";
    const PHONES: &str = "app call reply no-nt-hash no-password temporary-password";
    let sms_only = json!({ "second_factor": "text,recovery" });
    let mut failed = Vec::new();
    for (protocol, able, policy) in [
        (Protocol::Radius, PROMPTED, sms_only.clone()),
        (Protocol::RdGateway, PHONES, sms_only.clone()),
        (Protocol::Ldap, ONE_FIELD, sms_only.clone()),
        (Protocol::EapPap, ONE_FIELD, json!({ "eap": ["ttls-mschapv2"] })),
        (Protocol::EapPrompts, PROMPTED, json!({ "passcode_input": "auto" })),
        (Protocol::EapMschap, "app call reply", sms_only.clone()),
        (Protocol::Rest, PROMPTED, sms_only.clone()),
        (Protocol::Soap, PHONES, json!({ "number_matching": true })),
        (Protocol::Adfs, OWN_PASSWORD, sms_only.clone()),
        (Protocol::WindowsLogon, OWN_PASSWORD, json!({ "first_factor": "local" })),
        (Protocol::Portal, PAGES, sms_only.clone()),
    ] {
        println!("{protocol:?}");
        if catch_unwind(AssertUnwindSafe(|| check(protocol, able, policy))).is_err() {
            failed.push(protocol);
        }
    }
    assert!(failed.is_empty(), "{failed:?}");
}

#[test]
fn sms_only_user_has_no_usable_method_at_ldap_and_unknown_access_with_soap() {
    flow(async |at| {
        let carrier = at.carrier().await;
        let mut member = Member::add(&at, Kind::Sms, &carrier, Protocol::Ldap).await;
        let ldap = Application::add(&at, Protocol::Ldap).await;
        let view = access(&at, "sms", ldap.name()).await;
        assert_eq!(view.verdict, AccessVerdict::NoMethod);
        assert_eq!(view.rule_text(), "Application does not support the user's methods");
        assert!(!member.signs_in(&at, &ldap).await);

        let rest = Application::add(&at, Protocol::Rest).await;
        assert_eq!(access(&at, "sms", rest.name()).await.verdict, AccessVerdict::SecondFactor);
        at.set("soap.enabled", "1").await;
        let view = access(&at, "sms", rest.name()).await;
        assert_eq!((view.verdict, view.rule), (AccessVerdict::Unknown, AccessRule::NotOverSoap));
        assert!(member.signs_in(&at, &rest).await);
    });
}

#[test]
fn preview_names_users_whom_a_change_of_primary_authentication_shuts_out() {
    flow(async |at| {
        at.directory(|name, _| (name == "synced").then(Default::default)).await;
        let vpn = at.client_with("vpn", |it| it.first_factor = text("local,corp")).await;
        let local = at.user("local").with_password(PASSWORD).with_hotp().await;
        let synced = at.user("synced").with_hotp().await;
        let typed = |counter| format!("{PASSWORD},{}", synced.passcode(counter));
        assert_eq!(vpn.login("local", &local.both(0)).await, Accepted);
        assert_eq!(vpn.login("synced", &typed(0)).await, Accepted);

        let report = change(&at, "vpn", json!({ "first_factor": "local" })).await;
        assert_eq!(lines(&report), ["synced loses-access no-password"]);
        assert_eq!(access(&at, "synced", "vpn").await.rule, AccessRule::NoLocalPassword);
        assert_eq!(vpn.login("synced", &typed(1)).await, Rejected);

        // A RADIUS server cannot be searched.
        let report = change(&at, "vpn", json!({ "first_factor": "corp" })).await;
        let expected =
            ["synced gains-access no-password", "local may-lose-access account-unconfirmed"];
        assert_eq!(lines(&report), expected);
        assert_eq!(access(&at, "local", "vpn").await.verdict, AccessVerdict::Unknown);
        assert_eq!(vpn.login("local", &local.both(1)).await, Rejected);
        assert_eq!(vpn.login("synced", &typed(1)).await, Accepted);
    });
}

#[test]
fn recovery_codes_and_a_pass_keep_access_open_and_are_named() {
    flow(async |at| {
        let vpn = at.client("vpn").await;
        let jo = at.user("jo").with_password(PASSWORD).with_hotp().await;
        let code = at.add_codes("jo", 1).await.remove(0);
        assert_eq!(vpn.login("jo", &jo.both(0)).await, Accepted);
        let report = change(&at, "vpn", json!({ "second_factor": "app,recovery" })).await;
        assert_eq!(lines(&report), ["jo needs-other-method recovery-codes-only"]);
        assert_eq!(access(&at, "jo", "vpn").await.rule, AccessRule::RecoveryCodesOnly);

        assert_eq!(vpn.login("jo", &format!("{PASSWORD},{code}")).await, Accepted);
        assert_eq!(access(&at, "jo", "vpn").await.verdict, AccessVerdict::NoMethod);
        member::issue_pass(&at, "jo").await;
        let view = access(&at, "jo", "vpn").await;
        assert_eq!(
            (view.verdict, view.rule),
            (AccessVerdict::SecondFactor, AccessRule::AccessPass)
        );
        assert!(view.until.is_some());
    });
}

#[test]
fn passkey_works_during_a_passcode_lockout_but_not_without_a_public_url() {
    flow(async |at| {
        let carrier = at.carrier().await;
        Member::add(&at, Kind::Passkey, &carrier, Protocol::Portal).await;
        let vpn = at.client("vpn").await;
        at.add_codes("passkey", 1).await;
        at.set("lockout.passcode_failures", "3").await;
        for number in 0..3 {
            assert_eq!(vpn.login("passkey", &format!("{PASSWORD},{number:06}")).await, Rejected);
        }
        assert_eq!(access(&at, "passkey", "vpn").await.rule, AccessRule::UserLocked);
        assert_eq!(access(&at, "passkey", "portal").await.methods, ["passkey"]);

        at.user("kim").with_password(PASSWORD).await;
        let session = at.sign_in(member::portal_sign_in("kim")).await;
        Authenticator::synced(2).enrol(&at, &session).await;
        at.set("app.url", "https://192.0.2.1").await;
        assert_eq!(access(&at, "kim", "portal").await.rule, AccessRule::NoPublicUrl);
    });
}

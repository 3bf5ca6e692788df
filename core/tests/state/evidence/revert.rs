//! Reverts that are denied, or would overwrite somebody else's change.

use std::collections::BTreeMap;

use watchword_core::client::{
    ClientPolicy, ExemptionScope, Expiring, Expiry, FirstFactor, PolicyRules, SecondFactor,
    SharedPolicy, UserExemption,
};
use watchword_core::command::{
    AddClient, AddDevice, AddProvider, BlockUser, DeleteUser, EditClient, ExemptUser,
    ExportDevices, PutClient, PutPolicy, RestoreUser, Revert,
};
use watchword_core::directory::Trust;
use watchword_core::factor::Factor;
use watchword_core::id::PolicyId;
use watchword_core::revert::NextStep;
use watchword_core::revert::review::Finding;
use watchword_core::time::{DAY_MS, Timestamp};
use watchword_core::user::name::UserName;
use watchword_core::{Command, Refusal};

use super::administrator;
use crate::access::revocation::{depose, edit, grant, root, set};
use crate::change::refuses;
use crate::common::*;

const MALLORY: u8 = 2;
const ADAM: u8 = 3;

/// Mallory, an owner, has made these `changes`.
fn office(changes: impl IntoIterator<Item = Command>) -> Replica {
    let mut replica = Replica::with_alice();
    replica.apply(new_user(MALLORY, "mallory", vec![hotp_device(20)]));
    replica.apply(new_user(ADAM, "adam", vec![hotp_device(30)]));
    replica.change(&root(), grant(MALLORY, "owner", &[]));
    replica.change(&root(), grant(ADAM, "administrator", &[]));
    for command in changes {
        replica.change(&administrator(MALLORY), command);
    }
    replica
}

fn only_revert(findings: &BTreeMap<u64, Finding>) -> (Revert, Option<Refusal>) {
    assert_eq!(findings.len(), 1);
    let plan = findings.values().find_map(|it| it.revert.clone()).expect("it is in effect");
    (plan.command, plan.outcome.err())
}

fn steps(replica: &Replica) -> Vec<NextStep> {
    replica.review(MALLORY, &root()).into_values().flat_map(|finding| finding.steps).collect()
}

fn revert_all(replica: &mut Replica) {
    replica.revert(&replica.review(MALLORY, &root()), &root());
}

fn plant_token(user: u8) -> Command {
    AddDevice { user: Some(user_id(user)), device: hotp_device(9) }.into()
}

fn delete_alice() -> Command {
    DeleteUser { user: user_id(1) }.into()
}

fn set_mail(address: &str) -> Command {
    edit(1, |it| it.mail = Some(address.into()))
}

#[test]
fn change_between_preview_and_revert_is_kept() {
    let mut replica = office([set_mail("mallory@example.org")]);
    let (revert, _) = only_revert(&replica.review(MALLORY, &root()));
    replica.change(&administrator(ADAM), set_mail("alice@example.org"));
    let late = replica.signed(&root(), revert);
    refuses(&mut replica, late, Refusal::ChangedMeanwhile);
    assert!(replica.review(MALLORY, &root()).values().all(|it| it.revert.is_none()));
}

#[test]
fn revert_keeps_the_last_owner() {
    let mut replica = office([grant(1, "owner", &[])]);
    replica.change(&root(), depose(MALLORY));
    let (revert, refusal) = only_revert(&replica.review(MALLORY, &root()));
    let attempt = replica.signed(&root(), revert);
    refuses(&mut replica, attempt, refusal.expect("the preview says so, too"));
}

#[test]
fn revert_needs_the_permissions_of_its_changes() {
    let mut replica = office([grant(1, "helpdesk", &[])]);
    let (revert, refusal) = only_revert(&replica.review(MALLORY, &administrator(ADAM)));
    assert!(matches!(refusal, Some(Refusal::NotPermitted(_))), "{refusal:?}");
    let attempt = replica.signed(&administrator(ADAM), revert);
    refuses(&mut replica, attempt, refusal.expect("a refusal"));
}

#[test]
fn export_is_listed_with_its_next_step() {
    let replica =
        office([ExportDevices { devices: vec![device_id(1)], by: "mallory".into() }.into()]);
    assert_eq!(steps(&replica), [NextStep::ReplaceTokens]);
}

#[test]
fn accomplice_cannot_keep_a_role_by_assigning_it_again() {
    let mut replica = office([grant(1, "owner", &[])]);
    replica.change(&administrator(1), grant(1, "administrator", &[]));
    revert_all(&mut replica);
    assert_eq!(replica.state.grants(user_id(1)), []);
}

#[test]
fn promoted_administrator_is_listed_for_review() {
    assert_eq!(steps(&office([grant(ADAM, "owner", &[])])), [NextStep::ReviewOthers]);
}

#[test]
fn token_of_a_deleted_user_is_listed_until_it_is_reverted() {
    let mut replica = office([plant_token(1)]);
    replica.change(&administrator(ADAM), delete_alice());
    assert_eq!(steps(&replica), [NextStep::RestoreUser]);
    replica.change(&administrator(ADAM), RestoreUser { user: user_id(1), name: None });
    revert_all(&mut replica);
    assert!(replica.state.device(device_id(9)).is_none());
}

#[test]
fn deleted_user_whose_name_is_taken_is_listed() {
    let replica = office([delete_alice(), new_user(5, "alice", Vec::new())]);
    assert_eq!(steps(&replica), [NextStep::RestoreUser]);
}

#[test]
fn deletion_and_restore_do_not_hide_a_rename() {
    let name = Some(UserName::canonical("ceo").expect("a name"));
    let replica = office([delete_alice(), RestoreUser { user: user_id(1), name }.into()]);
    assert_eq!(steps(&replica), [NextStep::Compare]);
}

#[test]
fn user_who_was_disabled_again_stays_disabled() {
    let disable = || edit(1, |it| it.enabled = Some(false));
    let mut replica = office([disable()]);
    replica.change(&administrator(ADAM), disable());
    revert_all(&mut replica);
    assert!(!replica.state.user(user_id(1)).expect("alice").enabled);
}

#[test]
fn removing_the_only_method_asks_for_an_enrolment() {
    let mut replica = office([]);
    replica.apply(new_user(5, "newcomer", Vec::new()));
    replica.change(&administrator(MALLORY), plant_token(5));
    assert_eq!(steps(&replica), [NextStep::Reenrol]);
}

#[test]
fn revert_leaves_no_notice_for_the_intruder() {
    let mut replica = office([]);
    replica.apply(AddProvider(put_provider(1, "mail", smtp(Trust::System))).into());
    replica.apply(set("notify.changes_by_others", "1"));
    for command in [set_mail("mallory@example.org"), plant_token(1)] {
        replica.change(&administrator(MALLORY), command);
    }
    assert_ne!(replica.state.notices().unsent().count(), 0);
    revert_all(&mut replica);
    assert_eq!(replica.state.notices().unsent().count(), 0);
}

/// An application whose policy `change` has set up.
fn office_with_vpn(change: impl FnOnce(&mut ClientPolicy)) -> Replica {
    let mut replica = office([]);
    let mut policy = ClientPolicy::new(FirstFactor::local());
    change(&mut policy);
    replica.change(&root(), AddClient(put_client(1, "vpn", "192.0.2.1/32", policy)));
    replica
}

fn edit_vpn(replica: &mut Replica, by: u8, change: impl FnOnce(&mut ClientPolicy)) {
    let mut put = PutClient::of(client_id(1), replica.state.client(client_id(1)).expect("vpn"));
    change(&mut put.policy);
    replica.change(&administrator(by), EditClient(put));
}

fn only(factor: Factor) -> SecondFactor {
    SecondFactor::Only([factor].into())
}

fn password_only_for_a_day(policy: &mut ClientPolicy) {
    policy.second_factor = SecondFactor::None;
    policy.expiries =
        [Expiry { of: Expiring::PasswordOnly, until: Timestamp(START + DAY_MS) }].into();
}

#[test]
fn expired_change_is_listed_if_it_replaced_a_stricter_value() {
    let mut replica = office_with_vpn(|it| it.second_factor = only(Factor::Hotp));
    edit_vpn(&mut replica, MALLORY, password_only_for_a_day);
    replica.pass_days(2);
    assert_eq!(steps(&replica), [NextStep::Compare], "any method is now allowed");

    let block =
        |for_ms| BlockUser { user: user_id(1), reason: "left".into(), by: "".into(), for_ms };
    let mut replica = office([]);
    replica.change(&root(), block(None));
    replica.change(&administrator(MALLORY), block(Some(3_000)));
    replica.pass_days(1);
    assert_eq!(steps(&replica), [NextStep::Compare], "the permanent block is gone");
}

#[test]
fn expired_change_that_left_nothing_behind_needs_no_action() {
    let mut replica = office_with_vpn(|_| ());
    edit_vpn(&mut replica, MALLORY, password_only_for_a_day);
    replica.pass_days(2);
    assert_eq!(steps(&replica), []);
}

/// Gives the application, or Alice at it, the exemption of this `kind`.
fn exempt(replica: &mut Replica, by: u8, kind: &str, until: Timestamp) {
    match kind {
        "user" => {
            let exemption = UserExemption { until: Some(until), reason: "x".into(), by: "".into() };
            let scope = ExemptionScope::Client(client_id(1));
            let command = ExemptUser { user: user_id(1), scope, exemption: Some(exemption) };
            replica.change(&administrator(by), command);
        }
        "grace" => edit_vpn(replica, by, |it| it.exemptions.unenrolled_until = Some(until)),
        _ => edit_vpn(replica, by, |it| {
            it.second_factor = SecondFactor::None;
            it.expiries = [Expiry { of: Expiring::PasswordOnly, until }].into();
        }),
    }
}

fn open_ends(replica: &Replica) -> Vec<Timestamp> {
    let state = &replica.state;
    let now = Timestamp(replica.now);
    let of_clients = state.clients().flat_map(|(id, client)| state.exceptions_of(id, client, now));
    let of_users = state.user_exemptions().filter_map(|(_, _, it)| it.until);
    of_clients.filter_map(|(_, until)| until).chain(of_users).filter(|end| *end > now).collect()
}

#[test]
fn revert_restores_a_date_but_no_duration_that_a_correction_has_missed() {
    for kind in ["user", "grace", "password only"] {
        for (is_duration, is_reverted_first) in [(false, false), (true, false), (true, true)] {
            let mut replica = office_with_vpn(|_| ());
            replica.jump_ahead();
            let date = Timestamp(replica.now + DAY_MS);
            let until = if is_duration { date.ending_duration() } else { date };
            exempt(&mut replica, ADAM, kind, until);
            exempt(&mut replica, MALLORY, kind, date.plus_ms(DAY_MS));
            if !is_reverted_first {
                replica.correct_time();
            }
            assert_eq!(steps(&replica).contains(&NextStep::Compare), is_duration, "{kind}");
            revert_all(&mut replica);
            if is_reverted_first {
                replica.correct_time();
            }
            let expected = if is_duration { Vec::new() } else { vec![date] };
            assert_eq!(open_ends(&replica), expected, "{kind}");
            if is_duration {
                let vpn = replica.state.client(client_id(1)).expect("it stays");
                assert_ne!(vpn.policy.second_factor, SecondFactor::None, "{kind}");
            }
        }
    }
}

#[test]
fn revert_of_another_field_keeps_a_duration() {
    let mut replica = office_with_vpn(|_| ());
    let until = Timestamp(replica.now + DAY_MS).ending_duration();
    exempt(&mut replica, ADAM, "password only", until);
    edit_vpn(&mut replica, MALLORY, |it| it.application = "Payroll".into());
    assert_eq!(steps(&replica), []);
    revert_all(&mut replica);
    assert_eq!(open_ends(&replica), [until]);
}

#[test]
fn exemption_is_reverted_together_with_its_expiry() {
    let mut replica = office_with_vpn(password_only_for_a_day);
    for factor in [Factor::Totp, Factor::Hotp] {
        edit_vpn(&mut replica, MALLORY, |it| it.second_factor = only(factor));
    }
    replica.pass_days(2);
    let mut findings = replica.review(MALLORY, &root());
    findings.pop_first();
    replica.revert(&findings, &root());
    let vpn = replica.state.client(client_id(1)).expect("vpn");
    assert_eq!(vpn.policy.second_factor, SecondFactor::Any);
}

#[test]
fn reordered_group_policies_are_listed_after_an_unrelated_edit() {
    let admins = ("admins".into(), only(Factor::Hotp));
    let guests = ("guests".into(), SecondFactor::None);
    let sales = ("sales".into(), only(Factor::Totp));
    let mut replica =
        office_with_vpn(|it| it.second_factor_of = [admins.clone(), guests.clone()].into());
    edit_vpn(&mut replica, MALLORY, |it| {
        it.second_factor_of = [guests.clone(), admins.clone()].into();
    });
    edit_vpn(&mut replica, ADAM, |it| it.second_factor_of = [guests, admins, sales].into());
    assert_eq!(steps(&replica), [NextStep::Compare]);
}

#[test]
fn assigned_policy_that_was_edited_later_is_listed() {
    let id = PolicyId([1; 16]);
    let lax = |network: &str| {
        let trusted_networks = [network.parse().expect("a network")].into();
        let rules = PolicyRules { trusted_networks, ..PolicyRules::default() };
        PutPolicy { id, policy: SharedPolicy { name: "lax".into(), rules } }
    };
    let mut replica = office_with_vpn(|_| ());
    replica.change(&root(), lax("192.0.2.0/24"));
    edit_vpn(&mut replica, MALLORY, |it| it.shared = Some(id));
    assert_eq!(steps(&replica), []);
    replica.change(&administrator(ADAM), lax("192.0.0.0/16"));
    assert_eq!(steps(&replica), [NextStep::Compare]);
}

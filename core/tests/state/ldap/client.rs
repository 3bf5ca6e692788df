//! What an LDAP client may look like, and how it is recognised.

use watchword_core::client::{FirstFactor, LookupAccount, Source};
use watchword_core::command::{
    AddClient, AddDirectory, EditClient, EditDirectory, EnableFeature, PutClient, RemoveClient,
};
use watchword_core::{Applied, Refusal, State};

use super::put_ldap;
use crate::common::*;

#[test]
fn the_smallest_range_names_the_ldap_client_and_radius_has_ranges_of_its_own() {
    let mut replica = Replica::default();
    let radius = put_client(3, "vpn", "10.1.1.1/32", policy(FirstFactor::local(), true));
    for put in [put_ldap(1, "10.0.0.0/8", |_| {}), put_ldap(2, "10.1.1.1/32", |_| {}), radius] {
        assert_eq!(replica.apply(AddClient(put).into()), Applied::Done);
    }
    let taken = replica.apply(AddClient(put_ldap(4, "10.9.9.9/8", |_| {})).into());
    assert!(matches!(taken, Applied::Refused(Refusal::AddressTaken { .. })), "{taken:?}");
    let found = ["10.1.1.1", "::ffff:10.1.1.1", "10.1.1.2", "192.0.2.1"].map(|address| {
        replica.state.ldap_client(address.parse().expect("an address")).map(|(id, _)| id)
    });
    assert_eq!(found, [Some(client_id(2)), Some(client_id(2)), Some(client_id(1)), None]);
}

#[test]
fn index_follows_edits_and_removals_and_is_rebuilt_from_a_snapshot() {
    let mut replica = Replica::default();
    let moved = PutClient { name: "moved".into(), ..put_ldap(1, "192.0.2.0/24", |_| {}) };
    let first_name = put_ldap(1, "10.0.0.0/8", |_| {}).name;
    for put in [put_ldap(1, "10.0.0.0/8", |_| {}), put_ldap(2, "10.1.1.1/32", |_| {})] {
        assert_eq!(replica.apply(AddClient(put).into()), Applied::Done);
    }
    assert_eq!(replica.apply(EditClient(moved).into()), Applied::Done);
    assert_eq!(replica.apply(RemoveClient { client: client_id(2) }.into()), Applied::Done);
    let decoded = State::decode(&replica.state.encode().expect("encodes")).expect("decodes");
    for state in [&replica.state, &decoded] {
        let at = |address: &str| state.ldap_client(address.parse().expect("an address"));
        let found = [
            at("10.1.1.1"),
            at("192.0.2.7"),
            state.client_by_name(&first_name),
            state.client_by_name("moved"),
        ];
        let moved = Some(client_id(1));
        assert_eq!(found.map(|it| it.map(|(id, _)| id)), [None, moved, None, moved]);
    }
}

#[test]
fn an_ldap_client_has_one_source_that_can_check_a_bind() {
    let mut replica = Replica::with_alice();
    for put in [put_directory(1, "corp"), put_target(2, "nps")] {
        assert_eq!(replica.apply(AddDirectory(put).into()), Applied::Done);
    }
    let [corp, nps] = [1, 2].map(|n| Source::Directory(directory_id(n)));
    let entry = LookupAccount::Entry { dn: "cn=svc".into(), object: None };
    let user = LookupAccount::User(user_id(1));
    let add = |sources: &[Source], accounts: &[LookupAccount], burst_ms| {
        let mut put = put_ldap(1, "10.0.0.0/8", |ldap| {
            (ldap.lookup_accounts, ldap.burst_ms) = (accounts.into(), burst_ms);
        });
        put.policy.first_factor = if sources.is_empty() {
            FirstFactor::None
        } else {
            FirstFactor::Sources(sources.into())
        };
        AddClient(put)
    };
    let (entries, users) = ([entry], [user]);
    for invalid in [
        add(&[], &[], 0),
        add(&[nps], &[], 0),
        add(&[corp, Source::Local], &[], 0),
        add(&[corp], &users, 0),
        add(&[Source::Local], &entries, 0),
        add(&[corp], &[], 60_001),
    ] {
        let applied = replica.apply(invalid.clone().into());
        let is_refused = matches!(applied, Applied::Refused(Refusal::LdapClientInvalid(_)));
        assert!(is_refused, "{invalid:?}: {applied:?}");
    }
    assert_eq!(replica.apply(add(&[corp], &entries, 60_000).into()), Applied::Done);
    let in_use = Applied::Refused(Refusal::DirectoryInUse("application 1".into()));
    assert_eq!(replica.apply(EditDirectory(put_target(1, "corp")).into()), in_use);
}

#[test]
fn an_ldap_client_needs_the_upgrade_to_be_finished() {
    let applied = Replica::at_level(2).apply(AddClient(put_ldap(1, "10.0.0.0/8", |_| {})).into());
    assert_eq!(applied, Applied::Refused(Refusal::FeatureDisabled(3)));
}

#[test]
fn upgrade_moves_the_defaults_and_keeps_what_was_chosen() {
    let mut replica = Replica::at_level(5);
    let applications = [
        // Address, window, repeated passcodes, TLS.
        ("10.0.0.1/32", 5_000, false, false),
        ("10.0.0.2/32", 5_000, true, true),
        ("10.0.0.3/32", 8_000, false, true),
        ("10.0.0.4/32", 0, false, false),
        ("127.0.0.1/32", 5_000, false, false),
    ];
    for (n, (address, burst_ms, shares_passcodes, require_tls)) in (1..).zip(applications) {
        let put = put_ldap(n, address, |ldap| {
            ldap.burst_ms = burst_ms;
            ldap.shares_passcodes = shares_passcodes;
            ldap.require_tls = require_tls;
        });
        assert_eq!(replica.apply(AddClient(put).into()), Applied::Done);
    }
    let listed = replica.state.ldap_default_changes().into_iter();
    let listed: Vec<_> = listed.map(|it| (it.client.0[0], it.loses_window, it.needs_tls)).collect();
    assert_eq!(listed, [(1, true, true), (4, false, true), (5, true, false)]);

    assert_eq!(replica.apply(EnableFeature { level: 6 }.into()), Applied::Done);
    let moved = [1, 2, 3, 4, 5].map(|n| {
        let client = replica.state.client(client_id(n)).expect("a client");
        let ldap = client.ldap().expect("LDAP");
        assert!(ldap.require_tls);
        (ldap.burst_ms, ldap.prompts_each_bind)
    });
    assert_eq!(moved, [(0, false), (5_000, false), (8_000, false), (0, true), (0, false)]);
    assert_eq!(replica.state.ldap_default_changes(), []);
}

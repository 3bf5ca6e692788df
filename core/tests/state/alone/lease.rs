//! Who gets a lease, and how it and its tokens change hands.

use watchword_core::access::actor::Actor;
use watchword_core::access::permission::Permission;
use watchword_core::client::PORTAL;
use watchword_core::command::{AddDevice, CreateToken, ReclaimLeases, RemoveNode, RevokeDevice};
use watchword_core::node::FOUNDER;

use super::*;
use crate::access::revocation::{grant, root};

#[test]
fn only_a_full_node_with_a_site_becomes_a_deputy_and_only_on_possible_terms() {
    let mut cluster = cluster();
    let (token, public_key) = (token_id(2), public_key(102));
    done(&mut cluster, CreateToken { token, public_key, for_ms: HOUR, uses: 1, for_witness: true });
    let witness = AdmitNode { token, is_witness: true, ..join(4, "Helsinki") };
    assert_eq!(cluster.apply(witness.into()), Applied::Admitted(4));
    done(&mut cluster, RemoveNode { node: OSLO });
    is_invalid(&mut cluster, allow(FOUNDER, "lisbon"), "has no site");
    is_invalid(&mut cluster, allow(4, "lisbon"), "is a witness");
    is_invalid(&mut cluster, forbid(LISBON), "is not a deputy");
    refuses(&mut cluster, allow(OSLO, "oslo").into(), Refusal::NodeRemoved(OSLO));
    refuses(&mut cluster, allow(9, "oslo").into(), Refusal::NodeUnknown(9));

    let on = |terms| SetDeputy { node: LISBON, terms: Some(terms) };
    for hours in [0, 169, u32::MAX] {
        is_invalid(&mut cluster, on(Terms { hours, ..terms("lisbon") }), "1 and 168 hours");
    }
    let serving = |client| on(Terms { clients: [client].into(), ..terms("lisbon") });
    is_invalid(&mut cluster, serving(PORTAL), "requires the cluster");
    refuses(&mut cluster, serving(client_id(7)).into(), Refusal::ClientUnknown);
    done(&mut cluster, serving(client_id(1)));
    refuses(&mut Replica::at_level(2), allow(LISBON, "x").into(), Refusal::FeatureDisabled(3));
}

#[test]
fn two_sites_cannot_go_on_alone_for_the_same_people() {
    let mut cluster = leased();
    let everybody = Terms { groups: [].into(), ..terms("oslo") };
    is_invalid(&mut cluster, allow(OSLO, "lisbon"), "covers the group lisbon");
    is_invalid(&mut cluster, SetDeputy { node: OSLO, terms: Some(everybody.clone()) }, "one site");
    done(&mut cluster, SetDeputy { node: LISBON, terms: Some(everybody) });
    is_invalid(&mut cluster, allow(OSLO, "oslo"), "covers all users");
    done(&mut cluster, forbid(LISBON));
    done(&mut cluster, allow(OSLO, "oslo"));
}

#[test]
fn only_a_role_for_nodes_lets_a_site_go_on_alone_and_nobody_speaks_for_a_deputy() {
    let mut cluster = leased();
    let alice = Actor::Administrator { user: user_id(1), through: "".into() };
    done(&mut cluster, grant(1, "helpdesk", &[]));
    let changes: [Command; 3] =
        [allow(OSLO, "oslo").into(), forbid(LISBON).into(), ReclaimLeases.into()];
    for change in changes {
        let change = cluster.signed(&alice, change);
        refuses(&mut cluster, change, Refusal::NotPermitted(Permission::EditNodes));
    }
    let revision = lease_of(&cluster, LISBON).revision;
    let own: [Command; 3] = [
        renewal(&cluster, LISBON, HOLDER).into(),
        ReturnLease { deputy: LISBON, revision }.into(),
        HandIn { deputy: LISBON, entries: Vec::new() }.into(),
    ];
    for command in own {
        let change = cluster.signed(&root(), command);
        refuses(&mut cluster, change, Refusal::NoChange);
    }
    cluster.change(&root(), allow(OSLO, "oslo"));
}

#[test]
fn a_deputy_gets_only_the_time_based_tokens_of_its_people() {
    let mut cluster = leased();
    done(&mut cluster, new_user(2, "bob", vec![totp_device(3)]));
    done(&mut cluster, AddDevice { user: Some(user_id(1)), device: totp_device(4) });
    let claim = [1, 3, 4, 9, 77].map(device_id).into();
    let greedy = RenewLease { claim, ..renewal(&cluster, LISBON, HOLDER) };
    done(&mut cluster, greedy);
    let held = |cluster: &Replica| -> Vec<u8> {
        (0..100).filter(|&n| cluster.state.leases().deputy_of(device_id(n)).is_some()).collect()
    };
    assert_eq!(held(&cluster), [2, 4]);
    done(&mut cluster, RevokeDevice { device: device_id(4) });
    assert_eq!(held(&cluster), [2]);
}

#[test]
fn a_delayed_command_of_a_deputy_does_nothing() {
    let mut cluster = leased();
    let release = RenewLease { release: vec![TOKEN], ..renewal(&cluster, LISBON, HOLDER) };
    let back = ReturnLease { deputy: LISBON, revision: release.revision };
    renew(&mut cluster, LISBON, HOLDER);
    // By now the deputy relies on having the token.
    refuses(&mut cluster, release.into(), Refusal::LeaseChanged);
    refuses(&mut cluster, back.into(), Refusal::LeaseChanged);
}

#[test]
fn a_token_stays_with_its_deputy_when_its_owner_changes_site() {
    let mut cluster = leased();
    let (mut lisbon, step) = (alone(&cluster), odd(&cluster));
    done(&mut cluster, move_alice("oslo"));
    done(&mut cluster, allow(OSLO, "oslo"));
    let claim = RenewLease { claim: vec![TOKEN], ..renewal(&cluster, OSLO, 81) };
    done(&mut cluster, claim);
    let at_oslo = |cluster: &Replica| alone_with(cluster, |it| it.deputy = OSLO);
    assert_eq!(show(&mut lisbon, step, None), ACCEPTED);
    assert_ne!(show(&mut at_oslo(&cluster), step, None), ACCEPTED);
    assert_eq!(show(&mut cluster, step, Some(81)), None);

    done(&mut cluster, journal_of(&mut lisbon));
    renew(&mut cluster, LISBON, HOLDER);
    renew(&mut cluster, OSLO, 81);
    cluster.now += MINUTE;
    assert_eq!(show(&mut at_oslo(&cluster), step, None), USED);
    assert_eq!(show(&mut at_oslo(&cluster), step + 2, None), ACCEPTED);
}

#[test]
fn an_administrator_cannot_take_a_lease_away_or_shorten_it() {
    let mut cluster = cluster();
    let week = Terms { hours: 168, ..terms("lisbon") };
    done(&mut cluster, SetDeputy { node: LISBON, terms: Some(week) });
    renew(&mut cluster, LISBON, HOLDER);
    done(&mut cluster, allow(LISBON, "lisbon"));
    renew(&mut cluster, LISBON, HOLDER);
    done(&mut cluster, forbid(LISBON));
    cluster.now += 167 * HOUR;
    let step = odd(&cluster);
    assert_eq!(show(&mut cluster, step, None), None);
    assert_eq!(show(&mut alone(&cluster), step, None), None, "a deputy that knows it stops");

    give_back(&mut cluster, LISBON);
    assert_eq!(cluster.state.leases().iter().count(), 0);
    assert_eq!(show(&mut cluster, step, None), ACCEPTED);
}

#[test]
fn a_new_deputy_of_a_site_waits_for_the_tokens_of_the_old_one() {
    let mut cluster = leased();
    assert_eq!(cluster.apply(join(4, "Lisbon").into()), Applied::Admitted(4));
    done(&mut cluster, allow(4, "lisbon"));
    assert_eq!(lease_of(&cluster, LISBON).terms, None);
    for (after, holder) in [(0, LISBON), (HOUR, LISBON), (HOUR + 10 * MINUTE, 4)] {
        cluster.now = START + after;
        renew(&mut cluster, 4, 81);
        assert_eq!(cluster.state.leases().deputy_of(TOKEN), Some(holder), "after {after} ms");
    }
}

#[test]
fn after_a_planned_stop_of_the_deputy_nobody_needs_a_second_passcode() {
    let mut cluster = leased();
    give_back(&mut cluster, LISBON);
    let step = odd(&cluster);
    assert_eq!(show(&mut cluster, step, None), ACCEPTED);
    renew(&mut cluster, LISBON, HOLDER + 1);
    cluster.now += MINUTE;
    assert_eq!(show(&mut alone(&cluster), step + 2, None), ACCEPTED);
}

#[test]
fn a_step_that_a_crashed_deputy_may_have_accepted_is_nobodys() {
    let mut cluster = leased();
    let step = odd(&cluster);
    assert_eq!(show(&mut alone(&cluster), step, None), ACCEPTED);
    // The journal is lost.
    renew(&mut cluster, LISBON, HOLDER + 1);
    assert_eq!(show(&mut cluster, step, Some(HOLDER + 1)), NOT_ITS_TURN);
    assert_eq!(show(&mut alone(&cluster), step, None), NOT_ITS_TURN);

    let mut moved = cluster.clone();
    done(&mut moved, move_alice("oslo"));
    let release = RenewLease { release: vec![TOKEN], ..renewal(&moved, LISBON, HOLDER + 1) };
    done(&mut moved, release);
    done(&mut moved, forbid(LISBON));
    give_back(&mut moved, LISBON);
    assert_eq!(show(&mut moved, step, None), NOT_ITS_TURN, "no release or return frees it");

    assert_eq!(show(&mut cluster, step + 1, None), ACCEPTED);
    cluster.now += 7 * MINUTE;
    let later = odd(&cluster);
    assert_eq!(show(&mut cluster, later, Some(HOLDER + 1)), ACCEPTED);
}

//! A restore goes back to a random moment of a random history.
//!
//! The oracle is the set of rights, read from the records: the result has those that both states have.

use std::collections::BTreeSet;

use proptest::prelude::*;
use proptest::test_runner::RngSeed;
use watchword_core::State;
use watchword_core::client::SecondFactor;
use watchword_core::command::{ErasePerson, RenameGroup, RestoreUser};
use watchword_core::id::GroupId;
use watchword_core::settings::{Setting, Value};
use watchword_core::user::device::Oath;

use super::World;
use super::action::{self, Action, CLIENTS, NETWORKS, SETTINGS, STAFF};
use crate::access::revocation::root;
use crate::common::*;

#[derive(Clone, Copy, Debug)]
enum Step {
    Act(Action),
    SignIn(u8),
    Undelete(u8),
    Erase(u8),
    Rename(u8),
}

fn steps() -> impl Strategy<Value = Vec<Step>> {
    let user = || prop::sample::select(STAFF.to_vec());
    let step = prop_oneof![
        60 => action::any().prop_map(Step::Act),
        10 => user().prop_map(Step::SignIn),
        2 => user().prop_map(Step::Undelete),
        1 => user().prop_map(Step::Erase),
        2 => (1..=3_u8).prop_map(Step::Rename),
    ];
    prop::collection::vec(step, 0..45)
}

impl World {
    fn live(&mut self, steps: Vec<Step>) {
        for step in steps {
            let id = self.new_id();
            let replica = &mut self.real;
            let command = match step {
                Step::Act(action) => {
                    action.perform(replica, &root(), id);
                    continue;
                }
                Step::SignIn(n) => {
                    let proof = passcode(n, counter(&replica.state, n).unwrap_or(0));
                    let mut claim = conclude(replica.index(), proof);
                    claim.username = format!("user{n}").into();
                    claim.user = Some(user_id(n));
                    replica.apply(claim.into());
                    continue;
                }
                Step::Undelete(n) => RestoreUser { user: user_id(n), name: None }.into(),
                Step::Erase(n) => ErasePerson { user: user_id(n) }.into(),
                Step::Rename(n) => {
                    let name = format!("group{id}").into();
                    watchword_core::Command::from(RenameGroup { group: GroupId([n; 16]), name })
                }
            };
            replica.apply(replica.signed(&root(), command));
        }
    }
}

fn counter(state: &State, n: u8) -> Option<u64> {
    match state.stored_device(device_id(n))?.oath()? {
        Oath::Hotp(token) => Some(token.next_counter),
        Oath::Totp(_) => None,
    }
}

/// Each thing that lets somebody in. Groups are named by their ids.
fn rights(state: &State) -> BTreeSet<String> {
    let mut rights = Vec::new();
    let group_id = |name: &str| state.group_by_name(name).expect("a group").0;
    for n in STAFF {
        let id = user_id(n);
        let Some(user) = state.user(id) else { continue };
        let mut own = vec!["exists".to_owned()];
        if user.enabled {
            own.push("is enabled".to_owned());
        }
        if user.block.is_none() {
            own.push("is not blocked".to_owned());
        }
        own.extend(user.password.iter().map(|it| format!("has password {}", it.revision)));
        own.extend(state.devices_of(user).map(|(device, _)| format!("has method {device}")));
        own.extend(user.profile.groups.iter().map(|it| format!("is in {}", group_id(it))));
        own.extend(state.grants(id).iter().map(|grant| format!("has {grant:?}")));
        own.extend(state.exemptions_of(id).map(|(scope, _)| format!("is exempt at {scope:?}")));
        rights.extend(own.into_iter().map(|right| format!("user {n} {right}")));
    }
    for n in CLIENTS {
        let Some(client) = state.client(client_id(n)) else { continue };
        let policy = &client.policy;
        let mut own = Vec::new();
        if policy.second_factor == SecondFactor::None {
            own.push("needs no second factor".to_owned());
        }
        if !policy.require_user_match {
            own.push("allows unknown users".to_owned());
        }
        for network in NETWORKS.map(|it| it.parse().expect("a network")) {
            if policy.trusted_networks.contains(&network) {
                own.push(format!("trusts {network}"));
            }
            if !policy.denied_networks.contains(&network) {
                own.push(format!("allows {network}"));
            }
        }
        let allowed = &policy.allowed_groups;
        let groups =
            state.groups().filter(|(_, it)| allowed.is_empty() || allowed.contains(&it.name));
        own.extend(groups.map(|(id, _)| format!("allows group {id}")));
        rights.extend(own.into_iter().map(|right| format!("vpn{n} {right}")));
    }
    for (id, group) in state.groups() {
        rights.extend(group.grants.iter().map(|grant| format!("group {id} has {grant:?}")));
    }
    rights.extend(state.accesses().iter().map(|(id, _)| format!("key {id}")));
    for key in SETTINGS {
        let value = state.settings().value(Setting::find(key).expect("a setting"));
        let Value::Integer(value) = value else { panic!("a number") };
        rights.extend((value..=100).map(|limit| format!("{key} is at most {limit}")));
    }
    rights.into_iter().collect()
}

/// Checks that the indexes and counts agree with the records.
fn assert_consistent(state: &State) {
    let restarted = State::decode(&state.encode().expect("it encodes")).expect("it decodes");
    assert_eq!(rights(&restarted), rights(state));
    assert_eq!(state.users_after(None).count(), state.user_count());
    for (_, group) in state.groups() {
        let members = |state: &State| Vec::from_iter(state.member_ids_after(&group.name, None));
        assert_eq!(members(state), members(&restarted));
        let enabled = state.members_of(&group.name).filter(|(_, user)| user.enabled);
        assert_eq!(enabled.count(), group.members as usize);
    }
    for (id, device) in state.devices() {
        let owner = device.user.map(|user| state.user(user).expect("its user"));
        assert!(owner.is_none_or(|owner| owner.devices.contains(&id)));
    }
}

proptest! {
    #![proptest_config(ProptestConfig { rng_seed: RngSeed::Fixed(1), cases: 96, ..ProptestConfig::default() })]

    #[test]
    fn rewound_state_has_the_rights_that_both_states_have(before in steps(), after in steps()) {
        let mut world = World::new();
        world.live(before);
        let earlier = world.real.state.clone();
        world.live(after);
        let last = world.real.state.clone();
        let mut replica = world.real;
        replica.state = last.clone().rewound(earlier.clone());
        let rewound = replica.state.clone();

        assert_consistent(&rewound);
        let mut expected = &rights(&earlier) & &rights(&last);
        for n in CLIENTS {
            // An application that allows no group cannot exist.
            if !expected.iter().any(|it| it.starts_with(&format!("vpn{n} allows group"))) {
                expected.retain(|it| !it.starts_with(&format!("vpn{n}")));
                let scope = format!("{:?}", client_id(n));
                expected.retain(|it| !(it.contains("is exempt") && it.contains(&scope)));
            }
        }
        prop_assert_eq!(rights(&rewound), expected);
        prop_assert_eq!(rewound.history().digest(), last.history().digest());
        prop_assert_eq!(rewound.attempts().next(), last.attempts().next());

        replica.reinstate_all();
        assert_consistent(&replica.state);
        let mut expected = rights(&earlier);
        for n in STAFF {
            let is_erased = last.history().erased().any(|(user, _)| user == user_id(n));
            if is_erased {
                expected.retain(|it| !it.starts_with(&format!("user {n} ")));
                prop_assert!(replica.state.restorable_user(user_id(n)).is_none());
            }
            let first = format!("user {n} has method {}", device_id(n));
            if let Some(used) = counter(&last, n) {
                prop_assert!(counter(&replica.state, n).is_none_or(|next| next >= used));
            } else {
                // Its key has no fingerprint, so nobody knows its last counter.
                expected.remove(&first);
            }
        }
        let is_lost_for_good = |right: &String| {
            let is_known = |n| right.ends_with(&device_id(n).to_string())
                && last.stored_device(device_id(n)).is_some();
            right.contains("has password")
                || (right.contains("has method") && !(0..=u8::MAX).any(is_known))
        };
        let reinstated = rights(&replica.state);
        let missing: Vec<_> = expected.difference(&reinstated).filter(|it| !is_lost_for_good(it)).collect();
        prop_assert!(missing.is_empty(), "{missing:?}");
        prop_assert!(reinstated.is_subset(&expected), "{:?}", &reinstated - &expected);
    }
}

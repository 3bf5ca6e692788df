//! A correction of the time moves the end of each exemption that was given as a duration, and no date.

use watchword_core::client::{
    ClientPolicy, ExemptionScope, Exemptions, Expiring, Expiry, FirstFactor, PolicyRules,
    SecondFactor, SharedPolicy, UserExemption,
};
use watchword_core::command::{
    AddClient, AddDirectory, Checkpoint, DeleteUser, ExemptUser, PutPolicy,
};
use watchword_core::id::PolicyId;
use watchword_core::login::access::old_server::OldServer;
use watchword_core::time::{HOUR_MS, Timestamp};
use watchword_core::{Applied, State};

use crate::access::revocation::root;
use crate::common::*;

const REMOTE: PolicyId = PolicyId([1; 16]);

fn running_ahead() -> Replica {
    let mut replica = Replica::with_alice();
    assert_eq!(replica.apply(found()), Applied::Done);
    replica.jump_ahead();
    replica
}

/// Gives each kind of exemption this end.
fn exempt_until(replica: &mut Replica, until: Timestamp) {
    let rules = PolicyRules {
        second_factor: SecondFactor::None,
        expiries: [Expiry { of: Expiring::PasswordOnly, until }].into(),
        exemptions: Exemptions { unenrolled_until: Some(until), ..Exemptions::default() },
        ..PolicyRules::default()
    };
    let policy = SharedPolicy { name: "remote".into(), rules: rules.clone() };
    replica.change(&root(), PutPolicy { id: REMOTE, policy });
    replica.change(&root(), AddClient(put_client(1, "own", "10.0.0.1/32", rules.to_policy())));
    let shared = ClientPolicy { shared: Some(REMOTE), ..rules.to_policy() };
    replica.change(&root(), AddClient(put_client(2, "shared", "10.0.0.2/32", shared)));
    replica.change(&root(), AddDirectory(put_target(1, "legacy")));
    let old_server = Some(OldServer { directory: directory_id(1), until: Some(until) });
    let moving = ClientPolicy { old_server, ..ClientPolicy::new(FirstFactor::local()) };
    replica.change(&root(), AddClient(put_client(3, "moving", "10.0.0.3/32", moving)));
    replica.change(&root(), new_user(2, "bob", Vec::new()));
    for user in [user_id(1), user_id(2)] {
        let exemption = UserExemption { until: Some(until), reason: "x".into(), by: "".into() };
        let scope = ExemptionScope::Client(client_id(3));
        replica.change(&root(), ExemptUser { user, scope, exemption: Some(exemption) });
    }
    // His exemption returns if he is restored.
    replica.change(&root(), DeleteUser { user: user_id(2) });
}

/// The ends of the exemptions that count at `now`.
fn ends(state: &State, now: Timestamp) -> Vec<Timestamp> {
    let of_clients = state.clients().flat_map(|(id, client)| state.exceptions_of(id, client, now));
    let of_users = state.user_exemptions().filter_map(|(_, _, it)| it.until);
    of_clients.filter_map(|(_, until)| until).chain(of_users).filter(|end| *end > now).collect()
}

#[test]
fn duration_keeps_the_time_that_it_had_left() {
    for elapsed_ms in [0, 1, 999, HOUR_MS + 250, 2 * HOUR_MS + 1, 5 * HOUR_MS] {
        let mut replica = running_ahead();
        let until = Timestamp(replica.now + 2 * HOUR_MS).ending_duration();
        exempt_until(&mut replica, until);
        replica.now += elapsed_ms;
        replica.apply(Checkpoint.into());
        let left_ms = until.ms_since(Timestamp(replica.now));
        replica.correct_time();

        let now = Timestamp(replica.now);
        let all = ends(&replica.state, now);
        assert_eq!(all.len(), if left_ms == 0 { 0 } else { 6 }, "after {elapsed_ms} ms");
        for end in all {
            assert!(left_ms.checked_sub(end.ms_since(now)).is_some_and(|lost| lost < 1_000));
        }
        assert!(!replica.has_time_ahead(), "after {elapsed_ms} ms");

        replica.now += 2 * HOUR_MS + 1;
        replica.apply(Checkpoint.into());
        let own = replica.state.client(client_id(1)).expect("it stays");
        assert_eq!(own.policy.second_factor, SecondFactor::Any, "after {elapsed_ms} ms");
    }
}

#[test]
fn date_stays() {
    let mut replica = running_ahead();
    let date = Timestamp(Timestamp(replica.now + 48 * HOUR_MS).seconds() * 1_000);
    exempt_until(&mut replica, date);
    replica.correct_time();
    assert_eq!(ends(&replica.state, Timestamp(replica.now)), [date; 6]);
}

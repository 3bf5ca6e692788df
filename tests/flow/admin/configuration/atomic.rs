//! An apply is all or nothing.

use std::time::Duration;

use super::{apply, apply_and_delete, export, gateway, request};
use crate::harness::{Outcome as _, Scene, flow, flow_of_three};

/// More than fit into one log entry.
fn many_gateways() -> String {
    let name = |number| format!("{}{number}", "g".repeat(50));
    (1..=450).map(|it| gateway(&name(it), &format!("10.0.{}.{}", it / 200, it % 200))).collect()
}

fn count(at: &Scene) -> usize {
    at.look(|state| state.clients().count())
}

#[test]
fn changes_without_a_safe_order_are_made_in_one_entry_or_not_at_all() {
    flow(async |at| {
        let file = |[one, other]: [&str; 2], [of_a, of_b]: [&str; 2]| {
            format!(
                "[policies]\np.second_factor = '{one}'\nq.second_factor = '{other}'\n{}{}\
                 [applications.a.policy]\nshared_policy = '{of_a}'\n\
                 [applications.b.policy]\nshared_policy = '{of_b}'\n",
                gateway("a", "192.0.2.1"),
                gateway("b", "192.0.2.2"),
            )
        };
        apply(&at, &file(["any", "none"], ["p", "q"])).await.done();
        let swapped = apply(&at, &file(["none", "any"], ["q", "p"])).await;
        assert_eq!(swapped.done().changes.len(), 4);
        let revision = |name| at.look(|state| state.client_by_name(name).expect(name).1.revision);
        assert_eq!(revision("a"), revision("b"));
    });
}

#[test]
fn of_two_applies_at_once_one_wins_whole() {
    flow(async |at| {
        let files = [["a", "b"], ["c", "d"]]
            .map(|[one, other]| gateway(one, "192.0.2.1") + &gateway(other, "192.0.2.2"));
        let (first, second) =
            tokio::join!(apply_and_delete(&at, &files[0]), apply_and_delete(&at, &files[1]));
        let (loser, expected) =
            if first.is_ok() { (second, ["a", "b"]) } else { (first, ["c", "d"]) };
        assert!(loser.refused().contains("at the same time"));
        let mut names: Vec<_> = export(&at).await["applications"].keys().cloned().collect();
        names.retain(|name| name.len() == 1);
        assert_eq!(names, expected);
    });
}

#[test]
#[ignore = "slow"]
fn an_apply_whose_leader_dies_between_two_entries_changes_nothing() {
    flow_of_three(async |at| {
        let (leader, applying) = (at.leader(), request(&many_gateways()));
        let other =
            at.nodes().into_iter().find(|it| it.number() != leader.number()).expect("a follower");
        let start = async move |admin: watchword_admin::Admin| {
            tokio::spawn(async move { admin.call(applying).await });
            Ok(())
        };
        let has_first_part = || other.look(|state| state.encode().done().len()) > 50_000;
        leader.set_entry_time(Duration::from_millis(200));
        let killing = async {
            while !has_first_part() {
                at.wait(Duration::from_millis(1)).await;
            }
            leader.kill().await;
        };
        tokio::join!(leader.admin(start), killing).0.done();
        other.wait(Duration::from_secs(10)).await;
        assert_eq!(count(&other), 0);
        assert!(has_first_part());
        other.restart().await;
        other.wait(Duration::from_secs(10)).await;
        assert_eq!(apply(&other, &many_gateways()).await.done().changes.len(), 450);
        assert_eq!(count(&other), 450);
    });
}

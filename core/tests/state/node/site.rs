//! The names, sites and votes of nodes.

use watchword_core::command::{AdmitNode, EditNode, NodeChange, Recover, RemoveNode};
use watchword_core::node::{FOUNDER, Node, NodeId, VotePolicy};
use watchword_core::{Applied, Command, Entry, Refusal};

use super::founded;
use crate::change::refuses;
use crate::common::*;

/// A founded cluster with a token for the nodes of [`join`].
fn cluster() -> Replica {
    let mut replica = founded();
    assert_eq!(replica.apply(create_token(1, 20)), Applied::Done);
    replica
}

fn join(id: u8, change: impl FnOnce(&mut AdmitNode)) -> Command {
    let mut admit = AdmitNode::new(token_id(1), format!("n{id}:7400").into(), public_key(id));
    change(&mut admit);
    admit.into()
}

fn edit(node: NodeId, set: impl FnOnce(&mut NodeChange)) -> Command {
    let mut change = NodeChange::default();
    set(&mut change);
    EditNode { node, change }.into()
}

fn rename(node: NodeId, name: &str) -> Command {
    edit(node, |it| it.name = Some(name.into()))
}

fn move_to(node: NodeId, site: &str) -> Command {
    edit(node, |it| it.site = Some(site.into()))
}

fn set_vote(node: NodeId, vote: VotePolicy) -> Command {
    edit(node, |it| it.vote = Some(vote))
}

fn all(replica: &Replica, field: fn(&Node) -> Option<&str>) -> Vec<&str> {
    replica.state.nodes().present().map(|(_, node)| field(node).unwrap_or("-")).collect()
}

/// Checks that `command` is refused with `words` in the reason, and changes nothing.
#[track_caller]
fn is_invalid(replica: &mut Replica, command: Command, words: &str) {
    let before = replica.state.digest().expect("digest");
    match replica.apply(command) {
        Applied::Refused(Refusal::NodeInvalid(reason)) if reason.contains(words) => {}
        other => panic!("{other:?}"),
    }
    assert_eq!(replica.state.digest().expect("digest"), before);
}

#[test]
fn a_name_belongs_to_one_node_until_that_is_removed() {
    let mut replica = cluster();
    let named = |id, name: &str| join(id, |it| it.name = Some(name.into()));
    assert_eq!(replica.apply(named(2, "fra-1")), Applied::Admitted(2));
    assert_eq!(replica.apply(named(2, "fra-1")), Applied::Admitted(2), "it asks again");
    let taken = || Refusal::NodeNameTaken { name: "FRA-1".into(), node: 2 };
    refuses(&mut replica, named(3, "FRA-1"), taken());
    refuses(&mut replica, rename(FOUNDER, "FRA-1"), taken());
    assert_eq!(replica.apply(rename(2, "Fra-1")), Applied::Done);
    assert_eq!(replica.state.nodes().named("fra-1"), Some(2));
    assert_eq!(replica.apply(RemoveNode { node: 2 }.into()), Applied::Done);
    assert_eq!(replica.apply(named(3, "fra-1")), Applied::Admitted(3));
    assert_eq!(replica.apply(rename(3, "")), Applied::Done);
    assert_eq!(replica.state.nodes().named("fra-1"), None);
}

#[test]
fn a_name_is_one_word_and_no_number() {
    let mut replica = cluster();
    for name in ["2", "10.0.0.1", "fra 1", "-fra", "fra/1", "münchen", &"x".repeat(64)] {
        is_invalid(&mut replica, rename(FOUNDER, name), "invalid node name");
        is_invalid(&mut replica, join(2, |it| it.name = Some(name.into())), "such as fra-1");
    }
}

#[test]
fn the_name_of_a_host_is_a_default_that_never_stops_a_join() {
    let mut replica = cluster();
    for (id, host) in [(2, "mfa.example.org"), (3, "MFA"), (4, "localhost"), (5, "4711")] {
        let admit = join(id, |it| it.host_name = Some(host.into()));
        assert_eq!(replica.apply(admit), Applied::Admitted(id.into()));
    }
    assert_eq!(all(&replica, |node| node.name.as_deref()), ["-", "mfa", "MFA-3", "-", "-"]);
}

#[test]
fn a_slip_makes_no_second_site() {
    let mut replica = cluster();
    let sites = |replica: &Replica| all(replica, |node| node.site.as_deref()).join(", ");
    replica.apply(move_to(FOUNDER, "são paulo"));
    replica.apply(join(2, |it| it.site = Some(" SA\u{303}O  Paulo".into())));
    replica.apply(join(3, |it| it.site = Some("Dublin".into())));
    assert_eq!(sites(&replica), "são paulo, são paulo, Dublin");
    replica.apply(move_to(2, "São Paulo"));
    assert_eq!(sites(&replica), "São Paulo, São Paulo, Dublin", "the spelling is corrected");
    replica.apply(move_to(2, "DUBLIN"));
    replica.apply(move_to(FOUNDER, ""));
    assert_eq!(sites(&replica), "-, Dublin, Dublin");
    for site in [" ", "a\nb", &"x".repeat(64)] {
        is_invalid(&mut replica, move_to(2, site), "a site name must be");
    }
}

#[test]
fn one_full_node_always_may_vote() {
    let mut replica = cluster();
    replica.apply(join(2, |it| it.vote = VotePolicy::Never));
    replica.apply(create_token(2, 1));
    assert_eq!(replica.apply(admit_witness(2, 3, "w:7400")), Applied::Admitted(3));
    is_invalid(&mut replica, set_vote(FOUNDER, VotePolicy::Never), "only full node");
    refuses(&mut replica, RemoveNode { node: FOUNDER }.into(), Refusal::LastVoter(FOUNDER));
    is_invalid(&mut replica, edit(3, |it| it.priority = Some(200)), "is a witness");
    assert_eq!(replica.apply(set_vote(2, VotePolicy::Always)), Applied::Done);
    assert_eq!(replica.apply(set_vote(FOUNDER, VotePolicy::Never)), Applied::Done);
    assert_eq!(replica.apply(Recover { node: FOUNDER }.into()), Applied::Done);
    assert!(replica.state.nodes().get(FOUNDER).is_some_and(Node::may_lead));
}

#[test]
fn no_more_than_seven_nodes_always_vote() {
    let mut replica = cluster();
    for id in 2..=8 {
        let admit = join(id, |it| it.vote = VotePolicy::Always);
        assert_eq!(replica.apply(admit), Applied::Admitted(id.into()));
    }
    is_invalid(&mut replica, set_vote(FOUNDER, VotePolicy::Always), "at most 7");
    assert_eq!(replica.apply(set_vote(8, VotePolicy::Always)), Applied::Done);
}

#[test]
fn names_sites_and_votes_need_the_third_feature_level() {
    assert_eq!(join(2, |it| it.vote = VotePolicy::Never).feature_level(), 1);
    let replica = cluster();
    for command in [
        join(2, |it| it.vote = VotePolicy::Always),
        join(2, |it| it.site = Some("Dublin".into())),
        rename(2, "dub-1"),
        set_vote(2, VotePolicy::Never),
    ] {
        assert_eq!(command.feature_level(), 3, "{command:?}");
        let entry = Entry { time: replica.state.time(), command };
        let bytes = entry.encode(replica.state.format()).expect("it fits");
        assert_eq!(Entry::decode(&bytes).expect("it is read").command, entry.command);
    }
}

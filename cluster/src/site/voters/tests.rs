//! Who votes in the layouts that people build, and what holds for every layout.

use proptest::prelude::*;

use super::*;
use crate::site::nodes;

/// Checks the voters of each layout. [`nodes`] explains the words.
#[track_caller]
fn check(tenure: Tenure, layouts: &[(&str, &[NodeId])]) {
    for (words, expected) in layouts {
        let chosen = Vec::from_iter(choose(&nodes(words), tenure).unwrap_or_default());
        assert_eq!(chosen, *expected, "{words}");
    }
}

#[test]
fn at_one_site_up_to_seven_nodes_vote() {
    check(
        Tenure::Firm,
        &[
            ("_L", &[1]),
            ("_L _", &[1, 2]),
            ("_L _ _ _ _-", &[1, 2, 3, 4]),
            ("AL A* A*! A*", &[1, 2, 3, 4]),
            ("_ _L _* _* _* _* _* _* _", &[2, 3, 4, 5, 6, 7, 8]),
        ],
    );
}

#[test]
fn votes_are_spread_so_that_any_one_site_may_be_lost() {
    check(
        Tenure::Firm,
        &[
            ("AL A* A* B* B* Cw", &[1, 2, 4, 5, 6]),
            ("A* AL B* Cw", &[2, 3, 4]),
            ("AL B* _w", &[1, 2, 3]),
            ("AL A* B* C", &[1, 3, 4]),
            ("AL A A A B B B B Cw", &[1, 2, 3, 5, 6, 7, 9]),
            ("AL A* B* B* Cw* D", &[1, 2, 3, 4, 5]),
            ("AL A* B* B* D* Cw", &[1, 2, 3, 4, 6]),
        ],
    );
}

#[test]
fn of_two_sites_the_preferred_one_has_the_majority() {
    check(
        Tenure::Firm,
        &[
            ("AL A* P* P", &[1, 3, 4]),
            ("AL A* A* P* P*", &[1, 4, 5]),
            ("A* A* BL B", &[1, 2, 3]),
            ("AL A* P*", &[1, 2, 3]),
            ("PL B", &[1, 2]),
        ],
    );
}

#[test]
fn witnesses_are_fewer_than_half() {
    check(
        Tenure::Firm,
        &[
            ("AL Cw", &[1]),
            ("AL Aw", &[1]),
            ("AL Cw+ Dw", &[1]),
            ("AL A* A* Cw", &[1, 2, 3]),
            ("AL B Cw Dw", &[1, 2, 3]),
            ("AL B*- Cw*", &[1]),
            ("AL- Cw*", &[]),
        ],
    );
}

#[test]
fn an_administrator_gives_and_takes_votes() {
    check(
        Tenure::Firm,
        &[
            ("AL A*- A B* B* Cw*", &[1, 3, 4, 5, 6]),
            ("AL A* A+ B* B* Cw*", &[1, 3, 4, 5, 6]),
            ("AL+ A*+ B* Cw", &[1, 2, 3]),
            ("AL A* B*+! B* B Cw*", &[1, 2, 3, 4, 6]),
            ("AL A^ B* Cw*", &[2, 3, 4]),
            ("_L- _*", &[2]),
        ],
    );
}

#[test]
fn a_learner_steps_in_for_a_dead_voter() {
    check(
        Tenure::Firm,
        &[
            ("AL A*! A B* B* Cw*", &[1, 3, 4, 5, 6]),
            ("AL A* B* B* Cw*! D", &[1, 2, 3, 4, 6]),
            ("_L _*! _*! _* _* _* _* _ _!", &[1, 2, 4, 5, 6, 7, 8]),
            // Nobody can step in, and B would be needed. Three voters survive more.
            ("AL A*! B* B* Cw*", &[1, 3, 5]),
            ("AL A B* B Cw*", &[1, 2, 3, 4, 5]),
        ],
    );
}

#[test]
fn no_site_gets_a_majority_because_another_is_down() {
    check(
        Tenure::Firm,
        &[
            ("AL A B*! Cw*", &[1, 3, 4]),
            ("AL A* A B*! B*! Cw*", &[1, 2, 4, 5, 6]),
            ("AL A B* B Cw*!", &[1, 2, 3, 4, 5]),
        ],
    );
}

#[test]
fn fixed_voters_only_get_company() {
    check(
        Tenure::Fixed,
        &[
            ("AL A*! A B* B* Cw*", &[1, 2, 4, 5, 6]),
            ("_L _*! _* _", &[1, 2, 3, 4]),
            ("_L _*! _* _* _* _* _* _^", &[1, 2, 3, 4, 5, 6, 7]),
            ("_L _*! _*-", &[1, 2]),
        ],
    );
}

#[test]
fn branches_do_not_drag_the_majority_away() {
    let branches = "D@200 E@150 F@300 G@250 H@180 I@220";
    check(
        Tenure::Firm,
        &[
            (&format!("AL B*@10 Cw*@15 {branches}"), &[1, 2, 3, 5, 8]),
            (&format!("AL A* B*@24 B*@24 Cw*@11 {branches}"), &[1, 2, 3, 4, 5, 7, 10]),
            ("AL B*@10 Do@5 Eo@5 Fo@5", &[1, 2, 3]),
        ],
    );
    let early_branch = "AL B*@200 D*@150 E@10";
    check(Tenure::Firm, &[(early_branch, &[1, 2, 3])]);
    check(Tenure::Loose, &[(early_branch, &[1, 3, 4]), ("AL B*@30 D*@35 E@20", &[1, 2, 3])]);
}

/// A leader, and up to eight further nodes that may have one of `marks`.
fn layouts(marks: &'static [&'static str]) -> impl Strategy<Value = Vec<NodeFacts>> {
    let site = || prop::sample::select(vec!["A", "B", "C", "P", "_"]);
    let word = (site(), prop::sample::select(marks)).prop_map(|(site, mark)| [site, mark].concat());
    (site(), prop::collection::vec(word, 0..9))
        .prop_map(|(site, others)| nodes(&format!("{site}L {}", others.join(" "))))
}

/// Gives the votes to those that should have them. Returns whether anything has changed.
fn follow(nodes: &mut [NodeFacts], tenure: Tenure) -> bool {
    let chosen = choose(nodes, tenure).expect("the leader can vote");
    let is_changed = nodes.iter().any(|node| node.is_voter != chosen.contains(&node.id));
    nodes.iter_mut().for_each(|node| node.is_voter = chosen.contains(&node.id));
    is_changed
}

fn voters(nodes: &[NodeFacts]) -> Voters<'_> {
    nodes.iter().filter(|node| node.is_voter).collect()
}

proptest! {
    #[test]
    fn the_voters_are_allowed_ones_and_come_to_rest(
        mut nodes in layouts(&["", "", "w", "o", "-", "^", "!", "@40", "@300"]),
        tenure in prop::sample::select(vec![Tenure::Fixed, Tenure::Firm, Tenure::Loose]),
    ) {
        prop_assert!((0..4).any(|_| !follow(&mut nodes, tenure)));
        let voters = voters(&nodes);
        prop_assert!(is_valid(&voters) && count(&voters, |node| node.is_outbound_only) <= 1);
        prop_assert!(voters.iter().all(|node| node.is_up && node.vote != VotePolicy::Never));
    }

    #[test]
    fn no_other_voters_would_survive_more(mut nodes in layouts(&["", "", "", "w"])) {
        follow(&mut nodes, Tenure::Firm);
        let survives = |set: &[&NodeFacts]| {
            (vital_sites(set, |_| true) == 0).then(|| set.len() - quorum(set))
        };
        let subset = |bits: u32| -> Voters<'_> {
            nodes.iter().filter(|node| bits & (1 << (node.id - 1)) != 0).collect()
        };
        let all = (0..1_u32 << nodes.len()).map(subset).filter(|set| is_valid(set));
        prop_assert_eq!(survives(&voters(&nodes)), all.filter_map(|set| survives(&set)).max());
    }

    #[test]
    fn stepping_in_never_survives_less_and_is_undone(
        mut nodes in layouts(&["", "", "", "w"]),
        dead in prop::collection::btree_set(2..10_u64, 0..4),
    ) {
        let weakness = |nodes: &[NodeFacts]| {
            let voters = voters(nodes);
            (vital_sites(&voters, |_| true), vital_sites(&voters, |node| node.is_up))
        };
        follow(&mut nodes, Tenure::Firm);
        let well = (weakness(&nodes), voters(&nodes).len());
        nodes.iter_mut().for_each(|node| node.is_up = !dead.contains(&node.id));
        let before = weakness(&nodes);
        if count(&voters(&nodes), |node| node.is_up) >= quorum(&voters(&nodes)) {
            follow(&mut nodes, Tenure::Firm);
            let after = weakness(&nodes);
            prop_assert!(after.0 <= before.0 && after.1 <= before.1, "{before:?}, {after:?}");
        }
        nodes.iter_mut().for_each(|node| node.is_up = true);
        follow(&mut nodes, Tenure::Firm);
        prop_assert_eq!((weakness(&nodes), voters(&nodes).len()), well);
    }
}

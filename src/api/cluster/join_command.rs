//! The command with which a new node joins, for an administrator to paste on its host.

use watchword_core::Refusal;
use watchword_core::command::Violation;
use watchword_core::node::{NodeId, check_node_name, site_name};

use crate::wording::quoted;
use crate::{MemberRole, MemberState, MemberView, MemberVote, RemovalView, TokenSpec};

/// A node that does not exist yet.
#[derive(Clone, Debug, Default)]
pub struct NewNode {
    /// Its name. Without one, it is named after its host.
    pub name: Option<String>,
    /// Its site.
    pub site: Option<String>,
    /// Whether it is a witness.
    pub is_witness: bool,
    /// Whether it never votes.
    pub is_learner: bool,
    /// The node whose place it takes.
    pub replaces: Option<NodeId>,
}

impl NewNode {
    /// How long the token for a replacement is valid, in seconds: a new host may take a day.
    pub const REPLACEMENT_SECONDS: u64 = 24 * 3_600;

    /// The node that takes the place of `old`.
    pub fn in_place_of(old: &MemberView) -> Self {
        Self {
            name: old.name.clone(),
            site: old.site.clone(),
            is_witness: old.is_witness,
            is_learner: old.vote == MemberVote::Never && !old.is_witness,
            replaces: Some(old.node),
        }
    }

    /// The node that takes the place of one that is not among the `members` any more. One of them
    /// may have its name by now.
    pub fn in_place_of_removed(old: &RemovalView, members: &[MemberView]) -> Self {
        let is_free = |name: &String| !members.iter().any(|member| member.is_called(name));
        Self {
            name: old.name.clone().filter(is_free),
            site: old.site.clone(),
            is_witness: old.is_witness,
            is_learner: old.vote == MemberVote::Never && !old.is_witness,
            replaces: None,
        }
    }

    /// Checks its name and its site, so that nobody is given a command that will fail.
    ///
    /// # Errors
    /// When one is not allowed, or one of `members` has the name.
    pub fn check(&self, members: &[MemberView]) -> Result<(), Violation> {
        let at = |field| move |refusal: Refusal| Violation { field, reason: refusal.to_string() };
        self.site.as_deref().map(site_name).transpose().map_err(at("site"))?;
        let Some(name) = &self.name else { return Ok(()) };
        check_node_name(name).map_err(at("name"))?;
        let owner = self.others(members).find(|member| member.is_called(name));
        let taken =
            owner.map(|it| Refusal::NodeNameTaken { name: name.as_str().into(), node: it.node });
        taken.map(at("name")).map_or(Ok(()), Err)
    }

    /// A token for this node alone, valid for so many `seconds`.
    pub fn token(&self, seconds: u64) -> TokenSpec {
        TokenSpec { seconds, uses: 1, witness: self.is_witness }
    }

    /// The command. It names the one of `members` that is most likely to admit the node.
    pub fn join_command(&self, members: &[MemberView], token: &str) -> String {
        let contact = self.others(members).filter(|member| !member.is_witness).min_by_key(|it| {
            (it.is_outbound_only, it.state != MemberState::Ready, it.role != MemberRole::Leader)
        });
        let address = contact.map_or("ADDRESS", |member| &member.address);
        let words = [
            Some(format!("watchword join {address} --token {token}")),
            self.is_witness.then(|| "--witness".to_owned()),
            self.is_learner.then(|| "--learner".to_owned()),
            self.name.as_deref().map(|name| format!("--name {}", quoted(name))),
            self.site.as_deref().map(|site| format!("--site {}", quoted(site))),
        ];
        words.into_iter().flatten().collect::<Vec<_>>().join(" ")
    }

    fn others<'a>(&self, members: &'a [MemberView]) -> impl Iterator<Item = &'a MemberView> {
        let stays =
            |it: &&MemberView| Some(it.node) != self.replaces && it.role != MemberRole::Leaving;
        members.iter().filter(stays)
    }
}

#[cfg(test)]
mod tests {
    use serde_json::{Value, json};

    use super::*;

    fn member(node: u64, role: &str, mut more: Value) -> MemberView {
        let usual = json!({
            "node": node, "address": format!("node{node}:7400"), "role": role, "state": "ready",
            "priority": 100, "admitted": "",
        });
        more.as_object_mut().expect("fields").extend(usual.as_object().expect("fields").clone());
        serde_json::from_value(more).expect("a member")
    }

    #[test]
    fn a_replacement_keeps_name_site_and_kind_and_asks_a_full_node_that_stays() {
        let members = [
            member(1, "leader", json!({ "name": "fra-1", "site": "St John's" })),
            member(2, "voter", json!({ "is_witness": true })),
            member(3, "learner", json!({ "vote": "never", "is_outbound_only": true })),
            member(4, "voter", json!({})),
        ];
        let line = |old: usize| NewNode::in_place_of(&members[old]).join_command(&members, "T");
        assert_eq!(
            line(0),
            r"watchword join node4:7400 --token T --name fra-1 --site 'St John'\''s'"
        );
        assert_eq!(line(1), "watchword join node1:7400 --token T --witness");
        assert_eq!(line(2), "watchword join node1:7400 --token T --learner");
    }

    #[test]
    fn a_replacement_of_a_node_that_has_left_keeps_its_kind_and_a_name_that_is_free() {
        let members = [member(1, "leader", json!({ "name": "fra-1" }))];
        let new = |old: Value| {
            NewNode::in_place_of_removed(&serde_json::from_value(old).expect("a removal"), &members)
        };
        let witness = new(json!({ "left": true, "is_witness": true, "name": "hel", "site": "H" }));
        assert!(witness.token(60).witness);
        assert_eq!(
            witness.join_command(&members, "T"),
            "watchword join node1:7400 --token T --witness --name hel --site H"
        );
        let learner = new(json!({ "left": true, "vote": "never", "name": "FRA-1" }));
        assert_eq!(
            learner.join_command(&members, "T"),
            "watchword join node1:7400 --token T --learner"
        );
    }

    #[test]
    fn a_name_that_the_cluster_would_refuse_is_refused_at_once() {
        let members = [member(1, "leader", json!({ "name": "fra-1" }))];
        let named = |name: &str| NewNode { name: Some(name.to_owned()), ..NewNode::default() };
        assert!(named("fra-2").check(&members).is_ok());
        assert!(NewNode::in_place_of(&members[0]).check(&members).is_ok());
        for (name, why) in [("FRA-1", "FRA-1 is already used"), ("fra 2", "invalid node name")] {
            let Violation { field, reason } = named(name).check(&members).expect_err("refused");
            assert!(field == "name" && reason.contains(why), "{field}: {reason}");
        }
    }
}

//! The nodes of the cluster: which belong to it, which may join, and which leads.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use watchword_core::limits::{NODES_MAX, TOKEN_MS_MAX};
use watchword_core::node::NodeId;

use super::lease_wording::RECLAIM_ADVICE;
use crate::StrandedGateways;
use crate::operation::operations;
use crate::state_word::state_words;
use crate::wire::{Created, Items, Json, NoContent};
use crate::{Advice, Remedy};

operations! {
    tag: "Nodes";
    service: Nodes;

    /// List nodes.
    ListMembers: GET "/members" {
        audience: Needs(SeeNodes),
        query: MemberQuery,
        answer: Items<MemberView>,
    }

    /// Change a node.
    EditMember: PATCH "/members/{id}" {
        audience: Needs(EditNodes),
        influence: Everybody,
        path: { id: u64 },
        body: Json<MemberEdit>,
        answer: NoContent,
    }

    /// Remove a node.
    RemoveMember: DELETE "/members/{id}" {
        audience: Needs(EditNodes),
        influence: Everybody,
        path: { id: u64 },
        answer: Json<RemovalView>,
    }

    /// List tokens that admit nodes.
    ListJoinTokens: GET "/members/tokens" {
        id: "list_member_tokens",
        audience: Needs(SeeNodes),
        answer: Items<TokenView>,
    }

    /// Make a token that admits nodes.
    AddJoinToken: POST "/members/tokens" {
        id: "add_member_token",
        audience: Needs(EditNodes),
        also: EditAdministrators,
        influence: Secrets,
        body: Json<TokenSpec>,
        answer: Created<NewToken>,
    }

    /// Revoke a token that admits nodes.
    RemoveJoinToken: DELETE "/members/tokens/{id}" {
        id: "remove_member_token",
        audience: Needs(EditNodes),
        influence: Nobody,
        path: { id: String },
        answer: NoContent,
    }

    /// Take a node out of service, or put it back.
    DrainMember: POST "/members/{id}/drain" {
        id: "drain_one",
        audience: Needs(EditNodes),
        influence: Everybody,
        path: { id: u64 },
        body: Json<bool>,
        answer: Json<DrainView>,
    }

    /// Take this node out of service, or put it back.
    DrainThisNode: POST "/drain" {
        id: "drain_node",
        audience: Needs(EditNodes),
        influence: Everybody,
        body: Json<bool>,
        answer: Json<DrainView>,
    }

    /// Hand the leadership over.
    TransferLeadership: POST "/transfer" {
        audience: Needs(EditNodes),
        influence: Everybody,
        body: Json<LeaderView>,
        answer: Json<LeaderView>,
    }

    /// Hand the leadership over, if this node has it.
    TransferOwnLeadership: POST "/transfer" {
        audience: Local(EditNodes),
        influence: Everybody,
        body: Json<LeaderView>,
        answer: Json<LeaderView>,
    }
}

/// A member as shown.
#[derive(Clone, Debug, Serialize, Deserialize, JsonSchema)]
pub struct MemberView {
    /// Its id.
    pub node: NodeId,
    /// Its name.
    #[serde(default)]
    pub name: Option<String>,
    /// The place whose nodes are lost together.
    #[serde(default)]
    pub site: Option<String>,
    /// Whether it is a witness: it stores and votes, reads nothing, and answers no client.
    #[serde(default)]
    #[schemars(skip_serializing_if = "std::ops::Not::not")]
    pub is_witness: bool,
    /// Whether other nodes cannot connect to it, so that it connects to them.
    #[serde(default)]
    #[schemars(skip_serializing_if = "std::ops::Not::not")]
    pub is_outbound_only: bool,
    /// What an administrator has decided about its vote: `automatic`, `always` or `never`.
    #[serde(default)]
    #[schemars(skip_serializing_if = "MemberVote::is_automatic")]
    pub vote: MemberVote,
    /// The address for its peers.
    pub address: String,
    /// `leader`, `voter`, `learner`, `joining` or `leaving`; `down` for a member that does not
    /// answer the asked node or has stopped.
    pub role: MemberRole,
    /// Whether its vote is counted, up or down.
    #[serde(default)]
    pub votes: bool,
    /// If several nodes can lead, the one with the highest priority does.
    pub priority: u8,
    /// Its term.
    pub term: Option<u64>,
    /// Entries of the asked node's log that are not in its state yet.
    pub lag: Option<u64>,
    /// The release that it runs.
    pub version: Option<String>,
    /// Milliseconds by which its clock is ahead of the asked node's.
    pub clock_offset_ms: Option<i64>,
    /// Milliseconds since it last answered the asked node.
    pub last_contact_ms: Option<u64>,
    /// Milliseconds from a question of the asked node to its answer. The nodes' timing follows it.
    /// Absent if it does not answer.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub round_trip_ms: Option<u64>,
    /// When it was admitted.
    pub admitted: String,
    /// `ready`, `not ready`, `drained` or `down`; `up` for a member of the first release that
    /// answers.
    #[serde(default)]
    // The released document has this default, although a node always sends a word.
    #[schemars(extend("default" = ""))]
    pub state: MemberState,
    /// Why it is not ready, or not reached.
    #[serde(default)]
    pub problem: Option<String>,
}

impl MemberView {
    /// Whether it has this name, in any case.
    pub fn is_called(&self, name: &str) -> bool {
        self.name.as_ref().is_some_and(|own| own.eq_ignore_ascii_case(name))
    }

    /// What a sentence calls it: its name, or else "node 3".
    pub fn label(&self) -> String {
        self.name.clone().unwrap_or_else(|| format!("node {}", self.node))
    }
}

state_words! {
    /// A member's role, as the asked node knows it.
    MemberRole {
        /// It leads.
        Leader = "leader",
        /// It votes.
        Voter = "voter",
        /// It does not vote.
        Learner = "learner",
        /// It is admitted, and not yet in the membership.
        Joining = "joining",
        /// It is removed, and still in the membership.
        Leaving = "leaving",
        /// It does not answer, or has stopped.
        Down = "down",
    }

    /// Whether a member votes, as an administrator has decided it.
    #[derive(Default)]
    MemberVote {
        /// The cluster decides.
        #[default]
        Automatic = "automatic",
        /// It votes, and keeps its vote while it is down.
        Always = "always",
        /// It does not vote.
        Never = "never",
    }

    /// Whether a member serves clients.
    #[derive(Default)]
    MemberState {
        /// It does.
        Ready = "ready",
        /// It cannot decide logins now.
        NotReady = "not ready",
        /// An administrator has taken it out of service.
        Drained = "drained",
        /// It does not answer.
        Down = "down",
        /// It answers, but runs the first release, which does not say more.
        #[default]
        Up = "up",
    }
}

impl MemberVote {
    /// Whether the cluster decides.
    pub fn is_automatic(&self) -> bool {
        *self == Self::Automatic
    }
}

/// Changes to a node. Absent fields stay as they are.
#[derive(Clone, Debug, Default, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct MemberEdit {
    /// The address for its peers.
    pub address: Option<String>,
    /// If several nodes can lead, the one with the highest priority does.
    pub priority: Option<u8>,
    /// Its name: letters, digits, hyphens, underscores and dots. An empty text removes the name.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub name: Option<String>,
    /// The place whose nodes are lost together. An empty text removes the site.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub site: Option<String>,
    /// `always` gives it a vote, `never` takes its vote, and `automatic` lets the cluster decide.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub vote: Option<MemberVote>,
}

/// The result of a removal.
#[derive(Clone, Debug, Serialize, Deserialize, JsonSchema)]
pub struct RemovalView {
    /// Whether the node is out of the membership. Until it is, its vote may be needed.
    pub left: bool,
    /// The name that it had.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub name: Option<String>,
    /// The site at which it stood.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub site: Option<String>,
    /// Whether it was a witness.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub is_witness: bool,
    /// What an administrator had decided about its vote.
    #[serde(default, skip_serializing_if = "MemberVote::is_automatic")]
    pub vote: MemberVote,
    /// If it was a deputy: until when it may decide logins alone, should it still run.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub lease_until: Option<String>,
    /// The gateways that have used no other available node.
    #[serde(default, skip_serializing_if = "StrandedGateways::is_empty")]
    pub stranded: StrandedGateways,
}

impl RemovalView {
    /// What an administrator must know if the node was a deputy.
    pub fn lease_warning(&self) -> Option<Advice> {
        let text = format!(
            "This node was the deputy node for {}. If it is still running and disconnected, it \
             can process sign-ins until its lease expires at {}. These sign-ins will not appear \
             in the sign-in log. Until then, the site's users may have to enter a second TOTP \
             passcode. {RECLAIM_ADVICE}.",
            self.site.as_deref().unwrap_or("its site"),
            self.lease_until.as_ref()?
        );
        Some(Advice::new(text, Remedy::ReclaimLeases))
    }
}

/// A token to make.
#[derive(Clone, Copy, Debug, Serialize, Deserialize, JsonSchema)]
pub struct TokenSpec {
    /// How long it is valid.
    #[schemars(range(min = 1, max = TOKEN_MS_MAX / 1000))]
    pub seconds: u64,
    /// How many nodes it admits.
    #[schemars(range(min = 1, max = NODES_MAX))]
    pub uses: u32,
    /// Whether it admits only witnesses. Nobody can get the data key with such a token.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub witness: bool,
}

/// A token as listed: never the token itself.
#[derive(Clone, Debug, Serialize, Deserialize, JsonSchema)]
pub struct TokenView {
    /// Its id.
    pub id: String,
    /// When it expires.
    pub expires: String,
    /// Nodes that it may still admit.
    pub uses_left: u32,
    /// Whether it admits only witnesses.
    #[serde(default)]
    #[schemars(skip_serializing_if = "std::ops::Not::not")]
    pub witness: bool,
}

/// A new token.
#[derive(Clone, Serialize, Deserialize, JsonSchema)]
pub struct NewToken {
    /// The token: shown once, stored nowhere.
    pub token: String,
    /// Its id, to revoke it.
    pub id: String,
    /// When it expires.
    pub expires: String,
}

impl std::fmt::Debug for NewToken {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("NewToken").field("id", &self.id).finish_non_exhaustive()
    }
}

/// The leader.
#[derive(Clone, Copy, Debug, Serialize, Deserialize, JsonSchema)]
pub struct LeaderView {
    /// Its id.
    pub leader: Option<NodeId>,
}

/// The result of taking a node out of service, or putting it back.
#[derive(Clone, Debug, Serialize, Deserialize, JsonSchema)]
pub struct DrainView {
    /// The leader's id.
    pub leader: Option<NodeId>,
    /// Whether the others could decide something without the node, if it stopped now.
    pub can_stop: bool,
    /// Whether another node is ready for clients. If none is, nobody can log in while this one is
    /// out of service.
    #[serde(default = "yes")]
    pub others_serve: bool,
    /// The gateways that have used no other available node.
    #[serde(default, skip_serializing_if = "StrandedGateways::is_empty")]
    pub stranded: StrandedGateways,
}

/// For answers of a release that does not tell.
fn yes() -> bool {
    true
}

impl DrainView {
    /// What an administrator must know about a node that is out of service now.
    pub fn warnings(&self) -> Vec<String> {
        let alone = "this node cannot reach any other available node, so users may be unable to sign in; \
         undo the drain to return it to service";
        let needed = "do not stop this node: the cluster would lose quorum, and all sign-ins would fail \
         until it restarts";
        let all = [(self.others_serve, alone), (self.can_stop, needed)];
        let warnings = all
            .into_iter()
            .filter(|(harmless, _)| !harmless)
            .map(|(_, warning)| warning.to_owned());
        // Without any other node, all gateways are stranded.
        warnings.chain(self.stranded.warning().filter(|_| self.others_serve)).collect()
    }
}

/// How fresh the list of members must be.
#[derive(Clone, Copy, Debug, Default, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields, default)]
pub struct MemberQuery {
    /// Answer from what this node knows, without asking the others.
    pub known: bool,
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_drain_warns_of_what_ends_with_it() {
        let warnings = |can_stop, others_serve| {
            DrainView {
                leader: Some(1),
                can_stop,
                others_serve,
                stranded: StrandedGateways::default(),
            }
            .warnings()
            .join("; ")
        };
        assert_eq!(warnings(true, true), "");
        assert!(warnings(false, true).starts_with("do not stop this node"));
        assert!(warnings(true, false).contains("users may be unable to sign in"));
    }
}

//! The nodes of the cluster: which belong to it, which may join, and which leads.

use std::iter;
use std::sync::Arc;
use std::time::Duration;

use watchword_admin_kit::certificate::authority;
use watchword_admin_kit::gateway::stranded_without;
use watchword_admin_kit::{AdminError, Caller, Handler, Repetition, Result};
use watchword_api::{
    self as api, DrainView, LeaderView, MemberRole, MemberState, MemberView, MemberVote, NewToken,
    RemovalView, StrandedGateways, TokenView,
};
use watchword_base::clock::{self, rfc3339};
use watchword_base::compiled_here;
use watchword_cluster::{
    Bearer, Caller as Peer, Cluster, Member, QuorumCheck, Status, node_name, witness_name,
};
use watchword_core::command::{
    AdmitNode, CreateToken, EditNode, Found, NodeChange, RemoveNode, RevokeToken,
};
use watchword_core::id::TokenId;
use watchword_core::node::{Authority, FOUNDER, Node, NodeId, VotePolicy};
use watchword_core::time::Timestamp;
use watchword_core::{Applied, Command, Refusal};
use watchword_keys::pki::{self, Token};
use watchword_keys::proof_of_possession::Claim;

use super::{lease, reachability};
use crate::Nodes;

/// A node that wants to join.
#[derive(Clone, Debug)]
pub struct JoinSpec {
    /// The address for its peers.
    pub address: String,
    /// The key for its certificate, a DER SubjectPublicKeyInfo.
    pub public_key: Vec<u8>,
    /// False if it only follows.
    pub votes: bool,
    /// Proof that it holds the private half of the key: a signature of its [`Claim`].
    pub proof: Vec<u8>,
    /// The name that an administrator has given it.
    pub name: Option<String>,
    /// The name of its host, after which it is named otherwise.
    pub host_name: Option<String>,
    /// Its site.
    pub site: Option<String>,
    /// Whether it wants to be a witness.
    pub is_witness: bool,
    /// Whether its operator says that the others cannot connect to it.
    pub outbound_only: bool,
}

/// The data for an admitted node.
pub struct NodeAdmission {
    /// Its id.
    pub node: NodeId,
    /// The cluster.
    pub authority: Arc<Authority>,
    /// Its certificate, DER.
    pub certificate: Vec<u8>,
    /// The cluster's epoch.
    pub epoch: u64,
    /// The cluster's data keys; empty for a witness.
    pub data_keys: zeroize::Zeroizing<Vec<u8>>,
    /// The voters, with their addresses.
    pub voters: Vec<(NodeId, String)>,
}

impl std::fmt::Debug for NodeAdmission {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("NodeAdmission").field("node", &self.node).finish_non_exhaustive()
    }
}

#[compiled_here]
impl Handler<api::ListMembers> for Nodes {
    async fn handle(&self, caller: &Caller, op: api::ListMembers) -> Result<Vec<MemberView>> {
        // A node that was removed knows nothing about the others any more.
        if caller.cluster.is_removed() {
            return Err(caller.replica.removed());
        }
        let state = match op.query.known {
            false => caller.state_for(api::ListMembers::NEEDS).await?,
            // This works even if the cluster can decide nothing.
            true => caller.cluster.state(),
        };
        let status = caller.cluster.status();
        Ok(state
            .nodes()
            .iter()
            .filter_map(|(id, node)| member(caller, &status, id, node))
            .collect())
    }
}

#[compiled_here]
impl Handler<api::AddJoinToken> for Nodes {
    async fn handle(&self, caller: &Caller, op: api::AddJoinToken) -> Result<NewToken> {
        let state = caller.state().await?;
        let authority = state.nodes().authority().ok_or(AdminError::NotFounded)?;
        let token = Token::create(caller.draw()?, &authority.certificate);
        let id = TokenId(caller.draw()?);
        let command = CreateToken {
            token: id,
            public_key: token.key()?.public_key().into(),
            for_ms: op.body.seconds.saturating_mul(1000),
            uses: op.body.uses,
            for_witness: op.body.witness,
        }
        .into();
        state.check_level(&command)?;
        caller.propose(command).await?;
        let state = caller.cluster.state();
        let expires = state.nodes().token(id).map(|token| rfc3339(token.expires));
        let expires = expires.ok_or(AdminError::UnexpectedResult)?;
        Ok(NewToken { token: token.text().to_string(), id: id.to_string(), expires })
    }
}

#[compiled_here]
impl Handler<api::ListJoinTokens> for Nodes {
    async fn handle(&self, caller: &Caller, _: api::ListJoinTokens) -> Result<Vec<TokenView>> {
        let state = caller.state_for(api::ListJoinTokens::NEEDS).await?;
        let now = clock::now().max(state.time());
        let open = state.nodes().tokens().filter(|(_, token)| token.is_open(now));
        let view = |(id, token): (TokenId, &watchword_core::node::JoinToken)| TokenView {
            id: id.to_string(),
            expires: rfc3339(token.expires),
            uses_left: token.uses_left,
            witness: token.for_witness,
        };
        Ok(open.map(view).collect())
    }
}

#[compiled_here]
impl Handler<api::RemoveJoinToken> for Nodes {
    async fn handle(&self, caller: &Caller, op: api::RemoveJoinToken) -> Result<()> {
        let id = op.id.as_str();
        let unknown = || AdminError::NotFound { what: "join token", name: id.to_owned() };
        let token = id.parse().map_err(|_| unknown())?;
        caller.propose(RevokeToken { token }.into()).await
    }
}

#[compiled_here]
impl Handler<api::RemoveMember> for Nodes {
    fn repetition(_: &api::RemoveMember) -> Repetition {
        Repetition::Removal
    }

    async fn handle(&self, caller: &Caller, op: api::RemoveMember) -> Result<RemovalView> {
        let node = op.id;
        let without = caller.cluster.without(node).await;
        if !without.can_leave {
            return Err(AdminError::Conflict(match &caller.cluster.status().voters[..] {
                [_] => format!(
                    "node {node} is the only voter; add another node and wait until it becomes \
                     a voter"
                ),
                _ => format!(
                    "the cluster would not have quorum without node {node}; bring the \
                     unreachable voters back online, or if they are permanently lost, run on a \
                     remaining node: watchword recover"
                ),
            }));
        }
        if without.serves && !without.others_serve {
            return Err(AdminError::Conflict(format!(
                "node {node} is the only node available to process sign-ins; check the status \
                 of the other nodes"
            )));
        }
        caller.propose(RemoveNode { node }.into()).await?;
        removal(caller, node).await
    }

    async fn recall(&self, caller: &Caller, op: api::RemoveMember) -> Result<RemovalView> {
        removal(caller, op.id).await
    }
}

#[compiled_here]
impl Handler<api::EditMember> for Nodes {
    async fn handle(&self, caller: &Caller, op: api::EditMember) -> Result<()> {
        let (node, edit) = (op.id, op.body);
        // Before the node tries the address.
        let state = caller.state_for(api::EditMember::NEEDS).await?;
        let known = state.nodes().get(node).filter(|known| known.removed.is_none());
        if let (Some(_), Some(site)) = (known, &edit.site) {
            lease::check_stays(&state, node, site)?;
        }
        if let (Some(known), Some(address)) = (known, &edit.address)
            && *known.address != **address
        {
            caller.cluster.try_address(node, address).await?;
        }
        let change = NodeChange {
            address: edit.address.map(Into::into),
            priority: edit.priority,
            name: edit.name.map(|name| name.trim().into()),
            site: edit.site.map(|site| site.trim().into()),
            vote: edit.vote.map(|vote| match vote {
                MemberVote::Automatic => VotePolicy::Automatic,
                MemberVote::Always => VotePolicy::Always,
                MemberVote::Never => VotePolicy::Never,
            }),
        };
        let command = EditNode { node, change }.into();
        state.check_level(&command)?;
        caller.propose(command).await
    }
}

#[compiled_here]
impl Handler<api::TransferOwnLeadership> for Nodes {
    async fn handle(&self, caller: &Caller, op: api::TransferOwnLeadership) -> Result<LeaderView> {
        let own = Some(caller.node());
        if op.body.leader == own && caller.cluster.status().leader == own {
            return Ok(LeaderView { leader: own });
        }
        Ok(LeaderView { leader: Some(caller.cluster.transfer(op.body.leader).await?) })
    }

    fn repetition(_: &api::TransferOwnLeadership) -> Repetition {
        Repetition::Anew
    }
}

/// Takes this node out of service, or puts it back. Out of service, it is not ready and does
/// not lead.
#[compiled_here]
impl Handler<api::DrainThisNode> for Nodes {
    async fn handle(&self, caller: &Caller, op: api::DrainThisNode) -> Result<DrainView> {
        drain(&caller.cluster, op.body).await
    }

    fn repetition(_: &api::DrainThisNode) -> Repetition {
        Repetition::Anew
    }
}

/// Writes the founder of the cluster and its authority into the log, unless they are there.
///
/// # Errors
/// When they cannot be proposed.
pub async fn found(caller: &Caller, found: Found) -> Result<()> {
    if caller.cluster.state().nodes().authority().is_some() {
        return Ok(());
    }
    match caller.replica.propose_alone(Command::Found(found)).await {
        Err(AdminError::Refused(Refusal::FoundedAlready)) => Ok(()),
        founded => founded,
    }
}

/// Gives the founder of a new cluster its name, or else that of its host, and its site.
///
/// # Errors
/// When the name or the site is not allowed, or they cannot be proposed.
pub async fn name_founder(
    caller: &Caller,
    name: Option<&str>,
    host_name: &str,
    site: Option<&str>,
) -> Result<()> {
    let default_name =
        || caller.cluster.look(|state| state.nodes().default_name(host_name, FOUNDER));
    let change = NodeChange {
        name: name.map(Into::into).or_else(default_name),
        site: site.map(Into::into),
        ..NodeChange::default()
    };
    caller.replica.propose_alone(EditNode { node: FOUNDER, change }.into()).await
}

/// Waits until the removed node has left, and says what it was. The list of members does not say
/// that any more, and a witness must not be replaced by a node that gets the keys.
async fn removal(caller: &Caller, id: NodeId) -> Result<RemovalView> {
    let left = caller.cluster.wait_until_left(id).await;
    let node = caller.cluster.look(|state| state.nodes().get(id).cloned());
    let node = node.ok_or(Refusal::NodeUnknown(id))?;
    let lease = caller.cluster.look(|state| state.leases().of(id).cloned());
    let lease = lease.filter(|lease| lease.is_running(clock::now()));
    Ok(RemovalView {
        lease_until: lease.map(|lease| rfc3339(lease.until)),
        left,
        stranded: stranded_without(&caller.cluster, id),
        name: node.name.as_deref().map(Into::into),
        site: node.site.as_deref().map(Into::into),
        is_witness: node.is_witness,
        vote: shown_vote(node.vote),
    })
}

/// A node as shown; `None` for one that has left.
fn member(caller: &Caller, status: &Status, id: NodeId, node: &Node) -> Option<MemberView> {
    let behind = |applied: u64| status.last_log.unwrap_or(0).saturating_sub(applied);
    let present = |list: &[Member]| list.iter().any(|one| one.id == id);
    let votes = present(&status.voters);
    let role = match (votes, present(&status.learners)) {
        (false, false) if node.removed.is_some() => return None,
        _ if node.removed.is_some() => MemberRole::Leaving,
        (true, _) if reached_leader(status) == Some(id) => MemberRole::Leader,
        (true, _) | (_, true) if !status.up.contains(&id) => MemberRole::Down,
        (true, _) => MemberRole::Voter,
        (false, true) => MemberRole::Learner,
        (false, false) => MemberRole::Joining,
    };
    let peer = status.peers.iter().find(|peer| peer.id == id);
    let (state, problem) = match peer {
        _ if id == status.node_id => condition(status.drained, status.unready()),
        Some(peer) if peer.is_up() => match &peer.not_ready {
            Some(reason) => {
                condition(peer.drained, Some(reason.clone()).filter(|it| !it.is_empty()))
            }
            None => (MemberState::Up, None),
        },
        // Its address never answers, so the error would send the operator the wrong way.
        _ if status.is_outbound_only(id) => {
            let problem = "not connected; check that the node is running and can reach the voters";
            (MemberState::Down, Some(problem.to_owned()))
        }
        _ => (MemberState::Down, caller.cluster.connection_error(id)),
    };
    let mut member = MemberView {
        node: id,
        name: node.name.as_deref().map(Into::into),
        site: node.site.as_deref().map(Into::into),
        is_witness: node.is_witness,
        is_outbound_only: status.is_outbound_only(id),
        vote: shown_vote(node.vote),
        address: node.address.to_string(),
        role,
        votes,
        priority: node.priority,
        term: None,
        lag: None,
        version: None,
        clock_offset_ms: None,
        last_contact_ms: None,
        round_trip_ms: None,
        admitted: rfc3339(node.admitted),
        state,
        problem,
    };
    if id == status.node_id {
        member.term = Some(status.term);
        member.lag = Some(behind(status.applied.unwrap_or(0)));
        member.version = Some(env!("CARGO_PKG_VERSION").to_owned());
        member.clock_offset_ms = Some(0);
        member.last_contact_ms = Some(0);
        member.round_trip_ms = Some(0);
    } else if let Some(peer) = peer {
        member.term = Some(peer.term);
        member.lag = Some(if peer.keeps_up { 0 } else { behind(peer.applied) });
        member.version = Some(peer.version.clone());
        member.clock_offset_ms = Some(peer.clock_offset_ms);
        member.last_contact_ms = Some(u64::try_from(peer.silence.as_millis()).unwrap_or(u64::MAX));
        member.round_trip_ms =
            peer.round_trip.and_then(|time| u64::try_from(time.as_millis()).ok());
    }
    Some(member)
}

/// The round trips to the other members that answer.
pub fn round_trips(caller: &Caller) -> Vec<(NodeId, Duration)> {
    let peers = caller.cluster.status().peers.into_iter();
    peers.filter_map(|peer| Some((peer.id, peer.round_trip?))).collect()
}

/// Admits a node for a caller that has shown a token.
///
/// # Errors
/// When the caller does not hold the node's key, the token is used up or has expired, or the
/// node cannot be admitted.
pub async fn admit(caller: &Caller, peer: Peer, spec: JoinSpec) -> Result<NodeAdmission> {
    let Peer::Token(bearer) = peer else {
        return Err(AdminError::invalid("a join token is required to add a node"));
    };
    check_proof(caller, bearer, &spec)?;
    if !spec.outbound_only {
        reachability::check(&spec.address, bearer.source).await?;
    }
    let admit = AdmitNode {
        token: bearer.token,
        address: spec.address.into(),
        public_key: spec.public_key.into(),
        vote: if spec.votes { VotePolicy::Automatic } else { VotePolicy::Never },
        name: spec.name.map(Into::into),
        host_name: spec.host_name.map(Into::into),
        site: spec.site.map(Into::into),
        is_witness: spec.is_witness,
    };
    caller.cluster.look(|state| state.check_level(&admit.clone().into()))?;
    // Try this before anything is written: a node whose key cannot be certified is not
    // admitted.
    let authority = authority(caller)?;
    authority.1.certify("probe", &admit.public_key, clock::now())?;
    let public_key = admit.public_key.clone();
    let node = match caller.cluster.propose(Command::AdmitNode(admit)).await? {
        Applied::Admitted(node) => node,
        Applied::Refused(refusal) => return Err(refusal.into()),
        _ => return Err(AdminError::UnexpectedResult),
    };
    tracing::info!(node, "a node was admitted");
    // The state after the admission: no other data key comes into force before the new node
    // holds it.
    let state = caller.cluster.state();
    // The record decides what the node gets, not its request.
    let is_witness = state.nodes().get(node).ok_or(AdminError::UnexpectedResult)?.is_witness;
    let cluster = authority.0.cluster;
    let certificate = match is_witness {
        true => authority.1.certify_without_end(&witness_name(cluster, node), &public_key)?,
        false => {
            authority.1.certify(&node_name(cluster, node), &public_key, caller.cluster.time()?)?
        }
    };
    let data_keys =
        if is_witness { Vec::new().into() } else { caller.keys.export(state.data_keys())? };
    let certificate = certificate.to_vec();
    let epoch = state.nodes().epoch();
    let voters = caller.cluster.status().voters.into_iter();
    let voters = voters.map(|voter| (voter.id, voter.address)).collect();
    Ok(NodeAdmission { node, authority: authority.0, certificate, epoch, data_keys, voters })
}

/// Checks that the caller holds the key that it wants certified. The answer is meant for the
/// holder of that key only, and everybody can see a member's public key.
fn check_proof(caller: &Caller, bearer: Bearer, spec: &JoinSpec) -> Result<()> {
    let state = caller.cluster.state();
    let authority = state.nodes().authority().ok_or(AdminError::NotFounded)?;
    let token = state.nodes().token(bearer.token).ok_or(Refusal::TokenUnknown)?;
    let claim = Claim {
        token: &token.public_key,
        authority: pki::authority_hash(&authority.certificate),
        connection: bearer.connection.0,
        public_key: &spec.public_key,
    };
    Ok(claim.check(&spec.proof)?)
}

/// A new certificate for this node.
///
/// # Errors
/// When the authority cannot be used.
pub fn certify_self(
    caller: &Caller,
    node: NodeId,
    public_key: &[u8],
    now: Timestamp,
) -> Result<Vec<u8>> {
    let (authority, signer) = authority(caller)?;
    Ok(signer.certify(&node_name(authority.cluster, node), public_key, now)?.to_vec())
}

/// The latest node that has or had `address`, by a fresh read.
///
/// # Errors
/// When the cluster has no quorum.
#[compiled_here]
pub async fn last_node_at(caller: &Caller, address: &str) -> Result<Option<(NodeId, Node)>> {
    let state = caller.state().await?;
    let there = state.nodes().iter().filter(|(_, node)| *node.address == *address);
    let last = there.max_by_key(|(id, node)| (node.removed.is_none(), *id));
    Ok(last.map(|(id, node)| (id, node.clone())))
}

/// The node's address, as far as this node knows.
pub fn recorded_address(caller: &Caller, node: NodeId) -> Option<String> {
    caller.cluster.state().nodes().get(node).map(|node| node.address.to_string())
}

/// Takes the node of `cluster` out of service, or puts it back.
pub(super) async fn drain(cluster: &Cluster, is_drained: bool) -> Result<DrainView> {
    if cluster.is_removed() {
        return Err(AdminError::Removed);
    }
    // Ask before another node takes over the lead: for a moment after that, none is ready.
    let without = cluster.without(cluster.node_id()).await;
    let handed_over = cluster.drain(is_drained).await;
    // All nodes may have been taken out of service at the same time.
    cluster.ask_members().await;
    let status = cluster.status();
    let mut full = status.peers.iter().filter(|peer| !status.witnesses.contains(&peer.id));
    let is_left = full.any(|peer| peer.is_up() && !peer.drained);
    let QuorumCheck { can_stop, others_serve, .. } = without;
    let others_serve = others_serve && is_left;
    let stranded = if is_drained {
        stranded_without(cluster, cluster.node_id())
    } else {
        StrandedGateways::default()
    };
    let view = DrainView { leader: reached_leader(&status), can_stop, others_serve, stranded };
    handed_over.map_err(|error| {
        let leads = format!("the node is drained but is still the leader: {error}");
        let told: Vec<_> = iter::once(leads).chain(view.warnings()).collect();
        AdminError::Conflict(told.join("; "))
    })?;
    Ok(view)
}

pub(super) fn shown_vote(vote: VotePolicy) -> MemberVote {
    match vote {
        VotePolicy::Automatic => MemberVote::Automatic,
        VotePolicy::Always => MemberVote::Always,
        VotePolicy::Never => MemberVote::Never,
    }
}

/// The leader, unless it is only the last one that this node has heard of. A learner that is cut off
/// holds no election, so it remembers that one for ever.
fn reached_leader(status: &Status) -> Option<NodeId> {
    status.leader.filter(|leader| status.in_contact || status.up.contains(leader))
}

/// How a node is that answers, and why it is not ready.
fn condition(drained: bool, not_ready: Option<String>) -> (MemberState, Option<String>) {
    match not_ready {
        None => (MemberState::Ready, None),
        // That says it all.
        Some(_) if drained => (MemberState::Drained, None),
        reason => (MemberState::NotReady, reason),
    }
}

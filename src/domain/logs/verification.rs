//! Checks this node's archive against the digests in the state, and against the nodes' signatures.

use std::ops::{ControlFlow, Range};
use std::sync::Arc;

use watchword_admin_kit::history::NodeHistory;
use watchword_admin_kit::{AdminError, Caller, Handler, Result};
use watchword_api::{self as api, IntegrityView};
use watchword_base::compiled_here;
use watchword_cluster::{
    Cluster, Defect, DefectKind, HistoryError, Order, Verification, off_thread, statement,
};
use watchword_core::access::actor::Actor;
use watchword_core::history::record::{Record, SignedDigest};
use watchword_core::node::NodeId;
use watchword_core::state::State;
use watchword_keys::pki::verify;

use crate::Logs;

#[compiled_here]
impl Handler<api::VerifyHistory> for Logs {
    async fn handle(&self, caller: &Caller, _: api::VerifyHistory) -> Result<IntegrityView> {
        caller.state_for(api::VerifyHistory::NEEDS).await?;
        verify_archive(&caller.history, &caller.context.actor).await
    }
}

pub(crate) async fn verify_archive(history: &NodeHistory, actor: &Actor) -> Result<IntegrityView> {
    let gone = |state: &State| {
        let history = state.history();
        (history.first(), history.first_whole(), history.erased().collect::<Vec<_>>())
    };
    loop {
        let state = if history.replica.shows_last_state_to(actor) {
            history.replica.cluster.last_state().await?
        } else {
            history.replica.cluster.read_archived().await?
        };
        let cluster = history.replica.cluster.clone();
        let gone_before = gone(&state);
        let found = off_thread(move || integrity(&cluster, &state)).await;
        let found = found.map_err(|_| AdminError::UnexpectedResult)??;
        // What the node has erased or removed while it was reading is no flaw.
        if found.flaws.is_empty() || history.replica.cluster.look(gone) == gone_before {
            return Ok(found);
        }
    }
}

/// Reads the whole archive. Blocks.
fn integrity(cluster: &Cluster, state: &State) -> Result<IntegrityView, HistoryError> {
    let (first, next) = (state.history().first(), state.history().next());
    let is_genuine = |signed: &SignedDigest| {
        let is_valid =
            |(node, signature): &(NodeId, Arc<[u8]>)| has_signed(state, signed, *node, signature);
        !signed.signatures.is_empty() && signed.signatures.iter().all(is_valid)
    };
    let missing = cluster.missing_history();
    let Verification { defects, proved } = cluster.verify_history(state, &is_genuine)?;
    let mut found = IntegrityView {
        records: next - first,
        missing,
        erased: proved.erased,
        unproved: proved.unproved.iter().map(|numbers| numbers.end - numbers.start).sum(),
        proved_from: proved.unproved.last().map_or(first, |numbers| numbers.end),
        signed: 0,
        signed_by: Vec::new(),
        flaws: defects.iter().map(described).collect(),
    };
    // The records that the last signatures are about may have expired. Those from before a restore were
    // made with the keys of another cluster.
    let counts = |records: u64| {
        records > state.history().first_whole() && records >= state.history().signed()
    };
    if let Some(signed) = last_signed(cluster, state.history().first_whole()..next)?
        .filter(|signed| counts(signed.records))
    {
        found.signed = signed.records - first;
        if cluster.digest_of_history(signed.records) != Some(signed.digest) {
            let count = found.signed;
            found.flaws.push(format!("the first {count} records do not match the signed records"));
        }
        for (node, signature) in &signed.signatures {
            match has_signed(state, &signed, *node, signature) {
                true => found.signed_by.push(*node),
                false => found
                    .flaws
                    .push(format!("the signature of node {node} does not match the records")),
            }
        }
    }
    Ok(found)
}

/// The latest signatures.
fn last_signed(
    cluster: &Cluster,
    records: Range<u64>,
) -> Result<Option<Box<SignedDigest>>, HistoryError> {
    let mut found = None;
    let see = |_, record| {
        let Record::Signed(signed) = record else { return ControlFlow::Continue(()) };
        found = Some(signed);
        ControlFlow::Break(())
    };
    cluster.visit_some_history(records, Order::NewestFirst, None, |_login| false, see)?;
    Ok(found)
}

/// Whether `node` has made this signature.
fn has_signed(state: &State, signed: &SignedDigest, node: NodeId, signature: &[u8]) -> bool {
    let message = statement(state.nodes().cluster(), signed.records, signed.digest);
    let key = state.nodes().get(node).map(|node| node.public_key.clone());
    key.is_some_and(|key| verify(&key, &message, signature).is_ok())
}

fn described(flaw: &Defect) -> String {
    let problem = match flaw.kind {
        DefectKind::Missing => "is missing",
        DefectKind::WrongLength => "has missing or extra records",
        DefectKind::Changed => "was modified",
        DefectKind::Lost => "is missing records that are no longer available on any node",
        DefectKind::Unreadable => "cannot be read",
        DefectKind::Unexpected => "is an unexpected file",
    };
    format!("{} {problem}", flaw.file.display())
}

//! Makes a node's record match its configuration file, and reports what still differs.
//!
//! Each value is applied once after a start, with the checks of `members edit`. A later edit is not undone
//! while the node runs, so the node and an administrator never fight. It raises an alert instead.

use std::collections::BTreeMap;
use std::sync::{Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use tokio::time::sleep;
use watchword_admin_kit::{AdminError, Caller, Result};
use watchword_api::{self as api, AlertCode, AlertView, MemberEdit, MemberVote};
use watchword_base::compiled_here;
use watchword_base::error_chain::chain;
use watchword_core::node::{Node, is_same_site};
use watchword_core::state::State;

use super::member::shown_vote;
use super::per_node::ask_to_edit_this_node;
use crate::Nodes;

/// The pause between two attempts doubles from the first to the second.
const PAUSE_MIN: Duration = Duration::from_secs(1);
const PAUSE_MAX: Duration = Duration::from_secs(60);

/// What the configuration file says about a node's record. `None`: it says nothing.
#[derive(Clone, Debug, Default)]
pub struct NodeDeclaration {
    /// `[peers] advertise`
    pub address: Option<String>,
    /// `[node] name`
    pub name: Option<String>,
    /// `[node] site`
    pub site: Option<String>,
    /// `[node] vote`
    pub vote: Option<MemberVote>,
    /// `[node] witness`
    pub is_witness: bool,
    /// `[bootstrap] name`. It was released as the name of a new node, so it changes no record.
    pub initial_name: Option<String>,
    /// The same for `[bootstrap] site`.
    pub initial_site: Option<String>,
}

/// A declaration, and how applying it goes.
#[derive(Default)]
pub struct DeclaredNode {
    declaration: NodeDeclaration,
    /// The keys that are still to be applied, each with its latest error.
    pending: Mutex<BTreeMap<Key, Option<String>>>,
}

/// A key of the file that a restart applies.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Key {
    Address,
    Name,
    Site,
    Vote,
}

/// A key whose value is not that of the record.
struct Difference {
    declared: String,
    recorded: String,
    edit: MemberEdit,
}

impl DeclaredNode {
    /// Applies what the configuration file declares. Returns when that is done.
    #[compiled_here]
    pub async fn apply(&self, caller: &Caller) {
        let mut pause = PAUSE_MIN;
        loop {
            self.try_once(caller).await;
            if self.pending().is_empty() || caller.cluster.is_removed() {
                return;
            }
            sleep(pause).await;
            pause = PAUSE_MAX.min(pause * 2);
        }
    }

    async fn try_once(&self, caller: &Caller) {
        // No leader reaches a node that has moved, so it must go by its old state.
        let is_fresh = caller.cluster.status().in_contact && caller.replica.state().await.is_ok();
        let Some(record) = caller.cluster.look(|state| state.nodes().get(caller.node()).cloned())
        else {
            return;
        };
        let keys: Vec<Key> = self.pending().keys().copied().collect();
        for key in keys.into_iter().filter(|key| is_fresh || *key == Key::Address) {
            let applied = match self.declaration.difference(key, &record) {
                Some(difference) if is_fresh => {
                    edit_member(&caller.as_node(), caller.node(), difference.edit).await
                }
                Some(difference) => edit_through_others(&caller.as_node(), difference.edit).await,
                None if is_fresh => Ok(()),
                None => continue,
            };
            let mut pending = self.pending();
            let Err(error) = applied.map_err(|error| chain(&error)) else {
                pending.remove(&key);
                continue;
            };
            if pending.insert(key, Some(error.clone())).flatten().as_ref() != Some(&error) {
                tracing::warn!(
                    key = key.name(),
                    error,
                    "cannot apply the configuration file; will retry"
                );
            }
        }
    }

    /// Says how the node's record in `state` differs from its file.
    pub fn alert(&self, caller: &Caller, state: &State) -> Option<AlertView> {
        let id = caller.node();
        let record = state.nodes().get(id).filter(|record| record.removed.is_none())?;
        let declaration = &self.declaration;
        let pending = self.pending();
        let mut sentences = declaration.never_applied(record);
        for key in Key::ALL {
            let Some(Difference { declared, recorded, .. }) = declaration.difference(key, record)
            else {
                continue;
            };
            let advice = match pending.get(&key) {
                // The first attempt is still to come.
                Some(None) => continue,
                Some(Some(error)) => format!("The change failed: {error}"),
                None => "Update the file, or restart the node to apply it".to_owned(),
            };
            let key = key.name();
            sentences.push(format!(
                "{key} is {declared:?}, but the cluster has {recorded:?}. {advice}."
            ));
        }
        let code = AlertCode::NodeConfigDiffers;
        (!sentences.is_empty()).then(|| {
            let text = format!("In the configuration file of node {id}, {}", sentences.join(" "));
            code.about(format!("{id} {code}"), text)
        })
    }

    fn pending(&self) -> MutexGuard<'_, BTreeMap<Key, Option<String>>> {
        self.pending.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

pub async fn edit_member(caller: &Caller, id: u64, body: MemberEdit) -> Result<()> {
    caller.call(&Nodes, api::EditMember { id, body }).await
}

/// Asks one full node after the other to edit this node's record. Returns the first refusal.
async fn edit_through_others(caller: &Caller, edit: MemberEdit) -> Result<()> {
    let state = caller.cluster.state();
    let mut refusal = None;
    for (other, _) in state.nodes().full().filter(|(id, _)| *id != caller.node()) {
        match ask_to_edit_this_node(caller, other, edit.clone()).await {
            Ok(()) => return Ok(()),
            Err(error) => refusal = refusal.or(Some(error)),
        }
    }
    Err(refusal.unwrap_or_else(|| AdminError::Conflict("no other node can record it".to_owned())))
}

impl NodeDeclaration {
    fn difference(&self, key: Key, record: &Node) -> Option<Difference> {
        let mut edit = MemberEdit::default();
        let (declared, recorded) = match key {
            Key::Address => {
                edit.address = self.address.clone().filter(|it| **it != *record.address);
                (edit.address.clone()?, record.address.to_string())
            }
            Key::Name => {
                edit.name = self.name.clone().filter(|it| record.name.as_deref() != Some(it));
                (edit.name.clone()?, record.name.as_deref().unwrap_or_default().to_owned())
            }
            Key::Site => {
                let recorded = record.site.as_deref().unwrap_or_default();
                edit.site = self.site.clone().filter(|it| !is_same_site(it.trim(), recorded));
                (edit.site.clone()?, recorded.to_owned())
            }
            Key::Vote => {
                let recorded = shown_vote(record.vote);
                edit.vote = self.vote.filter(|vote| *vote != recorded);
                (edit.vote?.to_string(), recorded.to_string())
            }
        };
        Some(Difference { declared, recorded, edit })
    }

    /// A sentence for each difference that no restart removes.
    fn never_applied(&self, record: &Node) -> Vec<String> {
        let initial = Self {
            name: self.initial_name.clone().filter(|_| self.name.is_none()),
            site: self.initial_site.clone().filter(|_| self.site.is_none()),
            ..Self::default()
        };
        let of_initial = |(key, name): (Key, &str)| {
            let Difference { declared, recorded, .. } = initial.difference(key, record)?;
            Some(format!(
                "[bootstrap] {name} is {declared:?}, but the cluster has {recorded:?}. To apply it, \
                 move the key to [node] and restart the node."
            ))
        };
        let witness = self.is_witness.then(|| {
            "[node] witness is set, but this is a full node. To convert it, remove it from the \
             cluster and empty its data directory."
                .to_owned()
        });
        let initial_keys = [(Key::Name, "name"), (Key::Site, "site")];
        initial_keys.into_iter().filter_map(of_initial).chain(witness).collect()
    }

    fn has(&self, key: Key) -> bool {
        match key {
            Key::Address => self.address.is_some(),
            Key::Name => self.name.is_some(),
            Key::Site => self.site.is_some(),
            Key::Vote => self.vote.is_some(),
        }
    }
}

impl From<NodeDeclaration> for DeclaredNode {
    fn from(declaration: NodeDeclaration) -> Self {
        let keys = Key::ALL.into_iter().filter(|key| declaration.has(*key));
        Self { pending: Mutex::new(keys.map(|key| (key, None)).collect()), declaration }
    }
}

impl Key {
    const ALL: [Self; 4] = [Self::Address, Self::Name, Self::Site, Self::Vote];

    fn name(self) -> &'static str {
        match self {
            Self::Address => "[peers] advertise",
            Self::Name => "[node] name",
            Self::Site => "[node] site",
            Self::Vote => "[node] vote",
        }
    }
}

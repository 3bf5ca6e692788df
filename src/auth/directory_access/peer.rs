//! What nodes say to each other about directories: the side that asks, and the side that helps.

use std::sync::Arc;
use std::time::Duration;

use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};
use smol_str::SmolStr;
use watchword_base::error_chain::chain;
use watchword_base::{compiled_here, random};
use watchword_core::format::codec;
use watchword_core::id::DirectoryId;
use watchword_core::node::NodeId;
use watchword_directory::{
    Contact, DirectoryError, RemoteAccountQuestion, RemoteQuestion, RemoteReplacement,
};
use zeroize::Zeroizing;

use super::health::{NodeReport, Route, Tracker};
use super::tunnel::{TunnelId, TunnelRequest};
use super::{DirectoryAccess, LocalRequest};
use crate::examine::newcomer::run_lookup;
use crate::{FetchUser, PeerRequest};

/// More than a request or an answer can have.
const MESSAGE_BYTES_MAX: usize = 1 << 20;
/// How many of the directory's timeouts a helper may take: one for a search, and five for a password.
const OPERATION_TIMEOUTS: u32 = 6;
/// How long a node may take for its report, besides one timeout of the directory.
const REPORT_TIMEOUT: Duration = Duration::from_secs(1);

/// A request to another node. The sender borrows its operation.
#[derive(Serialize, Deserialize)]
enum Request<O> {
    Report(DirectoryId),
    /// `id` is random, and tells a copy from a new request.
    Perform {
        id: [u8; 16],
        directory: DirectoryId,
        revision: u64,
        operation: O,
    },
    /// Looks up a name that no user has, and adds the user.
    FetchUser(SmolStr),
    Tunnel(TunnelId, TunnelRequest),
}

/// What a helper does at the directory.
#[derive(Serialize, Deserialize)]
pub(super) enum Operation {
    Check(RemoteQuestion),
    ChangePassword(RemoteReplacement),
    Names(SmolStr),
    EntryIds(SmolStr),
    NameOwner { typed: SmolStr, meant: SmolStr },
    AccountStatus(RemoteAccountQuestion),
}

impl Operation {
    fn has_password(&self) -> bool {
        match self {
            Self::Check(_) | Self::ChangePassword(_) => true,
            Self::Names(_)
            | Self::EntryIds(_)
            | Self::NameOwner { .. }
            | Self::AccountStatus(_) => false,
        }
    }
}

/// Why another node has no answer.
#[derive(Serialize, Deserialize)]
pub(super) struct Failure {
    pub(super) reason: String,
    /// Whether that node is the cause, so that another may do better.
    pub(super) needs_help: bool,
    /// Whether a server may have got the password.
    pub(super) may_have_password: bool,
    /// See [`DirectoryError::is_of_request`].
    pub(super) is_of_request: bool,
    /// See [`DirectoryError::has_lost_password`].
    pub(super) has_lost_password: bool,
}

impl Failure {
    /// The node has not asked the directory.
    pub(super) fn declined(reason: String) -> Self {
        Self {
            reason,
            needs_help: true,
            may_have_password: false,
            is_of_request: false,
            has_lost_password: false,
        }
    }

    /// Nobody knows what the node has done.
    fn lost(reason: String) -> Self {
        Self { may_have_password: true, ..Self::declined(reason) }
    }
}

impl DirectoryAccess {
    /// What another full node knows, after it has probed `directory`. This needs no quorum.
    ///
    /// # Errors
    /// Why the node has not answered.
    #[compiled_here]
    pub async fn report_of(
        &self,
        node: NodeId,
        directory: DirectoryId,
    ) -> Result<NodeReport, String> {
        let timeout_ms =
            self.decider.look(|state| state.directory(directory).map(|it| it.kind.timeout_ms()));
        let work = REPORT_TIMEOUT + Duration::from_millis(timeout_ms.unwrap_or(0));
        self.send(node, &Request::Report(directory), work).await.map_err(|failure| failure.reason)
    }

    /// Has `helper` perform `operation`, in one round trip.
    pub(super) async fn forward<T: DeserializeOwned>(
        &self,
        helper: NodeId,
        tracker: &Tracker,
        operation: &Operation,
    ) -> Result<T, Failure> {
        let id = random::bytes().map_err(|error| Failure::declined(chain(&error)))?;
        let revision = tracker.directory.revision;
        let request = Request::Perform { id, directory: tracker.id, revision, operation };
        let answer = self.send(helper, &request, OPERATION_TIMEOUTS * tracker.timeout()).await;
        answer.map_err(|failure| Failure {
            may_have_password: failure.may_have_password && operation.has_password(),
            ..failure
        })
    }

    /// The node that should look up new users, because this one cannot reach a synced directory.
    pub(crate) fn helper_for_new_users(&self) -> Option<NodeId> {
        let mut trackers = self.current_trackers();
        trackers.retain(|tracker| {
            self.decider.look(|state| state.sources_of_directory(tracker.id).next().is_some())
        });
        trackers.iter().find_map(|tracker| tracker.health().helper)
    }

    /// Has `helper` look up the name `typed` and add its user, within `work`.
    pub(crate) async fn fetch_user_at(&self, helper: NodeId, typed: &str, work: Duration) {
        let fetched = self.send::<()>(helper, &Request::FetchUser(typed.into()), work).await;
        if let Err(Failure { reason, .. }) = fetched {
            tracing::debug!(helper, reason, "another node has not looked up a new user");
        }
    }

    /// Has `helper` do something with its end of a tunnel, within `work`.
    pub(super) async fn ask_exit(
        &self,
        helper: NodeId,
        tunnel: TunnelId,
        request: TunnelRequest,
        work: Duration,
    ) -> Result<Option<Vec<u8>>, Failure> {
        self.send(helper, &Request::Tunnel(tunnel, request), work).await
    }

    async fn send<T: DeserializeOwned>(
        &self,
        node: NodeId,
        request: &Request<&Operation>,
        work: Duration,
    ) -> Result<T, Failure> {
        if !self.peers().contains(&node) {
            return Err(Failure::declined(format!(
                "node {node} cannot be asked about directories"
            )));
        }
        let request = codec::encode(request).map_err(|error| Failure::declined(chain(&error)))?;
        let request = Zeroizing::new(request);
        let answer = self.decider.ask_holder(node, PeerRequest::Directory(&request), work).await;
        let answer = Zeroizing::new(answer.map_err(Failure::lost)?);
        codec::decode::<Result<T, Failure>, MESSAGE_BYTES_MAX>(&answer)
            .map_err(|error| Failure::lost(chain(&error)))?
    }

    /// Answers the request of another node. `fetch` looks up new users.
    pub(crate) async fn answer(
        self: &Arc<Self>,
        request: &[u8],
        fetch: Option<&FetchUser>,
    ) -> Vec<u8> {
        match codec::decode::<Request<Operation>, MESSAGE_BYTES_MAX>(request) {
            Ok(Request::Report(directory)) => {
                encode(&Ok(self.clone().probed_report(directory).await))
            }
            Ok(Request::Perform { id, directory, revision, operation }) => {
                let has_password = operation.has_password();
                let work = Box::pin(self.clone().help_with(directory, revision, operation));
                if !has_password {
                    return work.await.to_vec();
                }
                let Some(answer) = self.seen.answer(id, work) else {
                    let lost = Failure::lost("the connection broke".to_owned());
                    return refusal(Failure { has_lost_password: true, ..lost });
                };
                answer.await.to_vec()
            }
            Ok(Request::FetchUser(typed)) => {
                if let Some(fetch) = fetch {
                    run_lookup(fetch, typed).await;
                }
                encode(&Ok(()))
            }
            Ok(Request::Tunnel(tunnel, request)) => encode(&self.serve_exit(tunnel, request).await),
            Err(error) => refusal(Failure::declined(chain(&error))),
        }
    }

    /// The encoded answer to `operation`.
    async fn help_with(
        self: Arc<Self>,
        directory: DirectoryId,
        revision: u64,
        operation: Operation,
    ) -> Zeroizing<Vec<u8>> {
        let answer = match self.tracker_to_help(directory, revision).await {
            Ok(tracker) => self.perform(&tracker, &operation).await,
            Err(reason) => refusal(Failure::declined(reason)),
        };
        Zeroizing::new(answer)
    }

    /// The tracker of the directory, if this node has the revision that the sign-in's record will name.
    pub(super) async fn tracker_to_help(
        &self,
        id: DirectoryId,
        revision: u64,
    ) -> Result<Arc<Tracker>, String> {
        if !self.has_revision(id, revision) {
            self.decider.catch_up().await.map_err(|error| chain(&error))?;
        }
        let directory = self.decider.look(|state| state.directory(id).cloned());
        let Some(directory) = directory.filter(|it| it.revision == revision) else {
            return Err("the directory was changed".to_owned());
        };
        let tracker = self.tracker(id, &directory);
        if tracker.needs_help() { Err(tracker.health().reason) } else { Ok(tracker) }
    }

    async fn perform(self: &Arc<Self>, tracker: &Arc<Tracker>, operation: &Operation) -> Vec<u8> {
        let id = tracker.id;
        let directory = &tracker.directory;
        let local = &self.directories;
        match operation {
            Operation::Check(remote) => {
                self.follow_dictionaries();
                self.help(tracker, local.check(id, directory, &remote.question())).await
            }
            Operation::ChangePassword(remote) => {
                self.help(tracker, local.change_password(id, directory, &remote.change())).await
            }
            Operation::Names(typed) => self.help(tracker, local.names(id, directory, typed)).await,
            Operation::EntryIds(typed) => {
                self.help(tracker, local.entry_ids(id, directory, typed)).await
            }
            Operation::NameOwner { typed, meant } => {
                self.help(tracker, local.name_owner(id, directory, typed, meant)).await
            }
            Operation::AccountStatus(remote) => {
                self.help(tracker, local.account_status(id, directory, &remote.question())).await
            }
        }
    }

    /// Makes the request at this node, and at no other.
    async fn help<T: Serialize + Send>(
        self: &Arc<Self>,
        tracker: &Arc<Tracker>,
        local: LocalRequest<'_, T>,
    ) -> Vec<u8> {
        let contact = Contact::default();
        let result = self.ask_here(tracker, Route::Direct, &contact, local).await;
        encode(&result.map_err(|error: DirectoryError| Failure {
            reason: chain(&error),
            needs_help: error.needs_help(),
            may_have_password: contact.has_sent_password(),
            is_of_request: error.is_of_request(),
            has_lost_password: error.has_lost_password(),
        }))
    }
}

fn refusal(failure: Failure) -> Vec<u8> {
    encode::<()>(&Err(failure))
}

/// Empty if the answer cannot be encoded. The other node then takes the request for lost.
fn encode<T: Serialize>(answer: &Result<T, Failure>) -> Vec<u8> {
    codec::encode(answer).unwrap_or_else(|error| {
        tracing::error!(
            error = chain(&error),
            "cannot encode a directory's answer for another node"
        );
        Vec::new()
    })
}

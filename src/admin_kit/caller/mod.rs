//! [`Caller`]: how one request reads the state and proposes changes.

pub(crate) mod actor_context;
mod alone;
pub mod draft;
pub mod entry_size;
mod left_behind;
pub mod owner;
pub mod packed;
pub mod peer;
pub mod read_modify_write;
pub mod record_version;
pub mod test_record;

use std::ops::Deref;
use std::sync::Arc;

use tokio_util::sync::CancellationToken;
use watchword_api::Declaration;
use watchword_auth::{Backends, Logins};
use watchword_base::random;
use watchword_cluster::{Cluster, ProposeError};
use watchword_core::access::permission::Permission;
use watchword_core::access::role::UserScope as Covered;
use watchword_core::id::UserId;
use watchword_core::mutant::Mutant;
use watchword_core::state::State;
use watchword_core::user::UserEntry;
use watchword_core::{Command, Refusal};
use watchword_keys::Keyring;

use self::peer::StatusSource;
use crate::access::PendingKeyUses;
use crate::access::console_code::ConsoleCodes;
use crate::access::idle_timeout::SessionUses;
use crate::error::done;
use crate::find::find_user;
use crate::fingerprint::Fingerprinter;
use crate::freshness::Freshness;
use crate::freshness::page::RecentPages;
use crate::group::name_check::check_group_names;
use crate::history::NodeHistory;
use crate::host::Host;
use crate::repetition::receipt::AccountRate;
use crate::search::index::SearchIndex;
use crate::{ActorContext, AdminError, Replica, Result};

/// Who asks for an operation, and this node as that request sees it.
#[derive(Clone)]
pub struct Caller {
    pub(crate) parts: Arc<NodeParts>,
    pub context: ActorContext,
    pub(crate) freshness: Freshness,
    /// Present if a deputy's fork decides this request.
    pub fork: Option<Logins>,
    /// Present if this request only tries its changes.
    pub draft: Option<Arc<draft::Draft>>,
    /// Whether this request plans or applies a configuration file.
    pub is_applying_file: bool,
}

impl Deref for Caller {
    type Target = NodeParts;

    fn deref(&self) -> &NodeParts {
        &self.parts
    }
}

/// What all callers and all domains share. What only one domain needs belongs to its service.
#[derive(Clone)]
pub struct NodeParts {
    pub cluster: Cluster,
    pub keys: Arc<Keyring>,
    pub reach: Backends,
    pub logins: Logins,
    /// Ends the requests that wait for something to happen.
    pub stop: CancellationToken,
    /// For what this node reads and proposes in its own name.
    pub replica: Replica,
    pub host: Arc<Host>,
    pub fingerprinter: Fingerprinter,
    pub history: NodeHistory,
    pub index: SearchIndex,
    status: Arc<dyn StatusSource>,
    /// Keys and sessions whose use is being recorded.
    pub(crate) uses: Arc<PendingKeyUses>,
    pub(crate) session_uses: Arc<SessionUses>,
    pub(crate) account_rate: Arc<AccountRate>,
    pub(crate) pages: Arc<RecentPages>,
    pub console_codes: Arc<ConsoleCodes>,
}

impl Caller {
    /// This node as its own caller. Other callers derive from it by [`Self::with_context`].
    pub fn new(
        replica: Replica,
        reach: Backends,
        host: Host,
        status: Arc<dyn StatusSource>,
        stop: CancellationToken,
    ) -> Self {
        let context = ActorContext::node(replica.node());
        let parts = NodeParts {
            cluster: replica.cluster.clone(),
            keys: replica.keys.clone(),
            logins: replica.logins.clone(),
            fingerprinter: Fingerprinter::new(replica.clone()),
            history: NodeHistory::new(replica.clone(), stop.clone()),
            index: SearchIndex::default(),
            host: Arc::new(host),
            replica,
            reach,
            status,
            stop,
            uses: Arc::default(),
            session_uses: Arc::default(),
            account_rate: Arc::default(),
            pages: Arc::default(),
            console_codes: Arc::default(),
        };
        Self {
            parts: Arc::new(parts),
            context,
            freshness: Freshness::default(),
            fork: None,
            draft: None,
            is_applying_file: false,
        }
    }

    /// The same, acting for the sender of a request.
    #[must_use]
    pub fn with_context(&self, context: ActorContext) -> Self {
        Self { context, ..self.clone() }
    }

    /// Refuses a caller who has the permission of an operation for nobody, as far as this node knows.
    /// `apply` checks each change again.
    ///
    /// # Errors
    /// Names the permission. Also when the audit log would lose the request's ticket.
    pub fn authorize(&self, operation: &Declaration) -> Result<()> {
        operation.permissions().try_for_each(|permission| self.allow(permission))?;
        if self.context.ticket.is_some() && !self.cluster.look(|state| state.rules().keeps_tickets)
        {
            return Err(AdminError::field(
                "ticket",
                "a ticket cannot be stored until the upgrade is finished; repeat the change without it",
            ));
        }
        Ok(())
    }

    /// The same with the rights of this node. For a handler that has checked its own permission, and
    /// puts its answer together from operations that need others.
    pub fn as_node(&self) -> Self {
        self.with_context(ActorContext::node(self.node()))
    }

    /// Makes a change. If nobody knows whether it was made, it is proposed again under the same
    /// request, and happens once.
    pub async fn propose(&self, command: Command) -> Result<()> {
        if let Some(draft) = &self.draft {
            // A file is checked as a whole, because it may list a group after its first use.
            if !self.is_applying_file {
                check_group_names(&draft.state(), &command)?;
            }
            return self.propose_to_draft(draft, command).await;
        }
        if command.is_change() && self.is_repeated() && !Mutant::ChangeAgain.is_active() {
            self.context.count();
            return Ok(());
        }
        if command.is_change() {
            // A secret that is removed without its fingerprint could come back.
            self.fingerprinter.catch_up().await?;
        }
        let command = self.cluster.look(|state| entry_size::fitting(state, command))?;
        let command = self.cluster.look(|state| self.context.precondition.guard(state, command))?;
        let command = self.context.sign(&self.cluster, command)?;
        // Only after the permission: the error names a group.
        if !self.is_applying_file {
            self.cluster.look(|state| check_group_names(state, &command))?;
        }
        if let Some(change) = self.preview(&command) {
            self.check_owner_remains(&command, &change).await?;
        }
        let is_signed = matches!(command, Command::Change(_));
        done(self.until_known(is_signed, || self.cluster.propose(command.clone())).await?)?;
        self.context.count();
        Ok(())
    }

    /// See [`Replica::until_known`].
    pub async fn until_known<T, F: Future<Output = Result<T, ProposeError>>>(
        &self,
        is_signed: bool,
        propose: impl Fn() -> F,
    ) -> Result<T> {
        self.replica.until_known(is_signed, propose).await
    }

    /// Draws an id or a secret. A request that is sent again under its key gets the same, at any
    /// node, and so the same answer.
    pub fn draw<const N: usize>(&self) -> Result<[u8; N]> {
        let Some(seed) = self.context.next_seed() else { return Ok(random::bytes()?) };
        let mut bytes = [0; N];
        for (number, part) in bytes.chunks_mut(16).enumerate() {
            let drawn = match self.context.request_key() {
                Some(key) => key.draw(&seed, number as u64)?,
                None => self.keys.short_digest("draw", &[&seed, &number.to_be_bytes()])?,
            };
            part.iter_mut().zip(drawn).for_each(|(byte, drawn)| *byte = drawn);
        }
        Ok(bytes)
    }

    /// A fresh state, for somebody who may see what needs `permission`.
    pub async fn state_for(&self, permission: Permission) -> Result<State> {
        let state = self.state().await?;
        state.check_some(&self.context.actor, permission)?;
        Ok(state)
    }

    /// Refuses a caller who may do what needs `permission` to nobody, as far as this node knows.
    pub fn allow(&self, permission: Permission) -> Result<()> {
        Ok(self.cluster.look(|state| state.check_some(&self.context.actor, permission))?)
    }

    /// Refuses somebody who may not make a change, even if there is nothing left to change.
    pub fn check(&self, state: &State, command: &Command) -> Result<()> {
        Ok(state.check_change(&self.context.actor, command)?)
    }

    /// Whether the caller may see what needs `permission` of this user.
    pub fn is_permitted(
        &self,
        state: &State,
        permission: Permission,
        user: Option<UserId>,
    ) -> bool {
        state.check_permission(&self.context.actor, permission, user).is_ok()
    }

    /// The user called `name`, if the caller may do to this user what needs `permission`.
    pub fn find_visible<'a>(
        &self,
        state: &'a State,
        permission: Permission,
        name: &str,
    ) -> Result<UserEntry<'a>> {
        // Somebody who may do it to nobody must not learn who exists.
        let reach = state.reach(&self.context.actor, permission)?;
        let found = find_user(state, name);
        // Nor must a role for some groups learn who else has this name.
        if let (Covered::Groups(_), Err(AdminError::NotFound { .. } | AdminError::Invalid(_))) =
            (&reach, &found)
        {
            return Err(Refusal::NotPermitted(permission).into());
        }
        let (id, user) = found?;
        state.check_permission(&self.context.actor, permission, Some(id))?;
        self.context.note_subject(id);
        Ok((id, user))
    }

    /// Makes sure that this node seals with the current key. For functions that need no state.
    pub async fn follow_data_key(&self) -> Result<()> {
        self.state().await.map(drop)
    }

    pub async fn state(&self) -> Result<State> {
        if let Some(draft) = &self.draft {
            return Ok(draft.state());
        }
        let state = match self.reads_last_state() {
            true => self.cluster.last_state().await?,
            false => self.read().await.map_err(|error| self.replica.unless_removed(error))?,
        };
        self.replica.with_data_key(state)
    }
}

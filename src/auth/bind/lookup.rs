//! Binds of lookup accounts, which need only their passwords.
//!
//! An application binds like this for each search, so an accepted bind is only counted. A refused one is
//! recorded like a login. Watchword never locks a lookup account: anybody who can type its name into
//! the application could then shut everybody out. Instead, wrong passwords slow its binds down.

use std::collections::HashMap;
use std::sync::atomic::AtomicUsize;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use metrics::counter;
use tokio::sync::OwnedMutexGuard;
use tokio::time::timeout_at;
use watchword_base::{clock, compiled_here};
use watchword_core::Applied;
use watchword_core::client::{Client, LookupAccount};
use watchword_core::command::Finding;
use watchword_core::id::{DirectoryId, UserId};
use watchword_core::login::attempt::Reason;
use watchword_core::state::State;
use watchword_directory::{Answer, BindReply, BindResult, PreparedBind};
use watchword_keys::Owner;
use zeroize::Zeroizing;

use super::bound::BindBasis;
use super::{BindContext, BindOutcome, Bound, own_directory};
use crate::factor::credential_split::password_forms;
use crate::observe::metrics::LOOKUP_BINDS;
use crate::{Binds, Error, Request};

/// After this many wrong passwords, the binds of an account take turns.
const FREE_GUESSES: u32 = 5;
/// How long each further wrong password holds up the next bind.
const GUESS_PAUSE: Duration = Duration::from_secs(1);
/// Wrong passwords are forgotten when none has come for this long.
const GUESS_MEMORY: Duration = Duration::from_secs(60);

/// The recent wrong passwords of each lookup account at this node, by its distinguished name.
#[derive(Default)]
pub(super) struct LookupGuesses(Mutex<HashMap<String, Guesses>>);

#[derive(Default)]
struct Guesses {
    count: u32,
    latest: Duration,
    queue: Arc<tokio::sync::Mutex<()>>,
}

impl LookupGuesses {
    /// Waits for the turn of a bind, if somebody seems to guess the password of `dn`.
    async fn turn(&self, dn: &str) -> Option<OwnedMutexGuard<()>> {
        let queue = {
            let (mut all, now) = (self.all(), clock::monotonic());
            all.retain(|_, guesses| now < guesses.latest + GUESS_MEMORY);
            all.get(dn).filter(|guesses| guesses.count >= FREE_GUESSES)?.queue.clone()
        };
        Some(queue.lock_owned().await)
    }

    /// Counts a wrong password, and keeps its `turn` for a while.
    async fn note_wrong(&self, dn: &str, turn: Option<OwnedMutexGuard<()>>) {
        {
            let mut all = self.all();
            let guesses = all.entry(dn.to_owned()).or_default();
            (guesses.count, guesses.latest) = (guesses.count.saturating_add(1), clock::monotonic());
        }
        if turn.is_some() {
            tokio::time::sleep(GUESS_PAUSE).await;
        }
    }

    fn all(&self) -> MutexGuard<'_, HashMap<String, Guesses>> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

impl Binds {
    /// The lookup account that `name` means, in any spelling: in `directory`, or else among
    /// Watchword's own users. `None`: it means no single account.
    ///
    /// # Errors
    /// When the directory does not answer.
    #[compiled_here]
    pub async fn lookup_account(
        &self,
        directory: Option<DirectoryId>,
        name: &str,
    ) -> Result<Option<LookupAccount>, Error> {
        let Some(id) = directory else {
            let user = self.decider.look(|state| own_directory::login_name(state, name)?.1);
            return Ok(user.map(LookupAccount::User));
        };
        let directory = self.decider.look(|state| state.directory(id).cloned());
        let directory = directory.ok_or(Error::ClientChanged)?;
        Ok(self.backends.directories.lookup_account(id, &directory, name).await?)
    }

    /// Whether `user` binds as a lookup account.
    pub(super) fn is_lookup_user(&self, context: &BindContext, user: UserId) -> bool {
        let account = LookupAccount::User(user);
        self.decider.look(|state| is_exempt(state, context, &account))
    }

    /// Decides the bind of a lookup account in the directory, whose name is `dn` now.
    pub(super) async fn bind_lookup_entry(
        &self,
        context: &BindContext,
        request: &Request,
        (account, dn): (LookupAccount, String),
        prepared: PreparedBind,
    ) -> Result<BindOutcome, Error> {
        let turn = self.admit_lookup(context, request, &account, &dn).await?;
        if let Some(reason) = self.decider.look(|state| denial(state, &account)) {
            return self.refuse_lookup(context, request, reason, None).await;
        }
        let reply = prepared.bind(&dn, request.credential.typed(), &context.message).await;
        let BindReply { answer, result, connection } =
            reply.map_err(|error| self.observations.directory_failed(error))?;
        request.trace_step(format_args!("directory response: {answer}"));
        let reason = match answer {
            Answer::Right => {
                let held = result.map(|result| result.bytes).zip(connection);
                count(context, "accepted");
                let bound = Bound { dn, user: None, basis: BindBasis::ServiceAccount(account) };
                return context.accepted(held, bound, None);
            }
            Answer::Refused(reason) => reason,
            Answer::Unknown => Reason::EntryUnknown,
            Answer::Wrong | Answer::Unanswered | Answer::Asks | Answer::Uncheckable => {
                Reason::PasswordWrong
            }
        };
        self.memory.lookup_guesses.note_wrong(&dn, turn).await;
        self.refuse_lookup(context, request, reason, Some((answer, result))).await
    }

    /// Decides the bind of one of Watchword's own users as a lookup account.
    pub(super) async fn bind_lookup_user(
        &self,
        context: &BindContext,
        request: &Request,
        user: UserId,
    ) -> Result<BindOutcome, Error> {
        let account = LookupAccount::User(user);
        let dn = self.decider.look(|state| own_directory::user_dn(state, user));
        let turn = self.admit_lookup(context, request, &account, &dn).await?;
        let is_right = self.is_password(user, request).await?;
        let wrong = (!is_right).then_some(Reason::PasswordWrong);
        let Some(reason) = self.decider.look(|state| denial(state, &account)).or(wrong) else {
            request.trace_step(format_args!("the password is correct"));
            count(context, "accepted");
            return context.accepted(
                None,
                Bound { dn, user: Some(user), basis: BindBasis::ServiceAccount(account) },
                None,
            );
        };
        self.memory.lookup_guesses.note_wrong(&dn, turn).await;
        self.refuse_lookup(context, request, reason, None).await
    }

    /// Waits for the bind's turn. No entry of the log decides this bind, so a fresh state must show
    /// that the account is still exempt.
    async fn admit_lookup(
        &self,
        context: &BindContext,
        request: &Request,
        account: &LookupAccount,
        dn: &str,
    ) -> Result<Option<OwnedMutexGuard<()>>, Error> {
        request.trace_step(format_args!("{dn} is a service account; no second factor required"));
        let turn = timeout_at(context.until, self.memory.lookup_guesses.turn(dn)).await;
        let turn = turn.map_err(|_| Error::Timeout)?;
        self.decider.catch_up().await?;
        if self.decider.is_fork() && self.has_news_of(context, account) {
            let reason = "the site is in offline mode, and the service account was modified after the site \
             went offline";
            return Err(Error::NodeUnfit(reason.to_owned()));
        }
        match self.decider.look(|state| is_exempt(state, context, account)) {
            true => Ok(turn),
            false => Err(Error::ClientChanged),
        }
    }

    /// Whether the replica knows better than the fork. A link that comes and goes brings entries.
    fn has_news_of(&self, context: &BindContext, account: &LookupAccount) -> bool {
        let password = |state: &State| match account {
            LookupAccount::User(id) => Some(state.user(*id)?.password.as_ref()?.revision),
            LookupAccount::Entry { .. } => None,
        };
        let standing = |state: &State| {
            (is_exempt(state, context, account), denial(state, account), password(state))
        };
        self.decider.look(standing) != self.decider.replica().look(standing)
    }

    async fn is_password(&self, id: UserId, request: &Request) -> Result<bool, Error> {
        let (user, seconds) = self.decider.look(|state| {
            (state.user(id).cloned(), state.settings().password_remembered_seconds())
        });
        let Some(password) = user.as_ref().and_then(|user| user.password.as_ref()) else {
            return Ok(false);
        };
        let hash = self.keys.open(Owner::UserPassword(id), &password.hash);
        let hash =
            hash.map_err(|source| Error::Key { username: request.username.clone(), source })?;
        let (lifetime, compared) = (Duration::from_secs(seconds), AtomicUsize::new(0));
        for form in password_forms(&Zeroizing::new(request.credential.typed().to_vec())) {
            if self.passwords.verify_cached(form, hash.clone(), lifetime, &compared).await? {
                return Ok(true);
            }
        }
        Ok(false)
    }

    /// Records a refusal. It names no user, so it locks nobody.
    async fn refuse_lookup(
        &self,
        context: &BindContext,
        request: &Request,
        reason: Reason,
        said: Option<(Answer, Option<BindResult>)>,
    ) -> Result<BindOutcome, Error> {
        count(context, "refused");
        let claim = request.conclusion(&self.decider, None, None, Finding::Failed(reason), None);
        let login = match self.limits.propose_refusal(claim).await? {
            Applied::Concluded(decision) => {
                self.observations.count(&decision);
                Some(self.replies.outcome(request, decision, None).await?)
            }
            // The client was changed meanwhile. The bind is refused all the same.
            _ => None,
        };
        self.refuse_bind(context, reason, said, login)
    }
}

/// Whether `account` is a service account of the client of `context`, which has not changed meanwhile.
fn is_exempt(state: &State, context: &BindContext, account: &LookupAccount) -> bool {
    state.client(context.id).is_some_and(|client| {
        client.accepts_revision(context.client.revision)
            && client.policy.first_factor == context.client.policy.first_factor
            && is_service_account(state, client, account)
    })
}

/// Whether `client` names `account`. A user with a role never counts: whoever may edit a client could
/// otherwise guess an administrator's password without a lockout.
pub(super) fn is_service_account(state: &State, client: &Client, account: &LookupAccount) -> bool {
    let has_role = matches!(account, LookupAccount::User(user) if !state.grants(*user).is_empty());
    !has_role && client.ldap().is_some_and(|ldap| ldap.lookup_accounts.contains(account))
}

/// Why `account` may not bind, even with the right password.
fn denial(state: &State, account: &LookupAccount) -> Option<Reason> {
    let password = match account {
        LookupAccount::User(id) => state.user(*id).and_then(|user| user.password.as_ref()),
        LookupAccount::Entry { .. } => None,
    };
    let must_change = password.is_some_and(|password| password.is_temporary);
    let denial = state.check_service_account(account, clock::now()).err();
    denial.or(must_change.then_some(Reason::PasswordMustChange))
}

fn count(context: &BindContext, verdict: &'static str) {
    let client = context.client.name.to_string();
    counter!(LOOKUP_BINDS, "client" => client, "verdict" => verdict).increment(1);
}

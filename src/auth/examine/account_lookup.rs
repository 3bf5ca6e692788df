//! Looks users up in directories as their sign-ins would, but without a password. Effective access and the
//! preview need that to know who could sign in.

use std::collections::BTreeSet;
use std::sync::{Mutex, PoisonError};
use std::time::Duration;

use futures::StreamExt as _;
use watchword_base::compiled_here;
use watchword_base::error_chain::chain;
use watchword_core::client::{ClientPolicy, FirstFactor, Source};
use watchword_core::directory::{Bind, DirectoryKind, Ldap};
use watchword_core::id::{DirectoryId, RequestId, UserId};
use watchword_core::login::access::password_source::{Accounts, Presence};
use watchword_core::login::attempt::Asker;
use watchword_core::state::State;
use watchword_directory::{Directories, DirectoryError};
use zeroize::Zeroizing;

use crate::examine::linked_user::{Asking, has_whole_name, name_at};
use crate::{Credential, Request, Requester};

/// Searches that run at once. Sign-ins use the same connections.
const SEARCHES_AT_ONCE: usize = 4;
/// The most searches of one call.
const SEARCHES_MAX: usize = 5_000;

/// Looks up the `wanted` users in their order. Those who need a search are [`Presence::Unknown`] once
/// `timeout` has passed, `SEARCHES_MAX` is reached, or their directory has failed.
#[compiled_here]
pub async fn look_up_accounts(
    directories: &Directories,
    state: &State,
    wanted: Vec<(UserId, DirectoryId)>,
    timeout: Duration,
) -> Accounts {
    let mut accounts = Accounts::new();
    let mut searches = Vec::new();
    for key in wanted {
        let assumed = assumed_presence(state, key);
        let is_new = accounts.insert(key, assumed.unwrap_or(Presence::Unknown)).is_none();
        if is_new && assumed.is_none() && searches.len() < SEARCHES_MAX {
            searches.push(key);
        }
    }
    let lookup = Lookup { directories, state, failed: Mutex::default() };
    let searches: Vec<_> = searches.into_iter().map(|key| lookup.presence(key)).collect();
    let results = futures::stream::iter(searches).buffer_unordered(SEARCHES_AT_ONCE);
    let found: Vec<_> = results.take_until(tokio::time::sleep(timeout)).collect().await;
    accounts.extend(found);
    accounts
}

/// The answer for a directory that cannot be searched. `None`: it can.
fn assumed_presence(state: &State, key: (UserId, DirectoryId)) -> Option<Presence> {
    let (Some(user), Some(directory)) = (state.user(key.0), state.directory(key.1)) else {
        return Some(Presence::Missing);
    };
    if matches!(directory.kind, DirectoryKind::Ldap(Ldap { bind: Bind::Search(_), .. })) {
        return None;
    }
    Some(match Asking::of(state, &sign_in_at(key.1), user, key.1, directory) {
        Asking::Never | Asking::ByWholeName => Presence::Missing,
        // Somebody without a local password was added as a user of a directory.
        Asking::ByName | Asking::ByEntry(_) if user.password.is_none() => Presence::Found,
        Asking::ByName | Asking::ByEntry(_) => Presence::Unknown,
    })
}

/// A sign-in with a password for `directory`. It is never examined.
fn sign_in_at(directory: DirectoryId) -> Request {
    let policy = ClientPolicy::new(FirstFactor::Sources([Source::Directory(directory)].into()));
    let requester =
        Requester { asker: Asker::AdminTest, revision: 0, policy, timeout: Duration::ZERO };
    Request::new(RequestId([0; 16]), requester, "", Credential::Typed(Zeroizing::default()))
}

struct Lookup<'a> {
    directories: &'a Directories,
    state: &'a State,
    failed: Mutex<BTreeSet<DirectoryId>>,
}

impl Lookup<'_> {
    async fn presence(&self, key: (UserId, DirectoryId)) -> ((UserId, DirectoryId), Presence) {
        let (user, directory) = key;
        if self.failed.lock().unwrap_or_else(PoisonError::into_inner).contains(&directory) {
            return (key, Presence::Unknown);
        }
        let presence = match self.search(user, directory).await {
            Ok(true) => Presence::Found,
            Ok(false) => Presence::Missing,
            Err(error) => {
                tracing::debug!(error = chain(&error), "cannot look a user up in a directory");
                self.failed.lock().unwrap_or_else(PoisonError::into_inner).insert(directory);
                Presence::Unknown
            }
        };
        (key, presence)
    }

    async fn search(&self, user_id: UserId, id: DirectoryId) -> Result<bool, DirectoryError> {
        let Self { directories, state, .. } = *self;
        let (Some(user), Some(directory)) = (state.user(user_id), state.directory(id)) else {
            return Ok(false);
        };
        let name = name_at(directory, user, &state.own_name(user_id));
        let asking = Asking::of(state, &sign_in_at(id), user, id, directory);
        Ok(match asking {
            Asking::Never => false,
            Asking::ByEntry(entry) => {
                directories.knows(id, directory, &user.name, Some(entry)).await? == Some(true)
            }
            Asking::ByWholeName => {
                has_whole_name(user, &directories.names(id, directory, &name).await?)
            }
            Asking::ByName if state.shares_name(user_id) => {
                let names = directories.names(id, directory, &name).await?;
                names.iter().any(|name| state.find_user_of_entry(name) == Ok(Some(user_id)))
            }
            Asking::ByName => !directories.names(id, directory, &name).await?.is_empty(),
        })
    }
}

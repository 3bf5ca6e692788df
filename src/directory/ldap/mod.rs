//! LDAP, and Active Directory over LDAP. A password is right if a bind with it succeeds.
//!
//! The user's name is escaped before it goes into a distinguished name or a filter, so that it
//! cannot change their meaning. [`failover`](crate::failover) decides which server is asked, and
//! what happens when it fails.

mod account_status;
pub(crate) mod bind;
mod channel;
mod connection;
mod dn;
mod entry_id;
mod failure;
#[cfg(test)]
mod fake_server;
mod linked_entry;
mod locator;
mod lockout;
mod login_name;
pub mod message;
mod password_change;
mod password_policy;
mod person;
mod read;
pub mod response;
mod result_code;
mod search_connection;
mod server;
mod service_account;
pub(crate) mod setup;
#[cfg(test)]
mod tests;

use std::sync::{Arc, Mutex};

use futures::future::join;
use ldap3::dn_escape;
use smol_str::SmolStr;
use tokio::sync::{OnceCell, Semaphore};
use watchword_core::directory::{Bind, Ldap, Search, USER};
use watchword_core::sync::DirectoryPreset;
use watchword_core::time::Timestamp;
use zeroize::Zeroizing;

pub use account_status::{AccountQuestion, AccountStatus};
pub use dn::Dn;
pub(super) use failure::ServerError;
pub use linked_entry::EntryRef;
pub use locator::Location;
pub use locator::dns::alias_target;
pub use lockout::Lockout;
pub use login_name::{NameOwner, compares_names, is_searched};
pub use person::DirectoryUser;
pub use read::{
    DirectoryPerson, DirectoryRead, FullRead, LinkedEntry, Nesting, PickedGroups, ReadError,
    ReadMethod, ReadRequest, ReadStep, ReadSummary, ReportedMemberships, UserAttributeError,
    check_filter, check_user_attribute, control,
};
pub use service_account::ServiceAccountStatus;

use super::condition::{self, Diagnosis};
use super::failover::{FailoverServer, first_answer};
use super::{Answer, DirectoryError, Reply};
use locator::Locator;
use login_name::LoginName;
use server::Server;
use watchword_base::clock;
use watchword_base::connect::Dial;
use watchword_keys::tls::TrustError;

/// Logins that may ask one directory at the same time. A slow directory must not hold up all other
/// logins.
pub(super) const IN_FLIGHT_MAX: usize = 256;

/// The client of one directory.
pub(super) struct LdapDirectory {
    name: Arc<str>,
    bind: Bind,
    /// The password of the account that searches for users.
    password: Option<Zeroizing<String>>,
    /// When that password expires, as the latest survey has found.
    password_expiry: Mutex<Option<Timestamp>>,
    locator: Arc<Locator>,
    in_flight: Semaphore,
    /// Its product, if the settings name it.
    preset: Option<DirectoryPreset>,
    /// Read when the first bind needs it.
    domain: OnceCell<bind::Domain>,
    /// The same, if the settings name no product.
    is_windows: OnceCell<bool>,
}

impl LdapDirectory {
    /// Creates a client without connections.
    pub(super) fn new(
        name: Arc<str>,
        settings: &Ldap,
        password: Option<Zeroizing<Vec<u8>>>,
        dial: Dial,
    ) -> Result<Self, TrustError> {
        let text = |bytes: Zeroizing<Vec<u8>>| {
            Zeroizing::new(String::from_utf8_lossy(&bytes).into_owned())
        };
        Ok(Self {
            name,
            bind: settings.bind.clone(),
            password: password.map(text),
            password_expiry: Mutex::default(),
            locator: Arc::new(Locator::dialling(settings.into(), dial)?),
            in_flight: Semaphore::new(IN_FLIGHT_MAX),
            preset: settings.preset,
            domain: OnceCell::new(),
            is_windows: OnceCell::new(),
        })
    }

    /// Checks the password of `entry`, or else of the user who typed the name `typed`. If
    /// `is_stranger`, also returns the names by which the directory knows the user.
    pub(super) async fn check(
        &self,
        typed: &str,
        entry: Option<EntryRef>,
        password: &str,
        is_stranger: bool,
    ) -> Result<Reply, DirectoryError> {
        let Some(user) = LoginName::parse(typed) else { return Ok(Answer::Unknown.into()) };
        let servers = self.servers().await;
        self.ask_any(&servers, |server| self.ask(server, (&user, entry), password, is_stranger))
            .await
    }

    /// Returns the names of the user whom the search finds for `typed`.
    pub(super) async fn names(&self, typed: &str) -> Result<Vec<SmolStr>, DirectoryError> {
        let (Bind::Search(search), Some(user)) = (&self.bind, LoginName::parse(typed)) else {
            return Ok(Vec::new());
        };
        let servers = self.servers().await;
        let found = self.ask_any(&servers, |server| self.find(server, search, (&user, None), true));
        found.await.map(|found| found.map(|(_, names)| names).unwrap_or_default())
    }

    /// Whether the search finds `entry`, or else one user for `typed`. `None`: the directory's
    /// settings name no search.
    pub(super) async fn finds(
        &self,
        typed: &str,
        entry: Option<EntryRef>,
    ) -> Result<Option<bool>, DirectoryError> {
        let Bind::Search(search) = &self.bind else { return Ok(None) };
        let Some(user) = LoginName::parse(typed) else { return Ok(Some(false)) };
        let servers = self.servers().await;
        let found =
            self.ask_any(&servers, |server| self.find(server, search, (&user, entry), false));
        Ok(Some(found.await?.is_some()))
    }

    /// Whether any server answers on a new connection.
    pub(super) async fn probe(&self) -> Option<Diagnosis> {
        let servers = self.servers().await;
        let mut probes = Vec::new();
        for server in servers.iter() {
            probes.push(server.diagnose());
        }
        condition::of_servers(probes).await
    }

    /// The servers to ask now, the preferred one first.
    async fn servers(&self) -> Arc<[Arc<Server>]> {
        self.locator.servers().await
    }

    /// Asks `servers` in turn, and returns the first answer.
    async fn first_answer<'a, T, F>(
        &self,
        servers: &'a [Arc<Server>],
        ask: impl Fn(&'a Server) -> F,
    ) -> Result<T, DirectoryError>
    where
        F: Future<Output = Result<T, ServerError>>,
    {
        let servers: Vec<&Server> = servers.iter().map(Arc::as_ref).collect();
        first_answer(servers.into_iter(), ask).await.map_err(|failure| self.silent(failure))
    }

    /// The same for a login. Only a limited number of them may ask at a time.
    async fn ask_any<'a, T, F>(
        &self,
        servers: &'a [Arc<Server>],
        ask: impl Fn(&'a Server) -> F,
    ) -> Result<T, DirectoryError>
    where
        F: Future<Output = Result<T, ServerError>>,
    {
        let permit = self.in_flight.try_acquire();
        let _permit = permit.map_err(|_| DirectoryError::Overloaded(self.name.clone()))?;
        self.first_answer(servers, ask).await
    }

    /// Lists all users that the search can find. `None`: the directory's settings name no search.
    pub(super) async fn people(&self) -> Result<Option<Vec<DirectoryUser>>, DirectoryError> {
        let Bind::Search(search) = &self.bind else { return Ok(None) };
        let Some(name) = person::name_attribute(&search.filter) else { return Ok(None) };
        let filter = search.filter.replace(USER, "*");
        let attributes = [&[name][..], &person::ATTRIBUTES].concat();
        let servers = self.servers().await;
        let listed = self.first_answer(&servers, |server| {
            server.list(&search.base, &filter, self.account(search), &attributes)
        });
        let entries = listed.await?;
        Ok(Some(entries.iter().filter_map(|entry| DirectoryUser::read(entry, name)).collect()))
    }

    /// Returns the rules by which the directory locks accounts, if the account that searches for
    /// users may read them.
    pub(super) async fn lockouts(&self) -> Result<Vec<Lockout>, DirectoryError> {
        let account = self.search_account();
        let servers = self.servers().await;
        self.first_answer(&servers, |server| server.lockouts(account)).await
    }

    /// The error when no server has answered.
    fn silent(&self, failure: Option<ServerError>) -> DirectoryError {
        match failure {
            Some(source) => {
                let source = Box::new(source.into());
                DirectoryError::Unreachable { directory: self.name.clone(), source }
            }
            None => DirectoryError::NoServer(self.name.clone()),
        }
    }

    /// The name and password of the account that searches for users.
    fn account<'a>(&'a self, search: &'a Search) -> Option<(&'a str, &'a str)> {
        let account = search.account.as_ref().map(|(name, _)| &**name);
        account.zip(self.password.as_ref().map(|password| password.as_str()))
    }

    /// The same, if the settings name a search.
    fn search_account(&self) -> Option<(&str, &str)> {
        match &self.bind {
            Bind::Search(search) => self.account(search),
            Bind::Template(_) => None,
        }
    }

    /// Asks every server, until one refuses the password.
    pub(super) async fn try_each(
        &self,
        typed: &str,
        password: &str,
    ) -> Vec<(String, Result<Answer, ServerError>)> {
        let (Some(user), mut said) = (LoginName::parse(typed), Vec::new()) else {
            return Vec::new();
        };
        let servers = self.servers().await;
        for server in servers.iter() {
            let asked = clock::monotonic();
            // As at a login: a bind with an empty password checks nothing and succeeds.
            let answered = match password {
                "" => Ok(Answer::Wrong),
                _ => {
                    self.ask(server, (&user, None), password, false).await.map(|reply| reply.answer)
                }
            };
            server.note(asked, &answered);
            let is_refused = matches!(answered, Ok(answer) if answer != Answer::Right);
            said.push((server.to_string(), answered));
            if is_refused {
                break;
            }
        }
        said
    }

    async fn ask(
        &self,
        server: &Server,
        (user, entry): (&LoginName, Option<EntryRef>),
        password: &str,
        is_stranger: bool,
    ) -> Result<Reply, ServerError> {
        let unknown = Ok(Answer::Unknown.into());
        let (name, mut names) = match &self.bind {
            Bind::Template(template) => match filled(template, &user.bare) {
                Some(name) => (name, Vec::new()),
                None => return unknown,
            },
            Bind::Search(search) => {
                let finding = self.find(server, search, (user, entry), is_stranger);
                let (found, ()) = join(finding, server.test_idle_connection()).await;
                match found? {
                    Some(found) => found,
                    None => return unknown,
                }
            }
        };
        server.test_recovery(self.search_account()).await?;
        let asks_name = is_stranger && names.is_empty();
        let (result, told) = server.bind(&name, password, asks_name).await?;
        names.extend(told);
        let is_grace = password_policy::is_grace(&result.ctrls);
        let windows_may_allow = result_code::windows_may_allow(&result);
        let answer = result_code::answer(&result).ok_or_else(|| server.unable(result))?;
        Ok(Reply { names, is_grace, windows_may_allow, ..answer.into() })
    }

    /// Searches for `entry`, or else for `user`, and returns the distinguished name. If
    /// `is_stranger`, also returns the names in the entry.
    async fn find(
        &self,
        server: &Server,
        search: &Search,
        (user, entry): (&LoginName, Option<EntryRef>),
        is_stranger: bool,
    ) -> Result<Option<(String, Vec<SmolStr>)>, ServerError> {
        // `1.1` asks for no attributes (RFC 4511 section 4.5.1.8): the distinguished name is
        // enough.
        let attributes =
            if is_stranger { person::names_asked(&search.filter) } else { vec!["1.1"] };
        let mut found = self.entries_named(server, search, (user, entry), &attributes).await?;
        match found.len() {
            0 | 1 => {
                let entry = found.pop().filter(|entry| !entry.dn.is_empty());
                Ok(entry.map(|entry| {
                    let names = person::names(&entry, &attributes);
                    (entry.dn, names)
                }))
            }
            _ => {
                // It is not clear whose password to check.
                let (directory, user) = (&self.name, user.bare.as_str());
                tracing::warn!(%directory, user, "several entries of the directory have this name");
                Ok(None)
            }
        }
    }
}

/// Returns the name with which `user` binds; `None` if `user` cannot be a name. In a distinguished
/// name, `user` is escaped. Active Directory also accepts `user@domain` and `DOMAIN\user`, but
/// these forms have no escapes.
fn filled(template: &str, user: &str) -> Option<String> {
    if template.contains('=') {
        return Some(template.replace(USER, &dn_escape(user)));
    }
    // No name in Active Directory has these characters. With one of them, `user` could name
    // something else.
    let is_name = !user.contains([
        '"', '/', '\\', '[', ']', ':', ';', '|', '=', ',', '+', '*', '?', '<', '>', '@',
    ]);
    is_name.then(|| template.replace(USER, user))
}

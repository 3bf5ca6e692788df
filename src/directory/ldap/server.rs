//! One LDAP server of a directory: its connections, and whether it answers.
//!
//! A password is sent only once, so it must not go to a server that is down, or into an idle connection that a
//! firewall has silently forgotten. Unless its connection has just answered, a harmless search comes first.

use std::fmt;
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use ldap3::controls::{Control, ControlType, PagedResults};
use ldap3::result::SearchResult;
use ldap3::{Ldap, LdapError, LdapResult, Scope, SearchEntry};
use rustls::ClientConfig;
use smol_str::SmolStr;
use tokio::time::Instant;
use watchword_base::clock;
use watchword_base::connect::{Dial, Wire};
use watchword_core::directory::LdapServer;
use watchword_core::login::attempt::Reason;

use super::channel::{Channel, Query, Response};
use super::connection::{ConnectError, connect_within, open};
use super::failure::ServerError;
use super::message::{LIST_MESSAGE_BYTES_MAX, MESSAGE_BYTES_MAX};
use super::result_code::code;
use super::search_connection::{REFUSED_REST, SearchConnection};
use super::service_account::AccountBind;
use super::{password_policy, person, result_code};
use crate::condition::Diagnosis;
use crate::contact;
use crate::failover::{FailoverServer, ServerHealth, TimeoutCause, wait};

/// The most idle connections that are kept after a peak.
const IDLE_MAX: usize = 64;
/// How long the others are kept.
const SURPLUS_LIFETIME: Duration = Duration::from_secs(5);
/// How long a server or a connection counts as up after an answer. Under load, no bind needs a search to find
/// that out.
const UP_MS: u64 = 100;
/// Entries on one page: half of what Active Directory allows.
pub(super) const PAGE_ENTRIES: i32 = 500;
/// The most entries that are listed. A faulty server might never stop.
pub(super) const ENTRIES_MAX: usize = 500_000;
/// The most pages of a list, because empty ones never reach [`ENTRIES_MAX`].
const PAGES_MAX: usize = 10_000;
/// How many time-outs a request for a list may take while the server answers others, and while it
/// does not. A search of a large directory keeps a small server busy.
const LIST_TIMEOUTS: (u32, u32) = (20, 3);
/// A filter that every entry matches.
pub(super) const ANYTHING: &str = "(objectClass=*)";
/// The root DSE, without attributes. This search concerns no user, and needs no permission.
const ROOT: Query<'_> =
    Query { base: "", scope: Scope::Base, filter: ANYTHING, attributes: &["1.1"] };

pub(super) struct Server {
    address: LdapServer,
    tls: Arc<ClientConfig>,
    dial: Dial,
    timeout: Duration,
    /// Idle connections for binds. Each serves one bind at a time (RFC 4511 section 4.2.1).
    idle: Mutex<Vec<IdleConnection>>,
    searcher: SearchConnection,
    /// The connection of [`Self::test_recovery`], while that runs.
    recovery: SearchConnection,
    account_bind: Mutex<Option<AccountBind>>,
    health: ServerHealth,
    /// Until when it counts as up, in milliseconds of the monotonic clock.
    up_until: AtomicU64,
}

/// An idle connection.
struct IdleConnection {
    ldap: Channel,
    /// When the last answer came.
    answered: Instant,
}

impl IdleConnection {
    fn has_just_answered(&self) -> bool {
        !self.ldap.is_closed() && self.answered.elapsed() < Duration::from_millis(UP_MS)
    }
}

impl fmt::Display for Server {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.address.fmt(f)
    }
}

impl FailoverServer<ServerError> for Server {
    fn is_due(&self) -> bool {
        self.health.is_due(self.timeout)
    }

    fn note<T>(&self, asked: Duration, answered: &Result<T, ServerError>) {
        self.health.note(self, asked, answered);
    }
}

impl Server {
    /// Creates a server without connections.
    pub(super) fn new(
        address: LdapServer,
        tls: Arc<ClientConfig>,
        dial: Dial,
        timeout: Duration,
    ) -> Self {
        Self {
            address,
            tls,
            dial,
            timeout,
            idle: Mutex::default(),
            searcher: SearchConnection::default(),
            recovery: SearchConnection::default(),
            account_bind: Mutex::default(),
            health: ServerHealth::default(),
            up_until: AtomicU64::default(),
        }
    }

    /// Whether it is at this host and port.
    pub(super) fn is_at(&self, host: &str, port: u16) -> bool {
        *self.address.host == *host && self.address.port == port
    }

    /// Whether it is asked at a port of Active Directory's global catalog.
    pub(super) fn is_at_catalog_port(&self) -> bool {
        matches!(self.address.port, 3268 | 3269)
    }

    /// Binds as `name` with `password`, and returns the result. If `asks_name`, also returns the
    /// names by which the server knows the user.
    pub(super) async fn bind(
        &self,
        name: &str,
        password: &str,
        asks_name: bool,
    ) -> Result<(LdapResult, Vec<SmolStr>), ServerError> {
        let ldap = match self.reused().await {
            Some(idle) => idle.ldap,
            None => self.answering_channel().await?,
        };
        let answered = self.password_checked(ldap.bind(name, password)).await?;
        self.told(ldap, answered, asks_name.then_some(name)).await
    }

    /// Tests the connection that the next bind will take. Next to the search for the user, that costs no time.
    pub(super) async fn test_idle_connection(&self) {
        if let Some(idle) = self.reused().await {
            self.idle().push(idle);
        }
    }

    /// Fails if a server that has stopped answering sign-ins still answers no bind, be it of `account` or
    /// anonymous. It may answer searches all the same, and each user's password would be lost there.
    ///
    /// The account's password may have changed since the shared search connection was bound. So sign-ins share
    /// one test, and do not repeat a rejected one at once, or the directory would lock the account.
    pub(super) async fn test_recovery(
        &self,
        account: Option<(&str, &str)>,
    ) -> Result<(), ServerError> {
        if self.health.answers_logins() {
            return Ok(());
        }
        match self.recovery.get(|| self.channel_after_bind(account)).await {
            Ok(tested) => self.recovery.forget(&tested).await,
            // A rejection is an answer, too.
            Err(ServerError::Shared(error)) if matches!(*error, ServerError::Account { .. }) => {}
            Err(error) => return Err(error),
        }
        Ok(())
    }

    /// Like [`Self::channel_as`], but without an account it sends an anonymous bind, which may be refused.
    async fn channel_after_bind(
        &self,
        account: Option<(&str, &str)>,
    ) -> Result<Channel, ServerError> {
        let ldap = self.channel_as(account).await?;
        if account.is_none() {
            self.answered(ldap.bind("", "")).await?;
        }
        Ok(ldap)
    }

    /// Opens a connection to a server that answers. One that hangs still accepts connections.
    async fn answering_channel(&self) -> Result<Channel, ServerError> {
        let was_up = self.has_just_answered();
        let ldap = self.channel_as(None).await?;
        if !was_up {
            self.answered(ldap.search(ROOT)).await?;
        }
        Ok(ldap)
    }

    fn has_just_answered(&self) -> bool {
        clock::in_ms(clock::monotonic()) < self.up_until.load(Ordering::Relaxed)
    }

    /// Returns an idle connection that is still alive. If the first one is dead, all are dropped:
    /// they have the same route.
    async fn reused(&self) -> Option<IdleConnection> {
        let idle = self.idle().pop()?;
        if idle.has_just_answered() {
            return Some(idle);
        }
        if self.answers(&idle.ldap).await {
            return Some(IdleConnection { ldap: idle.ldap, answered: tokio::time::Instant::now() });
        }
        self.idle().clear();
        None
    }

    /// Whether the server answers on `ldap`.
    async fn answers(&self, ldap: &Channel) -> bool {
        let asked = ldap.search(ROOT);
        tokio::time::timeout(self.timeout / 2, asked).await.is_ok_and(|answered| answered.is_ok())
    }

    /// Whether the server answers on a new connection within half of the time-out.
    async fn is_alive(&self) -> bool {
        let asked = async {
            match open(&self.address, &self.tls, &self.dial).await {
                Ok(wire) => self.answers(&Channel::new(wire)).await,
                Err(_) => false,
            }
        };
        tokio::time::timeout(self.timeout / 2, asked).await.unwrap_or(false)
    }

    /// Whether the server answers on a new connection, with the timeouts of a sign-in.
    pub(super) async fn diagnose(&self) -> Option<Diagnosis> {
        let ldap = match self.open().await {
            Ok(wire) => Channel::new(wire),
            Err(error) => return Diagnosis::of_server(error),
        };
        match tokio::time::timeout(self.timeout, ldap.search(ROOT)).await {
            Ok(Ok(_)) => Some(Diagnosis::REACHABLE),
            Ok(Err(_)) => Diagnosis::of_server(ServerError::Broken(self.to_string())),
            Err(_) => {
                let gone = Diagnosis::of_server(ServerError::Gone(self.to_string()))?;
                Some(Diagnosis { is_stalled: true, ..gone })
            }
        }
    }

    pub(super) async fn bind_on(
        &self,
        ldap: &mut Ldap,
        name: &str,
        password: &str,
    ) -> Result<LdapResult, ServerError> {
        let bind = ldap.with_controls(password_policy::request()).simple_bind(name, password);
        self.password_checked(bind).await
    }

    /// Waits for the result of a `bind` with a user's password.
    pub(super) async fn password_checked<T, E>(
        &self,
        bind: impl Future<Output = Result<T, E>>,
    ) -> Result<T, ServerError> {
        contact::note_password_sent();
        let password_timeout = self.health.password_timeout(self.timeout);
        match self.answered_within(self.timeout, password_timeout, bind).await {
            Ok(answer) => Ok(answer),
            // If the server has lately answered no login, it gets no extra time, and the user is not to blame.
            Err(ServerError::Silent(server)) if password_timeout > self.timeout => {
                Err(ServerError::Unanswered(server))
            }
            Err(error) => {
                // The others have the same route.
                self.idle().clear();
                Err(ServerError::PasswordLost(Box::new(error)))
            }
        }
    }

    /// Puts the connection back after a bind. If `asked_name` is the name of a successful bind,
    /// first asks the server who that is (RFC 4532); not every server can say it.
    async fn told(
        &self,
        ldap: Channel,
        bound: LdapResult,
        asked_name: Option<&str>,
    ) -> Result<(LdapResult, Vec<SmolStr>), ServerError> {
        let mut names = Vec::new();
        if let Some(name) = asked_name
            && bound.rc == 0
        {
            let Response { value, result, .. } = self.answered(ldap.who_am_i()).await?;
            let told = value.filter(|_| result.rc == 0);
            names
                .extend(told.and_then(|told| person::identified(std::str::from_utf8(&told).ok()?)));
            if names.is_empty() {
                names = self.names_of_principal(&ldap, name).await?;
            }
        }
        let mut idle = self.idle();
        // During a peak, each closed connection would soon cost another TLS handshake.
        let surplus = idle.iter().take((idle.len() + 1).saturating_sub(IDLE_MAX));
        let unused = surplus.take_while(|it| it.answered.elapsed() >= SURPLUS_LIFETIME).count();
        idle.drain(..unused);
        idle.push(IdleConnection { ldap, answered: tokio::time::Instant::now() });
        Ok((bound, names))
    }

    /// Searches a domain for the account with the user principal name `name`, with the user's own
    /// permissions, and returns its names. Not every domain controller supports RFC 4532.
    async fn names_of_principal(
        &self,
        ldap: &Channel,
        name: &str,
    ) -> Result<Vec<SmolStr>, ServerError> {
        let root =
            self.answered(ldap.search(Query { attributes: &[person::DOMAIN], ..ROOT })).await?;
        let Some(base) = root.entries.first().and_then(person::domain) else {
            return Ok(Vec::new());
        };
        let (filter, attributes) = (&person::principal_filter(name), &person::NAMES);
        let query = Query { base: &base, scope: Scope::Subtree, filter, attributes };
        let found = self.answered(ldap.search(query)).await?;
        Ok(found.entries.iter().flat_map(|entry| person::names(entry, attributes)).collect())
    }

    /// Returns the first two entries below `base` that match `filter`, with these attributes.
    /// Searches as `account`, if there is one.
    pub(super) async fn find(
        &self,
        base: &str,
        filter: &str,
        account: Option<(&str, &str)>,
        attributes: &[&str],
    ) -> Result<Vec<SearchEntry>, ServerError> {
        self.search(Query { base, scope: Scope::Subtree, filter, attributes }, account).await
    }

    /// Returns the entry with the name `dn`, which may be any text. `None`: this server has none.
    pub(super) async fn read(
        &self,
        dn: &str,
        account: Option<(&str, &str)>,
        attributes: &[&str],
    ) -> Result<Option<SearchEntry>, ServerError> {
        match self.search(Query { base: dn, attributes, ..ROOT }, account).await {
            Err(ServerError::Unable { result, .. }) if result_code::is_bad_name(&result) => {
                Ok(None)
            }
            found => Ok(found?.pop()),
        }
    }

    async fn search(
        &self,
        query: Query<'_>,
        account: Option<(&str, &str)>,
    ) -> Result<Vec<SearchEntry>, ServerError> {
        let shared = self.searcher.get(|| self.channel_as(account)).await?;
        let found = self.find_on(&shared.ldap, query).await;
        match found {
            // The connection is probably dead, and so are all others of that age.
            Err(ServerError::Broken(_) | ServerError::Silent(_)) if shared.is_old => {
                self.searcher.forget(&shared).await;
                self.idle().clear();
                let shared = self.searcher.get(|| self.channel_as(account)).await?;
                self.find_on(&shared.ldap, query).await
            }
            found => found,
        }
    }

    async fn find_on(
        &self,
        ldap: &Channel,
        query: Query<'_>,
    ) -> Result<Vec<SearchEntry>, ServerError> {
        let Response { entries, result, .. } = self.answered(ldap.search(query)).await?;
        match result.rc {
            // Success; more than two entries (4); `base` does not exist (32).
            0 | 4 | 32 => Ok(entries),
            _ => Err(self.unable(result)),
        }
    }

    /// Opens a connection for sign-ins, and binds as `account` if there is one.
    async fn channel_as(&self, account: Option<(&str, &str)>) -> Result<Channel, ServerError> {
        // In a box, so that sign-ins on open connections do not carry the size of a TLS handshake.
        let ldap = Channel::new(Box::pin(self.open()).await?);
        if let Some((name, password)) = account {
            self.note_account_bind(self.answered(ldap.bind(name, password)).await?)?;
        }
        Ok(ldap)
    }

    /// Opens a new connection, and binds as `account` if there is one.
    pub(super) async fn connect_as(
        &self,
        account: Option<(&str, &str)>,
    ) -> Result<Ldap, ServerError> {
        self.bound(self.connect(MESSAGE_BYTES_MAX).await?, account).await
    }

    /// The same, for a connection that accepts the longer messages of lists.
    pub(super) async fn connect_for_lists(
        &self,
        account: Option<(&str, &str)>,
    ) -> Result<Ldap, ServerError> {
        self.bound(self.connect(LIST_MESSAGE_BYTES_MAX).await?, account).await
    }

    async fn bound(
        &self,
        mut ldap: Ldap,
        account: Option<(&str, &str)>,
    ) -> Result<Ldap, ServerError> {
        if let Some((name, password)) = account {
            let bind = ldap.with_controls(password_policy::request()).simple_bind(name, password);
            self.note_account_bind(self.answered(bind).await?)?;
        }
        Ok(ldap)
    }

    fn note_account_bind(&self, result: LdapResult) -> Result<(), ServerError> {
        *self.account_bind.lock().unwrap_or_else(PoisonError::into_inner) =
            Some(AccountBind { at: tokio::time::Instant::now(), result: result.clone() });
        if result.rc == code::SUCCESS { Ok(()) } else { Err(self.rejected_account(result)) }
    }

    /// The latest bind of the service account.
    pub(super) fn account_bind(&self) -> Option<AccountBind> {
        self.account_bind.lock().unwrap_or_else(PoisonError::into_inner).clone()
    }

    fn rejected_account(&self, result: LdapResult) -> ServerError {
        ServerError::Account { server: self.to_string(), result: Box::new(result) }
    }

    /// Binds and searches as a sign-in does, but on a new connection. Like a sign-in, it does not
    /// repeat a wrong password at once.
    pub(super) async fn try_search(
        &self,
        base: &str,
        filter: &str,
        account: Option<(&str, &str)>,
    ) -> Result<(), ServerError> {
        if let Some(bind) = self.account_bind()
            && bind.rejection() == Some(Reason::PasswordWrong)
            && bind.at.elapsed() < REFUSED_REST
        {
            return Err(self.rejected_account(bind.result));
        }
        let ldap = self.channel_as(account).await?;
        let search = ldap.search(Query { base, scope: Scope::Subtree, filter, ..ROOT });
        let Response { result, .. } = self.answered(search).await?;
        match result.rc {
            code::SUCCESS | code::SIZE_LIMIT_EXCEEDED => Ok(()),
            _ => Err(self.unable(result)),
        }
    }

    /// Returns all entries below `base` that match `filter`, with these attributes. It reads them
    /// in pages, because servers send only about a thousand entries at a time.
    pub(super) async fn list(
        &self,
        base: &str,
        filter: &str,
        account: Option<(&str, &str)>,
        attributes: &[&str],
    ) -> Result<Vec<SearchEntry>, ServerError> {
        // A connection of its own, so that logins do not wait for the list.
        let mut ldap = self.connect_as(account).await?;
        let (mut entries, mut cookie) = (Vec::new(), Vec::new());
        for _ in 0..PAGES_MAX {
            ldap.with_controls(PagedResults { size: PAGE_ENTRIES, cookie });
            let page = ldap.search(base, Scope::Subtree, filter, attributes);
            let SearchResult(found, result) = self.answered(page).await?;
            if result.rc != 0 {
                return Err(self.unable(result));
            }
            let found = found.into_iter().filter(|entry| !entry.is_ref());
            entries.extend(found.map(SearchEntry::construct));
            // A server without support for pages has sent everything at once.
            cookie = result.ctrls.iter().find_map(next_page).unwrap_or_default();
            if cookie.is_empty() {
                return Ok(entries);
            }
            if entries.len() > ENTRIES_MAX {
                break;
            }
        }
        Err(ServerError::Endless(self.to_string()))
    }

    /// The error for an answer that does not help.
    pub(super) fn unable(&self, result: LdapResult) -> ServerError {
        ServerError::Unable { server: self.to_string(), result: Box::new(result) }
    }

    async fn connect(&self, message_limit: usize) -> Result<Ldap, ServerError> {
        self.connected(connect_within(&self.address, &self.tls, &self.dial, message_limit)).await
    }

    /// Opens a connection for an application.
    pub(super) async fn open(&self) -> Result<Wire, ServerError> {
        self.connected(open(&self.address, &self.tls, &self.dial)).await
    }

    async fn connected<T>(
        &self,
        connecting: impl Future<Output = Result<T, ConnectError>>,
    ) -> Result<T, ServerError> {
        let connected = tokio::time::timeout(self.timeout, connecting).await;
        connected.map_err(|_| ServerError::Gone(self.to_string()))?.map_err(|source| {
            let (server, source) = (self.to_string(), Box::new(source));
            ServerError::Connect { server, source }
        })
    }

    /// Waits for the result of `asked`, for up to the time-out.
    pub(super) async fn answered<T, E>(
        &self,
        asked: impl Future<Output = Result<T, E>>,
    ) -> Result<T, ServerError> {
        self.answered_within(self.timeout, self.timeout, asked).await
    }

    /// Waits for the result of a request for a list, for longer than a login would.
    pub(super) async fn listed<T>(
        &self,
        asked: impl Future<Output = Result<T, LdapError>>,
    ) -> Result<T, ServerError> {
        let (if_up, if_down) = LIST_TIMEOUTS;
        self.answered_within(if_down * self.timeout, if_up * self.timeout, asked).await
    }

    async fn answered_within<T, E>(
        &self,
        if_down: Duration,
        if_up: Duration,
        asked: impl Future<Output = Result<T, E>>,
    ) -> Result<T, ServerError> {
        let server = || self.to_string();
        match wait(asked, if_down, if_up, || self.is_alive()).await {
            Ok(Ok(answer)) => {
                contact::note_answer();
                self.up_until.store(clock::in_ms(clock::monotonic()) + UP_MS, Ordering::Relaxed);
                Ok(answer)
            }
            Ok(Err(_)) => Err(ServerError::Broken(server())),
            Err(TimeoutCause::Gone) => Err(ServerError::Gone(server())),
            Err(TimeoutCause::Late) => Err(ServerError::Silent(server())),
        }
    }

    fn idle(&self) -> MutexGuard<'_, Vec<IdleConnection>> {
        self.idle.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

/// The cookie for the next page; empty after the last one.
pub(super) fn next_page(control: &Control) -> Option<Vec<u8>> {
    match control {
        Control(Some(ControlType::PagedResults), raw) if raw.val.is_some() => {
            Some(raw.parse::<PagedResults>().cookie)
        }
        _ => None,
    }
}

#[cfg(test)]
mod tests {
    use std::sync::atomic::{AtomicBool, Ordering};

    use watchword_base::connect::over_tcp;
    use watchword_core::directory::Trust;
    use watchword_keys::tls;

    use super::super::fake_server::{FakeRequest as Question, FakeServer, says};
    use super::*;

    const TIMEOUT: Duration = Duration::from_millis(400);

    fn server_at(stand_in: &FakeServer, timeout: Duration) -> Server {
        let trusted = tls::tls_client(&Trust::Fingerprints(Arc::default())).expect("is set up");
        Server::new(stand_in.address.clone(), Arc::new(trusted), over_tcp(), timeout)
    }

    #[tokio::test]
    async fn the_connections_of_a_peak_are_kept_until_it_is_over() {
        let server = server_at(&FakeServer::start(|_, _| says(0)).await, Duration::from_secs(60));
        let bind = || server.bind("jo", "a password", false);
        futures::future::try_join_all((0..IDLE_MAX + 10).map(|_| bind())).await.expect("bound");
        assert!(server.idle().len() > IDLE_MAX);
        server.idle().iter_mut().for_each(|idle| idle.answered -= SURPLUS_LIFETIME);
        bind().await.expect("bound");
        assert_eq!(server.idle().len(), IDLE_MAX);
    }

    #[tokio::test]
    async fn recovery_test_takes_any_answer_and_repeats_no_rejected_service_account() {
        const READER: Option<(&str, &str)> = Some(("reader", "a password"));
        // Success, invalidCredentials, busy and inappropriateAuthentication.
        for (account, code, binds) in
            [(READER, 0, 2), (READER, 49, 1), (READER, 51, 1), (None, 48, 2)]
        {
            let stand_in = FakeServer::start(move |_, _| says(code)).await;
            let server = server_at(&stand_in, Duration::from_secs(60));
            let unanswered: Result<(), _> = Err(ServerError::Unanswered(server.to_string()));
            server.note(clock::monotonic(), &unanswered);
            for _ in 0..2 {
                let burst = (0..10).map(|_| server.test_recovery(account));
                futures::future::try_join_all(burst).await.expect("the server has answered");
            }
            assert_eq!(stand_in.binds().len(), binds, "result code {code}");
        }
    }

    #[tokio::test]
    async fn a_connection_that_a_firewall_has_forgotten_gets_no_password() {
        static FORGOTTEN: AtomicBool = AtomicBool::new(false);
        let stand_in = FakeServer::start(|connection, _| {
            let is_dead = FORGOTTEN.load(Ordering::Relaxed) && connection == 0;
            if is_dead { None } else { says(0) }
        })
        .await;
        let server = server_at(&stand_in, TIMEOUT);
        let bind =
            async |name| server.bind(name, "a password", false).await.map(|(said, _)| said.rc);
        assert_eq!(bind("one").await.ok(), Some(0));
        assert_eq!(bind("two").await.ok(), Some(0));
        FORGOTTEN.store(true, Ordering::Relaxed);
        server.idle().iter_mut().for_each(|idle| idle.answered -= Duration::from_millis(UP_MS));
        assert_eq!(bind("three").await.ok(), Some(0));
        let bound = |connection, name: &str| (connection, Question::Bind(name.to_owned()));
        let asked = stand_in.asked();
        assert!(
            asked.contains(&bound(0, "two")) && asked.contains(&bound(1, "three")),
            "{asked:?}"
        );
        assert_eq!(stand_in.binds().len(), 3, "each password was shown once");
    }
}

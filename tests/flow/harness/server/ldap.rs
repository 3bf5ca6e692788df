//! An LDAP directory with several servers. It knows every name, with the password that [`password`] gives.

use std::cell::{Cell, RefCell};
use std::collections::BTreeMap;
use std::rc::Rc;
use std::time::Duration;

use tokio::io::{AsyncRead, AsyncReadExt, AsyncWrite, AsyncWriteExt};
use tokio::task::spawn_local;
use tokio_rustls::TlsAcceptor;
use turmoil::net::TcpListener;
use watchword_api::{self as api, DirectoryFields, DirectorySpec, LdapEdit};
use watchword_base::ber::{BerReader, element, tag};
use watchword_directory::message;

use crate::harness::outcome::Outcome as _;
use crate::harness::scene::Scene;
use crate::harness::text;

const READER: &str = "cn=reader";
const AND: u8 = 0xa0;
const EQUALITY: u8 = 0xa3;
const SUCCESS: u8 = 0;
const INVALID_CREDENTIALS: u8 = 49;
const BUSY: u8 = 51;
const UNWILLING_TO_PERFORM: u8 = 53;

/// How the servers treat requests.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) enum LdapMood {
    #[default]
    Well,
    /// They answer each request this late.
    Slow(Duration),
    /// They answer searches for users with "busy".
    Busy,
    /// They reject the service account.
    RejectsAccount,
    /// The next user's bind arrives, and then the way between the servers and its node is lost.
    LosesNextBind,
    /// The next user's bind arrives, and its server closes the connection without an answer.
    ClosesAtNextBind,
    /// They close each connection, so no node waits for a timeout.
    Down,
}

/// What happens to the next request on a stale connection. No server gets it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Staleness {
    /// The connection is closed.
    Closes,
    /// A firewall drops it without any error.
    Drops,
}

/// The directory, with what it has received.
#[derive(Clone)]
pub(crate) struct LdapDirectory(Rc<Servers>);

struct Servers {
    hosts: Vec<String>,
    mood: Cell<LdapMood>,
    /// The number of the node, and the password, of each user's bind.
    binds: RefCell<Vec<(usize, String)>>,
    /// The passwords that differ from the usual ones, by username.
    passwords: RefCell<BTreeMap<String, String>>,
    /// Whether only the users in `passwords` exist.
    knows_only_listed: Cell<bool>,
    /// The usernames and passwords that were accepted.
    accepted: RefCell<Vec<(String, String)>>,
    /// The hosts of the nodes.
    nodes: Vec<String>,
    /// The nodes to which a server shows a handshake that they do not trust.
    intercepted: RefCell<Vec<usize>>,
    /// The connections whose last user's bind is among this many first ones are stale.
    stale: Cell<Option<(usize, Staleness)>>,
    /// The number of the server that answers searches, but no binds.
    stuck: Cell<Option<usize>>,
}

/// The password of the user `name`. The account `disabled` is disabled.
pub(crate) fn password(name: &str) -> String {
    format!("password of {name}")
}

impl Scene {
    /// Adds the directory `ad`, with the default time-out and `count` servers.
    pub(crate) async fn ldap_directory(&self, count: usize) -> LdapDirectory {
        let hosts: Vec<_> = (1..=count).map(|number| format!("controller{number}")).collect();
        let ldap = LdapEdit {
            servers: Some(hosts.iter().map(|host| format!("ldaps://{host}")).collect()),
            fingerprints: Some(vec![self.world.setup.fingerprint()]),
            base: text("dc=example"),
            filter: text("(uid={user})"),
            account: text(READER),
            password: text("reads"),
            ..LdapEdit::default()
        };
        let body = DirectorySpec { name: "ad".to_owned(), fields: DirectoryFields::Ldap(ldap) };
        self.perform(api::AddDirectory { body }).await.done();
        let directory = LdapDirectory(Rc::new(Servers {
            hosts: hosts.clone(),
            mood: Cell::default(),
            binds: RefCell::default(),
            passwords: RefCell::default(),
            knows_only_listed: Cell::default(),
            accepted: RefCell::default(),
            nodes: self.world.hosts.iter().map(|host| host.name.clone()).collect(),
            intercepted: RefCell::default(),
            stale: Cell::default(),
            stuck: Cell::default(),
        }));
        let trusted = TlsAcceptor::from(self.world.setup.tls_config().expect("a certificate"));
        for (server, host) in hosts.into_iter().enumerate() {
            let directory = directory.clone();
            let trusted = trusted.clone();
            let run = move || directory.clone().listen(server, trusted.clone());
            self.drive(move |sim| sim.host(host, run)).await;
        }
        directory
    }
}

impl LdapDirectory {
    pub(crate) fn set_mood(&self, mood: LdapMood) {
        self.0.mood.set(mood);
    }

    pub(crate) fn set_password(&self, name: &str, password: &str) {
        self.0.passwords.borrow_mut().insert(name.to_owned(), password.to_owned());
    }

    /// From now on, searches find only the users of [`set_password`](Self::set_password).
    pub(crate) fn know_only_listed(&self) {
        self.0.knows_only_listed.set(true);
    }

    /// The usernames and passwords that were accepted since the last call.
    pub(crate) fn take_accepted(&self) -> Vec<(String, String)> {
        self.0.accepted.take()
    }

    /// Lets no packet pass between the servers and this node, without any error.
    pub(crate) fn drop_packets(&self, node: usize) {
        self.0.hosts.iter().for_each(|host| turmoil::hold(host.as_str(), &*self.0.nodes[node]));
    }

    /// Ends that. The packets of the meantime arrive, as TCP repeats them.
    pub(crate) fn pass_packets(&self, node: usize) {
        self.0.hosts.iter().for_each(|host| turmoil::release(host.as_str(), &*self.0.nodes[node]));
    }

    /// Shows another certificate on the new connections of this node.
    pub(crate) fn intercept(&self, node: usize) {
        self.0.intercepted.borrow_mut().push(node);
    }

    /// Makes the open connections stale on which a user has bound. Those for searches keep working.
    pub(crate) fn make_stale(&self, staleness: Staleness) {
        self.0.stale.set(Some((self.0.binds.borrow().len(), staleness)));
    }

    /// From now on, only this server leaves binds unanswered.
    pub(crate) fn set_stuck(&self, server: Option<usize>) {
        self.0.stuck.set(server);
    }

    /// The numbers of the nodes that have sent this password, once for each time.
    pub(crate) fn senders_of(&self, password: &str) -> Vec<usize> {
        let binds = self.0.binds.borrow();
        binds.iter().filter(|(_, sent)| sent == password).map(|(node, _)| *node).collect()
    }

    async fn listen(self, server: usize, trusted: TlsAcceptor) -> turmoil::Result {
        let listener = TcpListener::bind(("0.0.0.0", 636)).await?;
        loop {
            let (stream, from) = listener.accept().await?;
            if self.0.mood.get() == LdapMood::Down {
                continue;
            }
            let mut nodes = self.0.nodes.iter();
            let node = nodes.position(|host| turmoil::lookup(host.as_str()) == from.ip());
            let node = node.expect("only nodes connect");
            let is_intercepted = self.0.intercepted.borrow().contains(&node);
            let acceptor = if is_intercepted { untrusted()? } else { trusted.clone() };
            let directory = self.clone();
            spawn_local(async move {
                if let Ok(stream) = acceptor.accept(stream).await {
                    // A node may close its connection at any time.
                    drop(directory.serve(stream, server, node).await);
                }
            });
        }
    }

    async fn serve(
        &self,
        mut stream: impl AsyncRead + AsyncWrite + Unpin,
        server: usize,
        node: usize,
    ) -> anyhow::Result<()> {
        let mut bytes = Vec::new();
        let mut last_bind = None;
        while stream.read_buf(&mut bytes).await? > 0 && self.0.mood.get() != LdapMood::Down {
            while let Some(length) = message::length(&bytes)? {
                let request: Vec<u8> = bytes.drain(..length).collect();
                match self.staleness(last_bind) {
                    Some(Staleness::Closes) => return Ok(()),
                    Some(Staleness::Drops) => continue,
                    None => {}
                }
                let binds = self.0.binds.borrow().len();
                let response = self.respond(&request, node).expect("a bind or a search");
                let is_bind = self.0.binds.borrow().len() > binds;
                if is_bind {
                    last_bind = Some(binds);
                }
                if self.0.stuck.get() == Some(server)
                    && operation(&request) == Some(tag::BIND_REQUEST)
                {
                    continue;
                }
                if is_bind && self.0.mood.get() == LdapMood::ClosesAtNextBind {
                    self.set_mood(LdapMood::Well);
                    return Ok(());
                }
                if let LdapMood::Slow(delay) = self.0.mood.get() {
                    tokio::time::sleep(delay).await;
                }
                stream.write_all(&response).await?;
                stream.flush().await?;
            }
        }
        Ok(())
    }

    fn staleness(&self, last_bind: Option<usize>) -> Option<Staleness> {
        let (binds, staleness) = self.0.stale.get()?;
        (last_bind? < binds).then_some(staleness)
    }

    fn respond(&self, request: &[u8], node: usize) -> Option<Vec<u8>> {
        let mut body = BerReader(request).inside(tag::SEQUENCE)?;
        let id = element(tag::INTEGER, body.take(tag::INTEGER)?);
        let wrap = |operation, content: &[u8]| {
            element(tag::SEQUENCE, &[id.clone(), element(operation, content)].concat())
        };
        if body.peek()? == tag::BIND_REQUEST {
            let mut bind = body.inside(tag::BIND_REQUEST)?;
            bind.take(tag::INTEGER)?;
            let name = bind.text(tag::OCTET_STRING)?;
            return Some(wrap(tag::BIND_RESPONSE, &self.bind(name, bind.text(tag::SIMPLE)?, node)));
        }
        let mut search = body.inside(tag::SEARCH_REQUEST)?;
        // The base, the scope and four limits come before the filter.
        for _ in 0..6 {
            search.any()?;
        }
        let done = |code| wrap(tag::SEARCH_DONE, &result(code, ""));
        // A synced user is found by the entry's ID, which must have a password of its own.
        let is_by_id = search.peek()? == AND;
        if is_by_id {
            search = search.inside(AND)?;
        }
        let Some(mut filter) = search.inside(EQUALITY) else { return Some(done(SUCCESS)) };
        if self.0.mood.get() == LdapMood::Busy {
            return Some(done(BUSY));
        }
        filter.any()?;
        let name = filter.text(tag::OCTET_STRING)?;
        let must_be_listed = is_by_id || self.0.knows_only_listed.get();
        if must_be_listed && !self.0.passwords.borrow().contains_key(name) {
            return Some(done(SUCCESS));
        }
        let dn = format!("uid={name},dc=example");
        let entry = [element(tag::OCTET_STRING, dn.as_bytes()), element(tag::SEQUENCE, b"")];
        Some([wrap(tag::SEARCH_ENTRY, &entry.concat()), done(SUCCESS)].concat())
    }

    fn bind(&self, dn: &str, sent: &str, node: usize) -> Vec<u8> {
        let mood = self.0.mood.get();
        if dn == READER {
            let is_rejected = mood == LdapMood::RejectsAccount;
            return result(if is_rejected { INVALID_CREDENTIALS } else { SUCCESS }, "");
        }
        self.0.binds.borrow_mut().push((node, sent.to_owned()));
        if mood == LdapMood::LosesNextBind {
            self.set_mood(LdapMood::Well);
            self.drop_packets(node);
        }
        match dn.trim_start_matches("uid=").trim_end_matches(",dc=example") {
            "disabled" => result(UNWILLING_TO_PERFORM, "Account inactivated"),
            name if sent == self.password_of(name) => {
                self.0.accepted.borrow_mut().push((name.to_owned(), sent.to_owned()));
                result(SUCCESS, "")
            }
            _ => result(INVALID_CREDENTIALS, ""),
        }
    }

    fn password_of(&self, name: &str) -> String {
        self.0.passwords.borrow().get(name).cloned().unwrap_or_else(|| password(name))
    }
}

fn operation(request: &[u8]) -> Option<u8> {
    let mut body = BerReader(request).inside(tag::SEQUENCE)?;
    body.take(tag::INTEGER)?;
    body.peek()
}

fn result(code: u8, text: &str) -> Vec<u8> {
    let matched = element(tag::OCTET_STRING, b"");
    [element(tag::ENUMERATED, &[code]), matched, element(tag::OCTET_STRING, text.as_bytes())]
        .concat()
}

/// TLS with a certificate that no node knows.
fn untrusted() -> anyhow::Result<TlsAcceptor> {
    let made = rcgen::generate_simple_self_signed(["controller1".to_owned()])?;
    let key = rustls::pki_types::PrivateKeyDer::Pkcs8(made.signing_key.serialize_der().into());
    let provider = rustls::crypto::aws_lc_rs::default_provider();
    let config = rustls::ServerConfig::builder_with_provider(provider.into())
        .with_safe_default_protocol_versions()?
        .with_no_client_auth()
        .with_single_cert(vec![made.cert.der().clone()], key)?;
    Ok(TlsAcceptor::from(std::sync::Arc::new(config)))
}

//! Finds the client that an address or a certificate belongs to.
//!
//! The table is made from the replicated clients, and follows their changes. It contains the
//! shared secrets in the clear, but only in the memory of this process.

use std::collections::hash_map::Entry;
use std::collections::{BTreeMap, BTreeSet, HashMap};
use std::net::IpAddr;
use std::sync::{Arc, PoisonError, RwLock, RwLockReadGuard};
use std::time::Duration;

use data_encoding::HEXLOWER;
use ipnet::IpNet;
use rustls::pki_types::CertificateDer;
use watchword_core::State;
use watchword_core::client::reply_rule::ReplyPolicy;
use watchword_core::client::{
    Client, ClientCertificate, ClientKind, ClientList, ClientPolicy, RadiusClient, RadsecClient,
    Requirement,
};
use watchword_core::fingerprint::SecretFingerprint;
use watchword_core::id::ClientId;
use watchword_core::sealed::Sealed;
use watchword_core::time::Timestamp;

use watchword_base::clock;
use watchword_base::error_chain::chain;
use watchword_keys::certificate::{ClientVerifier, fingerprint};
use watchword_keys::{Keyring, Owner};
use watchword_radius::secret::Secret;

/// A client, ready for use.
pub struct KnownClient {
    /// Its id.
    pub id: ClientId,
    /// Its name, for logs.
    pub name: Arc<str>,
    /// The client's revision from which this was made.
    pub revision: u64,
    /// How its users are authenticated.
    pub policy: ClientPolicy,
    /// What its accepts carry.
    pub reply_policy: ReplyPolicy,
    /// The shared secret.
    pub secret: Arc<Secret>,
    /// The secret before, and the time until which it counts.
    pub previous_secret: Option<(Arc<Secret>, Timestamp)>,
    /// What the state calls `secret`.
    pub fingerprint: Option<SecretFingerprint>,
    /// What it calls `previous_secret`.
    pub previous_fingerprint: Option<SecretFingerprint>,
    /// How long it waits for an answer.
    pub timeout: Duration,
    /// How many requests it may send in a second.
    pub rate: Option<u32>,
    /// What its requests must show; `None` where TLS protects them.
    pub requirements: Option<SignatureRequirements>,
    /// Whether other clients may send from its addresses.
    pub shares_addresses: bool,
    /// Its requests carry one of these as NAS-Identifier. Empty: any, or none.
    pub nas_identifiers: Arc<[Arc<str>]>,
}

/// What requests must show if an attacker on the path could change them (CVE-2024-3596).
#[derive(Clone, Copy, Debug)]
pub struct SignatureRequirements {
    /// Whether they must have a Message-Authenticator.
    pub message_authenticator: Requirement,
    /// Whether requests with Proxy-State must have one.
    pub limit_proxy_state: Requirement,
}

impl KnownClient {
    /// A client whose connection TLS protects.
    fn new(id: ClientId, client: &Client, secret: Arc<Secret>) -> Self {
        Self {
            id,
            name: client.name.clone(),
            revision: client.revision,
            policy: client.policy.clone(),
            reply_policy: client.kind.reply().cloned().unwrap_or_default(),
            secret,
            previous_secret: None,
            fingerprint: None,
            previous_fingerprint: None,
            timeout: Duration::from_millis(client.pace.timeout_ms),
            rate: client.pace.rate_per_second,
            requirements: None,
            shares_addresses: false,
            nas_identifiers: [].into(),
        }
    }

    fn by_secret(id: ClientId, client: &Client, radius: &RadiusClient, secrets: Secrets) -> Self {
        let previous = radius.previous_secret.as_ref();
        Self {
            previous_secret: secrets.previous,
            fingerprint: radius.secret.fingerprint(),
            previous_fingerprint: previous.and_then(|it| it.secret.fingerprint()),
            requirements: Some(SignatureRequirements {
                message_authenticator: radius.require_message_authenticator,
                limit_proxy_state: radius.limit_proxy_state,
            }),
            shares_addresses: radius.shares_addresses(),
            nas_identifiers: radius.nas_identifiers.clone(),
            ..Self::new(id, client, secrets.current)
        }
    }

    /// The secrets that count at `now`, the newest first.
    pub fn secrets(&self, now: Timestamp) -> impl Iterator<Item = &Arc<Secret>> {
        let previous = self.previous_secret.as_ref().filter(|(_, until)| *until > now);
        std::iter::once(&self.secret).chain(previous.map(|(secret, _)| secret))
    }
}

/// The shared secrets of a client.
struct Secrets {
    current: Arc<Secret>,
    previous: Option<(Arc<Secret>, Timestamp)>,
}

impl Secrets {
    /// `None` if one of them cannot be opened.
    fn open(keys: &Keyring, id: ClientId, radius: &RadiusClient) -> Option<Self> {
        let open = |sealed: &Sealed| {
            let clear = keys.open(Owner::ClientSecret(id), sealed).ok()?;
            Some(Arc::new(Secret::new(&clear).ok()?))
        };
        let previous = match &radius.previous_secret {
            Some(previous) => Some((open(&previous.secret)?, previous.until)),
            None => None,
        };
        Some(Self { current: open(&radius.secret)?, previous })
    }
}

/// A client that may have sent a datagram, by its address.
pub struct Candidate {
    /// The client.
    pub client: Arc<KnownClient>,
    /// The prefix length of its smallest range that contains the address.
    pub prefix_len: u8,
}

/// Why a certificate does not say which client has shown it.
#[derive(Debug, thiserror::Error)]
pub enum UnknownClientError {
    /// No client has it.
    #[error(
        "no application matches the certificate with SHA-256 fingerprint {0} or any of its \
         subject alternative names"
    )]
    NoMatch(String),
    /// It contains a client's name. But the client's authority has not issued it, it has expired,
    /// or it is not for clients.
    #[error(
        "the certificate with SHA-256 fingerprint {0} matches an application by name, but is not \
         valid"
    )]
    Refused(String, #[source] rustls::Error),
    /// It contains the names of several clients.
    #[error("the certificate matches both application {0:?} and application {1:?}")]
    Several(Arc<str>, Arc<str>),
}

/// All clients, by address and by certificate, as of the state from which the table was last updated.
pub struct ClientTable {
    keys: Arc<Keyring>,
    current: RwLock<ClientIndex>,
}

#[derive(Default)]
struct ClientIndex {
    /// `None` before the first update, because zero is a real revision.
    revision: Option<u64>,
    /// The clients that the table was made from.
    source: ClientList,
    /// The clients whose secrets could not be opened. The state of a new node may be old, and its secrets may
    /// be sealed under a data key that was replaced since. So they are tried again when the data keys change.
    unopened: BTreeSet<ClientId>,
    keys_revision: u64,
    clients: HashMap<IpNet, Vec<Arc<KnownClient>>>,
    by_fingerprint: HashMap<[u8; 32], Arc<KnownClient>>,
    by_names: BTreeMap<ClientId, (ClientVerifier, Arc<KnownClient>)>,
    by_id: HashMap<ClientId, Arc<KnownClient>>,
    /// The prefix lengths of all ranges that it has had, longest first.
    ipv4_lengths: Vec<u8>,
    ipv6_lengths: Vec<u8>,
}

impl ClientTable {
    /// An empty table.
    pub fn new(keys: Arc<Keyring>) -> Self {
        Self { keys, current: RwLock::default() }
    }

    /// The clients that may send from `address`. If several ranges contain it, the smallest one
    /// hides the others, unless all its clients share their addresses.
    pub fn find(&self, address: IpAddr) -> Vec<Candidate> {
        self.read().find(address.to_canonical())
    }

    /// The client with this id.
    pub fn get(&self, id: ClientId) -> Option<Arc<KnownClient>> {
        self.read().by_id.get(&id).cloned()
    }

    /// All clients, in no order.
    pub(crate) fn all(&self) -> Vec<Arc<KnownClient>> {
        self.read().by_id.values().cloned().collect()
    }

    /// The client that the first certificate of `shown` belongs to. The others are the chain to its
    /// authority.
    ///
    /// # Errors
    /// When it belongs to no client, or could belong to several.
    pub fn find_by_certificate(
        &self,
        shown: &[CertificateDer<'_>],
    ) -> Result<Arc<KnownClient>, UnknownClientError> {
        let current = self.read();
        let own = shown.first().map(fingerprint);
        if let Some(client) = own.and_then(|own| current.by_fingerprint.get(&own)) {
            return Ok(client.clone());
        }
        let now = clock::now();
        let mut found: Option<&Arc<KnownClient>> = None;
        let mut refused = None;
        for (verifier, client) in current.by_names.values() {
            match (verifier.is(shown, now), found) {
                (Ok(false), _) => {}
                (Err(error), _) => refused = Some(error),
                (Ok(true), None) => found = Some(client),
                (Ok(true), Some(one)) => {
                    return Err(UnknownClientError::Several(one.name.clone(), client.name.clone()));
                }
            }
        }
        let digest = || own.map_or_else(String::new, |own| HEXLOWER.encode(&own));
        match (found, refused) {
            (Some(client), _) => Ok(client.clone()),
            (None, Some(error)) => Err(UnknownClientError::Refused(digest(), error)),
            (None, None) => Err(UnknownClientError::NoMatch(digest())),
        }
    }

    /// The revision of the clients in the table. It changes when a client changes.
    pub fn revision(&self) -> Option<u64> {
        self.read().revision
    }

    /// Whether the table is known to have the same clients as `state`. This never waits for an update,
    /// because its caller holds the state's lock.
    pub fn is_of(&self, state: &State) -> bool {
        self.current.try_read().is_ok_and(|current| current.is_of(state))
    }

    /// Takes over the changes of `state`. This opens only the secrets of the clients that have changed.
    pub fn update(&self, state: &State) {
        let mut current = self.current.write().unwrap_or_else(PoisonError::into_inner);
        // Another thread may have done it, perhaps from a newer state.
        if !current.is_of(state) && current.revision <= Some(state.clients_revision()) {
            current.update(state, &self.keys);
        }
    }

    fn read(&self) -> RwLockReadGuard<'_, ClientIndex> {
        self.current.read().unwrap_or_else(PoisonError::into_inner)
    }
}

impl ClientIndex {
    fn update(&mut self, state: &State, keys: &Keyring) {
        let now = state.client_list();
        let before = std::mem::replace(&mut self.source, now.clone());
        let mut changed = std::mem::take(&mut self.unopened);
        changed.extend(now.changed_since(&before));
        // All are removed first, because a fingerprint may have moved from one to another.
        for &id in &changed {
            if let Some(client) = before.get(id) {
                self.remove(id, client);
            }
        }
        for id in changed {
            let Some(client) = now.get(id) else { continue };
            self.add(id, client, keys);
        }
        self.revision = Some(state.clients_revision());
        self.keys_revision = state.data_keys().revision;
    }

    fn add(&mut self, id: ClientId, client: &Client, keys: &Keyring) {
        match &client.kind {
            ClientKind::Radius(radius) => {
                let Some(secrets) = Secrets::open(keys, id, radius) else {
                    tracing::error!(client = %client.name, "cannot decrypt the client's shared secret");
                    self.unopened.insert(id);
                    return;
                };
                let known = Arc::new(KnownClient::by_secret(id, client, radius, secrets));
                radius.addresses.iter().for_each(|range| self.insert(*range, known.clone()));
                self.by_id.insert(id, known);
            }
            ClientKind::Radsec(RadsecClient { certificate, .. }) => {
                let secret = Arc::new(Secret::of_radsec());
                let known = Arc::new(KnownClient::new(id, client, secret));
                if let ClientCertificate::Fingerprints(digests) = certificate {
                    self.by_fingerprint
                        .extend(digests.iter().map(|digest| (*digest, known.clone())));
                } else {
                    match ClientVerifier::new(certificate) {
                        Ok(verifier) => drop(self.by_names.insert(id, (verifier, known.clone()))),
                        Err(error) => {
                            let error = chain(&error);
                            tracing::error!(client = %client.name, error, "cannot use the client's certificate");
                            return;
                        }
                    }
                }
                self.by_id.insert(id, known);
            }
            ClientKind::Sdk
            | ClientKind::Ldap(_)
            | ClientKind::PrivacyIdea(_)
            | ClientKind::Adfs(_)
            | ClientKind::Web(_) => {}
        }
    }

    /// Removes what [`Self::add`] has made of `client`, and returns it.
    fn remove(&mut self, id: ClientId, client: &Client) {
        for range in client.radius().into_iter().flat_map(|radius| radius.addresses.iter()) {
            if let Entry::Occupied(mut senders) = self.clients.entry(range.trunc()) {
                senders.get_mut().retain(|sender| sender.id != id);
                if senders.get().is_empty() {
                    senders.remove();
                }
            }
        }
        if let ClientKind::Radsec(radsec) = &client.kind
            && let ClientCertificate::Fingerprints(digests) = &radsec.certificate
        {
            digests.iter().for_each(|digest| drop(self.by_fingerprint.remove(digest)));
        }
        self.by_names.remove(&id);
        self.by_id.remove(&id);
    }

    fn is_of(&self, state: &State) -> bool {
        let is_whole = self.unopened.is_empty() || self.keys_revision == state.data_keys().revision;
        is_whole && self.revision == Some(state.clients_revision())
    }

    fn insert(&mut self, range: IpNet, client: Arc<KnownClient>) {
        let lengths = match range {
            IpNet::V4(_) => &mut self.ipv4_lengths,
            IpNet::V6(_) => &mut self.ipv6_lengths,
        };
        if !lengths.contains(&range.prefix_len()) {
            lengths.push(range.prefix_len());
            lengths.sort_unstable_by(|one, other| other.cmp(one));
        }
        // By id, so that all nodes try them in the same order, whichever has changed last.
        let senders = self.clients.entry(range.trunc()).or_default();
        senders.insert(senders.partition_point(|sender| sender.id < client.id), client);
    }

    fn find(&self, address: IpAddr) -> Vec<Candidate> {
        let lengths = match address {
            IpAddr::V4(_) => &self.ipv4_lengths,
            IpAddr::V6(_) => &self.ipv6_lengths,
        };
        let mut found = Vec::<Candidate>::new();
        for &prefix_len in lengths {
            let range = IpNet::new(address, prefix_len).ok();
            let Some(clients) = range.and_then(|range| self.clients.get(&range.trunc())) else {
                continue;
            };
            for client in clients {
                // A client may list an address twice.
                if !found.iter().any(|known| Arc::ptr_eq(&known.client, client)) {
                    found.push(Candidate { client: client.clone(), prefix_len });
                }
            }
            if clients.iter().any(|client| !client.shares_addresses) {
                break;
            }
        }
        found
    }
}

#[cfg(test)]
mod tests {
    use watchword_core::client::{FirstFactor, Pace};
    use watchword_core::command::{
        AddClient, ClientFields, PutClient, RadiusFields, RemoveClient, Reseal, ResealedSecret,
    };
    use watchword_core::data_key::Secret as SecretOf;
    use watchword_core::{Applied, Entry};

    use super::*;
    use watchword_keys::config::KeySource;

    fn client(name: &str, ranges: &[&str]) -> (Vec<IpNet>, Arc<KnownClient>) {
        let addresses: Vec<IpNet> =
            ranges.iter().map(|range| range.parse().expect("range")).collect();
        let known = KnownClient {
            reply_policy: ReplyPolicy::default(),
            id: ClientId([0; 16]),
            name: name.into(),
            revision: 1,
            policy: ClientPolicy::new(FirstFactor::None),
            secret: Arc::new(Secret::new(b"secret").expect("not empty")),
            previous_secret: None,
            fingerprint: None,
            previous_fingerprint: None,
            rate: None,
            timeout: Duration::from_secs(1),
            requirements: None,
            shares_addresses: false,
            nas_identifiers: [].into(),
        };
        (addresses, Arc::new(known))
    }

    #[test]
    fn a_secret_that_does_not_open_yet_is_tried_again_when_it_is_sealed_anew() {
        let new_keyring = || {
            // Nothing is written to it later.
            let dir = tempfile::tempdir().expect("temporary directory");
            let source = KeySource::File(dir.path().join("key"));
            Keyring::create(dir.path(), &source).expect("creates")
        };
        let (keys, earlier, id) = (Arc::new(new_keyring()), new_keyring(), ClientId([1; 16]));
        let seal = |keys: &Keyring| keys.seal(Owner::ClientSecret(id), b"secret").expect("seals");
        let (old, new) = (seal(&earlier), seal(&keys));
        let addresses = ["10.0.0.0/8".parse().expect("range")].into();
        let fields = RadiusFields::new(addresses, old.clone());
        let put = PutClient {
            id,
            name: "vpn".into(),
            policy: client("vpn", &[]).1.policy.clone(),
            pace: Pace::default(),
            fields: ClientFields::Radius(fields),
        };
        let secret = SecretOf::ClientSecret(id);
        let commands = [
            AddClient(put).into(),
            Reseal { items: vec![ResealedSecret { secret, old, new }] }.into(),
        ];
        let (mut state, table) = (State::default(), ClientTable::new(keys));
        let mut found = Vec::new();
        for (index, command) in (1..).zip(commands) {
            let applied = state.apply(index, &Entry { time: Timestamp(1), command });
            assert_eq!(applied, Applied::Done);
            assert!(!table.is_of(&state));
            table.update(&state);
            found.push(table.find("10.1.2.3".parse().expect("address")).len());
        }
        assert_eq!(found, [0, 1]);
    }

    #[test]
    fn change_of_one_client_leaves_the_others_as_they_are() {
        let dir = tempfile::tempdir().expect("temporary directory");
        let source = KeySource::File(dir.path().join("key"));
        let keys = Arc::new(Keyring::create(dir.path(), &source).expect("creates"));
        let add = |number: u8, range: &str| {
            let id = ClientId([number; 16]);
            let secret = keys.seal(Owner::ClientSecret(id), b"secret").expect("seals");
            let addresses = [range.parse().expect("range")].into();
            AddClient(PutClient {
                id,
                name: format!("gateway-{number}").into(),
                policy: ClientPolicy::new(FirstFactor::None),
                pace: Pace::default(),
                fields: ClientFields::Radius(RadiusFields::new(addresses, secret)),
            })
        };
        let commands = [
            add(1, "10.0.0.0/8").into(),
            add(2, "10.1.2.3/32").into(),
            RemoveClient { client: ClientId([2; 16]) }.into(),
        ];
        let mut state = State::default();
        let table = ClientTable::new(keys.clone());
        let mut found = Vec::new();
        for (index, command) in (1..).zip(commands) {
            assert_eq!(state.apply(index, &Entry { time: Timestamp(1), command }), Applied::Done);
            table.update(&state);
            found.extend(
                table.find("10.1.2.3".parse().expect("address")).into_iter().map(|it| it.client),
            );
        }
        let names: Vec<_> = found.iter().map(|client| &*client.name).collect();
        assert_eq!(names, ["gateway-1", "gateway-2", "gateway-1"]);
        assert!(Arc::ptr_eq(&found[0], &found[2]), "its secret was opened once");
        assert!(table.get(ClientId([2; 16])).is_none());
    }

    #[test]
    fn the_most_specific_range_wins() {
        let mut table = ClientIndex::default();
        for (name, ranges) in [
            ("all", &["0.0.0.0/0"][..]),
            ("ten", &["10.0.0.0/8", "2001:db8::/32"]),
            ("site", &["10.1.0.0/16"]),
            ("host", &["10.1.2.3/32", "10.1.2.3/32", "2001:db8::1/128"]),
        ] {
            let (ranges, known) = client(name, ranges);
            ranges.into_iter().for_each(|range| table.insert(range, known.clone()));
        }
        for (address, expected) in [
            ("10.1.2.3", Some("host")),
            ("10.1.2.4", Some("site")),
            ("10.2.0.1", Some("ten")),
            ("192.0.2.1", Some("all")),
            ("2001:db8::1", Some("host")),
            ("2001:db8::2", Some("ten")),
            ("2001:db9::1", None),
        ] {
            let found = table.find(address.parse().expect("address"));
            let names: Vec<_> = found.iter().map(|found| &*found.client.name).collect();
            assert_eq!(names, expected.as_slice(), "{address}");
        }
    }
}

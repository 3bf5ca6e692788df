//! Builders shared by the tests of the replicated state.

use std::sync::Arc;

use watchword_core::access::actor::Actor;
use watchword_core::access::permission::Permission;
use watchword_core::client::{
    ClientCertificate, ClientPolicy, FirstFactor, Pace, RadsecClient, Requirement,
};
use watchword_core::command::{
    AddKey, AddUser, AdmitNode, AdvanceMeasuredTime, Change, ChangeOrigin, Checkpoint,
    ClientFields, CreateToken, Decision, EnableFeature, Finding, FirstProof, Found, LoginClaim,
    NewDevice, NewPassword, NewPin, Proof, PutClient, PutDictionary, PutDirectory, PutProvider,
    RadiusFields, ResealedSecret, UnblockUser, UseKey,
};
use watchword_core::data_key::Secret;
use watchword_core::directory::{
    Bind, DirectoryKind, Ldap, LdapServer, Probe, RadiusServer, RadiusTarget, RadiusTransport,
    Search, Security, Trust, Winbind,
};
use watchword_core::factor::Algorithm;
use watchword_core::format::FEATURE_LEVEL;
use watchword_core::gap::{Gap, GapCause};
use watchword_core::id::{
    AccessId, ChallengeId, ClientId, ClusterId, DeviceId, DirectoryId, ProviderId, RequestId,
    TokenId, UserId,
};
use watchword_core::login::attempt::{Asker, Verdict};
use watchword_core::login::challenge::ChallengeRef;
use watchword_core::login::challenge::held_reply::HeldReply;
use watchword_core::node::Authority;
use watchword_core::provider::{Gateway, ProviderFields};
use watchword_core::restore::Restoration;
use watchword_core::sealed::{KeyId, Sealed};
use watchword_core::time::{DAY_MS, Timestamp};
use watchword_core::user::Profile;
use watchword_core::user::device::{Contact, Kind, Phone, Question};
use watchword_core::user::name::UserName;
use watchword_core::{Applied, Command, Entry, State};

pub(crate) const START: u64 = 1_800_000_000_000;

pub(crate) fn user_id(n: u8) -> UserId {
    UserId([n; 16])
}

pub(crate) fn device_id(n: u8) -> DeviceId {
    DeviceId([n; 16])
}

pub(crate) fn client_id(n: u8) -> ClientId {
    ClientId([n; 16])
}

pub(crate) fn directory_id(n: u8) -> DirectoryId {
    DirectoryId([n; 16])
}

/// The `command` in the envelope of `actor`, by the request with this number.
pub(crate) fn change_by(actor: Actor, request: u64, command: Command) -> Command {
    let change = Change {
        request: request_id(request),
        since: 0,
        actor,
        from: "".into(),
        command: Box::new(command),
        origin: ChangeOrigin::Manual,
        file: None,
        job: None,
        ticket: None,
    };
    change.into()
}

pub(crate) fn request_id(n: u64) -> RequestId {
    let mut id = [0; 16];
    id[..8].copy_from_slice(&n.to_be_bytes());
    RequestId(id)
}

pub(crate) fn challenge(n: u8, expires: u64) -> ChallengeRef {
    ChallengeRef { id: ChallengeId([n; 16]), expires: Timestamp(expires) }
}

pub(crate) fn totp_device(n: u8) -> NewDevice {
    let kind = Kind::totp(Sealed::new(&[n; 49]), Algorithm::Sha1, 6, 30);
    NewDevice { id: device_id(n), serial: "".into(), label: "token".into(), kind }
}

pub(crate) fn hotp_device(n: u8) -> NewDevice {
    let kind = Kind::hotp(Sealed::new(&[n; 49]), Algorithm::Sha1, 6, 0);
    NewDevice { kind, ..totp_device(n) }
}

pub(crate) fn unblock(user: u8) -> Command {
    UnblockUser { user: user_id(user), reason: "found".into(), by: "test".into() }.into()
}

/// A token with a serial number.
pub(crate) fn numbered(n: u8, serial: &str) -> NewDevice {
    NewDevice { serial: serial.into(), ..hotp_device(n) }
}

pub(crate) fn phone_device(n: u8, contact: Contact) -> NewDevice {
    let (number, extension) = ("+493012345678".into(), "".into());
    let kind = Kind::Phone(Phone { number, extension, contact });
    NewDevice { kind, label: "phone".into(), ..totp_device(n) }
}

/// A sheet with codes 1 and 2.
pub(crate) fn codes_device(n: u8) -> NewDevice {
    NewDevice { kind: Kind::Codes([[1; 32], [2; 32]].into()), ..totp_device(n) }
}

pub(crate) fn questions_device(n: u8) -> NewDevice {
    let question = |text: &str| Question { text: text.into(), answer: Sealed::new(b"sealed") };
    let questions = [question("Your first pet?"), question("Your first street?")];
    NewDevice { kind: Kind::Questions(questions.into()), ..totp_device(n) }
}

pub(crate) fn put_provider(n: u8, name: &str, gateway: Gateway) -> PutProvider {
    let fields = ProviderFields {
        name: name.into(),
        sender: "Example".into(),
        account: Some(("mfa".into(), Sealed::new(b"sealed"))),
        timeout_ms: 5_000,
        through: [].into(),
        gateway,
        mail: Default::default(),
        gets_updates: false,
        limits: Default::default(),
    };
    PutProvider { id: ProviderId([n; 16]), fields }
}

pub(crate) fn smpp() -> Gateway {
    Gateway::Smpp { host: "smsc.example.org".into(), port: 2775, trust: Some(Trust::System) }
}

pub(crate) fn push() -> Gateway {
    let services = ["https://fcm.googleapis.com", "https://*.push.services.mozilla.com"];
    Gateway::WebPush { services: services.map(Into::into).into(), trust: Trust::System }
}

pub(crate) fn apns() -> Gateway {
    let [url, topic, key_id] =
        ["https://api.push.apple.com", "org.example.mfa", "F6G7H8J9K0"].map(Into::into);
    Gateway::Apns { url, topic, key_id, trust: Trust::System }
}

pub(crate) fn fcm() -> Gateway {
    let [url, tokens] = ["https://fcm.googleapis.com/v1", "https://oauth2.googleapis.com/token"];
    Gateway::Fcm { url: url.into(), tokens: tokens.into(), trust: Trust::System }
}

pub(crate) fn voice() -> Gateway {
    Gateway::Voice { url: "https://voice.example.org/Calls.json".into(), trust: Trust::System }
}

pub(crate) fn smtp(trust: Trust) -> Gateway {
    Gateway::Smtp {
        host: "mail.example.org".into(),
        port: 587,
        security: Security::StartTls,
        trust,
    }
}

/// A PIN that its user has chosen.
pub(crate) fn new_pin() -> NewPin {
    NewPin { hash: Sealed::new(b"sealed"), digits: 4, is_temporary: false }
}

pub(crate) fn new_user(n: u8, name: &str, devices: Vec<NewDevice>) -> Command {
    AddUser {
        aliases: Vec::new(),
        id: user_id(n),
        name: UserName::canonical(name).expect("a name"),
        profile: Profile::default(),
        password: Some(NewPassword {
            is_temporary: false,
            hash: Sealed::new(b"sealed hash"),
            nt_hash: Some(Sealed::new(b"sealed nt hash")),
        }),
        enabled: true,
        devices,
    }
    .into()
}

pub(crate) fn put_client(n: u8, name: &str, address: &str, policy: ClientPolicy) -> PutClient {
    PutClient {
        id: client_id(n),
        name: name.into(),
        policy,
        pace: Pace::default(),
        fields: ClientFields::Radius(RadiusFields::new(
            Arc::new([address.parse().expect("a range")]),
            Sealed::new(b"sealed secret"),
        )),
    }
}

pub(crate) fn put_dictionary(name: &str, text: &str, if_revision: u64) -> Command {
    PutDictionary { name: name.into(), text: text.into(), if_revision }.into()
}

pub(crate) fn put_directory(n: u8, name: &str) -> PutDirectory {
    let server = |host: &str, security| LdapServer { host: host.into(), port: 636, security };
    PutDirectory {
        id: directory_id(n),
        name: name.into(),
        kind: DirectoryKind::Ldap(Ldap {
            servers: [server("dc1.example.org", Security::Tls), server("::1", Security::StartTls)]
                .into(),
            trust: Trust::Fingerprints([[7; 32]].into()),
            bind: Bind::Search(Search {
                base: "dc=example,dc=org".into(),
                filter: "(uid={user})".into(),
                account: Some(("cn=reader".into(), Sealed::new(b"sealed"))),
            }),
            timeout_ms: 2_000,
            domain: "".into(),
            preset: None,
        }),
    }
}

/// A client that nodes recognise by a certificate for `name`.
pub(crate) fn put_radsec(n: u8, name: &str) -> PutClient {
    let certificate = ClientCertificate::Names {
        authorities: [b"a certificate"[..].into()].into(),
        names: [name.into()].into(),
    };
    let put = put_client(n, &format!("client {n}"), "::/0", policy(FirstFactor::local(), true));
    PutClient { fields: ClientFields::Radsec(RadsecClient::new(certificate)), ..put }
}

/// Returns the part that only RADIUS over UDP needs.
pub(crate) fn radius_fields(put: &mut PutClient) -> &mut RadiusFields {
    match &mut put.fields {
        ClientFields::Radius(radius) => radius,
        ClientFields::Radsec(_)
        | ClientFields::Sdk
        | ClientFields::Ldap(_)
        | ClientFields::PrivacyIdea(_)
        | ClientFields::Adfs(_)
        | ClientFields::Web(_) => {
            panic!("another protocol")
        }
    }
}

pub(crate) fn put_target(n: u8, name: &str) -> PutDirectory {
    let server = |host: &str, port| RadiusServer { host: host.into(), port, signs: false };
    PutDirectory {
        id: directory_id(n),
        name: name.into(),
        kind: DirectoryKind::Radius(RadiusTarget {
            servers: [server("nps1.example.org", 1812), server("::1", 1645)].into(),
            transport: RadiusTransport::Udp(Sealed::new(b"sealed")),
            require_message_authenticator: Requirement::Auto,
            probe: Probe::Status,
            accounting_port: Some(1813),
            timeout_ms: 2_000,
        }),
    }
}

pub(crate) fn put_winbind(n: u8, name: &str) -> PutDirectory {
    PutDirectory {
        id: directory_id(n),
        name: name.into(),
        kind: DirectoryKind::Winbind(Winbind {
            program: "/usr/bin/ntlm_auth".into(),
            domain: "CORP".into(),
            helpers: 4,
            timeout_ms: 5_000,
        }),
    }
}

pub(crate) fn policy(first_factor: FirstFactor, require_user_match: bool) -> ClientPolicy {
    ClientPolicy { require_user_match, ..ClientPolicy::new(first_factor) }
}

/// A conclusion of the console about user 1, called alice.
pub(crate) fn conclude(request: u64, finding: Finding) -> LoginClaim {
    LoginClaim {
        request: request_id(request),
        asker: Asker::AdminTest,
        client_revision: 0,
        username: "alice".into(),
        user: Some(user_id(1)),
        remote: "".into(),
        is_remote_signed: true,
        challenge: None,
        finding,
        reply: None,
        follow_up: Default::default(),
        note: None,
        browser: Default::default(),
        entrance: Default::default(),
        typed: Default::default(),
        node: None,
        gateway: None,
        gateway_session: None,
        test: None,
        is_emergency: false,
    }
}

/// A reply that the state keeps for that request until a minute after the start.
pub(crate) fn held_reply(request: u64, sealed: &[u8]) -> HeldReply {
    let expires = Timestamp(START + 60_000);
    HeldReply { request: request_id(request), expires, sealed: sealed.into() }
}

pub(crate) fn passcode(device: u8, moving_factor: u64) -> Finding {
    let second = Proof::Passcode { device: device_id(device), moving_factor };
    Finding::proven(FirstProof::Client, second)
}

/// A state and the log that leads to it.
#[derive(Clone)]
pub(crate) struct Replica {
    pub(crate) state: State,
    pub(crate) log: Vec<Entry>,
    pub(crate) now: u64,
}

impl Default for Replica {
    fn default() -> Self {
        Self::at_level(FEATURE_LEVEL)
    }
}

impl Replica {
    /// A replica of a cluster at this feature level. The entry sets the time as well, so that a
    /// refused one changes nothing at all.
    pub(crate) fn at_level(level: u32) -> Self {
        let mut replica = Self { state: State::default(), log: Vec::new(), now: START };
        assert_eq!(replica.apply(EnableFeature { level }.into()), Applied::Done);
        replica
    }

    /// A replica with alice (user 1), who has a HOTP device (1) and a TOTP device (2).
    pub(crate) fn with_alice() -> Self {
        Self::with_alice_at(FEATURE_LEVEL)
    }

    /// The same at another feature level.
    pub(crate) fn with_alice_at(level: u32) -> Self {
        let mut replica = Self::at_level(level);
        let devices = vec![hotp_device(1), totp_device(2)];
        assert_eq!(replica.apply(new_user(1, "alice", devices)), Applied::Done);
        replica
    }

    /// Lets the app take the invitations of users who have a password, as it does below feature level 6.
    pub(crate) fn allow_code_alone(&mut self) {
        if self.state.rules().guards_first_method {
            let never = watchword_core::settings::Value::Integer(0);
            let changes = vec![("invitation.needs_password".into(), Some(never))];
            let by = "test".into();
            let set = watchword_core::command::ChangeSettings { by, if_revision: None, changes };
            assert_eq!(self.apply(set.into()), Applied::Done);
        }
    }

    pub(crate) fn index(&self) -> u64 {
        self.log.len() as u64
    }

    pub(crate) fn apply(&mut self, command: Command) -> Applied {
        let entry = Entry { time: Timestamp(self.now), command };
        self.log.push(entry.clone());
        self.state.apply(self.log.len() as u64, &entry)
    }

    pub(crate) fn decide(&mut self, conclude: LoginClaim) -> Decision {
        match self.apply(Command::from(conclude)) {
            Applied::Concluded(decision) => decision,
            other => panic!("no decision but {other:?}"),
        }
    }

    pub(crate) fn verdict(&mut self, conclude: LoginClaim) -> Verdict {
        self.decide(conclude).verdict
    }

    /// Lets `days` pass by the wall clock and by the measured time, with a checkpoint on each.
    pub(crate) fn pass_days(&mut self, days: u64) {
        for _ in 0..days {
            self.now += DAY_MS;
            let to = self.state.history().measured().plus_ms(DAY_MS);
            self.apply(AdvanceMeasuredTime { to }.into());
            self.apply(Checkpoint.into());
        }
    }

    /// The current step of a token with 30 seconds.
    pub(crate) fn step(&self) -> u64 {
        self.now / 30_000
    }
}

pub(crate) fn token_id(n: u8) -> TokenId {
    TokenId([n; 16])
}

/// A public key; any bytes will do here.
pub(crate) fn public_key(n: u8) -> Arc<[u8]> {
    [n; 44].into()
}

pub(crate) fn found() -> Command {
    Found {
        authority: Authority {
            cluster: ClusterId([7; 16]),
            certificate: [1, 2, 3].into(),
            key: Sealed::new(b"sealed"),
        },
        address: "node1.example.org:7400".into(),
        public_key: public_key(1),
    }
    .into()
}

/// `state` after a restore at `now`, with a gap that is short if `stopped_at` is given and near its time.
pub(crate) fn restored_after(state: State, now: u64, stopped_at: Option<Timestamp>) -> State {
    let restoration = restoration(&state, now, stopped_at);
    state.restored(0, &restoration)
}

/// How [`restored_after`] restores.
pub(crate) fn restoration(state: &State, now: u64, stopped_at: Option<Timestamp>) -> Restoration {
    let gap = Gap {
        cause: GapCause::Restore,
        last_known: state.time(),
        stopped_at,
        noticed: Timestamp(now),
        doubts: Vec::new(),
        source: "backups".into(),
    };
    Restoration {
        gap,
        restored_to: "2026-01-01T00:00:00Z".into(),
        node: 101,
        address: "node101.example.org:7400".into(),
        public_key: public_key(101),
        authority: None,
        epoch_seen: 0,
    }
}

/// `state` after a restore at `now`, right after the cluster has stopped.
pub(crate) fn restored_now(state: State, now: u64) -> State {
    restored_after(state, now, Some(Timestamp(now)))
}

pub(crate) fn create_token(token: u8, uses: u32) -> Command {
    CreateToken {
        token: token_id(token),
        public_key: public_key(100 + token),
        for_ms: 3_600_000,
        uses,
        for_witness: false,
    }
    .into()
}

pub(crate) fn admit_witness(token: u8, key: u8, address: &str) -> Command {
    let admit = AdmitNode::new(token_id(token), address.into(), public_key(key));
    AdmitNode { is_witness: true, ..admit }.into()
}

pub(crate) fn admit(token: u8, key: u8, address: &str) -> Command {
    AdmitNode::new(token_id(token), address.into(), public_key(key)).into()
}

/// Something sealed under key `n`.
pub(crate) fn sealed_under(n: u8) -> Sealed {
    Sealed::new(&[&KeyId([n; 4]).header()[..], b"ciphertext"].concat())
}

pub(crate) fn use_key(n: u8, generation: u64, holders: &[u64]) -> Command {
    UseKey {
        key: KeyId([n; 4]),
        generation,
        holders: holders.to_vec(),
        request_keys: Vec::new(),
        fingerprint_key: None,
        recovery_key: None,
    }
    .into()
}

/// A secret that is sealed again under key `n`.
pub(crate) fn resealed(secret: Secret, old: &[u8], n: u8) -> ResealedSecret {
    ResealedSecret { secret, old: Sealed::new(old), new: sealed_under(n) }
}

/// A program that calls the API.
pub(crate) fn put_program(n: u8) -> PutClient {
    let put = put_client(n, &format!("program {n}"), "::/0", policy(FirstFactor::local(), true));
    PutClient { fields: ClientFields::Sdk, ..put }
}

pub(crate) fn access_id(n: u8) -> AccessId {
    AccessId([n; 16])
}

/// A key of the program `client`.
pub(crate) fn new_key(n: u8, client: u8, permissions: Vec<Permission>) -> AddKey {
    AddKey {
        id: access_id(n),
        digest: [n; 32],
        client: client_id(client),
        label: "a key".into(),
        permissions,
        groups: Vec::new(),
        for_ms: None,
    }
}

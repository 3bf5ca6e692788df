//! What goes wrong on real sockets, with TLS, and with a directory behind the front.
//! `tests/flow/ldap/front` has the cases that need none of these.

use std::io::{Read, Write};
use std::net::{SocketAddr, TcpStream};
use std::sync::Arc;

use rustls::pki_types::pem::PemObject;
use rustls::pki_types::{CertificateDer, ServerName};
use rustls::{ClientConfig, ClientConnection, RootCertStore, StreamOwned};
use watchword_keys::certificate::provider;

use crate::harness::ldap_message::{self as ldap, Response, bind, message, start_tls, who_am_i};
use crate::harness::{
    Certificates, DEADLINE, Directory, KEY, Node, PEOPLE, READER, RelayFault, Slapd, TcpRelay,
    free_port,
};

const ALICE: &str = "uid=alice,ou=people,dc=example,dc=org";

/// A node in front of OpenLDAP, for an application at 127.0.0.1.
struct Front {
    node: Node,
    slapd: Slapd,
    /// It stands between the two.
    relay: TcpRelay,
    plain: SocketAddr,
    certificates: Certificates,
}

impl Front {
    /// `keys` are further lines of `[ldap]`.
    fn start(keys: &str) -> Self {
        let certificates = Certificates::new();
        let slapd = Slapd::company(&certificates, 400, "");
        let (relay, plain) = (TcpRelay::to(slapd.tls_address()), free_port());
        let directory = Directory::initialised().with_ldap(&certificates, plain, free_port());
        let file = std::fs::read_to_string(directory.config()).expect("its file");
        directory.write_file("watchword.toml", &(file + keys));
        let node = directory.serve();
        node.import(&format!("username,hotp_key\nalice,{}\n", KEY.0));
        let (server, authority) = (format!("ldaps://{}", relay.address), certificates.authority());
        let connect = ["directory", "connect", "example.org", "--server", &server];
        let account = ["--ca-file", &authority, "--account", READER.0];
        node.cli_with(&[&connect[..], &account].concat(), READER.1).done();
        let add = ["application", "add", "ldap", "wiki", "--address", "127.0.0.1"];
        node.cli(&[&add[..], &["--lookup-account", READER.0]].concat()).done();
        Self { node, slapd, relay, plain, certificates }
    }

    fn connect(&self) -> Connection<TcpStream> {
        Connection::new(TcpStream::connect(self.plain).expect("it listens"))
    }

    fn looking_up(&self) -> Connection<TcpStream> {
        let mut connection = self.connect();
        assert_eq!(connection.ask(&bind(READER.0, READER.1)).0, 0, "{}", self.node.process());
        connection
    }

    /// Connects from an address that belongs to no client.
    fn stranger(&self) -> Connection<TcpStream> {
        let runtime = tokio::runtime::Builder::new_current_thread().enable_io().build();
        let stream = runtime.expect("a runtime").block_on(async {
            let socket = tokio::net::TcpSocket::new_v4()?;
            socket.bind(([127, 0, 0, 2], 0).into())?;
            socket.connect(self.plain).await?.into_std()
        });
        let stream = stream.expect("it listens");
        stream.set_nonblocking(false).expect("an option");
        Connection::new(stream)
    }
}

struct Connection<S> {
    stream: S,
    unread: Vec<u8>,
}

impl Connection<TcpStream> {
    fn new(stream: TcpStream) -> Self {
        stream.set_read_timeout(Some(DEADLINE)).expect("an option");
        Self { stream, unread: Vec::new() }
    }

    fn start_tls(mut self, certificates: &Certificates) -> Connection<impl Read + Write + use<>> {
        assert_eq!(self.ask(&start_tls()).0, 0);
        let mut roots = RootCertStore::empty();
        let authority = CertificateDer::from_pem_file(certificates.authority()).expect("PEM");
        roots.add(authority).expect("an authority");
        let config = ClientConfig::builder_with_provider(provider())
            .with_safe_default_protocol_versions()
            .expect("versions")
            .with_root_certificates(roots)
            .with_no_client_auth();
        let name = ServerName::try_from("localhost").expect("a name");
        let tls = ClientConnection::new(Arc::new(config), name).expect("a client");
        Connection { stream: StreamOwned::new(tls, self.stream), unread: self.unread }
    }
}

impl<S: Read + Write> Connection<S> {
    fn send(&mut self, bytes: &[u8]) {
        self.stream.write_all(bytes).expect("sent");
    }

    /// `None`: the node has closed the connection.
    fn receive(&mut self) -> Option<Response> {
        let mut bytes = [0; 4_096];
        loop {
            if let Some(response) = Response::take(&mut self.unread) {
                return Some(response);
            }
            match self.stream.read(&mut bytes).expect("an answer, or the end") {
                0 => return None,
                count => self.unread.extend_from_slice(&bytes[..count]),
            }
        }
    }

    /// Sends an operation. Returns the code of its result, and the text of all its responses.
    fn ask(&mut self, operation: &[u8]) -> (u32, String) {
        self.send(&message(1, operation));
        let mut text = String::new();
        loop {
            let response = self.receive().expect("a response");
            assert_eq!(response.id, 1, "{response:?}");
            text += &response.text;
            if let Some(code) = response.code {
                return (code, text);
            }
        }
    }

    /// The IDs and codes of all results until the end.
    fn results(mut self) -> Vec<(u32, u32)> {
        let responses = std::iter::from_fn(|| self.receive());
        responses.filter_map(|response| Some((response.id, response.code?))).collect()
    }
}

fn everybody() -> Vec<u8> {
    ldap::search(PEOPLE, 2, &ldap::present("uid"), &[])
}

#[test]
#[ignore = "slow"]
fn the_directory_gets_nothing_that_would_bypass_the_second_factor() {
    let front = Front::start("");
    let password = Slapd::password("alice");
    let password_modify = ldap::extended("1.3.6.1.4.1.4203.1.11.1");
    let (code, text) = front.connect().ask(&password_modify);
    assert!(code == 8 && text.contains("bind is required"), "{code}: {text}");

    let mut connection = front.looking_up();
    let proxied = ldap::control("2.16.840.1.113730.3.4.18", format!("dn:{ALICE}").as_bytes());
    for (request, expected, words) in [
        (ldap::compare(ALICE, "2.5.4.35", &password), 53, "bypass"),
        (ldap::search(PEOPLE, 2, &ldap::equal("userPassword", &password), &[]), 53, "bypass"),
        ([who_am_i(), proxied].concat(), 123, "bypass MFA"),
        (ldap::compare(ALICE, "uid", "alice"), 6, ""),
    ] {
        let (code, text) = connection.ask(&request);
        assert!(code == expected && text.contains(words), "{code}: {text}");
    }

    // The directory accepts the first of these, and never sees the others.
    let empty = [String::new(), ",app".to_owned(), format!(",{}", KEY.passcode(0))];
    for typed in [password.clone()].iter().chain(&empty) {
        let mut connection = front.looking_up();
        assert!(connection.ask(&everybody()).1.contains(ALICE));
        assert_ne!(connection.ask(&bind(ALICE, typed)).0, 0, "{typed:?}");
        let (code, identity) = connection.ask(&who_am_i());
        assert!(code == 0 && !identity.contains("dn:"), "{typed:?}: {identity}");
        assert!(!connection.ask(&everybody()).1.contains(ALICE), "{typed:?}");
    }
    assert!(!front.slapd.log().contains("userPassword"), "{}", front.slapd.log());

    // A search that is under way at a bind ends first, with the rights that it had.
    let typed = format!("{password},{}", KEY.passcode(1));
    connection.send(&[message(2, &everybody()), message(3, &bind(ALICE, &typed))].concat());
    let responses = std::iter::from_fn(|| connection.receive());
    let results = responses.filter_map(|response| Some((response.id, response.code?)));
    assert_eq!(results.take(2).collect::<Vec<_>>(), [(2, 0), (3, 0)]);
    assert!(connection.ask(&who_am_i()).1.contains(ALICE));
}

#[test]
#[ignore = "slow"]
fn starttls_takes_no_bytes_from_before_its_handshake() {
    let front = Front::start("");
    let mut injected = front.connect();
    injected.send(&[message(1, &start_tls()), message(2, &bind(READER.0, READER.1))].concat());
    assert_eq!(injected.results(), [(0, 2)]);

    let mut connection = front.connect().start_tls(&front.certificates);
    assert_eq!(connection.ask(&start_tls()).0, 1, "it has TLS already");
    assert_eq!(connection.ask(&bind(READER.0, READER.1)).0, 0);
    assert!(connection.ask(&everybody()).1.contains("person0399"));
}

#[test]
#[ignore = "slow"]
fn a_directory_that_dies_in_the_middle_causes_no_success() {
    let mut front = Front::start("");
    let mut searching = front.looking_up();
    front.relay.set(Some(RelayFault::CutAfter(20_000)));
    searching.send(&message(2, &everybody()));
    assert!(searching.results().iter().all(|result| *result == (0, 52)));
    front.relay.set(None);

    let idle = front.looking_up();
    front.slapd.kill();
    assert_eq!(idle.results().first(), None);
    let typed = format!("{},{}", Slapd::password("alice"), KEY.passcode(0));
    let mut connection = front.connect();
    for request in [bind(ALICE, &typed), bind(READER.0, READER.1), everybody()] {
        assert_eq!(connection.ask(&request).0, 52);
    }
    front.slapd.restart();
    assert_eq!(connection.ask(&bind(ALICE, &typed)).0, 0, "the passcode is not used up");

    let (_, log) = front.node.stop();
    assert_eq!(connection.results(), [(0, 52)]);
    assert!(!log.contains("in flight"), "an idle connection has delayed the stop:\n{log}");
}

#[test]
#[ignore = "slow"]
fn neither_strangers_nor_silent_connections_crowd_out_an_application() {
    let front = Front::start("connections_max = 4\n");
    let (mut bound, mut silent) = (front.looking_up(), front.connect());
    let strangers: Vec<_> = (0..300).map(|_| front.stranger()).collect();
    assert_eq!(front.stranger().ask(&bind(READER.0, READER.1)).0, 50);
    assert_eq!(silent.ask(&who_am_i()).0, 0);
    drop(strangers);

    // Behind a load balancer, strangers have the application's address.
    let _crowd: Vec<_> = (0..20).map(|_| front.connect()).collect();
    assert_eq!(silent.results(), [(0, 51)]);
    assert!(front.looking_up().ask(&who_am_i()).1.contains(READER.0));
    assert!(bound.ask(&who_am_i()).1.contains(READER.0));
}

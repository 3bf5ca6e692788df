//! `demo`: a throw-away cluster with six users, to try the product within a minute.
//!
//! Each node is a separate process, so you can kill one and see what happens. All nodes end with
//! this process, even if it crashes: a node stops when its standard input is closed.

mod cut;
mod guide;
mod ldap;
mod network;
mod phones;
mod relying_party;
mod sites;
mod web_application;

use std::net::{Ipv4Addr, SocketAddr, TcpListener, UdpSocket};
use std::os::unix::fs::{DirBuilderExt, OpenOptionsExt};
use std::path::{Path, PathBuf};
use std::process::{Child, Command, Stdio};
use std::thread;
use std::time::Duration;

use clap::Args;
use data_encoding::HEXLOWER;
use rustix::process::{Pid, Signal, kill_process};
use watchword_cli::client::connection::Connection;
use watchword_cli::client::socket::NodeSocket;
use watchword_cli::client::trust::NodeTrustArgs;
use watchword_cli::terminal::output::{print_line, print_lines};
use watchword_cli::{Done, Failure, small_runtime};
use watchword_node::config::Config;
use watchword_node::join::{self, JoinOptions};
use watchword_node::setup_stage::silence;
use watchword_node::{Naming, StopSignal, logging};

use guide::Guide;
use network::Network;
use phones::Phones;
use web_application::WebApplication;

use crate::phone_app::{self, ActivateArgs};
use watchword_api::{
    AddAdministrator, AddApplication, AddCodes, AddJoinToken, AddToken, AddUser, ClientSpec,
    CodesSpec, DeviceKind, DeviceSpec, EditUser, GrantView, InvitationSpec, InviteUser, ShowStatus,
    TokenSpec, UserEdit, UserSpec,
};
use watchword_base::clock;
use watchword_base::port_reservation::ReservedPort;
use watchword_base::random;
use watchword_keys::certificate::pem;
use watchword_keys::replace_private;

const RADIUS_PORT: u16 = 1812;
/// Only root may use 389.
const LDAP_PORT: u16 = 1389;
const METRICS_PORT: u16 = 7480;
const HTTPS_PORT: u16 = 8443;
const LOCAL_PORT: u16 = 8080;
/// The distance between the usual ports of two nodes.
const PORT_STEP: u16 = 10;
/// The ports of a node, if the user has chosen the first of all.
const PORTS_OF_NODE: u16 = 5;
/// The nodes share these files, so a phone that trusts one node trusts all.
const CERTIFICATE: &str = "https.pem";
const CERTIFICATE_KEY: &str = "https.key";
/// How long the demo's client waits for its users.
const CLIENT_TIMEOUT: Duration = Duration::from_secs(60);
/// The command that sends a login, and waits as long as the client does.
const LOGIN_TOOL: &str = "radclient -t 60 -x";
/// How often to try to start a node if its ports are taken.
const STARTS_MAX: usize = 5;
/// How long a node may take to be ready, and to stop.
const TIMEOUT: Duration = Duration::from_secs(15);
/// The pause between two checks of a node.
const LOOK: Duration = Duration::from_millis(20);

/// The options of `demo`.
#[derive(Args)]
#[command(after_help = "Examples:\n  \
                  watchword demo\n  \
                  watchword demo --sites            try site failover and offline mode\n  \
                  watchword demo --ports 20000      run alongside another demo\n\n\
                  Requires no configuration file, arguments or root privileges, and listens \
                  only on loopback. Prints its addresses, a sample sign-in, and the path to a \
                  file with all users and examples. All data is deleted on Ctrl-C unless --dir \
                  is specified.")]
pub struct DemoArgs {
    /// Keep node data in this new directory
    #[arg(long)]
    dir: Option<PathBuf>,
    /// Number of nodes to start
    #[arg(long, default_value_t = 3, value_parser = clap::value_parser!(u8).range(1..=7))]
    nodes: u8,
    /// Start two sites with two nodes each, and a witness at a third site
    #[arg(long, conflicts_with = "nodes")]
    sites: bool,
    /// First port of the range to use. The demo requires five ports per node and one additional port [default: the
    /// standard ports if available, otherwise any free ports]
    #[arg(long, value_name = "FIRST", value_parser = clap::value_parser!(u16).range(1..=65_500))]
    ports: Option<u16>,
}

/// A demo user, with the token's key and a recovery code, if there are any.
struct DemoUser {
    name: &'static str,
    password: String,
    key: Option<String>,
    code: Option<String>,
}

/// A node in its own process. Dropping this stops it.
struct DemoNode {
    process: Child,
    config: Config,
    file: PathBuf,
    naming: Naming,
}

impl DemoNode {
    fn connect(&self) -> Result<Connection, Failure> {
        Connection::open_socket(NodeSocket {
            path: self.config.admin_socket(),
            data_dir: self.config.data_dir.clone(),
            explain_silence: silence,
        })
    }

    fn radius_address(&self) -> Result<String, Failure> {
        let address = self.config.radius.listen.first();
        address
            .map(ToString::to_string)
            .ok_or_else(|| Failure::new("no RADIUS address is configured"))
    }

    /// Tells the node to stop. The user may have suspended it, and then it would not notice.
    fn begin_stop(&mut self) {
        drop(self.process.stdin.take());
        if matches!(self.process.try_wait(), Ok(None))
            && let Err(error) = kill_process(Pid::from_child(&self.process), Signal::CONT)
        {
            tracing::warn!(%error, "a node could not be resumed");
        }
    }

    /// Where browsers on this host find the node. They need no certificate there.
    fn local_url(&self) -> Result<String, Failure> {
        let address = self.config.https.as_ref().and_then(|https| https.local_listen);
        let address = address.ok_or_else(|| Failure::new("no local HTTP address is configured"))?;
        Ok(format!("http://localhost:{}", address.port()))
    }
}

impl Drop for DemoNode {
    fn drop(&mut self) {
        self.begin_stop();
        let begun = clock::monotonic();
        while clock::monotonic().saturating_sub(begun) < TIMEOUT {
            match self.process.try_wait() {
                Ok(None) => pause(),
                Ok(Some(_)) | Err(_) => return,
            }
        }
        if let Err(error) = self.process.kill().and_then(|()| self.process.wait().map(drop)) {
            tracing::warn!(%error, "a node could not be stopped");
        }
    }
}

/// Starts the demo, and runs it until a signal ends it.
pub fn run(args: DemoArgs) -> Done {
    let begun = clock::monotonic();
    // The directory is removed when this variable is dropped, however the function ends.
    let temporary = match &args.dir {
        None => Some(tempfile::Builder::new().prefix("watchword-demo-").tempdir()?),
        Some(dir) => {
            std::fs::DirBuilder::new().mode(0o700).create(dir).map_err(|error| {
                Failure::new(format!("cannot create {}: {error}", dir.display()))
            })?;
            None
        }
    };
    let dir = match (&temporary, args.dir) {
        (Some(temporary), _) => temporary.path().to_owned(),
        // The printed commands must work from every directory.
        (None, dir) => dir.unwrap_or_default().canonicalize()?,
    };
    write_certificate(&dir)?;
    let runtime = small_runtime()?;
    let mut stop = runtime.block_on(async { StopSignal::new() })?;
    // The first port is for the phones, the web application and the link between the sites.
    let listener = listen(args.ports.unwrap_or(0))?;
    let network = args.sites.then(Network::new).transpose()?;
    let mut nodes = Vec::new();
    let numbered = |number| JoinOptions {
        naming: Naming { name: Some(format!("node-{number}")), site: None },
        ..JoinOptions::default()
    };
    let wanted = if args.sites { sites::nodes() } else { (1..=args.nodes).map(numbered).collect() };
    for (number, options) in (1_u8..).zip(&wanted) {
        let ports = args.ports.map(|first| first + 1 + PORTS_OF_NODE * u16::from(number - 1));
        nodes.push(start(&dir, (number, options), nodes.first(), ports, network.as_ref())?);
    }
    let first = nodes.first().ok_or_else(|| Failure::new("the demo requires at least one node"))?;
    let witnesses = wanted.iter().filter(|options| options.is_witness).count();
    let full = nodes.get(..nodes.len() - witnesses).unwrap_or_default();
    let secret = random_word()?;
    let connection = first.connect()?;
    let users = populate(&connection, &secret)?;
    let [_, bob, carol, dave, erin, frank] = &users;
    let by_ldap = ldap::add(&connection, &first.config, bob)?;
    let phone = dir.join("phone.json");
    enrol_phone(&connection, carol, &first.config, &phone)?;
    let invitation = invite(&connection, frank, InvitationSpec::AS_SET)?;
    let address = listener.local_addr()?;
    let phones = Phones::add(&connection, full, [dave, erin], listener)?;
    let keys = phones.keys()?;
    let wiki = WebApplication::add(&connection, &first.local_url()?, address, phones.client())?;
    let wiki_url = wiki.url().to_owned();
    let (mut routes, mut about_sites) = (wiki.routes(), None);
    if let Some(network) = &network {
        let program = std::env::current_exe()?;
        sites::settle(&connection, full)?;
        let failover = sites::explain(&connection, &nodes, (&program, &secret))?;
        let offline = cut::explain(&connection, &nodes, (&program, &secret), address)?;
        about_sites = Some(format!("{failover}{offline}"));
        routes = routes.merge(network.routes(cut::branch_processes(&nodes)));
    }
    phones.serve(&runtime, routes)?;
    let guide = Guide {
        nodes: full,
        secret: &secret,
        users: &users,
        invitation: &invitation,
        phone_file: &phone,
        keypad_url: &keys,
        ldap_command: &by_ldap,
        wiki_url: &wiki_url,
        about_sites: about_sites.as_deref(),
    };
    let guide_file = dir.join(guide::FILE);
    replace_private(&guide_file, guide.text()?.as_bytes())?;
    let elapsed = clock::in_ms(clock::monotonic().saturating_sub(begun));
    print_lines(&guide.greeting(&guide_file, elapsed)?)?;
    runtime.block_on(stop.received());
    // Stop all nodes at the same time, so that none reports another one as missing.
    nodes.iter_mut().for_each(DemoNode::begin_stop);
    drop(nodes);
    print_line(if temporary.is_some() { "stopped; all demo data was deleted" } else { "stopped" })
}

/// Creates and starts one node: the first one, or one that joins it. `ports` is the first of its
/// ports, if the user has chosen them.
fn start(
    dir: &Path,
    (number, options): (u8, &JoinOptions),
    founder: Option<&DemoNode>,
    ports: Option<u16>,
    network: Option<&Network>,
) -> Result<DemoNode, Failure> {
    let dir = dir.join(format!("node{number}"));
    std::fs::DirBuilder::new().mode(0o700).create(&dir)?;
    // The cluster records this address, so the node cannot move to another port if this one is taken.
    let reserved = ReservedPort::any()?;
    let advertised = match ports {
        Some(first) => listen(first)?.local_addr()?,
        None => reserved.address(),
    };
    let listening = match network {
        Some(network) => {
            network.attach(listen(advertised.port())?, cut::is_at_branch(&options.naming))?
        }
        None => advertised,
    };
    let peers = [listening, advertised];
    let config = write_config(&dir, (number, options), peers, ports)?;
    if number == 1 {
        logging::start(&config.log)?;
    }
    match founder {
        None => drop(small_runtime()?.block_on(watchword_node::init(&config, &options.naming))?),
        Some(founder) => {
            let spec = TokenSpec { seconds: 60, uses: 1, witness: options.is_witness };
            let token = founder.connect()?.call(AddJoinToken { body: spec })?;
            let (address, token) = (founder.config.peers.advertised(), token.token.parse()?);
            small_runtime()?.block_on(join::join(&config, &address, &token, options))?;
        }
    }
    for _ in 0..STARTS_MAX {
        let config = write_config(&dir, (number, options), peers, ports)?;
        let file = dir.join("watchword.toml");
        let process = Command::new(std::env::current_exe()?)
            .args(["serve", "--while-stdin-open", "--config"])
            .arg(&file)
            .stdin(Stdio::piped())
            .stdout(Stdio::null())
            .spawn()?;
        let mut node = DemoNode { process, config, file, naming: options.naming.clone() };
        if is_ready(&mut node)? {
            return Ok(node);
        }
    }
    Err(Failure::new(format!("demo node {number} did not start")))
}

/// Waits until the node is ready. False: it has ended, perhaps because a port was taken.
fn is_ready(node: &mut DemoNode) -> Result<bool, Failure> {
    let begun = clock::monotonic();
    while clock::monotonic().saturating_sub(begun) < TIMEOUT {
        if node.process.try_wait()?.is_some() {
            return Ok(false);
        }
        let status = node.connect().and_then(|node| node.call(ShowStatus {}));
        if status.is_ok_and(|status| status.ready) {
            return Ok(true);
        }
        pause();
    }
    Err(Failure::new("a demo node did not become ready"))
}

fn pause() {
    #[expect(clippy::disallowed_methods, reason = "cannot tell when another process is ready")]
    thread::sleep(LOOK);
}

fn loopback(port: u16) -> SocketAddr {
    SocketAddr::from(([127, 0, 0, 1], port))
}

/// Listens at a port that the user has chosen, or at any if it is 0.
fn listen(port: u16) -> Result<TcpListener, Failure> {
    TcpListener::bind(loopback(port)).map_err(|error| taken(port, &error))
}

fn taken(port: u16, error: &std::io::Error) -> Failure {
    Failure::new(format!("cannot use port {port}: {error}; choose a different range with --ports"))
}

/// Returns the usual port, or a free one if that is taken.
fn free_address(usual: u16) -> std::io::Result<SocketAddr> {
    let bound = TcpListener::bind(loopback(usual)).or_else(|_| TcpListener::bind(loopback(0)));
    bound?.local_addr()
}

/// Makes the certificate that the nodes show to phones.
fn write_certificate(dir: &Path) -> Done {
    let names = vec![Ipv4Addr::LOCALHOST.to_string(), "localhost".to_owned()];
    let rcgen::CertifiedKey { cert, signing_key } = rcgen::generate_simple_self_signed(names)?;
    let key = pem("PRIVATE KEY", &signing_key.serialize_der());
    replace_private(&dir.join(CERTIFICATE_KEY), key.as_bytes())?;
    replace_private(&dir.join(CERTIFICATE), pem("CERTIFICATE", cert.der()).as_bytes())?;
    Ok(())
}

/// Returns the addresses for RADIUS, LDAP, metrics, apps, and browsers on this host: the usual ones if they are free, or those
/// after the first of the node's `ports`.
fn addresses(number: u8, ports: Option<u16>) -> Result<[SocketAddr; 5], Failure> {
    if let Some(first) = ports {
        let [radius, metrics, https, local] = [1, 2, 3, 4].map(|place| first + place);
        UdpSocket::bind(loopback(radius)).map_err(|error| taken(radius, &error))?;
        return Ok([
            loopback(radius),
            // RADIUS uses this number only for UDP.
            listen(radius)?.local_addr()?,
            listen(metrics)?.local_addr()?,
            listen(https)?.local_addr()?,
            listen(local)?.local_addr()?,
        ]);
    }
    let usual = |port: u16| port + PORT_STEP * u16::from(number - 1);
    let radius = UdpSocket::bind(loopback(usual(RADIUS_PORT)));
    let radius = radius.or_else(|_| UdpSocket::bind(loopback(0)))?.local_addr()?;
    let [ldap, metrics, https, local] =
        [LDAP_PORT, METRICS_PORT, HTTPS_PORT, LOCAL_PORT].map(|port| free_address(usual(port)));
    Ok([radius, ldap?, metrics?, https?, local?])
}

/// Writes a node's file.
fn write_config(
    dir: &Path,
    (number, node): (u8, &JoinOptions),
    [listening, advertised]: [SocketAddr; 2],
    ports: Option<u16>,
) -> Result<Config, Failure> {
    let [radius, ldap, metrics, https, local] = addresses(number, ports)?;
    let mut text = format!(
        "data_dir = \"data\"\n\n[peers]\nlisten = \"{listening}\"\nadvertise = \"{advertised}\"\n\n\
         [metrics]\nlisten = \"{metrics}\"\n\n[raft]\npromote_after = \"100ms\"\n\n\
         [log]\nlevel = \"error\"\n"
    );
    if !node.is_witness {
        text += &format!(
            "\n[key]\nkey_file = \"data.key\"\n\n[radius]\nlisten = [\"{radius}\"]\naccounting = []\n\n\
             [https]\nlisten = \"{https}\"\nlocal_listen = \"{local}\"\ncertificate_file = \"../{CERTIFICATE}\"\n\
             key_file = \"../{CERTIFICATE_KEY}\"\n\n\
             [ldap]\nlisten = [\"{ldap}\"]\ntls_listen = []\n"
        );
    }
    let path = dir.join("watchword.toml");
    let mut options = std::fs::OpenOptions::new();
    let mut file = options.write(true).create(true).truncate(true).mode(0o600).open(&path)?;
    std::io::Write::write_all(&mut file, text.as_bytes())?;
    Ok(Config::read(&path)?)
}

fn populate(node: &Connection, secret: &str) -> Result<[DemoUser; 6], Failure> {
    let addresses = vec!["127.0.0.0/8".to_owned()];
    let mut client = ClientSpec::radius("demo".to_owned(), addresses, secret.to_owned());
    client.policy.timeout_ms = Some(clock::in_ms(CLIENT_TIMEOUT));
    node.call(AddApplication { body: client })?;
    let mut alice = add_user(node, "alice", Some(DeviceKind::Totp))?;
    let sheet =
        node.call(AddCodes { user: alice.name.to_owned(), body: CodesSpec { count: 1 } })?;
    alice.code = sheet.codes.into_iter().next();
    let owner = GrantView { role: "owner".to_owned(), groups: Vec::new() };
    node.call(AddAdministrator { user: alice.name.to_owned(), body: owner })?;
    let bob = add_user(node, "bob", Some(DeviceKind::Hotp))?;
    // She gets her password with her app.
    let carol = DemoUser { name: "carol", password: random_word()?, key: None, code: None };
    let body = UserSpec { username: carol.name.to_owned(), ..UserSpec::default() };
    node.call(AddUser { body })?;
    let [dave, erin, frank] = ["dave", "erin", "frank"].map(|name| add_user(node, name, None));
    Ok([alice, bob, carol, dave?, erin?, frank?])
}

fn add_user(
    node: &Connection,
    name: &'static str,
    token: Option<DeviceKind>,
) -> Result<DemoUser, Failure> {
    let password = random_word()?;
    let spec = UserSpec {
        username: name.to_owned(),
        password: Some(password.clone()),
        ..UserSpec::default()
    };
    node.call(AddUser { body: spec })?;
    let mut key = None;
    if let Some(kind) = token {
        let enrolled =
            node.call(AddToken { user: name.to_owned(), body: DeviceSpec::new(kind) })?;
        key = Some(enrolled.key);
    }
    Ok(DemoUser { name, password, key, code: None })
}

/// Returns the code of an invitation for `user`.
fn invite(node: &Connection, user: &DemoUser, seconds: u64) -> Result<String, Failure> {
    let body = InvitationSpec { seconds, mail: false, replaces: None, choose_password: false };
    Ok(node.call(InviteUser { user: user.name.to_owned(), body })?.code)
}

/// Gives `user` an app: the command-line phone, with its key in `file`. Her password follows, because the
/// app takes only the code of a user who has none.
fn enrol_phone(
    node: &Connection,
    user: &DemoUser,
    config: &Config,
    file: &Path,
) -> Result<(), Failure> {
    let https =
        config.https.as_ref().ok_or_else(|| Failure::new("no HTTPS address is configured"))?;
    phone_app::enrol(ActivateArgs {
        code: invite(node, user, 60)?,
        server: Some(format!("https://{}", https.listen)),
        trust: NodeTrustArgs { ca_file: https.certificate_file.clone(), fingerprints: Vec::new() },
        label: "demo".to_owned(),
        file: file.to_owned(),
    })?;
    let body = UserEdit { password: Some(user.password.clone()), ..UserEdit::default() };
    node.call(EditUser { user: user.name.to_owned(), body })?;
    Ok(())
}

/// Quotes a path for the shell, if necessary.
fn quoted(path: &Path) -> String {
    watchword_api::quoted(&path.to_string_lossy())
}

fn random_word() -> Result<String, Failure> {
    Ok(HEXLOWER.encode(&random::bytes::<8>()?))
}

//! `check`: validates the node's file and tests everything that it names.

use std::io::{ErrorKind, Write as _};
use std::net::{SocketAddr, TcpListener, ToSocketAddrs, UdpSocket};
use std::os::unix::net::UnixStream;

use clap::Args;
use watchword_api::{
    AdviseDirectory, AlertCode, ClientView, DirectoryView, ListApplications, ListDirectories,
    ListSettings, ShowApplicationSetup, ShowStatus,
};
use watchword_auth::PasskeySite;
use watchword_cli::client::connection::Connection;
use watchword_cli::terminal::output::print_line;
use watchword_cli::{Done, Failure, NodeArgs};
use watchword_node::config::{Config, ConfigError, PeersConfig};
use watchword_node::setup_stage::Stage;
use watchword_node::{Witness, check_private, key_source, logging};

use crate::host::ip_family::{is_host_ipv6_only, lack_ipv6};
use crate::host::ownership::node_groups;
use crate::host::socket;
use watchword_base::clock;
use watchword_base::error_chain::chain;
use watchword_front_radius::{RadiusConfig, RadsecConfig};
use watchword_front_web::HttpsConfig;
use watchword_keys::Keyring;
use watchword_keys::certificate::{CertificateFiles, ExpiryWarning, ServerCertificate};
use watchword_keys::config::KeySource;
use watchword_keys::identity::{Identity, IdentityError};

#[derive(Args)]
#[command(after_help = "Example:\n  \
                        watchword check --config /etc/watchword/watchword.toml\n\n\
                        This command makes no changes. If the node is running, it also checks \
                        that the node is ready, and warns \
                        about applications and directories that conflict with the cluster \
                        settings.")]
pub(crate) struct CheckArgs {
    #[command(flatten)]
    node: NodeArgs,
}

pub(crate) fn run(args: &CheckArgs) -> Done {
    let config = Config::read(&args.node.config)?;
    logging::start(&config.log)?;
    let connected = UnixStream::connect(config.admin_socket());
    if connected.as_ref().is_err_and(|error| error.kind() == ErrorKind::PermissionDenied) {
        // Everything else would fail for the same reason.
        return Err(ConfigError::Denied(config.data_dir).into());
    }
    let is_running = connected.is_ok();
    let is_witness = config.node.witness || Identity::is_witness_in(&config.data_dir);
    if !is_witness {
        // The file of a full node is not valid without a key.
        key_source(&config)?;
    }
    let mut report = Report { failures: 0, node_groups: node_groups(&config.data_dir) };
    report.add("file", Ok(args.node.config.display().to_string()))?;
    report.add("data_dir", check_data_dir(&config))?;
    match is_witness {
        true => report.add("witness", check_witness(&config))?,
        false => check_key_and_fronts(&config, is_running, &mut report)?,
    }
    let bound = TcpListener::bind(config.peers.listen).map(drop);
    report.add("peers.listen", in_use(is_running, &config.peers.listen, bound))?;
    report.add("peers.advertise", check_advertised(&config.peers))?;
    for address in &config.peers.search {
        report.add("peers.search", check_address(address))?;
    }
    if let Some(section) = &config.bootstrap {
        let peer = watchword_node::bootstrap::peer(&config, section).map_err(|error| chain(&error));
        report.add("bootstrap", peer.map(|peer| format!("{} peers", peer.peers.len())))?;
    }
    report.add_identity(&config)?;
    let bound = TcpListener::bind(config.metrics.listen).map(drop);
    report.add("metrics.listen", in_use(is_running, &config.metrics.listen, bound))?;
    report.add_ip_family(&config)?;
    if is_running {
        report.add_readiness(&config)?;
    }
    if is_running && !is_witness {
        report.add_advice(&config)?;
    }
    match report.failures {
        0 => Ok(()),
        failures => Err(Failure::new(format!("{failures} of the checks failed"))),
    }
}

/// Checks what only a full node has.
fn check_key_and_fronts(config: &Config, is_running: bool, report: &mut Report) -> Done {
    report.add("key", check_key(config))?;
    if let Some(proxy) = &config.outbound_proxy {
        let opened = proxy.open().map_err(|error| chain(&error));
        report.add("outbound_proxy", opened.map(|_| "the settings are valid".to_owned()))?;
    }
    let hooks = [
        ("hooks.backup", &config.hooks.backup),
        ("hooks.journal", &config.hooks.journal),
        ("hooks.acme_dns", &config.hooks.acme_dns),
    ];
    for (name, hook) in hooks {
        let Some(program) = hook.as_ref().map(|hook| hook.program()) else { continue };
        let found = rustix::fs::access(program, rustix::fs::Access::EXEC_OK);
        report.add(
            name,
            found.map(|()| program.to_owned()).map_err(|error| format!("{program}: {error}")),
        )?;
    }
    let RadiusConfig { listen, accounting, .. } = &config.radius;
    for (name, addresses) in [("radius.listen", listen), ("radius.accounting", accounting)] {
        for address in addresses {
            let bound = UdpSocket::bind(address).map(drop);
            report.add(name, in_use(is_running, address, bound))?;
        }
    }
    if let Some(radsec @ RadsecConfig { listen, .. }) = &config.radsec {
        report.add_certificate("radsec.certificate_file", &radsec.certificate())?;
        for address in listen {
            let bound = TcpListener::bind(address).map(drop);
            report.add("radsec.listen", in_use(is_running, address, bound))?;
        }
    }
    if let Some(ldap) = &config.ldap {
        if let Some(certificate) = ldap.certificate() {
            report.add_certificate("ldap.certificate_file", &certificate)?;
        }
        for (name, addresses) in
            [("ldap.listen", &ldap.listen), ("ldap.tls_listen", &ldap.tls_addresses())]
        {
            for address in addresses {
                let bound = TcpListener::bind(address).map(drop);
                report.add(name, in_use(is_running, address, bound))?;
            }
        }
    }
    if let Some(https) = &config.https {
        let HttpsConfig { listen, sdk_listen, local_listen, .. } = https;
        if let Some(certificate) = https.certificate() {
            report.add_certificate("https.certificate_file", &certificate)?;
        }
        let bound = TcpListener::bind(listen).map(drop);
        report.add("https.listen", in_use(is_running, listen, bound))?;
        for (what, listen) in
            [("https.sdk_listen", sdk_listen), ("https.local_listen", local_listen)]
        {
            if let Some(listen) = listen {
                let bound = TcpListener::bind(listen).map(drop);
                report.add(what, in_use(is_running, listen, bound))?;
            }
        }
    }
    Ok(())
}

fn check_witness(config: &Config) -> Result<String, String> {
    Witness::check_config(config).map_err(|error| error.to_string())?;
    let identity = Identity::load_witness(&config.data_dir).map_err(|error| chain(&error))?;
    Ok(format!("node {} is a witness and does not use [key]", identity.node))
}

/// Prints the results line by line, and counts the failures.
struct Report {
    failures: usize,
    /// The groups of the node's user, if root checks for that user.
    node_groups: Option<Vec<u32>>,
}

impl Report {
    fn add(&mut self, what: &str, result: Result<String, String>) -> Done {
        match result {
            Ok(detail) => print_line(&format!("ok      {what}: {detail}")),
            Err(reason) => {
                self.failures += 1;
                print_line(&format!("FAILED  {what}: {reason}"))
            }
        }
    }

    /// Reports something that works now, but will fail later.
    fn warn(&self, what: &str, warning: &str) -> Done {
        print_line(&format!("WARNING {what}: {warning}"))
    }

    fn add_certificate(&mut self, what: &str, files: &CertificateFiles) -> Done {
        let file = files.certificate.display();
        let read = match &self.node_groups {
            Some(groups) => ServerCertificate::read_for(files, groups),
            None => ServerCertificate::read(files),
        };
        let shown = match read {
            Ok(shown) => shown,
            Err(error) => return self.add(what, Err(chain(&error))),
        };
        if let Some(flaw) = shown.flaw(clock::now()) {
            return self
                .add(what, Err(format!("{file}: clients will reject this certificate: {flaw}")));
        }
        self.add(what, Ok(file.to_string()))?;
        match ExpiryWarning::of(&shown.chain(), clock::now()) {
            Some(lapse) => self.warn(what, &format!("a certificate in {file} {lapse}; renew it")),
            None => Ok(()),
        }
    }

    /// Checks the certificate that the node shows to its peers, if it belongs to a cluster yet.
    fn add_identity(&mut self, config: &Config) -> Done {
        let own = match Identity::certificates_in(&config.data_dir) {
            Ok(own) => own,
            Err(IdentityError::Missing(_)) => return Ok(()),
            Err(error) => return self.add("peers", Err(chain(&error))),
        };
        let Some(lapse) = ExpiryWarning::of(&own, clock::now()) else { return Ok(()) };
        let renewed =
            "it is renewed automatically when the node is running and its clock is trusted";
        self.warn("peers", &format!("the node certificate {lapse}; {renewed}"))
    }

    /// Warns of listeners that no other host can reach, because this one has only IPv6.
    fn add_ip_family(&self, config: &Config) -> Done {
        match is_host_ipv6_only() {
            Ok(true) => {}
            Ok(false) => return Ok(()),
            Err(error) => {
                tracing::debug!(%error, "cannot tell whether this host has IPv4");
                return Ok(());
            }
        }
        let (radsec, ldap, https) =
            (config.radsec.as_ref(), config.ldap.as_ref(), config.https.as_ref());
        let mut listeners = vec![
            ("peers.listen", vec![config.peers.listen]),
            ("metrics.listen", vec![config.metrics.listen]),
        ];
        if !Identity::is_witness_in(&config.data_dir) {
            listeners.push(("radius.listen", config.radius.listen.clone()));
            listeners.push(("radius.accounting", config.radius.accounting.clone()));
        }
        listeners.extend(radsec.map(|it| ("radsec.listen", it.listen.clone())));
        listeners.extend(ldap.map(|it| ("ldap.listen", it.listen.clone())));
        listeners.extend(ldap.map(|it| ("ldap.tls_listen", it.tls_addresses())));
        listeners.extend(https.map(|it| ("https.listen", vec![it.listen])));
        listeners.extend(https.map(|it| ("https.sdk_listen", Vec::from_iter(it.sdk_listen))));
        let warning = "0.0.0.0 accepts only IPv4, but this host has only IPv6; listen on [::], or set dual_stack = true";
        let mut unreachable = listeners.iter().filter(|(_, addresses)| lack_ipv6(addresses));
        unreachable.try_for_each(|(what, _)| self.warn(what, warning))
    }

    /// Asks the running node what `/health/ready` asks.
    fn add_readiness(&mut self, config: &Config) -> Done {
        let status = match Connection::open_socket(socket::of(config))
            .and_then(|node| node.call(ShowStatus {}))
        {
            Ok(status) => status,
            Err(Failure(reason)) => return self.add("ready", Err(reason)),
        };
        match status.not_ready {
            None => self.add("ready", Ok(format!("node {} is ready", status.node))),
            // Administrators drain a node in order to change and check its file.
            Some(reason) if status.not_ready_code == Some(AlertCode::NodeDrained) => {
                self.warn("ready", &reason)
            }
            Some(reason) => self.add("ready", Err(reason)),
        }
    }

    /// Prints warnings about settings of the cluster that do not fit together. None of them keeps a
    /// node from running.
    fn add_advice(&self, config: &Config) -> Done {
        match advice(config) {
            Ok(advice) => advice.iter().try_for_each(|advice| self.warn("cluster", advice)),
            Err(Failure(reason)) => self.warn(
                "cluster",
                &format!(
                    "cannot check applications and directories against the settings: {reason}"
                ),
            ),
        }
    }
}

fn advice(config: &Config) -> Result<Vec<String>, Failure> {
    let node = Connection::open_socket(socket::of(config))?;
    let clients = node.call(ListApplications {})?;
    let mut advice = Vec::new();
    for client in clients {
        let own = client.warnings();
        let ClientView { name, kind, .. } = client;
        let setup =
            kind.has_setup().then(|| node.call(ShowApplicationSetup { name })).transpose()?;
        for warning in own.into_iter().chain(setup.unwrap_or_default().warnings) {
            // A warning about a node is the same for all clients.
            if !advice.contains(&warning) {
                advice.push(warning);
            }
        }
    }
    advice.extend(passkey_advice(&node, config)?);
    let directories = node.call(ListDirectories {})?;
    for DirectoryView { name, .. } in directories.into_iter().filter(|one| !one.clients.is_empty())
    {
        let said = node.call(AdviseDirectory { name });
        advice.extend(said.unwrap_or_else(|Failure(reason)| vec![reason]));
    }
    Ok(advice)
}

/// Says where an administrator who has only a passkey could not sign in.
fn passkey_advice(node: &Connection, config: &Config) -> Result<Option<String>, Failure> {
    let Some(https) = &config.https else { return Ok(None) };
    let settings = node.call(ListSettings {})?.settings;
    let [app_url, further] = ["app.url", "passkey.origins"]
        .map(|key| settings.iter().find(|row| row.key == key).map_or("", |row| row.value.as_str()));
    let Some(site) = PasskeySite::new(app_url, further, &https.page_ports()) else {
        return Ok(None);
    };
    // The node cannot know by which name administrators reach this port.
    let is_in_doubt = https.sdk_listen.is_some() && further.is_empty();
    let doubt = is_in_doubt.then(|| {
        format!(
            "the console is served on sdk_listen, but passkeys work only at {}; add the console \
             URL to the passkey.origins setting (its hostname must be {} or a subdomain of it)",
            site.origins.join(", "),
            site.domain
        )
    });
    Ok(site.flaw(further).map(|flaw| format!("passkey.origins: {flaw}")).or(doubt))
}

fn check_data_dir(config: &Config) -> Result<String, String> {
    let path = &config.data_dir;
    match std::fs::metadata(path) {
        Ok(metadata) if metadata.is_dir() => {
            check_private(path).map_err(|error| error.to_string())?;
            Stage::of(path).map_err(|error| chain(&error))?;
            // A full disk still has room for an empty file.
            let written = tempfile::tempfile_in(path)
                .and_then(|mut file| file.write_all(&[1; 8_192]).and_then(|()| file.sync_data()));
            written.map_err(|error| format!("not writable: {error}"))?;
            Ok(path.display().to_string())
        }
        Ok(_) => Err(format!("{} is not a directory", path.display())),
        Err(error) if error.kind() == std::io::ErrorKind::NotFound => {
            Ok(format!("{} does not exist yet; a new node creates it", path.display()))
        }
        Err(error) => Err(format!("{}: {error}", path.display())),
    }
}

/// Tests the key as the node uses it. If there is no keyring yet, the test encrypts a temporary
/// key.
fn check_key(config: &Config) -> Result<String, String> {
    let source = key_source(config).map_err(|error| error.to_string())?;
    if Keyring::exists(&config.data_dir) {
        Keyring::load(&config.data_dir, &source).map_err(|error| chain(&error))?;
        return Ok(format!("{source} can decrypt the data encryption key"));
    }
    if let KeySource::File(path) = &source
        && !path.exists()
    {
        return Ok(format!("{source} does not exist yet; a new node creates it"));
    }
    Keyring::try_source(&source).map_err(|error| chain(&error))?;
    Ok(format!("{source} is usable; no data encryption key exists yet"))
}

/// Checks that the advertised address can be resolved, and to an IP version that the listener takes.
fn check_advertised(peers: &PeersConfig) -> Result<String, String> {
    let (address, listen) = (peers.advertised(), peers.listen);
    let found = resolve(&address)?;
    let resolved = describe(&address, &found)?;
    if listen.is_ipv4() && !peers.outbound_only && found.iter().all(SocketAddr::is_ipv6) {
        return Err(format!(
            "{address} has only IPv6 addresses, but peers.listen ({listen}) accepts only IPv4; \
             set it to [::]:{}",
            listen.port()
        ));
    }
    Ok(resolved)
}

fn check_address(address: &str) -> Result<String, String> {
    describe(address, &resolve(address)?)
}

fn resolve(address: &str) -> Result<Vec<SocketAddr>, String> {
    let found = address.to_socket_addrs().map_err(|error| format!("{address}: {error}"))?;
    Ok(found.collect())
}

fn describe(address: &str, found: &[SocketAddr]) -> Result<String, String> {
    let first = found.first().ok_or_else(|| format!("cannot resolve {address}"))?;
    Ok(format!("{address}, resolves to {first}"))
}

fn in_use(
    is_running: bool,
    address: &SocketAddr,
    bound: std::io::Result<()>,
) -> Result<String, String> {
    match bound {
        Ok(()) => Ok(address.to_string()),
        Err(error) if is_running && error.kind() == std::io::ErrorKind::AddrInUse => {
            Ok(format!("{address}, in use by the running node"))
        }
        // The service has the capability for low ports, but a shell of its user does not.
        Err(error) if error.kind() == ErrorKind::PermissionDenied => match is_running {
            true => Ok(format!("{address}, not tested: the current user cannot bind to this port")),
            false => Err(format!(
                "{address}: {error}; ports below 1024 require root or CAP_NET_BIND_SERVICE, \
                 which the packaged service has"
            )),
        },
        Err(error) => Err(format!("{address}: {error}")),
    }
}

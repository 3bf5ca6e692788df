//! `certificate …`: shows, uploads and orders the cluster's certificate for HTTPS, and the one for EAP.

use std::path::{Path, PathBuf};
use std::time::Duration;

use clap::{Args, Subcommand};
use data_encoding::BASE64;
use serde::Serialize;
use watchword_api::{
    AcmeSpec, CertificateKeyType, CertificateUpload, ChallengeKind, EapCertificateView,
    HttpsCertificateView, HttpsState, HttpsView, ListNodeCertificates, NodeHttpsView,
    OrderCertificate, RemoveEapCertificate, RenewCertificate, ShowCertificate, ShowEapCertificate,
    StopRenewal, UploadCertificate, UploadEapCertificate,
};
use zeroize::Zeroizing;

use crate::client::connection::Connection;
use crate::terminal::confirm::YesArgs;
use crate::terminal::input::{read_authorities, read_file, read_secret};
use crate::terminal::output::{FormatArgs, Listing, print_line, print_note, properties};
use crate::terminal::value_parser::words;
use crate::{Done, Failure, ListArgs, NodeArgs};

/// Pause between two looks at an order, and how many looks there are.
const ORDER_PAUSE: Duration = Duration::from_millis(500);
const ORDER_LOOKS: usize = 240;

#[derive(Subcommand)]
pub enum CertificateCommand {
    /// Show the certificate, its order status and the certificate in use on each node
    #[command(after_help = "Example:\n  watchword certificate show")]
    Show(ListArgs),
    /// Upload a certificate from a PFX or PEM file
    Upload(UploadArgs),
    /// Order a certificate through ACME and renew it automatically
    Order(OrderArgs),
    /// Renew the certificate now
    #[command(after_help = "Example:\n  watchword certificate renew")]
    Renew(WaitArgs),
    /// Stop automatic renewal and keep the current certificate
    Stop(StopArgs),
    /// Manage the certificate for PEAP and EAP-TTLS
    #[command(subcommand)]
    Eap(EapCommand),
}

#[derive(Subcommand)]
pub enum EapCommand {
    /// Show the certificate that the nodes present to devices
    #[command(after_help = "Example:\n  watchword certificate eap show")]
    Show(ListArgs),
    /// Upload or replace a dedicated EAP certificate from a PFX or PEM file
    Upload(EapUploadArgs),
    /// Remove the dedicated EAP certificate and use the cluster certificate
    Remove(EapRemoveArgs),
}

#[derive(Args)]
#[command(
    after_help = "Examples:\n  watchword certificate upload mfa.pfx --password-file password\n  \
                  watchword certificate upload fullchain.pem --key-file privkey.pem"
)]
pub struct UploadArgs {
    #[command(flatten)]
    files: FileArgs,
    /// Accept the certificate even if it does not match the hostname in the app.url setting
    #[arg(long)]
    other_name: bool,
    #[command(flatten)]
    node: NodeArgs,
    #[command(flatten)]
    format: FormatArgs,
}

// The files of a command that uploads a certificate.
#[derive(Args)]
struct FileArgs {
    /// Certificate file, including intermediate certificates in any order
    file: PathBuf,
    /// Private key file, if the key is not in the certificate file
    #[arg(long, value_name = "FILE")]
    key_file: Option<PathBuf>,
    /// File containing the password for the certificate or private key file
    #[arg(long, value_name = "FILE")]
    password_file: Option<PathBuf>,
}

#[derive(Args)]
#[command(
    after_help = "Example:\n  watchword certificate eap upload radius.pfx --password-file password"
)]
pub struct EapUploadArgs {
    #[command(flatten)]
    files: FileArgs,
    #[command(flatten)]
    node: NodeArgs,
    #[command(flatten)]
    format: FormatArgs,
}

#[derive(Args)]
#[command(after_help = "Examples:\n  watchword certificate order --accept-terms\n  \
                  watchword certificate order mfa.example.org --accept-terms --directory https://ca.example.org/acme/directory --ca-file root.pem")]
pub struct OrderArgs {
    /// Hostnames [default: the hostname in the app.url setting]
    #[arg(value_name = "NAME")]
    names: Vec<String>,
    /// Accept the CA's terms of service
    #[arg(long, required = true)]
    accept_terms: bool,
    /// ACME directory URL [default: Let's Encrypt]
    #[arg(long, value_name = "URL")]
    directory: Option<String>,
    /// Root CA certificate file for the ACME server [default: unchanged, or system trust store]
    #[arg(long, value_name = "FILE", requires = "directory")]
    ca_file: Option<PathBuf>,
    /// Key ID for external account binding (EAB)
    #[arg(long, value_name = "ID")]
    key_id: Option<String>,
    /// File containing the EAB HMAC key
    #[arg(long, value_name = "FILE", requires = "key_id")]
    hmac_key_file: Option<PathBuf>,
    /// Challenge type: tls-alpn-01 uses port 443, http-01 uses port 80, dns-01 runs the DNS hook
    /// of the configuration file [default: tls-alpn-01 if app.url uses port 443]
    #[arg(long, value_name = "KIND", value_parser = words::<ChallengeKind>(&["tls-alpn-01", "http-01", "dns-01"]))]
    challenge: Option<ChallengeKind>,
    /// Key type of the certificate; changing it generates a new key [default: unchanged, or
    /// ecdsa-p256]
    #[arg(long, value_name = "TYPE", value_parser = words::<CertificateKeyType>(&["ecdsa-p256", "rsa-2048"]))]
    key_type: Option<CertificateKeyType>,
    /// Contact email address for the CA
    #[arg(long, value_name = "ADDRESS")]
    contact: Option<String>,
    /// Order the certificate even if it does not include the hostname in the app.url setting
    #[arg(long)]
    other_name: bool,
    #[command(flatten)]
    wait: WaitArgs,
}

// The options of a command that starts an order.
#[derive(Args)]
pub struct WaitArgs {
    /// Do not wait for the certificate to be issued
    #[arg(long)]
    no_wait: bool,
    #[command(flatten)]
    node: NodeArgs,
    #[command(flatten)]
    format: FormatArgs,
}

#[derive(Args)]
#[command(after_help = "Example:\n  watchword certificate stop")]
pub struct StopArgs {
    #[command(flatten)]
    yes: YesArgs,
    #[command(flatten)]
    node: NodeArgs,
}

#[derive(Args)]
#[command(after_help = "Example:\n  watchword certificate eap remove")]
pub struct EapRemoveArgs {
    #[command(flatten)]
    yes: YesArgs,
    #[command(flatten)]
    node: NodeArgs,
}

/// What `show` prints.
#[derive(Serialize)]
struct CertificateReport {
    #[serde(flatten)]
    https: HttpsView,
    nodes: Vec<NodeHttpsView>,
}

pub fn run(command: CertificateCommand) -> Done {
    match command {
        CertificateCommand::Show(ListArgs { node, format }) => {
            let node = Connection::open(&node)?;
            let (https, nodes) =
                (node.call(ShowCertificate {})?, node.call(ListNodeCertificates {})?);
            let report = CertificateReport { https, nodes };
            format.print(&report, |it| listing(&it.https, &it.nodes))?;
            report.https.warnings.iter().for_each(|warning| print_note(warning));
            Ok(())
        }
        CertificateCommand::Upload(args) => upload(&args),
        CertificateCommand::Order(args) => order(args),
        CertificateCommand::Renew(args) => {
            let node = Connection::open(&args.node)?;
            node.call(RenewCertificate {})?;
            follow(&node, &args)
        }
        CertificateCommand::Stop(StopArgs { yes, node }) => {
            let node = Connection::open(&node)?;
            yes.confirm_reversible("Stop renewing the certificate?")?;
            node.call(StopRenewal {})?;
            print_line("automatic renewal stopped; replace the certificate before it expires")
        }
        CertificateCommand::Eap(command) => run_eap(command),
    }
}

fn run_eap(command: EapCommand) -> Done {
    match command {
        EapCommand::Show(ListArgs { node, format }) => {
            print_eap(&node.call(ShowEapCertificate {})?, format)
        }
        EapCommand::Upload(EapUploadArgs { files, node, format }) => {
            print_eap(&node.call(UploadEapCertificate { body: read_files(&files)? })?, format)
        }
        EapCommand::Remove(EapRemoveArgs { yes, node }) => {
            let node = Connection::open(&node)?;
            yes.confirm(|| {
                Ok("Remove the EAP certificate? Devices that do not trust the cluster certificate \
                    will be unable to connect."
                    .to_owned())
            })?;
            node.call(RemoveEapCertificate {})?;
            print_line("EAP certificate removed; PEAP and EAP-TTLS use the cluster certificate")
        }
    }
}

fn upload(args: &UploadArgs) -> Done {
    let body = CertificateUpload { other_name: args.other_name, ..read_files(&args.files)? };
    print_changed(&args.node.call(UploadCertificate { body })?, args.format)
}

fn read_files(args: &FileArgs) -> Result<CertificateUpload, Failure> {
    let encoded = |path: &Path| match read_file(path) {
        Ok(file) => Ok(BASE64.encode(&Zeroizing::new(file))),
        Err(error) => Err(Failure::new(format!("cannot read {}: {error}", path.display()))),
    };
    Ok(CertificateUpload {
        certificate: encoded(&args.file)?,
        key: args.key_file.as_deref().map(encoded).transpose()?,
        password: args.password_file.as_deref().map(read_secret).transpose()?,
        other_name: false,
    })
}

fn order(args: OrderArgs) -> Done {
    let body = AcmeSpec {
        directory: args.directory,
        authorities: args.ca_file.map(|file| read_authorities(&[file])).transpose()?,
        names: args.names,
        other_name: args.other_name,
        contact: args.contact,
        challenge: args.challenge,
        key_type: args.key_type,
        key_id: args.key_id,
        hmac_key: args.hmac_key_file.as_deref().map(read_secret).transpose()?,
        accept_terms: args.accept_terms,
    };
    let node = Connection::open(&args.wait.node)?;
    node.call(OrderCertificate { body })?;
    follow(&node, &args.wait)
}

/// Waits for the end of the order. It goes on without this command.
#[expect(clippy::disallowed_methods, reason = "the nodes send no event for it")]
fn follow(node: &Connection, args: &WaitArgs) -> Done {
    let mut https = node.call(ShowCertificate {})?;
    for _ in 0..ORDER_LOOKS {
        if args.no_wait || https.state != HttpsState::Ordering {
            break;
        }
        std::thread::sleep(ORDER_PAUSE);
        https = node.call(ShowCertificate {})?;
    }
    match https.state {
        _ if args.no_wait => print_changed(&https, args.format),
        HttpsState::Failing => Err(Failure::new(https.summary)),
        HttpsState::Ordering => Err(Failure::new(
            "the order is still in progress; to check its status, run: watchword certificate \
             show",
        )),
        HttpsState::Missing | HttpsState::Uploaded | HttpsState::Issued => {
            print_changed(&https, args.format)
        }
    }
}

fn print_changed(https: &HttpsView, format: FormatArgs) -> Done {
    format.print(https, |https| listing(https, &[]))?;
    https.warnings.iter().chain(&https.affected).for_each(|note| print_note(note));
    Ok(())
}

fn listing(https: &HttpsView, nodes: &[NodeHttpsView]) -> Listing {
    let mut rows = vec![("status", https.summary.clone())];
    if let Some(certificate) = https.certificate.clone() {
        rows.extend(certificate_rows(certificate));
    }
    let labels: Vec<_> = nodes.iter().map(|node| format!("node {}", node.node)).collect();
    rows.extend(labels.iter().zip(nodes).map(|(label, node)| {
        let (source, fingerprint) = (node.source.in_words(), &node.certificate.fingerprint);
        let problem =
            node.problem.as_ref().map(|it| format!("; the node {it}")).unwrap_or_default();
        (label.as_str(), format!("uses {source}: {fingerprint}{problem}"))
    }));
    properties(rows)
}

fn print_eap(eap: &EapCertificateView, format: FormatArgs) -> Done {
    let status = match &eap.certificate {
        Some(_) if eap.is_dedicated => "PEAP and EAP-TTLS use a dedicated certificate.",
        Some(_) => "PEAP and EAP-TTLS use the cluster certificate.",
        None => "No certificate is installed. PEAP and EAP-TTLS are unavailable.",
    };
    let rows = eap.certificate.clone().into_iter().flat_map(certificate_rows);
    format.print(eap, |_| properties([("status", status.to_owned())].into_iter().chain(rows)))?;
    eap.warnings.iter().for_each(|warning| print_note(warning));
    Ok(())
}

fn certificate_rows<'a>(certificate: HttpsCertificateView) -> [(&'a str, String); 5] {
    [
        ("names", certificate.names.join(", ")),
        ("issuer", certificate.issuer),
        ("expires", certificate.expires),
        ("fingerprint", certificate.fingerprint),
        ("key fingerprint", certificate.key_fingerprint),
    ]
}

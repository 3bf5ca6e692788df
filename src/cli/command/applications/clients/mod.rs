//! `application …`: manages the clients, such as VPN gateways.
//!
//! Each kind of client has a file with its flags and its rows in `show`.

mod adfs;
mod catalogue;
mod ldap;
mod policy;
mod privacyidea;
mod radius;
mod radsec;
mod rules;
mod sdk;
mod view;
mod web;

use clap::{Args, Subcommand};
use watchword_api::{
    AccessChange, AddApplication, ClientEdit, ClientProtocol, ClientSpec, ClientType, ClientView,
    EditApplication, EntraClientChange, LdapClientChange, ListApplications, OidcClientChange,
    PolicyChange, PrivacyIdeaChange, RadiusChange, RemoveApplication, ShowApplication,
    ShowApplicationSetup,
};

use self::adfs::{AdapterArgs, FarmArgs};
use self::catalogue::{FromCatalogueArgs, OneClientArgs};
use self::ldap::{BindArgs, NewLdapArgs};
use self::policy::PolicyArgs;
pub(crate) use self::policy::offer_passkey;
use self::privacyidea::NewPrivacyIdeaArgs;
use self::radius::{EditRadiusArgs, NewRadiusArgs};
use self::radsec::CertificateArgs;
pub(crate) use self::rules::RulesArgs;
use self::sdk::NewSdkArgs;
pub(crate) use self::view::{exempt_users_row, rule_rows};
use self::web::claims::{self, ClaimsArgs};
use self::web::entra::{self, EntraArgs};
use self::web::forward_auth::{self, ForwardAuthArgs};
use self::web::mapping::{self, MappingArgs};
use self::web::oidc::{self, OidcArgs};
use self::web::saml::{self, SamlArgs};
use self::web::{NewWebArgs, WebArgs, with_client_id};
use crate::client::connection::Connection;
use crate::command::applications::impact;
use crate::terminal::confirm::YesArgs;
use crate::terminal::output::{Format, FormatArgs, print_line, print_note};
use crate::{Done, Failure, ListArgs, NodeArgs};

#[derive(Subcommand)]
pub enum ClientCommand {
    /// Add an application
    #[command(subcommand)]
    Add(AddClientCommand),
    /// List the catalogue entries available for `application add from`
    #[command(after_help = "Example:\n  watchword application catalogue")]
    Catalogue(ListArgs),
    /// List all applications
    #[command(after_help = "Example:\n  watchword application list --format json")]
    List(ListArgs),
    /// Show an application's settings and policy
    Show(ShowClientArgs),
    /// Preview the claims, SAML attributes or headers that a web application would receive for a user
    Claims(ClaimsArgs),
    /// Show an application's requests from the last 10 minutes, including dropped requests
    #[command(after_help = "Example:\n  watchword application requests vpn")]
    Requests(OneClientArgs),
    /// Rotate a RADIUS shared secret or OpenID Connect client secret; by default, the previous secret remains valid for 24 hours
    #[command(
        after_help = "Examples:\n  watchword application secret vpn\n  watchword application secret vpn --revoke-now"
    )]
    Secret(catalogue::SecretArgs),
    /// Edit an application
    #[command(mut_args = policy::offer_passkey)]
    Edit(Box<EditClientArgs>),
    /// Download the AD FS adapter as a ZIP file
    Adapter(AdapterArgs),
    /// Remove an application
    Remove(RemoveClientArgs),
}

#[derive(Subcommand)]
pub enum AddClientCommand {
    /// Add a product from the catalogue, generate its secret and print setup instructions. The product's defaults
    /// override those listed here
    #[command(after_help = catalogue::EXAMPLES)]
    From(Box<FromCatalogueArgs>),
    /// Add a RADIUS client, such as a VPN gateway, Wi-Fi controller or PAM host
    #[command(after_help = radius::EXAMPLES)]
    Radius(Box<AddClientArgs<NewRadiusArgs>>),
    /// Add a RADIUS over TLS (RadSec) client or proxy that authenticates with a certificate
    #[command(after_help = radsec::EXAMPLES)]
    Radsec(Box<AddClientArgs<CertificateArgs>>),
    /// Add an application that calls the REST API with an API key
    #[command(after_help = sdk::EXAMPLES, mut_args = sdk::fit_help)]
    Sdk(Box<AddClientArgs<NewSdkArgs>>),
    /// Add an application that authenticates users by LDAP bind
    #[command(after_help = ldap::EXAMPLES, mut_args = ldap::fit_help)]
    Ldap(Box<AddClientArgs<NewLdapArgs>>),
    /// Add an application for Windows logon and RDP, or for another privacyIDEA plug-in
    #[command(name = "privacyidea", after_help = privacyidea::EXAMPLES, mut_args = privacyidea::fit_help)]
    PrivacyIdea(Box<AddClientArgs<NewPrivacyIdeaArgs>>),
    /// Add an AD FS farm that uses the Watchword adapter
    #[command(after_help = adfs::EXAMPLES, mut_args = adfs::fit_help)]
    Adfs(Box<AddClientArgs<FarmArgs>>),
    /// Add an OpenID Connect web application
    #[command(after_help = oidc::EXAMPLES, mut_args = oidc::fit_help)]
    Oidc(Box<AddClientArgs<NewWebArgs<OidcArgs>>>),
    /// Add a Microsoft Entra ID application that uses Watchword as an external MFA provider
    #[command(after_help = entra::EXAMPLES, mut_args = entra::fit_help)]
    Entra(Box<AddClientArgs<NewWebArgs<EntraArgs>>>),
    /// Add a SAML 2.0 web application or VPN gateway
    #[command(after_help = saml::EXAMPLES, mut_args = saml::fit_help)]
    Saml(Box<AddClientArgs<NewWebArgs<SamlArgs>>>),
    /// Add websites behind a reverse proxy: nginx, Traefik, Caddy, HAProxy or Envoy
    #[command(after_help = forward_auth::EXAMPLES, mut_args = forward_auth::fit_help)]
    ForwardAuth(Box<AddClientArgs<NewWebArgs<ForwardAuthArgs>>>),
}

#[derive(Args)]
pub struct AddClientArgs<Kind: Args> {
    /// Unique application name
    name: String,
    #[command(flatten)]
    kind: Kind,
    #[command(flatten)]
    policy: PolicyArgs,
    #[command(flatten)]
    yes: YesArgs,
    #[command(flatten)]
    node: NodeArgs,
    #[command(flatten)]
    format: FormatArgs,
}

#[derive(Args)]
#[command(after_help = "Example:\n  watchword application show vpn")]
pub struct ShowClientArgs {
    /// Application name
    name: String,
    #[command(flatten)]
    node: NodeArgs,
    #[command(flatten)]
    format: FormatArgs,
}

#[derive(Args)]
#[command(
    after_help = "Examples:\n  watchword application edit vpn --require-message-authenticator yes\n  \
                  watchword application edit vpn --allow-group VPN-Users --preview\n  \
                  watchword application edit vpn --secret-file new.secret --keep-old-secret 7d\n  \
                  watchword application edit vpn --remember 8h --remember-scope address\n  \
                  watchword application edit portal --passwordless yes --remember-browser 30d\n  \
                  watchword application edit vpn --second-factor app --second-factor-of 'guests: text,call'\n  \
                  watchword application edit vpn --reply Filter-Id=vpn --reply 'staff: Class=staff'\n  \
                  watchword application edit wiki --lookup-account svc-wiki --burst 5s"
)]
pub struct EditClientArgs {
    /// Application name
    name: String,
    /// New application name
    #[arg(long, value_name = "NAME")]
    rename: Option<String>,
    /// Show which users of the last 30 days the change would affect, and save nothing
    #[arg(long)]
    preview: bool,
    /// Stop using a shared policy; the application keeps a copy of its rules
    #[arg(long, conflicts_with = "shared_policy")]
    own_policy: bool,
    /// IP address or CIDR range; can be repeated. Replaces the current list
    #[arg(long = "address", value_name = "CIDR")]
    addresses: Option<Vec<String>>,
    #[command(flatten)]
    radius: EditRadiusArgs,
    #[command(flatten)]
    certificate: CertificateArgs,
    #[command(flatten)]
    binds: BindArgs,
    #[command(flatten)]
    farm: FarmArgs,
    #[command(flatten)]
    oidc: OidcArgs,
    /// Generate a new OpenID Connect client secret and revoke the previous one immediately. To keep the previous secret
    /// valid for 24 hours, use `application secret` instead
    #[arg(long)]
    new_secret: bool,
    #[command(flatten)]
    entra: EntraArgs,
    #[command(flatten)]
    saml: SamlArgs,
    #[command(flatten)]
    proxy: ForwardAuthArgs,
    #[command(flatten)]
    mapping: MappingArgs,
    /// Add a claim, SAML attribute or header, or replace the one with this name, and keep the
    /// others; can be repeated
    #[arg(long = "add-attribute", value_name = "NAME=VALUE")]
    add_attributes: Vec<String>,
    /// Remove a claim, SAML attribute or header, and keep the others; can be repeated
    #[arg(long = "remove-attribute", value_name = "NAME")]
    remove_attributes: Vec<String>,
    #[command(flatten)]
    policy: PolicyArgs,
    #[command(flatten)]
    web: WebArgs,
    #[command(flatten)]
    yes: YesArgs,
    #[command(flatten)]
    node: NodeArgs,
    #[command(flatten)]
    format: FormatArgs,
}

#[derive(Args)]
#[command(after_help = "Example:\n  watchword application remove vpn")]
pub struct RemoveClientArgs {
    /// Application name
    name: String,
    #[command(flatten)]
    yes: YesArgs,
    #[command(flatten)]
    node: NodeArgs,
}

pub fn run(command: ClientCommand) -> Done {
    match command {
        ClientCommand::Add(AddClientCommand::Radius(args)) => add(*args, NewRadiusArgs::protocol),
        ClientCommand::Add(AddClientCommand::Radsec(args)) => add(*args, CertificateArgs::protocol),
        ClientCommand::Add(AddClientCommand::Sdk(args)) => add(*args, NewSdkArgs::protocol),
        ClientCommand::Add(AddClientCommand::Ldap(args)) => add(*args, NewLdapArgs::protocol),
        ClientCommand::Add(AddClientCommand::PrivacyIdea(args)) => {
            add(*args, NewPrivacyIdeaArgs::protocol)
        }
        ClientCommand::Add(AddClientCommand::Adfs(args)) => add(*args, FarmArgs::protocol),
        ClientCommand::Add(AddClientCommand::Oidc(args)) => add_web(*args, OidcArgs::protocol),
        ClientCommand::Add(AddClientCommand::Entra(args)) => add_web(*args, EntraArgs::protocol),
        ClientCommand::Add(AddClientCommand::Saml(args)) => add_web(*args, SamlArgs::protocol),
        ClientCommand::Add(AddClientCommand::ForwardAuth(args)) => {
            add_web(*args, ForwardAuthArgs::protocol)
        }
        ClientCommand::Add(AddClientCommand::From(args)) => catalogue::add(*args),
        ClientCommand::Catalogue(args) => catalogue::list(&args),
        ClientCommand::Claims(args) => claims::show(args),
        ClientCommand::Requests(args) => catalogue::requests(args),
        ClientCommand::Secret(args) => catalogue::renew_secret(args),
        ClientCommand::Adapter(args) => adfs::write_adapter(&args),
        ClientCommand::List(args) => {
            let clients = args.node.call(ListApplications {})?;
            args.format.print(&clients, |clients| view::listing(clients))
        }
        ClientCommand::Show(args) => {
            let node = Connection::open(&args.node)?;
            let client = node.call(ShowApplication { name: args.name })?.record;
            args.format.print(&client, view::show)?;
            print_setup(&node, &client, args.format)
        }
        ClientCommand::Edit(args) => edit(*args),
        ClientCommand::Remove(args) => {
            let node = Connection::open(&args.node)?;
            args.yes.confirm(|| {
                let ClientView { name, known_by, .. } =
                    node.call(ShowApplication { name: args.name.clone() })?.record;
                Ok(format!("Remove application {name} ({})?", known_by.join(", ")))
            })?;
            node.call(RemoveApplication { name: args.name.clone() })?;
            print_line(&format!("application {} removed", args.name))
        }
    }
}

fn add<Kind: Args>(
    args: AddClientArgs<Kind>,
    protocol: fn(Kind) -> Result<ClientProtocol, Failure>,
) -> Done {
    let body = ClientSpec {
        name: args.name,
        protocol: protocol(args.kind)?,
        policy: args.policy.change(),
    };
    confirm_risks(&body.policy, &args.yes)?;
    add_spec(body, &args.node, args.format)
}

fn add_web<Kind: Args>(
    args: AddClientArgs<NewWebArgs<Kind>>,
    protocol: fn(Kind) -> Result<ClientProtocol, Failure>,
) -> Done {
    let NewWebArgs { kind, mapping, common } = args.kind;
    let body = ClientSpec {
        name: args.name,
        protocol: with_client_id(mapping.with(protocol(kind)?)?, common.client_id.clone())?,
        policy: common.with(args.policy.change()),
    };
    confirm_risks(&body.policy, &args.yes)?;
    add_spec(body, &args.node, args.format)
}

fn add_spec(body: ClientSpec, node: &NodeArgs, format: FormatArgs) -> Done {
    let node = Connection::open(node)?;
    let client = node.call(AddApplication { body })?;
    warn(&client.warnings());
    if client.kind == ClientType::Sdk {
        print_note(&format!("next, create an API key: watchword key add {}", client.name));
    }
    format.print(&client, |client| view::listing(std::slice::from_ref(client)))?;
    print_setup(&node, &client, format)?;
    if client.kind == ClientType::Adfs {
        print_note(&format!(
            "next, download the adapter: watchword application adapter {} watchword-adfs.zip",
            client.name
        ));
        print_note(&format!("then create an API key: watchword key add {}", client.name));
    }
    if client.ldap.is_some_and(|ldap| ldap.lookup_accounts.is_empty()) {
        print_note(&format!(
            "if the application uses a service account for searches, run: watchword application \
             edit {} --lookup-account ACCOUNT",
            client.name
        ));
    }
    Ok(())
}

fn edit(args: EditClientArgs) -> Done {
    let changes = [
        args.radius.change()?,
        args.certificate.change()?,
        args.binds.change(),
        args.farm.change(),
        args.oidc.change(args.new_secret),
        args.entra.change()?,
        args.saml.change()?,
        args.proxy.change(),
    ];
    let mut changes = changes.into_iter().flatten();
    let mut protocol = changes.next();
    if let (Some(one), Some(other)) = (&protocol, changes.next()) {
        return Err(Failure::new(format!(
            "options for {} applications cannot be combined with options for {} applications",
            one.kind(),
            other.kind()
        )));
    }
    let node = Connection::open(&args.node)?;
    // If the request is repeated, the client has its new name already.
    let names = [Some(&args.name), args.rename.as_ref()];
    if args.web.client_id.is_some() {
        let change =
            protocol.unwrap_or_else(|| match kind_of(&node, names.into_iter().flatten()) {
                Some(ClientType::Entra) => ClientProtocol::Entra(EntraClientChange::default()),
                _ => ClientProtocol::Oidc(OidcClientChange::default()),
            });
        protocol = Some(with_client_id(change, args.web.client_id.clone())?);
    }
    if args.mapping.is_given() {
        let change = match protocol {
            Some(change) => change,
            None => mapping::empty_change(kind_of(&node, names.into_iter().flatten()))?,
        };
        protocol = Some(args.mapping.with(change)?);
    }
    if let Some(addresses) = args.addresses {
        let change =
            protocol.unwrap_or_else(|| match kind_of(&node, names.into_iter().flatten()) {
                Some(ClientType::Ldap) => ClientProtocol::Ldap(LdapClientChange::default()),
                Some(ClientType::PrivacyIdea) => {
                    ClientProtocol::PrivacyIdea(PrivacyIdeaChange::default())
                }
                _ => ClientProtocol::Radius(RadiusChange::default()),
            });
        protocol = Some(with_addresses(change, addresses)?);
    }
    let mut policy = args.web.with(args.policy.change());
    if args.own_policy {
        policy.shared_policy = Some(String::new());
    }
    let has_group_flag = policy.groups.is_some();
    let body = ClientEdit {
        name: args.rename,
        protocol,
        policy,
        add_attributes: args.add_attributes,
        remove_attributes: args.remove_attributes,
    };
    if args.preview {
        let change = AccessChange::Application { name: args.name, edit: body };
        return impact::preview(&args.node, &change, args.format);
    }
    confirm_risks(&body.policy, &args.yes)?;
    let client = node.call(EditApplication { name: args.name, body })?.record;
    // The empty value of `--group` may be a variable that a script has forgotten to set.
    if has_group_flag && client.allowed_groups.is_empty() {
        warn([&format!("--group is empty, so all users can sign in to {}", client.name)]);
    }
    warn(&client.warnings());
    args.format.print(&client, view::show)?;
    print_setup(&node, &client, args.format)
}

/// The kind of the client that has one of these names. If there is none, the edit itself says why.
fn kind_of<'a>(
    node: &Connection,
    mut names: impl Iterator<Item = &'a String>,
) -> Option<ClientType> {
    let found = names.find_map(|name| node.call(ShowApplication { name: name.clone() }).ok());
    found.map(|client| client.record.kind)
}

fn with_addresses(
    change: ClientProtocol,
    addresses: Vec<String>,
) -> Result<ClientProtocol, Failure> {
    let addresses = Some(addresses);
    match change {
        ClientProtocol::Radius(it) => Ok(ClientProtocol::Radius(RadiusChange { addresses, ..it })),
        ClientProtocol::Ldap(it) => Ok(ClientProtocol::Ldap(LdapClientChange { addresses, ..it })),
        ClientProtocol::PrivacyIdea(_) => {
            Ok(ClientProtocol::PrivacyIdea(PrivacyIdeaChange { addresses }))
        }
        ClientProtocol::Adfs(_) => Err(Failure::new(
            "--address does not apply to AD FS farms, which are identified by API key",
        )),
        ClientProtocol::Radsec(_) | ClientProtocol::Sdk(_) => Err(Failure::new(
            "an application can be identified by IP address or by certificate, but not both",
        )),
        ClientProtocol::Oidc(_)
        | ClientProtocol::Entra(_)
        | ClientProtocol::Saml(_)
        | ClientProtocol::ForwardAuth(_) => {
            Err(Failure::new("--address does not apply to web applications"))
        }
    }
}

/// Tells people what to enter in the application, and warns of what would keep it from working.
fn print_setup(node: &Connection, client: &ClientView, format: FormatArgs) -> Done {
    if !client.kind.has_setup() && client.catalogue_entry.is_none() {
        return Ok(());
    }
    let secret = client.oidc.as_ref().and_then(|oidc| oidc.secret.as_ref());
    if let Some(secret) = secret.filter(|_| format.format == Format::Table) {
        print_line("")?;
        print_line(&format!("the secret of {}, shown only now: {secret}", client.name))?;
    }
    // The command has done its work, so this must not make it fail.
    let mut setup = match node.call(ShowApplicationSetup { name: client.name.clone() }) {
        Ok(setup) => setup,
        Err(Failure(reason)) => {
            warn([&format!("cannot retrieve the setup instructions: {reason}")]);
            return Ok(());
        }
    };
    if let Some(secret) = secret {
        setup.show_secret(secret);
    }
    if format.format == Format::Table {
        print_line("")?;
        format.print(&setup, view::setup)?;
        if client.catalogue_entry.is_some() {
            catalogue::print_recipe(&setup)?;
        }
    }
    warn(&setup.warnings);
    Ok(())
}

/// Asks at a terminal before a risky value in `change` is saved.
pub(crate) fn confirm_risks(change: &PolicyChange, yes: &YesArgs) -> Done {
    change.risks().iter().try_for_each(|risk| {
        yes.confirm_reversible(&format!("With these rules, {}. Save them?", risk.effect()))
    })
}

/// Prints warnings about a client. The change was still made.
pub(super) fn warn<'a>(warnings: impl IntoIterator<Item = &'a String>) {
    for warning in warnings {
        print_note(&format!("watchword: warning: {warning}"));
    }
}

//! Applications that bind by LDAP.

use std::time::Duration;

use clap::{Arg, Args};
use watchword_api::{ClientProtocol, LdapClientChange, LdapClientView};
use watchword_base::clock::in_ms;

use super::view::{Row, yes_or_no_text};
use crate::Failure;
use crate::terminal::value_parser::yes_or_no;

pub(super) const EXAMPLES: &str = "Examples:\n  \
    watchword application add ldap wiki --address 192.0.2.30 --lookup-account svc-wiki\n  \
    watchword application add ldap git --address 192.0.2.31 --first-factor corp --burst 5s \\\n    \
    --lookup-account 'CN=git,OU=Services,DC=corp,DC=example,DC=org' --exempt unenrolled:2027-02-01\n\n\
    The nodes must listen for LDAP: set ldap.port and ldap.tls_port (see docs/applications/ldap.md).";

#[derive(Args)]
pub struct NewLdapArgs {
    /// Source IP address or CIDR range of the application; can be repeated. If the ranges of two applications overlap,
    /// the more specific one applies
    #[arg(long = "address", value_name = "CIDR", required = true)]
    addresses: Vec<String>,
    #[command(flatten)]
    binds: BindArgs,
}

impl NewLdapArgs {
    pub(super) fn protocol(self) -> Result<ClientProtocol, Failure> {
        let addresses = Some(self.addresses);
        Ok(ClientProtocol::Ldap(LdapClientChange { addresses, ..self.binds.fields() }))
    }
}

/// How an LDAP application binds; what is absent keeps its value.
#[derive(Args)]
pub(super) struct BindArgs {
    /// Service account that the LDAP application uses for searches, as a username or DN; exempt from MFA. Can be
    /// repeated. Replaces the current list; an empty value clears it
    #[arg(long = "lookup-account", value_name = "ACCOUNT")]
    lookup_accounts: Option<Vec<String>>,
    /// How long a user's MFA response is reused for later LDAP binds; binds that were waiting for it always
    /// share it [default: 0s, or 5s with --burst-passcodes]
    #[arg(long, value_name = "TIME", value_parser = humantime::parse_duration)]
    burst: Option<Duration>,
    /// With --burst 0s, prompt separately even for LDAP binds that arrive at the same time [default: no]
    #[arg(long, value_parser = yes_or_no())]
    prompt_each_bind: Option<bool>,
    /// Accept the same password and passcode again from the same IP address within the --burst
    /// window, for LDAP applications that bind several times per sign-in [default: no]
    #[arg(long, value_parser = yes_or_no())]
    burst_passcodes: Option<bool>,
    /// Require TLS for LDAP binds that include a password, except from loopback [default: yes]
    #[arg(long, value_parser = yes_or_no())]
    require_tls: Option<bool>,
    /// Include the reason when an LDAP bind is denied; this can reveal that the password was correct [default: no]
    #[arg(long, value_parser = yes_or_no())]
    tell_reasons: Option<bool>,
    /// Let an LDAP application without a directory search for groups, and its service accounts list users [default: yes]
    #[arg(long, value_parser = yes_or_no())]
    listing: Option<bool>,
}

impl BindArgs {
    /// `None` if none of the flags is given.
    pub(super) fn change(self) -> Option<ClientProtocol> {
        let change = self.fields();
        (change != LdapClientChange::default()).then_some(ClientProtocol::Ldap(change))
    }

    fn fields(self) -> LdapClientChange {
        LdapClientChange {
            addresses: None,
            lookup_accounts: self.lookup_accounts,
            burst_ms: self.burst.map(in_ms),
            prompt_each_bind: self.prompt_each_bind,
            burst_passcodes: self.burst_passcodes,
            require_tls: self.require_tls,
            tell_reasons: self.tell_reasons,
            listing: self.listing,
        }
    }
}

/// Fits the help of a common flag to LDAP, or hides a flag that does nothing there.
pub(super) fn fit_help(flag: Arg) -> Arg {
    match flag.get_id().as_str() {
        "first_factor" => flag.value_name("DIRECTORY|local").help(
            "Primary authentication: an LDAP directory, or local (Watchword passwords) \
             [default: the LDAP directory if only one exists, or local if none exists]",
        ),
        "remember_scope" => flag.help(
            "Where remembered MFA applies: user (all applications with this scope) or client \
             (this application only) [default: client]",
        ),
        "timeout" => flag.help("Bind timeout configured in the application [default: 120s]"),
        "number_matching" | "trusted_networks" | "denied_networks" | "reply" | "reply_filter"
        | "eap" => flag.hide(true),
        _ => flag,
    }
}

pub(super) fn rows(ldap: &LdapClientView) -> Vec<Row> {
    let accounts = match ldap.lookup_accounts.is_empty() {
        true => "none".to_owned(),
        false => ldap.lookup_accounts.join("\n"),
    };
    let burst = humantime::format_duration(Duration::from_millis(ldap.burst_ms));
    vec![
        ("service accounts", accounts),
        ("MFA reuse window", burst.to_string()),
        ("prompt for each bind", yes_or_no_text(ldap.prompt_each_bind)),
        ("repeated passcodes", yes_or_no_text(ldap.burst_passcodes)),
        ("TLS required", yes_or_no_text(ldap.require_tls)),
        ("show denial reasons", yes_or_no_text(ldap.tell_reasons)),
        ("list own users and groups", yes_or_no_text(ldap.listing)),
    ]
}

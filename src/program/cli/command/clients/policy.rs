//! The flags that every kind of client has: how its users are authenticated.

use std::time::Duration;

use clap::{Arg, Args};
use watchword_api::PolicyChange;
use watchword_base::clock::in_ms;
use watchword_core::client::{PasscodeInput, Scope};

use crate::cli::terminal::value_parser::{words, yes_or_no};

/// How the client's users are authenticated; what is absent keeps its value.
#[derive(Args)]
pub(super) struct PolicyArgs {
    /// Who checks the password: none (the client does), or a list of directories and local (Watchword); the first in the
    /// list that knows the user decides [default: local]
    #[arg(long, value_name = "none|SOURCE,…")]
    first_factor: Option<String>,
    /// Whether Watchword refuses names that belong to no user; no lets them in by the first factor alone [default: yes]
    #[arg(long, value_parser = yes_or_no())]
    require_user_match: Option<bool>,
    /// How users type password and passcode [default: auto]
    #[arg(long, value_parser = words::<PasscodeInput>(&["auto", "challenge", "separator", "appended"]))]
    passcode_input: Option<PasscodeInput>,
    /// What users log in to, in words that they know; SMS, the app and reports show it [default: the client's name]
    #[arg(long, value_name = "TEXT")]
    application: Option<String>,
    /// What users must show besides the first factor: none, any (whatever the user has), or one of a list of factors;
    /// Watchword asks for the first in the list that the user has [default: any]
    #[arg(long, value_name = "none|any|totp,hotp,app,text,call,recovery,questions")]
    second_factor: Option<String>,
    /// The same for the users of one group; may be repeated, and the first group that a user is in counts. Replaces all
    /// earlier ones; an empty value removes them
    #[arg(long, value_name = "GROUP: FACTORS")]
    second_factor_of: Option<Vec<String>>,
    /// Whether the login shows a number that users must enter in the app to approve it; for clients that can show a
    /// challenge [default: no]
    #[arg(long, value_parser = yes_or_no())]
    number_matching: Option<bool>,
    /// Users who need no second factor: disabled (users who are disabled; refused otherwise), undelivered (users without
    /// token and app, while no provider can be reached), unenrolled (users who never had a device, until that date)
    /// [default: none]
    #[arg(long, value_name = "none|disabled,undelivered,unenrolled:DATE")]
    exempt: Option<String>,
    /// Network whose users need no second factor, if the client names their address (--address-attribute) in a signed
    /// request; may be repeated. Replaces all earlier ones; an empty value removes them
    #[arg(long = "trusted-network", value_name = "CIDR")]
    trusted_networks: Option<Vec<String>>,
    /// How long after a login with both factors Watchword does not ask for the second one again; 0s: it always asks
    /// [default: 0s]
    #[arg(long, value_name = "TIME", value_parser = humantime::parse_duration)]
    remember: Option<Duration>,
    /// Where it does not ask again: at all clients with the scope user, at this client, or at this client from the same
    /// address [default: address]
    #[arg(long, value_parser = words::<Scope>(&["user", "client", "address"]))]
    remember_scope: Option<Scope>,
    /// How long the client waits for an answer, with all its retries [default: 10s]
    #[arg(long, value_name = "TIME", value_parser = humantime::parse_duration)]
    timeout: Option<Duration>,
    /// Requests per second that one node accepts from the client; 0: no limit [default: 0]
    #[arg(long, value_name = "NUMBER")]
    rate: Option<u32>,
    /// Attribute that the client gets for accepted users, or for those of one group; may be repeated. Replaces all earlier
    /// ones; an empty value removes them
    #[arg(long = "reply", value_name = "[GROUP: ]NAME=VALUE")]
    reply: Option<Vec<String>>,
    /// Which attributes the client gets from a RADIUS server that checks the passwords [default: all]
    #[arg(long, value_name = "all|only:NAME,…|except:NAME,…")]
    reply_filter: Option<String>,
    /// RADIUS directory of the MFA server that Watchword replaces: it checks both factors of users who never had a device.
    /// For RADIUS clients and portal; replaces --exempt unenrolled [default: none]
    #[arg(long, value_name = "none|DIRECTORY")]
    old_server: Option<String>,
    /// The day from which the old server is no longer asked, such as 2027-03-31
    #[arg(long, value_name = "DATE")]
    old_server_until: Option<String>,
    /// RADIUS attribute in which the client sends the user's address, such as PaloAlto-Client-Source-IP
    /// [default: Calling-Station-Id]
    #[arg(long, value_name = "NAME")]
    address_attribute: Option<String>,
    /// EAP methods that the nodes offer to a RADIUS client's devices, the preferred one first: peap-mschapv2, peap-gtc,
    /// ttls-pap, ttls-mschapv2, mschapv2; none: they pass EAP on to a RADIUS directory [default: none]
    #[arg(long, value_name = "none|METHOD,…")]
    eap: Option<String>,
}

/// For `application edit`: the client may have a sign-in page, and only there do passkeys work.
pub(super) fn offer_passkey(flag: Arg) -> Arg {
    match flag.get_id().as_str() {
        "second_factor" => {
            flag.value_name("none|any|passkey,totp,hotp,app,text,call,recovery,questions")
        }
        _ => flag,
    }
}

impl PolicyArgs {
    pub(super) fn change(self) -> PolicyChange {
        // An empty value removes all networks.
        let trusted_networks = self.trusted_networks.map(|mut networks| {
            networks.retain(|network| !network.is_empty());
            networks
        });
        PolicyChange {
            first_factor: self.first_factor,
            require_user_match: self.require_user_match,
            passcode_input: self.passcode_input,
            application: self.application,
            second_factor: self.second_factor,
            second_factor_of: self.second_factor_of,
            number_matching: self.number_matching,
            exempt: self.exempt,
            trusted_networks,
            remember_seconds: self.remember.map(|time| time.as_secs()),
            remember_scope: self.remember_scope,
            timeout_ms: self.timeout.map(in_ms),
            rate: self.rate,
            reply: self.reply,
            reply_filter: self.reply_filter,
            old_server: self.old_server,
            old_server_until: self.old_server_until,
            address_attribute: self.address_attribute,
            eap: self.eap.map(|methods| match methods.trim() {
                "" | "none" => Vec::new(),
                methods => methods.split(',').map(str::to_owned).collect(),
            }),
            ..PolicyChange::default()
        }
    }
}

/// The rules of a sign-in page. The built-in clients and web applications have one.
#[derive(Args)]
pub(super) struct BrowserArgs {
    /// Whether a passkey that verifies its user signs in without a password; for portal, console and web applications [default: no]
    #[arg(long, value_parser = yes_or_no())]
    passkey_alone: Option<bool>,
    /// How long people may have a browser remembered, in place of the second factor; for portal and web applications. A
    /// shorter time ends all that are remembered; 0s: none is [default: 0s]
    #[arg(long, value_name = "TIME", value_parser = humantime::parse_duration)]
    remember_browser: Option<Duration>,
}

impl BrowserArgs {
    /// The `other` changes with these.
    pub(super) fn with(self, other: PolicyChange) -> PolicyChange {
        let remember_browser_seconds = self.remember_browser.map(|time| time.as_secs());
        PolicyChange { passkey_alone: self.passkey_alone, remember_browser_seconds, ..other }
    }
}

//! The flags that every kind of client has: how its users are authenticated.

use std::time::Duration;

use clap::builder::NonEmptyStringValueParser;
use clap::{Arg, Args};
use watchword_api::{AttributeFilter, PasswordSources, PolicyChange, TextOf};
use watchword_base::clock::in_ms;
use watchword_core::client::PasscodeInput;

use super::rules::RulesArgs;
use crate::terminal::value_parser::{words, yes_or_no};

/// How the client's users are authenticated; what is absent keeps its value.
#[derive(Args)]
pub(super) struct PolicyArgs {
    /// Group whose members can sign in; can be repeated. Replaces the current list [default: all users]
    #[arg(long = "allow-group", value_name = "GROUP")]
    allowed_groups: Option<Vec<String>>,
    /// Allow all users to sign in, and remove the allowed groups
    #[arg(long, conflicts_with = "allowed_groups")]
    allow_all_users: bool,
    /// Shared policy that provides the allowed methods, exemptions, networks and remembered MFA
    #[arg(long = "policy", value_name = "NAME", value_parser = NonEmptyStringValueParser::new())]
    shared_policy: Option<String>,
    /// Primary authentication: none (the application verifies the password), user-source (the directory that each
    /// user is synced from, otherwise Watchword), or a list of directories and local (Watchword passwords), of which
    /// the first that contains the user is used [default: user-source, where the protocol allows it]
    #[arg(long, value_name = "none|SOURCE,…")]
    first_factor: Option<TextOf<PasswordSources>>,
    /// How users enter their password and passcode [default: auto]
    #[arg(long, value_parser = words::<PasscodeInput>(&["auto", "challenge", "separator", "appended"]))]
    passcode_input: Option<PasscodeInput>,
    /// Display name shown in SMS messages, the Watchword app and reports [default: the application name]
    #[arg(long, value_name = "TEXT")]
    application: Option<String>,
    #[command(flatten)]
    rules: RulesArgs,
    /// Require number matching for push notifications; the application must be able to display a challenge [default:
    /// no]
    #[arg(long, value_parser = yes_or_no())]
    number_matching: Option<bool>,
    /// Timeout configured in the application, including all retries [default: 10s]
    #[arg(long, value_name = "TIME", value_parser = humantime::parse_duration)]
    timeout: Option<Duration>,
    /// Rate limit per node, in requests per second; set to 0 for no limit [default: 0]
    #[arg(long, value_name = "NUMBER")]
    rate: Option<u32>,
    /// Reply attribute returned on successful sign-in, for all users or for one group; can be repeated. Replaces the
    /// current list; an empty value clears it
    #[arg(long = "reply", value_name = "[GROUP: ]NAME=VALUE")]
    reply: Option<Vec<String>>,
    /// Reply attributes to pass through from the RADIUS server used for primary authentication [default: all]
    #[arg(long, value_name = "all|only:NAME,…|except:NAME,…")]
    reply_filter: Option<TextOf<AttributeFilter>>,
    /// Legacy MFA server (a RADIUS directory) that verifies both factors for users who have never enrolled. Applies to
    /// RADIUS clients and the portal; replaces --exempt unenrolled [default: none]
    #[arg(long, value_name = "none|DIRECTORY")]
    old_server: Option<String>,
    /// Date on which forwarding to the legacy MFA server stops, such as 2027-03-31, in the time zone of the
    /// user.time_zone setting; or a duration, such as 2h
    #[arg(long, value_name = "DATE")]
    old_server_until: Option<String>,
    /// RADIUS attribute that contains the user's IP address, such as PaloAlto-Client-Source-IP [default:
    /// Calling-Station-Id]
    #[arg(long, value_name = "NAME")]
    address_attribute: Option<String>,
    /// EAP methods to offer, in order of preference: peap-mschapv2, peap-gtc, ttls-pap, ttls-mschapv2, mschapv2. If set
    /// to none, EAP requests are forwarded to a RADIUS directory [default: none]
    #[arg(long, value_name = "none|METHOD,…")]
    eap: Option<String>,
    /// End the sessions of users who lose access (RFC 5176): a preset (standard, strongswan, hostapd, fortigate,
    /// cisco) or a list of attributes [default: none]
    #[arg(long, value_name = "none|PRESET|ATTRIBUTE,…")]
    disconnect: Option<String>,
    /// Destination of Disconnect-Requests; use nas-ip behind a load balancer [default: source]
    #[arg(long, value_name = "source|nas-ip|ADDRESS")]
    disconnect_address: Option<String>,
    /// UDP port for Disconnect-Requests [default: 3799; 1700 for cisco]
    #[arg(long, value_name = "PORT")]
    disconnect_port: Option<u16>,
    /// Number of users per hour who can be disconnected without approval [default: 25]
    #[arg(long, value_name = "NUMBER")]
    disconnect_limit: Option<u32>,
}

/// For `application edit` and shared policies: a client may have a sign-in page, and only there do
/// passkeys work.
pub(crate) fn offer_passkey(flag: Arg) -> Arg {
    match flag.get_id().as_str() {
        "second_factor" => {
            flag.value_name("none|any|passkey,totp,hotp,app,text,call,recovery,questions")
        }
        _ => flag,
    }
}

impl PolicyArgs {
    pub(super) fn change(self) -> PolicyChange {
        PolicyChange {
            allowed_groups: self.allowed_groups,
            allow_all_users: self.allow_all_users.then_some(true),
            shared_policy: self.shared_policy,
            first_factor: self.first_factor,
            passcode_input: self.passcode_input,
            application: self.application,
            number_matching: self.number_matching,
            timeout_ms: self.timeout.map(in_ms),
            rate: self.rate,
            reply: self.reply,
            reply_filter: self.reply_filter,
            old_server: self.old_server,
            old_server_until: self.old_server_until,
            address_attribute: self.address_attribute,
            disconnect: self.disconnect,
            disconnect_address: self.disconnect_address,
            disconnect_port: self.disconnect_port,
            disconnect_limit: self.disconnect_limit,
            eap: self.eap.map(|methods| match methods.trim() {
                "" | "none" => Vec::new(),
                methods => methods.split(',').map(str::to_owned).collect(),
            }),
            ..PolicyChange::from(self.rules.change())
        }
    }
}

/// The rules of a sign-in page. The built-in clients and web applications have one.
#[derive(Args)]
pub(super) struct BrowserArgs {
    /// Allow passwordless sign-in with a passkey that performs user verification (portal, console and web applications)
    /// [default: no]
    #[arg(long = "passwordless", value_name = "PASSWORDLESS", value_parser = yes_or_no())]
    passkey_alone: Option<bool>,
    /// How long a remembered browser can skip MFA (portal and web applications). Reducing this value revokes all
    /// remembered browsers; 0s disables the feature [default: 0s]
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

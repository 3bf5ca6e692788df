//! The flags for the rules that an application's own policy and a shared policy both have.

use std::time::Duration;

use clap::Args;
use watchword_api::{
    AllowedMethods, ExemptionExpiry, ExpiringExemption, GroupMethods, PasskeyGrade,
    PolicyExemptions, PolicyRulesChange, TextOf,
};
use watchword_core::client::Scope;

use crate::terminal::value_parser::{words, yes_or_no};

/// What is absent keeps its value.
#[derive(Args)]
pub(crate) struct RulesArgs {
    /// Deny unknown users; if set to no, they can sign in without MFA after primary authentication [default: yes]
    #[arg(long, value_parser = yes_or_no())]
    require_user_match: Option<bool>,
    /// Allowed methods: none (no MFA), any, or a list of methods. Users are prompted for the first listed method they
    /// have enrolled [default: any]
    #[arg(long, value_name = "none|any|totp,hotp,app,text,call,recovery,questions")]
    second_factor: Option<TextOf<AllowedMethods>>,
    /// Allowed methods for a specific group; can be repeated, and the first matching group applies. Replaces the
    /// current list; an empty value clears it
    #[arg(long, value_name = "GROUP: FACTORS")]
    second_factor_of: Option<Vec<TextOf<GroupMethods>>>,
    /// Allowed passkeys: any, device-bound (not synced) or attested (verified by an attestation root). To require a
    /// passkey, also set --second-factor passkey [default: any]
    #[arg(long, value_parser = words::<PasskeyGrade>(&["any", "device-bound", "attested"]))]
    passkeys: Option<PasskeyGrade>,
    /// Allowed security key model, which must be attested; can be repeated. Replaces the current list; an empty value
    /// clears it [default: all models]
    #[arg(long = "passkey-model", value_name = "AAGUID")]
    passkey_models: Option<Vec<String>>,
    /// Users exempt from MFA: disabled (disabled users, who are otherwise denied), undelivered (users with no token or
    /// app, while no provider is reachable), unenrolled (users who have never enrolled, until DATE starts in the
    /// time zone of the user.time_zone setting, or for a duration, such as unenrolled:2h) [default: none]
    #[arg(long, value_name = "none|disabled,undelivered,unenrolled:DATE")]
    exempt: Option<TextOf<PolicyExemptions>>,
    /// How long to remember MFA after a successful sign-in; 0s requires MFA every time [default: 0s]
    #[arg(long, value_name = "TIME", value_parser = humantime::parse_duration)]
    remember: Option<Duration>,
    /// Where remembered MFA applies: user (all applications with this scope), client (this application) or address
    /// (this application, from the same IP address) [default: address]
    #[arg(long, value_parser = words::<Scope>(&["user", "client", "address"]))]
    remember_scope: Option<Scope>,
    /// Trusted network from which MFA is not required. The application must send the user's IP address
    /// (--address-attribute) in a signed request. Can be repeated. Replaces the current list; an empty value clears it
    #[arg(long = "trusted-network", value_name = "CIDR")]
    trusted_networks: Option<Vec<String>>,
    /// Network from which sign-ins are denied. The application must send the user's IP address. Can be repeated.
    /// Replaces the current list; an empty value clears it
    #[arg(long = "deny-network", value_name = "CIDR")]
    denied_networks: Option<Vec<String>>,
    /// Last day of an exemption, such as password-only=2027-03-31, in the time zone of the user.time_zone setting;
    /// or a duration, such as password-only=2h; or an RFC 3339 time. Exemptions: password-only, group:NAME,
    /// trusted-network:CIDR, unknown-users, disabled, undelivered. Can be repeated. Replaces the current list;
    /// EXEMPTION=never sets no date
    #[arg(long = "expire", value_name = "EXEMPTION=DATE", value_parser = parse_expiry)]
    expiries: Option<Vec<ExemptionExpiry>>,
}

impl RulesArgs {
    pub(crate) fn change(self) -> PolicyRulesChange {
        // An empty value removes all networks.
        let without_empty = |mut networks: Vec<String>| {
            networks.retain(|network| !network.is_empty());
            networks
        };
        PolicyRulesChange {
            require_user_match: self.require_user_match,
            second_factor: self.second_factor,
            second_factor_of: self.second_factor_of,
            exempt: self.exempt,
            trusted_networks: self.trusted_networks.map(without_empty),
            denied_networks: self.denied_networks.map(without_empty),
            remember_seconds: self.remember.map(|time| time.as_secs()),
            remember_scope: self.remember_scope,
            remember_browser_seconds: None,
            expiries: self.expiries,
            passkeys: self.passkeys,
            passkey_models: self.passkey_models,
        }
    }
}

fn parse_expiry(text: &str) -> Result<ExemptionExpiry, &'static str> {
    let (what, until) = text.rsplit_once('=').ok_or(
        "use the format EXEMPTION=DATE, such as password-only=2027-03-31 or password-only=2h",
    )?;
    let (word, name) = what.split_once(':').map_or((what, None), |(word, name)| (word, Some(name)));
    let exemption = match word {
        "password-only" => ExpiringExemption::PasswordOnly,
        "group" => ExpiringExemption::Group,
        "trusted-network" => ExpiringExemption::TrustedNetwork,
        "unknown-users" => ExpiringExemption::UnknownUsers,
        "disabled" => ExpiringExemption::DisabledUsers,
        "undelivered" => ExpiringExemption::Undelivered,
        _ => {
            return Err("valid exemptions: password-only, group:NAME, trusted-network:CIDR, \
                        unknown-users, disabled, undelivered");
        }
    };
    Ok(ExemptionExpiry {
        exemption,
        name: name.map(str::to_owned),
        until: until.to_owned(),
        may_have_passed: false,
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_name_in_an_expiry_may_contain_the_separators() {
        for (text, name) in [
            ("group:CN=a: b=2027-03-31", Some("CN=a: b")),
            ("trusted-network:2001:db8::/32=2027-03-31", Some("2001:db8::/32")),
            ("disabled=2027-03-31", None),
        ] {
            let expiry = parse_expiry(text).expect("an expiry");
            assert_eq!((expiry.name.as_deref(), expiry.until.as_str()), (name, "2027-03-31"));
        }
        for text in ["", "disabled", "everybody=2027-03-31"] {
            assert!(parse_expiry(text).is_err(), "{text}");
        }
    }
}

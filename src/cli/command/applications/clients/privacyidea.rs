//! Windows logon, and other plug-ins that speak privacyIDEA's protocol.

use clap::{Arg, Args};
use watchword_api::{ClientProtocol, PrivacyIdeaChange};

use crate::Failure;

pub(super) const EXAMPLES: &str = "Example:\n  \
    watchword application add privacyidea windows --address 192.0.2.0/24 --application Windows\n  \
    watchword key add windows\n\n\
    The API key is part of the URL path that the plug-in calls (see docs/applications/windows-logon.md).";

#[derive(Args)]
pub struct NewPrivacyIdeaArgs {
    /// IP address or CIDR range of the computers running the plug-in; can be repeated
    #[arg(long = "address", value_name = "CIDR", required = true)]
    addresses: Vec<String>,
}

impl NewPrivacyIdeaArgs {
    pub(super) fn protocol(self) -> Result<ClientProtocol, Failure> {
        Ok(ClientProtocol::PrivacyIdea(PrivacyIdeaChange { addresses: Some(self.addresses) }))
    }
}

/// Fits the help of a common flag to plug-ins, or hides a flag that does nothing there.
pub(super) fn fit_help(flag: Arg) -> Arg {
    match flag.get_id().as_str() {
        "first_factor" => flag.help(
            "Primary authentication before the MFA prompt: none (Windows verifies the password \
             afterwards), or a list of directories and local [default: none]",
        ),
        "number_matching" => flag.help(
            "Require number matching for push notifications; must be yes with --first-factor \
             none [default: yes]",
        ),
        "exempt" => flag.value_name("none|disabled,unenrolled:DATE").help(
            "Users exempt from MFA: disabled (disabled users, who are otherwise denied), \
             unenrolled (users who have never enrolled, until DATE) [default: none]",
        ),
        "rate" => flag.help(
            "Rate limit per node, in total requests per second for this application, excluding \
             polling; set to 0 for no limit [default: 50]",
        ),
        "trusted_networks" | "denied_networks" | "reply" | "reply_filter" | "eap" => {
            flag.hide(true)
        }
        _ => flag,
    }
}

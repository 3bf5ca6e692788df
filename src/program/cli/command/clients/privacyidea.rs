//! Windows logon, and other plug-ins that speak privacyIDEA's protocol.

use clap::{Arg, Args};
use watchword_api::{ClientProtocol, PrivacyIdeaChange};

use crate::cli::Failure;

pub(super) const EXAMPLES: &str = "Example:\n  \
    watchword application add privacyidea windows --address 192.0.2.0/24 --application Windows\n  \
    watchword key add windows\n\n\
    The key is part of the path that the plug-in calls (see docs/windows-logon.md).";

#[derive(Args)]
pub(crate) struct NewPrivacyIdeaArgs {
    /// Address or range of the computers that have the plug-in; may be repeated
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
            "Who checks the password before the user is asked: none (Windows checks it afterwards), or a list of \
             directories and local [default: none]",
        ),
        "number_matching" => flag.help(
            "Whether the login shows a number that users must enter in the app; required with the first factor \
             none [default: yes]",
        ),
        "exempt" => flag.value_name("none|disabled,unenrolled:DATE").help(
            "Users who need no second factor: disabled (users who are disabled; refused otherwise), unenrolled \
             (users who never had a device, until that date) [default: none]",
        ),
        "rate" => flag.help(
            "Requests per second that one node accepts from all these computers; polls do not count; 0: no limit \
             [default: 50]",
        ),
        "trusted_networks" | "reply" | "reply_filter" | "eap" => flag.hide(true),
        _ => flag,
    }
}

//! Programs that call the API.

use clap::{Arg, Args};
use watchword_api::{ClientProtocol, SdkChange};

use crate::Failure;

pub(super) const EXAMPLES: &str = "Example:\n  watchword application add sdk shop --application \"Our shop\"\n  watchword key add shop";

/// A program has no flags of its own: `key add` makes its keys.
#[derive(Args)]
pub struct NewSdkArgs {}

impl NewSdkArgs {
    pub(super) fn protocol(self) -> Result<ClientProtocol, Failure> {
        Ok(ClientProtocol::Sdk(SdkChange {}))
    }
}

/// Fits the help of a common flag whose default is different for a program.
pub(super) fn fit_help(flag: Arg) -> Arg {
    match flag.get_id().as_str() {
        "passcode_input" => {
            flag.help("How users enter their password and passcode [default: challenge]")
        }
        "number_matching" => {
            flag.help("Require number matching for push notifications [default: yes]")
        }
        _ => flag,
    }
}

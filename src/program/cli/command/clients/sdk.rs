//! Programs that call the API.

use clap::Args;
use watchword_api::{ClientProtocol, SdkChange};

use crate::cli::Failure;

pub(super) const EXAMPLES: &str = "Example:\n  watchword application add sdk shop --application \"Our shop\"\n  watchword key add shop";

/// A program has no flags of its own: `key add` makes its keys.
#[derive(Args)]
pub(crate) struct NewSdkArgs {}

impl NewSdkArgs {
    pub(super) fn protocol(self) -> Result<ClientProtocol, Failure> {
        Ok(ClientProtocol::Sdk(SdkChange {}))
    }
}

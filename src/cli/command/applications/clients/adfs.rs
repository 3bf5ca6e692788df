//! AD FS farms, and the file with their adapter.

use std::path::PathBuf;

use clap::{Arg, Args};
use watchword_api::{AdfsClientChange, AdfsClientView, ClientProtocol, DownloadAdapter};

use super::view::{Row, yes_or_no_text};
use crate::terminal::output::print_line;
use crate::terminal::value_parser::yes_or_no;
use crate::{Done, Failure, NodeArgs};

pub(super) const EXAMPLES: &str = "Example:\n  \
    watchword application add adfs farm --federation-service fs.example.org\n  \
    watchword application adapter farm watchword-adfs.zip\n  \
    watchword key add farm";

/// How an AD FS farm asks; what is absent keeps its value.
#[derive(Args)]
pub struct FarmArgs {
    /// AD FS federation service name, such as fs.example.org; the portal only redirects users back to this host
    #[arg(long, value_name = "NAME")]
    federation_service: Option<String>,
    /// Whether AD FS always verifies the password before calling Watchword. Bypasses, exemptions, trusted networks and
    /// remembered MFA apply only if set to yes [default: no]
    #[arg(long, value_parser = yes_or_no())]
    after_password: Option<bool>,
}

impl FarmArgs {
    pub(super) fn protocol(self) -> Result<ClientProtocol, Failure> {
        Ok(ClientProtocol::Adfs(self.fields()))
    }

    /// `None` if none of the flags is given.
    pub(super) fn change(self) -> Option<ClientProtocol> {
        let change = self.fields();
        (change != AdfsClientChange::default()).then_some(ClientProtocol::Adfs(change))
    }

    fn fields(self) -> AdfsClientChange {
        let Self { federation_service, after_password } = self;
        AdfsClientChange { federation_service, after_password }
    }
}

#[derive(Args)]
#[command(after_help = "Example:\n  watchword application adapter farm watchword-adfs.zip")]
pub struct AdapterArgs {
    /// Application name
    name: String,
    /// Output ZIP file
    file: PathBuf,
    #[command(flatten)]
    node: NodeArgs,
}

pub(super) fn write_adapter(args: &AdapterArgs) -> Done {
    let (zip, file) = (args.node.call(DownloadAdapter { name: args.name.clone() })?, &args.file);
    std::fs::write(file, zip)
        .map_err(|error| Failure::new(format!("cannot write {}: {error}", file.display())))?;
    print_line(&format!(
        "adapter saved to {}; extract it on the primary AD FS server and follow the \
         instructions in README.txt",
        file.display()
    ))
}

/// Fits a common flag to a new farm, or hides a flag that does nothing there.
pub(super) fn fit_help(flag: Arg) -> Arg {
    match flag.get_id().as_str() {
        "federation_service" => flag.required(true),
        "number_matching" => {
            flag.help("Require number matching for push notifications [default: yes]")
        }
        "first_factor" | "passcode_input" | "timeout" | "reply" | "reply_filter" | "eap" => {
            flag.hide(true)
        }
        _ => flag,
    }
}

pub(super) fn rows(farm: &AdfsClientView) -> Vec<Row> {
    vec![
        ("federation service", farm.federation_service.clone()),
        ("password verified first", yes_or_no_text(farm.after_password)),
    ]
}

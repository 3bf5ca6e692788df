//! AD FS farms, and the file with their adapter.

use std::path::PathBuf;

use clap::{Arg, Args};
use watchword_api::{AdfsClientChange, AdfsClientView, ClientProtocol, DownloadAdapter};

use super::view::{Row, yes_or_no_text};
use crate::cli::terminal::output::print_line;
use crate::cli::terminal::value_parser::yes_or_no;
use crate::cli::{Done, Failure, NodeArgs};

pub(super) const EXAMPLES: &str = "Example:\n  \
    watchword application add adfs farm --federation-service fs.example.org\n  \
    watchword application adapter farm watchword-adfs.zip\n  \
    watchword key add farm";

/// How an AD FS farm asks; what is absent keeps its value.
#[derive(Args)]
pub(crate) struct FarmArgs {
    /// Name of the AD FS federation service, such as fs.example.org; the portal leads people back only to it
    #[arg(long, value_name = "NAME")]
    federation_service: Option<String>,
    /// Whether AD FS always checks the password before it asks Watchword. Only then do bypasses, exemptions, trusted
    /// networks and remembered logins count [default: no]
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
pub(crate) struct AdapterArgs {
    /// The client
    name: String,
    /// The zip file to write
    file: PathBuf,
    #[command(flatten)]
    node: NodeArgs,
}

pub(super) fn write_adapter(args: &AdapterArgs) -> Done {
    let (zip, file) = (args.node.call(DownloadAdapter { name: args.name.clone() })?, &args.file);
    std::fs::write(file, zip)
        .map_err(|error| Failure::new(format!("cannot write {}: {error}", file.display())))?;
    print_line(&format!(
        "{} written; unpack it on the primary AD FS server, and follow its README.txt",
        file.display()
    ))
}

/// Fits a common flag to a new farm, or hides a flag that does nothing there.
pub(super) fn fit_help(flag: Arg) -> Arg {
    match flag.get_id().as_str() {
        "federation_service" => flag.required(true),
        "number_matching" => flag.help(
            "Whether the page shows a number that users must enter in the app to approve the login \
             [default: yes]",
        ),
        "first_factor" | "passcode_input" | "timeout" | "reply" | "reply_filter" | "eap" => {
            flag.hide(true)
        }
        _ => flag,
    }
}

pub(super) fn rows(farm: &AdfsClientView) -> Vec<Row> {
    vec![
        ("federation service", farm.federation_service.clone()),
        ("always after the password", yes_or_no_text(farm.after_password)),
    ]
}

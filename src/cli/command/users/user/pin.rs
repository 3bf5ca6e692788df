//! `user pin`: sets or removes the PIN that goes with a user's second factor.

use clap::Args;
use watchword_api::{PinSpec, PinView, RemovePin, SetPin};

use crate::terminal::input::ask_new;
use crate::terminal::output::print_line;
use crate::{Done, NodeArgs};

#[derive(Args)]
#[command(
    after_help = "Examples:\n  watchword user pin jo\n  watchword user pin jo --generate --temporary\n\n\
                        Users enter the PIN after the passcode (1234564711), in the app, or during a voice call followed by #.\n\
                        If there is no terminal, the PIN is read from standard input."
)]
pub struct PinArgs {
    /// Username or alias
    user: String,
    /// Generate a random PIN and print it
    #[arg(long, conflicts_with = "remove")]
    generate: bool,
    /// Require a PIN change at the next sign-in
    #[arg(long, conflicts_with = "remove")]
    temporary: bool,
    /// Remove the PIN
    #[arg(long)]
    remove: bool,
    #[command(flatten)]
    node: NodeArgs,
}

pub(super) fn run(args: &PinArgs) -> Done {
    let user = args.user.clone();
    if args.remove {
        let user = args.node.call(RemovePin { user })?;
        return print_line(&format!("PIN removed for {}", user.username));
    }
    let pin = if args.generate { None } else { Some(ask_new("PIN")?) };
    let spec = PinSpec { pin, temporary: args.temporary };
    let PinView { pin } = args.node.call(SetPin { user, body: spec })?;
    match args.generate {
        true => print_line(&pin),
        false => print_line(&format!("PIN set for {}", args.user)),
    }
}

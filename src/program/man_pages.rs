//! `completions` and `man`: prints shell completions and writes manual pages. Both are generated
//! from the definition of the commands.

use std::path::PathBuf;

use clap::{Args, CommandFactory};
use clap_complete::Shell;
use watchword_cli::terminal::output::print_exactly;
use watchword_cli::{Done, Failure};

use crate::Arguments;

#[derive(Args)]
#[command(
    after_help = "Example:\n  watchword completions bash > /usr/share/bash-completion/completions/watchword"
)]
pub(crate) struct CompletionsArgs {
    /// Shell to generate the script for
    shell: Shell,
}

pub(crate) fn completions(args: &CompletionsArgs) -> Done {
    let mut script = Vec::new();
    let mut program = Arguments::command();
    clap_complete::generate(args.shell, &mut program, "watchword", &mut script);
    print_exactly(&String::from_utf8_lossy(&script))
}

#[derive(Args)]
#[command(after_help = "Example:\n  watchword man /usr/local/share/man/man1")]
pub(crate) struct ManArgs {
    /// Output directory; must already exist
    directory: PathBuf,
}

pub(crate) fn man(args: &ManArgs) -> Done {
    let directory = &args.directory;
    clap_mangen::generate_to(Arguments::command(), directory)
        .map_err(|error| Failure::new(format!("cannot write to {}: {error}", directory.display())))
}

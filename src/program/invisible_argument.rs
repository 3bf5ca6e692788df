//! Refuses an argument with an [invisible] character, as a script with Windows line ends passes them.
//!
//! This covers what no node checks: all paths, and every value of a command that sets a host up.

use std::path::PathBuf;

use clap::ArgMatches;
use watchword_base::invisible;

/// The commands whose values go into a host's files, or decide which cluster it belongs to.
const HOST_COMMANDS: [&str; 6] = ["init", "join", "serve", "restore", "recover", "demo"];

pub(super) fn check(program: &ArgMatches) -> Result<(), String> {
    let sets_host_up = program.subcommand_name().is_some_and(|name| HOST_COMMANDS.contains(&name));
    for command in std::iter::successors(Some(program), |it| it.subcommand().map(|(_, it)| it)) {
        for id in command.ids().map(clap::Id::as_str) {
            let is_path = command.try_get_many::<PathBuf>(id).is_ok();
            // Tokens are pasted, and their readers ignore what surrounds them.
            if !is_path && (!sets_host_up || id == "token") {
                continue;
            }
            for value in command.try_get_raw(id).ok().flatten().into_iter().flatten() {
                let text = value.to_string_lossy();
                invisible::check(&text)
                    .map_err(|error| format!("the argument {text:?} {error}"))?;
            }
        }
    }
    Ok(())
}

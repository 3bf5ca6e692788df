//! What the command line adds to a node's error: the option that is wrong, and the command that helps.
//!
//! A process runs one command, so its options are kept for the whole process.

use std::sync::OnceLock;

use clap::{Arg, ArgMatches, Command};
use watchword_api::{Problem, ProblemCode, Remedy};

/// The long options of the command that runs.
static OPTIONS: OnceLock<Vec<String>> = OnceLock::new();

/// What lifts the setting `recovery.verify_caller` for one user.
const VERIFY_COMMANDS: &str =
    "watchword user verify USER, or: watchword recovery request USER --reason TEXT";

/// Keeps the options of the subcommand of `program` that `matches` has chosen.
pub fn keep_options(program: &Command, matches: &ArgMatches) {
    let (mut command, mut matches) = (program, matches);
    while let Some((name, below)) = matches.subcommand()
        && let Some(subcommand) = command.find_subcommand(name)
    {
        (command, matches) = (subcommand, below);
    }
    let options = command.get_arguments().filter_map(Arg::get_long);
    OPTIONS.get_or_init(|| options.map(str::to_owned).collect());
}

/// The text that follows the problem's own. It may be empty.
pub(super) fn of(problem: &Problem) -> String {
    let options = OPTIONS.get().map_or(&[][..], Vec::as_slice);
    let option = problem.field().and_then(|field| option_for(&field, options));
    let command = problem.code.and_then(ProblemCode::remedy).as_ref().and_then(Remedy::command);
    let verify = (problem.code == Some(ProblemCode::CallerUnverified)).then_some(VERIFY_COMMANDS);
    let command = command.or(verify.map(str::to_owned));
    let option = option.map(|option| format!(" (--{option})"));
    option.into_iter().chain(command.map(|command| format!("; run: {command}"))).collect()
}

/// A list in a request is an option that may be repeated: `servers` is `--server`.
fn option_for<'a>(field: &str, options: &'a [String]) -> Option<&'a str> {
    let field = field.replace('_', "-");
    let names = [Some(field.as_str()), field.strip_suffix('s'), field.strip_suffix("es")];
    let mut names = names.into_iter().flatten();
    names.find_map(|name| options.iter().find(|option| *option == name)).map(String::as_str)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_field_finds_its_option_if_the_command_has_one() {
        let options = ["server", "address", "first-factor"].map(str::to_owned);
        let found =
            ["servers", "addresses", "first_factor", "name"].map(|it| option_for(it, &options));
        assert_eq!(found, [Some("server"), Some("address"), Some("first-factor"), None]);
    }
}

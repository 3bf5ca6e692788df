//! The commands of the program, read from its help.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::LazyLock;

use super::{run, watchword};

/// Commands by the words that call them, such as `user` and `add`. The key of the program itself is
/// empty.
pub type Commands = BTreeMap<Vec<String>, Help>;

/// The help of a command.
pub struct Help {
    pub text: String,
    /// The names of its subcommands.
    pub commands: Vec<String>,
    /// Its flags, each with its hyphens.
    pub flags: BTreeSet<String>,
}

/// Every command of the program.
pub fn every_command() -> &'static Commands {
    // Reading them starts the program hundreds of times.
    static COMMANDS: LazyLock<Commands> = LazyLock::new(read_commands);
    &COMMANDS
}

fn read_commands() -> Commands {
    let (mut commands, mut waiting) = (Commands::new(), vec![Vec::<String>::new()]);
    while let Some(path) = waiting.pop() {
        let help =
            Help::read(run(watchword().args(&path).arg("--help").env_remove("COLUMNS"), "").done());
        waiting.extend(
            help.commands.iter().map(|name| [&path[..], std::slice::from_ref(name)].concat()),
        );
        commands.insert(path, help);
    }
    commands
}

impl Help {
    /// Reads the output of `--help`.
    pub fn read(text: String) -> Self {
        // The commands follow the usage, under one heading or under one for each topic.
        let from_usage = text.lines().skip_while(|line| !line.starts_with("Usage"));
        let listed = from_usage.take_while(|line| !["Arguments:", "Options:"].contains(line));
        let names = listed.filter_map(|line| {
            // A name is indented by two columns, and a continued line by more.
            let line = line.strip_prefix("  ").filter(|line| !line.starts_with(' '))?;
            line.split(' ').next().map(str::to_owned)
        });
        let commands = names.filter(|name| name != "help").collect();
        let explained = text.split_once("\nExample").map_or(&*text, |(before, _)| before);
        let flags = explained.lines().filter_map(flag).map(str::to_owned).collect();
        Self { text, commands, flags }
    }
}

/// Returns the flag that a line begins to explain. It is indented by six columns, and comes after
/// its short form if it has one.
fn flag(line: &str) -> Option<&str> {
    let (before, flag) = line.split_at_checked(6)?;
    let begins = before.trim().is_empty() || before.ends_with(", ");
    flag.split([' ', '[', '=']).next().filter(|flag| begins && flag.starts_with("--"))
}

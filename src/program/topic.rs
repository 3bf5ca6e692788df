//! The program's own help, which lists the commands by topic.
//!
//! clap has no headings for subcommands, so the list is part of the help's template. clap does not
//! wrap a template: each command's `about` must fit on its line.

use clap::Command;

/// A heading of the help, with its commands in their order.
struct Topic {
    heading: &'static str,
    commands: &'static [&'static str],
}

const TOPICS: &[Topic] = &[
    Topic { heading: "Getting started", commands: &["demo", "init", "owner-link", "setup"] },
    Topic {
        heading: "Users and methods",
        commands: &["user", "group", "campaign", "method", "recovery"],
    },
    Topic {
        heading: "Applications",
        commands: &["application", "policy", "passkey", "key", "signing-key", "dictionary"],
    },
    Topic { heading: "Directories", commands: &["directory", "sync", "scim"] },
    Topic { heading: "Notifications", commands: &["provider", "outbox", "mail", "recording"] },
    Topic {
        heading: "Administration",
        commands: &[
            "settings",
            "config",
            "admin",
            "role",
            "certificate",
            "rekey",
            "login",
            "logout",
        ],
    },
    Topic {
        heading: "Monitoring",
        commands: &[
            "status",
            "diagnose",
            "sign-ins",
            "audit",
            "report",
            "alert",
            "security",
            "support-bundle",
        ],
    },
    Topic { heading: "Services", commands: &["serve", "check", "portal", "delivery"] },
    Topic {
        heading: "Cluster",
        commands: &[
            "members", "token", "join", "site", "clock", "transfer", "drain", "remove", "replace",
            "upgrade", "gateway", "drill",
        ],
    },
    Topic {
        heading: "Backup and recovery",
        commands: &[
            "backup",
            "backup-schedule",
            "recovery-key",
            "mirror",
            "verify",
            "restore",
            "recover",
            "restore-review",
            "console-code",
        ],
    },
    Topic { heading: "Tools", commands: &["test", "phone", "bench", "log", "completions", "man"] },
];

/// Returns `program` with a help that lists its commands by topic.
pub(super) fn with_grouped_help(program: Command) -> Command {
    let styles = program.get_styles();
    let (header, literal) = (styles.get_header(), styles.get_literal());
    let width = listed().map(str::len).max().unwrap_or_default();
    let mut template = "{about-with-newline}\n{usage-heading} {usage}\n".to_owned();
    for Topic { heading, commands } in TOPICS {
        template += &format!("\n{header}{heading}:{header:#}\n");
        for name in *commands {
            let about = program.find_subcommand(name).and_then(Command::get_about);
            let about = about.map(ToString::to_string).unwrap_or_default();
            template += &format!("  {literal}{name:width$}{literal:#}  {about}\n");
        }
    }
    template += &format!("\n{header}Options:{header:#}\n{{options}}\n\n");
    template += "For a command's options and examples, run: watchword help <COMMAND>";
    program.help_template(template)
}

/// The commands of all topics.
fn listed() -> impl Iterator<Item = &'static str> {
    TOPICS.iter().flat_map(|topic| topic.commands).copied()
}

#[cfg(test)]
mod tests {
    use clap::CommandFactory;

    use super::*;
    use crate::Arguments;

    #[test]
    fn each_visible_command_is_in_exactly_one_topic() {
        let program = Arguments::command();
        let visible = program.get_subcommands().filter(|command| !command.is_hide_set());
        let mut visible: Vec<&str> = visible.map(Command::get_name).collect();
        let mut in_topics: Vec<&str> = listed().collect();
        visible.sort_unstable();
        in_topics.sort_unstable();
        assert_eq!(in_topics, visible);
    }

    #[test]
    fn the_help_has_the_topics_and_fits_80_columns() {
        let help = with_grouped_help(Arguments::command()).render_help().to_string();
        assert!(
            help.contains("\n\nUsers and methods:\n  user             Manage users\n"),
            "{help}"
        );
        assert!(help.contains("\n\nOptions:\n  -h, --help"), "{help}");
        for line in help.lines() {
            assert!(line.chars().count() <= 80, "{line}");
        }
    }
}

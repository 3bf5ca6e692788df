//! Commands whose released name is now a hidden alias of the documented one.
//!
//! The parser knows the aliases. The generators of completions and manual pages ignore hidden
//! ones, so they get a changed definition from here.

use clap::Command;

/// A top-level command with two names.
struct Renamed {
    documented: &'static str,
    released: &'static str,
}

const RENAMED: [Renamed; 3] = [
    Renamed { documented: "application", released: "client" },
    Renamed { documented: "method", released: "device" },
    Renamed { documented: "sign-ins", released: "attempts" },
];

/// Returns `program` with the released names as visible aliases.
pub(super) fn beside_documented(program: Command) -> Command {
    RENAMED.iter().fold(program, |program, names| {
        program.mut_subcommand(names.documented, |it| it.alias(None).visible_alias(names.released))
    })
}

/// Returns `program` with the released names in place of the documented ones.
pub(super) fn in_place_of_documented(program: Command) -> Command {
    RENAMED.iter().fold(program, |program, names| {
        program.mut_subcommand(names.documented, |it| it.alias(None).name(names.released))
    })
}

#[cfg(test)]
mod tests {
    use clap::{ArgMatches, CommandFactory, FromArgMatches};

    use super::*;
    use crate::cli::Arguments;

    fn parse(line: &str) -> ArgMatches {
        let words = ["watchword"].into_iter().chain(line.split(' '));
        Arguments::command().try_get_matches_from(words).expect(line)
    }

    #[test]
    fn released_and_documented_names_parse_to_the_same_command() {
        for (released, documented) in [
            ("client list --format json", "application list --format json"),
            ("client add sdk shop --application X", "application add sdk shop --application X"),
            ("device add jo totp --digits 8", "method add jo totp --digits 8"),
            ("attempts --client vpn", "sign-ins --client vpn"),
            ("test jo --client vpn", "test jo --application vpn"),
            ("site forbid-alone Lisbon", "site disable-offline Lisbon"),
            ("sync passed-over corp", "sync skipped corp"),
            (
                "sync rule add corp --unit HR --give-group hr",
                "sync rule add corp --ou HR --assign-group hr",
            ),
            ("directory units corp --below dc=lab", "directory ous corp --parent dc=lab"),
            (
                "provider add http sms --url https://x --taken OK",
                "provider add http sms --url https://x --success-text OK",
            ),
            ("sign-ins --alone", "sign-ins --offline"),
            (
                "application edit wiki --passkey-alone yes",
                "application edit wiki --passwordless yes",
            ),
            (
                "site allow-alone Lisbon --hours 8 --client vpn --client wiki",
                "site enable-offline Lisbon --hours 8 --application vpn --application wiki",
            ),
        ] {
            let matches = parse(released);
            assert_eq!(matches, parse(documented), "{released}");
            assert!(Arguments::from_arg_matches(&matches).is_ok(), "{released}");
        }
    }

    #[test]
    fn the_table_has_the_hidden_aliases_of_the_parser() {
        let program = Arguments::command();
        for Renamed { documented, released } in RENAMED {
            let command = program.find_subcommand(released).expect(released);
            assert_eq!(command.get_name(), documented);
            assert_eq!(command.get_visible_aliases().count(), 0, "{documented}");
        }
        let aliases = program.get_subcommands().flat_map(Command::get_all_aliases);
        assert_eq!(aliases.count(), RENAMED.len());
    }
}

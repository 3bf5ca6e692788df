//! The commands and flags that the manual tells its readers to type.

use std::collections::BTreeSet;

use super::page::{Page, pages};
use super::{Findings, assert_none, findings};
use crate::harness::help::{Commands, Help, every_command};

#[test]
fn what_the_manual_tells_to_type_exists() {
    let commands = every_command();
    assert_none(&findings(&pages(), |page| unknown(page, commands)));
}

#[test]
fn a_command_or_a_flag_that_does_not_exist_is_noticed() {
    let command = |words: &str, help: &str| {
        let words: Vec<String> = words.split_whitespace().map(str::to_owned).collect();
        (words, Help::read(help.to_owned()))
    };
    let commands = Commands::from([
        command("", "Usage\n\nCommands:\n  user  Who logs in\n  help  Explain"),
        command("user", "Usage\n\nCommands:\n  add   Add one\n  list  List all"),
        command("user add", "Usage\n\nOptions:\n      --mail <MAIL>  Mail\n  -h, --help  Explain"),
        command("user list", "Usage\n\nOptions:\n      --csv\n\nExample:\n      --limit"),
    ]);
    let page = Page::read(
        "made_up.md",
        "`watchword user ad jo`, `user ad jo`, `watchword user --csv`, `watchword COMMAND --help`\n\
         `watchword user list --limit`, `user add jo --male=jo@example.org`, `--mail`, `--male`\n\
         ```sh\n\
         sudo -u watchword watchword user add jo \\\n  \
         --mail jo@example.org --csv | /usr/bin/watchword usr list   # --no-such-flag\n\
         systemctl restart watchword\n\
         cargo run -- user list --help\n\
         ```\n",
    );
    assert_eq!(
        findings(&[page], |page| unknown(page, &commands)),
        [
            "made_up.md:1: there is no `watchword user ad`",
            "made_up.md:2: there is no `watchword --male`",
            "made_up.md:2: there is no `watchword user add --male`",
            "made_up.md:2: there is no `watchword user list --limit`",
            "made_up.md:4: there is no `watchword user add --csv`",
            "made_up.md:4: there is no `watchword usr`",
            "made_up.md:7: there is no `watchword user list --help`",
        ]
    );
}

/// Returns the commands and flags on `page` that do not exist.
fn unknown(page: &Page, commands: &Commands) -> Findings {
    let mut unknown = Findings::new();
    for (line, text) in page.code() {
        let text = text.replace("cargo run -- ", "watchword ");
        let words: Vec<&str> = text.split_whitespace().collect();
        for call in calls(&words) {
            unknown.extend(unknown_words(call, commands).into_iter().map(|what| (line, what)));
        }
    }
    // Between backquotes the manual may leave out the beginning: `user show jo`, `--by reply`.
    for (line, text) in &page.spans {
        let words: Vec<&str> = text.split_whitespace().collect();
        let is_short = words.first().is_some_and(|word| {
            word.starts_with("--") || commands.contains_key([(*word).to_owned()].as_slice())
        });
        if is_short {
            unknown.extend(unknown_words(&words, commands).into_iter().map(|what| (*line, what)));
        }
    }
    unknown
}

/// Returns the words after the program's name, for each call of the program in `words`. A user or a
/// systemd unit may have the same name, but then no command follows.
fn calls<'a>(words: &'a [&'a str]) -> Vec<&'a [&'a str]> {
    // This also finds `/usr/bin/watchword` and `$(watchword`.
    let is_program = |word: &str| word.rsplit(['/', '(']).next() == Some("watchword");
    let begins = |at: &usize| {
        let (before, word) = (words[*at - 1], words[*at]);
        is_program(before) && is_name(word) && word != "watchword"
    };
    let ends = |word: &&str| ["|", "||", "&&", ";"].contains(word);
    let calls = (1..words.len()).filter(begins);
    calls.filter_map(|at| words[at..].split(ends).next()).collect()
}

/// Whether `word` can be the name of a command. Placeholders are written in capitals.
fn is_name(word: &str) -> bool {
    let is_letter = |letter: char| letter.is_ascii_lowercase() || letter == '-';
    !word.starts_with('-') && word.chars().all(is_letter)
}

/// Returns the parts of a call that do not exist: its command, or flags. A comment after the call
/// may name flags, too.
fn unknown_words(call: &[&str], commands: &Commands) -> Vec<String> {
    let mut path: Vec<String> = Vec::new();
    let none = |path: &[String], word: &str| {
        let words = ["watchword"].into_iter().chain(path.iter().map(String::as_str)).chain([word]);
        format!("there is no `{}`", words.collect::<Vec<_>>().join(" "))
    };
    for word in call {
        let below = &commands[&path].commands;
        if below.iter().any(|name| name == word) {
            path.push((*word).to_owned());
        } else if is_name(word) && !below.is_empty() {
            return vec![none(&path, word)];
        } else {
            break;
        }
    }
    // If a call leaves out words, it may mean any of the commands below: `sync rule --group`.
    let meant = commands.iter().filter(|(command, _)| command.starts_with(&path));
    let flags: BTreeSet<&str> =
        meant.flat_map(|(_, help)| help.flags.iter().map(String::as_str)).collect();
    // This removes the values of flags, and punctuation after them.
    let typed = call.iter().filter(|word| word.starts_with("--")).filter_map(|word| {
        word.split(|letter: char| letter != '-' && !letter.is_ascii_alphanumeric()).next()
    });
    let unknown = typed.filter(|flag| flag.len() > 2 && !flags.contains(flag));
    unknown.map(|flag| none(&path, flag)).collect()
}

//! What commands do when their node is cut off, and can show only its last state.
//!
//! People want to see that state, but programs must not take it for the present one. So a table is
//! printed in any case, and the command still fails. Output for programs needs `--last-state`, and
//! with that flag the command succeeds.
//!
//! A process runs one command, so this is kept for the whole process.

use std::sync::OnceLock;
use std::time::Duration;

use clap::ArgMatches;
use watchword_base::clock;
use watchword_core::time::Timestamp;

use crate::terminal::local_time::localised;
use crate::terminal::output::{Format, print_note};
use crate::{Done, Failure};

/// What the command does without the flag.
static WITHOUT_FLAG: OnceLock<LastState> = OnceLock::new();
/// The age of the first old answer, and what the command does about it.
static RECEIVED: OnceLock<(Duration, LastState)> = OnceLock::new();

/// How a command treats the last state.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum LastState {
    /// It does not ask for it.
    #[default]
    Refused,
    /// It prints it, and then fails.
    Shown,
    /// It prints it with a note, and succeeds.
    Accepted,
}

impl LastState {
    /// The choice for this process, with or without `--last-state`.
    pub(crate) fn chosen(has_flag: bool) -> Self {
        if has_flag { Self::Accepted } else { WITHOUT_FLAG.get().copied().unwrap_or_default() }
    }

    /// The choice for a command line without the flag.
    pub fn without_flag(matches: &ArgMatches) -> Self {
        if matches.subcommand_name() == Some("diagnose") {
            // A lost quorum is one of its answers, also for programs.
            return Self::Accepted;
        }
        let mut command = matches;
        while let Some((_, below)) = command.subcommand() {
            command = below;
        }
        let is_table = matches!(command.try_get_one::<Format>("format"), Ok(Some(Format::Table)));
        // Programs read CSV. A command that follows the records has no end at which it could fail.
        let has = |flag| matches!(command.try_get_one::<bool>(flag), Ok(Some(true)));
        if !is_table || ["csv", "excel", "follow"].into_iter().any(has) {
            Self::Refused
        } else if matches.subcommand_name() == Some("members") {
            // It is needed most during an outage, and released scripts rely on its success then.
            Self::Accepted
        } else {
            Self::Shown
        }
    }

    /// Takes note of an answer that rests on a state of this age.
    pub(super) fn note(self, age: Duration) {
        if RECEIVED.set((age, self)).is_ok() && self == Self::Accepted {
            print_note(&localised(&format!("watchword: {}", explanation(age))));
        }
    }
}

/// Runs the command that these arguments name. It fails if it has shown the last state unasked.
pub fn around(matches: &ArgMatches, command: impl FnOnce() -> Done) -> Done {
    WITHOUT_FLAG.get_or_init(|| LastState::without_flag(matches));
    let done = command();
    let Some(&(age, LastState::Shown)) = RECEIVED.get() else { return done };
    Err(Failure::new(match done {
        Ok(()) => format!("{}; to accept stale data, add --last-state", explanation(age)),
        Err(Failure(reason)) => format!("{reason}; {}", explanation(age)),
    }))
}

/// The age of the state, if an answer to this command was old.
pub(crate) fn age() -> Option<Duration> {
    RECEIVED.get().map(|(age, _)| *age)
}

fn explanation(age: Duration) -> String {
    let time = Timestamp(clock::now().0.saturating_sub(clock::in_ms(age)));
    format!(
        "this node is disconnected from the cluster; showing its last known state, which is {} \
         old (as of {})",
        clock::in_words(age),
        clock::rfc3339(time)
    )
}

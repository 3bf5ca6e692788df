//! What has happened, for the report of a failure. It outlives a panic of the simulation's thread.

use std::env;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

use watchword_base::clock;

/// If this environment variable is set, every line is printed at once.
const VERBOSE: &str = "WATCHWORD_YEARS_STORY";
/// How many lines a report shows.
const RECENT_LINES: usize = 40;

#[derive(Clone, Default)]
pub(crate) struct Story(Arc<Mutex<Lines>>);

#[derive(Default)]
struct Lines {
    day: u32,
    all: Vec<Line>,
}

struct Line {
    /// `None`: it concerns everybody.
    user: Option<String>,
    text: String,
}

impl Story {
    pub(super) fn day(&self) -> u32 {
        self.lines().day
    }

    pub(super) fn set_day(&self, day: u32) {
        self.lines().day = day;
    }

    pub(super) fn add(&self, user: Option<&str>, event: &str) {
        let mut lines = self.lines();
        let time = clock::rfc3339(clock::now());
        let text = format!("  day {} {time} {}: {event}\n", lines.day, user.unwrap_or("all"));
        if env::var_os(VERBOSE).is_some() {
            print!("{text}");
        }
        lines.all.push(Line { user: user.map(str::to_owned), text });
    }

    /// The latest lines that concern the user who was named last.
    pub(super) fn recent(&self) -> String {
        let lines = self.lines();
        let user = lines.all.iter().rev().find_map(|line| line.user.as_ref());
        let is_relevant = |line: &&Line| line.user.is_none() || line.user.as_ref() == user;
        let relevant: Vec<_> = lines.all.iter().filter(is_relevant).collect();
        let first = relevant.len().saturating_sub(RECENT_LINES);
        relevant[first..].iter().map(|line| line.text.as_str()).collect()
    }

    fn lines(&self) -> MutexGuard<'_, Lines> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

//! Asks for confirmation before changes that are hard or impossible to undo.

use std::io::{IsTerminal, stdin};

use clap::Args;

use crate::terminal::input::read_line;
use crate::terminal::output::{notes_reach_terminal, print_prompt};
use crate::{Done, Failure};

/// Says so beforehand.
#[derive(Args)]
pub struct YesArgs {
    /// Skip the confirmation prompt; it is always skipped in non-interactive use
    #[arg(long)]
    yes: bool,
}

impl YesArgs {
    /// Asks `question` if there is a terminal. Scripts continue without it.
    pub(crate) fn confirm(&self, question: impl FnOnce() -> Result<String, Failure>) -> Done {
        self.ask(|| Ok(format!("{} This cannot be undone.", question()?)))
    }

    /// Whether the prompt is skipped.
    pub(crate) fn is_given(&self) -> bool {
        self.yes
    }

    /// The same for a change that can be undone.
    pub(crate) fn confirm_reversible(&self, question: &str) -> Done {
        self.ask(|| Ok(question.to_owned()))
    }

    /// The same for a change that deletes password hashes during an emergency. Nothing brings them back in
    /// time, so a script must confirm, too.
    pub(crate) fn confirm_in_emergency(&self, loss: &str) -> Done {
        if !self.yes && !can_ask() {
            return Err(Failure::new(format!(
                "an emergency is active. {loss} To confirm, add --yes"
            )));
        }
        self.ask(|| Ok(format!("An emergency is active. {loss} Continue?")))
    }

    /// The same for a question that takes a call to put together.
    pub(crate) fn ask(&self, question: impl FnOnce() -> Result<String, Failure>) -> Done {
        if self.yes || !can_ask() {
            return Ok(());
        }
        match is_yes(&ask(&format!("{} [y/N] ", question()?))?) {
            true => Ok(()),
            false => Err(Failure::new("no changes were made")),
        }
    }
}

/// Whether a person is there to answer.
pub fn can_ask() -> bool {
    stdin().is_terminal() && notes_reach_terminal()
}

/// Prints `prompt`, and returns the line that the person types.
pub fn ask(prompt: &str) -> Result<String, Failure> {
    print_prompt(prompt);
    Ok(read_line()?.unwrap_or_default())
}

pub(crate) fn is_yes(answer: &str) -> bool {
    ["y", "yes"].contains(&answer.trim().to_lowercase().as_str())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_yes_is_one() {
        assert!(["y\n", "Y\r\n", " yes \n"].into_iter().all(is_yes));
        assert!(!["", "\n", "n\n", "yy\n", "yesterday\n"].into_iter().any(is_yes));
    }
}

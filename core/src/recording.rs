//! Recordings for calls, which administrators can add.

use std::fmt;
use std::sync::Arc;

use serde::{Deserialize, Serialize};

use crate::language::Language;

/// Something that a call says.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub enum Prompt {
    /// Press `#` to log in, or `0#`.
    Greeting,
    /// The same for a user with a PIN, which comes before `#`.
    GreetingPin,
    /// The keys were wrong; try again.
    Again,
    /// The login goes on.
    Approved,
    /// The login is refused.
    Refused,
    /// Press `1#` to confirm that somebody else is trying to log in, which blocks the user.
    ConfirmFraud,
    /// The login is refused, and somebody will look into it.
    Fraud,
    /// Enter a new PIN.
    NewPin,
    /// Enter it again.
    NewPinAgain,
    /// The new PIN is not suitable, or the second entry differs: enter a new one.
    UnfitPin,
}

impl Prompt {
    /// All prompts.
    pub const ALL: [Self; 10] = [
        Self::Greeting,
        Self::GreetingPin,
        Self::Again,
        Self::Approved,
        Self::Refused,
        Self::ConfirmFraud,
        Self::Fraud,
        Self::NewPin,
        Self::NewPinAgain,
        Self::UnfitPin,
    ];

    /// Its name, as administrators write it.
    pub fn name(self) -> &'static str {
        match self {
            Self::Greeting => "greeting",
            Self::GreetingPin => "greeting_pin",
            Self::Again => "again",
            Self::Approved => "approved",
            Self::Refused => "refused",
            Self::ConfirmFraud => "confirm_fraud",
            Self::Fraud => "fraud",
            Self::NewPin => "new_pin",
            Self::NewPinAgain => "new_pin_again",
            Self::UnfitPin => "unfit_pin",
        }
    }

    /// The prompt with this name.
    pub fn parse(word: &str) -> Option<Self> {
        Self::ALL.into_iter().find(|prompt| prompt.name() == word)
    }
}

/// The sound of a prompt in one language: G.711 µ-law, 8,000 bytes a second.
#[derive(Clone, PartialEq, Eq)]
pub struct Recording(pub(crate) Arc<[u8]>);

impl Recording {
    /// A recording of these bytes.
    pub fn new(bytes: impl Into<Arc<[u8]>>) -> Self {
        Self(bytes.into())
    }
}

impl AsRef<[u8]> for Recording {
    fn as_ref(&self) -> &[u8] {
        &self.0
    }
}

impl fmt::Debug for Recording {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{} bytes", self.0.len())
    }
}

/// A prompt in one language.
pub type PromptKey = (Language, Prompt);

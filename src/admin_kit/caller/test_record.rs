//! Puts an administrator's test into the history before it is made.

use smol_str::SmolStr;
use watchword_base::output::plain;
use watchword_core::Command;
use watchword_core::command::NoteTest;

use crate::{Caller, Result};

/// The most characters of a tested name that a record keeps. They fit a text in any script.
const NAME_CHARACTERS_MAX: usize = 60;

impl Caller {
    /// Checks that the caller may make `test`, and records it once all nodes can apply that.
    pub async fn note_test(&self, test: NoteTest) -> Result<()> {
        self.follow_data_key().await?;
        self.propose(Command::from(test)).await
    }
}

/// A typed name as a record can keep it. A test of a malformed name must still say what is wrong with it.
pub fn tested_name(typed: &str) -> SmolStr {
    plain(typed).chars().take(NAME_CHARACTERS_MAX).collect()
}

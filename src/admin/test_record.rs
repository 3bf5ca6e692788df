//! Puts an administrator's test into the history before it is made.

use smol_str::SmolStr;
use watchword_base::output::plain;
use watchword_core::Command;
use watchword_core::command::NoteTest;

use crate::{Admin, AdminError};

/// The most characters of a tested name that a record keeps. They fit a text in any script.
const NAME_CHARACTERS_MAX: usize = 60;

impl Admin {
    /// Checks that the caller may make `test`, and records it once all nodes can apply that.
    pub(crate) async fn note_test(&self, test: NoteTest) -> Result<(), AdminError> {
        let state = self.state().await?;
        let is_recorded = match test {
            NoteTest::Phone(_) | NoteTest::Provider(_) => state.rules().records_tests,
            NoteTest::SignIn { .. } | NoteTest::Directory { .. } => {
                state.rules().records_sign_in_tests
            }
        };
        let command = Command::from(test);
        if is_recorded { self.propose(command).await } else { self.check(&state, &command) }
    }
}

/// A typed name as a record can keep it. A test of a malformed name must still say what is wrong with it.
pub(crate) fn tested_name(typed: &str) -> SmolStr {
    plain(typed).chars().take(NAME_CHARACTERS_MAX).collect()
}

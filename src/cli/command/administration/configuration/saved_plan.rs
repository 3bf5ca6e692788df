//! The file of a saved plan. It has no secrets, so a pipeline can keep it for its reviewers.

use std::path::Path;

use serde::{Deserialize, Serialize};
use watchword_api::ConfigurationPlan;

use crate::terminal::input::read_text;
use crate::{Done, Failure};

/// A plan, with the options that it was made with.
#[derive(Serialize, Deserialize)]
pub(super) struct SavedPlan {
    pub(super) delete: bool,
    pub(super) overwrite: Vec<String>,
    pub(super) plan: ConfigurationPlan,
}

impl SavedPlan {
    pub(super) fn read(path: &Path) -> Result<Self, Failure> {
        serde_json::from_str(&read_text(path)?).map_err(|_| {
            Failure::new(format!(
                "{}: not a saved plan; create one with `plan --out`",
                path.display()
            ))
        })
    }

    pub(super) fn write(&self, path: &Path) -> Done {
        std::fs::write(path, serde_json::to_string_pretty(self)? + "\n")
            .map_err(|error| Failure::new(format!("{}: {error}", path.display())))
    }
}

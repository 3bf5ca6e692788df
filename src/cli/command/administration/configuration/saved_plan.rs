//! The file of a saved plan. It has no secrets, so a pipeline can keep it for its reviewers.

use std::path::Path;

use serde::{Deserialize, Serialize};
use watchword_api::{CONFIGURATION_BYTES_MAX, ConfigurationPlan};

use crate::terminal::input::read_long_text;
use crate::{Done, Failure};

/// A plan has each value before and after, with indented names around them.
const PLAN_BYTES_MAX: u64 = 8 * CONFIGURATION_BYTES_MAX as u64;

/// A plan, with the options that it was made with.
#[derive(Serialize, Deserialize)]
pub(super) struct SavedPlan {
    pub(super) delete: bool,
    pub(super) overwrite: Vec<String>,
    pub(super) plan: ConfigurationPlan,
}

impl SavedPlan {
    pub(super) fn read(path: &Path) -> Result<Self, Failure> {
        serde_json::from_str(&read_long_text(path, PLAN_BYTES_MAX)?).map_err(|_| {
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

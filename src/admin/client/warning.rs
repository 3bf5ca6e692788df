//! A warning about an application's settings.

use watchword_api::{Advice, ClientView};

/// One warning, in both of its wordings.
pub(super) struct Warning {
    /// What people read.
    pub(super) advice: Advice,
    /// The text for the field `advice`, as releases before 1.0.0 word it. It never changes.
    pub(super) released: String,
}

impl Warning {
    /// One that no earlier release has worded.
    pub(super) fn new(advice: Advice) -> Self {
        Self { released: advice.to_string(), advice }
    }

    /// Adds it to those that `view` has.
    pub(super) fn add_to(self, view: &mut ClientView) {
        view.findings.push(self.advice);
        view.advice = Some(match view.advice.take() {
            Some(earlier) => format!("{earlier}; also, {}", self.released),
            None => self.released,
        });
    }
}

//! What people read when the nodes refuse something.

use watchword_base::log_throttle;

use crate::error_page::PageError;
use crate::translation::{Translation, english};
use crate::visitor::Visitor;

impl Visitor {
    /// What to say above the form that was sent, in English.
    ///
    /// # Errors
    /// When filling the form in again would not help.
    pub fn form_error(&self, error: PageError) -> Result<String, PageError> {
        Ok(self.in_words(&error.into_form_error()?).to_owned())
    }

    /// Nodes speak English, and to programs. A site in several languages only logs what has no
    /// translation, so that no page mixes them.
    pub(crate) fn in_words<'a>(&self, reason: &'a str) -> &'a str {
        if self.site.profile.fixed_language().is_some() || Translation::knows(reason) {
            return reason;
        }
        log_throttle::once_a_second("portal refusal", |suppressed| {
            tracing::info!(reason, suppressed, "the portal has no words for a refusal");
        });
        english("We could not complete your request. Try again, or contact your help desk.")
    }
}

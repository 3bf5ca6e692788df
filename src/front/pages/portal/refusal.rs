//! What people read when the nodes refuse something.

use watchword_base::log_throttle;
use watchword_sign_in::{PageError, Translation, english};

/// The text for a refusal. Nodes speak English, and to programs: what has no translation is only
/// logged, so that no page mixes languages.
pub(crate) fn for_people(reason: &str) -> &str {
    if Translation::knows(reason) {
        return reason;
    }
    log_throttle::once_a_second("portal refusal", |suppressed| {
        tracing::info!(reason, suppressed, "the portal has no words for a refusal");
    });
    english("We could not complete your request. Try again, or contact your help desk.")
}

/// The same above a form.
///
/// # Errors
/// When filling the form in again would not help.
pub(crate) fn above_form(error: PageError) -> Result<String, PageError> {
    Ok(for_people(&error.into_form_error()?).to_owned())
}

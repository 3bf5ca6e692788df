//! A passkey that was registered as device-bound, and now signs that it can be synced.
//!
//! WebAuthn says that this never changes (section 6.1.3), but password managers have changed it in updates.

use watchword_core::client::ClientPolicy;
use watchword_core::command::{NotePasskeySynced, Typed};
use watchword_core::id::DeviceId;
use watchword_core::login::attempt::Reason;
use watchword_core::user::strength::PasskeyGrade;

use crate::request::login_context::LoginContext;
use crate::{Error, Verifier};

impl Verifier {
    /// Downgrades `device`, whose valid signature has shown this. Returns why the sign-in is denied, if it is.
    pub(super) async fn downgrade_passkey(
        &self,
        context: &LoginContext<'_>,
        device: DeviceId,
    ) -> Result<Option<Reason>, Error> {
        context.request.trace_step(format_args!(
            "second factor: the passkey was registered as device-bound, but is synced"
        ));
        let needs_more = |policy: &ClientPolicy| policy.passkeys.needed_grade() > PasskeyGrade::Any;
        let can_store =
            self.decider.look(|state| !state.is_fork() && state.device(device).is_some());
        let is_denied = if can_store {
            self.decider.propose(NotePasskeySynced { device }.into()).await?;
            needs_more(&context.request.policy)
        } else {
            // The state still calls it device-bound, so its session would count at any application.
            self.decider.look(|state| state.clients().any(|(_, client)| needs_more(&client.policy)))
        };
        if !is_denied {
            return Ok(None);
        }
        context.note_typed(Typed::NoGuess);
        Ok(Some(Reason::PasskeySynced))
    }
}

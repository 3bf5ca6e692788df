//! People who have signed in.

use watchword_admin::{ActorContext, Admin, AdminError, Dispatch};
use watchword_api::{self as api, Operation, SignIn};
use watchword_core::Refusal;

use super::outcome::Outcome as _;
use super::scene::Scene;

impl Scene {
    /// Signs somebody in, and returns the secret of the session.
    pub(crate) async fn sign_in(&self, body: SignIn) -> String {
        self.perform(api::CreateSession { body }).await.done().secret.expect("a session")
    }

    /// Carries out one operation for the holder of `secret`.
    pub(crate) async fn perform_as<O: Operation>(
        &self,
        secret: &str,
        operation: O,
    ) -> Result<O::Answer, AdminError>
    where
        Admin: Dispatch<O>,
    {
        let secret = secret.to_owned();
        self.admin(async move |admin| {
            let actor = admin.holder(&secret).await?.ok_or(Refusal::AccessUnknown)?;
            admin.with_context(ActorContext::new(actor, "", None)).call(operation).await
        })
        .await
    }
}

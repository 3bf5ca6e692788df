//! Revokes one of an application's two secrets at once, and leaves the other as it is.

use watchword_api as api;
use watchword_base::compiled_here;
use watchword_core::Refusal;
use watchword_core::client::{WebClient, WebProtocol};
use watchword_core::command::{ClientFields, EditClient, PutClient, RecordVersion};
use watchword_core::revert::secret::SecretRevocation;

use super::find_client;
use crate::{Admin, AdminError, Handler};

#[compiled_here]
impl Handler<api::RevokePreviousSecret> for Admin {
    async fn handle(&self, op: api::RevokePreviousSecret) -> Result<(), AdminError> {
        let state = self.state_for(api::RevokePreviousSecret::NEEDS).await?;
        let (client, record) = find_client(&state, &op.name)?;
        if record.previous_secret_until().is_none() {
            return Ok(());
        }
        self.revoke_secrets(SecretRevocation { client, current: false, previous: true }).await
    }
}

impl Admin {
    /// An application needs a current secret, so a revoked one gives way to one that nobody learns.
    pub(crate) async fn revoke_secrets(
        &self,
        revocation: SecretRevocation,
    ) -> Result<(), AdminError> {
        let SecretRevocation { client: id, current, previous } = revocation;
        let shared_secret = self.draw_shared_secret()?;
        let digest = self.draw()?;
        self.change(|state| {
            let mut put = PutClient::of(id, state.client(id).ok_or(Refusal::ClientUnknown)?);
            match &mut put.fields {
                ClientFields::Radius(radius) => {
                    if current {
                        radius.secret = self.sealed_secret(id, &shared_secret)?;
                    }
                    if previous {
                        radius.previous_secret = None;
                    }
                }
                ClientFields::Web(WebClient { protocol: WebProtocol::Oidc(oidc), .. }) => {
                    if let (Some(secret), true) = (&mut oidc.secret, current) {
                        secret.digest = digest;
                        secret.number = secret.number.wrapping_add(1);
                    }
                    if let (Some(secret), true) = (&mut oidc.secret, previous) {
                        secret.previous = None;
                    }
                }
                _ => {}
            }
            Ok((RecordVersion::client(state, id), EditClient(put).into()))
        })
        .await
    }
}

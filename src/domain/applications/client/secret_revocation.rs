//! Revokes one of an application's two secrets at once, and leaves the other as it is.

use watchword_admin_kit::find::find_client;
use watchword_admin_kit::{Caller, Handler, Result};
use watchword_api as api;
use watchword_base::compiled_here;
use watchword_core::Refusal;
use watchword_core::client::{WebClient, WebProtocol};
use watchword_core::command::{ClientFields, EditClient, PutClient, RecordVersion};
use watchword_core::revert::secret::SecretRevocation;

use super::catalogue::draw_shared_secret;
use super::protocol::sealed_secret;
use crate::Applications;

#[compiled_here]
impl Handler<api::RevokePreviousSecret> for Applications {
    async fn handle(&self, caller: &Caller, op: api::RevokePreviousSecret) -> Result<()> {
        let state = caller.state_for(api::RevokePreviousSecret::NEEDS).await?;
        let (client, record) = find_client(&state, &op.name)?;
        if record.previous_secret_until().is_none() {
            return Ok(());
        }
        revoke_secrets(caller, SecretRevocation { client, current: false, previous: true }).await
    }
}

/// An application needs a current secret, so a revoked one gives way to one that nobody learns.
pub async fn revoke_secrets(caller: &Caller, revocation: SecretRevocation) -> Result<()> {
    let SecretRevocation { client: id, current, previous } = revocation;
    let shared_secret = draw_shared_secret(caller)?;
    let digest = caller.draw()?;
    caller
        .change(|state| {
            let mut put = PutClient::of(id, state.client(id).ok_or(Refusal::ClientUnknown)?);
            match &mut put.fields {
                ClientFields::Radius(radius) => {
                    if current {
                        radius.secret = sealed_secret(caller, id, &shared_secret)?;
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

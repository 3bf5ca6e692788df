//! Judges a token for an API that introspects it. The API's policy applies as if the user had signed in there.

use crate::client::{Client, SecondFactor};
use crate::factor::Factor;
use crate::id::ClientId;
use crate::login::access::evidence::Evidence;
use crate::state::State;
use crate::time::Timestamp;
use crate::user::User;
use crate::user::strength::PasskeyRule;
use crate::web::ClientSession;

impl State {
    /// Whether the policy of the application `api` accepts the sign-in that `session` rests on. A "no" ends
    /// nothing: the token may still be valid for its own application and for other APIs.
    pub fn upholds_at_api(&self, api: ClientId, session: &ClientSession, now: Timestamp) -> bool {
        let (Some(client), Some(user)) = (self.client(api), self.user(session.user)) else {
            return false;
        };
        let allowed = client.policy.second_factor_for(user);
        // Every API has this policy until somebody chooses one, so it leaves MFA to the token's application.
        let takes_any =
            *allowed == SecondFactor::Any && client.policy.passkeys == PasskeyRule::default();
        let evidence = match &session.evidence {
            Some(evidence) if takes_any => Evidence {
                client: api,
                by: None,
                allowed: SecondFactor::Any,
                ..Evidence::clone(evidence)
            },
            Some(evidence) => Evidence { client: api, ..Evidence::clone(evidence) },
            None => {
                let allowed = if takes_any || self.older_tokens_suffice(client, user, session, now)
                {
                    allowed.clone()
                } else {
                    // Only an exemption of the user can let it in.
                    SecondFactor::None
                };
                Evidence::missing(api, allowed, self.last_refresh(session))
            }
        };
        self.upholds(Some(session.user), &evidence, now)
    }

    /// Whether tokens from before feature level 5 meet the allowed methods of `api`. They name only the kind
    /// of method. If a waiver has replaced that, they name what their application allowed.
    fn older_tokens_suffice(
        &self,
        api: &Client,
        user: &User,
        session: &ClientSession,
        now: Timestamp,
    ) -> bool {
        let allowed = api.policy.second_factor_for(user);
        match session.assurance.factor {
            Some(Factor::Passkey) => self.devices_of(user).any(|(_, device)| {
                device.passkey().is_some() && self.takes(&api.policy, user, device, now)
            }),
            Some(factor) => allowed.allows(factor),
            None => {
                let is_kept = |factor| allowed.allows(factor) || !session.demanded.allows(factor);
                session.demanded != SecondFactor::None && Factor::ALL.into_iter().all(is_kept)
            }
        }
    }
}

//! Moves secrets to the current data key.

use std::sync::Arc;

use crate::command::refusal::check_count;
use crate::command::{Apply, Countable, Moment, Refusal};
use crate::data_key::Secret;
use crate::limits::{RESEALED_MAX, SEALED_BYTES_MAX, SEALED_HTTPS_KEY_BYTES_MAX};
use crate::sealed::Sealed;
use crate::state::State;
use crate::user::device::Kind;

/// Seals secrets under the current data key that were sealed under an earlier one, each only if it still
/// has the old seal. No revision changes: the secrets are the same, so no login under way becomes wrong.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Reseal {
    /// The secrets.
    pub items: Vec<ResealedSecret>,
}

impl Apply for Reseal {
    fn apply(&self, state: &mut State, at: Moment) -> Result<(), Refusal> {
        let Self { items } = self;
        check_count(items.len(), RESEALED_MAX, Countable::Reseals)?;
        let bytes_max = |secret| {
            let is_uploaded = matches!(secret, Secret::HttpsKey | Secret::EapKey);
            if is_uploaded { SEALED_HTTPS_KEY_BYTES_MAX } else { SEALED_BYTES_MAX }
        };
        if items.iter().any(|item| item.new.as_bytes().len() > bytes_max(item.secret)) {
            return Err(Refusal::KeyMalformed);
        }
        for ResealedSecret { secret, old, new } in items {
            if state.secret(*secret) == Some(old)
                && let Some(held) = secret_mut(state, *secret)
            {
                *held = new.with_fingerprint(old.fingerprint());
                state.follow_exposure(old, new);
            }
        }
        state.data_keys.revision = at.index;
        Ok(())
    }

    fn secrets(&self, _: &State) -> Vec<&Sealed> {
        self.items.iter().map(|item| &item.new).collect()
    }
}

/// A secret that is sealed under another key. Its content is the same.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ResealedSecret {
    /// The secret.
    pub secret: Secret,
    /// Its seal until now. If the secret has another seal by now, that one stays.
    pub old: Sealed,
    /// Its new seal.
    pub new: Sealed,
}

fn secret_mut(state: &mut State, secret: Secret) -> Option<&mut Sealed> {
    match secret {
        Secret::UserPassword(id) => {
            state.stored_user_mut(id)?.password.as_mut().map(|password| &mut password.hash)
        }
        Secret::UserNtHash(id) => state
            .stored_user_mut(id)?
            .password
            .as_mut()
            .and_then(|password| password.nt_hash.as_mut()),
        Secret::StoredPassword(id) => {
            Some(&mut Arc::make_mut(state.outages.passwords.hashes.get_mut(&id)?).hash)
        }
        Secret::DeviceKey(id) => state.stored_device_mut(id)?.key_mut(),
        Secret::AppToken(id) => state.stored_device_mut(id)?.token_mut().key_mut(),
        Secret::ClientSecret(id) => Some(&mut state.stored_client_mut(id)?.radius_mut()?.secret),
        Secret::PreviousClientSecret(id) => {
            let radius = state.stored_client_mut(id)?.radius_mut()?;
            radius.previous_secret.as_mut().map(|previous| &mut previous.secret)
        }
        Secret::AuthorityKey => {
            state.nodes.authority.as_mut().map(|held| &mut Arc::make_mut(held).key)
        }
        Secret::HttpsKey => Some(&mut Arc::make_mut(&mut state.https).certificate.as_mut()?.key),
        Secret::EapKey => Some(&mut Arc::make_mut(&mut state.https).eap_certificate.as_mut()?.key),
        Secret::AcmeAccountKey => {
            Some(&mut Arc::make_mut(&mut state.https).acme.as_mut()?.account_key)
        }
        Secret::AcmeCertificateKey => {
            Some(&mut Arc::make_mut(&mut state.https).acme.as_mut()?.certificate_key)
        }
        Secret::SigningKey(id) => Some(&mut Arc::make_mut(state.signing_keys.get_mut(&id)?).key),
        Secret::DirectorySecret(id) => state.directory_mut(id)?.kind.secret_mut(),
        Secret::BackupPassphrase => Some(&mut state.backups.schedule.as_mut()?.passphrase),
        Secret::UserPin(id, number) => {
            let pin = state.stored_user_mut(id)?.pin.as_mut()?;
            match usize::from(number).checked_sub(1) {
                None => Some(&mut pin.hash),
                Some(before) => Arc::make_mut(&mut pin.earlier).get_mut(before),
            }
        }
        Secret::Answer(id, number) => match &mut state.stored_device_mut(id)?.kind {
            Kind::Questions(questions) => {
                let question = Arc::make_mut(questions).get_mut(usize::from(number));
                question.map(|question| &mut question.answer)
            }
            _ => None,
        },
        Secret::ProviderPassword(id) => {
            let provider = state.providers.get_mut(&id).map(Arc::make_mut)?;
            provider.fields.account.as_mut().map(|(_, password)| password)
        }
    }
}

//! Moves the secrets of a state to its current data key, for `rekey` and for a restore with a new identity.

use watchword_core::command::{Reseal, ResealedSecret};
use watchword_core::data_key::Secret;
use watchword_core::sealed::Sealed;
use watchword_core::{Command, State};

use crate::{KeyError, Keyring, Owner};

/// Bytes of sealed secrets in one entry of the log.
const ENTRY_SEALED_BYTES: usize = 32 * 1024;

/// Why a secret cannot be sealed again.
#[derive(Debug, thiserror::Error)]
pub enum ResealError {
    /// The secret with this name does not open.
    #[error("cannot decrypt {0} with any data encryption key on this node")]
    DoesNotOpen(String),
    /// Sealing has failed.
    #[error(transparent)]
    Key(#[from] KeyError),
}

impl Keyring {
    /// The commands that seal the first `most` secrets of earlier data keys under the current one. There are
    /// none if no such secret is left.
    ///
    /// # Errors
    /// When one does not open.
    pub fn reseal(&self, state: &State, most: usize) -> Result<Vec<Command>, ResealError> {
        let resealed = |(secret, old): (Secret, &Sealed)| {
            let unopened = || ResealError::DoesNotOpen(name(state, secret));
            let owner = owner(state, secret).ok_or_else(unopened)?;
            let clear = self.open(owner, old).map_err(|_| unopened())?;
            let new = self.seal_under(state.data_keys(), owner, &clear)?;
            Ok(ResealedSecret { secret, old: old.clone(), new })
        };
        let left = state.secrets().filter(|(_, sealed)| !state.data_keys().is_current(sealed));
        Ok(commands(left.take(most).map(resealed).collect::<Result<_, ResealError>>()?))
    }
}

/// The record that a secret is sealed for.
fn owner(state: &State, secret: Secret) -> Option<Owner> {
    Some(match secret {
        Secret::UserPassword(id) => Owner::UserPassword(id),
        Secret::UserNtHash(id) => Owner::UserNtHash(id),
        Secret::BackupPassphrase => Owner::BackupPassphrase,
        Secret::StoredPassword(id) => Owner::StoredPassword(id),
        Secret::DeviceKey(id) | Secret::AppToken(id) => Owner::DeviceKey(id),
        Secret::ClientSecret(id) | Secret::PreviousClientSecret(id) => Owner::ClientSecret(id),
        Secret::AuthorityKey => Owner::AuthorityKey(state.nodes().authority()?.cluster),
        Secret::DirectorySecret(id) => Owner::DirectorySecret(id),
        Secret::HttpsKey | Secret::AcmeCertificateKey | Secret::EapKey => Owner::HttpsKey,
        Secret::AcmeAccountKey => Owner::AcmeAccountKey,
        Secret::SigningKey(id) => Owner::SigningKey(id),
        Secret::UserPin(id, _) => Owner::UserPin(id),
        Secret::ProviderPassword(id) => Owner::ProviderPassword(id),
        Secret::Answer(id, _) => Owner::DeviceKey(id),
    })
}

/// The name of a secret, for messages.
fn name(state: &State, secret: Secret) -> String {
    let user = |id| state.user(id).map_or_else(String::new, |user| user.name.to_string());
    match secret {
        Secret::UserPassword(id) | Secret::UserNtHash(id) => {
            format!("the password for user {}", user(id))
        }
        Secret::StoredPassword(id) => {
            format!("the stored directory password for user {}", user(id))
        }
        Secret::BackupPassphrase => "the recovery key".to_owned(),
        Secret::UserPin(id, _) => format!("the PIN for user {}", user(id)),
        Secret::Answer(id, number) => {
            format!("the answer to security question {} of method {id}", number + 1)
        }
        Secret::ProviderPassword(id) => {
            let provider = state.provider(id).map_or("", |provider| &provider.fields.name);
            format!("the password for provider {provider}")
        }
        Secret::DeviceKey(id) | Secret::AppToken(id) => format!("the secret key for method {id}"),
        Secret::ClientSecret(id) | Secret::PreviousClientSecret(id) => {
            let client = state.stored_client(id).map_or("", |client| &client.name);
            format!("the shared secret for application {client}")
        }
        Secret::HttpsKey | Secret::AcmeCertificateKey => {
            "the HTTPS certificate's private key".to_owned()
        }
        Secret::EapKey => "the EAP certificate's private key".to_owned(),
        Secret::SigningKey(id) => format!("signing key {id}"),
        Secret::AcmeAccountKey => "the ACME account key".to_owned(),
        Secret::AuthorityKey => "the cluster CA's private key".to_owned(),
        Secret::DirectorySecret(id) => {
            let directory = state.directory(id).map_or("", |directory| &directory.name);
            format!("the service account password for directory {directory}")
        }
    }
}

/// Commands that are short enough for the log.
fn commands(resealed: Vec<ResealedSecret>) -> Vec<Command> {
    let mut commands = Vec::new();
    let (mut items, mut bytes) = (Vec::new(), 0);
    for item in resealed {
        bytes += item.old.as_bytes().len() + item.new.as_bytes().len();
        items.push(item);
        if bytes >= ENTRY_SEALED_BYTES {
            commands.push(Reseal { items: std::mem::take(&mut items) }.into());
            bytes = 0;
        }
    }
    if !items.is_empty() {
        commands.push(Reseal { items }.into());
    }
    commands
}

#[cfg(test)]
mod tests {
    use watchword_core::Entry;
    use watchword_core::format::Format;

    use watchword_core::limits::{ENTRY_BYTES_MAX, RESEALED_MAX, SEALED_BYTES_MAX};
    use watchword_core::time::Timestamp;

    use super::*;

    #[test]
    fn every_entry_is_short_enough_whatever_the_secrets_are() {
        for length in [21, 60, 140, SEALED_BYTES_MAX] {
            let sealed = Sealed::new(&vec![7; length]);
            let item = ResealedSecret {
                secret: Secret::DeviceKey(watchword_core::id::DeviceId([0xff; 16])),
                old: sealed.clone(),
                new: sealed,
            };
            let commands = commands(vec![item; 3_000]);
            let mut count = 0;
            for command in commands {
                let Command::Reseal(Reseal { items }) = &command else { panic!("a reseal") };
                count += items.len();
                assert!(items.len() <= RESEALED_MAX, "{length}");
                let entry = Entry { time: Timestamp(u64::MAX), command };
                assert!(entry.encode(Format::NEWEST).expect("encodes").len() <= ENTRY_BYTES_MAX);
            }
            assert_eq!(count, 3_000);
        }
    }
}

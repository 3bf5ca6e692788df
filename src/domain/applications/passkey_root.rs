//! The root certificates of the makers whose attestations are trusted, and the passkeys that rely on them.

use std::cmp::Reverse;
use std::collections::BTreeMap;

use data_encoding::{BASE64, HEXLOWER};
use watchword_admin_kit::{AdminError, Caller, Handler, Result};
use watchword_api::{self as api, PasskeyModelView, PasskeyRootView, aaguid_text};
use watchword_base::clock::{self, rfc3339};
use watchword_base::compiled_here;
use watchword_core::command::{RecordVersion, SetAttestationRoots};
use watchword_core::sha256::sha256;
use watchword_core::state::State;
use watchword_core::user::strength::PasskeyModel;
use watchword_keys::certificate::AttestationRoot;

use crate::Policies;

#[compiled_here]
impl Handler<api::ListPasskeyRoots> for Policies {
    async fn handle(
        &self,
        caller: &Caller,
        _: api::ListPasskeyRoots,
    ) -> Result<Vec<PasskeyRootView>> {
        root_views(&caller.state_for(api::ListPasskeyRoots::NEEDS).await?).await
    }
}

/// Answers with all roots. One that is there already stays as it is.
#[compiled_here]
impl Handler<api::AddPasskeyRoots> for Policies {
    async fn handle(
        &self,
        caller: &Caller,
        op: api::AddPasskeyRoots,
    ) -> Result<Vec<PasskeyRootView>> {
        let text = op.body.certificate.trim().as_bytes();
        // The lines around PEM's blocks are no base64.
        let file = BASE64.decode(text).unwrap_or_else(|_| text.to_vec());
        let added = AttestationRoot::all_in(&file, clock::now())
            .map_err(|error| AdminError::field("certificate", error.to_string()))?;
        caller
            .change(|state| {
                let mut roots = state.attestation_roots().to_vec();
                for root in &added {
                    if !roots.contains(root) {
                        roots.push(root.clone());
                    }
                }
                Ok((RecordVersion::attestation_roots(state), SetAttestationRoots { roots }.into()))
            })
            .await?;
        root_views(&caller.state().await?).await
    }
}

#[compiled_here]
impl Handler<api::RemovePasskeyRoot> for Policies {
    async fn handle(&self, caller: &Caller, op: api::RemovePasskeyRoot) -> Result<()> {
        // Other tools write fingerprints in capitals, with colons.
        let wanted = op.fingerprint.trim().replace(':', "").to_ascii_lowercase();
        caller
            .change(|state| {
                let mut roots = state.attestation_roots().to_vec();
                roots.retain(|root| HEXLOWER.encode(&sha256(root)) != wanted);
                if roots.len() == state.attestation_roots().len() {
                    let name = op.fingerprint.clone();
                    return Err(AdminError::NotFound { what: "attestation root", name });
                }
                Ok((RecordVersion::attestation_roots(state), SetAttestationRoots { roots }.into()))
            })
            .await
    }
}

/// A model that nobody has attested is only a claim, and no policy could rely on it.
#[compiled_here]
impl Handler<api::ListPasskeyModels> for Policies {
    async fn handle(
        &self,
        caller: &Caller,
        _: api::ListPasskeyModels,
    ) -> Result<Vec<PasskeyModelView>> {
        let state = caller.state_for(api::ListPasskeyModels::NEEDS).await?;
        let mut models = BTreeMap::new();
        for RootUse { root, passkeys, .. } in root_uses(&state).await? {
            for (model, count) in passkeys.into_iter().filter(|(model, _)| *model != [0; 16]) {
                let view = models.entry(model).or_insert_with(|| PasskeyModelView {
                    model: aaguid_text(&model),
                    attested_by: Vec::new(),
                    passkeys: 0,
                });
                view.attested_by.push(root.subject.clone());
                view.passkeys += count;
            }
        }
        let mut models: Vec<PasskeyModelView> = models.into_values().collect();
        models.sort_by_key(|model| Reverse(model.passkeys));
        Ok(models)
    }
}

/// A root, and what it has attested.
struct RootUse {
    root: AttestationRoot,
    fingerprint: [u8; 32],
    /// How many passkeys of each model.
    passkeys: BTreeMap<PasskeyModel, u64>,
}

async fn root_views(state: &State) -> Result<Vec<PasskeyRootView>> {
    let view = |RootUse { root, fingerprint, passkeys }| PasskeyRootView {
        subject: root.subject,
        fingerprint: HEXLOWER.encode(&fingerprint),
        expires: rfc3339(root.end),
        passkeys: passkeys.values().sum(),
    };
    Ok(root_uses(state).await?.into_iter().map(view).collect())
}

/// Reads all devices, unless there are no roots.
async fn root_uses(state: &State) -> Result<Vec<RootUse>> {
    let roots = state.attestation_roots().iter().filter_map(|der| {
        let root = AttestationRoot::of(der)?;
        Some(RootUse { root, fingerprint: sha256(der), passkeys: BTreeMap::new() })
    });
    let mut roots: Vec<_> = roots.collect();
    if roots.is_empty() {
        return Ok(roots);
    }
    let state = state.clone();
    let counted = watchword_cluster::off_thread(move || {
        let all = state.devices().filter_map(|(_, device)| device.passkey()?.traits);
        // A passkey that may be synced gains nothing by its attestation.
        for traits in all.filter(|traits| !traits.is_syncable) {
            let own = roots.iter_mut().find(|root| Some(root.fingerprint) == traits.attested_by);
            if let Some(root) = own {
                *root.passkeys.entry(traits.model).or_default() += 1;
            }
        }
        roots
    });
    counted.await.map_err(|_| AdminError::UnexpectedResult)
}

//! Commands that replace the data key. The key itself never comes near the log, not even sealed.

use std::collections::BTreeSet;
use std::sync::Arc;

use serde::{Deserialize, Serialize};

use super::{
    ClientFields, Command, Countable, Moment, NewDevice, NewMethod, NewPassword, PutClient,
    Refusal, check_count,
};
use crate::data_key::{DataKeys, Secret};
use crate::limits::{RESEALED_MAX, SEALED_BYTES_MAX};
use crate::mutant::Mutant;
use crate::node::NodeId;
use crate::sealed::{KeyId, Sealed};
use crate::state::State;
use crate::user::device::Kind;
use crate::user::enrolment::Enrolments;

/// A secret that is sealed under another key. Its content is the same.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Resealed {
    /// The secret.
    pub secret: Secret,
    /// Its seal until now. If the secret has another seal by now, that one stays.
    pub old: Sealed,
    /// Its new seal.
    pub new: Sealed,
}

/// Whether everything sealed that `command` brings into the state is sealed under the current key.
/// Then a node needs no other key.
pub(super) fn permits(state: &State, command: &Command) -> bool {
    let keys = state.data_keys();
    let device = |new: &NewDevice| new.kind.seals().all(|one| keys.is_current(one));
    match command {
        Command::AddUser(new) | Command::AddNamedUser { user: new, .. } => {
            new.password.iter().flat_map(NewPassword::seals).all(|one| keys.is_current(one))
                && new.devices.iter().all(device)
        }
        Command::ChangeUser { change, .. } => {
            let pin = change.pin.iter().flatten().map(|pin| &pin.hash);
            let mut seals = change.password.iter().flatten().flat_map(NewPassword::seals).chain(pin);
            seals.all(|one| keys.is_current(one))
        }
        Command::AddDevice { device: new, .. } | Command::RenewSheet { device: new, .. } => {
            device(new)
        }
        Command::BeginEnrolment(new) => match &new.method {
            NewMethod::Device(new) => device(new),
            NewMethod::App(_) | NewMethod::Stock(_) => true,
        },
        // An edit keeps the secret, or brings a new one and may keep the earlier one for a while.
        Command::AddClient(put) | Command::EditClient(put) => secrets_of(put).all(|secret| {
            let is_held = |which| state.secret(which) == Some(secret);
            keys.is_current(secret)
                || is_held(Secret::ClientSecret(put.id))
                || is_held(Secret::PreviousClientSecret(put.id))
        }),
        Command::AddDirectory(put) => {
            put.kind.secret().is_none_or(|secret| keys.is_current(secret))
        }
        Command::EditDirectory(put) => put.kind.secret().is_none_or(|secret| {
            keys.is_current(secret)
                || state.secret(Secret::DirectorySecret(put.id)) == Some(secret)
        }),
        Command::AddProvider(put) | Command::EditProvider(put) => {
            put.fields.account.as_ref().is_none_or(|(_, password)| {
                keys.is_current(password)
                    || state.secret(Secret::ProviderPassword(put.id)) == Some(password)
            })
        }
        Command::SubscribeApp { push, .. } => keys.is_current(push),
        Command::GiveAppKey { key, .. } => keys.is_current(key),
        Command::RenewPin { pin, .. } => keys.is_current(&pin.hash),
        Command::IfUnchanged(guarded) => permits(state, &guarded.command),
        Command::Change(change) => permits(state, &change.command),
        Command::Reseal { items } => items.iter().all(|item| keys.is_current(&item.new)),
        // The first seal defines the first key.
        Command::Found(_)
        | Command::DeleteUser { .. }
        | Command::ErasePerson { .. }
        | Command::BlockUser { .. }
        | Command::UnblockUser { .. }
        | Command::GrantBypass { .. }
        | Command::AssignDevice { .. }
        | Command::RevokeDevice { .. }
        | Command::ResyncDevice { .. }
        | Command::RemoveClient { .. }
        | Command::RemoveDirectory { .. }
        | Command::PutRecording { .. }
        | Command::RemoveRecording { .. }
        | Command::LearnServer { .. }
        | Command::RemoveProvider { .. }
        | Command::PutDictionary(_)
        | Command::RemoveDictionary { .. }
        | Command::LearnClient { .. }
        | Command::LearnAddress { .. }
        | Command::ChangeSettings { .. }
        | Command::EnableFeature { .. }
        // These commands contain secrets that are needed only for a short time, so nobody seals
        // them again under the new key.
        | Command::Conclude(_)
        | Command::ConcludeAll(_)
        | Command::ConcludeLogin { .. }
        | Command::HoldReply(_)
        | Command::OpenChallenge(_)
        | Command::OpenExplained { .. }
        | Command::AnswerChallenge { .. }
        | Command::AnswerByText { .. }
        | Command::InviteApp { .. }
        | Command::ActivateApp(_)
        | Command::UnsubscribeApp { .. }
        | Command::ExportDevices { .. }
        | Command::ChangeNames { .. }
        | Command::PutRole { .. }
        | Command::RemoveRole { .. }
        | Command::GrantRoles { .. }
        | Command::CreateToken { .. }
        | Command::RevokeToken { .. }
        | Command::AdmitNode(_)
        | Command::RemoveNode { .. }
        | Command::EditNode { .. }
        | Command::Recover { .. }
        | Command::Checkpoint
        | Command::SignHistory(_)
        | Command::AddKey(_)
        | Command::OpenSession(_)
        | Command::EndAccess { .. }
        | Command::EndSessions { .. }
        | Command::NoteUse { .. }
        | Command::CancelEnrolment { .. }
        | Command::LoseDevice { .. }
        | Command::DisownLogin { .. }
        | Command::ShowAgain { .. }
        | Command::NoteTold { .. }
        | Command::InviteInstead { .. }
        | Command::WithdrawInvitation { .. }
        | Command::NoteForwarded { .. }
        | Command::Object { .. }
        | Command::CorrectTime
        | Command::UseKey { .. }
        | Command::RetireKeys { .. } => true,
    }
}

fn secrets_of(put: &PutClient) -> impl Iterator<Item = &Sealed> {
    let radius = match &put.fields {
        ClientFields::Radius(radius) => Some(radius),
        ClientFields::Radsec(_) | ClientFields::Sdk => None,
    };
    radius.into_iter().flat_map(|radius| {
        let previous = radius.previous_secret.iter().map(|previous| &previous.secret);
        previous.chain([&radius.secret])
    })
}

/// Makes another key the current one. All members of the cluster must hold it, and nobody else: a
/// node that joined meanwhile could open nothing, and a removed node must not know it.
pub(super) fn use_key(
    state: &mut State,
    at: Moment,
    key: KeyId,
    generation: u64,
    holders: &[NodeId],
) -> Result<(), Refusal> {
    let keys = state.data_keys;
    if !keys.is_settled {
        return Err(Refusal::RotationUnfinished);
    }
    if generation != keys.generation.saturating_add(1) || keys.current == Some(key) {
        return Err(Refusal::DataKeyReplaced);
    }
    let present: BTreeSet<NodeId> = state.nodes.present().map(|(id, _)| id).collect();
    let holders = holders.iter().copied().collect();
    let mut differing = present.symmetric_difference(&holders);
    if let Some(&node) = differing.next().filter(|_| !Mutant::UseUnheldKey.is_active()) {
        return Err(Refusal::NodesChanged(node));
    }
    // Nobody seals these again. Their users begin anew.
    state.enrolments = Enrolments::default();
    state.data_keys =
        DataKeys { current: Some(key), generation, is_settled: false, revision: at.index };
    Ok(())
}

/// Replaces seals, each only if the secret still has the old one. No revision changes: the secrets
/// are the same, so no login under way becomes wrong.
pub(super) fn reseal(state: &mut State, at: Moment, items: &[Resealed]) -> Result<(), Refusal> {
    check_count(items.len(), RESEALED_MAX, Countable::Reseals)?;
    if items.iter().any(|item| item.new.as_bytes().len() > SEALED_BYTES_MAX) {
        return Err(Refusal::KeyMalformed);
    }
    for Resealed { secret, old, new } in items {
        if (state.secret(*secret) == Some(old) || Mutant::ResealWhatChanged.is_active())
            && let Some(held) = secret_mut(state, *secret)
        {
            *held = new.clone();
        }
    }
    state.data_keys.revision = at.index;
    Ok(())
}

fn secret_mut(state: &mut State, secret: Secret) -> Option<&mut Sealed> {
    match secret {
        Secret::UserPassword(id) => {
            state.user_mut(id)?.password.as_mut().map(|password| &mut password.hash)
        }
        Secret::UserNtHash(id) => {
            state.user_mut(id)?.password.as_mut().and_then(|password| password.nt_hash.as_mut())
        }
        Secret::DeviceKey(id) => state.device_mut(id)?.key_mut(),
        Secret::AppToken(id) => state.token_mut(id)?.key_mut(),
        Secret::ClientSecret(id) => Some(&mut state.client_mut(id)?.radius_mut()?.secret),
        Secret::PreviousClientSecret(id) => {
            let radius = state.client_mut(id)?.radius_mut()?;
            radius.previous_secret.as_mut().map(|previous| &mut previous.secret)
        }
        Secret::AuthorityKey => {
            state.nodes.authority.as_mut().map(|held| &mut Arc::make_mut(held).key)
        }
        Secret::DirectorySecret(id) => state.directory_mut(id)?.kind.secret_mut(),
        Secret::UserPin(id, number) => {
            let pin = state.user_mut(id)?.pin.as_mut()?;
            match usize::from(number).checked_sub(1) {
                None => Some(&mut pin.hash),
                Some(before) => Arc::make_mut(&mut pin.earlier).get_mut(before),
            }
        }
        Secret::Answer(id, number) => match &mut state.device_mut(id)?.kind {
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

/// Drops the earlier keys, which nothing needs any more.
pub(super) fn retire(state: &mut State, at: Moment, generation: u64) -> Result<(), Refusal> {
    if generation != state.data_keys.generation {
        return Err(Refusal::DataKeyReplaced);
    }
    let left = state.secrets().filter(|(_, sealed)| !state.data_keys.is_current(sealed)).count();
    if left > 0 {
        return Err(Refusal::SealedOtherwise(left as u64));
    }
    state.data_keys.is_settled = true;
    state.data_keys.revision = at.index;
    Ok(())
}

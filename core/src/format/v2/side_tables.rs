//! Format 2 could add no field to a record of format 1. So its snapshot has five such fields in tables
//! of their own, by the keys of their records.

use std::sync::Arc;

use crate::id::{ChallengeId, ClientId, DeviceId, UserId};
use crate::state::State;
use crate::user::activation::CodeDigest;
use crate::user::device::Device;
use crate::user::name_index::FullName;

/// These tables. They hold only the records that have the field.
#[derive(Default)]
pub(in crate::format) struct SideTables {
    pub(in crate::format) valid_since: Vec<(ClientId, u64)>,
    pub(in crate::format) names: Vec<(FullName, UserId)>,
    pub(in crate::format) explanations: Vec<(ChallengeId, Arc<str>)>,
    pub(in crate::format) app_tokens: Vec<(DeviceId, Arc<Device>)>,
    pub(in crate::format) replaces: Vec<(CodeDigest, DeviceId)>,
}

impl SideTables {
    /// Takes the fields out of the records of `state`.
    pub(in crate::format) fn of(state: &State) -> Self {
        let (clients, codes) = (state.clients(), state.activations.iter());
        let open = state.open_challenges.iter();
        Self {
            valid_since: clients.filter_map(|(id, it)| Some((id, it.valid_since?))).collect(),
            names: state.names.iter().map(|(name, id)| (name.clone(), id)).collect(),
            explanations: open.filter_map(|it| Some((it.id, it.explanation.clone()?))).collect(),
            app_tokens: state.app_tokens().map(|(id, token)| (id, token.clone())).collect(),
            replaces: codes.filter_map(|it| Some((it.digest, it.replaces?))).collect(),
        }
    }

    /// Puts the fields into the records of `state`.
    pub(in crate::format) fn fold_into(self, state: &mut State) {
        let Self { valid_since, names, explanations, app_tokens, replaces } = self;
        for (id, since) in valid_since {
            if let Some(client) = state.client_mut(id) {
                client.valid_since = Some(since);
            }
        }
        names.into_iter().for_each(|(name, id)| state.give_full_name(id, name));
        explanations.into_iter().for_each(|(id, text)| state.open_challenges.explain(id, text));
        for (id, token) in app_tokens {
            if let Some(app) = state.device_mut(id) {
                app.token = Some(token);
            }
        }
        replaces.into_iter().for_each(|(code, old)| state.activations.set_replaced(&code, old));
    }
}

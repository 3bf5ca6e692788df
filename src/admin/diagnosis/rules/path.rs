//! What a sign-in can have needed. A cause that lay elsewhere is not blamed for it.

use std::sync::Arc;

use watchword_api::Medium;
use watchword_core::client::{ClientPolicy, Source};
use watchword_core::id::{ClientId, DirectoryId, UserId};
use watchword_core::state::State;
use watchword_core::user::User;
use watchword_core::user::device::{Device, Kind};

use crate::diagnosis::cause::Effect;

/// Whether a sign-in of `user` to `client` can need the directory or provider that has `effect`.
pub(super) fn is_on_path(
    state: &State,
    effect: &Effect,
    client: ClientId,
    user: Option<UserId>,
) -> bool {
    let user: Option<&User> = user.and_then(|id| state.user(id)).map(Arc::as_ref);
    match effect {
        Effect::Directory(id) => {
            state.client(client).is_some_and(|client| asks(state, &client.policy, user, *id))
        }
        Effect::Delivery(medium) => user.is_some_and(|user| {
            state.devices_of(user).any(|(_, device)| medium_of(device) == Some(*medium))
        }),
        Effect::None
        | Effect::Cluster
        | Effect::Gateways(_)
        | Effect::Users(_)
        | Effect::SignIns(_) => false,
    }
}

fn asks(state: &State, policy: &ClientPolicy, user: Option<&User>, directory: DirectoryId) -> bool {
    let Some(user) = user else { return policy.asks(directory) };
    policy.first_factor.sources_for(state, user).contains(&Source::Directory(directory))
        || policy.old_server.is_some_and(|old| old.directory == directory)
}

fn medium_of(device: &Device) -> Option<Medium> {
    if matches!(device.kind, Kind::App { push: Some(_), .. }) {
        return Some(Medium::Push);
    }
    device.phone().map(|phone| phone.contact.into())
}

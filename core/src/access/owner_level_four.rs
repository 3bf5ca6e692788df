//! Which owners `apply` counts as able to sign in below feature level 5.
//!
//! Nodes of 1.0 may apply the same entries, so this answer must never change, although it misses denied
//! networks and the guess budget. A node checks those before it proposes a change.

use crate::client::{CONSOLE, Source};
use crate::id::UserId;
use crate::state::State;
use crate::user::User;
use crate::user::device::{Device, Kind};

/// Those of the admitted `owners` who can sign in to `state`, which was `before` until a change.
pub(super) fn able_to_sign_in(
    state: &State,
    before: &State,
    owners: impl Iterator<Item = UserId>,
) -> Vec<UserId> {
    let has_passkeys = passkey_host(state).is_some_and(|it| passkey_host(before) == Some(it));
    let is_able =
        |id: &UserId| state.user(*id).is_some_and(|user| can_sign_in(state, user, has_passkeys));
    owners.filter(is_able).collect()
}

fn can_sign_in(state: &State, user: &User, has_passkeys: bool) -> bool {
    let Some(console) = state.client(CONSOLE).map(|client| &client.policy) else { return false };
    let may_know = |source: &Source| match source {
        Source::Local => user.password.is_some(),
        Source::Directory(_) => true,
    };
    let works = |device: &Device| match &device.kind {
        Kind::Oath { .. } | Kind::App { .. } | Kind::Questions(_) => true,
        Kind::Phone(phone) => !state.carriers(phone.contact.into()).is_empty(),
        Kind::Codes(codes) | Kind::ScratchCodes { codes, .. } => !codes.is_empty(),
        Kind::Passkey(_) => has_passkeys,
    };
    let needs_own = state.rules().needs_own_factor && !state.asks_local_password(user);
    let devices = state.devices_of(user).map(|(_, device)| device);
    let mut methods = devices.flat_map(|device| device.token.iter().chain([device]));
    console.first_factor.sources().iter().any(may_know)
        && methods.any(|method| {
            state.takes(console, user, method, state.time)
                && works(method)
                && (method.is_own_factor() || !needs_own)
        })
}

fn passkey_host(state: &State) -> Option<String> {
    let url = state.settings.app_url();
    let (_, rest) = url.split_once("://")?;
    rest.split(['/', ':']).next().map(str::to_ascii_lowercase)
}

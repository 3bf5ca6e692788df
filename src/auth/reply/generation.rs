//! The [generation](State::ticket_generation) of a user, which a ticket or a challenge's token carries after its
//! content. Revoking the user's sessions raises it, and so ends both.

use serde::Serialize;
use serde::de::DeserializeOwned;
use watchword_core::format::codec;
use watchword_core::id::UserId;
use watchword_core::state::State;
use watchword_keys::KeyError;
use zeroize::Zeroizing;

/// The bytes to seal. Nodes of the previous release read them only without a generation.
pub(super) fn encode(
    content: &impl Serialize,
    generation: Option<u64>,
) -> Result<Zeroizing<Vec<u8>>, KeyError> {
    let bytes = match generation {
        Some(generation) => codec::encode(&(content, generation)),
        None => codec::encode(content),
    };
    bytes.map(Zeroizing::new).map_err(|_| KeyError::Seal)
}

/// The inverse of [`encode`], for at most `LIMIT` bytes.
pub(super) fn decode<T: DeserializeOwned, const LIMIT: usize>(
    clear: &[u8],
) -> Option<(T, Option<u64>)> {
    if let Ok((content, generation)) = codec::decode::<(T, u64), LIMIT>(clear) {
        return Some((content, Some(generation)));
    }
    codec::decode::<T, LIMIT>(clear).ok().map(|content| (content, None))
}

/// Whether the sessions of `user` were revoked since something was `issued`. A node that is behind may see a
/// generation that it does not know yet.
pub(super) fn is_revoked(state: &State, user: UserId, issued: u64) -> bool {
    issued < state.ticket_generation(user)
}

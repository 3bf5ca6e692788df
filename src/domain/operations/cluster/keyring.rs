//! Connects a replica to the node's keyring, because the replica itself knows no keys.

use std::sync::Arc;

use watchword_base::error_chain::chain;
use watchword_cluster::Options;
use watchword_keys::{DataKey, Keyring, Owner};

/// Lets the replica of a full node keep a new data key, and seal and open what a witness stores.
pub fn with_keyring(options: Options, keys: &Arc<Keyring>) -> Options {
    let (keeping, sealing, opening) = (keys.clone(), keys.clone(), keys.clone());
    Options {
        keep_key: Arc::new(move |key| {
            DataKey::decode(key).and_then(|key| keeping.hold(key)).map_err(|error| chain(&error))
        }),
        seal: Arc::new(move |in_force, place, plain| {
            let sealed = sealing.seal_under(in_force, Owner::Witnessed(place), plain);
            sealed.map(|sealed| sealed.as_bytes().to_vec()).map_err(|error| chain(&error))
        }),
        open: Arc::new(move |place, sealed| {
            let plain = opening.open_bytes(Owner::Witnessed(place), sealed);
            plain.map(|mut plain| std::mem::take(&mut *plain)).map_err(|error| chain(&error))
        }),
        ..options
    }
}

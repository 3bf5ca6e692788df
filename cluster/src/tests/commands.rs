//! The commands that the tests propose.

use watchword_core::Command;
use watchword_core::command::{AddUser, EnableFeature};
use watchword_core::format::FEATURE_LEVEL;
use watchword_core::id::UserId;
use watchword_core::user::Profile;
use watchword_core::user::name::UserName;

/// Adds the user with this number.
pub(crate) fn add_user(number: u64) -> Command {
    let mut id = [0; 16];
    id[8..].copy_from_slice(&number.to_be_bytes());
    AddUser {
        aliases: Vec::new(),
        id: UserId(id),
        name: UserName::canonical(&format!("user-{number}")).expect("a name"),
        profile: Profile::default(),
        password: None,
        enabled: true,
        devices: Vec::new(),
    }
    .into()
}

/// Enables the newest feature level. From then on, a store has a write-ahead log and snapshot files.
pub(crate) fn finish_upgrade() -> Command {
    EnableFeature { level: FEATURE_LEVEL }.into()
}

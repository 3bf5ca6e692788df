//! What format 6 adds for the owners of API keys.

use crate::access::key_owner::KeyOwner;
use crate::command::{Command, NoteKeyOwners, Refusal, TakeOverKey};
use crate::format::layout::{additions, layouts};
use crate::id::{AccessId, UserId};

additions! { V6:
    enum Command {
        380 => TakeOverKey(TakeOverKey),
        381 => NoteKeyOwners(NoteKeyOwners),
    }

    enum Refusal {
        380 => KeyHeld,
    }
}

layouts! { V6:
    enum KeyOwner {
        0 => Pending,
        1 => Present(UserId),
        2 => Former(UserId),
    }

    struct TakeOverKey {
        key: AccessId,
    }

    struct NoteKeyOwners {
        owners: Vec<(AccessId, Option<UserId>)>,
    }
}

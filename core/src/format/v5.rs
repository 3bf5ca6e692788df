//! Format 5. It is open until the next release, so new fields, variants and types go here.
//!
//! A field or variant of an earlier type goes into `additions!`, and a new type into `layouts!`. A new
//! variant takes a free tag. [`super::layout`] explains both macros.

use std::sync::Arc;

use smol_str::SmolStr;

use super::layout::{additions, layouts};
use crate::access::Access;
use crate::client::SecondFactor;
use crate::command::{Command, EndLapsedGrants, NoteActivity};
use crate::id::{ClientId, UserId};
use crate::login::attempt::Acceptance;
use crate::login::evidence::Evidence;
use crate::time::Timestamp;
use crate::user::Bypass;
use crate::user::recovery::AccessPass;
use crate::user::strength::PasskeyRule;
use crate::web::ClientSession;

additions! { V5:
    struct Access {
        evidence: Option<Arc<Evidence>>,
    }

    struct ClientSession {
        evidence: Option<Arc<Evidence>>,
    }

    struct Bypass {
        used_in: Option<u64>,
    }

    struct AccessPass {
        first_attempt: u64,
    }

    enum Command {
        251 => EndLapsedGrants(EndLapsedGrants),
        252 => NoteActivity(NoteActivity),
    }
}

layouts! { V5:
    struct Evidence {
        client: ClientId,
        by: Option<Acceptance>,
        attempt: u64,
        time: Timestamp,
        address: SmolStr,
        allowed: SecondFactor,
        passkeys: PasskeyRule,
    }

    struct EndLapsedGrants(Vec<UserId>)

    struct NoteActivity {
        user: UserId,
    }
}

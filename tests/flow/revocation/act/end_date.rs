//! End dates, by hand, by bulk action and by file.

use anyhow::Result;
use serde_json::json;
use watchword_api as api;
use watchword_base::clock::{self, rfc3339};
use watchword_core::id::UserId;
use watchword_core::time::DAY_MS;

use crate::revocation::intent::{Cause, Intent, Scope};
use crate::revocation::world::{Account, World, parse};

/// No history lasts that long, but the judge looks further.
const YEARS_AHEAD: u64 = 5;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum End {
    Past,
    Future,
    Never,
}

impl End {
    pub(super) const ALL: [Self; 3] = [Self::Past, Self::Future, Self::Never];

    pub(super) fn text(self) -> String {
        match self {
            Self::Past => "2001-01-31".to_owned(),
            Self::Future => {
                let later = rfc3339(clock::now().plus_ms(YEARS_AHEAD * 365 * DAY_MS));
                format!("{}-01-31", &later[..4])
            }
            Self::Never => "never".to_owned(),
        }
    }

    /// What it means to give it to `user`.
    pub(super) fn intent(self, world: &World, user: UserId) -> Intent {
        let state = world.judge.state();
        let has_expired = state.user(user).is_some_and(|it| it.has_ended(state.time()));
        let reopening = Intent::lifting(Cause::Expired(user));
        let intent = match self {
            Self::Past => Intent::revoking(Cause::Expired(user)),
            // It is an extension, which a file may extend further.
            Self::Future if has_expired => reopening,
            Self::Future => reopening.and(Intent::revoking(Cause::Expiring(user))),
            Self::Never => reopening.and(Intent::lifting(Cause::Expiring(user))),
        };
        // An undo may go either way.
        intent.and(Intent::naming(Scope::User(user)))
    }
}

pub(super) async fn set(world: &mut World) -> Result<Intent> {
    let Account { id, name } = world.pick_user()?;
    let end = world.pick(&End::ALL)?;
    let body = parse(json!({ "valid_until": end.text() }));
    world.perform(api::EditUser { user: name, body }).await?;
    Ok(end.intent(world, id))
}

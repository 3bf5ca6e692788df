//! Time, restarts, new data keys, restores and recoveries name nothing.

use std::time::Duration;

use anyhow::Result;
use watchword_api::{self as api, ReviewDecision};

use super::WITHOUT_TIME;
use crate::harness::{GapLength, Outcome as _, days};
use crate::revocation::intent::Intent;
use crate::revocation::world::World;

/// The acts that only the journal has.
const ACTS_AFTER_BASE: usize = 3;
/// Enough for the sync that follows a gap.
const SYNC_TIME: Duration = Duration::from_secs(2);

/// Seldom, it is long enough for leavers and deleted users to go for good.
pub(super) async fn wait(world: &mut World) -> Result<Intent> {
    let count = if world.random.u8(..24) == 0 { 35 } else { 2 };
    world.note(&format!("{count} days"));
    for _ in 0..count {
        world.at.skip(days(1)).await;
    }
    // The state learns the time from an entry.
    world.at.lengthen_log(1).await;
    Ok(Intent::default())
}

pub(super) async fn maintain(world: &mut World) -> Result<Intent> {
    if world.pick(&["restart", "rotate the data key"])? == "restart" {
        world.at.restart().await;
    } else {
        world.at.rekey().await;
    }
    Ok(Intent::default())
}

/// The cluster is lost, and comes back by `recover` or from its backups.
pub(super) async fn lose(world: &mut World) -> Result<Intent> {
    let Some(gap) = world.pick(&[None, Some(GapLength::Short), Some(GapLength::Long)])? else {
        // A node distrusts its clock if its latest entry is over a day old.
        world.at.lengthen_log(1).await;
        world.at.recover().await;
        world.at.wait(SYNC_TIME).await;
        return Ok(Intent::default());
    };
    let folder = world.at.schedule_backups().await;
    world.judge("a base is written", Intent::default()).await?;
    for _ in 0..ACTS_AFTER_BASE {
        world.act_at_random(WITHOUT_TIME).await?;
    }
    world.at.restore_from(&folder, gap).await;
    world.at.perform(api::StopBackups {}).await.done();
    world.at.wait(SYNC_TIME).await;
    if gap == GapLength::Long {
        let body = ReviewDecision { keep_all: true, ..ReviewDecision::default() };
        world.at.perform(api::FinishRestoreReview { body }).await.done();
    }
    world.judge_restored_state()?;
    Ok(Intent::default())
}

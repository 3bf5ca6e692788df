//! Time, restarts and new data keys name nothing.

use anyhow::Result;

use crate::harness::days;
use crate::revocation::intent::Intent;
use crate::revocation::world::World;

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

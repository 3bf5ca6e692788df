//! Calls a hook between two steps of a write. On a real disk, it does nothing. In a simulation, it
//! lets time pass. In a test, it looks at the store or interrupts the write.

use std::io;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::time::Duration;

use openraft::type_config::TypeConfigExt;

use crate::raft_types::TypeConfig;

/// Pause between two looks at a disk that hangs.
const HUNG: Duration = Duration::from_millis(10);

/// The step that has just ended.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum WriteStep {
    /// A group was taken in. More requests may wait by now.
    Gathered,
    /// The sidecar was lowered for a truncation.
    Lowered,
    /// The records were handed to the database.
    Written,
    /// The database wrote its buffers to its file, unless the write-ahead log takes the group.
    Flushed,
    /// The database's file, or the write-ahead log, was synced to the device.
    Synced,
    /// The sidecar was written.
    Marked,
    /// A rewrite has emptied the write-ahead log.
    Cleared,
    /// It has copied some records into the new database.
    Copied,
    /// It has renamed the old database.
    MovedAside,
    /// The new database has taken its place.
    Swapped,
}

/// See the module.
#[derive(Clone)]
pub(crate) enum WriteHook {
    /// A real disk.
    Nothing,
    /// A simulation, in which a group takes this long.
    Time {
        /// How long, in milliseconds.
        group_ms: Arc<AtomicU64>,
        /// Whether the disk has stopped, as if its controller hung.
        hangs: Arc<AtomicBool>,
    },
    /// A test.
    #[cfg(test)]
    Look(Arc<HookFn>),
}

#[cfg(test)]
type HookFn = dyn Fn(WriteStep) -> io::Result<()> + Send + Sync;

impl WriteHook {
    /// Calls `look` at each step.
    #[cfg(test)]
    pub(crate) fn new(look: impl Fn(WriteStep) -> io::Result<()> + Send + Sync + 'static) -> Self {
        Self::Look(Arc::new(look))
    }

    /// Must be called after each `step`.
    pub(crate) async fn after(&self, step: WriteStep) -> io::Result<()> {
        match self {
            Self::Nothing => {}
            Self::Time { group_ms, hangs } => {
                pass(group_ms.load(Ordering::Relaxed), step).await;
                while hangs.load(Ordering::Relaxed) {
                    TypeConfig::sleep(HUNG).await;
                }
            }
            #[cfg(test)]
            Self::Look(look) => look(step)?,
        }
        Ok(())
    }
}

/// Lets the time pass that follows `step`: half of a group's `whole` milliseconds in the sync, the rest before and after
/// it.
async fn pass(whole: u64, step: WriteStep) {
    let ms = match step {
        WriteStep::Gathered | WriteStep::Synced => whole / 4,
        WriteStep::Flushed => whole - whole / 4 * 2,
        WriteStep::Cleared | WriteStep::Copied | WriteStep::Swapped => whole / 2,
        WriteStep::Lowered | WriteStep::Written | WriteStep::Marked | WriteStep::MovedAside => 0,
    };
    if ms > 0 {
        TypeConfig::sleep(Duration::from_millis(ms)).await;
    }
}

//! What the kernel says about a process or a thread: see proc_pid_stat(5).

use std::path::Path;
use std::time::Duration;
use std::{fs, io};

/// The unit of processor time in `/proc`, whatever the kernel's own tick is.
const CLOCK_TICK_MS: u64 = 10;

/// The contents of a `stat` file.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct ProcStat {
    /// Whether it waits for an event, such as a lock, and not for a processor or a disk.
    pub is_asleep: bool,
    /// The processor time that it has used.
    pub processor_time: Duration,
}

impl ProcStat {
    /// Reads the file in `folder`, such as `/proc/self`.
    ///
    /// # Errors
    /// When the process or thread has ended, or `/proc` is not mounted.
    pub fn read(folder: &Path) -> io::Result<Self> {
        let text = fs::read_to_string(folder.join("stat"))?;
        Self::parse(&text).ok_or_else(|| io::Error::new(io::ErrorKind::InvalidData, text))
    }

    fn parse(text: &str) -> Option<Self> {
        // The name before these fields may contain spaces and parentheses.
        let mut fields = text.rsplit_once(") ")?.1.split(' ');
        let is_asleep = fields.next()? == "S";
        let (user, kernel): (u64, u64) =
            (fields.nth(10)?.parse().ok()?, fields.next()?.parse().ok()?);
        Some(Self {
            is_asleep,
            processor_time: Duration::from_millis((user + kernel) * CLOCK_TICK_MS),
        })
    }
}

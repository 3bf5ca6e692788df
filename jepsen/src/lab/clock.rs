//! Each host's wall clock. libfaketime sets it wrong while the programs run.
//!
//! It changes only the wall clock. By default libfaketime also changes the monotonic clock, and
//! then a Rust program that waits for a real moment would wait for ever. The machine's own clock
//! does not change.

use std::fs;
use std::path::{Path, PathBuf};
use std::sync::mpsc::{RecvTimeoutError, Sender, channel};
use std::thread::{self, JoinHandle};
use std::time::Duration;

use anyhow::{Context, Result};

/// The path of the library for programs with threads, if it is installed.
pub(super) fn library() -> Option<PathBuf> {
    let library = |entry: std::io::Result<fs::DirEntry>| {
        let path = entry.ok()?.path().join("faketime/libfaketimeMT.so.1");
        path.exists().then_some(path)
    };
    // There is a directory for each architecture below /usr/lib.
    fs::read_dir("/usr/lib").ok()?.find_map(library)
}

/// The wall clock of one host.
#[derive(Clone, Debug)]
pub struct Clock {
    file: PathBuf,
    library: PathBuf,
}

impl Clock {
    /// Makes a clock that is right. `file` contains its offset.
    pub(super) fn new(file: PathBuf) -> Result<Self> {
        let library = library().context("libfaketimeMT.so.1 is missing")?;
        let clock = Self { file, library };
        clock.set(0.0)?;
        Ok(clock)
    }

    /// The environment with which a dynamically linked program uses this clock.
    pub fn environment(&self) -> [(&'static str, &Path); 5] {
        [
            ("LD_PRELOAD", &self.library),
            ("FAKETIME_TIMESTAMP_FILE", &self.file),
            ("FAKETIME_NO_CACHE", Path::new("1")),
            ("FAKETIME_DONT_FAKE_MONOTONIC", Path::new("1")),
            // Otherwise timed waits on the monotonic clock end at once, and jemalloc's threads spin.
            ("FAKETIME_FORCE_MONOTONIC_FIX", Path::new("0")),
        ]
    }

    /// Sets the clock `seconds` ahead of the true time; a negative number sets it behind.
    ///
    /// # Errors
    /// When the file cannot be written.
    pub fn set(&self, seconds: f64) -> Result<()> {
        // The file is replaced as a whole, because a program may read it at any moment.
        let new = self.file.with_extension("new");
        fs::write(&new, format!("{seconds:+.6}\n"))
            .and_then(|()| fs::rename(&new, &self.file))
            .with_context(|| format!("setting the clock {}", self.file.display()))
    }

    /// Returns by how many seconds it was last set ahead.
    ///
    /// # Errors
    /// When the file cannot be read.
    pub fn offset(&self) -> Result<f64> {
        Ok(fs::read_to_string(&self.file)?.trim().parse()?)
    }

    /// Sets the clock wrong by `seconds` and right again, in turn, each for `period`.
    pub fn strobe(&self, seconds: f64, period: Duration) -> Strobe {
        let (stop, stopped) = channel();
        let clock = self.clone();
        let thread = thread::spawn(move || {
            let mut flips = 0;
            let result = loop {
                if let Err(error) = clock.set(if flips % 2 == 0 { seconds } else { 0.0 }) {
                    break Err(error);
                }
                flips += 1;
                if stopped.recv_timeout(period) != Err(RecvTimeoutError::Timeout) {
                    break Ok(());
                }
            };
            result.and(clock.set(0.0)).map(|()| flips)
        });
        Strobe { stop, thread }
    }
}

/// A clock that alternates between wrong and right.
#[derive(Debug)]
pub struct Strobe {
    stop: Sender<()>,
    thread: JoinHandle<Result<u64>>,
}

impl Strobe {
    /// Sets the clock right again, and returns how often it was set.
    ///
    /// # Errors
    /// When it could not be set.
    pub fn stop(self) -> Result<u64> {
        // If nobody receives, the thread has ended by itself, and its result says why.
        drop(self.stop);
        match self.thread.join() {
            Ok(result) => result,
            Err(_) => anyhow::bail!("the thread that set the clock panicked"),
        }
    }
}

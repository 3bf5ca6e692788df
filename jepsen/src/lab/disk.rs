//! Each host's disk: an ext4 file system of its own whose power can be cut.
//!
//! The file system is in a sparse file in memory. To cut the power, ext4 shuts down without a flush
//! of its journal. Writes that were not synced never reach the file, and the next mount replays the
//! journal, as after a real power failure. The mount options are the worst case for a program: the
//! kernel writes nothing by itself for minutes, and a rename does not write the data. The cache of
//! a disk is not simulated: a write that the file system has passed on is safe.

use std::fs::{self, File};
use std::io::{ErrorKind, Read, Seek, SeekFrom, Write};
use std::path::{Path, PathBuf};
use std::process::Command;
use std::time::Duration;

use anyhow::{Context, Result, bail, ensure};
use rustix::fs::{FallocateFlags, fallocate, statvfs};
use rustix::io::Errno;
use rustix::mount::{UnmountFlags, unmount};
use serde::Serialize;

use super::{run, sys};
use crate::wait;

/// Size of a disk. Only written blocks take memory. A node writes no backup to a disk with less than
/// 512 MiB free.
const BYTES: u64 = 2 << 30;
/// The prefix of the image files. With it the laboratory recognises images that an earlier run has
/// left.
const PREFIX: &str = "watchword-jepsen-";
/// The name of the file that fills a disk.
const FILLER: &str = ".filled-by-the-laboratory";
/// How long a killed process may still use the file system.
const RELEASE: Duration = Duration::from_secs(10);

/// One host's disk, mounted.
#[derive(Debug)]
pub struct Disk {
    image: PathBuf,
    root: PathBuf,
}

/// Space on a disk, in bytes.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
pub struct Usage {
    /// The total space.
    pub size: u64,
    /// The free space.
    pub free: u64,
}

impl Disk {
    /// Makes an empty disk for the host `name` in the directory `images`, mounted at `root`.
    pub(super) fn make(images: &Path, name: &str, root: PathBuf) -> Result<Self> {
        let image = images.join(format!("{PREFIX}{name}.img"));
        File::create_new(&image)
            .and_then(|file| file.set_len(BYTES))
            .with_context(|| format!("making {}", image.display()))?;
        // No reserve for root, because we are root and would be the only ones to use it.
        let mut format = Command::new("mkfs.ext4");
        format.args(["-q", "-F", "-m", "0", "-N", "4096", "-T", "small", "-J", "size=8"]);
        run(format.arg(&image))?;
        fs::create_dir_all(&root).with_context(|| format!("making {}", root.display()))?;
        let disk = Self { image, root };
        disk.mount()?;
        Ok(disk)
    }

    /// The directory at which it is mounted.
    pub fn root(&self) -> &Path {
        &self.root
    }

    /// Cuts the power: from now on nothing reaches the disk, and every write fails.
    ///
    /// The caller has [halted](super::process::halt) all processes that use the disk. Otherwise a
    /// sync that is under way while the kernel gives up its journal may report success, and a node
    /// would acknowledge an entry that is lost. After the cut the caller kills these processes and
    /// [mounts the disk again](Self::remount).
    ///
    /// # Errors
    /// When the kernel refuses, or a write still succeeds.
    pub fn cut(&self) -> Result<()> {
        let root = File::open(&self.root).context("opening the disk")?;
        sys::shut_down_ext4(&root).context("shutting the file system down")?;
        let written = fs::write(self.root.join("written-without-power"), "x");
        ensure!(written.is_err(), "the power is cut, but {} can be written", self.root.display());
        Ok(())
    }

    /// Mounts the disk again. Returns whether there was a journal to recover, which is the case
    /// after a power cut.
    ///
    /// # Errors
    /// When a process still uses the disk, or it cannot be mounted.
    pub fn remount(&self) -> Result<bool> {
        self.unmount()?;
        let recovers = self.has_journal_to_recover()?;
        self.mount()?;
        Ok(recovers)
    }

    /// Makes every write hang, until the result is dropped.
    ///
    /// No signal ends such a write. If the run is killed meanwhile, mount the disk's loop device and
    /// run `fsfreeze --unfreeze` on it.
    ///
    /// # Errors
    /// When the kernel refuses.
    pub fn freeze(&self) -> Result<Frozen<'_>> {
        run(Command::new("fsfreeze").arg("--freeze").arg(&self.root))?;
        Ok(Frozen(self))
    }

    /// Fills the disk, and returns how many bytes that took.
    ///
    /// # Errors
    /// When a write still succeeds afterwards.
    pub fn fill(&self) -> Result<u64> {
        let path = self.root.join(FILLER);
        let filler = File::options().create(true).append(true).open(&path).context("the filler")?;
        let mut filled = filler.metadata().context("the filler")?.len();
        let begun = filled;
        // The steps get smaller, because a step that does not fit takes nothing.
        let mut step = BYTES;
        while step >= 1024 {
            match fallocate(&filler, FallocateFlags::empty(), filled, step) {
                Ok(()) => filled += step,
                Err(Errno::NOSPC) => step /= 2,
                Err(error) => return Err(error).context("filling the disk"),
            }
        }
        let probe = self.root.join(".probe");
        let written = File::create(&probe).and_then(|mut file| {
            file.write_all(&[1; 8192])?;
            file.sync_all()
        });
        // If only the content of the probe did not fit, an empty file is left.
        let _ = fs::remove_file(&probe);
        match written {
            Err(error) if error.kind() == ErrorKind::StorageFull => Ok(filled - begun),
            Err(error) => Err(error).context("probing the full disk"),
            Ok(()) => bail!("{} was filled, but can be written", self.root.display()),
        }
    }

    /// Removes what [`fill`](Self::fill) has written, for good: without the sync, a power cut would
    /// bring the file back, and the node would wait for space.
    ///
    /// # Errors
    /// When the file cannot be removed.
    pub fn free(&self) -> Result<()> {
        match fs::remove_file(self.root.join(FILLER)) {
            Ok(()) => {
                File::open(&self.root).and_then(|root| root.sync_all()).context("syncing the disk")
            }
            Err(error) if error.kind() == ErrorKind::NotFound => Ok(()),
            Err(error) => Err(error).context("freeing the disk"),
        }
    }

    /// Returns how full the disk is.
    ///
    /// # Errors
    /// When the kernel does not tell.
    pub fn usage(&self) -> Result<Usage> {
        let stat = statvfs(&self.root).context("asking how full the disk is")?;
        Ok(Usage { size: stat.f_blocks * stat.f_frsize, free: stat.f_bavail * stat.f_frsize })
    }

    fn mount(&self) -> Result<()> {
        // `mount` makes the loop device in such a way that it disappears with the mount, however
        // that ends.
        let options = "loop,commit=300,noauto_da_alloc";
        run(Command::new("mount")
            .args(["-t", "ext4", "-o", options])
            .arg(&self.image)
            .arg(&self.root))
    }

    fn unmount(&self) -> Result<()> {
        let mut result = Ok(());
        wait::holds(RELEASE, || {
            result = match unmount(&self.root, UnmountFlags::empty()) {
                // It is not mounted: an earlier try has failed after the unmount.
                Err(Errno::INVAL) => Ok(()),
                result => result,
            };
            // The disk is busy until a killed process has ended.
            result != Err(Errno::BUSY)
        });
        result.with_context(|| format!("unmounting {}", self.root.display()))
    }

    /// Reads the flag from the superblock: `EXT4_FEATURE_INCOMPAT_RECOVER`.
    fn has_journal_to_recover(&self) -> Result<bool> {
        const INCOMPATIBLE_FEATURES: u64 = 1024 + 0x60;
        const RECOVER: u8 = 0x4;
        let mut flags = [0];
        let mut image = File::open(&self.image).context("opening the image")?;
        image.seek(SeekFrom::Start(INCOMPATIBLE_FEATURES)).context("the superblock")?;
        image.read_exact(&mut flags).context("the superblock")?;
        Ok(flags[0] & RECOVER != 0)
    }
}

impl Drop for Disk {
    fn drop(&mut self) {
        // Lazily: the processes that still use it will be killed soon. The loop device disappears
        // with the last of them.
        let _ = unmount(&self.root, UnmountFlags::DETACH);
    }
}

/// A disk on which every write hangs.
#[derive(Debug)]
pub struct Frozen<'a>(&'a Disk);

impl Drop for Frozen<'_> {
    fn drop(&mut self) {
        if let Err(error) = run(Command::new("fsfreeze").arg("--unfreeze").arg(&self.0.root)) {
            eprintln!("{} stays frozen: {error:#}", self.0.root.display());
        }
    }
}

/// Detaches loop devices that an earlier run left behind, and returns their names.
///
/// A device that another laboratory still uses stays: the kernel detaches it when that laboratory
/// ends.
///
/// # Errors
/// When `losetup` fails.
pub fn detach_leftovers() -> Result<Vec<String>> {
    let devices = devices()?;
    for attached @ (device, _) in &devices {
        // Since the list was made, another laboratory may have ended, and a third one may use its
        // device for a file of its own. Or the kernel is detaching it, and lists it until then.
        let detached = run(Command::new("losetup").args(["-d", device]));
        if let Err(error) = detached
            && !wait::holds(RELEASE, || self::devices().is_ok_and(|all| !all.contains(attached)))
        {
            return Err(error);
        }
    }
    Ok(devices.into_iter().map(|(device, _)| device).collect())
}

/// Lists the loop devices of all laboratories, of this one and of others, with their files.
fn devices() -> Result<Vec<(String, String)>> {
    let list =
        Command::new("losetup").args(["--noheadings", "--raw", "-O", "NAME,BACK-FILE"]).output();
    let list = list.context("running losetup")?;
    let list = String::from_utf8_lossy(&list.stdout).into_owned();
    let ours = list.lines().filter_map(|line| {
        let (device, file) = line.split_once(' ')?;
        let is_ours = file.rsplit('/').next()?.starts_with(PREFIX);
        is_ours.then(|| (device.to_owned(), file.to_owned()))
    });
    Ok(ours.collect())
}

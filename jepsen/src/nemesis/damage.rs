//! Damages a store. Its node must refuse to start and say why, and then be replaced.
//!
//! This never hits more members than the cluster can lose: it takes only a member without which a
//! majority is ready, and keeps the claim until the member was replaced.

use std::fs::{self, File};
use std::os::unix::fs::FileExt;
use std::path::{Path, PathBuf};

use anyhow::{Context, Result};
use serde_json::json;

use super::field::Resource;
use super::{Field, Nemesis, Outcome};
use crate::lab::between;
use crate::rng::Rng;

/// Number of flipped bits. It is large, because most of a store's file may be old data that nobody
/// reads again.
const FLIPS: usize = 64;

/// The kind of damage.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Kind {
    /// Bits are flipped.
    Flip,
    /// The end of the file is cut off.
    Truncate,
}

/// A host whose store may be damaged.
pub(super) struct Damage {
    kind: Kind,
    host: Option<usize>,
}

impl Damage {
    /// Makes damage of this kind, which has not begun.
    pub(super) fn new(kind: Kind) -> Self {
        Self { kind, host: None }
    }
}

impl Nemesis for Damage {
    fn name(&self) -> &'static str {
        match self.kind {
            Kind::Flip => "damage-flip",
            Kind::Truncate => "damage-truncate",
        }
    }

    fn start(&mut self, field: &Field, rng: &mut Rng) -> Result<Outcome> {
        if self.host.is_some() {
            return Ok(Outcome::skipped("a store is damaged already"));
        }
        let Some(host) = field.claim_expendable(rng) else {
            return Ok(Outcome::skipped("no member can be spared now"));
        };
        // Applied entries are committed. Only this damage may take them away.
        let Some(before) = field.system.applied(host) else {
            field.release(Resource::Node(host));
            return Ok(Outcome::skipped("the node does not say what it holds"));
        };
        self.host = Some(host);
        field.system.stop(host)?;
        let Some((file, length)) = largest(&field.system.store(host)?)? else {
            self.host = None;
            field.restart(&[host])?;
            return Ok(Outcome::skipped("the store has no file"));
        };
        let changed = match self.kind {
            Kind::Flip => flip(&file, length, rng)?,
            Kind::Truncate => truncate(&file, length, rng)?,
        };
        // The node is cut off, so that no other node can restore the lost entries before the check.
        let others = (0..field.lab.hosts()).filter(|other| *other != host).collect();
        let links = between(&[vec![host], others]);
        field.lab.switch().cut(&links);
        let said = field.system.start_refused(host);
        let after = field.system.last_log(host);
        field.lab.switch().join(&links);
        let said = said?;
        let lost = after.map(|after| before.saturating_sub(after));
        let evidence = json!({
            "host": field.name(host),
            "file": file.file_name().map(|name| name.display().to_string()),
            "refused": said.is_some(),
            "said": said,
            "entries_lost": lost,
        });
        Ok(Outcome::of(changed, evidence))
    }

    fn stop(&mut self, field: &Field) -> Result<Outcome> {
        let Some(host) = self.host else {
            return Ok(Outcome::skipped("no store is damaged"));
        };
        field.system.replace(host)?;
        self.host = None;
        field.release(Resource::Node(host));
        let votes = field.system.members()?.contains(&host);
        Ok(Outcome::done(json!({"host": field.name(host), "votes": votes})))
    }
}

/// Returns the largest file below `dir`, with its length.
fn largest(dir: &Path) -> Result<Option<(PathBuf, u64)>> {
    let mut largest = None;
    let mut dirs = vec![dir.to_owned()];
    while let Some(dir) = dirs.pop() {
        for entry in fs::read_dir(&dir).with_context(|| format!("reading {}", dir.display()))? {
            let entry = entry.context("reading the store")?;
            let metadata = entry.metadata().context("reading the store")?;
            if metadata.is_dir() {
                dirs.push(entry.path());
            } else if largest.as_ref().is_none_or(|(_, length)| metadata.len() > *length) {
                largest = Some((entry.path(), metadata.len()));
            }
        }
    }
    Ok(largest)
}

/// Flips bits in bytes that are in use; returns how many.
fn flip(path: &Path, length: u64, rng: &mut Rng) -> Result<u64> {
    let file = File::options().read(true).write(true).open(path).context("opening the store")?;
    let length = usize::try_from(length).context("the store's length")?;
    let mut flipped = 0;
    // Zeros are space that the store has never used. A flip there would have no effect.
    for _ in 0..100 * FLIPS {
        let (at, mut byte) = (rng.below(length) as u64, [0]);
        if file.read_at(&mut byte, at).context("reading the store")? == 1 && byte != [0] {
            byte[0] ^= 1 << rng.below(8);
            file.write_all_at(&byte, at).context("damaging the store")?;
            flipped += 1;
        }
        if flipped == FLIPS as u64 {
            break;
        }
    }
    file.sync_all().context("damaging the store")?;
    Ok(flipped)
}

/// Shortens the file; returns how many bytes it has lost.
fn truncate(path: &Path, length: u64, rng: &mut Rng) -> Result<u64> {
    let kept = if rng.below(3) == 0 {
        (length as f64 * (0.1 + 0.8 * rng.unit())) as u64
    } else {
        // Only the latest writes. That is harder to notice: the rest still names the right snapshot.
        let bytes = fs::read(path).context("reading the store")?;
        let used = bytes.iter().rposition(|byte| *byte != 0).map_or(0, |last| last + 1);
        used.saturating_sub(10_000 + rng.below(30_000)) as u64
    };
    let file = File::options().write(true).open(path).context("opening the store")?;
    file.set_len(kept).and_then(|()| file.sync_all()).context("damaging the store")?;
    Ok(length - kept)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_largest_file_is_damaged_and_the_damage_is_counted() {
        let dir = std::env::temp_dir().join(format!("jepsen-damage-{}", std::process::id()));
        fs::create_dir_all(dir.join("deep")).expect("a directory");
        let whole = vec![7; 100_000];
        fs::write(dir.join("small"), "x").expect("a file");
        fs::write(dir.join("deep/large"), &whole).expect("a file");
        let (file, length) = largest(&dir).expect("read").expect("a file");
        assert_eq!((file.clone(), length), (dir.join("deep/large"), 100_000));

        let flipped = flip(&file, length, &mut Rng::new(7)).expect("flipped");
        let damaged = fs::read(&file).expect("read");
        let differ = whole.iter().zip(&damaged).filter(|(whole, damaged)| whole != damaged).count();
        assert_eq!((flipped, differ), (64, 64));

        let cut = truncate(&file, length, &mut Rng::new(7)).expect("cut");
        assert_eq!(fs::metadata(&file).expect("metadata").len(), length - cut);
        assert!((10_000..=90_000).contains(&cut));
        fs::remove_dir_all(&dir).expect("removed");
    }
}

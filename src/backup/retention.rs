//! Which old files a node deletes.
//!
//! A base expires only when it is old and enough later ones exist. So neither a wrong clock nor somebody who
//! causes many backups can delete the earlier ones. The last proved base always stays, with what follows it.

use watchword_core::time::Timestamp;

use crate::{FileKind, FileName, ListedFile};

/// No journal is written for longer than this.
pub(crate) const JOURNAL_MS_MAX: u64 = 2 * 60 * 60 * 1000;

/// How long files stay.
#[derive(Clone, Copy, Debug)]
pub struct Retention {
    /// The time now.
    pub now: Timestamp,
    /// How many bases stay at least.
    pub keep: usize,
    /// No base that is younger than this expires, in milliseconds.
    pub base_ms: u64,
    /// The retention of the sign-in log, in milliseconds. Journals hold sign-ins.
    pub journal_ms: u64,
    /// The bytes that must be freed, however young the files are.
    pub excess: u64,
}

impl Retention {
    /// The bases and journals among `files`, oldest first, that go once the base of the time `proved` is
    /// proved.
    pub fn obsolete(&self, files: &[ListedFile], proved: Timestamp) -> Vec<FileName> {
        let bases: Vec<Timestamp> = files
            .iter()
            .filter(|file| file.name.kind == FileKind::Base)
            .map(|file| file.name.created)
            .collect();
        let mut obsolete = Vec::new();
        for (place, &oldest_kept) in bases.iter().enumerate() {
            obsolete = self.needless(files, oldest_kept.min(proved), proved);
            let is_expired =
                bases.len() - place > self.keep && self.now.ms_since(oldest_kept) >= self.base_ms;
            let freed: u64 = obsolete.iter().map(|file| file.bytes).sum();
            if oldest_kept >= proved || (!is_expired && freed >= self.excess) {
                break;
            }
        }
        obsolete.into_iter().map(|file| file.name.clone()).collect()
    }

    /// What no restore from `oldest_kept` or a later base needs, and the journals that are too old.
    fn needless<'a>(
        &self,
        files: &'a [ListedFile],
        oldest_kept: Timestamp,
        proved: Timestamp,
    ) -> Vec<&'a ListedFile> {
        let expired = Timestamp(self.now.0.saturating_sub(self.journal_ms)).min(proved);
        let is_needless = |file: &&ListedFile| match file.name.kind {
            FileKind::Base => file.name.created < oldest_kept,
            FileKind::Journal(_) => end_of(&file.name, files) < oldest_kept.max(expired),
            FileKind::WrappedKey => false,
        };
        files.iter().filter(is_needless).collect()
    }
}

/// The time by which `journal` had its last entry.
fn end_of(journal: &FileName, files: &[ListedFile]) -> Timestamp {
    let next = files.iter().map(|file| &file.name).find(|other| {
        other.is_journal() && other.node == journal.node && other.created > journal.created
    });
    next.map_or(journal.created.plus_ms(JOURNAL_MS_MAX), |next| next.created)
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    const HOUR_MS: u64 = 60 * 60 * 1000;

    /// A journal for each of so many `hours`, and a base in every sixth.
    fn files(hours: u64) -> Vec<ListedFile> {
        let file = |kind, ms| ListedFile {
            name: FileName::new(kind, "0a1b2c3d", 1, Timestamp(ms)),
            bytes: 10,
        };
        let mut files = Vec::new();
        for hour in 0..=hours {
            files.push(file(FileKind::Journal(0), hour * HOUR_MS));
            if hour % 6 == 0 {
                files.push(file(FileKind::Base, hour * HOUR_MS + 5_000));
            }
        }
        files
    }

    fn by_default(now_hours: u64) -> Retention {
        let now = Timestamp(now_hours * HOUR_MS + 6_000);
        Retention { now, keep: 28, base_ms: 162 * HOUR_MS, journal_ms: 2_160 * HOUR_MS, excess: 0 }
    }

    fn bases(names: &[FileName]) -> usize {
        names.iter().filter(|name| name.kind == FileKind::Base).count()
    }

    #[test]
    fn a_week_stays_whatever_the_clock_says() {
        let proved = Timestamp(240 * HOUR_MS + 5_000);
        for now_hours in [240, 24_000] {
            let retention = Retention { journal_ms: u64::MAX, ..by_default(now_hours) };
            assert_eq!(bases(&retention.obsolete(&files(240), proved)), 41 - 28);
        }
    }

    #[test]
    fn many_new_bases_push_out_no_young_one() {
        let retention = Retention { keep: 2, ..by_default(120) };
        assert_eq!(retention.obsolete(&files(120), Timestamp(120 * HOUR_MS + 5_000)), []);
    }

    #[test]
    fn journals_do_not_outlive_the_sign_in_log() {
        let retention = Retention { journal_ms: 24 * HOUR_MS, ..by_default(120) };
        let obsolete = retention.obsolete(&files(120), Timestamp(120 * HOUR_MS + 5_000));
        assert_eq!((bases(&obsolete), obsolete.len()), (0, 96));
    }

    proptest! {
        #[test]
        fn last_proved_base_stays_with_its_journal(
            hours in 0..300_u64,
            proved in any::<prop::sample::Index>(),
            keep in 1..40_usize,
            (now_hours, journal_hours, excess) in (0..1_000_u64, 0..200_u64, 0..5_000_u64),
        ) {
            let proved_hour = 6 * proved.index(hours as usize / 6 + 1) as u64;
            let journal_ms = journal_hours * HOUR_MS;
            let retention = Retention { keep, journal_ms, excess, ..by_default(now_hours) };
            let obsolete = retention.obsolete(&files(hours), Timestamp(proved_hour * HOUR_MS + 5_000));
            prop_assert!(obsolete.iter().all(|name| name.created.0 < proved_hour * HOUR_MS));
            if excess >= 10 * files(hours).len() as u64 {
                prop_assert_eq!(bases(&obsolete) as u64, proved_hour / 6);
            }
        }
    }
}

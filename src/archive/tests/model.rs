//! Any sequence of calls, crashes and full disks, against a simple model.

use std::collections::BTreeSet;
use std::ops::Range;

use proptest::prelude::*;
use proptest::sample::Index;
use watchword_archive::{Archive, Error, Files, Memory};

use crate::common::{SEGMENT, append, numbers, open, record, records};

#[derive(Clone, Debug)]
enum Call {
    /// Appends some records again, then new ones.
    Append {
        again: u64,
        new: u64,
    },
    /// Appends behind the end.
    Jump {
        missing: u64,
        new: u64,
    },
    /// Sends records for the first gap, from some before it on.
    Fill {
        again: u64,
        new: u64,
    },
    Skip {
        ahead: u64,
    },
    Remove {
        at: Index,
    },
    Sync,
    Tidy,
}

#[derive(Clone, Debug)]
enum Step {
    Call(Call),
    Reopen,
    /// A power cut, after which some of the unsynced bytes are there.
    Crash {
        survivors: Index,
    },
    /// A power cut in the middle of a call.
    Die {
        call: Call,
        changes: usize,
        survivors: Index,
    },
    /// The disk has room for this many bytes, then for all.
    Full {
        room: usize,
        new: u64,
    },
    /// A sync fails, and the disk has lost what was not synced.
    FailSync,
}

fn call() -> impl Strategy<Value = Call> {
    prop_oneof![
        6 => (0u64..30, 0u64..60).prop_map(|(again, new)| Call::Append { again, new }),
        2 => (1u64..50, 0u64..60).prop_map(|(missing, new)| Call::Jump { missing, new }),
        3 => (0u64..9, 0u64..60).prop_map(|(again, new)| Call::Fill { again, new }),
        1 => (0u64..90).prop_map(|ahead| Call::Skip { ahead }),
        1 => any::<Index>().prop_map(|at| Call::Remove { at }),
        2 => Just(Call::Sync),
        2 => Just(Call::Tidy),
    ]
}

fn steps() -> impl Strategy<Value = Vec<Step>> {
    let die = (call(), 0usize..20, any::<Index>());
    let step = prop_oneof![
        16 => call().prop_map(Step::Call),
        1 => Just(Step::Reopen),
        2 => any::<Index>().prop_map(|survivors| Step::Crash { survivors }),
        4 => die.prop_map(|(call, changes, survivors)| Step::Die { call, changes, survivors }),
        1 => (0usize..9000, 0u64..90).prop_map(|(room, new)| Step::Full { room, new }),
        1 => Just(Step::FailSync),
    ];
    prop::collection::vec(step, 1..40)
}

/// The numbers that the archive must have.
#[derive(Debug, Default)]
struct Model {
    main: Range<u64>,
    /// What follows each gap.
    aside: Vec<Range<u64>>,
    /// These must survive.
    durable: BTreeSet<u64>,
}

impl Model {
    fn end(&self) -> u64 {
        self.aside.last().unwrap_or(&self.main).end
    }

    fn missing(&self) -> Vec<Range<u64>> {
        let before = [&self.main].into_iter().chain(&self.aside);
        let gaps = before.zip(&self.aside).map(|(before, behind)| before.end..behind.start);
        gaps.filter(|gap| !gap.is_empty()).collect()
    }

    fn numbers(&self) -> Vec<u64> {
        self.main.clone().chain(self.aside.iter().cloned().flatten()).collect()
    }

    fn append(&mut self, numbers: Range<u64>) {
        for number in numbers {
            if number < self.end() {
                self.fill(number..number + 1);
            } else if number == self.end() {
                self.aside.last_mut().unwrap_or(&mut self.main).end += 1;
            } else {
                self.aside.push(number..number + 1);
            }
        }
    }

    fn fill(&mut self, numbers: Range<u64>) {
        for number in numbers {
            if number == self.main.end && self.aside.first().is_some_and(|it| number < it.start) {
                self.main.end += 1;
            }
        }
    }

    fn skip_to(&mut self, number: u64) {
        let adjoining = self.aside.first().filter(|aside| aside.start == self.main.end);
        if number <= adjoining.unwrap_or(&self.main).end {
            return;
        }
        self.aside.retain(|aside| number <= aside.end);
        if self.aside.first().is_some_and(|aside| aside.start <= number) {
            self.main = self.aside.remove(0);
            self.remove_before(number);
        } else {
            self.main = number..number;
        }
    }

    fn join(&mut self) {
        while self.aside.first().is_some_and(|aside| aside.start == self.main.end) {
            self.main.end = self.aside.remove(0).end;
        }
    }

    fn remove_before(&mut self, number: u64) {
        let mut begins = (self.main.start..self.main.end.min(number + 1)).rev();
        let begins = begins.find(|number| number.is_multiple_of(SEGMENT));
        self.main.start = begins.unwrap_or(self.main.start);
    }

    /// What was removed on purpose need not survive.
    fn forget_removed(&mut self) {
        let there: BTreeSet<u64> = self.numbers().into_iter().collect();
        self.durable.retain(|number| there.contains(number));
    }

    /// Learns what a failure has left. What was durable must be there.
    fn learn(&mut self, archive: &Archive) {
        let left = numbers(archive);
        let lost: Vec<&u64> = self.durable.iter().filter(|number| !left.contains(number)).collect();
        assert!(lost.is_empty(), "{lost:?} were durable; there are {left:?}");
        let (end, gaps) = (archive.end(), archive.missing(0..archive.end()));
        let main_end = gaps.first().map_or(end, |gap| gap.start);
        self.main = left.first().map_or(main_end, |first| main_end.min(*first))..main_end;
        let ends = gaps.iter().skip(1).map(|gap| gap.start).chain([end]);
        self.aside = gaps.iter().zip(ends).map(|(gap, end)| gap.end..end).collect();
        assert_eq!(self.numbers(), left, "there is another gap");
    }
}

/// Makes a call, and says what the archive should have afterwards.
fn make(call: &Call, archive: &Archive, model: &mut Model) -> Result<(), Error> {
    match call {
        Call::Append { again, new } => {
            let numbers = model.end().saturating_sub(*again)..model.end() + new;
            model.append(numbers.clone());
            archive.append(numbers.start, records(numbers))
        }
        Call::Jump { missing, new } => {
            let start = model.end() + missing;
            model.append(start..start + new);
            archive.append(start, records(start..start + new))
        }
        Call::Fill { again, new } => {
            let numbers = model.main.end.saturating_sub(*again)..model.main.end + new;
            model.fill(numbers.clone());
            model.join();
            archive.fill(numbers.start, records(numbers))
        }
        Call::Skip { ahead } => {
            let number = model.main.end + ahead;
            model.skip_to(number);
            archive.skip_to(number)
        }
        Call::Remove { at } => {
            let number = at.index(model.end() as usize + 1) as u64;
            model.remove_before(number);
            archive.remove_before(number)
        }
        Call::Sync => {
            model.join();
            archive.sync()?;
            model.durable = model.numbers().into_iter().collect();
            Ok(())
        }
        Call::Tidy => {
            while archive.tidy()? {}
            Ok(())
        }
    }
}

fn run(steps: Vec<Step>) {
    let (mut memory, mut model) = (Memory::default(), Model::default());
    let mut archive = open(&Files::Memory(memory.clone()));
    for step in steps {
        match step {
            Step::Call(call) => make(&call, &archive, &mut model).expect("works"),
            Step::Reopen => {
                drop(archive);
                archive = open(&Files::Memory(memory.clone()));
                model.learn(&archive);
            }
            Step::Crash { survivors } => {
                memory = memory.crash(survivors.index(memory.pending() + 1));
                archive = open(&Files::Memory(memory.clone()));
                model.learn(&archive);
            }
            Step::Die { call, changes, survivors } => {
                memory.fail_after(changes);
                let _ = make(&call, &archive, &mut model);
                model.forget_removed();
                memory = memory.crash(survivors.index(memory.pending() + 1));
                archive = open(&Files::Memory(memory.clone()));
                model.learn(&archive);
            }
            Step::Full { room, new } => {
                let numbers = model.end()..model.end() + new;
                memory.set_free_bytes(Some(room));
                let _ = archive.append(numbers.start, records(numbers.clone()));
                let _ = archive.sync();
                memory.set_free_bytes(None);
                append(&archive, numbers.clone());
                model.append(numbers);
                archive.sync().expect("there is room");
                model.join();
            }
            Step::FailSync => {
                memory.set_fails_syncs(true);
                let _ = archive.sync();
                memory.set_fails_syncs(false);
                archive.sync().expect("the disk works again");
                model.learn(&archive);
            }
        }
        model.forget_removed();
        assert_eq!(numbers(&archive), model.numbers());
        assert_eq!(archive.missing(0..model.end()), model.missing());
    }
    check_reading(&archive, &model);
}

/// What other nodes would get, and what the archive says of its segments.
fn check_reading(archive: &Archive, model: &Model) {
    for from in [model.main.start, model.main.end.saturating_sub(9), model.end()] {
        let read = archive.read(from, 5000).expect("readable");
        let there = model.numbers();
        let expected = (from..).take_while(|number| there.contains(number));
        assert!(read.iter().map(Clone::clone).eq(expected.take(read.len()).map(record)));
        assert_eq!(read.is_empty(), !there.contains(&from));
    }
    let segments = archive.segments().expect("readable");
    let counted: u64 = segments.iter().map(|segment| segment.records).sum();
    assert_eq!(counted, model.numbers().len() as u64);
}

proptest! {
    #![proptest_config(ProptestConfig::with_cases(300))]

    #[test]
    #[ignore = "slow"]
    fn the_archive_has_what_the_model_has(steps in steps()) {
        run(steps);
    }
}

#[test]
#[ignore = "slow"]
fn what_a_crash_leaves_behind_the_last_whole_record_is_cut_off() {
    let written = || {
        let memory = Memory::default();
        let archive = open(&Files::Memory(memory.clone()));
        append(&archive, 0..5);
        archive.sync().expect("synced");
        // Each new segment has the one before it written.
        append(&archive, 5..45);
        memory
    };
    for survivors in 0..=written().pending() {
        let archive = open(&Files::Memory(written().crash(survivors)));
        let there = numbers(&archive).len() as u64;
        assert!((5..=40).contains(&there), "{survivors} bytes: {there} records");
        append(&archive, 5..49);
        assert!(numbers(&archive).into_iter().eq(0..49), "{survivors} bytes survive");
    }
}

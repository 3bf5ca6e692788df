//! What a restore, a recovery or a copied directory does about the entries that it has lost.

mod hold;
mod passcodes;

use watchword_core::command::{CloseGap, FinishReview, Recover};
use watchword_core::gap::{Gap, GapCause};
use watchword_core::time::Timestamp;
use watchword_core::{Applied, Entry, State};

use crate::access::revocation::root;
use crate::common::*;

impl Replica {
    /// Closes a gap as `recover` does, on a host whose clock shows `noticed`.
    pub(crate) fn recover_at(&mut self, noticed: u64, stopped_at: Option<u64>) {
        let gap = Gap {
            cause: GapCause::Recovery,
            last_known: self.state.time(),
            stopped_at: stopped_at.map(Timestamp),
            noticed: Timestamp(noticed),
            doubts: Vec::new(),
            source: "node 1".into(),
        };
        for command in [Recover { node: 1 }.into(), CloseGap { node: 1, gap }.into()] {
            let entry = Entry { time: Timestamp(0), command };
            self.log.push(entry.clone());
            assert_eq!(self.state.apply(self.log.len() as u64, &entry), Applied::Done);
        }
        self.state = State::decode(&self.state.encode().expect("bytes")).expect("a state");
    }

    pub(crate) fn short_gap(&mut self) {
        self.recover_at(self.now, Some(self.state.time().0));
    }

    pub(crate) fn long_gap(&mut self) {
        self.recover_at(self.now, None);
    }

    pub(crate) fn keep_everything(&mut self) {
        let (version, keep) = (self.state.review_version(), self.state.review_items());
        self.change(&root(), FinishReview { version, keep });
    }
}

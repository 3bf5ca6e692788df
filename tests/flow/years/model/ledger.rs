//! The model's own books, from which it knows what each report must say.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::Range;

use watchword_core::time::Timestamp;

use super::Visit;

/// The application at which the scanners sign in. They share one account, which is no [`Person`](super::Person).
pub(crate) const WAREHOUSE: &str = "warehouse";

#[derive(Clone, Default)]
pub(crate) struct Ledger {
    /// Each sign-in that was decided, and whether it was allowed.
    pub(crate) sign_ins: Vec<(Timestamp, Visit, bool)>,
    pub(crate) scanner_sign_ins: Vec<Timestamp>,
    /// When each emergency started.
    pub(crate) emergencies: Vec<Timestamp>,
    /// Who has got a bypass or a pass, as far as the audit log must know.
    pub(crate) bypasses: Vec<(Timestamp, String)>,
    pub(crate) passes: Vec<(Timestamp, String)>,
    /// When the auditor was deleted. No namesake gets that role.
    pub(crate) auditor_left: Option<Timestamp>,
}

/// The sign-ins of a period.
#[derive(Debug, Default, PartialEq)]
pub(crate) struct Figures {
    /// The allowed and the denied ones of each application.
    pub(crate) applications: BTreeMap<String, [u64; 2]>,
    pub(crate) users: u64,
}

impl Ledger {
    pub(crate) fn figures(&self, period: &Range<Timestamp>) -> Figures {
        let mut figures = Figures::default();
        let mut users = BTreeSet::new();
        for &(_, visit, is_allowed) in self.sign_ins.iter().filter(|it| period.contains(&it.0)) {
            let counts = figures.applications.entry(visit.app.name().to_owned()).or_default();
            counts[usize::from(!is_allowed)] += 1;
            users.extend(is_allowed.then_some(visit.user));
        }
        figures.users = users.len() as u64;
        let scans = self.scanner_sign_ins.iter().filter(|time| period.contains(time)).count();
        if scans > 0 {
            figures.applications.insert(WAREHOUSE.to_owned(), [scans as u64, 0]);
            figures.users += 1;
        }
        figures
    }
}

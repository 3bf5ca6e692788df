//! The daily totals stay small.

use watchword_core::command::AddTotals;
use watchword_core::report::totals::{Series, TotalsBatch};
use watchword_core::{Applied, State};

use crate::common::*;

const FIRST_DAY: u32 = 20_000;
/// The methods and denial reasons that a busy application sees on one day.
const CODES: usize = 15;

#[test]
#[ignore = "slow"]
fn year_of_100_applications_takes_under_10_mb() {
    let mut replica = Replica::default();
    let series =
        |client, code| Series { client: client_id(client), code: format!("reason_{code}").into() };
    let all: Vec<_> =
        (1..=100).flat_map(|client| (0..CODES).map(move |code| series(client, code))).collect();
    for day in FIRST_DAY..FIRST_DAY + 365 {
        let batch = TotalsBatch {
            counts: all.iter().map(|series| (day, series.clone(), 100_000)).collect(),
            returns: (1..=365).map(|pause| (day, pause, 1_000)).collect(),
            ..TotalsBatch::default()
        };
        replica.log.clear();
        assert_eq!(
            replica.apply(AddTotals { counted: 0, batch: Box::new(batch) }.into()),
            Applied::Done
        );
    }
    let bytes = replica.state.encode().expect("encodes");
    let copy = State::decode(&bytes).expect("decodes");
    assert_eq!(copy.totals().counts(FIRST_DAY..FIRST_DAY + 365).count(), 365 * 100 * CODES);
    println!("totals: {} bytes", bytes.len());
    assert!(bytes.len() < 10_000_000);
}

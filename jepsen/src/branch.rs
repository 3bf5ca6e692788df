//! A branch whose only node is its deputy, and the ways in which it is cut off.
//!
//! The nemesis makes the cuts, and the checkers find them in the history.

use std::fmt;

use serde::{Deserialize, Serialize};
use serde_json::{Map, Value};

use crate::fault::{self, Window};
use crate::history::Event;
use crate::operation::Operation;

/// The name of the branch's site.
pub const SITE: &str = "Lisbon";
/// The name of the nemesis that makes all cuts.
pub const ALL_CUTS: &str = "branch-all-cuts";
/// The name of the nemesis that makes two of them, for short runs.
pub const TWO_CUTS: &str = "branch-two-cuts";

/// What happens while the branch is cut off, besides the cut.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Cut {
    /// Nothing.
    Plain,
    /// The deputy leads when the cut begins. Then a node of the head office is killed.
    Leading,
    /// The link works only towards the branch. Then the head office loses its power.
    OneWay,
    /// The deputy's clock is hours behind, and then hours ahead.
    DeputyClock,
    /// The same for a clock of the head office.
    OfficeClock,
    /// The deputy is killed, and starts again.
    DeputyKilled,
    /// The cut begins so soon after the deputy's restart that the odd steps are still nobody's. It
    /// lasts until the deputy has some again.
    InDoubt,
    /// The deputy loses its power, and starts again.
    DeputyPower,
    /// The same three times. Each time its users must sign in again.
    DeputyPowerRepeated,
}

impl Cut {
    /// Returns the cuts that this nemesis makes, in their order. Empty for any other nemesis.
    pub fn of(nemesis: &str) -> &'static [Self] {
        match nemesis {
            ALL_CUTS => &[
                Self::Plain,
                Self::Leading,
                Self::OneWay,
                Self::DeputyClock,
                Self::OfficeClock,
                Self::DeputyKilled,
                Self::InDoubt,
                Self::DeputyPowerRepeated,
            ],
            TWO_CUTS => &[Self::Plain, Self::DeputyPower],
            _ => &[],
        }
    }
}

impl fmt::Display for Cut {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Self::Plain => "plain cut",
            Self::Leading => "deputy leads, a node of the head office is killed",
            Self::OneWay => "one direction, head office loses power",
            Self::DeputyClock => "deputy's clock is wrong",
            Self::OfficeClock => "a clock of the head office is wrong",
            Self::DeputyKilled => "deputy is killed",
            Self::InDoubt => "soon after the deputy's restart",
            Self::DeputyPower => "deputy loses power",
            Self::DeputyPowerRepeated => "deputy loses power three times",
        })
    }
}

/// A cut that has taken place, as the nemesis has recorded it.
#[derive(Debug, Deserialize)]
pub struct Period {
    /// Its kind.
    pub cut: Cut,
    /// The name of the deputy's host.
    pub deputy: String,
    /// How long before the end of the cut the deputy was started again, each time, in milliseconds.
    #[serde(default)]
    pub restarts_ms: Vec<u64>,
    /// Its beginning, in nanoseconds since the run began.
    #[serde(skip)]
    pub from: u64,
    /// Its end.
    #[serde(skip)]
    pub until: u64,
}

impl Period {
    /// Returns the cuts of a history that had an effect.
    pub fn all(events: &[Event]) -> Vec<Self> {
        let read = |window: &Window| {
            let fields = window.details.iter().filter_map(Value::as_object).flat_map(Map::clone);
            let period: Self = serde_json::from_value(Value::Object(fields.collect())).ok()?;
            Some(Self { from: window.from, until: window.until, ..period })
        };
        let is_cut = |window: &&Window| !Cut::of(&window.fault).is_empty() && window.has_acted();
        fault::windows(events).iter().filter(is_cut).filter_map(read).collect()
    }

    /// Whether `operation` was both sent and answered during this cut.
    pub fn contains(&self, operation: &Operation<'_>) -> bool {
        operation.is_ok()
            && operation.invocation.time >= self.from
            && operation.completion.is_some_and(|end| end.time <= self.until)
    }
}

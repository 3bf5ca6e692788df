//! A [gap](watchword_core::gap), as the review and the evidence report show it.

use watchword_api::RestoreGap;
use watchword_base::clock::rfc3339;
use watchword_core::gap::Gap;

pub fn gap_view(gap: &Gap) -> RestoreGap {
    let period = gap.period();
    RestoreGap {
        cause: gap.cause.name().to_owned(),
        from: rfc3339(period.start),
        until: rfc3339(period.end),
        seconds: period.end.ms_since(period.start) / 1000,
        stop_stated: gap.stopped_at.is_some(),
        long: gap.is_long(),
        source: gap.source.to_string(),
        doubts: gap.doubts.iter().map(ToString::to_string).collect(),
    }
}

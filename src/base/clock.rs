//! The only reader of the operating system's clocks.
//!
//! Everything else gets time as a value: the replicated state from the entries, caches from
//! [`monotonic`].

use std::process::{Command, Stdio};
use std::sync::LazyLock;
use std::time::{Duration, Instant, SystemTime, UNIX_EPOCH};

use watchword_core::time::Timestamp;

static START: LazyLock<Instant> = LazyLock::new(Instant::now);

/// The wall clock. A clock before 1970 reads as 1970.
pub fn now() -> Timestamp {
    #[expect(clippy::disallowed_methods, reason = "this is the one place that may")]
    let since_epoch = SystemTime::now().duration_since(UNIX_EPOCH).unwrap_or(Duration::ZERO);
    Timestamp(u64::try_from(since_epoch.as_millis()).unwrap_or(u64::MAX))
}

/// Whether the system says that a time server sets its clock, and that this clock shows the same
/// time. systemd is asked, because only `unsafe` code can ask the kernel. Without systemd, as in
/// most containers, the answer is no. May block.
pub fn is_synchronised() -> bool {
    const SERVICE: &str = "org.freedesktop.timedate1";
    let mut busctl = Command::new("busctl");
    busctl.args(["get-property", SERVICE, "/org/freedesktop/timedate1", SERVICE]);
    busctl.args(["NTPSynchronized", "TimeUSec"]).stdin(Stdio::null());
    busctl
        .output()
        .is_ok_and(|said| reports_synchronised(&String::from_utf8_lossy(&said.stdout), now()))
}

/// Whether `busctl` has said that the clock is synchronised, and that it shows `now`.
fn reports_synchronised(said: &str, now: Timestamp) -> bool {
    let Some(("b true", time)) = said.trim_end().split_once('\n') else { return false };
    let microseconds = time.strip_prefix("t ").and_then(|time| time.parse::<u64>().ok());
    microseconds.is_some_and(|time| now.0.abs_diff(time / 1000) < 10_000)
}

/// A clock that never jumps: the time since some moment early in this process.
pub fn monotonic() -> Duration {
    START.elapsed()
}

/// Whole milliseconds of a reading of [`monotonic`].
pub fn in_ms(reading: Duration) -> u64 {
    u64::try_from(reading.as_millis()).unwrap_or(u64::MAX)
}

/// A moment as RFC 3339 text, to the second.
pub fn rfc3339(time: Timestamp) -> String {
    // Times past the year 9999 cannot be written so; nothing here lasts that long.
    let time = UNIX_EPOCH + Duration::from_secs(time.seconds().min(253_402_300_799));
    humantime::format_rfc3339_seconds(time).to_string()
}

/// The inverse of [`rfc3339`]. It also takes an offset from UTC, but no time without a zone.
pub fn parse_rfc3339(text: &str) -> Option<Timestamp> {
    let moment = chrono::DateTime::parse_from_rfc3339(text.trim()).ok()?;
    u64::try_from(moment.timestamp_millis()).ok().map(Timestamp)
}

/// A duration for people, in its largest whole unit: `5 minutes`. That unit is used from two on.
pub fn in_words(time: Duration) -> String {
    let seconds = time.as_secs();
    let units = [(86_400, "days"), (3_600, "hours"), (60, "minutes")];
    match units.into_iter().find(|(length, _)| seconds >= 2 * length) {
        Some((length, unit)) => format!("{} {unit}", seconds / length),
        None if seconds == 1 => "1 second".to_owned(),
        None => format!("{seconds} seconds"),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_duration_is_told_in_one_unit() {
        let told = [1, 119, 120, 7_199, 90_000, 200_000].map(Duration::from_secs).map(in_words);
        let expected =
            ["1 second", "119 seconds", "2 minutes", "119 minutes", "25 hours", "2 days"];
        assert_eq!(told, expected);
    }

    #[test]
    fn a_clock_is_vouched_for_by_a_system_that_shows_the_same_time() {
        let now = Timestamp(1_800_000_000_000);
        for (said, is_vouched) in [
            ("b true\nt 1800000000900000\n", true),
            ("b false\nt 1800000000900000\n", false),
            ("b true\nt 1803456000000000\n", false),
            ("b true\n", false),
            ("", false),
        ] {
            assert_eq!(reports_synchronised(said, now), is_vouched, "{said:?}");
        }
    }
}

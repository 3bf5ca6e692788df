//! The standard `process_*` metrics of Prometheus, from `/proc` (see proc(5)). A value that cannot
//! be read is left out, because a zero would be wrong.

use std::fs;

/// `USER_HZ`, the unit of times in `/proc`. It is 100 on every architecture that Rust supports.
const TICKS_PER_SECOND: f64 = 100.0;

/// The metrics of this process in the text format, without HELP.
pub(crate) fn render() -> String {
    let read = |path: &str| fs::read_to_string(path).unwrap_or_default();
    let stat = read("/proc/self/stat");
    let cpu = stat_seconds(&stat, 14).zip(stat_seconds(&stat, 15));
    let start = number_after(&read("/proc/stat"), "btime ").zip(stat_seconds(&stat, 22));
    let resident_kib = number_after(&read("/proc/self/status"), "VmRSS:");
    // The listing includes the descriptor that reads it.
    let open = fs::read_dir("/proc/self/fd").ok().map(|list| list.count().saturating_sub(1) as f64);
    let limit = number_after(&read("/proc/self/limits"), "Max open files");
    [
        ("process_cpu_seconds_total", "counter", cpu.map(|(user, system)| user + system)),
        ("process_resident_memory_bytes", "gauge", resident_kib.map(|kib| kib * 1024.0)),
        ("process_open_fds", "gauge", open),
        ("process_max_fds", "gauge", limit),
        ("process_start_time_seconds", "gauge", start.map(|(boot, since)| boot + since)),
    ]
    .into_iter()
    .filter_map(|(name, kind, value)| {
        value.map(|value| format!("# TYPE {name} {kind}\n{name} {value}\n"))
    })
    .collect()
}

/// A time in `/proc/self/stat`, by its field number in proc(5). Field 2 is the program's name in
/// parentheses, and may itself contain spaces and parentheses.
fn stat_seconds(stat: &str, field: usize) -> Option<f64> {
    let (_, rest) = stat.rsplit_once(')')?;
    let ticks: f64 = rest.split_whitespace().nth(field.checked_sub(3)?)?.parse().ok()?;
    Some(ticks / TICKS_PER_SECOND)
}

/// The first number on the line that starts with `label`.
fn number_after(text: &str, label: &str) -> Option<f64> {
    let rest = text.lines().find_map(|line| line.strip_prefix(label))?;
    rest.split_whitespace().next()?.parse().ok()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_name_of_the_program_does_not_shift_the_fields() {
        let stat = "7 (a) b) S 4 5 6 7 8 9 10 11 12 13 250 50";
        assert_eq!(stat_seconds(stat, 14), Some(2.5));
        assert_eq!(stat_seconds(stat, 22), None);
    }

    #[test]
    fn an_unreadable_value_is_not_zero() {
        assert_eq!(number_after("Name:\tx\nVmRSS:\t  12 kB\n", "VmRSS:"), Some(12.0));
        assert_eq!(number_after("Max open files unlimited", "Max open files"), None);
        assert_eq!(number_after("", "VmRSS:"), None);
    }
}

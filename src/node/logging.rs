//! The log on standard error: lines for people, or JSON. Both escape control characters, so that
//! no value can begin a line of its own.

use std::fmt;
use std::io::{self, IsTerminal};
use std::sync::OnceLock;

use tracing_subscriber::field::RecordFields;
use tracing_subscriber::filter::LevelFilter;
use tracing_subscriber::fmt::format::{DefaultFields, FormatFields, Writer};
use tracing_subscriber::{EnvFilter, reload};
use watchword_base::output::{escaped, json};

use crate::config::{LogConfig, LogFormat};

/// Replaces the present filter.
type FilterHandle = Box<dyn Fn(EnvFilter) -> Result<(), reload::Error> + Send + Sync>;

/// Set when this process starts to log.
static REPLACE: OnceLock<FilterHandle> = OnceLock::new();

/// `[log] level` is not a valid filter.
#[derive(Debug, thiserror::Error)]
#[error(
    "invalid [log] level {level:?}; use error, warn, info, debug, trace, off, or per-module \
     filters such as \"info,watchword_front_radius=debug\""
)]
pub struct LevelError {
    level: String,
}

/// The filter for a level.
pub struct Level(EnvFilter);

impl Level {
    /// Makes the filter from the configuration file.
    ///
    /// # Errors
    /// When it is not a filter.
    pub fn of(config: &LogConfig) -> Result<Self, LevelError> {
        // At "info", openraft logs internal details. It also warns at every heartbeat of a peer
        // that is down, which this node has already logged once. When this node stops, openraft
        // logs errors that it also returns to its callers. All of these are useful only for
        // debugging.
        let quiet = "openraft=error,openraft::raft=off,openraft::core::heartbeat=off";
        // The libraries for SMS and calls log whole messages, with phone numbers and passcodes.
        let private = "rsipstack=off,rusmppc=off,rusmpp=off";
        // The library treats a level after a blank as the name of a module.
        let level = Vec::from_iter(config.level.split(',').map(str::trim)).join(",");
        let filter = EnvFilter::try_new(format!("{quiet},{private},{level}")).ok();
        let filter = filter.filter(|_| says_something(&config.level));
        filter.map(Self).ok_or_else(|| LevelError { level: config.level.clone() })
    }

    /// Uses this filter from now on.
    pub fn apply(self) {
        if let Some(replace) = REPLACE.get()
            && let Err(error) = replace(self.0)
        {
            tracing::warn!(%error, "cannot change the log level");
        }
    }
}

/// Starts to log. Only the first call in a process has an effect.
///
/// # Errors
/// When the level is not a filter.
pub fn start(config: &LogConfig) -> Result<(), LevelError> {
    let Level(filter) = Level::of(config)?;
    let builder = tracing_subscriber::fmt()
        .with_env_filter(filter)
        .with_writer(io::stderr)
        .with_ansi(io::stderr().is_terminal());
    let (started, replace): (_, FilterHandle) = match config.format {
        LogFormat::Text => {
            let builder = builder.fmt_fields(EscapedFields).with_filter_reloading();
            let handle = builder.reload_handle();
            (builder.try_init(), Box::new(move |filter| handle.reload(filter)))
        }
        LogFormat::Json => {
            let builder = builder.with_writer(|| EscapedJson(io::stderr()));
            let builder = builder.json().flatten_event(true).with_filter_reloading();
            let handle = builder.reload_handle();
            (builder.try_init(), Box::new(move |filter| handle.reload(filter)))
        }
    };
    match started {
        // This is the first start, so the cell is still empty.
        Ok(()) => drop(REPLACE.set(replace)),
        Err(error) => tracing::debug!(error, "logging is already set up"),
    }
    Ok(())
}

/// Writes the message and the fields of a line for people. The library escapes only a part of the
/// control characters, and none in a field that is written with `%`.
struct EscapedFields;

impl<'writer> FormatFields<'writer> for EscapedFields {
    fn format_fields<R: RecordFields>(&self, mut line: Writer<'writer>, fields: R) -> fmt::Result {
        let mut text = String::new();
        DefaultFields::new().format_fields(Writer::new(&mut text), fields)?;
        line.write_str(&escaped(&text))
    }
}

/// Passes lines of JSON on. The library writes each line with one call.
struct EscapedJson<W>(W);

impl<W: io::Write> io::Write for EscapedJson<W> {
    fn write(&mut self, line: &[u8]) -> io::Result<usize> {
        self.0.write_all(json(&String::from_utf8_lossy(line)).as_bytes())?;
        Ok(line.len())
    }

    fn flush(&mut self) -> io::Result<()> {
        self.0.flush()
    }
}

/// Whether `level` logs anything, or is meant to log nothing. The library treats every unknown word
/// as the name of a module, so the level "warning" would log nothing at all.
fn says_something(level: &str) -> bool {
    let filters = || level.split(',').map(str::trim).filter(|filter| !filter.is_empty());
    let is_level = |filter: &str| filter.parse::<LevelFilter>().is_ok();
    let names_module =
        |filter: &str| filter.starts_with("watchword") || filter.contains([':', '=', '[']);
    filters().any(is_level) || (filters().next().is_some() && filters().all(names_module))
}

#[cfg(test)]
mod tests {
    use std::sync::Arc;

    use super::{EscapedFields, EscapedJson, Level};
    use crate::config::LogConfig;

    #[test]
    fn a_value_begins_no_line_of_the_log() {
        let log = tempfile::NamedTempFile::new().expect("a file");
        let file = Arc::new(log.reopen().expect("the file"));
        let said = "a\r\nERROR \x1b[2J\u{202e}";
        let text = tracing_subscriber::fmt().with_ansi(false).with_writer(file.clone());
        let text = text.fmt_fields(EscapedFields).finish();
        tracing::subscriber::with_default(text, || tracing::warn!(%said, "{said}"));
        let json = tracing_subscriber::fmt().with_writer(move || EscapedJson(file.clone()));
        tracing::subscriber::with_default(json.json().finish(), || tracing::warn!(%said));
        let lines = std::fs::read_to_string(log.path()).expect("the log");
        assert_eq!(lines.lines().count(), 2, "{lines}");
        assert!(!lines.contains(['\r', '\x1b', '\u{202e}']), "{lines:?}");
    }

    #[test]
    fn a_level_by_which_nothing_is_ever_logged_is_refused() {
        let is_one = |level: &str| {
            Level::of(&LogConfig { level: level.to_owned(), ..LogConfig::default() }).is_ok()
        };
        for level in [
            "warn",
            "WARN",
            " info",
            "off",
            "info,watchword_front_radius=debug",
            "info,hyper",
            "watchword",
        ] {
            assert!(is_one(level), "{level}");
        }
        for level in [
            "warning",
            "err",
            "critical",
            "verbose",
            "",
            " , ",
            "warning,watchword_radius=debug",
            "info,watchword=warning",
        ] {
            assert!(!is_one(level), "{level}");
        }
    }
}

//! Refuses a change that is too long for the log. No other node could take it, so it is the
//! caller's mistake.

use watchword_core::command::Entry;
use watchword_core::format::Format;
use watchword_core::limits::{ENTRY_BYTES_MAX, SEALED_BYTES_MAX};
use watchword_core::time::Timestamp;
use watchword_core::{Applied, Command, State};

use crate::{AdminError, Result};

/// Longest command, in bytes. The rest of an entry is for its envelope.
pub(crate) const COMMAND_BYTES_MAX: usize = ENTRY_BYTES_MAX - 1_024;
/// Longest secret, in bytes. A seal adds its header, salt and tag.
const SECRET_BYTES_MAX: usize = SEALED_BYTES_MAX - 37;

/// Passes a command on if it fits an entry. Otherwise the error names the limit that it breaks.
pub fn fitting(state: &State, command: Command) -> Result<Command> {
    // The key of a certificate has a limit of its own.
    let has_limit = !matches!(command, Command::PutCertificate(_) | Command::SetEapCertificate(_));
    if has_limit
        && command.secrets(state).iter().any(|secret| secret.as_bytes().len() > SEALED_BYTES_MAX)
    {
        let reason = format!("a password or secret must not exceed {SECRET_BYTES_MAX} bytes");
        return Err(AdminError::invalid(reason));
    }
    let bytes = of(&command);
    let entry = Entry { time: state.time(), command };
    if bytes <= COMMAND_BYTES_MAX {
        return Ok(entry.command);
    }
    Err(match state.clone().apply(u64::MAX, &entry) {
        Applied::Refused(refusal) => refusal.into(),
        _ => AdminError::invalid(format!(
            "the change is too large ({bytes} bytes, maximum {COMMAND_BYTES_MAX}); split it \
             into smaller changes"
        )),
    })
}

/// The size of an entry with `command`, in bytes.
pub(crate) fn of(command: &Command) -> usize {
    let entry = Entry { time: Timestamp(u64::MAX), command: command.clone() };
    entry.encode(Format::NEWEST).map_or(0, |bytes| bytes.len())
}

//! The users of a bench, and their passcodes.
//!
//! The file has the format of `watchword user import`, and is read by the same code.
//! [`super::user_pool`] decides which passcode of a user comes next.

use std::fs::File;
use std::io::BufReader;
use std::path::Path;

use watchword_api::{DeviceKind, ImportRow};
use watchword_core::factor::{Algorithm, Generator, totp};
use watchword_core::limits::TOKEN_STORED_PASSCODES_MAX;
use watchword_core::time::Timestamp;
use zeroize::Zeroizing;

use super::BenchError;
use super::user_pool::Login;
use watchword_api::parse_key;
use watchword_import::{Reading, read_rows};

/// What the passcodes of these users are computed from.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum MovingFactor {
    /// The next counter (HOTP).
    Counter,
    /// The current time step (TOTP).
    Step {
        /// Its length.
        period_seconds: u32,
    },
}

/// A user with one OATH device.
pub(super) struct User {
    /// Name as it is sent.
    pub name: Box<str>,
    /// The device's key. A prepared [`Generator`] would be ten times as big. Making one for each
    /// passcode costs two of its four hashes.
    pub key: Zeroizing<Vec<u8>>,
    algorithm: Algorithm,
    digits: u8,
    /// The counter in the file; zero for TOTP.
    pub first: u64,
}

impl User {
    /// The passcode for `moving_factor`.
    pub(super) fn passcode(&self, moving_factor: u64) -> String {
        Generator::new(&self.key, self.algorithm, self.digits).passcode(moving_factor)
    }
}

/// The users in one file.
pub(super) struct Users {
    /// In the file's order.
    pub all: Vec<User>,
    /// The kind of device, which is the same for all users. So the user who has waited longest can
    /// always log in next.
    pub moving: MovingFactor,
}

impl Users {
    /// Reads `path`. Disabled users are left out.
    pub(super) fn load(path: &Path) -> Result<Self, BenchError> {
        let read = |source| BenchError::Read { path: path.to_owned(), source };
        let line = |line, reason| BenchError::Line { path: path.to_owned(), line, reason };
        let file = BufReader::new(File::open(path).map_err(read)?);
        let rows = read_rows(file, &Reading::default());
        let rows = rows.map_err(|error| line(1, error.to_string()))?;
        let mut all = Vec::new();
        let mut kind = None;
        for (number, row) in rows {
            let row = row.map_err(|error| line(number, error.to_string()))?;
            if row.user.disabled {
                continue;
            }
            let (user, moving) = parse(row).map_err(|reason| line(number, reason))?;
            if *kind.get_or_insert(moving) != moving {
                let reason = "mixed token types; use one type per file".to_owned();
                return Err(line(number, reason));
            }
            all.push(user);
        }
        let moving = kind.ok_or_else(|| BenchError::NoUsers { path: path.to_owned() })?;
        Ok(Self { all, moving })
    }

    /// The time step of `now`; `None` for counters.
    pub(super) fn step(&self, now: Timestamp) -> Option<u64> {
        match self.moving {
            MovingFactor::Counter => None,
            MovingFactor::Step { period_seconds } => Some(totp::step(now, period_seconds)),
        }
    }

    /// Whether the passcode of `login` equals one of the user's previous few, which a server may
    /// reject as used. With six digits, a long run is bound to have some.
    pub(super) fn repeats_recent_passcode(&self, login: Login) -> bool {
        self.all.get(login.user as usize).is_some_and(|user| {
            let passcode = user.passcode(login.moving_factor);
            let mut recent = (0..login.moving_factor).rev().take(TOKEN_STORED_PASSCODES_MAX);
            recent.any(|earlier| user.passcode(earlier) == passcode)
        })
    }
}

fn parse(row: ImportRow) -> Result<(User, MovingFactor), String> {
    let absent = || format!("user {:?} has no secret key", row.user.username);
    let device = row.device.as_ref().ok_or_else(absent)?;
    let key = parse_key(device.key.as_deref().ok_or_else(absent)?);
    let moving = match device.kind {
        DeviceKind::Hotp => MovingFactor::Counter,
        DeviceKind::Totp => MovingFactor::Step { period_seconds: device.period_seconds },
    };
    let user = User {
        name: row.user.username.as_str().into(),
        key: key.map_err(|error| error.to_string())?,
        algorithm: device.algorithm,
        digits: device.digits,
        first: match moving {
            MovingFactor::Counter => device.counter,
            MovingFactor::Step { .. } => 0,
        },
    };
    Ok((user, moving))
}

#[cfg(test)]
mod tests {
    use std::io::Write;

    use super::*;

    fn load(text: &str) -> Result<Users, String> {
        let mut file = tempfile::NamedTempFile::new().expect("temporary file");
        file.write_all(text.as_bytes()).expect("written");
        let name = file.path().display().to_string();
        Users::load(file.path()).map_err(|error| error.to_string().replace(&name, "users"))
    }

    #[test]
    fn passcodes_are_those_of_rfc_4226() {
        let users = load("username,hotp_key,counter\njo,GEZDGNBVGY3TQOJQGEZDGNBVGY3TQOJQ,7\n");
        let users = users.expect("users");
        assert_eq!((users.moving, users.all[0].first), (MovingFactor::Counter, 7));
        assert_eq!(users.all[0].passcode(7), "162583");
        assert_eq!(users.step(Timestamp(60_000)), None);
    }

    #[test]
    fn what_cannot_be_used_is_named_by_line() {
        let key = "GEZDGNBVGY3TQOJQGEZDGNBVGY3TQOJQ";
        let header = "username,hotp_key,totp_key,disabled";
        for (rows, expected) in [
            (format!("jo,{key},,\nal,,,"), "users, line 3: user \"al\" has no secret key"),
            (
                format!("jo,{key},,\nal,,{key},"),
                "users, line 3: mixed token types; use one type per file",
            ),
            ("jo,?,,".to_owned(), "users, line 2: the key is neither base32 nor hexadecimal"),
            (format!("jo,{key},,yes"), "users contains no users"),
        ] {
            let error = load(&format!("{header}\n{rows}\n")).err();
            assert_eq!(error.as_deref(), Some(expected));
        }
        let error = load("name\n").err().expect("unusable");
        assert!(error.starts_with("users, line 1: the first line must be a header row"), "{error}");
    }
}

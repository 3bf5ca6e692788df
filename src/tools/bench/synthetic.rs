//! `watchword bench users`: makes test users. Anybody can compute their keys.
//!
//! The key of user *i* is HMAC-SHA-256(seed, kind, i), cut to the 20 bytes of an HMAC-SHA-1 key. So
//! two files from the same seed have the same users, in any format, and a server that is compared
//! with Watchword gets exactly the same passcodes. These keys protect nothing.

use std::io::{self, BufWriter, Write};

use aws_lc_rs::hmac;
use data_encoding::BASE32_NOPAD;

use super::{BenchError, Kind, UsersArgs, UsersFormat};

/// RFC 4226 section 4 recommends 160 bits.
const KEY_BYTES: usize = 20;

/// Writes the users to standard output.
pub(super) fn run(args: &UsersArgs) -> Result<(), BenchError> {
    if args.format == UsersFormat::Freeradius && args.kind == Kind::Hotp {
        return Err(BenchError::FreeradiusHotp);
    }
    match write_users(args, BufWriter::new(io::stdout().lock())) {
        // This happens with `watchword bench users … | head`.
        Err(error) if error.kind() == io::ErrorKind::BrokenPipe => Ok(()),
        result => result.map_err(BenchError::Output),
    }
}

/// A prefix that needs no quoting in any of the formats.
pub(super) fn parse_prefix(text: &str) -> Result<String, String> {
    let is_plain = text.bytes().all(|byte| byte.is_ascii_lowercase() || byte.is_ascii_digit());
    let starts_well = text.bytes().next().is_some_and(|byte| byte.is_ascii_lowercase());
    if is_plain && starts_well && text.len() <= 32 {
        Ok(text.to_owned())
    } else {
        Err("the prefix must start with a letter and contain up to 32 lowercase letters and digits"
            .to_owned())
    }
}

fn write_users(args: &UsersArgs, mut out: impl Write) -> io::Result<()> {
    let UsersArgs { prefix, kind, .. } = args;
    match (args.format, kind) {
        (UsersFormat::Csv, Kind::Hotp) => writeln!(out, "username,hotp_key,counter")?,
        (UsersFormat::Csv, Kind::Totp) => writeln!(out, "username,totp_key")?,
        (UsersFormat::Freeradius, _) => {
            writeln!(out, "# load test keys: anyone can derive them")?;
        }
        (UsersFormat::Oathtool, _) => {}
    }
    for index in 1..=args.count {
        let key = BASE32_NOPAD.encode(&key(args.seed, *kind, index));
        match (args.format, kind) {
            (UsersFormat::Csv, Kind::Hotp) => writeln!(out, "{prefix}{index:07},{key},0")?,
            (UsersFormat::Csv, Kind::Totp) => writeln!(out, "{prefix}{index:07},{key}")?,
            (UsersFormat::Freeradius, _) => {
                writeln!(out, "{prefix}{index:07} TOTP-Secret := \"{key}\"")?;
            }
            (UsersFormat::Oathtool, Kind::Hotp) => {
                writeln!(out, "oathtool --hotp --counter 0 --base32 {key} # {prefix}{index:07}")?;
            }
            (UsersFormat::Oathtool, Kind::Totp) => {
                writeln!(out, "oathtool --totp --base32 {key} # {prefix}{index:07}")?;
            }
        }
    }
    out.flush()
}

fn key(seed: u64, kind: Kind, index: u32) -> [u8; KEY_BYTES] {
    // The kind is part of the key. Otherwise a user with two devices from one seed would have the
    // same key in both.
    let kind: &[u8] = match kind {
        Kind::Hotp => b"hotp",
        Kind::Totp => b"totp",
    };
    let mut mac = hmac::Context::with_key(&hmac::Key::new(hmac::HMAC_SHA256, &seed.to_be_bytes()));
    mac.update(b"watchword bench ");
    mac.update(kind);
    mac.update(&index.to_be_bytes());
    mac.sign().as_ref().first_chunk().copied().unwrap_or([0; KEY_BYTES])
}

#[cfg(test)]
mod tests {
    use super::*;

    fn written(kind: Kind, format: UsersFormat, seed: u64) -> String {
        let args = UsersArgs { count: 3, kind, prefix: "bench".to_owned(), seed, format };
        let mut out = Vec::new();
        write_users(&args, &mut out).expect("memory");
        String::from_utf8(out).expect("text")
    }

    #[test]
    fn the_import_understands_them() {
        for kind in [Kind::Hotp, Kind::Totp] {
            let text = written(kind, UsersFormat::Csv, 1);
            let rows =
                watchword_import::read_rows(text.as_bytes(), &Default::default()).expect("header");
            let rows: Vec<_> = rows.map(|(_, row)| row.expect("a user")).collect();
            assert_eq!(rows.len(), 3);
            assert_eq!(rows[2].user.username, "bench0000003");
            let key_text = rows[2].device.as_ref().and_then(|device| device.key.clone());
            let expected = BASE32_NOPAD.encode(&key(1, kind, 3));
            assert_eq!(key_text.as_deref(), Some(expected.as_str()));
        }
    }

    #[test]
    fn every_format_holds_the_same_keys() {
        let key = BASE32_NOPAD.encode(&key(1, Kind::Totp, 2));
        for format in [UsersFormat::Csv, UsersFormat::Freeradius, UsersFormat::Oathtool] {
            assert!(written(Kind::Totp, format, 1).contains(&key));
            assert!(!written(Kind::Totp, format, 2).contains(&key));
        }
        assert!(!written(Kind::Hotp, UsersFormat::Csv, 1).contains(&key));
    }

    #[test]
    fn a_prefix_needs_no_quoting() {
        assert!(parse_prefix("bench2").is_ok());
        for prefix in ["", "2b", "Bench", "a b", "a,b", "a\"", "ä"] {
            assert!(parse_prefix(prefix).is_err(), "{prefix}");
        }
    }
}

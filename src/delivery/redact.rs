//! Removes personal data from the answers of providers, before these get into logs and records.
//!
//! Providers repeat parts of the request, each in its own spelling. So everything that looks like a
//! phone number, a passcode, a mail address or a phone's push token is hidden. The rest still says
//! what is wrong.

use std::io;
use std::net::Ipv4Addr;

use super::ProviderError;
use watchword_base::error_chain::chain;
use watchword_keys::tls::CertificateProblem;

/// Replaces hidden text.
const HIDDEN: &str = "…";
/// A run of this many digits may be a passcode, and this many digits in groups may be a phone
/// number. Error codes have fewer.
const DIGITS_MIN: usize = 6;
const GROUPED_DIGITS_MIN: usize = 8;
/// A word of this length with both letters and digits is probably a push token.
const TOKEN_MIN: usize = 24;

impl ProviderError {
    /// The same error without personal data.
    pub(super) fn redact(self) -> Self {
        match self {
            // A fingerprint has long runs of digits, and must stay whole.
            Self::Connect(error) if CertificateProblem::behind(&error).is_some() => {
                Self::Connect(error)
            }
            Self::Connect(error) => {
                // This text comes from a library, not from the provider. It may name certificates,
                // so long words stay.
                let said = redacted(&chain(&error), |_| false);
                Self::Connect(io::Error::new(error.kind(), said))
            }
            Self::Refused { fault, said, setting } => {
                Self::Refused { fault, said: redact(&said), setting }
            }
            Self::Unknown(said) => Self::Unknown(redact(&said)),
            Self::Malformed(said) => Self::Malformed(redact(&said)),
            error @ (Self::Gone | Self::InvalidSetting(..) | Self::Key(_) | Self::Trust(_)) => {
                error
            }
        }
    }
}

/// Returns `said` without personal data.
pub(super) fn redact(said: &str) -> String {
    redacted(said, |part| {
        part.len() >= TOKEN_MIN
            && part.bytes().any(|byte| byte.is_ascii_digit())
            && part.bytes().any(|byte| byte.is_ascii_alphabetic())
    })
}

fn redacted(said: &str, is_token: fn(&str) -> bool) -> String {
    // These characters are encoded in URLs: plus, blank and at sign.
    let said = said.replace("%2B", "+").replace("%2b", "+").replace("%20", " ").replace("%40", "@");
    let words = said.split_inclusive(char::is_whitespace).map(|word| {
        let bare = word.trim_end();
        let is_part = |letter: char| !letter.is_alphanumeric() && !"-_:".contains(letter);
        let is_private = bare.contains('@') || bare.split(is_part).any(is_token);
        if is_private { word.replace(bare, HIDDEN) } else { word.to_owned() }
    });
    without_numbers(&words.collect::<String>())
}

/// Hides long runs of digits, also if they are written in groups.
fn without_numbers(said: &str) -> String {
    let is_between = |letter: char| matches!(letter, ' ' | '-' | '.' | '/' | '(' | ')' | '+');
    let (mut told, mut run) = (String::new(), String::new());
    let end = |run: &mut String, told: &mut String| {
        let inner = run.trim_matches(is_between);
        let digits = inner.chars().filter(char::is_ascii_digit).count();
        let is_whole = inner.split(is_between).any(|group| group.len() >= DIGITS_MIN);
        let is_address = inner.parse::<Ipv4Addr>().is_ok();
        match (is_whole || digits >= GROUPED_DIGITS_MIN) && !is_address && !is_mail_status(inner) {
            true => *told += &run.replace(inner, HIDDEN),
            false => *told += run,
        }
        run.clear();
    };
    for letter in said.chars() {
        if letter.is_ascii_digit() || is_between(letter) {
            run.push(letter);
        } else {
            end(&mut run, &mut told);
            told.push(letter);
        }
    }
    end(&mut run, &mut told);
    told
}

/// Whether `run` is the status of a mail server, such as `535 5.7.139` (RFC 3463).
fn is_mail_status(run: &str) -> bool {
    let parts: Vec<_> = run.split([' ', '.']).map(str::len).collect();
    run.matches('.').count() == 2 && matches!(parts[..], [3, 1, 1..=3, 1..=3])
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn what_is_wrong_is_told_and_not_of_whom() {
        for (said, told) in [
            (
                "400 Bad Request: 21211: 'To' +49 30 22730000 is no number",
                "400 Bad Request: 21211: 'To' +… is no number",
            ),
            ("To=%2B493022730000&Body=123456", "To=+…&Body=…"),
            ("(030) 2273-0000, or 49.30.2273.0000", "(…, or …"),
            ("550 5.1.1 <jo.doe@example.org>: no such user", "550 5.1.1 … no such user"),
            ("400: BadDeviceToken", "400: BadDeviceToken"),
            (
                "no app at /3/device/00fc13adff785122b4ad28809a3420982341241421348097878e577c991de8f0",
                "no app at …",
            ),
            ("error code 30007 of 192.168.100.200", "error code 30007 of 192.168.100.200"),
            ("", ""),
        ] {
            assert_eq!(redact(said), told, "{said}");
        }
    }
}

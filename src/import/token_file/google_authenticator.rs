//! The file that the PAM module google-authenticator keeps for each user (its `FILEFORMAT`).
//!
//! The first line is the key. Options begin with a quotation mark, and scratch codes have eight
//! digits. Only the file's path names the user.

use watchword_api::DeviceKind;
use zeroize::Zeroizing;

use super::input::{Input, cut_short, numbered};
use super::value::{self, Fields, number};
use super::{Entry, Item, Omission, Owner, TokenFile, TokenFileError, unusable};

const FILE_NAME: &str = "google_authenticator";
const OPTION: &str = "\" ";
/// The oldest versions made keys of 80 bits.
const KEY_LETTERS_MIN: usize = 16;
const SCRATCH_DIGITS: usize = 8;
/// A window of this many steps has one on each side, as Watchword's has.
const WINDOW_STEPS: u32 = 3;
const NO_DRIFT: &str = "a WINDOW_SIZE above 3 tolerates minutes of clock drift without recording it; tokens that have \
 drifted must be resynchronised after the import";
/// The module itself reads no longer file.
const FILE_BYTES_MAX: usize = 65_536;

pub(super) fn is_file(text: &str) -> bool {
    let mut lines = text.lines();
    let is_key = |line: &str| line.len() >= KEY_LETTERS_MIN && value::base32(line).is_ok();
    lines.next().is_some_and(is_key) && lines.any(|line| line.starts_with(OPTION))
}

pub(super) fn read(input: &Input<'_>, file: &mut TokenFile) -> Result<(), TokenFileError> {
    let text = input.undamaged()?;
    if text.len() > FILE_BYTES_MAX {
        return Err(unusable("the file is too large to be a google-authenticator file"));
    }
    // Scripts often leave out the last line's end. These two kinds of lines show that they are whole.
    let last = text.lines().next_back().unwrap_or_default();
    let is_whole = last == "\" TOTP_AUTH" || is_scratch_code(last);
    if input.is_open_ended && !is_whole {
        return Err(cut_short());
    }
    let mut lines = numbered(text);
    let key = value::base32(lines.next().map_or("", |(_, line)| line))?;
    let (mut options, mut codes) = (Fields::default(), Vec::new());
    for (line, text) in lines {
        match text.strip_prefix(OPTION) {
            Some(option) => {
                let (name, value) = option.split_once([' ', '\t']).unwrap_or((option, ""));
                options.insert(name, value)?;
            }
            None if is_scratch_code(text) => codes.push(Zeroizing::new(text.to_owned())),
            None => {
                return Err(unusable(format!("line {line} is not a valid option or scratch code")));
            }
        }
    }
    let (name, token) = (user_name(input)?, token(&key, &options)?);
    if options.has("TOTP_AUTH") && options.number::<u32>("WINDOW_SIZE")? > Some(WINDOW_STEPS) {
        file.warn(NO_DRIFT);
    }
    let entry =
        |serial, item| Entry::new(input.shown_name(), serial, Owner::new(name, None), Ok(item));
    file.add(entry(format!("ga-{name}"), token))?;
    // Also if none is left: an earlier import may have brought codes that are used now.
    file.add(entry(String::new(), Item::ScratchCodes(codes)))
}

fn token(key: &[u8], options: &Fields) -> Result<Item, Omission> {
    if let Some(counter @ 1..) = options.number::<u64>("HOTP_COUNTER")? {
        let mut device = value::token(DeviceKind::Hotp, key, "sha1")?;
        device.counter = counter;
        return Ok(Item::Token(device));
    }
    if !options.has("TOTP_AUTH") {
        return Err(Omission::invalid(
            "neither TOTP_AUTH nor HOTP_COUNTER found; the file may be truncated",
        ));
    }
    let mut device = value::token(DeviceKind::Totp, key, "sha1")?;
    device.period_seconds = options.number("STEP_SIZE")?.unwrap_or(30);
    device.drift_steps = options.number("TIME_SKEW")?.unwrap_or(0);
    for step in options.get("DISALLOW_REUSE").unwrap_or_default().split_ascii_whitespace() {
        device.last_step = device.last_step.max(Some(number("DISALLOW_REUSE", step)?));
    }
    Ok(Item::Token(device))
}

fn is_scratch_code(line: &str) -> bool {
    line.len() == SCRATCH_DIGITS && line.bytes().all(|byte| byte.is_ascii_digit())
}

/// The user in `ann/.google_authenticator`, `ann.google_authenticator` or `ann`.
fn user_name<'a>(input: &Input<'a>) -> Result<&'a str, Omission> {
    let mut path = input.path();
    let file = path.next().unwrap_or_default();
    let name = match file.strip_suffix(FILE_NAME).map(|it| it.trim_end_matches(['.', '_', '-'])) {
        Some("") => path.next().unwrap_or_default(),
        Some(name) => name,
        None => file,
    };
    match name {
        "" | ".." => Err(Omission::Invalid(format!(
            "cannot determine the user from the file name; rename the file to USER.{FILE_NAME}"
        ))),
        name => Ok(name),
    }
}

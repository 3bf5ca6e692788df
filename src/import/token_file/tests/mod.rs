//! The samples in `testdata`, and a short form in which tests compare what is read.

mod damage;
mod formats;
mod records;
mod resaved;

use std::path::Path;

use aws_lc_rs::digest;
use watchword_api::DeviceKind;

use super::*;

const FERNET_KEY: &str = "jFV4V-3B0hnWmptHAt0ZJxTyMru3o9Ga0e1eFHB6PbY=";
const PSKC_KEY: &str = "c66f0287b1ff480f8e543b0db977c857";
const EDUMFA_KEY: &str = "292396cd40099621e1573bc8ce2b2020";
/// The day on which the samples were made.
const NOW_SECONDS: u64 = 1_798_522_000;

fn sample(name: &str) -> String {
    let path = Path::new(env!("CARGO_MANIFEST_DIR")).join("token_file/testdata").join(name);
    std::fs::read_to_string(path).expect("a sample")
}

fn read_all(files: &[(&str, &[u8])], secret: Option<&str>) -> Result<TokenFile, TokenFileError> {
    let files: Vec<_> = files.iter().map(|&(name, bytes)| NamedFile { name, bytes }).collect();
    let options = TokenFileOptions { secret, now_seconds: NOW_SECONDS, ..Default::default() };
    read_token_files(&files, &options)
}

/// The secret of the sample `name`.
fn secret_of(name: &str) -> Option<&'static str> {
    match name {
        "privacyidea/tokens.pi" => Some(FERNET_KEY),
        "privacyidea/tokens.pskc" => Some(PSKC_KEY),
        "edumfa/tokens.pskc" => Some(EDUMFA_KEY),
        _ => None,
    }
}

/// Reads `bytes` in place of the sample `name`.
fn read_as(name: &str, bytes: &[u8]) -> Result<TokenFile, TokenFileError> {
    read_all(&[(name, bytes)], secret_of(name))
}

fn read_samples(names: &[&str]) -> TokenFile {
    let texts: Vec<_> = names.iter().map(|name| sample(name)).collect();
    let files: Vec<_> = names.iter().zip(&texts).map(|(name, it)| (*name, it.as_bytes())).collect();
    read_all(&files, secret_of(names[0])).expect("an export")
}

/// Reads a sample in which the first `old` is replaced.
fn read_changed(name: &str, old: &str, new: &str) -> Result<TokenFile, TokenFileError> {
    let text = sample(name);
    assert!(text.contains(old), "{name} has no {old:?}");
    read_as(name, text.replacen(old, new, 1).as_bytes())
}

fn refusal(result: Result<TokenFile, TokenFileError>) -> String {
    result.map(|file| summaries(&file)).expect_err("a refusal").to_string()
}

fn summaries(file: &TokenFile) -> Vec<String> {
    file.entries.iter().map(summary).collect()
}

/// All that decides whether a login succeeds, on one line.
fn summary(entry: &Entry) -> String {
    let name = entry.owner.as_ref().map_or("-", |owner| owner.name.as_str());
    let item = match &entry.item {
        Ok(Item::Token(device)) => {
            assert_eq!(device.serial, entry.serial);
            let key = value::base32(device.key.as_deref().expect("a key")).expect("base32");
            let is_hash_of = |text: &&str| {
                digest::digest(&digest::SHA1_FOR_LEGACY_USE_ONLY, text.as_bytes()).as_ref()
                    == key.as_slice()
            };
            let key = match [entry.serial.as_str(), name].into_iter().find(is_hash_of) {
                Some(text) => format!("#{text}"),
                None => device.key.clone().unwrap_or_default(),
            };
            let position = match device.kind {
                DeviceKind::Hotp => format!("next {}", device.counter),
                DeviceKind::Totp => {
                    let last = device.last_step.unwrap_or_default();
                    format!("{}s {:+} last {last}", device.period_seconds, device.drift_steps)
                }
            };
            format!("{key} {:?} {} {position}", device.algorithm, device.digits)
        }
        Ok(Item::Phone(number)) => number.clone(),
        Ok(Item::ScratchCodes(codes)) => {
            format!("[{}]", codes.iter().map(|code| code.as_str()).collect::<Vec<_>>().join(" "))
        }
        Err(Omission::Unsupported(reason)) => format!("unsupported: {reason}"),
        Err(Omission::Invalid(reason)) => format!("invalid: {reason}"),
    };
    let pin = match &entry.pin {
        None => String::new(),
        Some(Pin::Unusable(reason)) => format!(" no pin: {reason}"),
        Some(Pin::Clear(pin)) => format!(" pin {}", pin.as_str()),
        Some(Pin::Argon2(hash)) => format!(" pin …{}", hash.rsplit('$').next().unwrap_or_default()),
    };
    format!("{name} {} {item}{pin}", entry.state)
}

//! The app on a user's phone. It uses `watchword phone`, the app of the product's command line.

use std::fs;
use std::path::{Path, PathBuf};
use std::process::Command;
use std::time::UNIX_EPOCH;

use anyhow::{Context, Result};
use serde::Deserialize;
use serde_json::json;

use super::admin::{Answer, TIMEOUT};
use super::{curl, encoding};

/// The key and the secret for the encryption of pushes, from the example in RFC 8291 section 5.
/// Nothing decrypts the pushes.
const BROWSER: [&str; 2] = [
    "BCVxsr7N_eNgVRqvHtD0zTZsEc6-VV-JvLexhqUzORcxaOzi6-AYWXvTBHm4bjyPjs7Vd8pZGH6SRpkNtoIAiw4",
    "BTBZMqHH6r4Tts7J_aSIgg",
];

/// A phone.
pub struct Phone {
    program: PathBuf,
    file: PathBuf,
}

/// The part of the command line's file that the harness needs.
#[derive(Deserialize)]
struct Held {
    device: [u8; 16],
    key: String,
}

impl Phone {
    /// Makes an app that runs `program` and keeps its key in `file`.
    pub fn new(program: PathBuf, file: PathBuf) -> Self {
        Self { program, file }
    }

    /// Runs a command at the node that answers apps at `url`.
    ///
    /// # Errors
    /// When it cannot be started.
    pub fn run(&self, url: &str, arguments: &[&str]) -> Result<Answer> {
        let mut command = Command::new(&self.program);
        command.arg("phone").args(arguments).args(["--server", url]).arg("--file").arg(&self.file);
        Answer::of(&mut command, "", TIMEOUT)
    }

    /// Registers `endpoint` for pushes, as the app in a browser does; the command line has no
    /// command for this. The node at `url` uses `certificate`.
    ///
    /// # Errors
    /// When there is no key yet, or `curl` cannot be started.
    pub fn subscribe(&self, url: &str, certificate: &Path, endpoint: &str) -> Result<Answer> {
        let Held { device, key } = serde_json::from_slice(&fs::read(&self.file)?)?;
        let device = device.map(|byte| format!("{byte:02x}")).concat();
        let (time, [p256dh, auth]) = (UNIX_EPOCH.elapsed()?.as_millis(), BROWSER);
        let text = format!("watchword app 1\nwake\n{device}\n{time}\n{endpoint}\n{p256dh}\n{auth}");
        let body = json!({
            "device": device,
            "time": time,
            "subscription": { "endpoint": endpoint, "keys": { "p256dh": p256dh, "auth": auth } },
            "signature": encoding::base64(&self.sign(&key, &text)?),
        });
        let url = format!("{url}/MultiFactorAuthMobile/v1/push");
        Answer::of(curl(certificate).args(["--json", &body.to_string(), &url]), "", TIMEOUT)
    }

    /// Signs with ECDSA on P-256. `key` is PKCS#8 in base64.
    fn sign(&self, key: &str, text: &str) -> Result<Vec<u8>> {
        let [key_file, text_file] = ["pem", "text"].map(|kind| self.file.with_extension(kind));
        fs::write(
            &key_file,
            format!("-----BEGIN PRIVATE KEY-----\n{key}\n-----END PRIVATE KEY-----\n"),
        )?;
        fs::write(&text_file, text)?;
        let mut openssl = Command::new("openssl");
        openssl.args(["dgst", "-sha256", "-sign"]).args([key_file, text_file]);
        r_and_s(&openssl.output()?.stdout).context("openssl does not sign")
    }
}

/// Returns both numbers of a DER signature (RFC 3279 section 2.2.3) with 32 bytes each.
fn r_and_s(der: &[u8]) -> Option<Vec<u8>> {
    // Before the sequence and before each number there are its type and its length.
    let &[_, _, _, length, ref rest @ ..] = der else { return None };
    let (r, [_, _, s @ ..]) = rest.split_at_checked(length.into())? else { return None };
    // DER puts a zero before a number that would look negative, and omits leading zeros.
    let fixed = |number: &[u8]| [&[0; 32], number].concat().split_off(number.len());
    Some([fixed(r), fixed(s)].concat())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_numbers_of_a_signature_have_their_length_whatever_they_are() {
        let (small, large) = ([7; 31], [0xff; 32]);
        let der = [&[0x30, 68, 2, 31][..], &small, &[2, 33, 0], &large].concat();
        assert_eq!(r_and_s(&der), Some([&[0][..], &small, &large].concat()));
        assert_eq!(r_and_s(&der[..20]), None);
    }
}

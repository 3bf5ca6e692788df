//! The reports of a provider of calls to the nodes, signed as Twilio signs them.

use std::path::Path;
use std::time::Duration;

use anyhow::Result;
use hmac::{Hmac, KeyInit, Mac};
use sha1::Sha1;

use super::admin::Answer;
use super::{curl, encoding};

/// How long the harness waits for a node.
const TIMEOUT: Duration = Duration::from_secs(2);

/// Reports the progress of a call with these fields, and returns what the node wants the provider
/// to say next. `signed` is the address that the provider got with the call; `url` is the same path
/// at this node.
///
/// # Errors
/// When `curl` cannot be started.
pub fn tell(
    url: &str,
    authority: &Path,
    signed: &str,
    password: &str,
    fields: &[(&str, &str)],
) -> Result<Answer> {
    let signature = signature(signed, fields, password);
    let mut curl = curl(authority);
    curl.args(["--header", &format!("X-Twilio-Signature: {signature}"), "--request", "POST", url]);
    for (name, value) in fields {
        curl.args(["--data-urlencode", &format!("{name}={value}")]);
    }
    Answer::of(&mut curl, "", TIMEOUT)
}

/// Returns the address for the next report, with the keys that the user presses.
pub fn action(said: &str) -> Option<&str> {
    Some(said.split_once(" action=\"")?.1.split_once('"')?.0)
}

/// HMAC-SHA-1 of the address and of all fields, which are sorted by name.
fn signature(url: &str, fields: &[(&str, &str)], password: &str) -> String {
    let Ok(mut mac) = Hmac::<Sha1>::new_from_slice(password.as_bytes()) else {
        // HMAC takes a key of any length.
        return String::new();
    };
    mac.update(url.as_bytes());
    for (name, value) in fields {
        mac.update(name.as_bytes());
        mac.update(value.as_bytes());
    }
    encoding::base64(&mac.finalize().into_bytes())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_example_in_the_documents_of_twilio_comes_out() {
        let fields = [
            ("CallSid", "CA1234567890ABCDE"),
            ("Caller", "+14158675310"),
            ("Digits", "1234"),
            ("From", "+14158675310"),
            ("To", "+18005551212"),
        ];
        let url = "https://example.com/myapp.php?foo=1&bar=2";
        assert_eq!(signature(url, &fields, "12345"), "L/OH5YylLD5NRKLltdqwSvS0BnU=");
    }
}

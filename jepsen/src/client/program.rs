//! A program that has its users authenticated over the product's API for programs.

use std::path::{Path, PathBuf};
use std::process::Command;
use std::time::Duration;

use anyhow::Result;
use serde_json::{Value, json};

use super::admin::Answer;
use super::curl;

/// How long the program waits for a node, besides the time that it asks the node to wait.
const TIMEOUT: Duration = Duration::from_secs(2);
/// Refusals of a node that is too busy. They say nothing about the login.
const BUSY: [&str; 2] = ["408", "429"];

/// A program that asks one node.
pub struct Program {
    url: String,
    certificate: PathBuf,
    key: PathBuf,
}

impl Program {
    /// Makes a program that asks the node at `url`, which uses `certificate`. The file `key` has
    /// the header with the program's key.
    pub fn new(url: &str, certificate: &Path, key: &Path) -> Self {
        let url = format!("{url}/MultiFactorAuthWebServiceSdk/v1/authentications");
        Self { url, certificate: certificate.to_owned(), key: key.to_owned() }
    }

    /// Begins a login with what `user` has typed: a passcode, or how to be asked. Copies of a
    /// `request` are one login.
    ///
    /// # Errors
    /// When `curl` cannot be started.
    pub fn begin(&self, request: &str, user: &str, typed: &str) -> Result<Said> {
        let mut curl = self.curl();
        let body = json!({ "username": user, "passcode": typed }).to_string();
        curl.args(["--header", &format!("Idempotency-Key: {request}"), "--json", &body, &self.url]);
        Ok(said(&Answer::of(&mut curl, "", TIMEOUT)?))
    }

    /// Asks how the login `id` stands. The node waits for its user for at most `wait`, in whole
    /// seconds.
    ///
    /// # Errors
    /// When `curl` cannot be started.
    pub fn read(&self, id: &str, wait: Duration) -> Result<Said> {
        let mut curl = self.curl();
        curl.arg(format!("{}/{id}?wait={}", self.url, wait.as_secs()));
        Ok(said(&Answer::of(&mut curl, "", TIMEOUT + wait)?))
    }

    fn curl(&self) -> Command {
        let mut curl = curl(&self.certificate);
        curl.arg("--header").arg(format!("@{}", self.key.display()));
        curl
    }
}

/// What a node says about a login: how it stands, or why that is unknown. A refused request counts
/// as a status, because no node may forget the login or the program.
pub type Said = Result<Value, String>;

fn said(answer: &Answer) -> Said {
    let Some(error) = answer.error() else {
        return serde_json::from_str(&answer.stdout).map_err(|error| error.to_string());
    };
    match error.rsplit_once("returned error: ") {
        Some((_, code)) if code.starts_with('4') && !BUSY.contains(&code) => {
            Ok(json!({ "status": code }))
        }
        _ => Err(error),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_node_that_cannot_decide_has_refused_nobody() {
        let failed = |stderr: &str| {
            let (stdout, stderr) = (String::new(), stderr.to_owned());
            said(&Answer { stdout, stderr, status: Some(22) })
        };
        let refused =
            |code| failed(&format!("curl: (22) The requested URL returned error: {code}\n"));
        assert_eq!(refused("404"), Ok(json!({ "status": "404" })));
        assert!(refused("503").is_err() && refused("429").is_err());
        assert!(failed("curl: (52) Empty reply from server").is_err());
        let stdout = r#"{"status": "accepted", "attempt": 4}"#.to_owned();
        let accepted = said(&Answer { stdout, stderr: String::new(), status: Some(0) });
        assert_eq!(accepted, Ok(json!({ "status": "accepted", "attempt": 4 })));
    }
}

//! Imports the exports of other MFA servers. The files here are as short as the readers take them.

mod again;
mod arrival;
mod bad_input;
mod disabled;
mod mistakes;
mod rights;

use data_encoding::{BASE32_NOPAD, BASE64, HEXLOWER};
use watchword_api::{self as api, DryRun, TokenImport, TokenImportReport, UploadedFile};
use watchword_base::clock;
use watchword_core::factor::{Algorithm, Generator};

use crate::harness::{Nas, Outcome as _, Scene, text};

/// A token in privacyIDEA's YAML.
#[derive(Clone)]
pub(crate) struct Token {
    pub(crate) number: u32,
    pub(crate) owner: String,
    pub(crate) kind: &'static str,
    pub(crate) counter: u64,
    pub(crate) is_active: bool,
    pub(crate) pin_hash: String,
    /// The lines of `info_list`.
    pub(crate) info: &'static [&'static str],
}

impl Token {
    pub(crate) fn hotp(number: u32, owner: &str, counter: u64) -> Self {
        let owner = if owner.contains('@') { owner.to_owned() } else { format!("{owner}@corp") };
        let (pin_hash, info) = (String::new(), &["hashlib: sha1"]);
        Self { number, owner, kind: "hotp", counter, is_active: true, pin_hash, info }
    }

    fn key(&self) -> Vec<u8> {
        format!("the key of {:09}", self.number).into_bytes()
    }

    pub(crate) fn passcode(&self, counter: u64) -> String {
        passcode(&self.key(), counter)
    }

    fn yaml(&self) -> String {
        let Self { number, owner, kind, counter, is_active, pin_hash, info } = self;
        let (key, info) = (HEXLOWER.encode(&self.key()), info.join("\n    "));
        format!(
            "- _hashed_pin: '{pin_hash}'\n  active: {is_active}\n  counter: {counter}\n  failcount: 0\n  \
             info_list:\n    {info}\n  maxfail: 10\n  otpkey: '{key}'\n  otplen: 6\n  owner: {owner}\n  \
             serial: T{number}\n  type: {kind}\n  window: 10\n"
        )
    }
}

pub(crate) fn yaml(tokens: &[Token]) -> String {
    tokens.iter().map(Token::yaml).collect()
}

fn passcode(key: &[u8], counter: u64) -> String {
    Generator::new(key, Algorithm::Sha1, 6).passcode(counter)
}

fn file(path: &str, content: &str) -> TokenImport {
    let file =
        UploadedFile { path: path.to_owned(), content: BASE64.encode(content.as_bytes()).into() };
    TokenImport { files: vec![file], ..TokenImport::default() }
}

fn export(tokens: &[Token]) -> TokenImport {
    file("tokens.yaml", &yaml(tokens))
}

/// The file of google-authenticator in a user's home, with the `rest` behind its key.
fn home(user: &str, key: &[u8], rest: &str) -> TokenImport {
    let key = BASE32_NOPAD.encode(key);
    file(&format!("{user}/.google_authenticator"), &format!("{key}\n\" TOTP_AUTH\n{rest}"))
}

async fn import(at: &Scene, body: TokenImport) -> TokenImportReport {
    at.perform(api::ImportTokenFiles { query: DryRun::default(), body }).await.done()
}

fn outcomes(report: &TokenImportReport) -> Vec<&'static str> {
    report.entries.iter().map(|entry| entry.outcome.as_str()).collect()
}

/// Adds these users, and a client that asks only for the second factor.
async fn company(at: &Scene, users: &[&str]) -> Nas {
    for user in users {
        at.user(user).await;
    }
    at.set("lockout.passcode_failures", "20").await;
    at.client_with("vpn", |policy| policy.first_factor = text("none")).await
}

/// Waits for the next time step to begin, and returns it.
async fn next_step(at: &Scene) -> u64 {
    let now = at.run(async move |_| clock::now()).await.seconds();
    at.pass(std::time::Duration::from_secs(31 - now % 30)).await;
    now / 30 + 1
}

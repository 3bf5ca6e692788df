//! Users and their tokens.

use std::cell::Cell;
use std::pin::Pin;

use data_encoding::BASE32_NOPAD;
use watchword_api::{self as api, DeviceKind, DeviceSpec, ImportRow, RowOutcome, UserSpec};
use watchword_core::factor::{Algorithm, Generator};
use watchword_sim::cluster_setup::cheap_hash;

use super::outcome::Outcome as _;
use super::scene::Scene;

/// The key of the first token: the one of RFC 4226, appendix D. No two tokens can have the same key.
const KEY: &[u8] = b"12345678901234567890";
/// Digits of a passcode.
const DIGITS: u8 = 6;

thread_local! {
    /// How many tokens were added. Each cluster of a test has its own thread.
    static TOKENS: Cell<u32> = const { Cell::new(0) };
}

/// A user who is being added.
pub(crate) struct NewUser {
    scene: Scene,
    row: ImportRow,
    password: String,
}

/// A user who knows the password and has the token.
pub(crate) struct User {
    password: String,
    key: Vec<u8>,
    wrong_passcodes_used: Cell<usize>,
}

impl Scene {
    /// Adds a user: `at.user("jo").with_password("correct horse").with_hotp().await`.
    pub(crate) fn user(&self, name: &str) -> NewUser {
        let user = UserSpec { username: name.to_owned(), ..UserSpec::default() };
        let row = ImportRow { user, device: None, phone: None };
        NewUser { scene: self.clone(), row, password: String::new() }
    }

    fn unused_token_key() -> Vec<u8> {
        match TOKENS.replace(TOKENS.get() + 1) {
            0 => KEY.to_vec(),
            number => format!("key of token {number:07}").into_bytes(),
        }
    }
}

impl NewUser {
    /// Sets the password.
    pub(crate) fn with_password(mut self, password: &str) -> Self {
        self.row.user.password_hash = Some(cheap_hash(password).expect("a hash"));
        self.password = password.to_owned();
        self
    }

    /// Sets the password, and allows it for MS-CHAPv2, too.
    pub(crate) fn with_mschap(mut self, password: &str) -> Self {
        self.row.user.password = Some(password.to_owned());
        self.row.user.mschap = true;
        self.password = password.to_owned();
        self
    }

    /// Adds a token with a button.
    pub(crate) fn with_hotp(mut self) -> Self {
        self.row.device = Some(DeviceSpec::new(DeviceKind::Hotp));
        self
    }

    /// Adds a token that shows a new passcode every 30 seconds. Its counter is the time step.
    pub(crate) fn with_totp(mut self) -> Self {
        self.row.device = Some(DeviceSpec::new(DeviceKind::Totp));
        self
    }

    /// Adds the user to groups.
    pub(crate) fn in_groups(mut self, groups: &[&str]) -> Self {
        self.row.user.groups = groups.iter().map(|&group| group.to_owned()).collect();
        self
    }
}

impl IntoFuture for NewUser {
    type Output = User;
    type IntoFuture = Pin<Box<dyn Future<Output = User>>>;

    fn into_future(self) -> Self::IntoFuture {
        Box::pin(async move {
            let Self { scene, mut row, password } = self;
            let key = if row.device.is_some() { Scene::unused_token_key() } else { KEY.to_vec() };
            if let Some(token) = &mut row.device {
                token.key = Some(BASE32_NOPAD.encode(&key));
            }
            let name = row.user.username.clone();
            // As by hand, it may have the name of a former user.
            let query = api::ImportQuery { dry_run: false, overwrite: true };
            let added = scene.perform(api::ImportUsers { query, body: vec![row] });
            assert_eq!(added.await.done(), [RowOutcome::Added], "{name}");
            User { password, key, wrong_passcodes_used: Cell::new(0) }
        })
    }
}

impl User {
    /// Returns the passcode that the token shows for `counter`.
    pub(crate) fn passcode(&self, counter: u64) -> String {
        Generator::new(&self.key, Algorithm::Sha1, DIGITS).passcode(counter)
    }

    /// Returns the password, a comma, and the passcode for `counter`.
    pub(crate) fn both(&self, counter: u64) -> String {
        format!("{},{}", self.password, self.passcode(counter))
    }

    /// Returns passcodes that are wrong for every counter up to `counter` + 199.
    pub(crate) fn wrong_passcodes(&self, counter: u64) -> impl Iterator<Item = String> {
        let right: Vec<_> = (0..counter + 200).map(|counter| self.passcode(counter)).collect();
        let all = (0..1_000_000).map(|number| format!("{number:06}"));
        all.filter(move |passcode| !right.contains(passcode))
    }

    /// Returns another of these wrong passcodes at each call, because an identical one counts only once.
    pub(crate) fn wrong_passcode(&self, counter: u64) -> String {
        let used = self.wrong_passcodes_used.replace(self.wrong_passcodes_used.get() + 1);
        self.wrong_passcodes(counter).nth(used).expect("most are wrong")
    }
}

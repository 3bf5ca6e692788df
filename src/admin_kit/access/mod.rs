//! The secrets of API keys and sessions: how they are drawn, and who shows one.

pub mod console_code;
pub(crate) mod idle_timeout;
pub mod key_owner;
pub mod session;

use std::collections::{BTreeSet, HashSet};
use std::sync::{Arc, Mutex, PoisonError};

use data_encoding::BASE64URL_NOPAD;
use watchword_api as api;
use watchword_base::clock;
use watchword_core::Refusal;
use watchword_core::access::actor::Actor;
use watchword_core::access::{Access, Holder};
use watchword_core::client::CONSOLE;
use watchword_core::command::{EndAccess, NoteUse};
use watchword_core::id::{AccessId, ClientId};
use watchword_core::sha256::sha256;
use watchword_core::state::State;

use crate::{AdminError, Caller, Result};

/// Keys whose use is being recorded. Otherwise each of a thousand requests at once would do so.
#[derive(Default)]
pub(crate) struct PendingKeyUses(Mutex<HashSet<AccessId>>);

impl PendingKeyUses {
    /// Returns whether nobody records it already.
    fn begin(&self, id: AccessId) -> bool {
        self.0.lock().unwrap_or_else(PoisonError::into_inner).insert(id)
    }

    fn end(&self, id: AccessId) {
        self.0.lock().unwrap_or_else(PoisonError::into_inner).remove(&id);
    }
}

/// How the secret of a key begins, so that people and scanners recognise one that was published.
pub(crate) const KEY_MARK: &str = "wwk";
/// Octets of a secret.
const SECRET_BYTES: usize = 24;
/// How long an administrator's session lasts, in milliseconds: a working day.
pub const SESSION_MS: u64 = 12 * 60 * 60 * 1000;
/// How often the use of a key is recorded, in milliseconds.
const USE_MS: u64 = 24 * 60 * 60 * 1000;

/// Where a secret counts. The key of a plug-in is stored on many computers, so it opens nothing else.
#[derive(Clone, Copy, PartialEq, Eq)]
enum SecretScope {
    Api,
    PlugIns,
}

impl SecretScope {
    fn of(state: &State, access: &Access) -> Self {
        let Holder::Application { client, .. } = access.holder else { return Self::Api };
        match state.client(client).and_then(|client| client.privacyidea()) {
            Some(_) => Self::PlugIns,
            None => Self::Api,
        }
    }
}

/// A secret that somebody shows.
pub struct PresentedSecret {
    pub id: AccessId,
    pub digest: [u8; 32],
}

impl PresentedSecret {
    /// The digest of a certificate. It begins with the id of the key.
    pub fn certificate(digest: [u8; 32]) -> Self {
        let id = std::array::from_fn(|at| digest.get(at).copied().unwrap_or_default());
        Self { id: AccessId(id), digest }
    }

    /// Reads the secret of a key or session.
    fn parse(secret: &str) -> Option<Self> {
        let (mark, rest) = secret.trim().split_once('_')?;
        let (id, _) = rest.split_once('_')?;
        let id = id.parse().ok().filter(|_| [KEY_MARK, api::SESSION_MARK].contains(&mark))?;
        Some(Self { id, digest: digest(secret.trim()) })
    }
}

pub fn digest(secret: &str) -> [u8; 32] {
    sha256(secret)
}

impl Caller {
    /// Ends a key or a session.
    pub async fn end_access(&self, id: &str) -> Result<()> {
        let unknown = || AdminError::NotFound { what: "API key or session", name: id.to_owned() };
        let access = id.parse().map_err(|_| unknown())?;
        match self.propose(EndAccess { access }.into()).await {
            Err(AdminError::Refused(Refusal::AccessUnknown)) => Err(unknown()),
            ended => ended,
        }
    }

    /// Who shows `secret`, as a key or a session. `None`: nobody.
    ///
    /// # Errors
    /// When no fresh state can be read.
    pub async fn holder(&self, secret: &str) -> Result<Option<Actor>> {
        if let Some(code) = secret.strip_prefix(api::CONSOLE_CODE_MARK) {
            return Ok(self.holder_of_console_code(code));
        }
        match PresentedSecret::parse(secret) {
            Some(shown) => self.holder_of(shown, SecretScope::Api).await,
            None => Ok(None),
        }
    }

    /// Who shows the certificate with this SHA-256 digest. `None`: nobody has a key for it.
    ///
    /// # Errors
    /// When no fresh state can be read.
    pub async fn holder_of_certificate(&self, digest: [u8; 32]) -> Result<Option<Actor>> {
        self.holder_of(PresentedSecret::certificate(digest), SecretScope::Api).await
    }

    /// The client of the kind `privacyidea` that has the key `secret`.
    ///
    /// # Errors
    /// When no fresh state can be read.
    pub async fn plug_in_with(&self, secret: &str) -> Result<Option<ClientId>> {
        let Some(shown) = PresentedSecret::parse(secret) else { return Ok(None) };
        Ok(match self.holder_of(shown, SecretScope::PlugIns).await? {
            Some(Actor::Application { client, .. }) => Some(client),
            _ => None,
        })
    }

    async fn holder_of(&self, shown: PresentedSecret, at: SecretScope) -> Result<Option<Actor>> {
        let find_at = |state: &State, now| {
            let access = state.valid_access(shown.id, now)?;
            (access.digest == shown.digest && SecretScope::of(state, access) == at)
                .then(|| access.clone())
        };
        let find = |state: &State| find_at(state, clock::now());
        let mut found = self.cluster.look(find);
        if found.is_none() {
            // Another node may have made it, or recorded its use, a moment ago.
            let state = self.state().await?;
            found = if self.is_in_use_without_quorum(&state, shown.id) {
                find_at(&state, state.time())
            } else {
                find(&state)
            };
        }
        let Some(access) = found else { return Ok(None) };
        if matches!(access.holder, Holder::Person { client: CONSOLE, .. })
            && !self.trusts_sessions()?
        {
            return Ok(None);
        }
        self.note_use(shown.id, &access);
        Ok(Some(match access.holder {
            Holder::Application { client, .. } => Actor::Application { client, key: shown.id },
            Holder::Person { user, .. } => Actor::Session { user, session: shown.id },
        }))
    }

    /// Records that a key is used, once a day. A mirror's use is recorded only while it is up to date.
    pub(crate) fn note_use(&self, id: AccessId, access: &Arc<Access>) {
        let is_noted = access.used.is_some_and(|used| clock::now().ms_since(used) < USE_MS);
        if access.person().is_none() && !access.is_mirror() && !is_noted {
            self.record_use(id);
        }
    }

    /// Has the log record the use of a key or session. The request does not wait for that.
    pub fn record_use(&self, id: AccessId) {
        if !self.uses.begin(id) {
            return;
        }
        let one = self.clone();
        tokio::spawn(async move {
            if let Err(error) = one.replica.propose_alone(NoteUse { access: id }.into()).await {
                tracing::debug!(%error, "the use of a key or session was not recorded");
            }
            one.uses.end(id);
        });
    }

    /// The id and the text of a new API key: the `supplied` one, or else one that is drawn.
    pub fn new_key(&self, supplied: Option<&str>) -> Result<(AccessId, String)> {
        let Some(key) = supplied else { return self.new_secret(KEY_MARK) };
        let parts = key.strip_prefix(KEY_MARK).and_then(|it| it.strip_prefix('_')?.split_once('_'));
        let Some((Ok(id), random)) = parts.map(|(id, random)| (id.parse(), random)) else {
            let reason = "invalid key format; generate a key with: \
                          echo wwk_$(openssl rand -hex 16)_$(openssl rand -hex 24)";
            return Err(AdminError::field("secret", reason));
        };
        check_supplied_secret(random).map(|()| (id, key.to_owned()))
    }

    pub fn new_secret(&self, mark: &str) -> Result<(AccessId, String)> {
        let id = AccessId(self.draw()?);
        Ok((id, secret_text(mark, id, &self.draw::<SECRET_BYTES>()?)))
    }
}

/// Refuses a secret that is too weak for the fast hash under which it is stored.
pub fn check_supplied_secret(secret: &str) -> Result<()> {
    const CHARS_MIN: usize = 32;
    const DISTINCT_CHARS_MIN: usize = 8;
    let is_plain = secret.bytes().all(|byte| byte.is_ascii_alphanumeric() || b"-_".contains(&byte));
    let distinct = BTreeSet::from_iter(secret.bytes()).len();
    if is_plain && secret.len() >= CHARS_MIN && distinct >= DISTINCT_CHARS_MIN {
        return Ok(());
    }
    let reason = format!(
        "the secret must have at least {CHARS_MIN} random letters, digits, - or _; generate them \
         with: openssl rand -hex 24"
    );
    Err(AdminError::field("secret", reason))
}

/// The letters of base64 include the separator, which is why the id comes first.
pub fn secret_text(mark: &str, id: AccessId, secret: &[u8]) -> String {
    format!("{mark}_{id}_{}", BASE64URL_NOPAD.encode(secret))
}

//! Keys of programs, sessions of people, and who shows one of them.

pub(crate) mod actor_context;
pub(crate) mod idle_timeout;
pub(crate) mod key_owner;
pub(crate) mod owner;
mod page_session;
mod passkey_first;
pub(crate) mod remembered_browser;
pub(crate) mod role;
pub(crate) mod sign_in_site;
mod sign_out_token;

use std::collections::BTreeSet;
use std::sync::Arc;

use data_encoding::BASE64URL_NOPAD;
use smol_str::SmolStr;
use watchword_api::{self as api, CallerView, KeyView, MadeKey, SessionView, SignedIn};
use watchword_base::clock::rfc3339;
use watchword_base::{clock, compiled_here};
use watchword_core::access::actor::Actor;
use watchword_core::access::permission::Permission;
use watchword_core::access::{Access, Holder};
use watchword_core::client::{CONSOLE, PORTAL};
use watchword_core::command::{
    AddKey, EndAccess, EndSessions, NoteUse, OpenPortalSession, OpenSession,
};
use watchword_core::id::{AccessId, ClientId, RequestId, UserId};
use watchword_core::login::attempt::Asker;
use watchword_core::sha256::sha256;
use watchword_core::state::State;
use watchword_core::{Command, Refusal};
use watchword_delivery::calendar;
use zeroize::Zeroizing;

use self::sign_in_site::SignInSite;
use super::certificate::parse_authorities;
use super::client::{find_client, privacyidea};
use super::login::page::PageInput;
use super::login::timeout;
use super::{Admin, AdminError, Handler, Repetition};
use crate::self_service::password::carries_password;
use watchword_auth::{ApiLogin, LoginInput, LoginStatus};

/// How the secret of a key begins, so that people and scanners recognise one that was published.
pub(crate) const KEY_MARK: &str = "wwk";
/// Octets of a secret.
const SECRET_BYTES: usize = 24;
/// How long an administrator's session lasts, in milliseconds: a working day.
pub(crate) const SESSION_MS: u64 = 12 * 60 * 60 * 1000;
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
struct PresentedSecret {
    id: AccessId,
    digest: [u8; 32],
}

impl PresentedSecret {
    /// The digest of a certificate. It begins with the id of the key.
    fn certificate(digest: [u8; 32]) -> Self {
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

pub(crate) fn digest(secret: &str) -> [u8; 32] {
    sha256(secret)
}

/// Gives a program a key. The client must be of the kind `sdk`, `adfs` or `privacyidea`.
#[compiled_here]
impl Handler<api::AddKey> for Admin {
    async fn handle(&self, op: api::AddKey) -> Result<MadeKey, AdminError> {
        let (client, spec) = (op.name.as_str(), op.body);
        let state = self.state().await?;
        let (client, record) = find_client(&state, client)?;
        let is_for_plug_in = record.privacyidea().is_some();
        if is_for_plug_in {
            privacyidea::check_key(&spec)?;
        }
        let permissions = match &spec.permissions {
            None if is_for_plug_in => Vec::new(),
            None => vec![Permission::LogUsersIn],
            Some(names) => names.iter().map(|name| permission(name)).collect::<Result<_, _>>()?,
        };
        let general = permissions.iter().find(|one| !one.is_about_users());
        if let Some(general) = general.filter(|_| !spec.groups.is_empty()) {
            return Err(AdminError::field(
                "permissions",
                format!(
                    "permission {} does not apply to users, so an API key limited to groups \
                     cannot have it; create a separate API key",
                    general.name()
                ),
            ));
        }
        let (shown, secret) = match (&spec.certificate, spec.secret.as_deref()) {
            (Some(_), Some(_)) => {
                return Err(AdminError::invalid(
                    "specify either a secret or a certificate, but not both",
                ));
            }
            (Some(certificate), None) => {
                (PresentedSecret::certificate(parse_certificate(certificate)?), None)
            }
            (None, supplied) => {
                let (id, secret) = self.new_key(supplied)?;
                (PresentedSecret { id, digest: digest(&secret) }, Some(secret))
            }
        };
        let id = shown.id;
        let key = AddKey {
            id,
            digest: shown.digest,
            client,
            label: spec.label.trim().into(),
            permissions,
            groups: spec.groups.iter().map(|group| group.trim().into()).collect(),
            for_ms: spec.seconds.map(|seconds| seconds.saturating_mul(1000)),
        };
        self.propose(Command::AddKey(key)).await?;
        let state = self.state().await?;
        let key = state.accesses().get(id).ok_or(Refusal::AccessUnknown)?;
        let path = secret.as_deref().filter(|_| is_for_plug_in).map(privacyidea::path);
        Ok(MadeKey { key: key_view(&state, id, key), secret, path })
    }
}

#[compiled_here]
impl Handler<api::ListKeys> for Admin {
    async fn handle(&self, _: api::ListKeys) -> Result<Vec<KeyView>, AdminError> {
        let state = self.state_for(api::ListKeys::NEEDS).await?;
        let keys = state.accesses().iter().filter(|(_, access)| access.person().is_none());
        let mut keys: Vec<_> = keys.map(|(id, key)| key_view(&state, id, key)).collect();
        keys.sort_by(|one, other| {
            (&one.client, &one.created).cmp(&(&other.client, &other.created))
        });
        Ok(keys)
    }
}

#[compiled_here]
impl Handler<api::ListSessions> for Admin {
    async fn handle(&self, _: api::ListSessions) -> Result<Vec<SessionView>, AdminError> {
        let state = self.state_for(api::ListSessions::NEEDS).await?;
        // A whole company may be signed in to web applications. Each person's account lists those.
        let sessions = state.accesses().iter().filter(|(_, access)| access.web.is_none());
        Ok(sessions.filter_map(|(id, access)| session_view(&state, id, access)).collect())
    }
}

#[compiled_here]
impl Handler<api::EndSessions> for Admin {
    async fn handle(&self, op: api::EndSessions) -> Result<(), AdminError> {
        let (user, _) =
            self.find_visible(&self.state().await?, api::EndSessions::NEEDS, &op.user)?;
        self.propose(EndSessions { user }.into()).await
    }
}

/// Signs somebody in, or goes on with a sign-in. The policy of the client `console` applies.
#[compiled_here]
impl Handler<api::CreateSession> for Admin {
    async fn handle(&self, op: api::CreateSession) -> Result<SignedIn, AdminError> {
        let mut sign_in = op.body;
        let site = self.sign_in_site(sign_in.portal, sign_in.application.as_deref()).await?;
        let site = self.replacing(site, sign_in.session.as_deref()).await?;
        let client = site.client;
        self.check_web_step(site, sign_in.page.as_ref())?;
        let old_password = self.take_old_password(client, &mut sign_in);
        let proofs = passkey_first::proofs_in(&sign_in);
        let from = self.context.from.as_str();
        let (id, timeout) = (RequestId(self.draw()?), timeout(sign_in.wait_seconds));
        let username = sign_in.username.as_str().into();
        let (asker, remote, text) = (Asker::Client(client), from.into(), SmolStr::default());
        let login = ApiLogin { asker, id, username, remote, browser: self.context.browser, text };
        let [password, passcode] =
            [sign_in.password, sign_in.passcode].map(|typed| typed.map(Zeroizing::new));
        let input =
            (LoginInput { password, passcode, proofs, ..LoginInput::default() }, sign_in.passkey);
        if let Some(step) = sign_in.page {
            let ((typed, passkey), question) = (input, sign_in.login);
            let begins = question.is_none() && (step.begins || step.ticket.is_none());
            let input = PageInput { step, question, typed, passkey, begins, timeout };
            return self.sign_in_at_page(&login, site, input, old_password).await;
        }
        let standing = self.go_on(&login, sign_in.login.as_deref(), input, timeout).await?;
        let standing = standing.ok_or_else(|| AdminError::NotFound {
            what: "sign-in",
            name: sign_in.login.unwrap_or_default(),
        })?;
        let shown = self.ask_for_password(self.sign_in_view(client, &standing), old_password)?;
        let LoginStatus::Accepted { attempt, .. } = standing else {
            return Ok(SignedIn { login: shown, secret: None, expires: None });
        };
        self.open_session(shown, attempt, site, self.new_secret(api::SESSION_MARK)?).await
    }

    /// A look at a login that waits for something typed changes nothing, so it needs no receipt.
    /// Only a login that waits for an answer elsewhere is named by its request. Nor does the step
    /// of a page need one: the log knows its copies.
    fn repetition(op: &api::CreateSession) -> Repetition {
        if op.body.page.is_some() {
            return Repetition::Anew;
        }
        let api::SignIn { login, passcode, passkey, .. } = &op.body;
        let waits_for_typing = login.as_ref().is_some_and(|id| id.parse::<RequestId>().is_err());
        let is_look = waits_for_typing && passcode.is_none() && passkey.is_none();
        Repetition::unless(is_look || login.as_deref().is_some_and(carries_password))
    }
}

#[compiled_here]
impl Handler<api::ShowCaller> for Admin {
    async fn handle(&self, _: api::ShowCaller) -> Result<CallerView, AdminError> {
        let state = self.state().await?;
        let allowed = |one: &Permission| state.check_some(&self.context.actor, *one).is_ok();
        let permissions = Permission::ALL.into_iter().filter(allowed);
        let limited = permissions.clone().filter(|one| !self.is_permitted(&state, *one, None));
        let name = |one: Permission| one.name().to_owned();
        Ok(CallerView {
            name: self.caller_name(&state).to_string(),
            permissions: permissions.map(name).collect(),
            limited: limited.map(name).collect(),
            needs_stronger_method: matches!(
                self.context.actor,
                Actor::Session { session, .. } if state.is_limited(session)
            ),
            today: calendar::date(clock::now(), &state.settings().user_time_zone()),
        })
    }
}

#[compiled_here]
impl Handler<api::SignOut> for Admin {
    async fn handle(&self, _: api::SignOut) -> Result<(), AdminError> {
        let Actor::Session { session, .. } = self.context.actor else {
            return Err(AdminError::invalid("you are not signed in"));
        };
        // The node's own word is enough: the session may end in any case.
        self.replica.propose_alone(EndAccess { access: session }.into()).await
    }

    /// No copy gets this far: the session has ended.
    fn repetition(_: &api::SignOut) -> Repetition {
        Repetition::Anew
    }
}

#[compiled_here]
impl Handler<api::AddPortalSession> for Admin {
    async fn handle(&self, _: api::AddPortalSession) -> Result<api::PortalSession, AdminError> {
        let Actor::Session { session: parent, .. } = self.context.actor else {
            return Err(AdminError::invalid("you are not signed in"));
        };
        let (id, secret) = self.new_secret(api::SESSION_MARK)?;
        let session = OpenPortalSession { id, digest: digest(&secret), parent };
        self.replica.propose_alone(session.into()).await?;
        Ok(api::PortalSession { secret })
    }

    /// Each session replaces the one before it.
    fn repetition(_: &api::AddPortalSession) -> Repetition {
        Repetition::Anew
    }
}

#[compiled_here]
impl Handler<api::RemoveKey> for Admin {
    async fn handle(&self, op: api::RemoveKey) -> Result<(), AdminError> {
        self.end_access(&op.id).await
    }
}

#[compiled_here]
impl Handler<api::EndSession> for Admin {
    async fn handle(&self, op: api::EndSession) -> Result<(), AdminError> {
        self.end_access(&op.id).await
    }
}

impl Admin {
    /// Ends a key or a session.
    async fn end_access(&self, id: &str) -> Result<(), AdminError> {
        let unknown = || AdminError::NotFound { what: "API key or session", name: id.to_owned() };
        let access = id.parse().map_err(|_| unknown())?;
        match self.propose(EndAccess { access }.into()).await {
            Err(AdminError::Refused(Refusal::AccessUnknown)) => Err(unknown()),
            ended => ended,
        }
    }

    /// The sessions of one person.
    pub(super) fn sessions_of(&self, state: &State, user: UserId) -> Vec<SessionView> {
        let sessions = state.accesses().sessions_of(user);
        let open = sessions.filter_map(|id| Some((id, state.accesses().get(id)?)));
        open.filter_map(|(id, access)| session_view(state, id, access)).collect()
    }

    /// Opens the session of the `login` that `attempt` has accepted.
    async fn open_session(
        &self,
        login: api::LoginView,
        attempt: u64,
        SignInSite { client, replaces, .. }: SignInSite,
        (id, secret): (AccessId, String),
    ) -> Result<SignedIn, AdminError> {
        // This node has applied the decision, and `apply` checks the user again for the session.
        let user = self.cluster.look(|state| state.attempts().get(attempt)?.user);
        let user = user.ok_or(AdminError::UnexpectedResult)?;
        let (digest, from) = (digest(&secret), self.context.from.as_str().into());
        let for_ms = self.cluster.look(|state| match state.user(user) {
            Some(user) if client == PORTAL => state.settings().portal_session_ms(user),
            _ => SESSION_MS,
        });
        let session = OpenSession { id, digest, user, attempt, from, for_ms, client, replaces };
        self.propose(Command::OpenSession(session)).await?;
        self.expect_first_page(id);
        let expires = self.cluster.look(|state| state.accesses().get(id)?.until).map(rfc3339);
        Ok(SignedIn { login, secret: Some(secret), expires })
    }

    /// Who shows `secret`, as a key or a session. `None`: nobody.
    ///
    /// # Errors
    /// When no fresh state can be read.
    pub async fn holder(&self, secret: &str) -> Result<Option<Actor>, AdminError> {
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
    pub async fn holder_of_certificate(
        &self,
        digest: [u8; 32],
    ) -> Result<Option<Actor>, AdminError> {
        self.holder_of(PresentedSecret::certificate(digest), SecretScope::Api).await
    }

    /// The client of the kind `privacyidea` that has the key `secret`.
    ///
    /// # Errors
    /// When no fresh state can be read.
    pub async fn plug_in_with(&self, secret: &str) -> Result<Option<ClientId>, AdminError> {
        let Some(shown) = PresentedSecret::parse(secret) else { return Ok(None) };
        Ok(match self.holder_of(shown, SecretScope::PlugIns).await? {
            Some(Actor::Application { client, .. }) => Some(client),
            _ => None,
        })
    }

    async fn holder_of(
        &self,
        shown: PresentedSecret,
        at: SecretScope,
    ) -> Result<Option<Actor>, AdminError> {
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

    /// Records that a key is used, once a day.
    fn note_use(&self, id: AccessId, access: &Arc<Access>) {
        let is_noted = access.used.is_some_and(|used| clock::now().ms_since(used) < USE_MS);
        if access.person().is_none() && !is_noted {
            self.record_use(id);
        }
    }

    /// Has the log record the use of a key or session. The request does not wait for that.
    fn record_use(&self, id: AccessId) {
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
    pub(crate) fn new_key(&self, supplied: Option<&str>) -> Result<(AccessId, String), AdminError> {
        let Some(key) = supplied else { return self.new_secret(KEY_MARK) };
        let parts = key.strip_prefix(KEY_MARK).and_then(|it| it.strip_prefix('_')?.split_once('_'));
        let Some((Ok(id), random)) = parts.map(|(id, random)| (id.parse(), random)) else {
            let reason = "invalid key format; generate a key with: \
                          echo wwk_$(openssl rand -hex 16)_$(openssl rand -hex 24)";
            return Err(AdminError::field("secret", reason));
        };
        check_supplied_secret(random).map(|()| (id, key.to_owned()))
    }

    pub(crate) fn new_secret(&self, mark: &str) -> Result<(AccessId, String), AdminError> {
        let id = AccessId(self.draw()?);
        Ok((id, secret_text(mark, id, &self.draw::<SECRET_BYTES>()?)))
    }
}

/// Refuses a secret that is too weak for the fast hash under which it is stored.
pub(crate) fn check_supplied_secret(secret: &str) -> Result<(), AdminError> {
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
fn secret_text(mark: &str, id: AccessId, secret: &[u8]) -> String {
    format!("{mark}_{id}_{}", BASE64URL_NOPAD.encode(secret))
}

/// The digest of the first certificate in a text.
fn parse_certificate(text: &str) -> Result<[u8; 32], AdminError> {
    let certificates =
        parse_authorities(&[text.to_owned()]).map_err(|error| error.in_field("certificate"))?;
    let first = certificates
        .first()
        .ok_or_else(|| AdminError::field("certificate", "no PEM certificate found"))?;
    Ok(sha256(first))
}

fn permission(name: &str) -> Result<Permission, AdminError> {
    Permission::parse(name.trim()).ok_or_else(|| {
        let known = Permission::ALL.map(Permission::name).join(", ");
        AdminError::field(
            "permissions",
            format!("unknown permission {name:?}; valid permissions: {known}"),
        )
    })
}

fn key_view(state: &State, id: AccessId, key: &Access) -> KeyView {
    let (client, permissions, groups) = match &key.holder {
        Holder::Application { client, permissions, groups } => {
            let client = state.client(*client).map(|client| client.name.to_string());
            let permissions = permissions.iter().map(|one| one.name().to_owned()).collect();
            let groups = groups.iter().map(ToString::to_string).collect();
            (client.unwrap_or_default(), permissions, groups)
        }
        Holder::Person { .. } => Default::default(),
    };
    KeyView {
        id: id.to_string(),
        client,
        label: key.label.to_string(),
        permissions,
        groups,
        created: rfc3339(key.since),
        expires: key.until.map(rfc3339),
        used: key.used.map(rfc3339),
        owner: key_owner::owner_name(state, id),
        held: state.is_key_held(id),
    }
}

/// `None`: it is a key, or has ended.
fn session_view(state: &State, id: AccessId, session: &Access) -> Option<SessionView> {
    let user = state.valid_access(id, clock::now())?.person()?;
    let name = |client: &ClientId| {
        let client = state.client(*client)?;
        let application = &client.policy.application;
        Some(if application.is_empty() { &client.name } else { application }.to_string())
    };
    Some(SessionView {
        id: id.to_string(),
        username: state.own_name(user).to_string(),
        from: session.label.to_string(),
        browser: api::BrowserView::of(session.browser),
        since: rfc3339(session.since),
        expires: session.until.map(rfc3339).unwrap_or_default(),
        applications: session.web.as_ref().map(|web| web.entered.iter().filter_map(name).collect()),
    })
}

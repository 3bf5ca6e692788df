//! Signs users in to the console and the portal, and ends their sessions.

mod page_session;
mod passkey_first;
pub mod remembered_browser;
pub(crate) mod sign_in_site;
mod sign_out_token;

use data_encoding::BASE32_NOPAD;
use smol_str::SmolStr;
use watchword_admin_kit::access::console_code::CODE_BYTES;
use watchword_admin_kit::access::session::session_view;
use watchword_admin_kit::access::{SESSION_MS, digest};
use watchword_admin_kit::history::wait_time;
use watchword_admin_kit::{AdminError, Caller, Handler, Repetition, Result};
use watchword_api::{self as api, CallerView, ConsoleCode, SessionView, SignedIn};
use watchword_auth::{ApiLogin, LoginInput, LoginStatus, in_groups};
use watchword_base::clock::{self, rfc3339};
use watchword_base::{compiled_here, random};
use watchword_core::Command;
use watchword_core::access::actor::Actor;
use watchword_core::access::permission::Permission;
use watchword_core::client::PORTAL;
use watchword_core::command::{EndAccess, EndSessions, OpenPortalSession, OpenSession};
use watchword_core::id::{AccessId, RequestId};
use watchword_core::login::attempt::Asker;
use watchword_delivery::calendar;
use zeroize::Zeroizing;

use self::page_session::sign_in_at_page;
use self::remembered_browser::sign_in_view;
use self::sign_in_site::{SignInSite, check_web_step, replacing, sign_in_site};
use crate::Sessions;
use crate::login::go_on;
use crate::login::page::PageInput;
use crate::self_service::password::{ask_for_password, carries_password, take_old_password};

#[compiled_here]
impl Handler<api::AddConsoleCode> for Sessions {
    async fn handle(&self, caller: &Caller, _: api::AddConsoleCode) -> Result<ConsoleCode> {
        let Some(cut_off_since) = caller.cluster.cut_off_since() else {
            let reason = "this node is connected to the cluster, so no console code is required; sign in as \
             usual, and if that fails, run: watchword status";
            return Err(AdminError::Conflict(reason.to_owned()));
        };
        let code = BASE32_NOPAD.encode(&random::bytes::<CODE_BYTES>()?);
        let expires = caller.console_codes.add(&code, caller.context.actor.clone(), cut_off_since);
        Ok(ConsoleCode { code: in_groups(&code), expires: clock::rfc3339(expires) })
    }

    fn repetition(_: &api::AddConsoleCode) -> Repetition {
        Repetition::Anew
    }
}

#[compiled_here]
impl Handler<api::ListSessions> for Sessions {
    async fn handle(&self, caller: &Caller, _: api::ListSessions) -> Result<Vec<SessionView>> {
        let state = caller.state_for(api::ListSessions::NEEDS).await?;
        // A whole company may be signed in to web applications. Each person's account lists those.
        let sessions = state.accesses().iter().filter(|(_, access)| access.web.is_none());
        Ok(sessions.filter_map(|(id, access)| session_view(&state, id, access)).collect())
    }
}

#[compiled_here]
impl Handler<api::EndSessions> for Sessions {
    async fn handle(&self, caller: &Caller, op: api::EndSessions) -> Result<()> {
        let (user, _) =
            caller.find_visible(&caller.state().await?, api::EndSessions::NEEDS, &op.user)?;
        caller.propose(EndSessions { user }.into()).await
    }
}

/// Signs somebody in, or goes on with a sign-in. The policy of the client `console` applies.
#[compiled_here]
impl Handler<api::CreateSession> for Sessions {
    async fn handle(&self, caller: &Caller, op: api::CreateSession) -> Result<SignedIn> {
        let mut sign_in = op.body;
        let site = sign_in_site(caller, sign_in.portal, sign_in.application.as_deref()).await?;
        let site = replacing(caller, site, sign_in.session.as_deref()).await?;
        let client = site.client;
        check_web_step(caller, site, sign_in.page.as_ref())?;
        let old_password = take_old_password(caller, client, &mut sign_in);
        let proofs = passkey_first::proofs_in(&sign_in);
        let from = caller.context.from.as_str();
        let (id, timeout) = (RequestId(caller.draw()?), wait_time(sign_in.wait_seconds));
        let username = sign_in.username.as_str().into();
        let (asker, remote, text) = (Asker::Client(client), from.into(), SmolStr::default());
        let browser = caller.context.browser;
        let login = ApiLogin { asker, id, username, remote, server: None, browser, text };
        let [password, passcode] =
            [sign_in.password, sign_in.passcode].map(|typed| typed.map(Zeroizing::new));
        let input =
            (LoginInput { password, passcode, proofs, ..LoginInput::default() }, sign_in.passkey);
        if let Some(step) = sign_in.page {
            let ((typed, passkey), question) = (input, sign_in.login);
            let begins = question.is_none() && (step.begins || step.ticket.is_none());
            let input = PageInput { step, question, typed, passkey, begins, timeout };
            return sign_in_at_page(caller, &login, site, input, old_password).await;
        }
        let standing = go_on(caller, &login, sign_in.login.as_deref(), input, timeout).await?;
        let standing = standing.ok_or_else(|| AdminError::NotFound {
            what: "sign-in",
            name: sign_in.login.unwrap_or_default(),
        })?;
        let shown =
            ask_for_password(caller, sign_in_view(caller, client, &standing), old_password)?;
        let LoginStatus::Accepted { attempt, .. } = standing else {
            return Ok(SignedIn { login: shown, secret: None, expires: None });
        };
        open_session(caller, shown, attempt, site, caller.new_secret(api::SESSION_MARK)?).await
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
impl Handler<api::ShowCaller> for Sessions {
    async fn handle(&self, caller: &Caller, _: api::ShowCaller) -> Result<CallerView> {
        let state = caller.state().await?;
        let allowed = |one: &Permission| state.check_some(&caller.context.actor, *one).is_ok();
        let permissions = Permission::ALL.into_iter().filter(allowed);
        let limited = permissions.clone().filter(|one| !caller.is_permitted(&state, *one, None));
        let name = |one: Permission| one.name().to_owned();
        Ok(CallerView {
            name: caller.caller_name(&state).to_string(),
            permissions: permissions.map(name).collect(),
            limited: limited.map(name).collect(),
            needs_stronger_method: matches!(
                caller.context.actor,
                Actor::Session { session, .. } if state.is_limited(session)
            ),
            roles_on_hold: caller.context.actor.user().is_some_and(|it| state.has_held_roles(it)),
            today: calendar::date(clock::now(), &state.settings().user_time_zone()),
        })
    }
}

#[compiled_here]
impl Handler<api::SignOut> for Sessions {
    async fn handle(&self, caller: &Caller, _: api::SignOut) -> Result<()> {
        let Actor::Session { session, .. } = caller.context.actor else {
            return Err(AdminError::invalid("you are not signed in"));
        };
        // The node's own word is enough: the session may end in any case.
        caller.replica.propose_alone(EndAccess { access: session }.into()).await
    }

    /// No copy gets this far: the session has ended.
    fn repetition(_: &api::SignOut) -> Repetition {
        Repetition::Anew
    }
}

#[compiled_here]
impl Handler<api::AddPortalSession> for Sessions {
    async fn handle(
        &self,
        caller: &Caller,
        _: api::AddPortalSession,
    ) -> Result<api::PortalSession> {
        let Actor::Session { session: parent, .. } = caller.context.actor else {
            return Err(AdminError::invalid("you are not signed in"));
        };
        let (id, secret) = caller.new_secret(api::SESSION_MARK)?;
        let session = OpenPortalSession { id, digest: digest(&secret), parent };
        caller.replica.propose_alone(session.into()).await?;
        Ok(api::PortalSession { secret })
    }

    /// Each session replaces the one before it.
    fn repetition(_: &api::AddPortalSession) -> Repetition {
        Repetition::Anew
    }
}

#[compiled_here]
impl Handler<api::EndSession> for Sessions {
    async fn handle(&self, caller: &Caller, op: api::EndSession) -> Result<()> {
        caller.end_access(&op.id).await
    }
}

/// Opens the session of the `login` that `attempt` has accepted.
async fn open_session(
    caller: &Caller,
    login: api::LoginView,
    attempt: u64,
    SignInSite { client, replaces, .. }: SignInSite,
    (id, secret): (AccessId, String),
) -> Result<SignedIn> {
    // This node has applied the decision, and `apply` checks the user again for the session.
    let user = caller.cluster.look(|state| state.attempts().get(attempt)?.user);
    let user = user.ok_or(AdminError::UnexpectedResult)?;
    let (digest, from) = (digest(&secret), caller.context.from.as_str().into());
    let for_ms = caller.cluster.look(|state| match state.user(user) {
        Some(user) if client == PORTAL => state.settings().portal_session_ms(user),
        _ => SESSION_MS,
    });
    let session = OpenSession { id, digest, user, attempt, from, for_ms, client, replaces };
    caller.propose(Command::OpenSession(session)).await?;
    caller.expect_first_page(id);
    let expires = caller.cluster.look(|state| state.accesses().get(id)?.until).map(rfc3339);
    Ok(SignedIn { login, secret: Some(secret), expires })
}

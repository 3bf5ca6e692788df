//! Test logins by an administrator, step by step.

use std::time::Duration;

use data_encoding::BASE64;
use watchword_admin_kit::caller::test_record::tested_name;
use watchword_admin_kit::find::find_client;
use watchword_admin_kit::history::attempt::TestLabel;
use watchword_admin_kit::history::refusal_advice::advice_at;
use watchword_admin_kit::{AdminError, Caller, Handler, Result};
use watchword_api::{self as api, ClientType, TestLogin, TestOutcome, TestReport, listed};
use watchword_auth::{BindOutcome, BindRequest, Credential, Outcome, Request, Requester, Trace};
use watchword_base::compiled_here;
use watchword_core::client::{Client, ClientPolicy, FirstFactor};
use watchword_core::command::NoteTest;
use watchword_core::id::{ClientId, RequestId, UserId};
use watchword_core::login::attempt::{Asker, Reason};
use watchword_core::state::State;
use zeroize::Zeroizing;

use crate::SignIns;

/// How long a test may take, in addition to the time that the user has for a call and in an app.
const TIMEOUT: Duration = Duration::from_secs(10);
const WEB_LIMIT: &str = "web application: this test checks the policy without a browser, so sessions and passkeys \
     do not apply";

#[compiled_here]
impl Handler<api::TryLogin> for SignIns {
    async fn handle(&self, caller: &Caller, op: api::TryLogin) -> Result<TestReport> {
        try_login(caller, op.body, TestKind::Ordinary).await
    }
}

/// What checks the password in a test.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum TestKind {
    /// The application's primary authentication.
    Ordinary,
    /// The hash that an outage plan has stored.
    OutageDrill,
}

pub(super) async fn try_login(
    caller: &Caller,
    login: TestLogin,
    kind: TestKind,
) -> Result<TestReport> {
    // Wrong passwords lock the user.
    let state = caller.state_for(api::TryLogin::NEEDS).await?;
    let client = login.client.as_deref().map(|name| find_client(&state, name));
    if let Some(Ok((id, client))) = &client
        && client.ldap().is_some()
    {
        // Only the directory knows whom the name of a bind means, so this takes a role for everybody.
        state.check_permission(&caller.context.actor, api::TryLogin::NEEDS, None)?;
        let trace = trace_of(caller, &state, Some(*id));
        return try_bind(caller, *id, client.revision, login, trace).await;
    }
    // This is the user whom the login will find, also by a wrong domain. A name that finds nobody
    // takes a role for everybody: the steps tell what is wrong with it, and so who exists.
    let user = state.named(&login.username).map(|(id, _)| id);
    state.check_permission(&caller.context.actor, api::TryLogin::NEEDS, user)?;
    user.into_iter().for_each(|user| caller.context.note_subject(user));
    let (tested_client, client) = client.transpose()?.unzip();
    caller.note_test(NoteTest::SignIn { user, name: tested_name(&login.username) }).await?;
    let web = client.filter(|client| client.web().is_some());
    if let Some(refusal) =
        client.zip(user).and_then(|(client, user)| outsider(&state, client, user))
    {
        return Ok(refusal);
    }
    let policy = match client {
        Some(client) => client.policy.clone(),
        // The administrator can read a number on the screen.
        None => ClientPolicy { number_matching: true, ..ClientPolicy::new(FirstFactor::local()) },
    };
    // A user who cannot be called may be asked in an app.
    let asking = |state: &State| state.settings().call_seconds() + state.settings().app_seconds();
    let asking = Duration::from_secs(caller.cluster.look(asking));
    let challenge = match &login.challenge {
        Some(text) => Some(
            BASE64
                .decode(text.as_bytes())
                .map_err(|_| AdminError::invalid("the challenge is not valid Base64"))?
                .into(),
        ),
        None => None,
    };
    let trace = trace_of(caller, &state, tested_client);
    let timeout = TIMEOUT + asking;
    let actor_context = Requester { asker: Asker::AdminTest, revision: 0, policy, timeout };
    let credential = Credential::Typed(Zeroizing::new(login.credential.into_bytes()));
    let id = RequestId(caller.draw()?);
    let mut request = Request::new(id, actor_context, login.username.as_str(), credential);
    request.challenge = challenge;
    request.remote = "console".into();
    request.is_signed = true;
    request.tested_client = tested_client;
    request.is_outage_drill = kind == TestKind::OutageDrill;
    request.trace = Some(trace.clone());
    let outcome = caller.logins.authenticate(request).await?;
    let (outcome, detail, challenge) = match outcome {
        Outcome::Accept { attempt, .. } => {
            (TestOutcome::Accept, format!("sign-in {attempt}"), None)
        }
        Outcome::Reject { reason, attempt, .. } => {
            (TestOutcome::Reject, format!("{reason} (sign-in {attempt})"), None)
        }
        Outcome::Challenge { token, prompt, .. } => {
            (TestOutcome::Challenge, prompt.to_string(), Some(BASE64.encode(&token)))
        }
        Outcome::DirectoryChallenge { token, reply_attributes } => {
            let asked = reply_attributes.map(|reply| reply.message()).unwrap_or_default();
            (TestOutcome::Challenge, asked, Some(BASE64.encode(&token)))
        }
    };
    let limit = web.filter(|_| login.challenge.is_none()).map(|_| WEB_LIMIT.to_owned());
    let steps = limit.into_iter().chain(trace.steps()).collect();
    Ok(TestReport { steps, outcome, detail, challenge })
}

fn trace_of(caller: &Caller, state: &State, client: Option<ClientId>) -> Trace {
    Trace::labelled(TestLabel::stored(state, client, &caller.context.actor))
}

/// The report for a user who is in none of the groups that may use `client`. An administrator may know
/// that without the password.
fn outsider(state: &State, client: &Client, user: UserId) -> Option<TestReport> {
    let groups = client.allowed_groups();
    let reason = Reason::NotInGroup;
    (!client.is_open_to(state.user(user)?)).then(|| TestReport {
        steps: vec![format!("groups: only members of {} can sign in", listed(groups.iter(), "or"))],
        outcome: TestOutcome::Reject,
        detail: format!("{reason}. {}", advice_at(None, reason)),
        challenge: None,
    })
}

/// Binds as an LDAP application would, without a connection to a node's port.
async fn try_bind(
    caller: &Caller,
    client: ClientId,
    revision: u64,
    login: TestLogin,
    trace: Trace,
) -> Result<TestReport> {
    if login.username.is_empty() || login.credential.is_empty() {
        let why = "an LDAP bind requires a username and a password";
        return Err(AdminError::invalid(why));
    }
    let password = Zeroizing::new(login.credential.into_bytes());
    let mut request = BindRequest::new(client, revision, login.username, password);
    request.test = Some(trace.clone());
    let user = caller.logins.binds().user_of_bind(client, revision, &request.name).await?;
    caller.note_test(NoteTest::SignIn { user, name: tested_name(&request.name) }).await?;
    let (outcome, detail) = match caller.logins.binds().bind(request).await? {
        BindOutcome::Accepted { bound, .. } if bound.is_lookup_account() => {
            (TestOutcome::Accept, format!("bound as service account {}", bound.dn))
        }
        BindOutcome::Accepted { bound, .. } => {
            (TestOutcome::Accept, format!("bound as {}", bound.dn))
        }
        BindOutcome::Refused { reason, .. } => {
            let advice = advice_at(Some(ClientType::Ldap), reason);
            (TestOutcome::Reject, format!("{reason}. {advice}").trim_end().to_owned())
        }
    };
    Ok(TestReport { steps: trace.steps(), outcome, detail, challenge: None })
}

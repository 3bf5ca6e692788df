//! Methods that people add themselves. Each is tried first: see [`watchword_core::user::enrolment`].
//!
//! Any node goes on with an enrolment, because the log has it. What its user must do next is in the
//! answer to each request.

use data_encoding::{BASE32_NOPAD, BASE64URL_NOPAD};
use watchword_admin_kit::history::wait_time;
use watchword_admin_kit::mail::invitation::invitation_url;
use watchword_admin_kit::user::method::parse_id;
use watchword_admin_kit::{AdminError, Caller, Handler, Result};
use watchword_api::{
    self as api, Country, DeviceKind, DeviceSpec, EnrolmentSpec, EnrolmentStep, EnrolmentView,
    LoginCause, PasskeyOptions, PhoneSpec, ProblemCode, ReasonCode, parse_phone,
};
use watchword_auth::{self as auth, ApiLogin, LoginInput, LoginStatus, PasskeySite, new_passkey};
use watchword_base::clock::{self, rfc3339};
use watchword_base::compiled_here;
use watchword_core::command::{BeginEnrolment, CancelEnrolment, NewDevice, NewMethod};
use watchword_core::id::{DeviceId, EnrolmentId, RequestId, UserId};
use watchword_core::login::attempt::{Asker, Verdict};
use watchword_core::state::State;
use watchword_core::user::device::{Contact, Kind};
use watchword_core::user::enrolment::Enrolment;
use watchword_core::user::self_service::Offer;
use watchword_core::{Command, Refusal};
use zeroize::Zeroizing;

use super::account::{SessionHolder, check_offer, session_holder};
use crate::SelfService;
use crate::login::confirmation::awaited;
use crate::login::page::cause;
use crate::login::{reply, view};
use crate::user::device::new_device;
use crate::user::otpauth_uri::otpauth_uri;

/// What a new method is shown with, once.
#[derive(Default)]
struct EnrolmentSecrets {
    code: Option<String>,
    url: Option<String>,
    key: Option<String>,
    uri: Option<String>,
}

#[compiled_here]
impl Handler<api::ShowPasskeyOptions> for SelfService {
    async fn handle(&self, caller: &Caller, _: api::ShowPasskeyOptions) -> Result<PasskeyOptions> {
        let state = caller.state().await?;
        let holder @ SessionHolder { user, .. } = check_offer(caller, &state, Offer::Passkey)?;
        let record = state.user(user).ok_or(Refusal::AccessUnknown)?;
        let passkeys = state.devices_of(record).filter_map(|(_, device)| device.passkey());
        let PasskeySite { domain, origins, .. } = passkey_site(caller, &state)?;
        Ok(PasskeyOptions {
            domain,
            origins,
            keeps_transports: true,
            wants_attestation: !state.attestation_roots().is_empty(),
            challenge: creation_challenge(caller, &holder)?,
            user: BASE64URL_NOPAD.encode(&user.0),
            username: state.own_name(user).to_string(),
            known: passkeys.map(|one| BASE64URL_NOPAD.encode(&one.credential)).collect(),
        })
    }
}

#[compiled_here]
impl Handler<api::BeginEnrolment> for SelfService {
    async fn handle(&self, caller: &Caller, op: api::BeginEnrolment) -> Result<EnrolmentView> {
        let spec = op.body;
        let state = caller.state().await?;
        let holder = check_offer(caller, &state, offer(&spec.kind)?)?;
        let (method, secrets) = new_method(caller, &state, &holder, &spec)?;
        let replaces = spec.replaces.iter().map(|id| parse_id(id)).collect::<Result<_, _>>()?;
        let SessionHolder { user, session, .. } = holder;
        let new = BeginEnrolment { user, session, method, replaces };
        let id = new.id();
        caller.propose(Command::BeginEnrolment(new)).await?;
        let EnrolmentSecrets { code, url, key, uri } = secrets;
        Ok(EnrolmentView { code, url, key, uri, ..enrolment_of(caller, id, 0, true).await? })
    }
}

/// The state of an enrolment of the caller. Waits for a change for some seconds.
#[compiled_here]
impl Handler<api::ShowEnrolment> for SelfService {
    async fn handle(&self, caller: &Caller, op: api::ShowEnrolment) -> Result<EnrolmentView> {
        let id = op.id.as_str();
        let id = id.parse().map_err(|_| Refusal::EnrolmentUnknown)?;
        enrolment_of(caller, id, op.query.wait, false).await
    }
}

/// Takes an answer to the trial of a method. Without an answer, the user wants to try it again.
#[compiled_here]
impl Handler<api::AnswerEnrolment> for SelfService {
    async fn handle(&self, caller: &Caller, op: api::AnswerEnrolment) -> Result<EnrolmentView> {
        let (id, answer) = (op.id.as_str(), op.body);
        let id = id.parse().map_err(|_| Refusal::EnrolmentUnknown)?;
        let (user, enrolment) = own_enrolment(caller, id).await?;
        if enrolment.added.is_some() {
            return Ok(seen(id, &enrolment, EnrolmentStep::Done));
        }
        let trial = trial(caller, id, user, &enrolment)?;
        let login = ApiLogin { id: RequestId(caller.draw()?), ..trial.clone() };
        let name = answer.login.clone().unwrap_or_else(|| latest_trial(caller, &trial, user));
        let is_known = caller.logins.api().login_status(trial.asker, &name, wait_time(0)).await?;
        let is_phone = enrolment.method.as_ref().is_some_and(|(_, it)| it.phone().is_some());
        let passcode = answer.answer.map(Zeroizing::new);
        let standing = match reply(passcode.clone(), answer.passkey) {
            None => {
                let is_open = matches!(is_known, Some(LoginStatus::Open(_)));
                if is_phone && is_open && answer.login.is_some() {
                    caller
                        .logins
                        .api()
                        .cancel(trial.asker, &latest_trial(caller, &trial, user), None)
                        .await?;
                }
                return enrolment_of(caller, id, 0, true).await;
            }
            Some(answer) if is_known.is_some() => {
                caller.logins.api().answer_api_login(&login, &name, answer).await?
            }
            // The SMS has expired, so nothing can be compared.
            Some(_) if is_phone => None,
            Some(_) => Some(
                caller
                    .logins
                    .api()
                    .begin_api_login(&login, LoginInput { passcode, ..LoginInput::default() })
                    .await?,
            ),
        };
        let cause = match standing {
            Some(LoginStatus::Refused { reason, .. }) => Some(cause(reason, None, false)),
            Some(LoginStatus::Accepted { .. } | LoginStatus::Open(_)) => None,
            None => Some(LoginCause::Expired),
        };
        if cause.is_some() && caller.cluster.look(|state| state.enrolments().get(id).is_none()) {
            return Err(AdminError::EnrolmentFailed);
        }
        let known = enrolment_of(caller, id, 0, false).await?;
        Ok(match known.next {
            EnrolmentStep::Done => known,
            _ => EnrolmentView {
                failed: cause.is_some() || known.failed,
                cause: cause.or(known.cause),
                ..known
            },
        })
    }
}

#[compiled_here]
impl Handler<api::CancelEnrolment> for SelfService {
    async fn handle(&self, caller: &Caller, op: api::CancelEnrolment) -> Result<()> {
        let enrolment = op.id.parse().map_err(|_| Refusal::EnrolmentUnknown)?;
        own_enrolment(caller, enrolment).await?;
        caller.propose(CancelEnrolment { enrolment }.into()).await
    }
}

/// Whoever has the session may make passkeys in it, so they may all repeat the same.
fn creation_challenge(caller: &Caller, holder: &SessionHolder) -> Result<String> {
    Ok(BASE64URL_NOPAD.encode(&caller.keys.digest("new passkey", &[&holder.session.0])?))
}

fn passkey_site(caller: &Caller, state: &State) -> Result<PasskeySite> {
    caller.logins.factors.passkey_site(state.settings()).ok_or_else(|| {
        let reason = "passkeys require a public URL (app.url) with a hostname";
        AdminError::Conflict(reason.to_owned())
    })
}

fn new_method(
    caller: &Caller,
    state: &State,
    holder: &SessionHolder,
    spec: &EnrolmentSpec,
) -> Result<(NewMethod, EnrolmentSecrets)> {
    let device = |kind: Kind| -> Result<_> {
        let (id, serial) = (DeviceId(caller.draw()?), "".into());
        let label = match (spec.label.trim(), &kind) {
            ("", Kind::Phone(phone)) => phone.hint().into(),
            ("", _) => spec.kind.as_str().into(),
            (label, _) => label.into(),
        };
        Ok((NewMethod::Device(NewDevice { id, serial, label, kind }), EnrolmentSecrets::default()))
    };
    match spec.kind.as_str() {
        "app" => {
            let (code, digest) = auth::new_activation(&caller.keys, &caller.draw()?)?;
            let url = invitation_url(state.settings(), &code, false);
            let url = match state.user(holder.user).and_then(|user| user.profile.language) {
                // The app learns its user's language from the nodes only after the activation.
                Some(language) => {
                    url.map(|url| url.replacen('#', &format!("?language={language}#"), 1))
                }
                None => url,
            };
            let secrets = EnrolmentSecrets { code: Some(code), url, ..EnrolmentSecrets::default() };
            Ok((NewMethod::App(digest), secrets))
        }
        "text" | "call" => {
            let contact = if spec.kind == "call" { Contact::Call } else { Contact::Text };
            let (number, extension) = (spec.number.clone(), spec.extension.clone());
            let phone = PhoneSpec { number, extension, contact, label: String::new() };
            let usual = || state.settings().country_of(state.user(holder.user)?).parse().ok();
            let country = spec.country.parse::<Country>().ok().or_else(usual);
            let phone = parse_phone(&phone, country);
            device(Kind::Phone(phone.map_err(|error| error.at(["number"]))?))
        }
        "authenticator" => {
            let label = match spec.label.trim() {
                "" => spec.kind.clone(),
                label => label.to_owned(),
            };
            let token = DeviceSpec { label, ..DeviceSpec::new(DeviceKind::Totp) };
            let (device, key) = new_device(caller, &token)?;
            let name = state.own_name(holder.user);
            let uri = otpauth_uri(&state.settings().oath_issuer(), &name, &token, &key);
            let (key, uri) = (Some(BASE32_NOPAD.encode(&key)), Some(uri));
            Ok((
                NewMethod::Device(device),
                EnrolmentSecrets { key, uri, ..EnrolmentSecrets::default() },
            ))
        }
        "token" => {
            count_trial(caller, holder.user)?;
            let serial = spec.number.trim();
            let token = state.device_by_serial(serial).filter(|(_, token)| token.user.is_none());
            let unknown = || {
                let reason =
                    "no unassigned hardware token has this serial number; contact your help desk";
                AdminError::field("number", reason).with_code(ProblemCode::TokenUnavailable)
            };
            Ok((NewMethod::Stock(token.ok_or_else(unknown)?.0), EnrolmentSecrets::default()))
        }
        _ => {
            let made = spec.passkey.as_ref();
            let missing = || AdminError::field("passkey", "the browser did not create a passkey");
            let made = made.ok_or_else(missing)?;
            let (challenge, site) =
                (creation_challenge(caller, holder)?, passkey_site(caller, state)?);
            let transports = made.transports.as_slice();
            let expected = (challenge.as_str(), &site);
            let passkey =
                new_passkey(&made.client_data, &made.attestation, transports, expected, state);
            let refused =
                |error| AdminError::field("passkey", format!("the passkey was rejected: {error}"));
            device(Kind::Passkey(Box::new(passkey.map_err(refused)?)))
        }
    }
}

async fn own_enrolment(caller: &Caller, id: EnrolmentId) -> Result<(UserId, Enrolment)> {
    let SessionHolder { user, .. } = caller.cluster.look(|state| session_holder(caller, state))?;
    let find = |state: &State| {
        let enrolment = state.enrolments().get(id).filter(|one| one.user == user)?;
        (enrolment.until > clock::now()).then(|| Enrolment::clone(enrolment))
    };
    let known = caller.cluster.look(find);
    let found = match known {
        Some(found) => Some(found),
        None => find(&caller.state().await?),
    };
    Ok((user, found.ok_or(Refusal::EnrolmentUnknown)?))
}

/// The login by which a method is tried. Each node knows it by the same id. After a failure there is
/// another.
fn trial(
    caller: &Caller,
    id: EnrolmentId,
    user: UserId,
    enrolment: &Enrolment,
) -> Result<ApiLogin> {
    let (username, text) = caller.cluster.look(|state| {
        let language = state.user(user).map(|user| state.settings().language_of(user));
        let language = language.unwrap_or_else(|| state.settings().user_language());
        (state.own_name(user), state.settings().app_trial_message(language))
    });
    let number = enrolment.failures.to_be_bytes();
    let request = RequestId(caller.keys.short_digest("trial", &[&id.0, &number])?);
    let (asker, remote) = (Asker::Trial(id), caller.context.from.clone());
    Ok(ApiLogin {
        asker,
        id: request,
        username,
        remote,
        server: None,
        browser: caller.context.browser,
        text: (&*text).into(),
    })
}

/// The name of the question that is open, or else of the next `trial`. A mistyped code is a failure,
/// but leaves its question open: the SMS stays good.
fn latest_trial(caller: &Caller, trial: &ApiLogin, user: UserId) -> String {
    let open = caller.cluster.look(|state| {
        let mut asking = state.open_challenges().asking(user);
        asking.find(|open| open.unanswered.asker == trial.asker).map(|it| it.unanswered.request)
    });
    open.unwrap_or(trial.id).to_string()
}

/// The state of an enrolment. After a failure, the user decides whether to try again (`again`): a text
/// costs something.
async fn enrolment_of(
    caller: &Caller,
    id: EnrolmentId,
    wait: u64,
    again: bool,
) -> Result<EnrolmentView> {
    let until = tokio::time::Instant::now() + wait_time(wait);
    let mut changes = caller.cluster.changes();
    let (user, enrolment) = loop {
        let (user, enrolment) = own_enrolment(caller, id).await?;
        let waits = enrolment.added.is_none() && enrolment.method.is_none();
        if !waits {
            break (user, enrolment);
        }
        let changed = caller.stop.run_until_cancelled(changes.changed());
        match tokio::time::timeout_at(until, changed).await {
            // On a busy cluster a change is always ready, so the timeout never fires.
            Ok(Some(Ok(()))) if tokio::time::Instant::now() < until => {}
            _ => return Ok(seen(id, &enrolment, EnrolmentStep::Connect)),
        }
    };
    let Some((_, device)) = enrolment.method.as_ref().filter(|_| enrolment.added.is_none()) else {
        return Ok(seen(id, &enrolment, EnrolmentStep::Done));
    };
    if let Kind::Oath { .. } = device.kind {
        return Ok(seen(id, &enrolment, EnrolmentStep::Type));
    }
    let trial = trial(caller, id, user, &enrolment)?;
    let left = until.saturating_duration_since(tokio::time::Instant::now());
    let name = latest_trial(caller, &trial, user);
    let standing = match awaited(caller, trial.asker, &name, left).await? {
        Some(standing) => standing,
        None if again || enrolment.failures == 0 => {
            if device.phone().is_some() {
                count_trial(caller, user)?;
            }
            end_trials(caller, user, trial.asker).await?;
            caller.logins.api().begin_api_login(&trial, LoginInput::default()).await?
        }
        None => return failed(caller, id, user, &enrolment),
    };
    match standing {
        LoginStatus::Open(_) => {
            let login = Some(view(&standing, false));
            Ok(EnrolmentView { login, ..seen(id, &enrolment, EnrolmentStep::Try) })
        }
        LoginStatus::Accepted { .. } => Ok(seen(id, &enrolment, EnrolmentStep::Done)),
        LoginStatus::Refused { .. } => {
            let (user, enrolment) = own_enrolment(caller, id).await?;
            Ok(EnrolmentView { failed: true, ..failed(caller, id, user, &enrolment)? })
        }
    }
}

/// Ends the questions of earlier trials. Only a few may wait for one user, and somebody who has
/// mistyped a number never answers them.
async fn end_trials(caller: &Caller, user: UserId, but: Asker) -> Result<()> {
    let open: Vec<_> = caller.cluster.look(|state| {
        let open = state.open_challenges().asking(user);
        open.map(|open| (open.unanswered.asker, open.unanswered.request)).collect()
    });
    for (asker, request) in open {
        if matches!(asker, Asker::Trial(_)) && asker != but {
            caller.logins.api().cancel(asker, &request.to_string(), None).await?;
        }
    }
    Ok(())
}

fn count_trial(caller: &Caller, user: UserId) -> Result<()> {
    caller.logins.limits.admits_trial(user).then_some(()).ok_or(AdminError::TooManyEnrolments)
}

/// An enrolment whose last trial has failed. Whoever could not be asked learns why.
fn failed(
    caller: &Caller,
    id: EnrolmentId,
    user: UserId,
    enrolment: &Enrolment,
) -> Result<EnrolmentView> {
    let mut refusal = None;
    // Mistyped codes have their numbers, too, but no request of this kind.
    for failures in 0..enrolment.failures {
        let trial = trial(caller, id, user, &Enrolment { failures, ..enrolment.clone() })?;
        let verdict = |state: &State| Some(state.attempts().of_request(trial.id)?.1.verdict);
        if let Some(Verdict::Refused(reason)) = caller.cluster.look(verdict) {
            refusal = Some(reason);
        }
    }
    let unreached = refusal.filter(|reason| reason.is_unreached());
    Ok(EnrolmentView {
        reason: unreached.map(|it| it.to_string()),
        reason_code: unreached.map(ReasonCode::from),
        cause: refusal.map(|reason| cause(reason, None, false)),
        ..seen(id, enrolment, EnrolmentStep::Try)
    })
}

fn seen(id: EnrolmentId, enrolment: &Enrolment, next: EnrolmentStep) -> EnrolmentView {
    EnrolmentView {
        id: id.to_string(),
        next,
        failed: enrolment.failures > 0 && next != EnrolmentStep::Done,
        replaces: enrolment.replaces.iter().map(ToString::to_string).collect(),
        expires: rfc3339(enrolment.until),
        ..EnrolmentView::default()
    }
}

fn offer(kind: &str) -> Result<Offer> {
    let known =
        [Offer::App, Offer::Passkey, Offer::Text, Offer::Call, Offer::Authenticator, Offer::Token];
    known.into_iter().find(|offer| offer.name() == kind).ok_or_else(|| {
        let known = known.map(Offer::name).join(", ");
        AdminError::field("kind", format!("unknown method type {kind:?}; valid types: {known}"))
    })
}

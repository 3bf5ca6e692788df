//! The API for apps and providers: JSON and forms over HTTPS. Everybody who can reach the port can
//! use it.
//!
//! An app proves itself only by signatures with its own key; see [`watchword_auth`]. All nodes
//! answer alike, so an app whose node is down asks another.

use std::sync::Arc;
use std::time::Duration;

use axum::extract::State;
use axum::http::StatusCode;
use axum::http::header::CONTENT_TYPE;
use axum::response::{IntoResponse, Response};
use axum::{Extension, Router};
use data_encoding::BASE64;
use schemars::JsonSchema;
use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};
use watchword_admin::Admin;
use watchword_api::{SDK_PATH, WAIT_SECONDS_MAX};
use watchword_auth::{
    AppAnswer, AppError, Decider, EnrolledApp, Prompts, ProviderCallback, StandardQuestion,
    Subscription,
};
use watchword_base::clock::rfc3339;
use watchword_base::log_throttle;
use watchword_base::output::plain;
use watchword_base::sender::Sender;
use watchword_core::Refusal;
use watchword_core::id::{ChallengeId, DeviceId};
use watchword_core::login::browser::{BrowserName, System};
use watchword_core::recording::Prompt;
use watchword_core::time::Timestamp;
use watchword_keys::certificate::ServerCertificate;
use zeroize::Zeroizing;

use super::error::ApiError;
use super::origin::is_own;
use super::request::{AnyInput, Json, Path, ProviderForm};
use super::route::{BodyLimits, Origins, Routes, get, post};
use super::{page, sdk};

/// Where the routes for apps are.
pub const APP_PATH: &str = "/MultiFactorAuthMobile/v1";
/// Largest request body, in bytes.
const BODY_BYTES_MAX: usize = 4_096;
/// How long a body may take to arrive.
pub(super) const BODY_TIMEOUT: Duration = Duration::from_secs(5);

/// A request that the command line's app sends, too.
pub trait AppRequest: Serialize {
    /// Its route, below [`APP_PATH`].
    const PATH: &str;
    /// What the node answers.
    type Answer: DeserializeOwned;
}

impl AppRequest for Activation {
    const PATH: &str = "/activate";
    type Answer = Activated;
}

impl AppRequest for LoginsRequest {
    const PATH: &str = "/logins";
    type Answer = Vec<WaitingLogin>;
}

impl AppRequest for AnswerRequest {
    const PATH: &str = "/answer";
    type Answer = ();
}

impl AppRequest for PushRequest {
    const PATH: &str = "/push";
    type Answer = ();
}

impl AppRequest for RemovalRequest {
    const PATH: &str = "/remove";
    type Answer = ();
}

/// Enrols an app.
#[derive(Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct Activation {
    /// The user's activation code. Spaces, hyphens and lower case make no difference.
    pub code: String,
    /// The app's ECDSA key on P-256: an uncompressed point in base64.
    pub public_key: String,
    /// The name of the phone.
    #[serde(default)]
    pub label: String,
}

/// An app that was enrolled.
#[derive(Serialize, Deserialize)]
pub struct Activated {
    /// The id of the device, with which the app identifies itself.
    pub device: String,
    /// The name of its user.
    pub username: String,
    /// The issuer from the settings, which users know from their apps.
    pub issuer: String,
    /// Whether its user is only trying it.
    #[serde(default)]
    pub on_trial: bool,
    /// Whether the nodes know where to send its pushes.
    #[serde(default)]
    pub has_push: bool,
    /// The two letters of the language that its user has chosen.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub language: Option<String>,
}

/// Asks for the logins that wait for the app's user, or for the name of that user.
#[derive(Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct LoginsRequest {
    /// Id of the device.
    pub device: String,
    /// The app's time, in milliseconds since 1970.
    pub time: u64,
    /// Of [`watchword_auth::question_text`], in base64: r and s, 32 bytes each.
    pub signature: String,
    /// How long to wait for a login, if there is none.
    #[serde(default)]
    pub wait_seconds: u64,
}

/// A login that waits for its user.
#[derive(Debug, Serialize, Deserialize)]
pub struct WaitingLogin {
    /// Id of its challenge.
    pub login: String,
    /// What the user is about to log in to, or the program that wants something confirmed.
    pub application: String,
    /// What the program says about it. The app signs it with the answer.
    #[serde(default)]
    pub text: String,
    /// Whether it is something else than a login, such as a payment.
    #[serde(default)]
    pub event: bool,
    /// The question, if it is one of the nodes' own, which an app can ask in its own language.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub standard: Option<StandardQuestion>,
    /// Where the login comes from, as far as it is known.
    pub remote: String,
    /// The user's browser, such as Firefox. Empty if it is not known.
    #[serde(default)]
    pub browser: String,
    /// The system that it runs on, such as Windows. Empty if it is not known.
    #[serde(default)]
    pub system: String,
    /// The time since which it waits.
    pub since: String,
    /// The time until which the user can answer, in milliseconds since 1970. The app signs it with
    /// the answer.
    pub expires: u64,
    /// Whether an approval needs the number that the login shows.
    pub needs_number: bool,
    /// Whether it needs the user's PIN.
    pub needs_pin: bool,
    /// Whether the login goes on only when its user presses Enter there.
    #[serde(default)]
    pub needs_enter: bool,
    /// Whether it was approved, and has not gone on yet.
    #[serde(default)]
    pub approved: bool,
    /// How many days a report of fraud blocks the user. Zero: it does not.
    #[serde(default)]
    pub block_days: u64,
}

/// The user's answer to a login.
#[derive(Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct AnswerRequest {
    /// Id of the device.
    pub device: String,
    /// Id of the login's challenge.
    pub login: String,
    /// `approve`, `decline` or `fraud`.
    #[schemars(with = "String")]
    pub answer: AppAnswer,
    /// The number that the login shows.
    #[serde(default)]
    pub number: Option<u8>,
    /// The user's PIN, with an approval.
    #[serde(default)]
    #[schemars(with = "Option<String>")]
    pub pin: Option<Zeroizing<String>>,
    /// Of [`watchword_auth::answer_text`], in base64: r and s, 32 bytes each.
    pub signature: String,
}

/// Sets how the app is woken when a login waits.
#[derive(Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct PushRequest {
    /// Id of the device.
    pub device: String,
    /// The app's time, in milliseconds since 1970.
    pub time: u64,
    /// The push subscription of its browser. Or `{"endpoint": "apns:TOKEN"}` or `{"endpoint":
    /// "fcm:TOKEN"}`, with the token of its phone.
    pub subscription: Subscription,
    /// Of [`watchword_auth::subscription_text`], in base64: r and s, 32 bytes each.
    pub signature: String,
}

/// Asks for a push that belongs to no login.
#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
struct TestPushRequest {
    /// Id of the device.
    device: String,
    /// The app's time, in milliseconds since 1970.
    time: u64,
    /// Of [`watchword_auth::test_push_text`], in base64: r and s, 32 bytes each.
    signature: String,
}

/// Removes the app from its user's methods.
#[derive(Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct RemovalRequest {
    /// Id of the device.
    pub device: String,
    /// The app's time, in milliseconds since 1970.
    pub time: u64,
    /// Whether the user was warned that it is the last method, and still wants it.
    #[serde(default)]
    pub even_if_last: bool,
    /// Of [`watchword_auth::removal_text`], in base64: r and s, 32 bytes each.
    pub signature: String,
}

/// Hands over the key of the passcodes that the app shows.
#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
struct PasscodeKeyRequest {
    /// Id of the device.
    device: String,
    /// The app's time, in milliseconds since 1970.
    time: u64,
    /// 20 bytes in base64. The passcodes have six digits, and change every 30 seconds (RFC 6238).
    #[schemars(with = "String")]
    key: Zeroizing<String>,
    /// Of [`watchword_auth::app_key_text`], in base64: r and s, 32 bytes each.
    signature: String,
}

/// The key with which a browser checks pushes.
#[derive(Serialize, Deserialize)]
struct PushKey {
    /// The cluster's public key on P-256, in base64url. `None`: no provider sends pushes.
    key: Option<String>,
}

/// All routes. The node shows `certificate` to phones.
pub fn router(prompts: Arc<Prompts>, certificate: Arc<ServerCertificate>) -> Router {
    let routes = Routes::new()
        .route(Activation::PATH, post(activate))
        .route("/account", post(account))
        .route(LoginsRequest::PATH, post(waiting_logins))
        .route(AnswerRequest::PATH, post(answer))
        .route(PushRequest::PATH, get(push_key).post(wake))
        .route("/push/test", post(test_push))
        .route(RemovalRequest::PATH, post(remove))
        .route("/passcodes", post(take_key))
        .route("/text", post(process_sms_callback))
        .route("/text/{login}/{proof}", get(note_lost_sms).post(note_lost_sms))
        .route("/voice/{login}/{device}/end", post(end_call))
        .route("/voice/{login}/{device}", post(begin_voice))
        .route("/voice/{login}/{device}/{turn}", post(next_twiml))
        .route("/said/{language}/{prompt}", get(recording));
    let origins = own_pages(prompts.decider.clone(), certificate);
    let routes = Router::new()
        .nest(APP_PATH, routes.into_router())
        .merge(page::router())
        .with_state(prompts)
        .layer(Extension(origins));
    BodyLimits { bytes_max: BODY_BYTES_MAX, timeout: Some(BODY_TIMEOUT) }.of(routes)
}

/// The API for programs, beside the routes of `router`.
pub fn with_sdk(
    router: Router,
    decider: &Decider,
    admin: Admin,
    certificate: Arc<ServerCertificate>,
) -> Router {
    let origins = own_pages(decider.clone(), certificate);
    let api = sdk::router(admin).layer(Extension(origins));
    router.nest_service(
        SDK_PATH,
        api.layer(axum::middleware::from_fn_with_state(
            decider.admission.clone(),
            sdk::overload::shed,
        )),
    )
}

/// Pages of another front, below `path`. Their forms have `bytes_max` at most.
pub fn with_pages(router: Router, path: &str, pages: Router, bytes_max: usize) -> Router {
    let bodies = BodyLimits { bytes_max, timeout: Some(BODY_TIMEOUT) };
    router.nest_service(path, bodies.limit(pages))
}

/// The pages of the nodes, which may change something.
fn own_pages(decider: Decider, certificate: Arc<ServerCertificate>) -> Origins {
    Origins::new(move |origin, host| {
        let urls = decider.look(|it| [Some(it.settings().app_url()), it.settings().previous_url()]);
        let mut urls = urls.into_iter().flatten();
        urls.any(|public| is_own(origin, &public, host, |name| certificate.is_for(name)))
    })
}

async fn activate(
    State(prompts): State<Arc<Prompts>>,
    Extension(address): Extension<Sender>,
    Json(new): Json<Activation>,
) -> Result<Json<Activated>, ApiError> {
    let key = bytes(&new.public_key)?;
    let app = prompts.activate_app(&new.code, &key, &new.label).await;
    if matches!(app, Err(AppError::TooManyCodes | AppError::Refused(Refusal::ActivationUnknown))) {
        log_throttle::once_a_second("activation", |suppressed| {
            tracing::warn!(%address, suppressed, "an activation code was wrong");
        });
    }
    Ok(Json(activated(&app?)))
}

async fn account(
    State(prompts): State<Arc<Prompts>>,
    Json(request): Json<LoginsRequest>,
) -> Result<Json<Activated>, ApiError> {
    let device = request.device.parse().map_err(|_| AppError::Unknown)?;
    let (time, signature) = (Timestamp(request.time), bytes(&request.signature)?);
    Ok(Json(activated(&prompts.app_account(device, time, &signature).await?)))
}

fn activated(app: &EnrolledApp) -> Activated {
    Activated {
        device: app.device.to_string(),
        username: app.username.to_string(),
        issuer: app.issuer.to_string(),
        on_trial: app.is_on_trial,
        has_push: app.has_push,
        language: app.language.clone(),
    }
}

async fn waiting_logins(
    State(prompts): State<Arc<Prompts>>,
    Json(request): Json<LoginsRequest>,
) -> Result<Json<Vec<WaitingLogin>>, ApiError> {
    let device = request.device.parse().map_err(|_| AppError::Unknown)?;
    let (time, signature) = (Timestamp(request.time), bytes(&request.signature)?);
    let timeout = Duration::from_secs(request.wait_seconds.min(WAIT_SECONDS_MAX));
    let questions = prompts.approval_requests(device, time, &signature, timeout).await?;
    let waiting = questions.into_iter().map(|question| WaitingLogin {
        login: question.challenge.to_string(),
        application: plain(&question.application).into_owned(),
        text: question.text.to_string(),
        event: question.is_event,
        standard: question.standard,
        remote: plain(&question.remote).into_owned(),
        browser: question.browser.name.map_or("", BrowserName::as_str).to_owned(),
        system: question.browser.system.map_or("", System::as_str).to_owned(),
        since: rfc3339(question.opened),
        expires: question.expires.0,
        needs_number: question.needs_number,
        needs_pin: question.needs_pin,
        needs_enter: question.needs_enter,
        approved: question.is_approved,
        block_days: question.block_days,
    });
    Ok(Json(waiting.collect()))
}

async fn answer(
    State(prompts): State<Arc<Prompts>>,
    Json(request): Json<AnswerRequest>,
) -> Result<StatusCode, ApiError> {
    let device = request.device.parse().map_err(|_| AppError::Unknown)?;
    let login = request.login.parse();
    let login = login.map_err(|_| AppError::Malformed("sign-in not found"))?;
    let signature = bytes(&request.signature)?;
    let AnswerRequest { answer, number, pin, .. } = request;
    let pin = pin.map(|pin| Zeroizing::new(pin.as_bytes().to_vec()));
    prompts.answer_login(device, login, answer, number, pin, &signature).await?;
    Ok(StatusCode::NO_CONTENT)
}

async fn push_key(State(prompts): State<Arc<Prompts>>) -> Result<Json<PushKey>, ApiError> {
    Ok(Json(PushKey { key: prompts.push_key().map_err(AppError::from)? }))
}

async fn wake(
    State(prompts): State<Arc<Prompts>>,
    Json(request): Json<PushRequest>,
) -> Result<StatusCode, ApiError> {
    let device = request.device.parse().map_err(|_| AppError::Unknown)?;
    let (time, signature) = (Timestamp(request.time), bytes(&request.signature)?);
    prompts.wake_app(device, time, &request.subscription, &signature).await?;
    Ok(StatusCode::NO_CONTENT)
}

async fn test_push(
    State(prompts): State<Arc<Prompts>>,
    Json(request): Json<TestPushRequest>,
) -> Result<StatusCode, ApiError> {
    let device = request.device.parse().map_err(|_| AppError::Unknown)?;
    prompts.test_push(device, Timestamp(request.time), &bytes(&request.signature)?).await?;
    Ok(StatusCode::NO_CONTENT)
}

async fn remove(
    State(prompts): State<Arc<Prompts>>,
    Json(request): Json<RemovalRequest>,
) -> Result<StatusCode, ApiError> {
    let device = request.device.parse().map_err(|_| AppError::Unknown)?;
    let (time, signature) = (Timestamp(request.time), bytes(&request.signature)?);
    prompts.remove_app(device, time, request.even_if_last, &signature).await?;
    Ok(StatusCode::NO_CONTENT)
}

async fn take_key(
    State(prompts): State<Arc<Prompts>>,
    Json(request): Json<PasscodeKeyRequest>,
) -> Result<StatusCode, ApiError> {
    let device = request.device.parse().map_err(|_| AppError::Unknown)?;
    let (time, signature) = (Timestamp(request.time), bytes(&request.signature)?);
    let key = Zeroizing::new(bytes(&request.key)?);
    prompts.take_app_key(device, time, &key, &signature).await?;
    Ok(StatusCode::NO_CONTENT)
}

/// Processes a provider's report about a text. The empty `Response` says that the provider must not
/// answer the user.
async fn process_sms_callback(
    State(prompts): State<Arc<Prompts>>,
    news: ProviderForm,
) -> Result<Response, ApiError> {
    prompts.process_sms_callback(&provider_report(&news)).await?;
    Ok(([(CONTENT_TYPE, "text/xml")], "<Response/>").into_response())
}

/// Processes the report that a text did not arrive. The status is 200, because Kannel accepts no
/// other.
async fn note_lost_sms(
    State(prompts): State<Arc<Prompts>>,
    Path((login, proof)): Path<(String, String)>,
    AnyInput: AnyInput,
) -> Result<StatusCode, ApiError> {
    let login = login.parse().map_err(|_| AppError::Unknown)?;
    prompts.note_lost_sms(login, &proof).await?;
    Ok(StatusCode::OK)
}

/// Tells a provider that makes calls itself what to say first.
async fn begin_voice(
    State(prompts): State<Arc<Prompts>>,
    Path((login, device)): Path<(String, String)>,
    news: ProviderForm,
) -> Result<Response, ApiError> {
    say(&prompts, (&login, &device), None, &news).await
}

/// Tells it what to say next.
async fn next_twiml(
    State(prompts): State<Arc<Prompts>>,
    Path((login, device, turn)): Path<(String, String, String)>,
    news: ProviderForm,
) -> Result<Response, ApiError> {
    say(&prompts, (&login, &device), Some(&turn), &news).await
}

async fn say(
    prompts: &Arc<Prompts>,
    (login, device): (&str, &str),
    turn: Option<&str>,
    news: &ProviderForm,
) -> Result<Response, ApiError> {
    let (login, device) = ids(login, device)?;
    let said = prompts.next_twiml(login, device, turn, &provider_report(news)).await?;
    Ok(([(CONTENT_TYPE, "text/xml")], said).into_response())
}

/// Sends an administrator's recording. It is no secret, because everybody who is called hears it.
async fn recording(
    State(prompts): State<Arc<Prompts>>,
    Path((language, prompt)): Path<(String, String)>,
    AnyInput: AnyInput,
) -> Response {
    let spoken = language.parse().ok().zip(Prompt::parse(&prompt));
    match spoken.and_then(|spoken| prompts.recording(spoken)) {
        Some(sound) => ([(CONTENT_TYPE, "audio/ulaw")], sound.as_ref().to_vec()).into_response(),
        None => {
            let reason = "recording not found";
            ApiError::refused(StatusCode::NOT_FOUND, reason).into_response()
        }
    }
}

/// Processes the report how such a call has ended.
async fn end_call(
    State(prompts): State<Arc<Prompts>>,
    Path((login, device)): Path<(String, String)>,
    news: ProviderForm,
) -> Result<StatusCode, ApiError> {
    let (login, device) = ids(&login, &device)?;
    prompts.end_call(login, device, &provider_report(&news)).await?;
    Ok(StatusCode::NO_CONTENT)
}

fn ids(login: &str, device: &str) -> Result<(ChallengeId, DeviceId), AppError> {
    let ids = login.parse().ok().zip(device.parse().ok());
    ids.ok_or(AppError::Malformed("sign-in not found"))
}

/// A signed form.
fn provider_report(form: &ProviderForm) -> ProviderCallback<'_> {
    let signature = form.headers.get("x-twilio-signature");
    let signature = signature.and_then(|value| value.to_str().ok()).unwrap_or_default();
    ProviderCallback { path: &form.path, fields: &form.fields, signature }
}

fn bytes(text: &str) -> Result<Vec<u8>, AppError> {
    BASE64
        .decode(text.as_bytes())
        .map_err(|_| AppError::Malformed("a key or signature is not valid base64"))
}

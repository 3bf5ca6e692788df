//! Operations of people about their own accounts. They need a session, and no permission.

use axum::http::StatusCode;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use watchword_admin::{
    AccountEdit, AccountView, AttemptView, EnrolmentAnswer, EnrolmentSpec, EnrolmentView,
    LoginView, OwnBypass, PasskeyOptions, QuestionsSpec, Reassurance, SessionView, Sheet,
};

use super::super::asked::{Asked, Stranger};
use super::super::error::ApiResult;
use super::super::request::{Json, Nothing, Path, Query};
use super::list::{Created, List};
use super::operations::Table;

/// What needs no session.
pub(super) fn open(table: Table) -> Table {
    table.about("Own account").get("/portal", None, "Show how the portal looks", portal).post(
        "/objections",
        None,
        "Say that a change was not one's own, by the link in the notice",
        object,
    )
}

pub(super) fn add(table: Table) -> Table {
    table
        .about("Own account")
        .get("/account", None, "Show one's own account", account)
        .patch("/account", None, "Change one's language, PIN, or how to be asked", edit_account)
        .post("/account/reassurance", None, "Show one's second factor again", reassure)
        .post("/account/enrolments", None, "Begin to add a method", enrol)
        .get("/account/enrolments/{id}", None, "See how it stands, and wait", enrolment)
        .post("/account/enrolments/{id}/answers", None, "Try the method", answer_enrolment)
        .delete("/account/enrolments/{id}", None, "Give it up", cancel_enrolment)
        .get("/account/passkey", None, "Read what a browser needs to make a passkey", passkey)
        .delete("/account/methods/{id}", None, "Remove one's own method", remove_own_method)
        .post("/account/codes", None, "Make recovery codes", own_codes)
        .post("/account/questions", None, "Set security questions", own_questions)
        .post("/account/bypass", None, "Be let in once without second factor", own_bypass)
        .delete("/account/bypass", None, "Take that back", end_own_bypass)
        .get("/account/logins", None, "List one's latest logins", own_logins)
        .delete("/account/logins/{number}", None, "Say that it was somebody else", disown_login)
        .get("/account/sessions", None, "List one's sessions", own_sessions)
        .delete("/account/sessions/{id}", None, "End one of them", end_own_session)
}

async fn portal(Stranger(admin): Stranger) -> ApiResult<Json<watchword_admin::PortalView>> {
    Ok(Json(admin.portal().await?))
}

/// An objection to a change.
#[derive(Deserialize, Serialize, JsonSchema)]
#[serde(deny_unknown_fields)]
struct Objection {
    /// The end of the link.
    link: String,
}

async fn object(
    Stranger(admin): Stranger,
    Json(Objection { link }): Json<Objection>,
) -> ApiResult<StatusCode> {
    admin.object(&link).await?;
    Ok(StatusCode::NO_CONTENT)
}

async fn account(Asked(admin): Asked) -> ApiResult<Json<AccountView>> {
    Ok(Json(admin.account().await?))
}

async fn edit_account(
    Asked(admin): Asked,
    Json(edit): Json<AccountEdit>,
) -> ApiResult<Json<AccountView>> {
    Ok(Json(admin.edit_account(edit).await?))
}

async fn reassure(
    Asked(admin): Asked,
    Json(shown): Json<Reassurance>,
) -> ApiResult<Json<LoginView>> {
    Ok(Json(admin.reassure(shown).await?))
}

async fn enrol(
    Asked(admin): Asked,
    Json(spec): Json<EnrolmentSpec>,
) -> ApiResult<Created<EnrolmentView>> {
    Ok(Created(admin.enrol(spec).await?))
}

/// How long to wait.
#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
struct Wait {
    /// Seconds to wait for a change, up to 50.
    #[serde(default)]
    wait: u64,
}

async fn enrolment(
    Asked(admin): Asked,
    Path(id): Path<String>,
    Query(Wait { wait }): Query<Wait>,
) -> ApiResult<Json<EnrolmentView>> {
    Ok(Json(admin.enrolment(&id, wait).await?))
}

async fn answer_enrolment(
    Asked(admin): Asked,
    Path(id): Path<String>,
    Json(answer): Json<EnrolmentAnswer>,
) -> ApiResult<Json<EnrolmentView>> {
    Ok(Json(admin.answer_enrolment(&id, answer).await?))
}

async fn cancel_enrolment(Asked(admin): Asked, Path(id): Path<String>) -> ApiResult<StatusCode> {
    admin.cancel_enrolment(&id).await?;
    Ok(StatusCode::NO_CONTENT)
}

async fn passkey(Asked(admin): Asked) -> ApiResult<Json<PasskeyOptions>> {
    Ok(Json(admin.passkey_options().await?))
}

/// Why a method is removed.
#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
struct Removal {
    /// It is lost. Then it is removed even if it is the last.
    #[serde(default)]
    lost: bool,
}

async fn remove_own_method(
    Asked(admin): Asked,
    Path(id): Path<String>,
    Query(Removal { lost }): Query<Removal>,
) -> ApiResult<StatusCode> {
    admin.remove_own(&id, lost).await?;
    Ok(StatusCode::NO_CONTENT)
}

async fn own_codes(Asked(admin): Asked, Nothing: Nothing) -> ApiResult<Created<Sheet>> {
    Ok(Created(admin.own_codes().await?))
}

async fn own_questions(
    Asked(admin): Asked,
    Json(spec): Json<QuestionsSpec>,
) -> ApiResult<StatusCode> {
    admin.own_questions(spec).await?;
    Ok(StatusCode::NO_CONTENT)
}

async fn own_bypass(
    Asked(admin): Asked,
    Json(spec): Json<OwnBypass>,
) -> ApiResult<Json<AccountView>> {
    Ok(Json(admin.own_bypass(spec).await?))
}

async fn end_own_bypass(Asked(admin): Asked) -> ApiResult<Json<AccountView>> {
    Ok(Json(admin.end_own_bypass().await?))
}

async fn own_logins(Asked(admin): Asked) -> ApiResult<List<AttemptView>> {
    Ok(List::whole(admin.own_logins(50).await?))
}

async fn disown_login(Asked(admin): Asked, Path(number): Path<u64>) -> ApiResult<StatusCode> {
    admin.disown_login(number).await?;
    Ok(StatusCode::NO_CONTENT)
}

async fn own_sessions(Asked(admin): Asked) -> ApiResult<List<SessionView>> {
    Ok(List::whole(admin.own_sessions().await?))
}

async fn end_own_session(Asked(admin): Asked, Path(id): Path<String>) -> ApiResult<StatusCode> {
    admin.end_own_session(&id).await?;
    Ok(StatusCode::NO_CONTENT)
}

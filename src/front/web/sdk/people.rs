//! Operations about users, their methods, and their logins.

use axum::http::StatusCode;
use schemars::JsonSchema;
use serde::Deserialize;
use watchword_admin::{
    Assignment, BlockSpec, BypassSpec, CallerView, CodesSpec, Comparison, ConfirmationSpec,
    ConfirmationView, DeviceSpec, DeviceView, Enrolled, ExportPage, ExportSpec, ImportRow,
    Invitation, InvitationSpec, LoginAnswer, LoginSpec, LoginView, NamesEdit, PersonalData,
    PhoneSpec, PinSpec, PinView, ProviderReport, QuestionsSpec, ResyncSpec, RowOutcome,
    SessionView, Sheet, SignIn, SignedIn, TestLogin, TestReport, TokenRow, UserEdit, UserFilter,
    UserSpec, UserView, Versioned,
};
use watchword_core::access::permission::Permission::{
    EditUsers, HelpUsers, LogUsersIn, ReadKeys, SeeAdministrators, SeeUsers,
};
use watchword_core::limits::TEXT_BYTES_MAX;

use super::super::asked::{Asked, Stranger};
use super::super::error::ApiResult;
use super::super::request::{Json, Path, Query};
use super::list::{Created, List, Page, Tagged};
use super::merge::{Patch, Put};
use super::operations::Table;

/// What needs no key.
pub(super) fn open() -> Table {
    Table::open().about("Sessions").post(
        "/sessions",
        None,
        "Sign in with a password and a second factor",
        sign_in,
    )
}

pub(super) fn add(table: Table) -> Table {
    table
        .about("Authentications")
        .post("/authentications", LogUsersIn, "Authenticate a user", authenticate)
        .get(
            "/authentications/{id}",
            LogUsersIn,
            "See how it stands, and wait for the user",
            authentication,
        )
        .post(
            "/authentications/{id}/answers",
            LogUsersIn,
            "Send what the user has typed",
            answer_authentication,
        )
        .delete(
            "/authentications/{id}",
            LogUsersIn,
            "End it, because nobody needs it any more",
            cancel_authentication,
        )
        .post(
            "/confirmations",
            LogUsersIn,
            "Have a user confirm an event, such as a payment",
            confirm,
        )
        .get(
            "/confirmations/{id}",
            LogUsersIn,
            "See how it stands, and wait for the user",
            confirmation,
        )
        .delete(
            "/confirmations/{id}",
            LogUsersIn,
            "End it, because nobody needs it any more",
            cancel_confirmation,
        )
        .about("Users")
        .get("/users", SeeUsers, "List users, or search them", list_users)
        .post("/users", EditUsers, "Add a user", add_user)
        .get("/users/{user}", SeeUsers, "Show a user", show_user)
        .patch("/users/{user}", EditUsers, "Change a user", edit_user)
        .put("/users/{user}", EditUsers, "Replace what is known of a user", replace_user)
        .delete("/users/{user}", EditUsers, "Delete a user and all methods", delete_user)
        .get("/users/{user}/data", EditUsers, "Read all that is known of a person", personal_data)
        .patch("/users/{user}/names", EditUsers, "Add and remove further names", edit_names)
        .post("/users/{user}/block", HelpUsers, "Refuse every login of a user", block_user)
        .delete("/users/{user}/block", HelpUsers, "Lift a block and any lock", unblock_user)
        .post(
            "/users/{user}/bypass",
            HelpUsers,
            "Let a user in once without second factor",
            bypass_user,
        )
        .delete("/users/{user}/bypass", HelpUsers, "Take that back", withdraw_bypass)
        .post("/users/{user}/pin", EditUsers, "Set a PIN", set_pin)
        .delete("/users/{user}/pin", EditUsers, "Remove the PIN", remove_pin)
        .delete("/users/{user}/sessions", HelpUsers, "Sign a user out everywhere", end_sessions)
        .post(
            "/users/{user}/verifications",
            HelpUsers,
            "Ask in the app whether the user is the one who calls",
            verify_caller,
        )
        .get(
            "/users/{user}/verifications/{id}",
            HelpUsers,
            "See how that stands, and wait for the user",
            verification,
        )
        .post("/import", EditUsers, "Add up to 1,000 users, each with a result", import_users)
        .post("/import/differences", EditUsers, "Compare users with a table", compare_users)
        .about("Methods")
        .get("/users/{user}/methods", SeeUsers, "List a user's methods", list_methods)
        .post(
            "/users/{user}/methods",
            EditUsers,
            "Enrol a token or an authenticator app",
            add_token,
        )
        .post("/users/{user}/phones", EditUsers, "Enrol a telephone", add_phone)
        .post("/users/{user}/codes", EditUsers, "Make recovery codes", add_codes)
        .post("/users/{user}/questions", EditUsers, "Set security questions", add_questions)
        .post("/users/{user}/enrolments", HelpUsers, "Invite a user to enrol an app", invite)
        .delete(
            "/users/{user}/enrolments",
            HelpUsers,
            "Withdraw the invitation",
            withdraw_invitation,
        )
        .delete("/methods/{id}", HelpUsers, "Remove a method", remove_method)
        .post(
            "/methods/{id}/user",
            HelpUsers,
            "Give a token to a user, or take it back",
            assign_token,
        )
        .post("/methods/{id}/resync", HelpUsers, "Resynchronise a token", resync_token)
        .post("/methods/{id}/test", HelpUsers, "Text or call a user's telephone", test_phone)
        .get("/stock", SeeUsers, "List tokens that nobody has", list_stock)
        .post("/stock", EditUsers, "Import up to 1,000 tokens, each with a result", import_tokens)
        .post("/export", ReadKeys, "Read the keys of tokens", export_tokens)
        .about("Sessions")
        .get("/sessions", SeeAdministrators, "List who has signed in", list_sessions)
        .get("/sessions/current", None, "Show who calls, and what that one may do", show_caller)
        .delete("/sessions/current", None, "Sign out", sign_out)
        .delete("/sessions/{id}", HelpUsers, "Sign somebody out", end_session)
        .about("Authentications")
        .post("/test", HelpUsers, "Try a login, step by step", test_login)
}

async fn sign_in(
    Stranger(admin): Stranger,
    Json(sign_in): Json<SignIn>,
) -> ApiResult<Json<SignedIn>> {
    Ok(Json(admin.sign_in(sign_in).await?))
}

async fn authenticate(
    Asked(admin): Asked,
    Json(login): Json<LoginSpec>,
) -> ApiResult<Created<LoginView>> {
    Ok(Created(admin.log_in(login).await?))
}

/// How long to wait.
#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
struct Wait {
    /// Seconds to wait for the user, up to 50. The answer comes as soon as the login is decided.
    #[serde(default)]
    wait: u64,
}

async fn authentication(
    Asked(admin): Asked,
    Path(id): Path<String>,
    Query(Wait { wait }): Query<Wait>,
) -> ApiResult<Json<LoginView>> {
    Ok(Json(admin.login(&id, wait).await?))
}

async fn answer_authentication(
    Asked(admin): Asked,
    Path(id): Path<String>,
    Json(answer): Json<LoginAnswer>,
) -> ApiResult<Json<LoginView>> {
    Ok(Json(admin.answer_login(&id, answer).await?))
}

async fn cancel_authentication(
    Asked(admin): Asked,
    Path(id): Path<String>,
) -> ApiResult<Json<LoginView>> {
    Ok(Json(admin.cancel_login(&id).await?))
}

async fn confirm(
    Asked(admin): Asked,
    Json(event): Json<ConfirmationSpec>,
) -> ApiResult<Created<ConfirmationView>> {
    Ok(Created(admin.confirm(event).await?))
}

async fn confirmation(
    Asked(admin): Asked,
    Path(id): Path<String>,
    Query(Wait { wait }): Query<Wait>,
) -> ApiResult<Json<ConfirmationView>> {
    Ok(Json(admin.confirmation(&id, wait).await?))
}

async fn cancel_confirmation(
    Asked(admin): Asked,
    Path(id): Path<String>,
) -> ApiResult<Json<ConfirmationView>> {
    Ok(Json(admin.cancel_confirmation(&id).await?))
}

/// The path says everything, so send `{}`.
#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
struct NoFields {}

async fn verify_caller(
    Asked(admin): Asked,
    Path(name): Path<String>,
    Json(NoFields {}): Json<NoFields>,
) -> ApiResult<Created<ConfirmationView>> {
    Ok(Created(admin.verify_caller(&name).await?))
}

async fn verification(
    Asked(admin): Asked,
    Path((name, id)): Path<(String, String)>,
    Query(Wait { wait }): Query<Wait>,
) -> ApiResult<Json<ConfirmationView>> {
    Ok(Json(admin.verification(&name, &id, wait).await?))
}

async fn test_phone(
    Asked(admin): Asked,
    Path(id): Path<String>,
    Json(NoFields {}): Json<NoFields>,
) -> ApiResult<Json<ProviderReport>> {
    Ok(Json(admin.test_phone(&id).await?))
}

async fn list_users(
    Asked(admin): Asked,
    Query(filter): Query<UserFilter>,
) -> ApiResult<List<UserView>> {
    let found = admin.find_users(filter).await?;
    Ok(List::page(found.users, found.next))
}

async fn add_user(Asked(admin): Asked, Json(spec): Json<UserSpec>) -> ApiResult<Created<UserView>> {
    Ok(Created(admin.add_user(spec).await?))
}

async fn show_user(Asked(admin): Asked, Path(name): Path<String>) -> ApiResult<Tagged<UserView>> {
    let version = admin.version(Versioned::User(&name)).await?;
    Ok(Tagged(version, admin.user(&name).await?))
}

async fn edit_user(
    Asked(admin): Asked,
    Path(name): Path<String>,
    Patch(edit): Patch<UserEdit>,
) -> ApiResult<Tagged<UserView>> {
    // The tag is read before the record, so that nobody overwrites a change that it does not show.
    let name = admin.edit_user(&name, edit).await?.username;
    show_user(Asked(admin), Path(name)).await
}

async fn replace_user(
    asked: Asked,
    name: Path<String>,
    Put(edit): Put<UserEdit>,
) -> ApiResult<Tagged<UserView>> {
    edit_user(asked, name, Patch(edit)).await
}

/// What else goes with a user.
#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub(crate) struct Deletion {
    /// Also erase the person from the records of logins and changes. This works for a user who was
    /// deleted earlier, too.
    #[serde(default)]
    erase: bool,
}

pub(crate) async fn delete_user(
    Asked(admin): Asked,
    Path(name): Path<String>,
    Query(Deletion { erase }): Query<Deletion>,
) -> ApiResult<StatusCode> {
    match erase {
        true => admin.erase_person(&name).await?,
        false => admin.delete_user(&name).await?,
    }
    Ok(StatusCode::NO_CONTENT)
}

pub(crate) async fn personal_data(
    Asked(admin): Asked,
    Path(name): Path<String>,
) -> ApiResult<Json<PersonalData>> {
    Ok(Json(admin.personal_data(&name).await?))
}

pub(crate) async fn edit_names(
    Asked(admin): Asked,
    Path(name): Path<String>,
    Json(edit): Json<NamesEdit>,
) -> ApiResult<Json<UserView>> {
    Ok(Json(admin.edit_names(&name, edit).await?))
}

pub(crate) async fn block_user(
    Asked(admin): Asked,
    Path(name): Path<String>,
    Json(spec): Json<BlockSpec>,
) -> ApiResult<Json<UserView>> {
    Ok(Json(admin.block_user(&name, spec).await?))
}

/// Why a block is lifted.
#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub(crate) struct Why {
    /// The reason, for the record.
    #[serde(default)]
    #[schemars(length(max = TEXT_BYTES_MAX))]
    reason: String,
}

pub(crate) async fn unblock_user(
    Asked(admin): Asked,
    Path(name): Path<String>,
    Query(why): Query<Why>,
) -> ApiResult<Json<UserView>> {
    Ok(Json(admin.unblock_user(&name, &why.reason).await?))
}

pub(crate) async fn bypass_user(
    Asked(admin): Asked,
    Path(name): Path<String>,
    Json(spec): Json<BypassSpec>,
) -> ApiResult<Json<UserView>> {
    Ok(Json(admin.bypass_user(&name, spec).await?))
}

pub(crate) async fn withdraw_invitation(
    Asked(admin): Asked,
    Path(name): Path<String>,
) -> ApiResult<Json<UserView>> {
    Ok(Json(admin.withdraw_invitation(&name).await?))
}

pub(crate) async fn withdraw_bypass(
    Asked(admin): Asked,
    Path(name): Path<String>,
) -> ApiResult<Json<UserView>> {
    Ok(Json(admin.withdraw_bypass(&name).await?))
}

pub(crate) async fn set_pin(
    Asked(admin): Asked,
    Path(name): Path<String>,
    Json(spec): Json<PinSpec>,
) -> ApiResult<Json<PinView>> {
    Ok(Json(admin.set_pin(&name, spec).await?))
}

pub(crate) async fn remove_pin(
    Asked(admin): Asked,
    Path(name): Path<String>,
) -> ApiResult<Json<UserView>> {
    Ok(Json(admin.remove_pin(&name).await?))
}

async fn end_sessions(Asked(admin): Asked, Path(name): Path<String>) -> ApiResult<StatusCode> {
    admin.end_sessions(&name).await?;
    Ok(StatusCode::NO_CONTENT)
}

/// Whether a change is only checked.
#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub(super) struct Trial {
    /// Only find out what the result would be.
    #[serde(default)]
    pub(super) dry_run: bool,
}

async fn import_users(
    Asked(admin): Asked,
    Query(trial): Query<Trial>,
    Json(rows): Json<Vec<ImportRow>>,
) -> ApiResult<List<RowOutcome>> {
    Ok(List::whole(admin.import_users(rows, trial.dry_run).await?))
}

async fn compare_users(
    Asked(admin): Asked,
    Json(comparison): Json<Comparison>,
) -> ApiResult<List<Vec<String>>> {
    Ok(List::whole(admin.compare_users(comparison).await?))
}

async fn list_methods(
    Asked(admin): Asked,
    Path(name): Path<String>,
) -> ApiResult<List<DeviceView>> {
    Ok(List::whole(admin.user(&name).await?.devices))
}

async fn add_token(
    Asked(admin): Asked,
    Path(name): Path<String>,
    Json(spec): Json<DeviceSpec>,
) -> ApiResult<Created<Enrolled>> {
    Ok(Created(admin.add_device(&name, spec).await?))
}

async fn add_phone(
    Asked(admin): Asked,
    Path(name): Path<String>,
    Json(spec): Json<PhoneSpec>,
) -> ApiResult<Created<DeviceView>> {
    Ok(Created(admin.add_phone(&name, spec).await?))
}

async fn add_codes(
    Asked(admin): Asked,
    Path(name): Path<String>,
    Json(spec): Json<CodesSpec>,
) -> ApiResult<Created<Sheet>> {
    Ok(Created(admin.add_codes(&name, spec).await?))
}

async fn add_questions(
    Asked(admin): Asked,
    Path(name): Path<String>,
    Json(spec): Json<QuestionsSpec>,
) -> ApiResult<Created<DeviceView>> {
    Ok(Created(admin.add_questions(&name, spec).await?))
}

async fn invite(
    Asked(admin): Asked,
    Path(name): Path<String>,
    Json(spec): Json<InvitationSpec>,
) -> ApiResult<Created<Invitation>> {
    Ok(Created(admin.invite_app(&name, spec).await?))
}

pub(crate) async fn remove_method(
    Asked(admin): Asked,
    Path(id): Path<String>,
) -> ApiResult<StatusCode> {
    admin.revoke_device(&id).await?;
    Ok(StatusCode::NO_CONTENT)
}

pub(crate) async fn assign_token(
    Asked(admin): Asked,
    Path(id): Path<String>,
    Json(to): Json<Assignment>,
) -> ApiResult<Json<DeviceView>> {
    Ok(Json(admin.assign_device(&id, to).await?))
}

pub(crate) async fn resync_token(
    Asked(admin): Asked,
    Path(id): Path<String>,
    Json(spec): Json<ResyncSpec>,
) -> ApiResult<Json<DeviceView>> {
    Ok(Json(admin.resync_device(&id, spec).await?))
}

async fn list_stock(Asked(admin): Asked, Query(page): Query<Page>) -> ApiResult<List<DeviceView>> {
    let (tokens, next) =
        admin.stock_after(page.after.as_deref(), page.limit.unwrap_or(100)).await?;
    Ok(List::page(tokens, next))
}

async fn import_tokens(
    Asked(admin): Asked,
    Query(trial): Query<Trial>,
    Json(rows): Json<Vec<TokenRow>>,
) -> ApiResult<List<RowOutcome>> {
    Ok(List::whole(admin.import_tokens(rows, trial.dry_run).await?))
}

pub(crate) async fn export_tokens(
    Asked(admin): Asked,
    Json(spec): Json<ExportSpec>,
) -> ApiResult<Json<ExportPage>> {
    Ok(Json(admin.export_tokens(spec).await?))
}

async fn list_sessions(Asked(admin): Asked) -> ApiResult<List<SessionView>> {
    Ok(List::whole(admin.sessions().await?))
}

async fn show_caller(Asked(admin): Asked) -> ApiResult<Json<CallerView>> {
    Ok(Json(admin.caller().await?))
}

async fn sign_out(Asked(admin): Asked) -> ApiResult<StatusCode> {
    admin.sign_out().await?;
    Ok(StatusCode::NO_CONTENT)
}

async fn end_session(Asked(admin): Asked, Path(id): Path<String>) -> ApiResult<StatusCode> {
    admin.end_access(&id).await?;
    Ok(StatusCode::NO_CONTENT)
}

pub(crate) async fn test_login(
    Asked(admin): Asked,
    Json(login): Json<TestLogin>,
) -> ApiResult<Json<TestReport>> {
    Ok(Json(admin.test_login(login).await?))
}

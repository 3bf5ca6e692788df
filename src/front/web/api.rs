//! The administration API: JSON over the node's Unix socket.
//!
//! Every process that can open the socket acts as an administrator. The socket is in the data
//! directory, with mode 0600. Where the API for programs answers alike, its handlers serve both.

use axum::Router;
use axum::middleware;
use serde::Deserialize;

use super::asked::Asked;
use super::error::ApiError;
use super::journal;
use super::request::{Json, Path, Query};
use super::route::{Bodies, Routes, delete, get, patch, post};
use super::sdk::{self, SDK_PATH, people, records, system};
use watchword_admin::{
    Admin, AdministratorView, AttemptQuery, AttemptsPage, AttributeView, AuditPage, AuditQuery,
    BackupSpec, ClientEdit, ClientSpec, ClientView, ClocksView, CodesSpec, DeviceSpec, DeviceView,
    DictionaryView, DirectoryEdit, DirectoryReport, DirectorySpec, DirectoryTest, DirectoryView,
    Enrolled, EventQuery, EventView, ImportRow, Invitation, InvitationSpec, LeaderView, MemberView,
    NewToken, Person, PhoneSpec, ProviderView, QuestionsSpec, RecordingView, RoleView, RowOutcome,
    SettingsChangeView, Sheet, StatusView, StockPage, TokenRow, TokenSpec, TokenView, UserEdit,
    UserSpec, UserView, UsersPage,
};

/// Largest request body, in bytes: a batch of imported rows.
const BODY_BYTES_MAX: usize = 8 * 1024 * 1024;

type JsonResult<T> = Result<Json<T>, ApiError>;

/// All routes.
pub fn router(admin: Admin) -> Router {
    let routes = Routes::new()
        .route("/v1/status", get(status))
        .route("/v1/members", get(members))
        .route("/v1/members/{id}", delete(system::remove_member).patch(system::edit_member))
        .route("/v1/tokens", get(tokens).post(create_token))
        .route("/v1/tokens/{id}", delete(system::remove_member_token))
        .route("/v1/clock", get(clocks).post(system::accept_time))
        .route("/v1/members/{id}/status", get(system::show_node))
        .route("/v1/members/{id}/drain", post(system::drain_one))
        .route("/v1/transfer", post(transfer))
        .route("/v1/drain", post(system::drain_node))
        .route("/v1/backup", post(backup))
        .route("/v1/upgrade", get(system::show_upgrade).post(system::finish_upgrade))
        .route("/v1/rekey", post(system::replace_data_key))
        .route("/v1/users", get(users).post(add_user))
        .route("/v1/users/{name}", get(user).patch(edit_user).delete(people::delete_user))
        .route("/v1/users/{name}/data", get(people::personal_data))
        .route("/v1/users/{name}/names", patch(people::edit_names))
        .route("/v1/users/{name}/block", post(people::block_user).delete(people::unblock_user))
        .route("/v1/users/{name}/bypass", post(people::bypass_user).delete(people::withdraw_bypass))
        .route("/v1/users/{name}/devices", post(add_device))
        .route("/v1/users/{name}/phones", post(add_phone))
        .route("/v1/users/{name}/codes", post(add_codes))
        .route("/v1/users/{name}/questions", post(add_questions))
        .route("/v1/users/{name}/invitation", post(invite_app).delete(people::withdraw_invitation))
        .route("/v1/users/{name}/pin", post(people::set_pin).delete(people::remove_pin))
        .route("/v1/import", post(import_users))
        .route("/v1/import/differences", post(compare_users))
        .route("/v1/stock", get(stock).post(import_tokens))
        .route("/v1/export", post(people::export_tokens))
        .route("/v1/devices/{id}", delete(people::remove_method))
        .route("/v1/devices/{id}/user", post(people::assign_token))
        .route("/v1/devices/{id}/resync", post(people::resync_token))
        .route("/v1/clients", get(clients).post(add_client))
        .route(
            "/v1/clients/{name}",
            get(client).patch(edit_client).delete(system::remove_application),
        )
        .route("/v1/directories", get(directories).post(add_directory))
        .route(
            "/v1/directories/{name}",
            get(directory).patch(edit_directory).delete(system::remove_directory),
        )
        .route("/v1/directories/{name}/test", post(test_directory))
        .route("/v1/directories/{name}/advice", get(directory_advice))
        .route("/v1/directories/{name}/people", get(people))
        .route("/v1/dictionaries", get(dictionaries).post(system::put_dictionary))
        .route(
            "/v1/dictionaries/{name}",
            get(system::show_dictionary).delete(system::remove_dictionary),
        )
        .route("/v1/attributes/{text}", get(find_attributes))
        .route("/v1/providers", get(providers).post(system::put_provider))
        .route("/v1/providers/{name}", delete(system::remove_provider))
        .route("/v1/providers/{name}/test", post(system::test_provider))
        .route("/v1/recordings", get(recordings).post(system::put_recording))
        .route("/v1/recordings/{language}/{prompt}", delete(system::remove_recording))
        .route("/v1/settings", get(system::list_settings).patch(system::edit_settings))
        .route("/v1/settings/history", get(settings_history))
        .route("/v1/settings/rollback/{revision}", post(system::roll_back_settings))
        .route("/v1/audit", get(audit))
        .route("/v1/audit/verify", get(records::verify_events))
        .route("/v1/roles", get(roles).post(records::put_role))
        .route("/v1/roles/{name}", delete(records::remove_role))
        .route("/v1/administrators", get(administrators))
        .route(
            "/v1/administrators/{name}",
            post(records::add_administrator).delete(records::remove_administrator),
        )
        .route("/v1/attempts", get(attempts))
        .route("/v1/events", get(events))
        .route("/v1/test", post(people::test_login));
    let bodies = Bodies { bytes_max: BODY_BYTES_MAX, timeout: None };
    let router = routes.into_router().route_layer(middleware::from_fn(journal::tell));
    let sdk = sdk::router(admin.clone());
    bodies.of(router.with_state(admin)).nest_service(SDK_PATH, sdk)
}

async fn status(Asked(admin): Asked) -> JsonResult<StatusView> {
    admin.may_see_nodes()?;
    Ok(Json(admin.status()))
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct Page {
    after: Option<String>,
    limit: Option<usize>,
}

/// Whether the node answers from its own state, without asking other nodes.
#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct Knowledge {
    #[serde(default)]
    known: bool,
}

async fn members(
    Asked(admin): Asked,
    Query(Knowledge { known }): Query<Knowledge>,
) -> JsonResult<Vec<MemberView>> {
    Ok(Json(if known { admin.known_members()? } else { admin.members().await? }))
}

async fn tokens(Asked(admin): Asked) -> JsonResult<Vec<TokenView>> {
    Ok(Json(admin.tokens().await?))
}

async fn create_token(Asked(admin): Asked, Json(spec): Json<TokenSpec>) -> JsonResult<NewToken> {
    Ok(Json(admin.create_token(spec).await?))
}

/// Only the leader does this when it is asked at its own socket.
async fn transfer(Asked(admin): Asked, Json(to): Json<LeaderView>) -> JsonResult<LeaderView> {
    Ok(Json(admin.transfer(to.leader).await?))
}

async fn clocks(Asked(admin): Asked) -> Json<ClocksView> {
    Json(admin.clocks())
}

async fn backup(Asked(admin): Asked, Json(spec): Json<BackupSpec>) -> Result<Vec<u8>, ApiError> {
    Ok(admin.backup(spec).await?)
}

async fn users(Asked(admin): Asked, Query(page): Query<Page>) -> JsonResult<UsersPage> {
    Ok(Json(admin.users(page.after.as_deref(), page.limit.unwrap_or(100)).await?))
}

async fn add_user(Asked(admin): Asked, Json(spec): Json<UserSpec>) -> JsonResult<UserView> {
    Ok(Json(admin.add_user(spec).await?))
}

async fn user(Asked(admin): Asked, Path(name): Path<String>) -> JsonResult<UserView> {
    Ok(Json(admin.user(&name).await?))
}

async fn edit_user(
    Asked(admin): Asked,
    Path(name): Path<String>,
    Json(edit): Json<UserEdit>,
) -> JsonResult<UserView> {
    Ok(Json(admin.edit_user(&name, edit).await?))
}

/// Whether rows are only checked, and nothing is changed.
#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct Trial {
    #[serde(default)]
    dry_run: bool,
}

async fn import_users(
    Asked(admin): Asked,
    Query(trial): Query<Trial>,
    Json(rows): Json<Vec<ImportRow>>,
) -> JsonResult<Vec<RowOutcome>> {
    Ok(Json(admin.import_users(rows, trial.dry_run).await?))
}

async fn compare_users(
    Asked(admin): Asked,
    Json(comparison): Json<watchword_admin::Comparison>,
) -> JsonResult<Vec<Vec<String>>> {
    Ok(Json(admin.compare_users(comparison).await?))
}

async fn add_device(
    Asked(admin): Asked,
    Path(name): Path<String>,
    Json(spec): Json<DeviceSpec>,
) -> JsonResult<Enrolled> {
    Ok(Json(admin.add_device(&name, spec).await?))
}

async fn add_phone(
    Asked(admin): Asked,
    Path(name): Path<String>,
    Json(spec): Json<PhoneSpec>,
) -> JsonResult<DeviceView> {
    Ok(Json(admin.add_phone(&name, spec).await?))
}

async fn add_codes(
    Asked(admin): Asked,
    Path(name): Path<String>,
    Json(spec): Json<CodesSpec>,
) -> JsonResult<Sheet> {
    Ok(Json(admin.add_codes(&name, spec).await?))
}

async fn add_questions(
    Asked(admin): Asked,
    Path(name): Path<String>,
    Json(spec): Json<QuestionsSpec>,
) -> JsonResult<DeviceView> {
    Ok(Json(admin.add_questions(&name, spec).await?))
}

async fn invite_app(
    Asked(admin): Asked,
    Path(name): Path<String>,
    Json(spec): Json<InvitationSpec>,
) -> JsonResult<Invitation> {
    Ok(Json(admin.invite_app(&name, spec).await?))
}

/// How many records the answer may contain.
#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct Most {
    limit: Option<usize>,
}

async fn stock(Asked(admin): Asked, Query(page): Query<Most>) -> JsonResult<StockPage> {
    Ok(Json(admin.stock(page.limit.unwrap_or(100)).await?))
}

async fn import_tokens(
    Asked(admin): Asked,
    Query(trial): Query<Trial>,
    Json(rows): Json<Vec<TokenRow>>,
) -> JsonResult<Vec<RowOutcome>> {
    Ok(Json(admin.import_tokens(rows, trial.dry_run).await?))
}

async fn clients(Asked(admin): Asked) -> JsonResult<Vec<ClientView>> {
    Ok(Json(admin.clients().await?))
}

async fn add_client(Asked(admin): Asked, Json(spec): Json<ClientSpec>) -> JsonResult<ClientView> {
    Ok(Json(admin.add_client(spec).await?))
}

async fn client(Asked(admin): Asked, Path(name): Path<String>) -> JsonResult<ClientView> {
    Ok(Json(admin.client(&name).await?))
}

async fn edit_client(
    Asked(admin): Asked,
    Path(name): Path<String>,
    Json(edit): Json<ClientEdit>,
) -> JsonResult<ClientView> {
    Ok(Json(admin.edit_client(&name, edit).await?))
}

async fn directories(Asked(admin): Asked) -> JsonResult<Vec<DirectoryView>> {
    Ok(Json(admin.directories().await?))
}

async fn add_directory(
    Asked(admin): Asked,
    Json(spec): Json<DirectorySpec>,
) -> JsonResult<DirectoryView> {
    Ok(Json(admin.add_directory(spec).await?))
}

async fn directory(Asked(admin): Asked, Path(name): Path<String>) -> JsonResult<DirectoryView> {
    Ok(Json(admin.directory(&name).await?))
}

async fn edit_directory(
    Asked(admin): Asked,
    Path(name): Path<String>,
    Json(edit): Json<DirectoryEdit>,
) -> JsonResult<DirectoryView> {
    Ok(Json(admin.edit_directory(&name, edit).await?))
}

async fn test_directory(
    Asked(admin): Asked,
    Path(name): Path<String>,
    Json(test): Json<DirectoryTest>,
) -> JsonResult<Vec<DirectoryReport>> {
    Ok(Json(admin.test_directory(&name, test).await?))
}

async fn directory_advice(
    Asked(admin): Asked,
    Path(name): Path<String>,
) -> JsonResult<Vec<String>> {
    Ok(Json(admin.directory_advice(&name).await?))
}

async fn people(Asked(admin): Asked, Path(name): Path<String>) -> JsonResult<Vec<Person>> {
    Ok(Json(admin.people(&name).await?))
}

async fn dictionaries(Asked(admin): Asked) -> JsonResult<Vec<DictionaryView>> {
    Ok(Json(admin.dictionaries().await?))
}

async fn recordings(Asked(admin): Asked) -> JsonResult<Vec<RecordingView>> {
    Ok(Json(admin.recordings().await?))
}

async fn find_attributes(
    Asked(admin): Asked,
    Path(text): Path<String>,
) -> JsonResult<Vec<AttributeView>> {
    Ok(Json(admin.find_attributes(&text).await?))
}

async fn providers(Asked(admin): Asked) -> JsonResult<Vec<ProviderView>> {
    Ok(Json(admin.providers().await?))
}

async fn settings_history(Asked(admin): Asked) -> JsonResult<Vec<SettingsChangeView>> {
    Ok(Json(admin.settings_history().await?))
}

async fn audit(Asked(admin): Asked, Query(query): Query<AuditQuery>) -> JsonResult<AuditPage> {
    Ok(Json(admin.audit(query).await?))
}

async fn roles(Asked(admin): Asked) -> JsonResult<Vec<RoleView>> {
    Ok(Json(admin.roles().await?))
}

async fn administrators(Asked(admin): Asked) -> JsonResult<Vec<AdministratorView>> {
    Ok(Json(admin.administrators().await?))
}

async fn attempts(
    Asked(admin): Asked,
    Query(query): Query<AttemptQuery>,
) -> JsonResult<AttemptsPage> {
    Ok(Json(admin.attempts(query).await?))
}

async fn events(
    Asked(admin): Asked,
    Query(query): Query<EventQuery>,
) -> JsonResult<Vec<EventView>> {
    Ok(Json(admin.events(query).await?))
}

//! Operations about applications, directories, providers, settings and nodes.

use axum::http::StatusCode;
use schemars::JsonSchema;
use serde::Deserialize;
use watchword_admin::{
    AttributeView, BackupSpec, ClientEdit, ClientSpec, ClientView, ClocksView, DictionarySpec,
    DictionaryView, DirectoryEdit, DirectoryReport, DirectorySpec, DirectoryTest, DirectoryView,
    DrainView, KeySpec, KeyView, LeaderView, MadeKey, MemberEdit, MemberView, NewToken, Person,
    ProviderReport, ProviderSpec, ProviderTest, ProviderView, RecordingSpec, RecordingView,
    RekeySpec, RekeyView, RemovalView, SettingsChangeView, SettingsEdit, SettingsView, StatusView,
    TokenSpec, TokenView, UpgradeEnd, UpgradeView, Versioned,
};
use watchword_core::access::permission::Permission::{
    BackUp, EditClients, EditDirectories, EditNodes, EditProviders, EditSettings, SeeClients,
    SeeDirectories, SeeNodes, SeeProviders, SeeSettings,
};

use super::super::asked::Asked;
use super::super::error::ApiResult;
use super::super::request::{Json, Nothing, Path, Query};
use super::list::{Created, List, Tagged};
use super::merge::{Patch, Put};
use super::operations::Table;
use super::people::Trial;

pub(super) fn add(table: Table) -> Table {
    table
        .about("Applications")
        .get("/applications", SeeClients, "List applications and gateways", list_applications)
        .post("/applications", EditClients, "Add one", add_application)
        .get("/applications/{name}", SeeClients, "Show one", show_application)
        .patch("/applications/{name}", EditClients, "Change one", edit_application)
        .put("/applications/{name}", EditClients, "Replace its policy", replace_application)
        .delete("/applications/{name}", EditClients, "Remove one with its keys", remove_application)
        .post("/applications/{name}/keys", EditClients, "Make a key, which is shown once", add_key)
        .get("/keys", SeeClients, "List keys", list_keys)
        .delete("/keys/{id}", EditClients, "Remove a key", remove_key)
        .about("Directories")
        .get("/directories", SeeDirectories, "List directories", list_directories)
        .post("/directories", EditDirectories, "Add a directory", add_directory)
        .get("/directories/{name}", SeeDirectories, "Show a directory", show_directory)
        .patch("/directories/{name}", EditDirectories, "Change a directory", edit_directory)
        .delete("/directories/{name}", EditDirectories, "Remove a directory", remove_directory)
        .post("/directories/{name}/test", SeeDirectories, "Ask each of its servers", test_directory)
        .get(
            "/directories/{name}/advice",
            SeeDirectories,
            "Compare its rules with the settings",
            advise_directory,
        )
        .get("/directories/{name}/people", SeeDirectories, "List the people in it", list_people)
        .about("Providers")
        .get(
            "/providers",
            SeeProviders,
            "List providers of texts, calls, pushes and mail",
            list_providers,
        )
        .post("/providers", EditProviders, "Add or replace a provider", put_provider)
        .delete("/providers/{name}", EditProviders, "Remove a provider", remove_provider)
        .post(
            "/providers/{name}/test",
            EditProviders,
            "Send a text, a call or a mail",
            test_provider,
        )
        .get("/recordings", SeeProviders, "List recordings for calls", list_recordings)
        .post("/recordings", EditProviders, "Add or replace a recording", put_recording)
        .delete(
            "/recordings/{language}/{prompt}",
            EditProviders,
            "Remove a recording",
            remove_recording,
        )
        .about("Settings")
        .get("/settings", SeeSettings, "List settings", list_settings)
        .patch("/settings", EditSettings, "Change settings, all or none", try_or_edit_settings)
        .get("/settings/history", SeeSettings, "List the latest changes", list_settings_history)
        .post(
            "/settings/rollback/{revision}",
            EditSettings,
            "Go back to earlier settings",
            roll_back_settings,
        )
        .get("/dictionaries", SeeClients, "List RADIUS dictionaries", list_dictionaries)
        .post("/dictionaries", EditClients, "Add or replace a dictionary", put_dictionary)
        .get("/dictionaries/{name}", SeeClients, "Show a dictionary", show_dictionary)
        .delete("/dictionaries/{name}", EditClients, "Remove a dictionary", remove_dictionary)
        .get("/attributes/{text}", SeeClients, "Find RADIUS attributes by name", find_attributes)
        .about("Nodes")
        .get("/status", SeeNodes, "Show how this node and the cluster are", show_status)
        .get("/members", SeeNodes, "List nodes", list_members)
        .patch("/members/{id}", EditNodes, "Change a node", edit_member)
        .delete("/members/{id}", EditNodes, "Remove a node", remove_member)
        .get("/members/tokens", SeeNodes, "List tokens that admit nodes", list_member_tokens)
        .post("/members/tokens", EditNodes, "Make a token that admits nodes", add_member_token)
        .delete("/members/tokens/{id}", EditNodes, "Revoke such a token", remove_member_token)
        .get("/members/{id}/status", SeeNodes, "Show how a node is", show_node)
        .post("/members/{id}/drain", EditNodes, "Take a node out of service, or back", drain_one)
        .post("/transfer", EditNodes, "Hand the leadership over", transfer_leadership)
        .post("/drain", EditNodes, "Take this node out of service, or back", drain_node)
        .get("/clock", SeeNodes, "Show the nodes' clocks", show_clocks)
        .post("/clock", EditNodes, "Accept the nodes' time", accept_time)
        .post("/backup", BackUp, "Take a backup", take_backup)
        .get("/upgrade", SeeNodes, "Show which release each node runs", show_upgrade)
        .post("/upgrade", EditNodes, "Enable what all nodes know", finish_upgrade)
        .post("/rekey", EditNodes, "Replace the data key, step by step", replace_data_key)
}

async fn list_applications(Asked(admin): Asked) -> ApiResult<List<ClientView>> {
    Ok(List::whole(admin.clients().await?))
}

async fn add_application(
    Asked(admin): Asked,
    Json(spec): Json<ClientSpec>,
) -> ApiResult<Created<ClientView>> {
    Ok(Created(admin.add_client(spec).await?))
}

async fn show_application(
    Asked(admin): Asked,
    Path(name): Path<String>,
) -> ApiResult<Tagged<ClientView>> {
    let version = admin.version(Versioned::Client(&name)).await?;
    Ok(Tagged(version, admin.client(&name).await?))
}

async fn edit_application(
    Asked(admin): Asked,
    Path(name): Path<String>,
    Patch(edit): Patch<ClientEdit>,
) -> ApiResult<Tagged<ClientView>> {
    // The tag is read before the record, so that nobody overwrites a change that it does not show.
    let name = admin.edit_client(&name, edit).await?.name;
    show_application(Asked(admin), Path(name)).await
}

async fn replace_application(
    asked: Asked,
    name: Path<String>,
    Put(edit): Put<ClientEdit>,
) -> ApiResult<Tagged<ClientView>> {
    edit_application(asked, name, Patch(edit)).await
}

pub(crate) async fn remove_application(
    Asked(admin): Asked,
    Path(name): Path<String>,
) -> ApiResult<StatusCode> {
    admin.remove_client(&name).await?;
    Ok(StatusCode::NO_CONTENT)
}

async fn add_key(
    Asked(admin): Asked,
    Path(name): Path<String>,
    Json(spec): Json<KeySpec>,
) -> ApiResult<Created<MadeKey>> {
    Ok(Created(admin.add_key(&name, spec).await?))
}

async fn list_keys(Asked(admin): Asked) -> ApiResult<List<KeyView>> {
    Ok(List::whole(admin.keys().await?))
}

async fn remove_key(Asked(admin): Asked, Path(id): Path<String>) -> ApiResult<StatusCode> {
    admin.end_access(&id).await?;
    Ok(StatusCode::NO_CONTENT)
}

async fn list_directories(Asked(admin): Asked) -> ApiResult<List<DirectoryView>> {
    Ok(List::whole(admin.directories().await?))
}

async fn add_directory(
    Asked(admin): Asked,
    Json(spec): Json<DirectorySpec>,
) -> ApiResult<Created<DirectoryView>> {
    Ok(Created(admin.add_directory(spec).await?))
}

async fn show_directory(
    Asked(admin): Asked,
    Path(name): Path<String>,
) -> ApiResult<Tagged<DirectoryView>> {
    let version = admin.version(Versioned::Directory(&name)).await?;
    Ok(Tagged(version, admin.directory(&name).await?))
}

async fn edit_directory(
    Asked(admin): Asked,
    Path(name): Path<String>,
    Json(edit): Json<DirectoryEdit>,
) -> ApiResult<Tagged<DirectoryView>> {
    // The tag is read before the record, so that nobody overwrites a change that it does not show.
    let name = admin.edit_directory(&name, edit).await?.name;
    show_directory(Asked(admin), Path(name)).await
}

pub(crate) async fn remove_directory(
    Asked(admin): Asked,
    Path(name): Path<String>,
) -> ApiResult<StatusCode> {
    admin.remove_directory(&name).await?;
    Ok(StatusCode::NO_CONTENT)
}

async fn test_directory(
    Asked(admin): Asked,
    Path(name): Path<String>,
    Json(test): Json<DirectoryTest>,
) -> ApiResult<List<DirectoryReport>> {
    Ok(List::whole(admin.test_directory(&name, test).await?))
}

async fn advise_directory(
    Asked(admin): Asked,
    Path(name): Path<String>,
) -> ApiResult<List<String>> {
    Ok(List::whole(admin.directory_advice(&name).await?))
}

async fn list_people(Asked(admin): Asked, Path(name): Path<String>) -> ApiResult<List<Person>> {
    Ok(List::whole(admin.people(&name).await?))
}

async fn list_providers(Asked(admin): Asked) -> ApiResult<List<ProviderView>> {
    Ok(List::whole(admin.providers().await?))
}

pub(crate) async fn put_provider(
    Asked(admin): Asked,
    Json(spec): Json<ProviderSpec>,
) -> ApiResult<Json<ProviderView>> {
    Ok(Json(admin.put_provider(spec).await?))
}

pub(crate) async fn remove_provider(
    Asked(admin): Asked,
    Path(name): Path<String>,
) -> ApiResult<StatusCode> {
    admin.remove_provider(&name).await?;
    Ok(StatusCode::NO_CONTENT)
}

pub(crate) async fn test_provider(
    Asked(admin): Asked,
    Path(name): Path<String>,
    Json(test): Json<ProviderTest>,
) -> ApiResult<Json<ProviderReport>> {
    Ok(Json(admin.test_provider(&name, test).await?))
}

async fn list_recordings(Asked(admin): Asked) -> ApiResult<List<RecordingView>> {
    Ok(List::whole(admin.recordings().await?))
}

pub(crate) async fn put_recording(
    Asked(admin): Asked,
    Json(spec): Json<RecordingSpec>,
) -> ApiResult<Json<RecordingView>> {
    Ok(Json(admin.put_recording(spec).await?))
}

pub(crate) async fn remove_recording(
    Asked(admin): Asked,
    Path((language, prompt)): Path<(String, String)>,
) -> ApiResult<StatusCode> {
    admin.remove_recording(&language, &prompt).await?;
    Ok(StatusCode::NO_CONTENT)
}

pub(crate) async fn list_settings(Asked(admin): Asked) -> ApiResult<Json<SettingsView>> {
    Ok(Json(admin.settings().await?))
}

pub(crate) async fn edit_settings(
    Asked(admin): Asked,
    Json(edit): Json<SettingsEdit>,
) -> ApiResult<Json<SettingsView>> {
    Ok(Json(admin.edit_settings(edit).await?))
}

async fn try_or_edit_settings(
    Asked(admin): Asked,
    Query(trial): Query<Trial>,
    Json(edit): Json<SettingsEdit>,
) -> ApiResult<Json<SettingsView>> {
    Ok(Json(match trial.dry_run {
        true => admin.try_settings(edit).await?,
        false => admin.edit_settings(edit).await?,
    }))
}

async fn list_settings_history(Asked(admin): Asked) -> ApiResult<List<SettingsChangeView>> {
    Ok(List::whole(admin.settings_history().await?))
}

pub(crate) async fn roll_back_settings(
    Asked(admin): Asked,
    Path(revision): Path<u64>,
    Nothing: Nothing,
) -> ApiResult<Json<SettingsView>> {
    Ok(Json(admin.roll_back_settings(revision).await?))
}

async fn list_dictionaries(Asked(admin): Asked) -> ApiResult<List<DictionaryView>> {
    Ok(List::whole(admin.dictionaries().await?))
}

pub(crate) async fn put_dictionary(
    Asked(admin): Asked,
    Json(spec): Json<DictionarySpec>,
) -> ApiResult<Json<DictionaryView>> {
    Ok(Json(admin.put_dictionary(spec).await?))
}

pub(crate) async fn show_dictionary(
    Asked(admin): Asked,
    Path(name): Path<String>,
) -> ApiResult<Json<DictionaryView>> {
    Ok(Json(admin.dictionary(&name).await?))
}

pub(crate) async fn remove_dictionary(
    Asked(admin): Asked,
    Path(name): Path<String>,
) -> ApiResult<StatusCode> {
    admin.remove_dictionary(&name).await?;
    Ok(StatusCode::NO_CONTENT)
}

async fn find_attributes(
    Asked(admin): Asked,
    Path(text): Path<String>,
) -> ApiResult<List<AttributeView>> {
    Ok(List::whole(admin.find_attributes(&text).await?))
}

async fn show_status(Asked(admin): Asked) -> ApiResult<Json<StatusView>> {
    admin.may_see_nodes()?;
    Ok(Json(admin.status()))
}

/// Whose word counts.
#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
struct Knowledge {
    /// Answer from what this node knows, without asking the others.
    #[serde(default)]
    known: bool,
}

async fn list_members(
    Asked(admin): Asked,
    Query(Knowledge { known }): Query<Knowledge>,
) -> ApiResult<List<MemberView>> {
    Ok(List::whole(if known { admin.known_members()? } else { admin.members().await? }))
}

pub(crate) async fn edit_member(
    Asked(admin): Asked,
    Path(id): Path<u64>,
    Json(edit): Json<MemberEdit>,
) -> ApiResult<StatusCode> {
    admin.edit_node(id, edit).await?;
    Ok(StatusCode::NO_CONTENT)
}

pub(crate) async fn remove_member(
    Asked(admin): Asked,
    Path(id): Path<u64>,
) -> ApiResult<Json<RemovalView>> {
    Ok(Json(admin.remove_node(id).await?))
}

async fn list_member_tokens(Asked(admin): Asked) -> ApiResult<List<TokenView>> {
    Ok(List::whole(admin.tokens().await?))
}

async fn add_member_token(
    Asked(admin): Asked,
    Json(spec): Json<TokenSpec>,
) -> ApiResult<Created<NewToken>> {
    Ok(Created(admin.create_token(spec).await?))
}

pub(crate) async fn remove_member_token(
    Asked(admin): Asked,
    Path(id): Path<String>,
) -> ApiResult<StatusCode> {
    admin.revoke_token(&id).await?;
    Ok(StatusCode::NO_CONTENT)
}

async fn transfer_leadership(
    Asked(admin): Asked,
    Json(to): Json<LeaderView>,
) -> ApiResult<Json<LeaderView>> {
    Ok(Json(admin.transfer_from_leader(to.leader).await?))
}

pub(crate) async fn show_node(
    Asked(admin): Asked,
    Path(id): Path<u64>,
) -> ApiResult<Json<StatusView>> {
    Ok(Json(admin.status_of(id).await?))
}

pub(crate) async fn drain_one(
    Asked(admin): Asked,
    Path(id): Path<u64>,
    Json(drained): Json<bool>,
) -> ApiResult<Json<DrainView>> {
    Ok(Json(admin.drain_node(id, drained).await?))
}

pub(crate) async fn drain_node(
    Asked(admin): Asked,
    Json(drained): Json<bool>,
) -> ApiResult<Json<DrainView>> {
    Ok(Json(admin.drain(drained).await?))
}

async fn show_clocks(Asked(admin): Asked) -> ApiResult<Json<ClocksView>> {
    admin.may_see_nodes()?;
    Ok(Json(admin.clocks()))
}

pub(crate) async fn accept_time(
    Asked(admin): Asked,
    Nothing: Nothing,
) -> ApiResult<Json<ClocksView>> {
    Ok(Json(admin.accept_time().await?))
}

async fn take_backup(Asked(admin): Asked, Json(spec): Json<BackupSpec>) -> ApiResult<Vec<u8>> {
    Ok(admin.backup(spec).await?)
}

pub(crate) async fn show_upgrade(Asked(admin): Asked) -> ApiResult<Json<UpgradeView>> {
    Ok(Json(admin.upgrade().await?))
}

pub(crate) async fn finish_upgrade(
    Asked(admin): Asked,
    Json(UpgradeEnd {}): Json<UpgradeEnd>,
) -> ApiResult<Json<UpgradeView>> {
    Ok(Json(admin.finish_upgrade().await?))
}

pub(crate) async fn replace_data_key(
    Asked(admin): Asked,
    Json(spec): Json<RekeySpec>,
) -> ApiResult<Json<RekeyView>> {
    Ok(Json(admin.rekey(spec).await?))
}

//! Operations about what has happened, and about who may do what.

use axum::http::StatusCode;
use schemars::JsonSchema;
use serde::Deserialize;
use watchword_admin::{
    AdministratorView, AlertView, AttemptQuery, AttemptView, AuditQuery, AuditView, EventQuery,
    EventView, GrantView, IntegrityView, PeopleReport, RoleSpec, RoleView, UsageQuery, UsageReport,
    WAIT_SECONDS_MAX,
};
use watchword_core::access::permission::Permission::{
    EditAdministrators, SeeAdministrators, SeeChanges, SeeLogins, SeeUsers,
};

use super::super::asked::Asked;
use super::super::error::ApiResult;
use super::super::request::{Json, Path, Query};
use super::list::{List, Records};
use super::operations::Table;

pub(super) fn add(table: Table) -> Table {
    table
        .about("Records")
        .get("/attempts", SeeLogins, "List logins, or follow them", list_attempts)
        .get("/events", SeeChanges, "List changes, or follow them", list_events)
        .get("/events/verification", SeeChanges, "Check that no record was changed", verify_events)
        .get("/history", SeeChanges, "List blocks, bypasses and new apps of users", list_history)
        .about("Reports")
        .get("/alerts", SeeLogins, "List what needs attention", list_alerts)
        .get("/reports/people", SeeUsers, "Count users by status and group", count_people)
        .get(
            "/reports/logins",
            SeeLogins,
            "Count logins by period, method, reason and country",
            count_logins,
        )
        .about("Administrators")
        .get("/roles", SeeAdministrators, "List roles and what they allow", list_roles)
        .post("/roles", EditAdministrators, "Add or replace a role", put_role)
        .delete("/roles/{name}", EditAdministrators, "Remove a role", remove_role)
        .get("/administrators", SeeAdministrators, "List who has a role", list_administrators)
        .post("/administrators/{user}", EditAdministrators, "Give a user a role", add_administrator)
        .delete(
            "/administrators/{user}",
            EditAdministrators,
            "Take a user's role, or all roles",
            remove_administrator,
        )
}

async fn list_attempts(
    Asked(admin): Asked,
    Query(query): Query<AttemptQuery>,
) -> ApiResult<Json<Records<AttemptView>>> {
    let wait_seconds = query.wait_seconds.map(|seconds| seconds.min(WAIT_SECONDS_MAX));
    let query = AttemptQuery { wait_seconds, ..query };
    let page = admin.attempts(query).await?;
    let (items, end, missing) = (page.attempts, page.next, page.missing);
    Ok(Json(Records { next: next(page.is_full, end), items, end, missing }))
}

async fn list_events(
    Asked(admin): Asked,
    Query(query): Query<AuditQuery>,
) -> ApiResult<Json<Records<AuditView>>> {
    let wait_seconds = query.wait_seconds.map(|seconds| seconds.min(WAIT_SECONDS_MAX));
    let query = AuditQuery { wait_seconds, ..query };
    let page = admin.audit(query).await?;
    let (items, end, missing) = (page.changes, page.next, page.missing);
    Ok(Json(Records { next: next(page.is_full, end), items, end, missing }))
}

fn next(is_full: bool, end: u64) -> Option<u64> {
    is_full.then_some(end)
}

pub(crate) async fn verify_events(Asked(admin): Asked) -> ApiResult<Json<IntegrityView>> {
    Ok(Json(admin.verify_audit().await?))
}

async fn list_history(
    Asked(admin): Asked,
    Query(query): Query<EventQuery>,
) -> ApiResult<List<EventView>> {
    Ok(List::whole(admin.events(query).await?))
}

async fn list_alerts(Asked(admin): Asked) -> ApiResult<List<AlertView>> {
    Ok(List::whole(admin.alerts().await?))
}

async fn count_people(Asked(admin): Asked) -> ApiResult<Json<PeopleReport>> {
    Ok(Json(admin.count_people().await?))
}

async fn count_logins(
    Asked(admin): Asked,
    Query(query): Query<UsageQuery>,
) -> ApiResult<Json<UsageReport>> {
    Ok(Json(admin.count_logins(query).await?))
}

async fn list_roles(Asked(admin): Asked) -> ApiResult<List<RoleView>> {
    Ok(List::whole(admin.roles().await?))
}

pub(crate) async fn put_role(
    Asked(admin): Asked,
    Json(spec): Json<RoleSpec>,
) -> ApiResult<StatusCode> {
    admin.put_role(spec).await?;
    Ok(StatusCode::NO_CONTENT)
}

pub(crate) async fn remove_role(
    Asked(admin): Asked,
    Path(name): Path<String>,
) -> ApiResult<StatusCode> {
    admin.remove_role(&name).await?;
    Ok(StatusCode::NO_CONTENT)
}

async fn list_administrators(Asked(admin): Asked) -> ApiResult<List<AdministratorView>> {
    Ok(List::whole(admin.administrators().await?))
}

pub(crate) async fn add_administrator(
    Asked(admin): Asked,
    Path(name): Path<String>,
    Json(grant): Json<GrantView>,
) -> ApiResult<Json<AdministratorView>> {
    Ok(Json(admin.add_administrator(&name, grant).await?))
}

/// One role, or all.
#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub(crate) struct WhichRole {
    /// The role to take away. Absent: all.
    role: Option<String>,
}

pub(crate) async fn remove_administrator(
    Asked(admin): Asked,
    Path(name): Path<String>,
    Query(which): Query<WhichRole>,
) -> ApiResult<StatusCode> {
    admin.remove_administrator(&name, which.role.as_deref()).await?;
    Ok(StatusCode::NO_CONTENT)
}

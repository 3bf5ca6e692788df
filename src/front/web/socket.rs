//! What a node serves at its own Unix socket: the API, its local operations, and the routes below `/v1`.
//!
//! Every process that can open the socket may do everything. The socket is in the data directory, with
//! mode 0600.
//!
//! Released programs and scripts use the routes below `/v1`. This module only translates them to
//! operations. The list is frozen: a new operation gets no such route.

use axum::Router;
use serde::{Deserialize, Serialize};
use watchword_admin::{Admin, Handler};
use watchword_api::wire::{
    AnswerFormat, Created, Download, Items, Json, NoContent, read_json, write_json,
};
use watchword_api::{
    self as api, AttemptView, AuditView, Declaration, DeviceView, DryRun, NoFields, Operation,
    Page, PageQuery, SDK_PATH, UserFilter, UserView, Versioned, collect_pages,
};

use super::dispatch::{self, Encoded, OperationRoute, Start, call};
use super::route::BodyLimits;
use super::sdk;

/// A batch of imported rows is the largest body.
pub(super) const BODIES: BodyLimits = BodyLimits { bytes_max: 8 * 1024 * 1024, timeout: None };
/// Tokens that `/v1/stock` lists without a `limit`.
const STOCK_LIMIT: usize = 100;

/// The routes of operations that have their declared paths here.
macro_rules! same_paths {
    ($($operation:ident)+) => {
        [$(moved::<api::$operation>(api::$operation::DECLARATION.path)),+]
    };
}

/// All routes of the socket.
pub fn router(admin: Admin) -> Router {
    let routes = v1_routes().into_iter().chain(dispatch::routes(Declaration::is_local));
    BODIES.of(dispatch::router(admin.clone(), routes)).nest_service(SDK_PATH, sdk::router(admin))
}

fn v1_routes() -> Vec<OperationRoute> {
    let mut routes = vec![
        moved::<api::ListJoinTokens>("/tokens"),
        moved::<api::AddJoinToken>("/tokens"),
        moved::<api::RemoveJoinToken>("/tokens/{id}"),
        moved::<api::AddToken>("/users/{user}/devices"),
        moved::<api::InviteUser>("/users/{user}/invitation"),
        moved::<api::WithdrawInvitation>("/users/{user}/invitation"),
        moved::<api::RemoveMethod>("/devices/{id}"),
        moved::<api::AssignToken>("/devices/{id}/user"),
        moved::<api::ResyncToken>("/devices/{id}/resync"),
        moved::<api::ListApplications>("/clients"),
        moved::<api::AddApplication>("/clients"),
        moved::<api::ShowApplication>("/clients/{name}"),
        moved::<api::RemoveApplication>("/clients/{name}"),
        moved::<api::VerifyHistory>("/audit/verify"),
        moved::<api::ListUserEvents>("/events"),
    ];
    routes.extend(same_paths! {
        ShowStatus ShowNode ShowClocks AcceptTime ListMembers EditMember RemoveMember DrainMember
        DrainThisNode TakeBackup ShowUpgrade FinishUpgrade ReplaceDataKey
        AddUser ShowUser DeleteUser ShowPersonalData EditNames BlockUser UnblockUser BypassUser
        WithdrawBypass SetPin RemovePin AddPhone AddCodes AddQuestions
        ImportUsers CompareUsers ImportTokens ExportTokens TryLogin
        ListDirectories AddDirectory ShowDirectory EditDirectory RemoveDirectory TestDirectory
        AdviseDirectory ListPeople
        ListDictionaries PutDictionary ShowDictionary RemoveDictionary FindAttributes
        ListProviders PutProvider RemoveProvider TestProvider
        ListRecordings PutRecording RemoveRecording
        ListSettings ListSettingsHistory RollBackSettings
        ListRoles PutRole RemoveRole ListAdministrators AddAdministrator RemoveAdministrator
    });
    routes.extend(edits().into_iter().chain(lists()));
    routes
}

/// Here `null` leaves a field as it is, and settings have no dry run.
fn edits() -> [OperationRoute; 3] {
    [
        route::<api::EditUser>("/users/{user}", |admin, request| {
            let (user, body) = (request.path_parameter("user")?, read_json(request.body)?);
            Ok(call(admin, api::EditUser { user, body }, Versioned::write_v1))
        }),
        route::<api::EditApplication>("/clients/{name}", |admin, request| {
            let (name, body) = (request.path_parameter("name")?, read_json(request.body)?);
            Ok(call(admin, api::EditApplication { name, body }, Versioned::write_v1))
        }),
        route::<api::EditSettings>("/settings", |admin, request| {
            let (NoFields {}, body) = (request.query()?, read_json(request.body)?);
            Ok(call(admin, api::EditSettings { query: DryRun::default(), body }, Json::write))
        }),
    ]
}

/// Here each list in pages has a shape of its own.
fn lists() -> [OperationRoute; 4] {
    [
        route::<api::ListUsers>("/users", |admin, request| {
            let PageQuery { after, limit } = request.query()?;
            let query = UserFilter { after, limit, count: true, ..UserFilter::default() };
            Ok(call(admin, api::ListUsers { query }, |Page { items, next, total }| {
                write_json(&V1Page::Users { users: items, next, total })
            }))
        }),
        route::<api::ListStock>("/stock", |admin, request| {
            let StockQuery { limit } = request.query()?;
            let (list, limit) =
                (api::ListStock { query: PageQuery::default() }, limit.unwrap_or(STOCK_LIMIT));
            Ok(Box::pin(async move {
                let page = collect_pages(list, limit, |page| admin.call(page)).await?;
                Ok(write_json(&V1Page::Stock { tokens: page.items, total: page.total })?)
            }))
        }),
        route::<api::ListAttempts>("/attempts", |admin, request| {
            Ok(call(admin, api::ListAttempts::read(request)?, |page| {
                write_json(&V1Page::Attempts { attempts: page.items, next: page.end })
            }))
        }),
        route::<api::ListChanges>("/audit", |admin, request| {
            Ok(call(admin, api::ListChanges::read(request)?, |page| {
                write_json(&V1Page::Changes {
                    changes: page.items,
                    next: page.end,
                    missing: page.missing,
                })
            }))
        }),
    ]
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct StockQuery {
    limit: Option<usize>,
}

#[derive(Serialize)]
#[serde(untagged)]
enum V1Page {
    Users { users: Vec<UserView>, next: Option<String>, total: Option<usize> },
    Stock { tokens: Vec<DeviceView>, total: Option<usize> },
    Attempts { attempts: Vec<AttemptView>, next: u64 },
    Changes { changes: Vec<AuditView>, next: u64, missing: u64 },
}

/// An operation that has only another path here.
fn moved<O: Operation<Format: V1Format>>(path: &str) -> OperationRoute
where
    Admin: Handler<O>,
{
    route::<O>(path, |admin, request| Ok(call(admin, O::read(request)?, O::Format::write_v1)))
}

fn route<O: Operation>(path: &str, start: Start) -> OperationRoute {
    OperationRoute { declaration: O::DECLARATION, path: format!("/v1{path}"), start }
}

/// How these routes answer: with the status 200, a list as a bare array, and a record without its version.
trait V1Format: AnswerFormat {
    fn write_v1(value: Self::Value) -> Encoded {
        Self::write(value)
    }
}

impl V1Format for NoContent {}

impl V1Format for Download {}

impl<T> V1Format for Json<T> where Self: AnswerFormat {}

impl<T: Serialize> V1Format for Created<T>
where
    Self: AnswerFormat<Value = T>,
{
    fn write_v1(record: T) -> Encoded {
        write_json(&record)
    }
}

impl<T: Serialize> V1Format for Items<T>
where
    Self: AnswerFormat<Value = Vec<T>>,
{
    fn write_v1(items: Vec<T>) -> Encoded {
        write_json(&items)
    }
}

impl<T: Serialize> V1Format for Versioned<T>
where
    Self: AnswerFormat<Value = Self>,
{
    fn write_v1(versioned: Self) -> Encoded {
        write_json(&versioned.record)
    }
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeSet;

    use super::*;

    #[test]
    fn all_released_routes_are_there_with_the_parameters_of_their_operations() {
        let parameters = |path: &str| -> Vec<String> {
            path.split('/').filter(|part| part.starts_with('{')).map(str::to_owned).collect()
        };
        let mut known = BTreeSet::new();
        let local = dispatch::routes(|one| one.is_local() && one.path.starts_with("/v1/"));
        for route in v1_routes().into_iter().chain(local) {
            assert_eq!(
                parameters(&route.path),
                parameters(route.declaration.path),
                "{}",
                route.path
            );
            let path =
                parameters(&route.path).iter().fold(route.path, |path, one| path.replace(one, "*"));
            assert!(known.insert(format!("{} {path}", route.declaration.method)), "{path} twice");
        }
        let released = include_str!("testdata/released_socket_routes.txt");
        assert_eq!(Vec::from_iter(known), Vec::from_iter(released.lines()));
    }
}

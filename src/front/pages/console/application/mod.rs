//! Applications: the gateways and programs that ask about their users.

mod adfs;
mod allowed_groups;
mod catalogue;
mod coverage;
mod disconnect;
mod edit;
mod expiry;
mod form;
mod group_rule;
mod kind;
mod ldap;
mod old_server;
mod passkey_rule;
mod policy;
mod privacyidea;
mod program;
mod radius;
mod recipe;
mod requests;
pub(super) mod risk;
pub(super) mod rules;
mod soap;
pub(super) mod test_login;
mod web;

use axum::extract::Path;
use axum::routing::{get, post};
use watchword_api::{
    AddApplication, AddPolicy, AlertKind, AttemptView, ClientType, ClientView, EditApplication,
    ListApplications, ListAttempts, PeriodQuery, PreviewClaims, RemoveApplication, RenewSecret,
    RevokePreviousSecret, ShowApplication, ShowApplicationSetup, ShowLatestRequests,
    ShowPeriodReport, TryLogin,
};
use watchword_sign_in::{PageError, PageResult};

use self::kind::Kind;
pub(super) use self::policy::{exemptions, methods};
pub(super) use self::program::key_table;
pub(super) use self::requests::live_requests;
use crate::console::component::{Action, Card, CardColumns, Cell, Chart, Table, View};
use crate::console::manual::Chapter;
use crate::console::shared::form_data::FormData;
use crate::console::shared::request::ConsoleRequest;
use crate::console::shared::route::{Route, get_or_post};
use crate::console::shared::url::{address, segment};
use crate::console::{alerts, policy as shared_policy, sign_ins};

const BUILT_IN: [&str; 2] = ["console", "portal"];

pub(super) fn routes() -> Vec<Route> {
    let (test, edit) = (get_or_post(test_login::test), get_or_post(edit::edit));
    let common = [
        Route::new("/applications", ListApplications::NEEDS, get(list)).with_alerts(),
        Route::new("/applications/add", AddApplication::NEEDS, get_or_post(catalogue::add)),
        Route::new("/applications/named/{name}", ShowApplication::NEEDS, get(show)).with_alerts(),
        Route::new(
            "/applications/named/{name}/address",
            EditApplication::NEEDS,
            post(requests::add_address),
        ),
        Route::new(
            "/applications/named/{name}/secret",
            RenewSecret::NEEDS,
            get_or_post(recipe::renew_secret),
        ),
        Route::new(
            "/applications/named/{name}/previous-secret",
            RevokePreviousSecret::NEEDS,
            get_or_post(recipe::revoke_previous_secret),
        ),
        Route::new("/applications/named/{name}/test", TryLogin::NEEDS, test),
        Route::new(
            "/applications/named/{name}/claims",
            PreviewClaims::NEEDS,
            get_or_post(web::claims::preview),
        ),
        Route::new("/applications/named/{name}/edit", EditApplication::NEEDS, edit),
        Route::new(
            "/applications/named/{name}/remove",
            RemoveApplication::NEEDS,
            get_or_post(remove),
        ),
    ];
    common
        .into_iter()
        .chain(program::routes())
        .chain(ldap::routes())
        .chain(adfs::routes())
        .chain(web::signing_key::routes())
        .collect()
}

pub(super) fn page_of(name: &str) -> String {
    format!("applications/named/{}", segment(name))
}

async fn application(cx: &ConsoleRequest, name: &str) -> Result<ClientView, PageError> {
    Ok(cx.call(ShowApplication { name: name.into() }).await?.record)
}

pub(super) fn is_built_in(client: &ClientView) -> bool {
    client.kind == ClientType::Sdk && BUILT_IN.contains(&&*client.name)
}

fn protocol(client: &ClientView) -> &'static str {
    if is_built_in(client) { "Built-in" } else { Kind::of(client.kind).protocol }
}

/// What the allowed methods alone would hide.
fn policy_note(client: &ClientView) -> String {
    let kinds: Vec<_> = client.exceptions.iter().map(|kind| kind.label()).collect();
    let exceptions = (!kinds.is_empty()).then(|| format!("Exceptions: {}", kinds.join(", ")));
    let policy = client.shared_policy.as_ref().map(|name| format!("Policy: {name}"));
    policy.into_iter().chain(exceptions).collect::<Vec<_>>().join(". ")
}

async fn list(cx: ConsoleRequest) -> PageResult {
    let mut clients = cx.call(ListApplications {}).await?;
    // The list has the built-in ones only when somebody has edited them.
    for name in BUILT_IN {
        if clients.iter().all(|client| client.name != name) {
            clients.push(application(&cx, name).await?);
        }
    }
    let row = |one: &ClientView| {
        let name = Cell::text(&one.name).to(page_of(&one.name)).note(&one.application);
        vec![
            name,
            Cell::text(protocol(one)).note(
                if matches!(one.kind, ClientType::Sdk | ClientType::Adfs) {
                    String::new()
                } else {
                    one.known_by.join(", ")
                },
            ),
            Cell::text(policy::sources_in_words(&one.first_factor)),
            Cell::text(policy::methods(&one.second_factor)).note(policy_note(one)),
        ]
    };
    let table = Table::new(
        &["Name", "Protocol", "Primary authentication", "Allowed methods"],
        clients.iter().map(row),
    )
    .sortable(&cx);
    let add = Action::link("Add application", "applications/add").first();
    let keys = Action::link("Signing keys", web::signing_key::PAGE);
    let has_web = clients.iter().any(|client| client.kind.is_web());
    let actions = [keys.when(has_web), add.when(cx.may::<AddApplication>())];
    let view = View::new("Applications").offering(actions.into_iter().flatten());
    let alerts = alerts::of_kind(&cx, AlertKind::Gateway).await?;
    cx.show(view.with_all(alerts::notices(&cx, &alerts)).with(Card::of(table)))
}

async fn show(Path(name): Path<String>, cx: ConsoleRequest) -> PageResult {
    let page = page_of(&name);
    let client = application(&cx, &name).await?;
    let kind = Kind::of(client.kind);
    let may_remove = cx.may::<RemoveApplication>() && !is_built_in(&client);
    let has_secret =
        client.kind == ClientType::Radius || client.oidc.as_ref().is_some_and(|oidc| !oidc.public);
    let link = |label: &str, to: &str| Action::link(label, format!("{page}/{to}"));
    let actions = [
        link(&format!("Test {}", kind.test.0), "test").when(cx.may::<TryLogin>()),
        link("Preview claims", "claims").when(web::claims::is_offered(&cx, &client)),
        link("Edit", "edit").when(cx.may::<EditApplication>()),
        link("Reply attributes", "reply")
            .when(matches!(client.kind, ClientType::Radius | ClientType::Radsec)),
        link("Rotate secret", "secret").when(has_secret && cx.may::<RenewSecret>()),
        link("Revoke previous secret", "previous-secret")
            .when(client.old_secret_until.is_some() && cx.may::<RevokePreviousSecret>()),
        link("Remove", "remove").dangerous().when(may_remove),
    ];
    // The pages of the nodes themselves send no requests that could go astray.
    let requests = async {
        match is_built_in(&client) {
            true => Ok(None),
            false => cx.call(ShowLatestRequests { name: name.clone() }).await.map(Some),
        }
    };
    let setup = cx.call(ShowApplicationSetup { name: name.clone() });
    let (setup, requests, latest, usage) =
        futures::try_join!(setup, requests, latest_sign_ins(&cx, &name), usage_card(&cx, &name))?;
    let is_new = latest.iter().flatten().all(|login| !login.accepted);
    let lead = match setup.recipe.as_ref().filter(|_| client.catalogue_entry.is_some()) {
        Some(recipe) if client.kind.is_web() => recipe.title.clone(),
        Some(recipe) if !recipe.title.contains(kind.protocol) => {
            format!("{} ({})", recipe.title, kind.protocol)
        }
        Some(_) | None => protocol(&client).to_owned(),
    };
    let view = View::new(&client.name).lead(lead).offering(actions.into_iter().flatten());
    let view = view.explained_in(Chapter::of_application(client.kind));
    let view = view.with_all(recipe::warnings(&cx, &client, &setup));
    let entra_rules = web::entra::rules_card(&client, &setup);
    // The values for the setup lead only until somebody has signed in.
    let mut recipe = recipe::card(&client, setup, is_new);
    let mut wide = Vec::from_iter(recipe.take_if(|_| is_new));
    wide.extend(usage);
    // An empty table would contradict the part that shows the first sign-in as it arrives.
    let latest = latest.filter(|latest| !latest.is_empty());
    wide.extend(latest.map(|latest| sign_in_card(&cx, &name, &latest)));
    wide.extend(recipe);
    let exempt = &client.exempt_users;
    wide.extend((!exempt.is_empty()).then(|| shared_policy::exempt_users_card(exempt)));
    wide.extend(program::key_card(&cx, &client).await?);
    wide.extend(soap::card(&cx, &client).await?);
    let requests = requests.map(|latest| requests::described(&cx, &client, latest));
    let mut narrow = Vec::from_iter(entra_rules);
    narrow.extend(requests.map(|part| requests::card(&client, part, is_new)));
    narrow.extend((kind.cards)(&cx, &client));
    narrow.push(policy_card(&cx, &client));
    cx.show(view.with(CardColumns { wide, narrow }))
}

fn policy_card(cx: &ConsoleRequest, client: &ClientView) -> Card {
    let action = match &client.shared_policy {
        Some(name) => Some(Action::link("Open shared policy", shared_policy::page_of(name))),
        None => {
            let add = address(shared_policy::ADD, [("from", client.name.as_str())]);
            Action::link("Copy to shared policy", add)
                .when(cx.may::<AddPolicy>() && !is_built_in(client))
        }
    };
    let described = policy::describe(client, Kind::of(client.kind).policy);
    Card::new("Policy").offering(action).with(described)
}

/// `None`: the administrator may not see sign-ins.
async fn latest_sign_ins(
    cx: &ConsoleRequest,
    name: &str,
) -> Result<Option<Vec<AttemptView>>, PageError> {
    if !cx.may::<ListAttempts>() {
        return Ok(None);
    }
    let filter = FormData::of([("client", name), ("hours", "all"), ("brief", "yes")]);
    Ok(Some(sign_ins::latest(cx, &filter).await?.items))
}

/// `None`: nobody has used the application lately, or the role does not cover all sign-ins.
async fn usage_card(cx: &ConsoleRequest, name: &str) -> Result<Option<Card>, PageError> {
    if !cx.may::<ShowPeriodReport>() || cx.is_limited(ShowPeriodReport::NEEDS) {
        return Ok(None);
    }
    let query = PeriodQuery {
        period: Some("30d".to_owned()),
        application: Some(name.to_owned()),
        group: None,
    };
    let report = cx.call(ShowPeriodReport { query }).await?;
    let all = Action::link("Report", address("reports/usage", [("application", name)]));
    let card = Card::new("Usage in the last 30 days").offering([all.about("of the usage")]);
    let is_used = report.sign_ins.is_some_and(|count| count.total() > 0);
    Ok(is_used.then(|| card.with(Chart::new(&report.days))))
}

fn sign_in_card(cx: &ConsoleRequest, name: &str, latest: &[AttemptView]) -> Card {
    let all = Action::link("View all", address("sign-ins", [("client", name)])).about("sign-ins");
    Card::new("Recent sign-ins").offering([all]).with(sign_ins::table(cx, latest, true))
}

async fn remove(Path(name): Path<String>, cx: ConsoleRequest) -> PageResult {
    let page = page_of(&name);
    let what = "Users will no longer be able to sign in to this application, and its API keys will be \
     revoked. This cannot be undone.";
    cx.remove((&name, RemoveApplication { name: name.clone() }), what, (&page, "applications"))
        .await
}

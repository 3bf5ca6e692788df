//! A directory's outage plan: who could sign in during an emergency, and starting and ending one.

mod drill;
mod form;
mod users;

use axum::extract::Path;
use axum::routing::get;
use watchword_api::{
    AlertView, ApplicationReadiness, EmergencyView, EndEmergency, ListOutageUsers, NoFields,
    OUTAGE_PLAN_RISK, OutagePlanSpec, OutagePlanView, OutageReadiness, OutageTrigger,
    OutageUserStatus, Remedy, RemoveOutagePlan, RunOutageDrill, SetOutagePlan, ShowOutagePlan,
    ShowOutageReadiness, StartEmergency, listed,
};
use watchword_sign_in::{PageError, PageResult};

use crate::console::component::{
    Action, Card, CardColumns, Cell, Count, Counters, Facts, Table, Text, Tone, View, capital,
    counted, figure,
};
use crate::console::destination::Destination;
use crate::console::shared::request::ConsoleRequest;
use crate::console::shared::route::{Route, get_or_post};

const LEAD: &str = "While no node reaches the directory, selected users can sign in to selected RADIUS \
                    applications with their last verified password and a second factor.";

pub(super) fn routes() -> [Route; 7] {
    [
        Route::new("/directories/named/{name}/outage", ShowOutagePlan::NEEDS, get(show)),
        Route::new(
            "/directories/named/{name}/outage/edit",
            SetOutagePlan::NEEDS,
            get_or_post(form::edit),
        ),
        Route::new(
            "/directories/named/{name}/outage/remove",
            RemoveOutagePlan::NEEDS,
            get_or_post(remove),
        ),
        Route::new(
            "/directories/named/{name}/outage/users",
            ListOutageUsers::NEEDS,
            get(users::list),
        ),
        Route::new(
            "/directories/named/{name}/outage/drill",
            RunOutageDrill::NEEDS,
            get_or_post(drill::run),
        ),
        Route::new(
            "/directories/named/{name}/outage/start",
            StartEmergency::NEEDS,
            get_or_post(start),
        ),
        Route::new("/directories/named/{name}/outage/end", EndEmergency::NEEDS, get_or_post(end)),
    ]
}

pub(super) fn page_of(directory: &str) -> String {
    format!("{}/outage", super::page_of(directory))
}

pub(in crate::console) fn destination(directory: &str) -> Destination {
    Destination::new("View outage plan", &page_of(directory), ShowOutagePlan::NEEDS)
}

/// The directory whose emergency `alert` is about.
pub(in crate::console) fn directory_of(alert: &AlertView) -> Option<&str> {
    let Some(Remedy::ReviewOutagePlan { directory }) = &alert.remedy else { return None };
    Some(directory)
}

/// The notice on a directory's page while its emergency is active.
pub(super) fn notice(current: &OutagePlanView) -> Option<Text> {
    let notice = emergency_notice(current.active_emergency()?);
    Some(notice.link("View outage plan", page_of(&current.directory)))
}

fn emergency_notice(emergency: &EmergencyView) -> Text {
    let text = format!(
        "Users in the outage plan sign in with their stored password and a second factor until the \
         directory responds, or until {}. {OUTAGE_PLAN_RISK}",
        emergency.until
    );
    Text::notice(Tone::Bad, "Emergency active.", text)
}

async fn show(Path(name): Path<String>, cx: ConsoleRequest) -> PageResult {
    let current = cx.call(ShowOutagePlan { name: name.clone() }).await?;
    let view = View::new(format!("Outage plan for {name}"))
        .lead(LEAD)
        .offering(actions(&cx, &name, &current))
        .with_all(current.active_emergency().map(emergency_notice));
    let Some(plan) = &current.plan else {
        let none = "No outage plan. If this directory is unreachable, its users cannot sign in.";
        return cx.show(view.with(Card::of(Text::new(none))));
    };
    let readiness = cx.call_if_allowed(ShowOutageReadiness { name: name.clone() }).await?;
    let counters = readiness.as_ref().map(|it| counters(&name, it));
    let by_application = readiness.as_ref().map(|it| by_application(&name, it));
    cx.show(view.with_all(counters).with(CardColumns {
        wide: by_application.into_iter().collect(),
        narrow: vec![Card::new("Plan details").with(facts(plan, current.emergency.as_ref()))],
    }))
}

fn actions(cx: &ConsoleRequest, name: &str, current: &OutagePlanView) -> Vec<Action> {
    let link = |label, form| Action::link(label, format!("{}/{form}", page_of(name)));
    let has_plan = current.plan.is_some();
    let is_active = current.active_emergency().is_some();
    let actions = [
        link("Create outage plan", "edit").first().when(!has_plan && cx.may::<SetOutagePlan>()),
        link("Start emergency", "start").when(has_plan && !is_active && cx.may::<StartEmergency>()),
        link("End emergency", "end").first().when(is_active && cx.may::<EndEmergency>()),
        link("Run drill", "drill").when(has_plan && cx.may::<RunOutageDrill>()),
        link("Edit", "edit").when(has_plan && cx.may::<SetOutagePlan>()),
        link("Remove", "remove").dangerous().when(has_plan && cx.may::<RemoveOutagePlan>()),
        Some(Action::link(format!("Back to {name}"), super::page_of(name))),
    ];
    actions.into_iter().flatten().collect()
}

fn counters(name: &str, readiness: &OutageReadiness) -> Counters {
    let count = |number: usize, status: OutageUserStatus, note: &str| Count {
        figure: figure(number as u64),
        label: status.label(),
        note: note.to_owned(),
        to: users::page_of(name, status, ""),
    };
    Counters {
        counts: vec![
            count(readiness.ready, OutageUserStatus::Ready, "Could sign in during an emergency"),
            count(readiness.not_ready, OutageUserStatus::NotReady, "View reasons"),
        ],
    }
}

fn by_application(name: &str, readiness: &OutageReadiness) -> Card {
    let row = |it: &ApplicationReadiness| {
        let count = |number: usize, status| {
            Cell::number(number as u64).to(users::page_of(name, status, &it.application))
        };
        vec![
            Cell::text(&it.application),
            count(it.ready, OutageUserStatus::Ready),
            count(it.not_ready, OutageUserStatus::NotReady),
        ]
    };
    let rows = readiness.applications.iter().map(row);
    let table = Table::new(&["Application", "Ready", "Not ready"], rows)
        .otherwise("The plan's applications were removed.");
    let hint = "A user is ready after the next sign-in with the directory password.";
    Card::new("Users by application").with(table).with(Text::quiet(hint))
}

fn facts(plan: &OutagePlanSpec, emergency: Option<&EmergencyView>) -> Facts {
    let start = match plan.start {
        OutageTrigger::Manual => "Manual",
        OutageTrigger::Automatic => "Automatic",
    };
    Facts::new([
        ("Groups", plan.groups.join(", ")),
        ("Applications", plan.applications.join(", ")),
        ("Start", start.to_owned()),
        ("Maximum duration", counted(plan.hours.into(), "hour", "hours")),
        ("Password hash lifetime", counted(plan.password_days.into(), "day", "days")),
        ("Latest emergency", emergency.map(|it| capital(&it.summary())).unwrap_or_default()),
    ])
}

/// The plan of the directory `name`, for a page that needs one.
async fn existing_plan(cx: &ConsoleRequest, name: &str) -> Result<OutagePlanSpec, PageError> {
    let plan = cx.call(ShowOutagePlan { name: name.to_owned() }).await?.plan;
    plan.ok_or_else(|| PageError::NotFound(format!("directory {name} has no outage plan")))
}

async fn start(Path(name): Path<String>, cx: ConsoleRequest) -> PageResult {
    let page = page_of(&name);
    let plan = existing_plan(&cx, &name).await?;
    let what = format!(
        "For up to {}, members of {} can sign in to {} with their stored password and a second factor. \
         An alert is sent. {OUTAGE_PLAN_RISK}",
        counted(plan.hours.into(), "hour", "hours"),
        listed(&plan.groups, "and"),
        listed(&plan.applications, "and"),
    );
    let question = format!("Start an emergency for {name}?");
    cx.ask(cx.warning(question, &what, "Start emergency", &page), async {
        cx.call(StartEmergency { name: name.clone(), body: NoFields {} }).await?;
        cx.done(&page, "Emergency started.")
    })
    .await
}

async fn end(Path(name): Path<String>, cx: ConsoleRequest) -> PageResult {
    let page = page_of(&name);
    let what = "Directory users cannot sign in until the directory responds again. The emergency does not \
                restart automatically during this outage.";
    let question = format!("End the emergency for {name}?");
    cx.ask(cx.warning(question, what, "End emergency", &page), async {
        cx.call(EndEmergency { name: name.clone() }).await?;
        cx.done(&page, "Emergency ended.")
    })
    .await
}

async fn remove(Path(name): Path<String>, cx: ConsoleRequest) -> PageResult {
    let page = page_of(&name);
    let what = "The stored password hashes will be deleted, and an active emergency will end.";
    let question = format!("Remove the outage plan for {name}?");
    cx.ask(cx.warning(question, what, "Remove outage plan", &page), async {
        cx.call(RemoveOutagePlan { name: name.clone() }).await?;
        cx.done(&page, "Outage plan removed.")
    })
    .await
}

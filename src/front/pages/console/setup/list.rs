//! The set-up list: what has worked, and what is next.

use askama::Template;
use axum::routing::get;
use watchword_api::{
    AddJoinToken, EditSettings, EditSetup, Permission, SetupList, SetupListEdit, SetupStep,
    SetupStepKind, SetupStepState, ShowSetup,
};
use watchword_sign_in::{PageError, PageResult};

use crate::console::component::{Action, Actions, Live, Prose, Text, Tone, View, counted};
use crate::console::setup::self_enrolment;
use crate::console::shared::request::ConsoleRequest;
use crate::console::shared::route::Route;

/// What the overview says about the set-up.
pub(in crate::console) enum Guidance {
    /// No sign-in is protected yet, so the list stands in place of the overview.
    List(SetupList),
    /// A line that leads to the steps that are left, if there are any.
    Reminder(Option<Text>),
}

#[derive(Template)]
#[template(path = "console/setup.html")]
pub(in crate::console) struct StepList {
    /// The heading of the page. It counts the steps, so the script keeps it up to date, too.
    heading: String,
    done: usize,
    rows: Vec<StepRow>,
}

struct StepRow {
    title: &'static str,
    detail: String,
    is_done: bool,
    is_next: bool,
    actions: Actions,
}

pub(in crate::console) fn routes() -> Vec<Route> {
    vec![
        Route::new("/setup", ShowSetup::NEEDS, get(show)),
        Route::new("/setup/shown", EditSetup::NEEDS, get(show).post(show_or_hide)),
        self_enrolment::route(),
    ]
}

/// Only those who can take the steps are led through them.
pub(in crate::console) async fn guidance(cx: &ConsoleRequest) -> Result<Guidance, PageError> {
    if !cx.may::<EditSetup>() {
        return Ok(Guidance::Reminder(None));
    }
    let list = cx.call(ShowSetup {}).await?;
    let left = list.all_steps().iter().filter(|step| !is_done(step)).count() as u64;
    Ok(match is_protecting(&list.steps) {
        _ if !list.is_shown || left == 0 => Guidance::Reminder(None),
        false => Guidance::List(list),
        true => {
            let text = format!("{} remaining.", counted(left, "step", "steps"));
            Guidance::Reminder(Some(
                Text::notice(Tone::Plain, "Setup:", text).link("Continue setup", "setup"),
            ))
        }
    })
}

pub(in crate::console) async fn live_part(cx: &ConsoleRequest) -> Result<StepList, PageError> {
    Ok(step_list(cx, &cx.call(ShowSetup {}).await?.all_steps()))
}

async fn show(cx: ConsoleRequest) -> PageResult {
    let list = cx.call(ShowSetup {}).await?;
    cx.show(view(&cx, &list, Vec::new()))
}

async fn show_or_hide(cx: ConsoleRequest) -> PageResult {
    let is_shown = cx.form().has("shown");
    cx.call(EditSetup { body: SetupListEdit { is_shown } }).await?;
    match is_shown {
        true => cx.done(
            "setup",
            "The Overview page will link to this checklist until all steps are complete.",
        ),
        false => cx.done("", "Setup checklist hidden. It is still available at /admin/setup."),
    }
}

/// The page, with `alerts` above the steps.
pub(in crate::console) fn view(cx: &ConsoleRequest, list: &SetupList, alerts: Vec<Text>) -> View {
    let switch = match list.is_shown {
        true => Action::post("Hide checklist", "setup/shown"),
        false => Action::post("Show checklist on Overview", "setup/shown").field("shown", "yes"),
    };
    let list = step_list(cx, &list.all_steps());
    View::new(list.heading.clone())
        .lead("Steps are marked complete only after the configuration is verified.")
        .with_all(alerts)
        .with(Live::once("setup", list))
        .with(Actions::small(switch.when(cx.may::<EditSetup>())))
}

fn step_list(cx: &ConsoleRequest, steps: &[SetupStep]) -> StepList {
    let next = steps.iter().find(|step| !is_done(step)).map(|step| step.kind);
    let row = |step: &SetupStep| {
        let (title, is_next) = (title(step.kind), next == Some(step.kind));
        let (label, to, needs) = way(step);
        let action = Action::link(label, to).about(format!("({title})"));
        let action = if is_next { action.first() } else { action };
        let actions = Actions::small(action.when(cx.caller.has(needs)));
        StepRow { title, detail: step.detail.clone(), is_done: is_done(step), is_next, actions }
    };
    StepList {
        heading: heading(steps),
        done: steps.iter().filter(|step| is_done(step)).count(),
        rows: steps.iter().map(row).collect(),
    }
}

fn heading(steps: &[SetupStep]) -> String {
    let left = steps.iter().filter(|step| !is_done(step)).count() as u64;
    if !is_protecting(steps) {
        return format!("Get started: {} remaining", counted(left, "step", "steps"));
    }
    match left {
        0 => "Setup complete".to_owned(),
        left => format!("Sign-ins are protected. {} remaining", counted(left, "step", "steps")),
    }
}

fn title(kind: SetupStepKind) -> &'static str {
    match kind {
        SetupStepKind::Certificate => "Public URL and certificate",
        SetupStepKind::Organisation => "Organisation details",
        SetupStepKind::Push => "Push notifications",
        SetupStepKind::Alerts => "Alert recipients",
        SetupStepKind::Directory => "Directory",
        SetupStepKind::Mail => "SMTP server",
        SetupStepKind::SelfEnrolment => "Self-enrolment",
        SetupStepKind::People => "Invite users",
        SetupStepKind::Application => "Protect an application",
        SetupStepKind::SignIn => "Test sign-in",
        SetupStepKind::Nodes => "High availability (three nodes)",
        SetupStepKind::Backups => "Backups and recovery key",
    }
}

/// The button of a step: its label, its page, and the permission that the page needs.
fn way(step: &SetupStep) -> (&'static str, &'static str, Permission) {
    use Permission::{
        BackUp, EditClients, EditDirectories, EditProviders, SeeClients, SeeDirectories, SeeLogins,
        SeeNodes, SeeUsers,
    };
    use SetupStepKind::{
        Alerts, Application, Backups, Certificate, Directory, Mail, Nodes, Organisation, People,
        Push, SelfEnrolment, SignIn,
    };
    use SetupStepState::{Begun, Done, Open};
    match (step.kind, step.state) {
        (Certificate, Open) => ("Get certificate", "certificate", SeeNodes),
        (Certificate, Begun | Done) => ("Open", "certificate", SeeNodes),
        (Organisation, _) => ("Edit", "settings?topic=organisation", EditSettings::NEEDS),
        (Push, Open | Begun) => ("Enable", "providers/push", EditProviders),
        (Push, Done) => ("Open", "providers/push", EditProviders),
        (Alerts, _) => ("Edit", "settings?topic=alerts", EditSettings::NEEDS),
        (Directory, Open) => ("Connect", "directories/connect", EditDirectories),
        (Directory, Begun | Done) => ("Open", "directories", SeeDirectories),
        (Mail, Open) => ("Connect", "mail-server", EditProviders),
        (Mail, Begun) => ("Send test email", "mail-server", EditProviders),
        (Mail, Done) => ("Open", "mail-server", EditProviders),
        (SelfEnrolment, Open | Begun) => ("Choose", "setup/self-enrolment", EditClients),
        (SelfEnrolment, Done) => ("Edit", "setup/self-enrolment", EditClients),
        (People, _) => ("Invite", "people?status=unenrolled", SeeUsers),
        (Application, Open) => ("Add application", "applications/add", EditClients),
        (Application, Begun | Done) => ("Open", "applications", SeeClients),
        (SignIn, Open) => ("View applications", "applications", SeeClients),
        (SignIn, Begun | Done) => ("View sign-ins", "sign-ins", SeeLogins),
        (Nodes, Open | Begun) => ("Add node", "nodes/add", AddJoinToken::NEEDS),
        (Nodes, Done) => ("Open", "nodes", SeeNodes),
        (Backups, Open) => ("Schedule", "backups/schedule", BackUp),
        (Backups, Begun) => ("View backups", "backups", BackUp),
        (Backups, Done) => ("Open", "backups", BackUp),
    }
}

fn is_done(step: &SetupStep) -> bool {
    step.state == SetupStepState::Done
}

fn is_protecting(steps: &[SetupStep]) -> bool {
    steps.iter().any(|step| step.kind == SetupStepKind::SignIn && is_done(step))
}

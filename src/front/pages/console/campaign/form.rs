//! Adds and changes a campaign. Each change is previewed before it is saved.

use axum::extract::Path;
use serde::de::DeserializeOwned;
use watchword_api::{
    AddCampaign, CampaignDraft, CampaignSpec, CampaignView, ClientView, EditCampaign,
    ListApplications, MethodType, PreviewCampaign, ShowCampaign,
};
use watchword_sign_in::{PageError, PageResult};

use super::{LIST, detail, page_of};
use crate::console::application;
use crate::console::component::{
    Card, Changes, Field, Figures, Form, Stack, Text, View, capital, figure,
};
use crate::console::shared::choice;
use crate::console::shared::form_data::FormData;
use crate::console::shared::request::ConsoleRequest;

const GOALS: [(&str, &str, &str); 4] = [
    ("enrol", "Enrol", "Users set up their first method."),
    ("add", "Add a method", "Users add a certain method, such as a passkey."),
    ("replace", "Replace a method", "Users move to a new phone or token."),
    ("retire", "Retire a method", "Users stop using a method, such as SMS."),
];
/// The field that the save button sends. The other button previews.
const SAVE: &str = "save";

pub(super) async fn add(cx: ConsoleRequest) -> PageResult {
    let form = Form::new(&cx, "", fields(&cx, None).await?).back(LIST);
    let view = View::new("Add campaign");
    let spec = read(&Changes::all(cx.form()));
    if cx.sent.is_some() && !cx.form().has(SAVE) {
        return preview(&cx, view, form, None, spec).await;
    }
    cx.ask(view.with(Card::of(form.button("Preview"))), async {
        let added = cx.call(AddCampaign { body: spec? }).await?;
        cx.done(&page_of(&added.name), "Campaign added.")
    })
    .await
}

pub(super) async fn edit(Path(name): Path<String>, cx: ConsoleRequest) -> PageResult {
    let campaign = cx.call(ShowCampaign { name: name.clone() }).await?;
    let (form, edit) = Form::editing(&cx, fields(&cx, Some(&campaign)).await?);
    let form = form.back(page_of(&name));
    let view = View::new(format!("Edit campaign: {name}"));
    let spec = edit.changes(cx.form()).and_then(|changes| read(&changes));
    if cx.sent.is_some() && !cx.form().has(SAVE) {
        return preview(&cx, view, form, Some(name), spec).await;
    }
    cx.ask(view.with(Card::of(form.button("Preview"))), async {
        let saved = cx.call(EditCampaign { name, body: spec? }).await?;
        cx.done(&page_of(&saved.name), "Campaign saved.")
    })
    .await
}

/// Shows whom the campaign would affect, above its form.
async fn preview(
    cx: &ConsoleRequest,
    view: View,
    form: Form,
    campaign: Option<String>,
    spec: Result<CampaignSpec, PageError>,
) -> PageResult {
    let form = form.button("Preview");
    if cx.form().is_search() {
        return cx.show(view.with(Card::of(form)));
    }
    let found = async {
        cx.call(PreviewCampaign { body: CampaignDraft { campaign, change: spec? } }).await
    };
    match found.await {
        Ok(found) => {
            let form = form.button("Preview again").second_button("Save campaign", SAVE, "yes");
            cx.show(view.with(effects(&found)).with(Card::of(form)))
        }
        Err(error) => cx.show_refused(view.with(Card::of(form)), error),
    }
}

fn effects(campaign: &CampaignView) -> Stack {
    let figures = vec![
        (figure(campaign.remaining), "must act"),
        (figure(campaign.done), "are already done"),
        (figure(campaign.emailed), "get emails"),
        (figure(campaign.needing_letter), "need a printed letter"),
        (figure(campaign.unable), "cannot meet the goal"),
        (figure(campaign.losing_access), "would lose access if they do not act"),
    ];
    let task = &campaign.task;
    let summary = format!("{}. From {}: {}", task.summary(), task.deadline, campaign.consequence());
    let card = Card::new("Preview: not saved yet").with(Text::new(summary));
    Stack::default()
        .with_all(detail::warnings(campaign))
        .with(card.with(Figures { figures }).with_all(detail::sending(campaign).map(Text::new)))
        .with_all(detail::loss_card(campaign, |_| None))
}

async fn fields(cx: &ConsoleRequest, now: Option<&CampaignView>) -> Result<Vec<Field>, PageError> {
    let value = |read: fn(&CampaignView) -> String| now.map(read).unwrap_or_default();
    let groups = now.map_or(&[][..], |it| &it.groups);
    let (scope, applications) =
        futures::try_join!(choice::scope(cx, groups), cx.call_if_allowed(ListApplications {}))?;
    let methods = || MethodType::ALL.map(|it| (it.as_str(), capital(it.label())));
    let name = Field::text("name", "Name").value(value(|it| it.name.clone())).required();
    let goal = [
        Field::cards("goal", "Goal", GOALS).value(now.map_or("enrol", |it| it.task.goal.as_str())),
        Field::choice("old_method", "Old method", methods())
            .value(now.and_then(|it| it.task.old_method).unwrap_or(MethodType::Text).as_str())
            .only_if("goal", "replace|retire"),
        Field::ticks("methods", "New methods", methods())
            .hint("Users need one of these.")
            .value(value(|it| {
                Vec::from_iter(it.task.methods.iter().map(|it| it.as_str())).join("\n")
            }))
            .only_if("goal", "add|retire"),
    ];
    let grace = grace_field(&applications.unwrap_or_default())
        .map(|field| field.value(value(|it| it.grace_applications.join("\n"))));
    let schedule = [
        Field::date("starts", "Start date")
            .hint("Leave blank to start now.")
            .value(value(|it| it.start_date.clone())),
        Field::date("deadline", "Deadline")
            .hint("The rule applies from the start of this day, in your organisation's time zone.")
            .value(value(|it| it.deadline_date.clone()))
            .required(),
        Field::number("reminder_days", "Time between reminders", 0..=90, "days")
            .optional()
            .hint("Enter 0 for no reminders. Leave blank for the default.")
            .value(value(|it| it.reminder_days.to_string())),
        Field::lines("message", "Message")
            .hint("Optional. Appears in emails, letters and the prompt at sign-in.")
            .value(value(|it| it.task.message.clone())),
    ];
    let sections = [
        Field::section("Campaign", [name].into_iter().chain(scope)),
        Field::section("Goal", goal.into_iter().chain(grace)),
        Field::section("Schedule", schedule),
    ];
    Ok(sections.into_iter().flatten().collect())
}

fn grace_field(applications: &[ClientView]) -> Option<Field> {
    let offered = applications.iter().filter(|it| !application::is_built_in(it));
    let options: Vec<_> = offered.map(|it| (&it.name, &it.name)).collect();
    let hint = "Until the deadline, users who have never enrolled sign in to these applications \
                with only a password.";
    (!options.is_empty()).then(|| {
        Field::ticks("grace_applications", "Grace period", options)
            .hint(hint)
            .only_if("goal", "enrol")
    })
}

/// The fields that were changed. Those that the goal does not use are left out, because a browser sends
/// them although they are hidden.
fn read(changes: &Changes<'_>) -> Result<CampaignSpec, PageError> {
    let form = changes.form;
    let is_changed = |names: &[&str]| names.iter().any(|name| changes.text(name).is_some());
    let goal_is = |goals: &[&str]| goals.contains(&form.get("goal"));
    let mut spec = CampaignSpec {
        name: changes.text("name"),
        starts: changes.read("starts", FormData::text).flatten(),
        deadline: changes.text("deadline"),
        message: changes.text("message"),
        ..CampaignSpec::default()
    };
    if is_changed(&["scope", "groups"]) || form.has("groups-more") {
        let groups = choice::chosen_groups(form)?;
        spec.all_users = groups.is_empty();
        spec.groups = (!spec.all_users).then_some(groups);
    }
    if is_changed(&["goal", "old_method", "methods"]) {
        spec.goal = Some(form.choice("goal")?);
        spec.old_method =
            goal_is(&["replace", "retire"]).then(|| form.choice("old_method")).transpose()?;
        spec.methods = goal_is(&["add", "retire"]).then(|| ticked(form, "methods")).transpose()?;
    }
    if is_changed(&["goal", "grace_applications"]) {
        let applications = goal_is(&["enrol"]).then(|| form.ticked("grace_applications"));
        spec.grace_applications = Some(applications.unwrap_or_default());
    }
    if is_changed(&["reminder_days"]) && form.has("reminder_days") {
        spec.reminder_days = Some(form.parsed("reminder_days")?);
    }
    Ok(spec)
}

fn ticked<T: DeserializeOwned>(form: &FormData, name: &str) -> Result<Vec<T>, PageError> {
    form.all(name).map(|word| FormData::of([(name, word)]).choice(name)).collect()
}

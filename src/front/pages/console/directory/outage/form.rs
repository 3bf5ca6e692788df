//! The form that creates or edits an outage plan.

use std::ops::RangeInclusive;

use axum::extract::Path;
use watchword_api::{
    ClientType, ClientView, ListApplications, OUTAGE_HOURS, OUTAGE_PASSWORD_DAYS, OUTAGE_PLAN_RISK,
    OutagePlanSpec, OutageTrigger, SetOutagePlan, ShowDirectory, ShowOutagePlan,
};
use watchword_sign_in::{PageError, PageResult};

use super::{LEAD, page_of};
use crate::console::component::{Card, Field, Form, Text, Tone, View};
use crate::console::shared::choice;
use crate::console::shared::form_data::FormData;
use crate::console::shared::request::ConsoleRequest;

pub(super) async fn edit(Path(name): Path<String>, cx: ConsoleRequest) -> PageResult {
    let page = page_of(&name);
    let (current, directory, clients) = futures::try_join!(
        cx.call(ShowOutagePlan { name: name.clone() }),
        cx.call(ShowDirectory { name: name.clone() }),
        cx.call(ListApplications {}),
    )?;
    let now = current.plan.clone().unwrap_or_default();
    let is_active = current.active_emergency().is_some();
    let mut fields = choice::some_groups(&cx, &now.groups).await?;
    fields.push(applications(&clients, &directory.record.clients, &now.applications));
    fields.extend(terms(&now));
    fields.extend(is_active.then(|| {
        Field::check(
            "delete-hashes",
            "Delete password hashes that the plan no longer covers",
            false,
        )
        .hint("These users cannot sign in again until the directory responds.")
    }));
    let (form, edit) = Form::editing(&cx, fields);
    let view = View::new(format!("Edit outage plan for {name}"))
        .lead(format!("{LEAD} Removing a group deletes its members' password hashes."))
        .with(Text::notice(Tone::Warn, "", OUTAGE_PLAN_RISK))
        .with(Card::of(form.back(&page)));
    cx.ask(view, async {
        // An old form must not bring back what another administrator has removed since.
        let body = read(edit.changes(cx.form())?.form)?;
        let loss = current.hash_loss(&body);
        if let Some(loss) = &loss
            && is_active
            && !cx.form().has("delete-hashes")
        {
            let reason = format!("an emergency is active. {loss} Confirm this, or undo the change");
            return Err(PageError::refused(reason).in_field("delete-hashes"));
        }
        cx.call(SetOutagePlan { name: name.clone(), body }).await?;
        cx.done_with_warning(&page, "Outage plan saved.", loss)
    })
    .await
}

/// `using` are the applications that use the directory, and `now` those of the plan.
fn applications(clients: &[ClientView], using: &[String], now: &[String]) -> Field {
    let is_radius = |it: &&ClientView| matches!(it.kind, ClientType::Radius | ClientType::Radsec);
    let mut names: Vec<_> = clients.iter().filter(is_radius).map(|it| &it.name).collect();
    names.retain(|name| using.contains(name) || now.contains(name));
    // In the order of `now`, or an unchanged form would seem changed.
    names.sort_by_cached_key(|name| (name.to_lowercase(), (*name).clone()));
    let hint = if names.is_empty() {
        "No RADIUS application uses this directory for primary authentication."
    } else {
        "RADIUS applications that use this directory for primary authentication."
    };
    Field::ticks("applications", "Applications", names.into_iter().map(|name| (name, name)))
        .hint(hint)
        .value(now.join("\n"))
}

fn terms(now: &OutagePlanSpec) -> [Field; 3] {
    let wide = |range: RangeInclusive<u32>| u64::from(*range.start())..=u64::from(*range.end());
    let starts = [
        (
            OutageTrigger::Manual.as_str(),
            "Manual",
            "An administrator starts the emergency, in the console or on a node's host.",
        ),
        (
            OutageTrigger::Automatic.as_str(),
            "Automatic",
            "The emergency starts when no node reaches the directory.",
        ),
    ];
    [
        Field::cards("start", "Start", starts).value(now.start.as_str()),
        Field::number("hours", "Maximum duration", wide(OUTAGE_HOURS), "hours")
            .hint("An emergency ends earlier if the directory responds. An active one is never extended.")
            .value(now.hours.to_string()),
        Field::number(
            "password_days",
            "Password hash lifetime",
            wide(OUTAGE_PASSWORD_DAYS),
            "days",
        )
        .hint("A sign-in with the directory password renews the hash about once a day.")
        .value(now.password_days.to_string()),
    ]
}

fn read(form: &FormData) -> Result<OutagePlanSpec, PageError> {
    Ok(OutagePlanSpec {
        groups: choice::chosen(form, "groups"),
        applications: form.ticked("applications"),
        start: form.choice("start")?,
        hours: form.parsed("hours")?,
        password_days: form.parsed("password_days")?,
    })
}

//! Exempts one user from the second factor, and removes that again.

use std::time::Duration;

use axum::extract::Path;
use axum::routing::post;
use watchword_api::{
    AccessRule, ApplicationAccess, ExemptUser, ExemptionTarget, ListPolicies, NO_END_DATE,
    UnexemptUser, UserExemptionSpec, UserExemptionView,
};
use watchword_sign_in::{PageError, PageResult};

use crate::console::component::{Card, Cell, Field, Table, Text, Tone, capital, sentence};
use crate::console::people::access;
use crate::console::people::help_desk::page;
use crate::console::people::person::{PersonRecord, page_of};
use crate::console::shared::days::DAY_MS;
use crate::console::shared::form_data::FormData;
use crate::console::shared::request::ConsoleRequest;
use crate::console::shared::route::{Route, get_or_post};

/// How long the form proposes that an exemption lasts.
const PROPOSED: Duration = Duration::from_millis(30 * DAY_MS);
/// An application and a policy may have the same name, so these begin the values of the field `target`.
const APPLICATION: &str = "application:";
const POLICY: &str = "policy:";

pub(crate) fn routes() -> Vec<Route> {
    vec![
        Route::new("/people/named/{name}/exempt", ExemptUser::NEEDS, get_or_post(add))
            .after_verification(),
        Route::new("/people/named/{name}/unexempt", UnexemptUser::NEEDS, post(remove)),
    ]
}

/// The card on the user's page, if the user has exemptions.
pub(super) fn card(
    cx: &ConsoleRequest,
    person: &PersonRecord,
    all: &[UserExemptionView],
) -> Option<Card> {
    let row = |one: &UserExemptionView| {
        let target = match &one.policy {
            Some(policy) => format!("{POLICY}{policy}"),
            None => format!("{APPLICATION}{}", one.application.as_deref().unwrap_or_default()),
        };
        let remove = person.post("Remove", "unexempt").field("target", target);
        let remove = remove.about(format!("exemption for {}", one.target_text()));
        vec![
            Cell::text(capital(&one.target_text())),
            one.until.as_deref().map_or(Cell::text("Never"), Cell::time),
            Cell::text(&one.reason).note(format!("by {}", one.granted_by)),
            Cell::actions(remove.when(cx.may::<UnexemptUser>())),
        ]
    };
    let warnings = all.iter().filter_map(UserExemptionView::warning);
    (!all.is_empty()).then(|| {
        Card::new("MFA exemptions")
            .with(Table::new(&["Applies to", "Expires", "Reason", "Actions"], all.iter().map(row)))
            .with_all(warnings.map(|text| Text::notice(Tone::Warn, "", sentence(&text))))
    })
}

async fn add(Path(name): Path<String>, cx: ConsoleRequest) -> PageResult {
    let person = PersonRecord::load(&cx, &name).await?;
    let (applications, policies) =
        futures::try_join!(access::load(&cx, &person), cx.call(ListPolicies {}))?;
    let policies =
        policies.iter().map(|it| (format!("{POLICY}{}", it.name), format!("Policy: {}", it.name)));
    let targets = [(String::new(), "Select an application or policy".to_owned())];
    let targets = targets.into_iter().chain(policies).chain(applications.iter().map(option));
    let fields = [
        Field::choice("target", "Applies to", targets).sent_as(&["application", "policy"]),
        Field::radios("ends", "Expiry", [("date", "On a date"), ("never", "No end date")])
            .value("date"),
        Field::end("until", "End date")
            .hint("The exemption expires at the end of this day, or after the selected duration.")
            .value(proposed_end(&cx.caller.today).unwrap_or_default())
            .only_if("ends", "date"),
        Field::text("reason", "Reason").hint("For example, a ticket number.").required(),
    ];
    let words = (
        "Exempt from MFA",
        "The user will sign in with only a password, and must still be in a group that the \
         application allows.",
    );
    cx.ask(page(&cx, &person, words, "Exempt user", fields), async {
        let form = cx.form();
        let ExemptionTarget { application, policy } = chosen_target(form)?;
        let (until, reason) = (chosen_end(form)?, form.get("reason").to_owned());
        let body = UserExemptionSpec { application, policy, until, reason };
        cx.call(ExemptUser { user: person.username(), body }).await?;
        cx.done(&person.page, "Exemption added.")
    })
    .await
}

async fn remove(Path(name): Path<String>, cx: ConsoleRequest) -> PageResult {
    let query = chosen_target(cx.form())?;
    cx.call(UnexemptUser { user: name.clone(), query }).await?;
    cx.done(&page_of(&name), "Exemption removed.")
}

fn option(one: &ApplicationAccess) -> (String, String) {
    let is_outsider = one.access.rule == AccessRule::NotInGroup;
    let note = if is_outsider { " (user not in an allowed group)" } else { "" };
    (format!("{APPLICATION}{}", one.application), format!("{}{note}", one.application))
}

fn chosen_target(form: &FormData) -> Result<ExemptionTarget, PageError> {
    let named = |kind: &str| form.get("target").strip_prefix(kind).map(str::to_owned);
    match (named(APPLICATION), named(POLICY)) {
        (None, None) => {
            Err(PageError::refused("select an application or policy").in_field("target"))
        }
        (application, policy) => Ok(ExemptionTarget { application, policy }),
    }
}

/// An empty date must not make an exemption permanent.
fn chosen_end(form: &FormData) -> Result<String, PageError> {
    if form.get("ends") == "never" {
        return Ok(NO_END_DATE.to_owned());
    }
    form.text("until").ok_or_else(|| {
        PageError::refused("enter an end date, or select “No end date”").in_field("until")
    })
}

fn proposed_end(today: &str) -> Option<String> {
    let end = humantime::parse_rfc3339(&format!("{today}T00:00:00Z")).ok()? + PROPOSED;
    Some(humantime::format_rfc3339(end).to_string().split_once('T')?.0.to_owned())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_form_proposes_thirty_days() {
        assert_eq!(proposed_end("2027-01-31").as_deref(), Some("2027-03-02"));
    }
}

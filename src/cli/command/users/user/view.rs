//! How users are printed: many as rows, and one with all details.

use watchword_api::{UserSourceView, UserState, UserView};
use watchword_core::user::Method;

use super::{annotation, guesses, standing};
use crate::command::users::methods::detail;
use crate::terminal::output::{Listing, counted, properties, table};

pub(super) fn listed(users: &[UserView]) -> Listing {
    let mut table =
        table(&["USER", "FULL NAME", "STATE", "PASSWORD", "METHODS", "GROUPS", "SOURCE"])
            .sparing(&["PASSWORD", "SOURCE", "GROUPS"]);
    for user in users {
        let kinds = user.devices.iter().map(|device| device.kind.as_str());
        table.add_row([
            user.username.clone(),
            user.full_name.clone(),
            state_word(user).to_owned(),
            if user.has_password { "yes" } else { "no" }.to_owned(),
            kinds.collect::<Vec<_>>().join(", "),
            user.groups.join(", "),
            user.source.as_ref().map(|source| source.name.clone()).unwrap_or_default(),
        ]);
    }
    table
}

/// An expired or inactive user counts as enabled in JSON, where released programs know only four states.
pub(crate) fn state_word(user: &UserView) -> &'static str {
    match user.state {
        UserState::Enabled if user.expired => "expired",
        UserState::Enabled if user.inactive_since.is_some() => "dormant",
        state => state.as_str(),
    }
}

pub(super) fn show(user: &UserView) -> Listing {
    let state = match &user.state_detail {
        Some(detail) => format!("{} {detail}", user.state),
        None => state_word(user).to_owned(),
    };
    let devices: Vec<String> = user
        .devices
        .iter()
        .map(|device| format!("{} {} {} {}", device.id, device.kind, detail(device), device.label))
        .collect();
    let mut listing = properties([
        ("user", user.username.clone()),
        ("id", user.id.clone()),
        ("aliases", user.aliases.join(", ")),
        ("name in applications", user.application_name.clone().unwrap_or_default()),
        ("full name", user.full_name.clone()),
        ("email", user.mail.clone()),
        ("groups", user.groups.join(", ")),
        ("language", user.language.clone().unwrap_or_else(|| "default".to_owned())),
        ("state", state),
        ("valid until", user.valid_until.clone().unwrap_or_else(|| "no end date".to_owned())),
        (
            "password",
            match (user.has_password, user.password_temporary) {
                (false, _) => "no",
                (true, false) => "yes",
                (true, true) => "yes; must be changed at next sign-in",
            }
            .to_owned(),
        ),
        ("MS-CHAPv2", if user.mschap { "yes" } else { "no" }.to_owned()),
        (
            "PIN",
            match (user.has_pin, user.pin_expired) {
                (false, _) => "no",
                (true, false) => "yes",
                (true, true) => "yes; must be changed at next sign-in",
            }
            .to_owned(),
        ),
        ("default method", user.method.map_or("any method", Method::name).to_owned()),
        (
            "bypass",
            match (&user.bypass_until, &user.bypass_detail) {
                (Some(until), Some(detail)) => format!("until {until}: {detail}"),
                _ => "no".to_owned(),
            },
        ),
        (
            "failed attempts",
            format!(
                "{}, {}",
                counted(user.password_failures, "password"),
                counted(user.passcode_failures, "passcode")
            ),
        ),
        ("created", user.created.clone()),
        ("methods", devices.join("\n")),
    ]);
    for (name, values) in &user.attributes {
        listing.add_rows(
            values.iter().map(|value| ["attribute".to_owned(), format!("{name}={value}")]),
        );
    }
    standing::add_rows(&mut listing, user);
    guesses::add_rows(&mut listing, user);
    annotation::add_rows(&mut listing, user);
    if let Some(source) = &user.source {
        add_source(&mut listing, source);
    }
    if let Some(groups) = &user.local_groups {
        listing.add_row(["groups added manually", &groups.join(", ")]);
    }
    listing
}

/// Adds where a user comes from.
fn add_source(listing: &mut Listing, source: &UserSourceView) {
    let rule = source.rule.map(|number| format!(", rule {number}")).unwrap_or_default();
    listing.add_row(["sync source", &format!("{}{rule}", source.name)]);
    if !source.entry.is_empty() {
        listing.add_row(["entry", &source.entry]);
    }
    listing.add_row(["read-only", &source.read_only.join(", ")]);
    if let Some(left) = &source.left {
        let deletion = source.deletion.as_ref().map(|at| format!("; will be deleted at {at}"));
        listing.add_row(["deprovisioned", &format!("{left}{}", deletion.unwrap_or_default())]);
    }
}

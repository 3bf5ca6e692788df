//! One person: why sign-ins fail, and the next step beside it.

use axum::extract::Path;
use watchword_admin::{AttemptView, AuditView, ConfirmationView, DeviceView, UserView};

use super::desk::{Desk, View, address, segment};
use super::part::{
    Action, Actions, Card, Cell, Columns, Live, Table, Text, Tone, capital, counted,
};
use super::sign_ins::{self, Records};
use super::{audit, overview};
use crate::nodes::Problem;
use crate::page::Shown;

pub(super) fn page_of(name: &str) -> String {
    format!("people/named/{}", segment(name))
}

/// A person, and where the page and the record are.
pub(super) struct Person {
    pub(super) user: UserView,
    pub(super) page: String,
    /// The path in the API.
    pub(super) path: String,
}

impl Person {
    pub(super) async fn called(desk: &Desk, name: &str) -> Result<Self, Problem> {
        let user: UserView = desk.api().get(&format!("/users/{}", segment(name))).await?;
        Ok(Self {
            page: page_of(&user.username),
            path: format!("/users/{}", segment(&user.username)),
            user,
        })
    }

    pub(super) fn name(&self) -> &str {
        shown_name(&self.user)
    }

    pub(super) fn method(&self, id: &str) -> Result<&DeviceView, Problem> {
        let found = self.user.devices.iter().find(|device| device.id == id);
        found.ok_or_else(|| {
            Problem::Gone(format!("{} does not have this method any more.", self.name()))
        })
    }

    fn link(&self, label: &str, page: &str) -> Action {
        Action::link(label, format!("{}/{page}", self.page))
    }

    /// A button for [`super::help::act`].
    fn button(&self, label: &str, act: &str) -> Action {
        Action::post(label, format!("{}/help", self.page)).field("act", act)
    }

    /// The latest records about the person, if the administrator may see them.
    async fn records<T: serde::de::DeserializeOwned>(
        &self,
        desk: &Desk,
        needs: &str,
        path: &str,
    ) -> Result<Option<Vec<T>>, Problem> {
        let records = desk
            .get_if::<Records<T>>(needs, &format!("{path}&user={}", segment(&self.user.username)))
            .await?;
        Ok(records.map(|records| records.items))
    }
}

pub(super) async fn show(Path(name): Path<String>, desk: Desk) -> Shown {
    let person = Person::called(&desk, &name).await?;
    let (attempts, confirmations, changes, mut alerts) = futures::try_join!(
        person.records::<AttemptView>(&desk, "logins.see", "/attempts?limit=10"),
        person.records::<AttemptView>(&desk, "logins.see", "/attempts?limit=8&events=true"),
        person.records::<AuditView>(&desk, "changes.see", "/events?limit=5"),
        overview::alerts(&desk),
    )?;
    // A sign-in that no node could decide leaves no record.
    alerts.retain(|alert| alert.kind.stops_logins());
    let user = &person.user;
    let known = [&user.username, &user.aliases.join(", "), &user.mail, &user.groups.join(", ")];
    let known: Vec<_> = known
        .into_iter()
        .filter(|text| !text.is_empty() && *text != person.name())
        .cloned()
        .collect();
    let mut view = View::new(person.name()).lead(known.join(" · ")).beside(standing(user));
    if let Some(id) = desk.query.given("verification") {
        let from = address("verification", [("user", &*user.username), ("verification", id)]);
        view = view.with(Live::once(from, verification(&desk, &user.username, id, 0).await?));
    }
    let view = view.with_all(findings(user, attempts.as_deref().unwrap_or_default()));
    let view = view
        .with_all(overview::notices(&desk, &alerts))
        .with_all(desk.may("users.help").then(|| actions(&person)));
    let all = |page| [Action::link("All", address(page, [("user", &*user.username)])).about(page)];
    let history = attempts
        .map(|attempts| Card::new("Sign-ins").offering(all("sign-ins")).with(history(&attempts)));
    let changes = changes.map(|changes| {
        Card::new("Changes").offering(all("audit")).with(audit::table(&changes, false))
    });
    // The step that has shown the number is no answer.
    let confirmations =
        confirmations.map(|all| all.into_iter().filter(|one| !one.continued).collect::<Vec<_>>());
    let confirmations = confirmations
        .filter(|all| !all.is_empty())
        .map(|all| Card::new("Confirmations").with(confirmed(&all)));
    let narrow = [
        Some(methods(&desk, &person)),
        confirmations,
        desk.may("users.help").then(|| account(&desk, &person)),
    ];
    desk.show(view.with(Columns {
        wide: history.into_iter().chain(changes).collect(),
        narrow: narrow.into_iter().flatten().collect(),
    }))
}

pub(super) fn shown_name(user: &UserView) -> &str {
    if user.full_name.is_empty() { &user.username } else { &user.full_name }
}

/// The state with its reason, as a button carries it.
pub(super) fn state_of(user: &UserView) -> String {
    format!("{} {}", user.state, user.state_detail.as_deref().unwrap_or_default()).trim().to_owned()
}

fn is_enrolled(user: &UserView) -> bool {
    user.devices.iter().any(|device| !["recovery", "questions"].contains(&&*device.kind))
}

/// Whether the person can sign in, in a word.
pub(super) fn standing(user: &UserView) -> Cell {
    match &*user.state {
        "enabled" if user.bypass_until.is_some() => Cell::pill(Tone::Warn, "with a bypass"),
        "enabled" if !is_enrolled(user) => Cell::pill(Tone::Warn, "no method yet"),
        "enabled" => Cell::pill(Tone::Good, "can sign in"),
        "locked" => Cell::pill(Tone::Bad, "locked out"),
        "disabled" => Cell::pill(Tone::Plain, "disabled"),
        other => Cell::pill(Tone::Bad, other),
    }
}

/// What keeps the person from signing in, each with the next step.
fn findings(user: &UserView, attempts: &[AttemptView]) -> Vec<Text> {
    let detail = user.state_detail.as_deref().unwrap_or_default();
    let ended = attempts.iter().rev().filter(|attempt| !attempt.continued);
    let refused: Vec<_> = ended.clone().take_while(|attempt| !attempt.accepted).collect();
    let worked = match ended.clone().find(|attempt| attempt.accepted) {
        Some(last) => format!(" The last sign-in that worked was at {}.", last.time),
        None => String::new(),
    };
    let state = match &*user.state {
        "disabled" => {
            Some(("Disabled.".to_owned(), "An administrator can enable the person under Edit."))
        }
        "blocked" => Some((format!("Blocked {detail}."), "Verify the caller before you unblock.")),
        "locked" => Some((
            format!("Locked out {detail}."),
            "There were too many wrong tries. Verify the caller before you unlock.",
        )),
        _ if !is_enrolled(user) && user.invited_until.is_some() => {
            Some(("No method yet.".to_owned(), "Ask the person to open the link on the phone."))
        }
        _ if !is_enrolled(user) => Some((
            "No method yet.".to_owned(),
            "Send an invitation, with which the person sets up the app.",
        )),
        _ => None,
    };
    // That the person is locked, blocked or disabled stands above. What has led to it may not.
    let is_state = |attempt: &AttemptView| {
        attempt.basis.starts_with("locked after")
            || ["user blocked", "user disabled", "user has no device"].contains(&&*attempt.basis)
    };
    let cause = refused.iter().find(|attempt| !is_state(attempt)).map(|last| {
        let times = refused.iter().filter(|attempt| attempt.basis == last.basis).count() as u64;
        let what = format!(
            "{}: {}, last at {}.",
            capital(&last.basis),
            counted(times, "time", "times"),
            last.time
        );
        Text::notice(Tone::Warn, what, format!("{}{worked}", last.advice))
    });
    let bypass = user.bypass_until.as_ref().map(|until| {
        Text::notice(
            Tone::Plain,
            format!("The next sign-in needs only the password, until {until}."),
            capital(user.bypass_detail.as_deref().unwrap_or_default()),
        )
    });
    let invitation = user.invited_until.as_ref().map(|until| {
        Text::notice(Tone::Plain, "Invited.", format!("The link works once, until {until}."))
    });
    state
        .map(|(what, next)| Text::notice(Tone::Bad, what, next))
        .into_iter()
        .chain(cause)
        .chain(bypass)
        .chain(invitation)
        .collect()
}

/// What a help desk does with a caller on the phone.
fn actions(person: &Person) -> Actions {
    let user = &person.user;
    let has_app = user.devices.iter().any(|device| device.kind == "app");
    let invite = person.button("Send an invitation", "invite");
    let lift = |label| person.button(label, "unlock").field("state", state_of(user));
    let unlock = lift("Unlock");
    let all = [
        person.button("Verify caller", "verify").first().when(has_app),
        (if has_app || !is_enrolled(user) { unlock } else { unlock.first() })
            .when(user.state == "locked"),
        lift("Unblock").when(user.state == "blocked"),
        Some(if is_enrolled(user) { invite } else { invite.first() }),
        person
            .button("Withdraw the invitation", "end-invitation")
            .when(user.invited_until.is_some()),
        match user.bypass_until {
            Some(_) => Some(person.button("Withdraw the bypass", "end-bypass")),
            None => person.link("One-time bypass", "bypass").when(user.state == "enabled"),
        },
        person.link("Replace phone", "replace").when(is_enrolled(user)),
        person.link("Block", "block").dangerous().when(user.state != "blocked"),
    ];
    Actions::new(all.into_iter().flatten())
}

/// How "verify caller" stands. Waits for the person for so many seconds.
pub(super) async fn verification(
    desk: &Desk,
    name: &str,
    id: &str,
    wait: u64,
) -> Result<Card, Problem> {
    let path = format!("/users/{}/verifications/{}?wait={wait}", segment(name), segment(id));
    let card = Card::new("Verify caller");
    let asked = Problem::unless_gone(desk.api().get::<ConfirmationView>(&path).await)?;
    Ok(match asked {
        Some(ConfirmationView { status, number, .. }) if status == "open" => {
            let again = address(&page_of(name), [("verification", id)]);
            card.with(Text::new("Read this number to the caller, who enters it in the app:"))
                .with_all(number.map(|number| Text::big(number.to_string())))
                .with(Text::quiet("The answer appears here.").link("Look again", again))
        }
        Some(ConfirmationView { status, time, .. }) if status == "confirmed" => {
            let when =
                time.map(|time| format!("The caller has confirmed it in the app at {time}."));
            card.with(Text::notice(Tone::Good, "It is them.", when.unwrap_or_default()))
        }
        refused => {
            let why = refused
                .and_then(|refused| refused.reason)
                .unwrap_or_else(|| "it has ended".to_owned());
            card.with(Text::notice(
                Tone::Bad,
                "Not verified.",
                format!("{}. Do not take the caller's word.", capital(&why)),
            ))
        }
    })
}

fn history(attempts: &[AttemptView]) -> Table {
    let row = |one: &AttemptView| {
        vec![
            Cell::text(&one.time),
            Cell::text(&one.application).note(&one.remote),
            sign_ins::result(one),
        ]
    };
    Table::new(&["When", "Application", "Result"], attempts.iter().rev().map(row))
        .otherwise("No sign-in of this person has reached a node.")
}

fn confirmed(attempts: &[AttemptView]) -> Table {
    let row = |one: &AttemptView| {
        let result = if one.accepted { "confirmed" } else { &one.basis };
        vec![Cell::text(&one.time).note(&one.text), Cell::pill(Tone::of(one.accepted), result)]
    };
    Table::new(&["When", "Result"], attempts.iter().rev().map(row))
}

/// The kind of a method, in people's words.
pub(super) fn kind_of(device: &DeviceView) -> &str {
    match &*device.kind {
        "totp" | "hotp" if device.serial.is_some() => "token",
        "totp" | "hotp" => "authenticator",
        "recovery" => "recovery codes",
        other => other,
    }
}

/// What tells a method from the person's others.
pub(super) fn name_of(device: &DeviceView) -> String {
    let which = device.number.as_ref().or(device.serial.as_ref()).unwrap_or(&device.label);
    capital(format!("{} {which}", kind_of(device)).trim())
}

fn methods(desk: &Desk, person: &Person) -> Card {
    let may_help = desk.may("users.help");
    let row = |device: &DeviceView| {
        let seconds = i64::from(device.drift_steps.unwrap_or(0))
            * i64::from(device.period_seconds.unwrap_or(0));
        let notes = [
            (seconds.abs() >= 60).then(|| {
                format!(
                    "its clock is {} min {}",
                    seconds.abs() / 60,
                    if seconds > 0 { "ahead" } else { "behind" }
                )
            }),
            device.codes_left.map(|left| format!("{left} left")),
            (device.used == Some(false)).then(|| "never used".to_owned()),
            Some(format!("added {}", device.created)),
        ];
        let link = |label, page| person.link(label, &address(page, [("method", &*device.id)]));
        let actions = [
            link("Resync", "resync").when(device.algorithm.is_some()),
            person.button("Test", "test").field("method", &device.id).when(device.number.is_some()),
            Some(link("Remove", "remove")),
        ];
        let actions = actions
            .into_iter()
            .flatten()
            .filter(|_| may_help)
            .map(|action| action.about(name_of(device)));
        vec![
            Cell::text(name_of(device))
                .note(notes.into_iter().flatten().collect::<Vec<_>>().join(" · ")),
            Cell::actions(actions),
        ]
    };
    let more = [
        person.link("Give a token", "token").when(may_help),
        person.link("Add a telephone", "phone").when(desk.may("users.edit")),
    ];
    let table = Table::new(&["Method", "Actions"], person.user.devices.iter().map(row));
    Card::new("Methods").with(table).with(Actions::small(more.into_iter().flatten()))
}

fn account(desk: &Desk, person: &Person) -> Card {
    let edits = [
        person.link("Edit", "edit"),
        person.link("New PIN", "pin"),
        person.link("Delete", "delete").dangerous(),
    ];
    let actions = [person.button("Sign out everywhere", "sign-out")]
        .into_iter()
        .chain(edits.into_iter().filter(|_| desk.may("users.edit")));
    let pin = if person.user.has_pin { "Has a PIN. " } else { "" };
    Card::new("Account")
        .with(Text::quiet(format!("{pin}Added {}.", person.user.created)))
        .with(Actions::small(actions))
}

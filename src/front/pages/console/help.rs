//! What a help desk does for one person.

use axum::extract::Path;
use serde_json::json;
use watchword_admin::{ConfirmationView, Invitation, ProviderReport};

use super::desk::{Desk, View, address, segment};
use super::part::{Action, Actions, Card, Field, Form, Secret, Text, Tone, sentence};
use super::person::{Person, name_of, state_of};
use crate::nodes::Problem;
use crate::page::Shown;

/// How long an invitation lasts. People read their mail within a day.
pub(super) const INVITATION_SECONDS: u64 = 24 * 3_600;

/// What takes one click.
pub(super) async fn act(Path(name): Path<String>, desk: Desk) -> Shown {
    let (person, api) = (Person::called(&desk, &name).await?, desk.api());
    let Person { page, path, .. } = &person;
    let (part, news) = match desk.form().get("act") {
        "verify" => {
            let asked: ConfirmationView = api.start(&format!("{path}/verifications")).await?;
            let why = || {
                format!(
                    "The person cannot be asked in the app: {}.",
                    asked.reason.as_deref().unwrap_or("it was refused")
                )
            };
            let id = asked.id.as_deref().ok_or_else(|| Problem::Refused(why()))?;
            return Ok(desk.visitor.go(&address(page, [("verification", id)])));
        }
        "invite" => return invite(&desk, &person, None).await,
        "test" => {
            let phone = person.method(desk.form().get("method"))?;
            let report: ProviderReport = api.start(&format!("/methods/{}/test", phone.id)).await?;
            return desk
                .show(tested(format!("Test: {}", name_of(phone)), &report).with(back(&person)));
        }
        // A block has a reason that somebody should read first.
        "unlock" if desk.form().get("state") != state_of(&person.user) => {
            return desk
                .done(page, "Nothing was done, because this has changed meanwhile. Look again.");
        }
        "unlock" => ("block", "The person can sign in again."),
        "end-bypass" => ("bypass", "The bypass is withdrawn."),
        "end-invitation" if person.user.invited_until.is_none() => {
            let news = "Nothing was done: the link was used, or has expired. Look at the methods.";
            return desk.done(page, news);
        }
        "end-invitation" => ("enrolments", "The invitation is withdrawn."),
        "sign-out" => ("sessions", "The person is signed out of the portal and the console."),
        _ => return Err(Problem::Refused("There is no such action.".to_owned())),
    };
    api.delete(&format!("{path}/{part}")).await?;
    desk.done(page, news)
}

/// What has become of a text or a call.
pub(super) fn tested(title: String, report: &ProviderReport) -> View {
    let result = if report.delivered { "It went out." } else { "It did not get through." };
    View::new(title).with(Text::notice(
        Tone::of(report.delivered),
        result,
        sentence(&report.detail),
    ))
}

pub(super) fn back(person: &Person) -> Actions {
    Actions::new([Action::link(format!("Back to {}", person.name()), &person.page)])
}

/// Mails the link to the known address. Only if that fails does the help desk see the code: a caller who
/// is somebody else must not get it for the asking.
async fn invite(desk: &Desk, person: &Person, replaces: Option<&str>) -> Shown {
    let (api, path) = (desk.api(), format!("{}/enrolments", person.path));
    let spec = |mail| json!({"seconds": INVITATION_SECONDS, "mail": mail, "replaces": replaces});
    let invitation = match api.post::<Invitation>(&path, spec(true)).await {
        Err(Problem::Refused(why)) => {
            Invitation { unsent: Some(why), ..api.post(&path, spec(false)).await? }
        }
        invitation => invitation?,
    };
    let old = if replaces.is_some() {
        " The old phone is switched off when the new one is set up."
    } else {
        ""
    };
    let Invitation { code, expires, url, unsent } = invitation;
    let Some(why) = unsent else {
        return desk.done(
            &person.page,
            &format!(
                "The link has gone to {}. It works once, until {expires}.{old}",
                person.user.mail
            ),
        );
    };
    let card = Card::of(Text::new(format!(
        "Make sure who is calling, then read this code aloud. It works once, until {expires}.{old}"
    )));
    let link = url.map(|url| {
        Text::quiet(format!(
            "The person opens {} on the phone, and enters it there.",
            url.split('#').next().unwrap_or_default()
        ))
    });
    let view = View::new(format!("Invitation for {}", person.name())).with(Text::notice(
        Tone::Warn,
        "No mail went out.",
        sentence(&why),
    ));
    desk.show(view.with(card.with(Secret { text: code }).with_all(link)).with(back(person)))
}

/// A page with one form about the person.
pub(super) fn page(
    desk: &Desk,
    person: &Person,
    (title, lead): (&str, &str),
    button: &str,
    fields: impl IntoIterator<Item = Field>,
) -> View {
    let form = Form::new(desk, button, fields).back(&person.page);
    View::new(format!("{title}: {}", person.name())).lead(lead).with(Card::of(form))
}

pub(super) async fn bypass(Path(name): Path<String>, desk: Desk) -> Shown {
    let person = Person::called(&desk, &name).await?;
    let reasons =
        ["Phone left at home", "Phone lost or broken", "No signal", "Token does not work"];
    let minutes = [("5", "5 minutes"), ("15", "15 minutes"), ("60", "1 hour"), ("480", "8 hours")];
    let fields = [
        Field::choice("reason", "Reason", reasons.map(|reason| (reason, reason))),
        Field::text("other", "Another reason")
            .hint("If none of those fits, or for the number of a ticket."),
        Field::choice("minutes", "It can be used for", minutes),
    ];
    let words = (
        "One-time bypass",
        "The next sign-in needs only the password. Make sure who is calling first.",
    );
    desk.ask(page(&desk, &person, words, "Allow one sign-in", fields), async {
        let form = desk.form();
        let spec = json!({"reason": form.given("other").unwrap_or(form.get("reason")), "seconds": form.number("minutes")?.saturating_mul(60)});
        desk.api().tell(&format!("{}/bypass", person.path), spec).await?;
        desk.done(&person.page, "Ask the person to sign in now.")
    })
    .await
}

pub(super) async fn block(Path(name): Path<String>, desk: Desk) -> Shown {
    let person = Person::called(&desk, &name).await?;
    let words =
        ("Block", "Each sign-in is refused until somebody unblocks the person, or the block ends.");
    desk.ask(
        page(&desk, &person, words, "Block", [Field::text("reason", "Reason").required()]),
        async {
            desk.api()
                .tell(
                    &format!("{}/block", person.path),
                    json!({"reason": desk.form().get("reason")}),
                )
                .await?;
            desk.done(&person.page, "The person is blocked.")
        },
    )
    .await
}

pub(super) async fn replace_phone(Path(name): Path<String>, desk: Desk) -> Shown {
    let person = Person::called(&desk, &name).await?;
    let mut methods: Vec<_> = person
        .user
        .devices
        .iter()
        .filter(|one| one.codes_left.is_none() && one.questions.is_none())
        .collect();
    methods.sort_by_key(|device| device.kind != "app");
    let fields = [
        Field::choice(
            "method",
            "The old phone",
            methods.iter().map(|device| (&device.id, name_of(device))),
        ),
        Field::check("lost", "It is lost or stolen: switch it off now", false),
    ];
    let words = (
        "Replace phone",
        "The person gets a link to set up the new phone. The old one works until then.",
    );
    desk.ask(page(&desk, &person, words, "Send the link", fields), async {
        let old = &person.method(desk.form().get("method"))?.id;
        let is_lost = desk.form().has("lost");
        if is_lost {
            desk.api().delete(&format!("/methods/{old}")).await?;
        }
        invite(&desk, &person, (!is_lost).then_some(old)).await
    })
    .await
}

pub(super) async fn resync(Path(name): Path<String>, desk: Desk) -> Shown {
    let person = Person::called(&desk, &name).await?;
    let token = person.method(desk.query.get("method"))?;
    let fields = [
        Field::text("first", "The code that it shows now").required(),
        Field::text("second", "The next code").required(),
    ];
    let words = (
        "Resync",
        &*format!("{}. Two codes in a row tell the nodes where it stands.", name_of(token)),
    );
    desk.ask(page(&desk, &person, words, "Resync", fields), async {
        let codes = json!({"first": desk.form().get("first"), "second": desk.form().get("second")});
        desk.api().tell(&format!("/methods/{}/resync", token.id), codes).await?;
        desk.done(&person.page, "It is in step again. The person signs in with the next code.")
    })
    .await
}

pub(super) async fn remove_method(Path(name): Path<String>, desk: Desk) -> Shown {
    let person = Person::called(&desk, &name).await?;
    let method = person.method(desk.query.get("method"))?;
    let path = format!("/methods/{}", method.id);
    let what = match method.serial {
        Some(_) => {
            "It stops working at once, and goes back to stock. The person is signed out of the portal."
        }
        None => {
            "It stops working at once, and cannot be brought back. The person is signed out of the portal."
        }
    };
    desk.ask(
        desk.warning(
            format!("Remove “{}” from {}?", name_of(method), person.name()),
            what,
            "Remove it",
            &person.page,
        ),
        async {
            match method.serial {
                Some(_) => {
                    desk.api().tell(&format!("{path}/user"), json!({"username": null})).await?
                }
                None => desk.api().delete(&path).await?,
            }
            desk.done(&person.page, "The method is removed.")
        },
    )
    .await
}

pub(super) async fn give_token(Path(name): Path<String>, desk: Desk) -> Shown {
    let person = Person::called(&desk, &name).await?;
    let words = (
        "Give a token",
        "The token must be in stock. An administrator imports tokens by: watchword device import",
    );
    desk.ask(
        page(&desk, &person, words, "Give it", [Field::text("serial", "Serial number").required()]),
        async {
            let path = format!("/methods/{}/user", segment(desk.form().get("serial")));
            desk.api().tell(&path, json!({"username": person.user.username})).await?;
            desk.done(&person.page, "The person can sign in with this token.")
        },
    )
    .await
}

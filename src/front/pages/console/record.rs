//! Adds, changes and deletes a person.

use axum::extract::Path;
use serde_json::{Value, json};
use watchword_admin::{PinView, UserView};

use super::desk::{Desk, Fields, View};
use super::help::{back, page};
use super::part::{Card, Field, Form, Secret, Text};
use super::person::{Person, page_of};
use crate::page::Shown;

/// The fields of a person, with what they hold now.
fn fields(user: Option<&UserView>) -> Vec<Field> {
    let now = |field: fn(&UserView) -> String| user.map(field).unwrap_or_default();
    let password = match user {
        Some(_) => "Leave it empty to keep what there is.",
        None => "Leave it empty if a directory knows the password.",
    };
    vec![
        Field::text("username", "Name for signing in")
            .value(now(|user| user.username.clone()))
            .required(),
        Field::text("full_name", "Full name").value(now(|user| user.full_name.clone())),
        Field::text("mail", "Mail address").value(now(|user| user.mail.clone())),
        Field::lines("groups", "Groups")
            .hint("One a line.")
            .value(now(|user| user.groups.join("\n"))),
        Field::secret("password", "Password").hint(password),
    ]
}

/// The API calls the switch `disabled` for a new person, and `enabled` for a change.
fn written(form: &Fields, (switch, is_on): (&str, bool)) -> Value {
    json!({
        "username": form.get("username"),
        "full_name": form.get("full_name"),
        "mail": form.get("mail"),
        "groups": form.lines("groups"),
        "password": form.secret("password"),
        switch: is_on,
    })
}

pub(super) async fn add(desk: Desk) -> Shown {
    let form = Form::new(&desk, "Add the person", fields(None)).back("people");
    desk.ask(View::new("Add a person").with(Card::of(form)), async {
        let user: UserView =
            desk.api().post("/users", written(desk.form(), ("disabled", false))).await?;
        desk.done(&page_of(&user.username), "The person is added.")
    })
    .await
}

pub(super) async fn edit(Path(name): Path<String>, desk: Desk) -> Shown {
    let person = Person::called(&desk, &name).await?;
    let user = &person.user;
    let enabled = Field::check("enabled", "The person may sign in", user.state != "disabled");
    let (form, edit) = Form::editing(&desk, fields(Some(user)).into_iter().chain([enabled]));
    desk.ask(
        View::new(format!("Edit: {}", person.name())).with(Card::of(form.back(&person.page))),
        async {
            let wanted = written(desk.form(), ("enabled", desk.form().has("enabled")));
            desk.api().patch(&person.path, edit.of(wanted)?).await?;
            desk.done(&page_of(desk.form().get("username")), "It is saved.")
        },
    )
    .await
}

pub(super) async fn add_phone(Path(name): Path<String>, desk: Desk) -> Shown {
    let person = Person::called(&desk, &name).await?;
    let fields = [
        Field::text("number", "Telephone number")
            .hint("With its country's code, such as +44 20 7946 0123.")
            .required(),
        Field::choice(
            "contact",
            "The person is asked by",
            [("text", "A text"), ("call", "A call")],
        ),
    ];
    desk.ask(page(&desk, &person, ("Add a telephone", ""), "Add it", fields), async {
        let spec =
            json!({"number": desk.form().get("number"), "contact": desk.form().get("contact")});
        desk.api().tell(&format!("{}/phones", person.path), spec).await?;
        desk.done(&person.page, "The telephone is added. Test it now.")
    })
    .await
}

pub(super) async fn new_pin(Path(name): Path<String>, desk: Desk) -> Shown {
    let person = Person::called(&desk, &name).await?;
    let words = (
        "New PIN",
        "The nodes draw a PIN in place of any earlier one. The person must choose another at the next sign-in.",
    );
    desk.ask(page(&desk, &person, words, "Draw a PIN", []), async {
        let new: PinView =
            desk.api().post(&format!("{}/pin", person.path), json!({"temporary": true})).await?;
        let card = Card::of(Text::new("Tell it to the person. It is shown only now."))
            .with(Secret { text: new.pin });
        desk.show(View::new(format!("New PIN: {}", person.name())).with(card).with(back(&person)))
    })
    .await
}

pub(super) async fn delete(Path(name): Path<String>, desk: Desk) -> Shown {
    let person = Person::called(&desk, &name).await?;
    let what = "All methods end, and tokens go back to stock. This cannot be undone. To keep the methods, disable the person under Edit.";
    desk.ask(
        desk.warning(format!("Delete {}?", person.name()), what, "Delete the person", &person.page),
        async {
            desk.api().delete(&person.path).await?;
            desk.done("people", &format!("{} is deleted.", person.name()))
        },
    )
    .await
}

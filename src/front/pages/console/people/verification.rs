//! A help desk makes sure who is calling, by any of the person's methods.

use axum::extract::Path;
use axum::routing::post;
use watchword_api::{
    ConfirmationState, ConfirmationView, DeviceType, DeviceView, LoginStep, NoFields, ReasonCode,
    ShowVerification, UserView, VerificationMethod, VerificationSpec, VerifyByMethod, VerifyCaller,
    Wait,
};
use watchword_sign_in::{PageError, PageResult};

use crate::console::component::{Action, Actions, Card, Field, Form, Text, Tone, View, capital};
use crate::console::people::person::{PersonRecord, kind_of, page_of};
use crate::console::shared::request::ConsoleRequest;
use crate::console::shared::route::{Route, get_or_post};
use crate::console::shared::url::address;

pub(crate) fn routes() -> Vec<Route> {
    vec![
        Route::new("/people/named/{name}/verify", VerifyByMethod::NEEDS, get_or_post(verify)),
        Route::new("/people/named/{name}/verify-in-app", VerifyCaller::NEEDS, post(verify_in_app)),
    ]
}

/// The button on the person's page. The app comes first: it needs no typing, and shows who asks.
pub(crate) fn button(person: &PersonRecord) -> Option<Action> {
    let user = &person.user;
    match has(user, DeviceType::App) {
        true => Some(in_app(person, "Verify caller")),
        false => person.link("Verify caller", "verify").when(
            user.devices.iter().any(shows_codes)
                || has(user, DeviceType::Text)
                || has(user, DeviceType::Call),
        ),
    }
}

fn in_app(person: &PersonRecord, label: &str) -> Action {
    Action::post(label, format!("{}/verify-in-app", person.page))
}

fn has(user: &UserView, kind: DeviceType) -> bool {
    user.devices.iter().any(|device| device.kind == kind)
}

fn shows_codes(device: &DeviceView) -> bool {
    matches!(
        device.kind,
        DeviceType::Totp | DeviceType::Hotp | DeviceType::App | DeviceType::Recovery
    )
}

async fn verify_in_app(Path(name): Path<String>, cx: ConsoleRequest) -> PageResult {
    let person = PersonRecord::load(&cx, &name).await?;
    let asked = cx.call(VerifyCaller { user: person.username(), body: NoFields {} }).await?;
    let id = asked.id.ok_or_else(|| {
        let why = asked.reason.as_deref().unwrap_or("it was refused");
        PageError::refused(format!("The person cannot be asked in the app: {why}."))
    })?;
    Ok(cx.visitor.redirect(&address(&person.page, [("verification", &*id)])))
}

async fn verify(Path(name): Path<String>, cx: ConsoleRequest) -> PageResult {
    let person = PersonRecord::load(&cx, &name).await?;
    let here = format!("{}/verify", person.page);
    let none = "The person has no method that can be checked in a call. Call back on a number that you know.";
    let view = View::new(format!("Verify caller: {}", person.name()))
        .lead("Make sure who is calling before you change anything.")
        .with_all(button(&person).is_none().then(|| Text::notice(Tone::Warn, "", none)))
        .with_all(code_card(&cx, &person, &here))
        .with_all(phone_card(&person, &here));
    cx.ask(view, async {
        let form = cx.form();
        let method = form.choice("method")?;
        let body =
            VerificationSpec { method, passcode: form.text("passcode"), id: form.text("id") };
        let asked = match cx.call(VerifyByMethod { user: person.username(), body }).await {
            Err(PageError::NotFound(_)) => {
                return Err(PageError::refused("that code has expired. Send a new one"));
            }
            asked => asked?,
        };
        let id = asked.id.as_deref().unwrap_or_default();
        match (asked.status, asked.asks) {
            (ConfirmationState::Confirmed, _) => {
                cx.done(&person.page, "It is them. The code was right, and is now used up.")
            }
            (ConfirmationState::Refused, _) => {
                let why = asked.reason.as_deref().unwrap_or("it was refused");
                let advice = if asked.reason_code.is_some_and(ReasonCode::is_lockout) {
                    "No code is checked until the lock ends. Use the app if the person has it, or \
                     call back on a number that you know"
                } else {
                    "Do not take the caller's word"
                };
                Err(PageError::refused(format!("not verified: {why}. {advice}"))
                    .in_field("passcode"))
            }
            (ConfirmationState::Open, Some(LoginStep::Text)) => {
                Ok(cx.visitor.redirect(&address(&here, [("texted", id)])))
            }
            (ConfirmationState::Open, Some(LoginStep::Call | LoginStep::Reply)) => {
                Ok(cx.visitor.redirect(&address(&person.page, [("verification", id)])))
            }
            (ConfirmationState::Open, Some(LoginStep::Passcode))
                if method == VerificationMethod::Passcode =>
            {
                Err(PageError::refused(
                    "not verified yet: a site is cut off, so only every second code works. Ask the \
                     caller for the next one",
                ))
            }
            // The nodes ask for a token's code instead.
            (ConfirmationState::Open, _) => Err(PageError::refused(
                "no provider reaches the phone. Ask the caller for a code of another method",
            )),
        }
    })
    .await
}

/// The form for a code that the caller reads aloud.
fn code_card(cx: &ConsoleRequest, person: &PersonRecord, here: &str) -> Option<Card> {
    let texted = cx.query.given("texted");
    let mut kinds: Vec<_> =
        person.user.devices.iter().filter(|it| shows_codes(it)).map(kind_of).collect();
    kinds.sort_unstable();
    kinds.dedup();
    let (title, hint) = match texted {
        Some(_) => {
            ("A code is on its way to the phone", "From the text. It has one try.".to_owned())
        }
        None if kinds.is_empty() => return None,
        None => ("Ask for a code", format!("From the {}.", kinds.join(" or the "))),
    };
    let pin = if person.user.has_pin { " Never ask for the PIN." } else { "" };
    let fields = [
        Field::hidden("method", "passcode"),
        Field::hidden("id", texted.unwrap_or_default()),
        Field::text("passcode", "The code that the caller reads to you")
            .hint(format!("{hint}{pin}"))
            .required(),
    ];
    // The next try is without the text, whose code has ended.
    let form = Form::new(cx, "Check the code", fields).to(here).back(&person.page);
    let rules = "A right code is used up. Wrong codes count towards locking the person out.";
    Some(Card::new(title).with(Text::quiet(rules)).with(form))
}

/// The ways in which the nodes can ask the person.
fn phone_card(person: &PersonRecord, here: &str) -> Option<Card> {
    let by = |label: &str, method: &str, kind| {
        Action::post(label, here).field("method", method).when(has(&person.user, kind))
    };
    let actions = [
        in_app(person, "Ask in the app").when(has(&person.user, DeviceType::App)),
        by("Send a text", "text", DeviceType::Text),
        by("Call the phone", "call", DeviceType::Call),
    ];
    let actions: Vec<_> = actions.into_iter().flatten().collect();
    (!actions.is_empty()).then(|| Card::new("Ask the person's phone").with(Actions::small(actions)))
}

/// How a verification stands that the person answers on the phone. Waits for so many seconds.
pub(crate) async fn progress(
    cx: &ConsoleRequest,
    name: &str,
    id: &str,
    wait: u64,
) -> Result<Card, PageError> {
    let show = ShowVerification { user: name.into(), id: id.into(), query: Wait { wait } };
    let other_way = Action::link("Verify another way", format!("{}/verify", page_of(name)));
    let other_way = Actions::small([other_way]);
    let card = Card::new("Verify caller");
    let asked = PageError::optional(cx.call(show).await)?;
    Ok(match asked {
        Some(ConfirmationView { status: ConfirmationState::Open, asks, number, .. }) => {
            let again = address(&page_of(name), [("verification", id)]);
            let next = match asks {
                None => "Read this number to the caller, who enters it in the app:",
                Some(LoginStep::Call) => {
                    "The person's phone rings. Ask the caller to answer, and to approve."
                }
                Some(LoginStep::Reply) => "A text is on its way. Ask the caller to reply to it.",
                Some(_) => "The phone could not be asked in this way. Try another.",
            };
            card.with(Text::new(next))
                .with_all(number.map(|number| Text::big(number.to_string())))
                .with(Text::quiet("The answer appears here.").link("Look again", again))
                .with(other_way)
        }
        Some(ConfirmationView { status: ConfirmationState::Confirmed, time, .. }) => {
            let when = time.map(|time| format!("The caller confirmed it on the phone at {time}."));
            card.with(Text::notice(Tone::Good, "It is them.", when.unwrap_or_default()))
        }
        refused => {
            let why = refused.and_then(|refused| refused.reason);
            let why = capital(why.as_deref().unwrap_or("it has ended"));
            let advice = format!("{why}. Do not take the caller's word.");
            card.with(Text::notice(Tone::Bad, "Not verified.", advice)).with(other_way)
        }
    })
}

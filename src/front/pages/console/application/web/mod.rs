//! Web applications, whose people sign in on Watchword's own pages, and what their forms have in common.

pub(super) mod claims;
pub(super) mod entra;
mod mapping;
pub(super) mod oidc;
pub(super) mod proxy;
pub(super) mod saml;
pub(super) mod signing_key;

use watchword_api::{ClientView, WHOLE_SESSION_SECONDS};

use crate::console::application::kind::Kind;
use crate::console::component::{Changes, Field, Mistake, duration};
use crate::console::shared::form_data::FormData;

/// What the form offers as the age of a second factor, until somebody chooses another.
const USUAL_AGE_MINUTES: u64 = 60;

/// The field for the link in the portal. `example` says what to enter.
pub(super) fn launch_url_field(example: &str) -> Field {
    Field::text("launch_url", "Launch URL")
        .hint(format!("Optional. {example} The portal lists the application with this link."))
}

/// The same field for any application of this kind, if it has one.
pub(super) fn launch_url_field_of(kind: &Kind, now: &ClientView) -> Option<Field> {
    let url = now.launch_url.as_deref().unwrap_or_default();
    kind.policy.is_web.then(|| launch_url_field("The page where users start.").value(url))
}

/// The fields that say how long a second factor counts which somebody has shown in this browser.
pub(super) fn age_fields(now: &ClientView) -> [Field; 2] {
    let ways = [
        ("session", "Once per session"),
        ("limited", "After a set interval"),
        ("never", "At every sign-in"),
    ];
    let (way, minutes) = match now.second_factor_seconds {
        None => ("session", USUAL_AGE_MINUTES),
        Some(0) => ("never", USUAL_AGE_MINUTES),
        Some(seconds) => ("limited", seconds.div_ceil(60)),
    };
    [
        Field::radios("reuse", "MFA prompt frequency", ways).value(way),
        Field::number("reuse_for", "Prompt interval", 1..=WHOLE_SESSION_SECONDS / 60, "minutes")
            .value(minutes.to_string())
            .only_if("reuse", "limited"),
    ]
}

/// The age in these fields, in seconds. `None`: it is the same as before, or the form has none.
pub(super) fn read_age(changes: &Changes<'_>) -> Result<Option<u64>, Mistake> {
    if changes.text("reuse").or_else(|| changes.text("reuse_for")).is_none() {
        return Ok(None);
    }
    Ok(match changes.form.get("reuse") {
        "session" => Some(WHOLE_SESSION_SECONDS),
        "never" => Some(0),
        "limited" => {
            let mistake = |_| Mistake { field: "reuse_for", text: "Enter a whole number" };
            Some(changes.form.number("reuse_for").map_err(mistake)?.saturating_mul(60))
        }
        _ => None,
    })
}

/// The age in words.
pub(super) fn age_in_words(client: &ClientView) -> String {
    match client.second_factor_seconds {
        None => "Once per session".to_owned(),
        Some(0) => "At every sign-in".to_owned(),
        Some(seconds) => format!("After {}", duration(seconds.saturating_mul(1_000))),
    }
}

/// The field for the client ID, which is the name unless somebody wants another.
fn client_id_field(now: Option<&str>) -> Field {
    let field = Field::text("client_id", "Client ID");
    match now {
        Some(id) => {
            field.hint("If you change the client ID, also update it in the application.").value(id)
        }
        None => field.hint("Optional. Defaults to the application name."),
    }
}

fn signal_field(is_on: bool) -> Field {
    Field::switch("phishing_resistant_signal", "Phishing-resistant signal", is_on).hint(
        "Reports passkey sign-ins as phishing-resistant, and lets the application request that.",
    )
}

fn read_signal(changes: &Changes<'_>, is_new: bool) -> Option<bool> {
    changes.read("phishing_resistant_signal", FormData::has).filter(|is_on| *is_on || !is_new)
}

fn signal_fact(is_on: bool) -> (&'static str, String) {
    ("Phishing-resistant signal", if is_on { "On" } else { "" }.to_owned())
}

/// A text that was changed. A new application leaves out an empty one, and so gets the default.
fn changed_text(changes: &Changes<'_>, name: &str, is_new: bool) -> Option<String> {
    changes.text(name).filter(|text| !(is_new && text.is_empty()))
}

/// The label of the option with this value, or else the value.
fn label_of<'a>(options: &[(&str, &'a str)], value: &'a str) -> &'a str {
    options.iter().find(|(one, _)| *one == value).map_or(value, |(_, label)| label)
}

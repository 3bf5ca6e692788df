//! What a script for the predecessor's SOAP service needs. Such a script is a program like any other.

use watchword_api::{
    ClientType, ClientView, EditSettings, ListSettings, PasswordSources, SOAP_PATH,
};
use watchword_sign_in::PageError;

use crate::console::application::is_built_in;
use crate::console::component::{Action, Card, Cell, Facts, Text};
use crate::console::shared::request::ConsoleRequest;
use crate::console::shared::url::address;

const SETTING: &str = "soap.enabled";

/// The card on the page of a program.
pub(super) async fn card(
    cx: &ConsoleRequest,
    client: &ClientView,
) -> Result<Option<Card>, PageError> {
    if client.kind != ClientType::Sdk || is_built_in(client) || !cx.may::<ListSettings>() {
        return Ok(None);
    }
    let settings = cx.call(ListSettings {}).await?.settings;
    let is_on = settings.iter().any(|one| one.key == SETTING && one.value == "1");
    let (label, value) = if is_on { ("Disable", "0") } else { ("Enable", "1") };
    let switch = Action::post(label, address("settings/change", [("key", SETTING)]));
    let switch = switch.field("value", value).about("the SOAP service for all API applications");
    let card = Card::new("Legacy SOAP service").offering(switch.when(cx.may::<EditSettings>()));
    if !is_on {
        let text = "Disabled. Required only for scripts that call the Azure MFA Server Web Service SDK \
         (PfWsSdk.asmx).";
        return Ok(Some(card.with(Text::quiet(text))));
    }
    let Ok(PasswordSources(sources)) = client.first_factor.parse();
    let logins = if sources.is_empty() {
        "PfAuthUser (the script verifies the password)"
    } else {
        "CombinedAuthUser (the script sends the password)"
    };
    let facts = [
        ("URL", Cell::copyable(format!("{}{SOAP_PATH}", cx.origin))),
        ("Username", Cell::text("Any value")),
        ("Password", Cell::text("An API key for this application")),
        ("Sign-in operation", Cell::text(logins)),
    ];
    let facts = Facts::of_cells(facts.map(|(name, cell)| (name.to_owned(), cell)));
    // No warning: most programs are no such scripts, and should keep number matching.
    let hint = "SOAP does not support number matching. Disable number matching if scripts use this \
     application to authenticate users.";
    let hint = client.number_matching.then(|| Text::quiet(hint));
    let lead = Text::quiet("Enabled for all API applications.");
    Ok(Some(card.with(lead).with(facts).with_all(hint)))
}

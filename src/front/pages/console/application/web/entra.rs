//! Microsoft Entra, which checks the password and asks Watchword for the second factor.

use watchword_api::{ClientProtocol, ClientSetup, ClientView, EntraClientChange};

use super::{changed_text, client_id_field, label_of};
use crate::console::application::kind::{Kind, KindFields};
use crate::console::application::policy::PolicyChoices;
use crate::console::component::{Card, Changes, Facts, Field, Mistake, Text, Tone};
use crate::console::shared::form_data::FormData;
use crate::console::shared::request::ConsoleRequest;

const CLOUDS: [(&str, &str); 3] =
    [("global", "Global"), ("us-gov", "US Government"), ("china", "China (operated by 21Vianet)")];

pub(in crate::console::application) const KIND: Kind = Kind {
    protocol: "Entra External MFA",
    noun: "Microsoft Entra",
    examples: "MFA for Microsoft 365 and other applications that use Entra ID.",
    next: ("", "Application added. Enter these values in the Entra admin center."),
    test: ("sign-in", ""),
    policy: PolicyChoices { checks_password: false, ..PolicyChoices::WEB },
    fields,
    read,
    cards,
};

/// The result of the check of Entra's rules. `None`: it is another kind of application.
pub(in crate::console::application) fn rules_card(
    client: &ClientView,
    setup: &ClientSetup,
) -> Option<Card> {
    client.entra.as_ref()?;
    let result = match setup.warnings.is_empty() {
        true => Text::notice(Tone::Good, "No issues found.", ""),
        false => Text::notice(Tone::Warn, "See the warnings at the top of this page.", ""),
    };
    let rules = "Microsoft Entra ID requires a public HTTPS URL and a certificate from a public CA. Allow \
     time for it to retrieve the signing key. Watchword cannot check whether your firewall \
     allows inbound connections from Microsoft.";
    Some(Card::new("Entra requirements").with(result).with(Text::quiet(rules)))
}

fn fields(now: Option<&ClientView>) -> KindFields {
    let now = now.and_then(|client| client.entra.as_ref());
    let app = Field::text("app_id", "Application (client) ID")
        .hint(
            "Create an app registration for Watchword in the Entra admin center. The client ID and \
         tenant ID are on its Overview page.",
        )
        .value(now.map_or("", |now| now.app_id.as_str()))
        .required();
    let tenants = Field::lines("tenants", "Directory (tenant) IDs")
        .hint("Tenants whose users can sign in, one per line.")
        .value(now.map(|now| now.tenants.join("\n")).unwrap_or_default())
        .required();
    // The command line can name any cloud, and the form must not change that unasked.
    let present = now.map_or("global", |now| now.cloud.as_str());
    let other = CLOUDS.iter().all(|(word, _)| *word != present).then_some((present, present));
    let cloud = Field::choice("cloud", "Microsoft cloud", CLOUDS.into_iter().chain(other));
    let id = client_id_field(now.map(|now| now.client_id.as_str()));
    KindFields { usual: vec![app, tenants], rare: vec![cloud.value(present), id] }
}

fn read(changes: &Changes<'_>, is_new: bool) -> Result<Option<ClientProtocol>, Mistake> {
    let change = EntraClientChange {
        client_id: changed_text(changes, "client_id", is_new),
        app_id: changes.text("app_id"),
        tenants: changes.read("tenants", FormData::list),
        cloud: changed_text(changes, "cloud", is_new),
        ..EntraClientChange::default()
    };
    Ok((change != EntraClientChange::default()).then_some(ClientProtocol::Entra(change)))
}

fn cards(_: &ConsoleRequest, client: &ClientView) -> Vec<Card> {
    let Some(entra) = &client.entra else { return Vec::new() };
    let tenants = entra.tenants.iter().map(|tenant| ("Tenant", tenant.clone()));
    let cloud = ("Cloud", label_of(&CLOUDS, &entra.cloud).to_owned());
    vec![Card::new("Tenants").with(Facts::new(tenants.chain([cloud])))]
}

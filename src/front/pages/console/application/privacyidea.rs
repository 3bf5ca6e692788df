//! Windows logon, and other plug-ins that speak privacyIDEA's protocol.

use watchword_api::{
    AddKey, ClientProtocol, KeySpec, PrivacyIdeaChange, SetupValue, ShowApplicationSetup,
};
use watchword_sign_in::PageResult;

use crate::console::application::kind::{Kind, KindFields, addresses};
use crate::console::application::policy::PolicyChoices;
use crate::console::application::{page_of, recipe};
use crate::console::component::{Action, Actions, Card, Field, Form, SecretBox, Text, View};
use crate::console::shared::form_data::FormData;
use crate::console::shared::request::ConsoleRequest;

pub(super) const KIND: Kind = Kind {
    protocol: "privacyIDEA",
    noun: "Windows logon",
    examples: "Windows logon and RDP with the privacyIDEA Credential Provider, or other privacyIDEA \
     plug-ins.",
    next: ("/key", "Application added. Next, create an API key."),
    test: ("sign-in", ""),
    policy: PolicyChoices { is_plug_in: true, ..PolicyChoices::ALL },
    fields: |now| KindFields { usual: vec![addresses(now)], rare: Vec::new() },
    read: |changes, _| {
        let addresses = changes.read("addresses", FormData::list);
        let change = addresses.map(|all| PrivacyIdeaChange { addresses: Some(all) });
        Ok(change.map(ClientProtocol::PrivacyIdea))
    },
    cards: |_, _| Vec::new(),
};

/// Makes a key, and shows the registry values with it. The key never ends: nobody could log on afterwards.
pub(super) async fn add_key(name: &str, cx: &ConsoleRequest) -> PageResult {
    let page = page_of(name);
    let label = Field::text("label", "Description")
        .hint("Optional. For example, the computers that use this key.");
    let form = Form::new(cx, "Create API key", [label]).back(&page);
    let view = View::new(format!("Create API key for {name}")).lead(
        "Existing keys remain valid until you revoke them, so you can update computers gradually.",
    );
    cx.ask(view.with(Card::of(form)), async {
        // This comes first, so that a failure does not lose the key.
        let setup = cx.call_if_allowed(ShowApplicationSetup { name: name.into() }).await?;
        let body = KeySpec { label: cx.form().get("label").into(), ..KeySpec::default() };
        let path = cx.call(AddKey { name: name.into(), body }).await?.path.unwrap_or_default();
        let mut values = setup.unwrap_or_default().values;
        for SetupValue { value, note, .. } in values.iter_mut().filter(|it| it.name == "path") {
            value.clone_from(&path);
            note.clear();
        }
        let key = Card::of(Text::new(
            "This path contains the API key. Copy it now. It will not be shown again.",
        ))
        .with(SecretBox { text: path });
        let back = Actions::new([Action::link(format!("Back to {name}"), &page)]);
        let view = View::new(format!("API key for {name}")).with(key);
        let values = (!values.is_empty())
            .then(|| Card::new("Configure the application").with(recipe::facts(values)));
        cx.show(view.with_all(values).with(back))
    })
    .await
}

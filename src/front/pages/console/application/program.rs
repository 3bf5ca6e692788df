//! Programs that call the API, and their keys.

use axum::extract::Path;
use watchword_api::{
    AddKey, ClientProtocol, ClientType, ClientView, KeySpec, KeyView, ListKeys, Permission,
    RemoveKey, SdkChange, ShowApplication, TakeOverKey,
};
use watchword_sign_in::{PageError, PageResult};

use crate::console::administrator::role::{
    permission_ticks, permissions_in_words, ticked_permissions,
};
use crate::console::application::kind::{Kind, KindFields};
use crate::console::application::policy::PolicyChoices;
use crate::console::application::{is_built_in, page_of, privacyidea};
use crate::console::component::{
    Action, Actions, Card, Cell, Field, Form, SecretBox, Table, Text, Tone, View,
};
use crate::console::shared::choice;
use crate::console::shared::request::ConsoleRequest;
use crate::console::shared::route::{Route, get_or_post};
use crate::console::shared::url::address;

pub(super) const KIND: Kind = Kind {
    protocol: "API",
    noun: "API application",
    examples: "Custom software that calls the REST API with an API key.",
    next: ("", "Application added. Next, create an API key."),
    test: ("sign-in", ""),
    policy: PolicyChoices::ALL,
    fields: |_| KindFields::default(),
    read: |_, is_new| Ok(is_new.then_some(ClientProtocol::Sdk(SdkChange {}))),
    cards: |_, _| Vec::new(),
};

pub(super) fn routes() -> Vec<Route> {
    vec![
        Route::new("/applications/named/{name}/key", AddKey::NEEDS, get_or_post(add_key)),
        Route::new("/applications/take-over-key", TakeOverKey::NEEDS, get_or_post(take_over_key)),
        Route::new("/applications/remove-key", RemoveKey::NEEDS, get_or_post(remove_key)),
    ]
}

/// The keys of an application, if it can have any.
pub(super) async fn key_card(
    cx: &ConsoleRequest,
    client: &ClientView,
) -> Result<Option<Card>, PageError> {
    if !matches!(client.kind, ClientType::Sdk | ClientType::Adfs | ClientType::PrivacyIdea)
        || is_built_in(client)
    {
        return Ok(None);
    }
    let keys = cx.call(ListKeys {}).await?;
    let keys = key_table(cx, keys.iter().filter(|key| key.client == client.name));
    let make = Action::link("Create API key", format!("{}/key", page_of(&client.name)));
    Ok(Some(Card::new("API keys").offering(make.when(cx.may::<AddKey>())).with(keys)))
}

pub(crate) fn key_table<'a>(cx: &ConsoleRequest, keys: impl Iterator<Item = &'a KeyView>) -> Table {
    let row = |key: &KeyView| {
        let name = format!("{} {}", key.client, key.label);
        let groups = if key.groups.is_empty() {
            String::new()
        } else {
            format!("Limited to {}", key.groups.join(", "))
        };
        let remove = Action::link("Revoke", address("applications/remove-key", [("id", &*key.id)]))
            .about(&name);
        let take_over =
            Action::link("Take over", address("applications/take-over-key", [("id", &*key.id)]))
                .about(&name);
        let owner = key.owner.as_ref().map(|owner| format!("Owner: {owner}")).unwrap_or_default();
        let [used, ends] =
            [&key.used, &key.expires].map(|time| Cell::text(time.as_deref().unwrap_or("Never")));
        let ends = if key.held { Cell::pill(Tone::Warn, "On hold") } else { ends };
        vec![
            Cell::text(name).note(owner),
            Cell::text(permissions_in_words(key.permissions.iter().map(String::as_str)))
                .note(groups),
            used,
            ends,
            Cell::actions(
                take_over
                    .when(key.held && cx.may::<TakeOverKey>())
                    .into_iter()
                    .chain(remove.when(cx.may::<RemoveKey>())),
            ),
        ]
    };
    Table::new(&["Name", "Permissions", "Last used", "Expires", "Actions"], keys.map(row))
}

async fn add_key(Path(name): Path<String>, cx: ConsoleRequest) -> PageResult {
    let client = cx.call_if_allowed(ShowApplication { name: name.clone() }).await;
    let client = PageError::optional(client)?.flatten();
    if client.is_some_and(|client| client.record.kind == ClientType::PrivacyIdea) {
        return privacyidea::add_key(&name, &cx).await;
    }
    let page = page_of(&name);
    // Nobody can give away what they do not have.
    let is_offered = |one: Permission| cx.caller.has(one) && one != Permission::Provision;
    let mut fields = vec![
        Field::text("label", "Description"),
        permission_ticks(&[Permission::LogUsersIn.name().to_owned()], is_offered),
    ];
    fields.extend(choice::scope(&cx, &[]).await?);
    let ends = [("365", "In 1 year"), ("90", "In 90 days"), ("0", "Never")];
    fields.push(Field::choice("days", "Expires", ends));
    let certificate = Field::file("certificate", "Client certificate")
        .hint("PEM format. Accepted only on a node's sdk_listen address.");
    fields.extend(Field::folded("Certificate authentication", [certificate]));
    let form = Form::new(&cx, "Create API key", fields).back(&page);
    cx.ask(View::new(format!("Create API key for {name}")).with(Card::of(form)), async {
        let form = cx.form();
        let body = KeySpec {
            secret: None,
            label: form.get("label").into(),
            permissions: Some(ticked_permissions(form)?),
            groups: choice::chosen_groups(form)?,
            seconds: Some(form.number("days")?.saturating_mul(86_400))
                .filter(|seconds| *seconds > 0),
            certificate: cx.file_named("certificate").map(|it| String::from_utf8_lossy(it).into()),
        };
        let made = cx.call(AddKey { name: name.clone(), body }).await?;
        let Some(text) = made.secret else {
            return cx
                .done(&page, "Certificate added. The application can now use it to authenticate.");
        };
        let card = Card::of(Text::new(
            "Copy this API key to your application now. It will not be shown again.",
        ))
        .with(SecretBox { text });
        let back = Actions::new([Action::link(format!("Back to {name}"), &page)]);
        cx.show(View::new(format!("API key for {name}")).with(card).with(back))
    })
    .await
}

/// The key that the address names.
async fn named_key(cx: &ConsoleRequest) -> Result<KeyView, PageError> {
    let keys = cx.call(ListKeys {}).await?;
    let key = keys.into_iter().find(|key| key.id == cx.query.get("id"));
    key.ok_or_else(|| PageError::NotFound("API key not found.".to_owned()))
}

async fn take_over_key(cx: ConsoleRequest) -> PageResult {
    let key = named_key(&cx).await?;
    let page = page_of(&key.client);
    let question = format!("Take over API key “{}” for {}?", key.label, key.client);
    let effect = "You become its owner, which ends any hold. Its secret does not change. If its \
                  former owner may have a copy, create a new key and revoke this one instead.";
    cx.ask(cx.warning(question, effect, "Take over API key", &page), async {
        cx.call(TakeOverKey { id: key.id.clone() }).await?;
        cx.done(&page, "You now own this API key.")
    })
    .await
}

async fn remove_key(cx: ConsoleRequest) -> PageResult {
    let key = named_key(&cx).await?;
    let page = page_of(&key.client);
    let question = format!("Revoke API key “{}” for {}?", key.label, key.client);
    cx.ask(
        cx.warning(
            question,
            "Requests that use this key will be rejected immediately.",
            "Revoke API key",
            &page,
        ),
        async {
            cx.call(RemoveKey { id: key.id.clone() }).await?;
            if !cx.may::<watchword_api::ReviewChanges>() {
                return cx.done(&page, "API key revoked.");
            }
            let review = crate::console::audit::review::offered("key", &key.id);
            cx.done(&review, "API key revoked. Its changes stay in effect, so review them.")
        },
    )
    .await
}

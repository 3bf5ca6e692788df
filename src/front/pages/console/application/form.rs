//! Adding an application of any kind, with all its rules.

use watchword_api::{
    AddApplication, ClientEdit, ClientSpec, ClientView, DirectoryView, ListDirectories,
};
use watchword_sign_in::PageResult;

use crate::console::application::kind::{ADDABLE, Kind, KindFields};
use crate::console::application::risk::Risks;
use crate::console::application::{
    allowed_groups, expiry, page_of, passkey_rule, policy, recipe, rules, web,
};
use crate::console::component::{Card, Changes, Field, Form, Mistake, View, capital};
use crate::console::shared::request::ConsoleRequest;
use crate::console::shared::url::address;

pub(super) async fn add(cx: ConsoleRequest) -> PageResult {
    let chosen = ADDABLE.into_iter().find(|kind| kind.as_str() == cx.query.get("kind"));
    let Some(kind) = chosen.map(Kind::of) else { return choose_kind(&cx).await };
    let directories = cx.call_if_allowed(ListDirectories {}).await?.unwrap_or_default();
    let (mut access, shared_policy) =
        futures::try_join!(allowed_groups::fields(&cx, &[]), rules::policy_field(&cx, None))?;
    access.extend(shared_policy);
    let passkeys = passkey_rule::fields(&cx, kind.policy, &ClientView::default()).await?;
    let fields = fields(kind, &directories, access, passkeys);
    let sent = read(kind, &Changes::all(cx.form()));
    let has_own_rules = !cx.form().has(rules::SHARED_POLICY);
    let risks = Risks::of(sent.as_ref().ok().filter(|_| has_own_rules).map(|edit| &edit.policy));
    let form = Form::new(&cx, "Add application", fields).with(risks.fields(&cx));
    let form = form.marking(sent.as_ref().err()).back("applications");
    cx.ask(View::new(format!("Add {}", kind.noun)).with(Card::of(form)), async {
        let ClientEdit { protocol, mut policy, .. } = sent?;
        if cx.form().has(rules::SHARED_POLICY) {
            // The form also sends the fields whose place the shared policy takes.
            policy.take_rules();
        } else {
            rules::read_lists(&cx, &Changes::all(cx.form()), &ClientView::default(), &mut policy)?;
        }
        let protocol =
            protocol.ok_or(Mistake { field: "name", text: "Complete the required fields" })?;
        risks.check_accepted(&cx)?;
        let body = ClientSpec { name: cx.form().get("name").into(), protocol, policy };
        let (client, (page, news)) = (cx.call(AddApplication { body }).await?, kind.next);
        let next = format!("{}{page}", page_of(&client.name));
        recipe::show_saved(&cx, client, &next, news).await
    })
    .await
}

async fn choose_kind(cx: &ConsoleRequest) -> PageResult {
    let options = ADDABLE.map(|word| {
        let kind = Kind::of(word);
        (word.as_str(), capital(kind.noun), kind.examples)
    });
    let first = ADDABLE.first().map_or("", |kind| kind.as_str());
    let field = Field::cards("kind", "Application type", options).value(first);
    let form = Form::new(cx, "Continue", [field]).back("applications");
    cx.ask(View::new("Add application").with(Card::of(form)), async {
        Ok(cx.visitor.redirect(&address("applications/add", [("kind", cx.form().get("kind"))])))
    })
    .await
}

/// All fields for a new application.
fn fields(
    kind: &Kind,
    directories: &[DirectoryView],
    access: Vec<Field>,
    passkeys: Vec<Field>,
) -> Vec<Field> {
    let (KindFields { usual, rare }, policy) =
        ((kind.fields)(None), kind.policy.usual(directories));
    let name = Field::text("name", "Name").required();
    let seen = Field::text("application", "Display name")
        .hint("Optional. Shown to users in the Watchword app and in SMS messages.");
    let link = web::launch_url_field_of(kind, &policy);
    let sections = [
        Field::section("Application", [name].into_iter().chain(usual).chain([seen]).chain(link)),
        Field::section("User access", access),
        Field::section("Password verification", kind.policy.password_fields(&policy, directories)),
        Field::section("Second factor", kind.policy.factor_fields(&policy)),
        passkeys,
        Field::section("Sign-in options", kind.policy.browser_fields(&policy)),
        Field::folded(kind.rare_heading(), rare),
        Field::folded("Advanced settings", kind.policy.rare_fields(&policy)),
    ];
    let mut fields: Vec<_> = sections.into_iter().flatten().collect();
    expiry::add_fields(&mut fields, &policy, kind.policy);
    fields
}

fn read(kind: &Kind, changes: &Changes<'_>) -> Result<ClientEdit, Mistake> {
    let protocol = (kind.read)(changes, true)?;
    Ok(ClientEdit { protocol, policy: policy::read(changes)?, ..ClientEdit::default() })
}

//! Adding and changing an application, of any kind.

use axum::extract::Path;
use watchword_api::{
    AddApplication, ClientEdit, ClientSpec, ClientView, DirectoryView, EditApplication,
    ListDirectories,
};
use watchword_sign_in::{PageError, PageResult};

use crate::console::application::kind::{ADDABLE, Kind, KindFields};
use crate::console::application::{application, is_built_in, page_of, policy};
use crate::console::component::{Card, Changes, Field, Form, Mistake, View, capital};
use crate::console::request::ConsoleRequest;
use crate::console::url::address;

pub(super) async fn add(cx: ConsoleRequest) -> PageResult {
    let chosen = ADDABLE.into_iter().find(|kind| kind.as_str() == cx.query.get("kind"));
    let Some(kind) = chosen.map(Kind::of) else { return choose_kind(&cx).await };
    let directories = directories(&cx).await?;
    let fields = fields(kind, None, &kind.policy.usual(&directories), &directories);
    let sent = read(kind, &Changes::all(cx.form()), true);
    let form = Form::new(&cx, "Add it", fields).marking(sent.as_ref().err()).back("applications");
    cx.ask(View::new(format!("Add {}", kind.noun)).with(Card::of(form)), async {
        let ClientEdit { protocol, policy, .. } = sent?;
        let protocol = protocol.ok_or(Mistake { field: "name", text: "Fill in the form" })?;
        let body = ClientSpec { name: cx.form().get("name").into(), protocol, policy };
        let (client, (page, news)) = (cx.call(AddApplication { body }).await?, kind.next);
        cx.done(&format!("{}{page}", page_of(&client.name)), news)
    })
    .await
}

async fn choose_kind(cx: &ConsoleRequest) -> PageResult {
    let options = ADDABLE.map(|word| {
        let kind = Kind::of(word);
        (word.as_str(), capital(kind.noun), kind.examples)
    });
    let first = ADDABLE.first().map_or("", |kind| kind.as_str());
    let field = Field::cards("kind", "What is it?", options).value(first);
    let form = Form::new(cx, "Continue", [field]).back("applications");
    cx.ask(View::new("Add an application").with(Card::of(form)), async {
        Ok(cx.visitor.redirect(&address("applications/add", [("kind", cx.form().get("kind"))])))
    })
    .await
}

pub(super) async fn edit(Path(name): Path<String>, cx: ConsoleRequest) -> PageResult {
    let page = page_of(&name);
    let (client, directories) = futures::try_join!(application(&cx, &name), directories(&cx))?;
    let kind = Kind::of(client.kind);
    let (form, edit) = Form::editing(&cx, fields(kind, Some(&client), &client, &directories));
    let sent = edit.changes(cx.form()).map(|changes| read(kind, &changes, false));
    let mistake = sent.as_ref().ok().and_then(|sent| sent.as_ref().err());
    let form = form.marking(mistake).back(&page);
    cx.ask(View::new(format!("Edit: {name}")).with(Card::of(form)), async {
        let body = sent?;
        cx.call(EditApplication { name: name.clone(), body: body? }).await?;
        cx.done(&page, "It is saved.")
    })
    .await
}

/// The directories, if the administrator may see them.
async fn directories(cx: &ConsoleRequest) -> Result<Vec<DirectoryView>, PageError> {
    Ok(cx.call_if_allowed(ListDirectories {}).await?.unwrap_or_default())
}

/// All fields for an `existing` application or a new one. `shown` has the values of its policy.
fn fields(
    kind: &Kind,
    existing: Option<&ClientView>,
    shown: &ClientView,
    directories: &[DirectoryView],
) -> Vec<Field> {
    let KindFields { usual, rare } = (kind.fields)(existing);
    let name = existing.is_none().then(|| Field::text("name", "Name").required());
    let seen = Field::text("application", "What people see")
        .hint("Optional. The name in the app and in texts.")
        .value(&shown.application);
    let with_page = existing.filter(|client| is_built_in(client));
    let sections = [
        Field::section("Application", name.into_iter().chain(usual).chain([seen])),
        Field::section("Password", kind.policy.password_fields(shown, directories)),
        Field::section("Second factor", kind.policy.factor_fields(shown)),
        Field::section(
            "Quicker sign-in",
            with_page.map(policy::browser_fields).unwrap_or_default(),
        ),
        Field::folded("More rules", rare.into_iter().chain(kind.policy.rare_fields(shown))),
    ];
    sections.into_iter().flatten().collect()
}

fn read(kind: &Kind, changes: &Changes<'_>, is_new: bool) -> Result<ClientEdit, Mistake> {
    let protocol = (kind.read)(changes, is_new)?;
    Ok(ClientEdit { name: None, protocol, policy: policy::read(changes)? })
}

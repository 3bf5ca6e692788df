//! Allows a group in an application, from the group's side. It is the step after picking a group.

use axum::extract::Path;
use watchword_api::{
    AccessChange, ClientEdit, ClientView, EditApplication, ListApplications, listed,
};
use watchword_sign_in::{PageError, PageResult};

use crate::console::component::{Card, Field, FieldOption, Form, Text, Tone, View};
use crate::console::group::{load, page_of};
use crate::console::impact;
use crate::console::shared::request::ConsoleRequest;
use crate::console::shared::route::{Route, get_or_post};

pub(super) fn routes() -> Vec<Route> {
    vec![Route::new("/groups/named/{name}/allow", EditApplication::NEEDS, get_or_post(allow))]
}

async fn allow(Path(name): Path<String>, cx: ConsoleRequest) -> PageResult {
    let (group, mut all) = futures::try_join!(load(&cx, &name), cx.call(ListApplications {}))?;
    all.retain(|one| !["console", "portal"].contains(&one.name.as_str()));
    let view = View::new(format!("Allow {name} in an application")).lead(
        "An application that allows all users is then limited to this group. One that is already \
         limited also allows this group.",
    );
    if all.is_empty() {
        let none = Text::new("No applications yet.").link("Add application", "applications/add");
        return cx.show(view.with(Card::of(none)));
    }
    let empty = (group.members == 0).then(|| {
        let text = "Nobody can sign in to an application that allows only this group.";
        Text::notice(Tone::Warn, "This group has no members yet.", text)
    });
    let field = Field::radios("application", "Application", all.iter().map(option));
    let form = impact::with_preview(Form::new(&cx, "Allow group", [field]).back(page_of(&name)));
    cx.ask(view.with_all(empty).with(Card::of(form)), async {
        let chosen = all.iter().find(|one| one.name == cx.form().get("application"));
        let chosen = chosen
            .ok_or_else(|| PageError::refused("select an application").in_field("application"))?;
        let mut groups = chosen.allowed_groups.clone();
        if !groups.contains(&name) {
            groups.push(name.clone());
        }
        let news = format!("{} now allows only {}.", chosen.name, listed(&groups, "and"));
        let mut body = ClientEdit::default();
        body.policy.allowed_groups = Some(groups);
        let change = AccessChange::Application { name: chosen.name.clone(), edit: body.clone() };
        if let Some(page) = impact::review(&cx, change).await? {
            return Ok(page);
        }
        cx.call(EditApplication { name: chosen.name.clone(), body }).await?;
        cx.done(&page_of(&name), &news)
    })
    .await
}

fn option(application: &ClientView) -> FieldOption {
    let now = match application.allowed_groups.as_slice() {
        [] => "Allows all users".to_owned(),
        groups => format!("Allows {}", listed(groups, "and")),
    };
    (&application.name, &application.name, now).into()
}

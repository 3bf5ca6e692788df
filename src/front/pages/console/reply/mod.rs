//! The attributes that a RADIUS application gets with an accept, and the dictionaries that name them.

mod dictionary;
mod form;

use axum::extract::Path;
use axum::routing::get;
use watchword_api::{
    AttributeFilter, ClientView, EditApplication, EditReplyAttributes, ListReplyAttributes,
    ReplyAttribute, ReplyEdit, ShowApplication,
};
use watchword_sign_in::{PageError, PageResult};

use crate::console::component::{Action, Card, Cell, Table, Text, View};
use crate::console::shared::request::ConsoleRequest;
use crate::console::shared::route::{Route, get_or_post};
use crate::console::shared::url::{address, segment};

pub(super) fn routes() -> Vec<Route> {
    let (edits, filter) = (EditReplyAttributes::NEEDS, get_or_post(form::filter));
    let own = [
        Route::new("/applications/named/{name}/reply", ListReplyAttributes::NEEDS, get(show)),
        Route::new("/applications/named/{name}/reply/add", edits, get_or_post(form::add)),
        Route::new("/applications/named/{name}/reply/remove", edits, get_or_post(remove)),
        Route::new("/applications/named/{name}/reply/filter", EditApplication::NEEDS, filter),
    ];
    own.into_iter().chain(dictionary::routes()).collect()
}

fn page_of(application: &str) -> String {
    format!("applications/named/{}/reply", segment(application))
}

fn filter_of(client: &ClientView) -> Result<AttributeFilter, PageError> {
    client.reply_filter.parse().map_err(|error| PageError::refused(error.reason))
}

async fn show(Path(name): Path<String>, cx: ConsoleRequest) -> PageResult {
    let (attributes, client) = futures::try_join!(
        cx.call(ListReplyAttributes { name: name.clone() }),
        cx.call(ShowApplication { name: name.clone() }),
    )?;
    let (page, may_change) = (page_of(&name), cx.may::<EditReplyAttributes>());
    let row = |ReplyAttribute { group, name, value }: &ReplyAttribute| {
        let group = group.as_deref();
        let which = [("group", group.unwrap_or_default()), ("attribute", name), ("value", value)];
        let remove = Action::link("Remove", address(&format!("{page}/remove"), which));
        vec![
            Cell::text(name),
            Cell::text(value),
            Cell::text(group.unwrap_or("All users")),
            Cell::actions(remove.about(format!("{name} = {value}")).when(may_change)),
        ]
    };
    let table =
        Table::new(&["Attribute", "Value", "Applies to", "Actions"], attributes.iter().map(row))
            .otherwise(
                "No reply attributes. Add one if the RADIUS client requires a group, VLAN or \
             privilege level.",
            );
    let passed = match filter_of(&client.record)? {
        AttributeFilter::Only(names) if names.is_empty() => "none of its attributes".to_owned(),
        AttributeFilter::Only(names) => {
            format!("only the following attributes: {}", names.join(", "))
        }
        AttributeFilter::Except(names) if !names.is_empty() => {
            format!("all of its attributes except {}", names.join(", "))
        }
        AttributeFilter::All | AttributeFilter::Except(_) => "all of its attributes".to_owned(),
    };
    let change = Action::link("Edit", format!("{page}/filter")).about("forwarded attributes");
    let filter = Card::new("Upstream RADIUS attributes").offering(change.when(may_change)).with(
        Text::new(format!(
            "When an upstream RADIUS server performs primary authentication, Watchword forwards \
         {passed}."
        )),
    );
    let offers = [
        Action::link("Add attribute", format!("{page}/add")).first().when(may_change),
        Some(Action::link("Dictionaries", dictionary::PAGE)),
        Some(Action::link(format!("Back to {name}"), page.trim_end_matches("/reply"))),
    ];
    let view = View::new(format!("Reply attributes for {name}")).lead(
        "These attributes are sent to the RADIUS client, in the order shown, when a sign-in is \
         allowed.",
    );
    cx.show(view.offering(offers.into_iter().flatten()).with(Card::of(table)).with(filter))
}

async fn remove(Path(name): Path<String>, cx: ConsoleRequest) -> PageResult {
    let (page, attribute, value) =
        (page_of(&name), cx.query.get("attribute"), cx.query.get("value"));
    let group = cx.query.text("group");
    let whom = group.as_ref().map_or("all users".to_owned(), |it| format!("members of {it}"));
    let what = format!(
        "This attribute applies to {whom}. It will no longer be sent to {name}, starting with the \
     next sign-in."
    );
    cx.ask(
        cx.warning(format!("Remove {attribute} = {value}?"), &what, "Remove attribute", &page),
        async {
            let unwanted = ReplyAttribute { group, name: attribute.into(), value: value.into() };
            let body = ReplyEdit { remove: Some(unwanted), add: None };
            cx.call(EditReplyAttributes { name: name.clone(), body }).await?;
            cx.done(&page, &format!("{attribute} removed."))
        },
    )
    .await
}

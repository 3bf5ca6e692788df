//! Dictionaries: the names of attributes that Watchword does not know by itself.

use axum::routing::get;
use watchword_api::{
    DictionarySpec, DictionaryView, ListDictionaries, PutDictionary, RemoveDictionary,
    ShowDictionary,
};
use watchword_base::text::{CodePages, Lines};
use watchword_sign_in::{PageError, PageResult};

use crate::console::component::{Action, Card, Cell, Field, Form, Table, View, figure};
use crate::console::shared::download;
use crate::console::shared::request::ConsoleRequest;
use crate::console::shared::route::{Route, get_or_post};
use crate::console::shared::url::address;

pub(super) const PAGE: &str = "applications/dictionaries";

pub(super) fn routes() -> Vec<Route> {
    let removal = get_or_post(remove);
    vec![
        Route::new("/applications/dictionaries", ListDictionaries::NEEDS, get(list)),
        Route::new("/applications/dictionaries/add", PutDictionary::NEEDS, get_or_post(add)),
        Route::new("/applications/dictionaries/file", ShowDictionary::NEEDS, get(file)),
        Route::new("/applications/dictionaries/remove", RemoveDictionary::NEEDS, removal),
    ]
}

async fn list(cx: ConsoleRequest) -> PageResult {
    let all = cx.call(ListDictionaries {}).await?;
    let may_change = cx.may::<PutDictionary>();
    let row = |DictionaryView { name, notes, .. }: &DictionaryView| {
        let link = |label: &str, page: &str| {
            Action::link(label, address(&format!("{PAGE}/{page}"), [("name", &**name)])).about(name)
        };
        let changes = [link("Replace", "add"), link("Remove", "remove").dangerous()];
        let changes = changes.into_iter().filter(|_| may_change);
        vec![
            Cell::text(name),
            Cell::text(figure(notes.len() as u64)).note(notes.first().cloned().unwrap_or_default()),
            Cell::actions([link("Download", "file")].into_iter().chain(changes)),
        ]
    };
    let table = Table::new(&["Name", "Ignored lines", "Actions"], all.iter().map(row))
        .sortable(&cx)
        .otherwise(
            "No custom dictionaries. Standard attributes and common vendor-specific attributes \
             are built in.",
        );
    let add = Action::link("Add dictionary", format!("{PAGE}/add")).first().when(may_change);
    let view = View::new("Dictionaries").lead(
        "Dictionaries define vendor-specific RADIUS attributes and apply to all applications.",
    );
    cx.show(view.offering(add).with(Card::of(table)))
}

/// Adds a dictionary, or replaces the one with the `name` in the address.
async fn add(cx: ConsoleRequest) -> PageResult {
    let replaced = cx.query.given("name");
    let name = Field::text("name", "Name").hint("Typically the vendor name.").required();
    let file = Field::file("file", "File")
        .sent_as(&["text"])
        .hint("FreeRADIUS dictionary format.")
        .required();
    let name = replaced.is_none().then_some(name);
    let fields = name.into_iter().chain([file]);
    let title = replaced.map_or("Add dictionary".to_owned(), |name| format!("Replace {name}"));
    let form = Form::new(&cx, "Save", fields).back(PAGE);
    cx.ask(View::new(title).with(Card::of(form)), async {
        let text = Lines::new(&*cx.file, CodePages::default()).rest();
        let text = text.map_err(|error| {
            PageError::refused(format!("the file is not a valid text file: {error}"))
                .in_field("file")
        })?;
        if text.trim().is_empty() {
            return Err(PageError::refused("the file is empty").in_field("file"));
        }
        let name = replaced.unwrap_or(cx.form().get("name")).to_owned();
        // The nodes would replace it. If it is the same, this is a second copy of the form.
        if replaced.is_none()
            && let Some(old) =
                PageError::optional(cx.call(ShowDictionary { name: name.clone() }).await)?
            && !old.text.unwrap_or_default().lines().eq(text.lines())
        {
            return Err(
                PageError::refused(format!("dictionary {name:?} already exists")).in_field("name")
            );
        }
        let saved = cx.call(PutDictionary { body: DictionarySpec { name, text } }).await?;
        cx.done(PAGE, &format!("Dictionary {} saved.", saved.name))
    })
    .await
}

async fn file(cx: ConsoleRequest) -> PageResult {
    let found = cx.call(ShowDictionary { name: cx.query.get("name").to_owned() }).await?;
    let name = format!("dictionary.{}", found.name);
    Ok(download::file(&name, "text/plain; charset=utf-8", found.text.unwrap_or_default()))
}

async fn remove(cx: ConsoleRequest) -> PageResult {
    let name = cx.query.get("name");
    let what = "Reply attributes defined in this dictionary will still be sent, but will be displayed by \
     number instead of by name.";
    cx.remove((name, RemoveDictionary { name: name.to_owned() }), what, (PAGE, PAGE)).await
}

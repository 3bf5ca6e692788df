//! Applications that bind by LDAP, and their lookup accounts.

use axum::extract::Path;
use watchword_api::{
    BURST_MS_MAX, BrowseDirectory, ClientEdit, ClientProtocol, ClientView, DirectoryEntryKind,
    DirectoryEntryQuery, DirectoryType, EditApplication, LdapClientChange, ListUsers,
    PasswordSource, PasswordSources, UserFilter,
};
use watchword_sign_in::{PageError, PageResult};

use crate::console::application::kind::{Kind, KindFields, addresses};
use crate::console::application::policy::PolicyChoices;
use crate::console::application::{application, page_of};
use crate::console::component::{
    Action, Card, Cell, Changes, Facts, Field, FieldOption, Form, Mistake, Table, Text, View,
    counted, sentence,
};
use crate::console::shared::form_data::FormData;
use crate::console::shared::request::ConsoleRequest;
use crate::console::shared::route::{Route, get_or_post};
use crate::console::shared::url::address;

/// One more than a picker shows, so that it says when there are more.
const FOUND_MAX: u16 = 21;

pub(super) const KIND: Kind = Kind {
    protocol: "LDAP",
    noun: "LDAP application",
    examples: "Wikis, web servers and other applications that authenticate against a directory.",
    next: ("/lookup-account", "Application added. Next, select a service account."),
    test: (
        "bind",
        "Use the application's bind name format: a distinguished name, jo@example.org or \
         EXAMPLE\\jo.",
    ),
    policy: PolicyChoices {
        is_interactive: false,
        only_directory: Some(DirectoryType::Ldap),
        ..PolicyChoices::ALL
    },
    fields,
    read,
    cards,
};

pub(super) fn routes() -> Vec<Route> {
    let route = |path, handler| Route::new(path, EditApplication::NEEDS, handler);
    vec![
        route("/applications/named/{name}/lookup-account", get_or_post(add_account)),
        route("/applications/named/{name}/remove-lookup-account", get_or_post(remove_account)),
    ]
}

fn fields(now: Option<&ClientView>) -> KindFields {
    let ldap = now.and_then(|client| client.ldap.as_ref());
    let burst_ms = ldap.map_or(0, |ldap| ldap.burst_ms);
    let tls = Field::switch("require_tls", "Require TLS", ldap.is_none_or(|it| it.require_tls))
        .hint("Reject passwords sent over unencrypted connections, except from loopback.");
    let burst = Field::number("burst", "Repeated bind window", 0..=BURST_MS_MAX / 1_000, "seconds")
        .hint(
            "For applications that bind again after a sign-in. For this long after an approval, the \
             password alone is accepted.",
        )
        .value(burst_ms.div_ceil(1_000).to_string());
    let prompts = ldap.is_some_and(|ldap| ldap.prompt_each_bind);
    let each = Field::switch("prompt_each_bind", "Prompt for each bind", prompts)
        .hint("Without a window, concurrent binds do not share one approval either.");
    let repeats = ldap.is_some_and(|ldap| ldap.burst_passcodes);
    let passcodes = Field::switch("burst_passcodes", "Repeated passcodes", repeats).hint(
        "Accept the same password and passcode again from the same IP address within that window. \
         Git clients and mail servers need this.",
    );
    let tells = ldap.is_some_and(|ldap| ldap.tell_reasons);
    let reasons =
        Field::switch("tell_reasons", "Return bind failure reasons to the application", tells)
            .hint("The reason can reveal that the password was correct.");
    // A new application gets the default, and a directory has its own access rules.
    let own = ldap.filter(|_| now.is_some_and(|client| directory(client).is_none()));
    let listing = own.map(|ldap| {
        Field::switch("listing", "Allow group searches and user lists", ldap.listing)
            .hint("Service accounts can list all groups, and the users of this application.")
    });
    let rare = [burst, each, passcodes, reasons].into_iter().chain(listing).collect();
    KindFields { usual: vec![addresses(now), tls], rare }
}

fn read(changes: &Changes<'_>, is_new: bool) -> Result<Option<ClientProtocol>, Mistake> {
    let burst = changes.read("burst", FormData::number).transpose();
    let burst = burst.map_err(|_| Mistake { field: "burst", text: "Enter a whole number" })?;
    // The form of a new application sends the default, which repeated passcodes must be able to raise.
    let burst = burst.filter(|seconds| !is_new || *seconds > 0);
    let change = LdapClientChange {
        addresses: changes.read("addresses", FormData::list),
        lookup_accounts: None,
        burst_ms: burst.map(|seconds| seconds.saturating_mul(1_000)),
        prompt_each_bind: changes.read("prompt_each_bind", FormData::has),
        burst_passcodes: changes.read("burst_passcodes", FormData::has),
        require_tls: changes.read("require_tls", FormData::has),
        tell_reasons: changes.read("tell_reasons", FormData::has),
        listing: changes.read("listing", FormData::has).filter(|_| !is_new),
    };
    Ok((change != LdapClientChange::default()).then_some(ClientProtocol::Ldap(change)))
}

fn cards(cx: &ConsoleRequest, client: &ClientView) -> Vec<Card> {
    let Some(ldap) = &client.ldap else { return Vec::new() };
    let (page, may_edit) = (page_of(&client.name), cx.may::<EditApplication>());
    let row = |account: &String| {
        let to = address(&format!("{page}/remove-lookup-account"), [("account", &**account)]);
        let remove = Action::link("Remove", to).about(account);
        vec![Cell::text(account), Cell::actions(remove.when(may_edit))]
    };
    let table = Table::new(&["Account", "Actions"], ldap.lookup_accounts.iter().map(row))
        .otherwise(
            "No service accounts. If the application uses a service account to search for users, \
         add it here.",
        );
    let add = Action::link("Add", format!("{page}/lookup-account")).about("a service account");
    let accounts = Card::new("Service accounts")
        .offering(add.when(may_edit))
        .with(table)
        .with(Text::quiet("Only these accounts can bind without MFA."));
    let either = |is_on, on: &str, off: &str| if is_on { on } else { off }.to_owned();
    let is_separate = ldap.prompt_each_bind && ldap.burst_ms == 0;
    let binds = Facts::new([
        ("Unencrypted binds", either(ldap.require_tls, "Denied", "Allowed")),
        ("Repeated bind window", counted(ldap.burst_ms.div_ceil(1_000), "second", "seconds")),
        ("Concurrent binds", either(is_separate, "One prompt each", "One prompt for all")),
        ("Repeated passcodes", either(ldap.burst_passcodes, "Accepted in that window", "Denied")),
        ("Failure reasons", either(ldap.tell_reasons, "Returned", "Hidden")),
    ]);
    vec![accounts, Card::new("Bind settings").with(binds)]
}

async fn add_account(Path(name): Path<String>, cx: ConsoleRequest) -> PageResult {
    let (page, client) = (page_of(&name), application(&cx, &name).await?);
    let mut accounts = accounts_of(&client)?;
    let typed = Field::text("typed", "Distinguished name (DN)")
        .hint("Enter the DN if the account does not appear in the search results.");
    let form = Form::new(&cx, "Continue", [picker(&cx, &client).await?, typed]).back(&page);
    let view = View::new(format!("Add service account for {name}")).lead(
        "Most applications bind with a service account to look up users. Select that account to \
         exempt it from MFA for this application.",
    );
    cx.ask(view.with(Card::of(form)), async {
        let Some(account) = cx.form().text("typed").or_else(|| cx.form().text("account")) else {
            return cx.done(&page, "No service account was added.");
        };
        accounts.push(account);
        save(&cx, &name, accounts).await?;
        cx.done(&page, "Service account added.")
    })
    .await
}

async fn remove_account(Path(name): Path<String>, cx: ConsoleRequest) -> PageResult {
    let (page, account) = (page_of(&name), cx.query.get("account"));
    let mut accounts = accounts_of(&application(&cx, &name).await?)?;
    if accounts.iter().all(|one| one != account) {
        return Err(PageError::NotFound(format!("Service account not found for {name}.")));
    }
    let question = format!("Remove service account {account}?");
    let what = format!(
        "If {name} still uses this account for searches, users will not be able to sign in."
    );
    cx.ask(cx.warning(question, &what, "Remove account", &page), async {
        accounts.retain(|one| one != account);
        save(&cx, &name, accounts).await?;
        cx.done(&page, "Service account removed.")
    })
    .await
}

fn accounts_of(client: &ClientView) -> Result<Vec<String>, PageError> {
    let other = || PageError::NotFound(format!("{} is not an LDAP application.", client.name));
    Ok(client.ldap.as_ref().ok_or_else(other)?.lookup_accounts.clone())
}

async fn save(cx: &ConsoleRequest, name: &str, accounts: Vec<String>) -> Result<(), PageError> {
    let change = LdapClientChange { lookup_accounts: Some(accounts), ..Default::default() };
    let body = ClientEdit { protocol: Some(ClientProtocol::Ldap(change)), ..Default::default() };
    cx.call(EditApplication { name: name.into(), body }).await.map(drop)
}

/// A picker for the accounts behind the application.
async fn picker(cx: &ConsoleRequest, client: &ClientView) -> Result<Field, PageError> {
    let (mut found, hint) = match search(cx, client, cx.form().search("account")).await {
        Ok(found) => (found, String::new()),
        // The name can still be typed.
        Err(PageError::Unavailable) => (Vec::new(), "The directory is not responding.".to_owned()),
        Err(error) => (Vec::new(), sentence(&error.into_form_error()?)),
    };
    found.insert(
        0,
        ("", "None", "The application binds only as the user who is signing in.").into(),
    );
    let chosen = cx.form().given("account").map(|account| (account, account).into());
    Ok(Field::picker("account", "Service account", chosen, found).hint(hint))
}

async fn search(
    cx: &ConsoleRequest,
    client: &ClientView,
    words: &str,
) -> Result<Vec<FieldOption>, PageError> {
    let Some(name) = directory(client) else {
        let (q, limit) = ((!words.is_empty()).then(|| words.to_owned()), Some(FOUND_MAX.into()));
        let query = UserFilter { q, limit, ..UserFilter::default() };
        let users = cx.call_if_allowed(ListUsers { query }).await?;
        let users = users.into_iter().flat_map(|page| page.items);
        return Ok(users
            .map(|it| (it.username.clone(), it.username, it.full_name).into())
            .collect());
    };
    let (kind, search, limit) = (DirectoryEntryKind::Account, words.to_owned(), Some(FOUND_MAX));
    let query = DirectoryEntryQuery { kind, search, parent: None, limit };
    let found = cx.call_if_allowed(BrowseDirectory { name, query });
    let found = found.await?.unwrap_or_default().into_iter();
    Ok(found.map(|entry| (entry.dn, entry.name, entry.path).into()).collect())
}

/// The directory behind the application. `None`: it has Watchword's own users.
fn directory(client: &ClientView) -> Option<String> {
    let Ok(PasswordSources(sources)) = client.first_factor.parse();
    match sources.into_iter().next()? {
        PasswordSource::Local => None,
        PasswordSource::Directory(name) => Some(name),
    }
}

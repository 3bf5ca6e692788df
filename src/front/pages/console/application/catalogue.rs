//! Adding an application from the catalogue: choose it, name it, and get its secret.

use askama::Template;
use watchword_api::{
    AddFromCatalogue, CatalogueEntry, CatalogueSpec, ClientType, ListCatalogue, PolicyChange,
};
use watchword_sign_in::{PageError, PageResult};

use crate::console::application::kind::{Kind, KindFields};
use crate::console::application::{allowed_groups, form, page_of, recipe, rules, web};
use crate::console::component::{Card, Changes, Field, Form, Text, Tone, View};
use crate::console::shared::request::ConsoleRequest;
use crate::console::shared::url::address;

const PAGE: &str = "applications/add";

/// The entries under one heading, each with the address of its form.
#[derive(Template)]
#[template(path = "console/catalogue.html")]
struct EntryLinks {
    entries: Vec<(CatalogueEntry, String)>,
}

pub(super) async fn add(mut cx: ConsoleRequest) -> PageResult {
    web::saml::keep_upload(&mut cx);
    // The catalogue needs the permission to see applications, which a role need not have.
    if cx.query.has("kind") || !cx.may::<ListCatalogue>() {
        return form::add(cx).await;
    }
    let entries = cx.call(ListCatalogue {}).await?;
    let Some(id) = cx.query.given("entry") else { return choose(&cx, &entries) };
    let entry = entries.iter().find(|entry| entry.id == id);
    let missing = || PageError::NotFound("Application not found in the catalogue.".to_owned());
    add_entry(&cx, entry.ok_or_else(missing)?).await
}

fn choose(cx: &ConsoleRequest, entries: &[CatalogueEntry]) -> PageResult {
    let link = |entry: &CatalogueEntry| (entry.clone(), address(PAGE, [("entry", &*entry.id)]));
    let search = cx.query.get("q").to_lowercase();
    let is_found = |entry: &&CatalogueEntry| {
        let text = format!("{} {} {}", entry.title, entry.summary, entry.group).to_lowercase();
        search.split_whitespace().all(|word| text.contains(word))
    };
    let entries: Vec<_> = entries.iter().filter(is_found).cloned().collect();
    let none = entries.is_empty().then(|| {
        let text = "No applications found. If your product is not listed, search for its protocol, such as \
         RADIUS or SAML.";
        Card::of(Text::new(text))
    });
    let groups = entries.chunk_by(|one, other| one.group == other.group).filter_map(|group| {
        let links = EntryLinks { entries: group.iter().map(link).collect() };
        Some(Card::new(&group.first()?.group).with(links))
    });
    let view = View::new("Add application").lead(
        "Select the application you want to protect. Setup instructions are shown after you add \
         it.",
    );
    cx.show(
        view.with(Form::filter(cx, [Field::text("q", "Search")])).with_all(none).with_all(groups),
    )
}

async fn add_entry(cx: &ConsoleRequest, entry: &CatalogueEntry) -> PageResult {
    let view = View::new(format!("Add application: {}", entry.title)).lead(&entry.summary);
    if !entry.obstacle.is_empty() {
        let obstacle = Text::notice(Tone::Warn, "", &entry.obstacle);
        return cx.show(view.with(obstacle.link("Settings", "settings")));
    }
    let (kind, changes) = (Kind::of(entry.kind), Changes::all(cx.form()));
    let own = has_own_fields(entry).then(|| (kind.read)(&changes, true)).transpose();
    let typed = own.and_then(|own| Ok((own.flatten(), allowed_groups::read(&changes)?)));
    let (mut access, shared_policy) =
        futures::try_join!(allowed_groups::fields(cx, &[]), rules::policy_field(cx, None))?;
    access.extend(shared_policy);
    let fields = fields(entry, access);
    let form = Form::new(cx, "Add application", fields).marking(typed.as_ref().err()).back(PAGE);
    let instead = match entry.kind {
        ClientType::Radius => {
            "The shared secret is generated automatically. You can enter an existing secret in \
         advanced setup."
        }
        _ => "You can configure the policy now or change it later.",
    };
    let full_form = address(PAGE, [("kind", entry.kind.as_str())]);
    let instead = Text::quiet(instead).link("Use advanced setup", full_form);
    cx.ask(view.with(Card::of(form).with(instead)), async {
        let (sent, (protocol, allowed)) = (cx.form(), typed?);
        let first_factor = sent.given("first_factor").map(Into::into);
        let shared_policy = sent.text(rules::SHARED_POLICY);
        let launch_url = sent.text("launch_url");
        let body = CatalogueSpec {
            name: sent.get("name").to_owned(),
            addresses: sent.list("addresses"),
            federation_service: sent.text("federation_service"),
            host: sent.text("host"),
            profile: sent.text("profile"),
            protocol,
            policy: PolicyChange { first_factor, shared_policy, launch_url, ..allowed },
        };
        let added = cx.call(AddFromCatalogue { entry: entry.id.clone(), body }).await?;
        if added.secret.is_none() {
            let (page, news) = kind.next;
            let next = format!("{}{page}", page_of(&added.application.name));
            return recipe::show_saved(cx, added.application, &next, news).await;
        }
        recipe::show_secret(cx, added, "Application added.").await
    })
    .await
}

/// Whether it is a web application whose addresses do not come from the entry.
fn has_own_fields(entry: &CatalogueEntry) -> bool {
    entry.kind.is_web() && !entry.sets_urls
}

fn fields(entry: &CatalogueEntry, access: Vec<Field>) -> Vec<Field> {
    let name = Field::text("name", "Name")
        .hint("Shown to users when they approve a sign-in. For example, Office VPN.")
        .required();
    let place = match entry.kind {
        ClientType::Sdk | ClientType::Radsec => None,
        ClientType::Oidc | ClientType::Entra | ClientType::Saml | ClientType::ForwardAuth => {
            entry.host_hint.as_ref().map(|hint| {
                Field::text("host", "Hostname")
                    .sent_as(&["client_id", "entity_id", "sites"])
                    .hint(hint)
            })
        }
        ClientType::Adfs => {
            Some(Field::text("federation_service", "Federation Service name").hint(
                "For example, fs.example.org. This is the HostName value in the \
                 Get-AdfsProperties output.",
            ))
        }
        ClientType::Radius | ClientType::Ldap | ClientType::PrivacyIdea => Some(
            Field::lines("addresses", "IP addresses")
                .hint("The application's source IP addresses. One IP address or range per line."),
        ),
    };
    let options = entry
        .first_factors
        .iter()
        .map(|it| (it, super::policy::sources_in_words(&it.as_str().into())));
    let password = entry
        .first_factors
        .first()
        .map(|usual| Field::choice("first_factor", "Primary authentication", options).value(usual));
    let profile = entry.profile_hint.as_ref();
    let profile = profile.map(|hint| Field::text("profile", "Connection profile").hint(hint));
    let kind = Kind::of(entry.kind);
    let KindFields { usual, rare } =
        if has_own_fields(entry) { (kind.fields)(None) } else { KindFields::default() };
    let asked = [name].into_iter().chain(place.into_iter().chain(profile).map(Field::required));
    // These fields hold the general defaults, which would replace those of the entry.
    let rare = if entry.sets_claims { Vec::new() } else { rare };
    let rare = Field::folded(kind.rare_heading(), rare);
    let link = entry.launch_url_hint.as_deref().map(web::launch_url_field);
    asked.chain(usual).chain(link).chain(access).chain(password).chain(rare).collect()
}

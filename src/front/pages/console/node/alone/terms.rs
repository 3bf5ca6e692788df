//! The form that lets a site go on alone: for how long, by which node, where and for whom.

use watchword_api::{
    ALONE_HOURS, ALONE_PRICE, AllowAlone, AloneSpec, AloneView, ClientType, ClientView, DryRun,
    ListApplications, MemberView, ShowStatus, SiteView,
};
use watchword_sign_in::{PageError, PageResult};

use super::{PAGE, allowed, named_site};
use crate::console::application;
use crate::console::component::{
    Action, Actions, Card, Field, FieldOption, Form, Stack, Text, Tone, View, headcount, sentence,
};
use crate::console::node::{members, title};
use crate::console::shared::choice;
use crate::console::shared::form_data::FormData;
use crate::console::shared::request::ConsoleRequest;

/// What the form proposes: a working day.
const HOURS: u32 = 8;

pub(super) async fn allow(cx: ConsoleRequest) -> PageResult {
    let name = named_site(&cx)?;
    let (status, members, clients) = futures::try_join!(
        cx.call(ShowStatus {}),
        members(&cx),
        cx.call_if_allowed(ListApplications {}),
    )?;
    let sites = status.survival.map(|survival| survival.sites).unwrap_or_default();
    let site = sites.iter().find(|site| site.name.as_deref() == Some(name));
    let site = site.ok_or_else(|| PageError::NotFound(format!("site {name:?} not found")))?;
    let lease = allowed(&status.alone, site);
    let terms = lease.and_then(|lease| lease.terms.as_ref());
    let now = AloneSpec {
        hours: terms.map_or(HOURS, |terms| terms.hours),
        deputy: lease.map(|lease| lease.deputy.to_string()),
        clients: terms.map(|terms| terms.clients.clone()).unwrap_or_default(),
        groups: terms.map(|terms| terms.groups.clone()).unwrap_or_default(),
    };
    let mut fields = vec![hours(&now), deputy(&members, site, &now)];
    fields.extend(applications(clients.as_deref(), &now.clients));
    fields.extend(choice::scope(&cx, &now.groups).await?);
    fields.push(Field::note("review", review(&cx, name, now).await?));
    let button = if lease.is_some() { "Save" } else { "Enable offline mode" };
    let view = View::new(format!("Offline mode for {name}"))
        .lead(
            "The site's deputy node holds a lease that allows it to process sign-ins for a \
             limited time while disconnected from the cluster.",
        )
        .with(Card::new("Risks and limitations").with_all(ALONE_PRICE.map(Text::new)))
        .with(Card::of(Form::new(&cx, button, fields).back(PAGE)));
    cx.ask(view, async {
        let (site, body) = (name.to_owned(), read(cx.form())?);
        let given = cx.call(AllowAlone { site, query: DryRun::default(), body }).await?;
        // Without script, the warnings about these choices were not shown yet.
        let view =
            View::new(format!("Offline mode enabled for {name}")).with(Card::of(in_words(&given)));
        cx.show(view.with(Actions::new([Action::link("View offline mode status", PAGE).first()])))
    })
    .await
}

fn hours(now: &AloneSpec) -> Field {
    let range = u64::from(*ALONE_HOURS.start())..=u64::from(*ALONE_HOURS.end());
    Field::number("hours", "Maximum duration", range, "hours")
        .hint(
            "Measured from when the site disconnects. Changes can also take this long to apply at \
         the site.",
        )
        .value(now.hours.to_string())
}

fn deputy(members: &[MemberView], site: &SiteView, now: &AloneSpec) -> Field {
    let nodes = members.iter().filter(|it| site.nodes.contains(&it.node) && !it.is_witness);
    let mut options: Vec<_> = nodes.map(|node| (node.node.to_string(), title(node))).collect();
    if options.len() > 1 && now.deputy.is_none() {
        options.insert(0, (String::new(), "Automatic".to_owned()));
    }
    Field::choice("deputy", "Deputy node", options)
        .hint("The only node that processes sign-ins while the site is disconnected.")
        .value(now.deputy.clone().unwrap_or_default())
}

/// Without `clients`, the role may not list them, and can only choose among the present ones.
fn applications(clients: Option<&[ClientView]>, now: &[String]) -> [Field; 2] {
    let option = |it: &ClientView| FieldOption::from((&it.name, &it.name, &it.application));
    let options: Vec<_> = match clients {
        Some(clients) => clients.iter().filter(|it| works_alone(it)).map(option).collect(),
        None => now.iter().map(|name| FieldOption::from((name, name))).collect(),
    };
    let choices =
        [("all", "All RADIUS, LDAP and API applications"), ("some", "Selected applications")];
    [
        Field::radios("served", "Application scope", choices).value(if now.is_empty() {
            "all"
        } else {
            "some"
        }),
        Field::ticks("clients", "Applications", options)
            .value(now.join("\n"))
            .only_if("served", "some"),
    ]
}

fn works_alone(client: &ClientView) -> bool {
    use ClientType::{Ldap, Radius, Radsec, Sdk};
    matches!(client.kind, Radius | Radsec | Ldap | Sdk) && !application::is_built_in(client)
}

fn read(form: &FormData) -> Result<AloneSpec, PageError> {
    let clients = match form.get("served") {
        "all" => Vec::new(),
        // Taking the last tick away must not widen the terms to all applications.
        _ if form.has("clients") => form.ticked("clients"),
        _ => {
            return Err(PageError::refused("select at least one application").in_field("clients"));
        }
    };
    let (hours, groups) = (form.parsed("hours")?, choice::chosen_groups(form)?);
    Ok(AloneSpec { hours, deputy: form.text("deputy"), clients, groups })
}

/// What the choices in the form would mean. It is empty while they are incomplete: saving says why.
async fn review(cx: &ConsoleRequest, site: &str, now: AloneSpec) -> Result<Stack, PageError> {
    let body = match &cx.sent {
        None if cx.may::<AllowAlone>() => Some(now),
        Some(form) if form.is_search() => read(form).ok(),
        None | Some(_) => None,
    };
    let Some(body) = body else { return Ok(Stack::default()) };
    let query = DryRun { dry_run: true };
    match cx.call(AllowAlone { site: site.to_owned(), query, body }).await {
        Ok(planned) => Ok(covered(&planned)),
        Err(PageError::Refused { reason: why, .. } | PageError::NotFound(why)) => {
            Ok(Stack::default().with(Text::notice(Tone::Bad, "", sentence(&why))))
        }
        Err(error) => Err(error),
    }
}

fn in_words(given: &AloneView) -> Stack {
    let (deputy, terms) = (&given.deputy_name, given.terms.summary());
    let text = format!("If the site is disconnected, {deputy} processes its sign-ins {terms}.");
    Stack::default().with(Text::new(text)).with(covered(given))
}

fn covered(terms: &AloneView) -> Stack {
    let warnings = terms.warnings.iter().map(|warning| Text::notice(Tone::Warn, "", warning));
    let count = Text::new(format!("Applies to {}.", headcount(terms.users as u64)));
    Stack::default().with(count).with_all(warnings)
}

//! Changing an application, of any kind.

use axum::extract::Path;
use watchword_api::{
    AccessChange, ClientEdit, ClientView, DirectoryView, EditApplication, ListDirectories,
};
use watchword_sign_in::PageResult;

use crate::console::application::coverage::Coverage;
use crate::console::application::group_rule::GroupRules;
use crate::console::application::kind::{Kind, KindFields};
use crate::console::application::policy::PolicyChoices;
use crate::console::application::risk::Risks;
use crate::console::application::{
    allowed_groups, application, expiry, is_built_in, old_server, page_of, passkey_rule, policy,
    recipe, rules, web,
};
use crate::console::component::{Card, Changes, Field, Form, Mistake, View};
use crate::console::impact;
use crate::console::shared::request::ConsoleRequest;

/// The fields by which something could replace a second factor. The console takes none of them.
const WAIVERS: [&str; 8] = [
    "unenrolled",
    "grace_ends",
    "remember",
    "remember_scope",
    "disabled",
    "undelivered",
    "trusted_networks",
    "unknown",
];

pub(super) async fn edit(Path(name): Path<String>, mut cx: ConsoleRequest) -> PageResult {
    web::saml::keep_upload(&mut cx);
    let page = page_of(&name);
    let directories = cx.call_if_allowed(ListDirectories {});
    let (client, directories) = futures::try_join!(application(&cx, &name), directories)?;
    let (kind, group_rules) = (Kind::of(client.kind), GroupRules::of(&client));
    let sent_rules = group_rules.read(cx.form());
    let lines = sent_rules.as_ref().ok().and_then(Option::as_ref);
    let lines = lines.map(|all| all.iter().map(ToString::to_string).collect::<Vec<_>>().join("\n"));
    let choices = choices_of(kind, &client);
    let (coverage, mut access, shared_policy, mut rule_fields, group_fields) = futures::try_join!(
        Coverage::count(&cx, &name, lines),
        allowed_groups::fields(&cx, &client.allowed_groups),
        rules::policy_field(&cx, client.shared_policy.as_deref()),
        passkey_rule::fields(&cx, choices, &client),
        group_rules.fields(&cx, choices)
    )?;
    rule_fields.extend(group_fields);
    if is_built_in(&client) {
        access.clear();
    }
    access.extend(shared_policy);

    let mut fields = fields(kind, &client, &directories.unwrap_or_default(), access, rule_fields);
    Field::insert_after(&mut fields, "factors", coverage.note());
    let (form, edit) = Form::editing(&cx, fields);
    let sent = edit.changes(cx.form()).map(|changes| read(kind, &changes, &cx.caller.today));
    let mut form = form.marking(sent.as_ref().ok().and_then(|sent| sent.as_ref().err()));
    if let Err(rule) = &sent_rules {
        form = form.marking_at(&rule.0, policy::NOTHING_TICKED);
    }
    let (question, accepted) = coverage.check_accepted(&cx).unzip();
    let risks = Risks::of(sent.iter().flatten().next().map(|edit| &edit.policy));
    let form = impact::with_preview(form.with(question).with(risks.fields(&cx)).back(&page));
    let has_tokens = client.oidc.is_some() || client.forward_auth.is_some();
    let lead = "Changing the sign-in policy revokes this application's tokens and session cookies.";
    let view = View::new(format!("Edit {name}")).lead(if has_tokens { lead } else { "" });
    cx.ask(view.with(Card::of(form)), async {
        let mut body = sent??;
        if client.shared_policy.is_none() {
            rules::read_lists(&cx, &edit.changes(cx.form())?, &client, &mut body.policy)?;
        }
        if impact::is_saving(&cx) {
            accepted.transpose()?;
            risks.check_accepted(&cx)?;
        }
        let change = AccessChange::Application { name: name.clone(), edit: body.clone() };
        if let Some(review) = impact::review(&cx, change).await? {
            return Ok(review);
        }
        let saved = cx.call(EditApplication { name: name.clone(), body }).await?.record;
        recipe::show_saved(&cx, saved, &page, "Application saved.").await
    })
    .await
}

/// The console and the portal are of the kind of programs, but have sign-in pages.
fn choices_of(kind: &Kind, client: &ClientView) -> PolicyChoices {
    PolicyChoices {
        takes_passkeys: kind.policy.takes_passkeys || is_built_in(client),
        ..kind.policy
    }
}

fn fields(
    kind: &Kind,
    client: &ClientView,
    directories: &[DirectoryView],
    access: Vec<Field>,
    rule_fields: Vec<Field>,
) -> Vec<Field> {
    let KindFields { usual, rare } = (kind.fields)(Some(client));
    let seen = Field::text("application", "Display name")
        .hint("Optional. Shown to users in the Watchword app and in SMS messages.")
        .value(&client.application);
    let (timeout, more): (Vec<_>, Vec<_>) =
        kind.policy.rare_fields(client).into_iter().partition(|field| field.name() == "timeout");
    let later = kind.policy.later_fields(client).into_iter().filter(|_| !is_built_in(client));
    let is_shared = client.shared_policy.is_some();
    let link = web::launch_url_field_of(kind, client);
    let sections = [
        Field::section("Application", [seen].into_iter().chain(link).chain(usual).chain(timeout)),
        Field::section("User access", access),
        Field::section("Password verification", kind.policy.password_fields(client, directories)),
        Field::section("Second factor", choices_of(kind, client).factor_fields(client)),
        if is_shared { Vec::new() } else { rule_fields },
        Field::section("Legacy MFA server", old_server::fields(client, directories)),
        Field::section("Disconnect", super::disconnect::fields(client)),
        Field::section("Sign-in options", kind.policy.browser_fields(client)),
        Field::folded("Advanced settings", more.into_iter().chain(later)),
        Field::folded(kind.rare_heading(), rare),
    ];
    let is_console = is_built_in(client) && client.name == "console";
    let applies = |field: &Field| !(is_console && WAIVERS.contains(&field.name()));
    let mut fields: Vec<_> = sections.into_iter().flatten().filter(applies).collect();
    if is_shared {
        fields.retain(|field| !rules::is_rule(field));
    }
    expiry::add_fields(&mut fields, client, kind.policy);
    fields
}

fn read(kind: &Kind, changes: &Changes<'_>, today: &str) -> Result<ClientEdit, Mistake> {
    let (protocol, policy) = ((kind.read)(changes, false)?, policy::read(changes)?);
    policy::check_deadline(changes, today)?;
    let policy = super::disconnect::read(changes, old_server::read(changes, policy)?)?;
    Ok(ClientEdit { protocol, policy, ..ClientEdit::default() })
}

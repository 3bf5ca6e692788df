//! An administrator previews and changes one rule of a policy, and sometimes undoes that at once.

use anyhow::{Context, Result};
use serde_json::json;
use watchword_api::{self as api, ClientEdit};

use crate::years::calendar::midnight_in;
use crate::years::check::preview;
use crate::years::company::Company;
use crate::years::grant::Cause;
use crate::years::model::{App, GROUPS, Methods, Person, Place, Policy, Visit};
use crate::years::token::TokenKind;

pub(super) async fn act(company: &mut Company) -> Result<()> {
    let app = company.choose(&App::ALL);
    let user = company.pick(|it| app != App::Console || it.is_administrator);
    let visit = user.filter(|&user| company.uses(user, app)).map(|user| company.visit(user, app));
    if let Some(visit) = visit.filter(|&visit| company.model.verdict(visit).is_allowed()) {
        company.sign_in(visit).await?;
    }
    let before = company.model.policies[&app].clone();
    let policy = changed(company, app, before.clone());
    save(company, app, policy).await?;
    if company.one_in(4) {
        save(company, app, before).await?;
    }
    Ok(())
}

fn changed(company: &mut Company, app: App, mut policy: Policy) -> Policy {
    // Otherwise the restrictions would add up until nobody gets in.
    if policy != Policy::default() && company.one_in(3) {
        return Policy::default();
    }
    let all = [
        Methods::Only(TokenKind::Totp),
        Methods::Only(TokenKind::Hotp),
        Methods::Any,
        Methods::None,
    ];
    let methods = company.choose(if app.is_built_in() { &all[..3] } else { &all[..] });
    let group = company.choose(&GROUPS);
    let end = Some(midnight_in(company.random.u64(1..=40)));
    let rules = if app.has_networks() {
        7
    } else if app.is_built_in() {
        2
    } else {
        5
    };
    match company.random.u8(..rules) {
        0 => policy.methods = methods,
        1 => {
            policy.group_policies.retain(|&(other, _)| other != group);
            policy.group_policies.insert(0, (group, methods));
        }
        2 | 3 => {
            policy.allowed_groups = GROUPS.into_iter().filter(|_| company.random.bool()).collect();
        }
        4 => policy.grace_until = end,
        5 => policy.trusts_office_until = end,
        _ => policy.denies_home = !policy.denies_home,
    }
    policy
}

/// Checks the preview of `policy`, and saves it. A user whose verdict has changed then signs in.
pub(super) async fn save(company: &mut Company, app: App, policy: Policy) -> Result<()> {
    let rules = policy.to_json(app);
    let body: ClientEdit = serde_json::from_value(json!({ "policy": rules }))?;
    if !app.is_built_in() {
        preview::check(company, app, &policy, &body).await?;
    }
    let saved =
        company.at.perform(api::EditApplication { name: app.name().to_owned(), body }).await;
    saved.with_context(|| format!("cannot give {app:?} the policy {rules}"))?;
    company.file.update(&company.at, "applications", app.name()).await?;
    company.story.add(None, &format!("{} gets the policy {rules}", app.name()));

    let model = &company.model;
    let users = company.users(Person::is_present).into_iter().filter(|&it| company.uses(it, app));
    let visits = users.flat_map(|user| Place::ALL.map(|place| Visit { user, app, place }));
    let is_affected = |&visit: &Visit| {
        model.verdict_under(&model.policies[&app], visit) != model.verdict_under(&policy, visit)
    };
    let affected: Vec<_> = visits.filter(is_affected).collect();
    company.model.policies.insert(app, policy);
    company.changed.extend(affected.iter().map(|visit| visit.user));
    for grant in company.grants.iter_mut().filter(|grant| grant.visit.app == app) {
        grant.is_due = true;
    }
    company.end_lapsed_grants(Cause::Change);
    match company.random.choice(affected) {
        Some(visit) => company.sign_in(visit).await,
        None => Ok(()),
    }
}

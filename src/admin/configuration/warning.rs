//! What the commands that change one record would also tell, and a list of changed fields does not.

use serde_json::Value;
use watchword_admin_kit::Result;
use watchword_admin_kit::caller::owner::Transition;
use watchword_admin_kit::find::find_client;
use watchword_admin_kit::group::empty_groups;
use watchword_admin_kit::user::exemption_end::DateMeaning;
use watchword_api::{self as api, Configuration, ConfigurationChange, ExemptionExpiry};
use watchword_base::clock::{self, rfc3339};
use watchword_base::error_chain::chain;
use watchword_core::state::State;
use watchword_domain_applications::client::allowed_groups::empty_warning;
use watchword_domain_applications::client::ineffective;

use super::document;
use super::section::Section;
use crate::Admin;

/// The password hashes that one outage plan loses.
pub(super) struct HashLoss {
    pub(super) warning: String,
    /// Then no sign-in can store them again.
    pub(super) is_in_emergency: bool,
}

/// What `configuration` asks for, but `after` lacks, although that is no error.
pub(super) fn of_unapplied(after: &State, configuration: &Configuration) -> Vec<String> {
    let mut warnings = Vec::new();
    let records = |section: Section| configuration.get(section.name()).into_iter().flatten();
    for (name, record) in records(Section::Groups).filter(|(_, it)| it.get("link").is_some()) {
        if after.group_by_name(name).is_some_and(|(_, group)| group.origin.is_none()) {
            let source = record.pointer("/link/source").unwrap_or(&Value::Null);
            warnings.push(format!(
                "groups.{name} is not linked yet: SCIM source {source} has not provisioned the group"
            ));
        }
    }
    for (name, record) in records(Section::Applications) {
        let listed = record.pointer("/protocol/ldap/lookup_accounts").and_then(Value::as_array);
        let stored = after.client_by_name(name).and_then(|(_, it)| it.ldap());
        if listed.zip(stored).is_some_and(|(listed, it)| listed.len() > it.lookup_accounts.len()) {
            warnings.push(format!(
                "applications.{name}: a service account is skipped because its user does not exist"
            ));
        }
    }
    let has_passed = |expiry: &ExemptionExpiry| {
        DateMeaning::LastDay.parse(after, &expiry.until, None).is_ok_and(|end| end <= clock::now())
    };
    for (section, pointer) in
        [(Section::Policies, "/expiries"), (Section::Applications, "/policy/expiries")]
    {
        for (name, record) in records(section) {
            let expiries = record.pointer(pointer).map(document::read::<Vec<ExemptionExpiry>>);
            for expiry in expiries.into_iter().flatten().flatten().filter(has_passed) {
                let section = section.name();
                let until = &expiry.until;
                warnings.push(format!(
                    "{section}.{name}: the exemption for {expiry} expired on {until}, and is skipped"
                ));
            }
        }
    }
    warnings
}

/// `admin` works on the draft, whose state is `after`.
pub(super) async fn of_applications(
    admin: &Admin,
    Transition { before, after }: &Transition,
    configuration: &Configuration,
    changes: &[ConfigurationChange],
) -> Result<Vec<String>> {
    let (mut warnings, listed) = (Vec::new(), configuration.get(Section::Applications.name()));
    for name in listed.into_iter().flat_map(|records| records.keys()) {
        let until = after.client_by_name(name).and_then(|(_, it)| it.previous_secret_until());
        warnings.extend(until.filter(|until| *until > clock::now()).map(|until| {
            format!("application {name} also accepts its previous secret until {}", rfc3339(until))
        }));
    }
    for change in changes.iter().filter(|it| it.record.section == Section::Applications.name()) {
        if let Some((id, client)) = after.client_by_name(&change.record.name) {
            warnings.extend(ineffective::advice(after, id, client).into_iter().map(|it| it.text));
            let old_server = before.client(id).and_then(|old| old.policy.old_server);
            if old_server.is_some_and(|it| it.until.is_none())
                && client.policy.old_server.is_some_and(|it| it.is_asked(clock::now()))
            {
                warnings.push(format!(
                    "application {} would use the legacy MFA server again, which a restore or recovery \
                     turned off; the old tokens of users who migrated shortly before then would work again",
                    client.name
                ));
            }
        }
    }
    for name in changed(changes, Section::Applications, &["protocol.ldap.lookup_accounts"]) {
        let setup = admin.call(api::ShowApplicationSetup { name: name.to_owned() }).await?;
        warnings.extend(setup.warnings);
    }
    for name in changed(changes, Section::Applications, &["policy.allowed_groups"]) {
        let groups = find_client(after, name)?.1.allowed_groups();
        let warning = empty_warning(groups, &empty_groups(admin, after, groups).await?);
        warnings.extend(warning.map(|it| format!("application {name}: {it}")));
    }
    Ok(warnings)
}

/// `admin` works on the cluster. A directory that fails is no reason to refuse the whole configuration.
pub(super) async fn of_sources(
    admin: &Admin,
    Transition { before, after }: &Transition,
    changes: &[ConfigurationChange],
) -> Vec<String> {
    let mut warnings = Vec::new();
    for name in changed(changes, Section::Sources, &["rules", "person_filter", "preset"]) {
        let source = after.source_by_name(name).filter(|(id, _)| before.linked_count(*id) > 0);
        let Some((id, source)) = source else { continue };
        let preview = admin.services.sources.sync.preview_source(before, id, source).await;
        let leavers = preview
            .map_err(|error| chain(&error))
            .and_then(|preview| preview.failure.map_or(Ok(preview.left.count), Err));
        match leavers {
            Ok(0) => {}
            Ok(count) => {
                warnings
                    .push(format!("the next sync of {name} would disable {count} of its users"));
            }
            Err(why) => warnings.push(format!("cannot preview the next sync of {name}: {why}")),
        }
    }
    warnings
}

/// Counts the users whose password hashes the changes delete, by the plan, its groups or its directory.
pub(super) fn of_outage_plans(Transition { before, after }: &Transition) -> Vec<HashLoss> {
    let mut losses = Vec::new();
    for (id, _) in before.outage_plans() {
        let mut losing = before.outage_users(id);
        losing.retain(|user| {
            before.stored_password(*user).is_some_and(|it| it.directory == id)
                && after.stored_password(*user).is_none()
        });
        let Some(directory) = before.directory(id).filter(|_| !losing.is_empty()) else { continue };
        let warning = format!(
            "outage_plans.{}: this deletes the password hashes of {} of its users; only a sign-in \
             with the directory stores them again",
            directory.name,
            losing.len()
        );
        let is_in_emergency = before.is_in_emergency(id, clock::now());
        losses.push(HashLoss { warning, is_in_emergency });
    }
    losses
}

/// The records of `section` in which one of `fields` changes.
fn changed<'a>(
    changes: &'a [ConfigurationChange],
    section: Section,
    fields: &[&str],
) -> Vec<&'a str> {
    let found = changes.iter().filter(|change| {
        change.record.section == section.name()
            && change.fields.iter().any(|it| fields.contains(&it.field.as_str()))
    });
    found.map(|change| change.record.name.as_str()).collect()
}

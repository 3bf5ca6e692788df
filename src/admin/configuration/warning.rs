//! What the commands that change one record would also tell, and a list of changed fields does not.

use watchword_api::{self as api, Configuration, ConfigurationChange};
use watchword_base::clock::{self, rfc3339};
use watchword_base::error_chain::chain;
use watchword_core::state::State;

use super::section::Section;
use crate::access::owner::Transition;
use crate::client::allowed_groups::empty_warning;
use crate::client::{find_client, ineffective};
use crate::{Admin, AdminError};

/// `admin` works on the draft, whose state is `after`.
pub(super) async fn of_applications(
    admin: &Admin,
    after: &State,
    configuration: &Configuration,
    changes: &[ConfigurationChange],
) -> Result<Vec<String>, AdminError> {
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
        }
    }
    for name in changed(changes, Section::Applications, &["protocol.ldap.lookup_accounts"]) {
        let setup = admin.call(api::ShowApplicationSetup { name: name.to_owned() }).await?;
        warnings.extend(setup.warnings);
    }
    for name in changed(changes, Section::Applications, &["policy.allowed_groups"]) {
        let groups = find_client(after, name)?.1.allowed_groups();
        let warning = empty_warning(groups, &admin.empty_groups(after, groups).await?);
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
        let preview = admin.sync.preview_source(before, id, source).await;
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

//! Applies a plan one change at a time, in a cluster whose upgrade from 1.0 is not finished.

use ipnet::IpNet;
use watchword_api::{Configuration, ConfigurationAction, ConfigurationChange};
use watchword_radius::dictionary::Dictionary;

use super::section::{Records, Section};
use super::widening::ranges_of;
use crate::access::owner::Transition;
use crate::{Admin, AdminError};

/// Refuses changes between which a sign-in could meet a mixture of old and new rules: those of a shared policy
/// and an application, or of applications with one address range inside another.
pub(super) fn check(
    Transition { before, after }: &Transition,
    changes: &[ConfigurationChange],
) -> Result<(), AdminError> {
    let of =
        |section: Section| changes.iter().filter(move |it| it.record.section == section.name());
    let applications = of(Section::Applications).count();
    let edits_policy = of(Section::Policies).any(|it| it.action == ConfigurationAction::Update);
    let clients = before.clients().chain(after.clients());
    let ranges: Vec<&IpNet> = clients.flat_map(|(_, client)| ranges_of(client)).collect();
    let mut subnets = ranges.iter().filter(|it| it.prefix_len() < it.max_prefix_len());
    let is_nested = subnets.any(|wide| ranges.iter().any(|it| it != wide && wide.contains(*it)));
    if (edits_policy && applications > 0) || (is_nested && applications > 1) {
        return Err(AdminError::invalid(
            "these changes to policies and applications could briefly allow access that neither \
             configuration allows; run `watchword upgrade --finish` first, or apply them \
             separately, the stricter one first",
        ));
    }
    Ok(())
}

/// Repeats the operations that have made `changes` in the draft.
pub(super) async fn apply(
    admin: &Admin,
    dictionary: &Dictionary,
    configuration: &Configuration,
    changes: &[ConfigurationChange],
) -> Result<(), AdminError> {
    for change in changes {
        let section = Section::named(&change.record.section)?;
        let name = &change.record.name;
        let given = configuration.get(section.name()).and_then(|records| records.get(name));
        let records = Records { keys: &admin.keys, dictionary, state: admin.state().await? };
        let made = match given.filter(|_| change.action != ConfigurationAction::Delete) {
            Some(given) => admin.put_record(&records, section, name, given).await,
            None => admin.remove_record(&records, section, name).await,
        };
        made.map_err(|error| section.blame(name, error))?;
    }
    Ok(())
}

//! What an administrator should know about an import as a whole.

use watchword_api::{EntryOutcome, EntryReport, TokenImport, listed};
use watchword_core::State;
use watchword_core::provider::Medium;
use watchword_import::token_file::{Item, TokenFile};

use super::plan::Plan;

/// The warnings of the file's reader, and those about what the import changes for people.
pub(super) fn warnings(
    state: &State,
    file: &TokenFile,
    import: &TokenImport,
    plan: &Plan,
) -> Vec<String> {
    let entries = || file.entries.iter().zip(&plan.entries);
    let added = || entries().filter(|(_, report)| report.outcome == EntryOutcome::Added);
    let carries = |medium| !state.carriers(medium).is_empty();
    let administrators = plan.owners.iter().filter(|user| !state.grants(**user).is_empty());
    let administrators: Vec<_> = administrators.map(|user| state.own_name(*user)).collect();
    let is_named = |name: &&String| {
        let has = |entry: &EntryReport| {
            [&entry.serial, &entry.owner].map(Option::as_ref).contains(&Some(*name))
        };
        plan.entries.iter().any(has)
    };
    let unknown: Vec<_> = import.revive.iter().filter(|name| !is_named(name)).collect();
    let own = [
        file.code_page.map(|page| format!("the file is not Unicode and was read as {page}")),
        (!administrators.is_empty()).then(|| {
            let names = listed(&administrators, "and");
            format!("the file adds methods that these administrators can use to sign in to the console: \
             {names}")
        }),
        (plan.step_changes > 0).then(|| {
            "the file does not include last-used time steps, so all passcodes generated before \
             the import are marked as used".to_owned()
        }),
        (!plan.pins.is_empty()).then(|| {
            "an imported PIN applies to all of the user's methods and can be entered before or \
             after the passcode; a PIN that is set later must be entered after the passcode"
                .to_owned()
        }),
        added().any(|(_, report)| report.has_short_key).then(|| {
            "secret keys shorter than 128 bits do not meet RFC 4226; ask the affected users to \
             re-enrol when convenient"
                .to_owned()
        }),
        (added().any(|(entry, _)| matches!(entry.item, Ok(Item::Phone(_)))) && !carries(Medium::Text))
            .then(|| "phones cannot receive passcodes until you add an SMS provider".to_owned()),
        (!plan.owners.is_empty()
            && state.settings().notify_changes_by_others() == 1
            && (carries(Medium::Mail) || carries(Medium::Text)))
        .then(|| {
            "users are notified of each new method unless notify.changes_by_others is set to 0"
                .to_owned()
        }),
        (!unknown.is_empty())
            .then(|| format!("the file has no entries to restore for {}", listed(&unknown, "and"))),
    ];
    file.warnings.iter().chain(&file.notes).cloned().chain(own.into_iter().flatten()).collect()
}

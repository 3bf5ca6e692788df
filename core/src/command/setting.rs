//! Commands about settings.

use std::sync::Arc;

use super::{Countable, Moment, Refusal, check_count};
use crate::limits::SETTING_CHANGES_MAX;
use crate::settings::{Setting, SettingError, Value};
use crate::state::State;

pub(super) fn change(
    state: &mut State,
    at: Moment,
    by: &Arc<str>,
    if_revision: Option<u64>,
    changes: &[(Arc<str>, Option<Value>)],
) -> Result<(), Refusal> {
    let revision = state.settings.revision();
    if if_revision.is_some_and(|expected| expected != revision) {
        return Err(Refusal::RevisionPassed(revision));
    }
    check_count(changes.len(), SETTING_CHANGES_MAX, Countable::SettingChanges)?;
    for (key, value) in changes {
        if Setting::find(key).map_err(Refusal::Setting)?.feature_level() > state.feature_level() {
            // The first release refuses it in the same words.
            return Err(Refusal::Setting(SettingError::Unknown(key.clone())));
        }
        value.iter().try_for_each(|value| Setting::check(key, value)).map_err(Refusal::Setting)?;
    }
    state.settings.change(at.index, at.now, by.clone(), changes);
    // The first syslog server gets what happens from this change on. Its successor goes on where it stopped.
    let has_server = !state.settings.syslog_server().is_empty();
    state.forwarded = has_server.then(|| state.forwarded.unwrap_or(state.history.next()));
    Ok(())
}

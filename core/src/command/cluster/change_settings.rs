//! Changes settings.

use std::sync::Arc;

use crate::access::actor::Actor;
use crate::access::permission::Permission;
use crate::command::audit::{Audited, Subject, Target};
use crate::command::refusal::check_count;
use crate::command::{Apply, Countable, Moment, Refusal};
use crate::limits::SETTING_CHANGES_MAX;
use crate::settings::{Setting, SettingError, Value};
use crate::state::State;

/// These settings also guard the accounts of owners, and the owners' control over recovery. A lesser role
/// that could relax them could take over a greater one. The last two decide who gets the evidence report.
const GUARDING: [&str; 5] = [
    "lockout.guess_budget",
    "passkey.wait_hours",
    "recovery.verify_caller",
    "report.mail",
    "report.schedule",
];

/// Changes settings, all or none.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ChangeSettings {
    /// The administrator who does it.
    pub by: Arc<str>,
    /// The revision of the settings that the change was made against, if that matters.
    pub if_revision: Option<u64>,
    /// Key and new value; `None` goes back to the default.
    pub changes: Vec<(Arc<str>, Option<Value>)>,
}

impl ChangeSettings {
    /// The permission that it needs.
    pub const PERMISSION: Permission = Permission::EditSettings;
}

impl Apply for ChangeSettings {
    fn apply(&self, state: &mut State, at: Moment) -> Result<(), Refusal> {
        let Self { ref by, if_revision, ref changes } = *self;
        let revision = state.settings.revision();
        if if_revision.is_some_and(|expected| expected != revision) {
            return Err(Refusal::RevisionPassed(revision));
        }
        check_count(changes.len(), SETTING_CHANGES_MAX, Countable::SettingChanges)?;
        for (key, value) in changes {
            let setting = Setting::find(key).map_err(Refusal::Setting)?;
            if state.check_setting_level(setting).is_err() {
                // An earlier release refuses it in the same words.
                return Err(Refusal::Setting(SettingError::Unknown(key.clone())));
            }
            if value.iter().any(|it| setting.is_long_url(it)) && !state.rules().takes_long_urls {
                return Err(Refusal::Setting(SettingError::NotAText(key.clone())));
            }
            if &**key == "block.days"
                && matches!(value, Some(Value::Integer(0 | 3_651..)))
                && !state.rules().keeps_blocks
            {
                let range = SettingError::OutOfRange { key: key.clone(), min: 1, max: 3_650 };
                return Err(Refusal::Setting(range));
            }
            if &**key == "invitation.needs_password"
                && matches!(value, Some(Value::Integer(2..)))
                && !state.rules().guards_first_method
            {
                let key = key.clone();
                return Err(Refusal::Setting(SettingError::OutOfRange { key, min: 0, max: 1 }));
            }
            value
                .iter()
                .try_for_each(|value| Setting::check(key, value))
                .map_err(Refusal::Setting)?;
            if value.iter().any(|it| setting.is_large_picture(it)) {
                state.require(|rules| rules.has_campaigns)?;
            }
        }
        let idle_minutes = state.idle_minutes();
        let timed_out = state.timed_out_sessions(at.now);
        let retention = state.configured_retention();
        state.settings.change(at.index, at.now, by.clone(), changes);
        state.follow_retention(retention);
        if state.idle_minutes() != idle_minutes {
            state.restart_idle_timeouts(&timed_out, at.now);
        }
        // The first syslog server gets what happens from this change on. Its successor goes on where it stopped.
        let has_server = !state.settings.syslog_server().is_empty();
        state.forwarded = has_server.then(|| state.forwarded.unwrap_or(state.history.next()));
        Ok(())
    }
}

impl Audited for ChangeSettings {
    fn authorize(&self, state: &State, actor: &Actor) -> Result<(), Refusal> {
        state.check_permission(actor, Self::PERMISSION, None)?;
        let changes_guard = self.changes.iter().any(|(key, value)| {
            GUARDING.contains(&&**key) && state.settings.explicit(key) != value.as_ref()
        });
        if changes_guard {
            state.check_permission(actor, Permission::EditAdministrators, None)?;
        }
        Ok(())
    }

    fn action(&self) -> &'static str {
        "settings.set"
    }

    fn subject(&self, _: &State) -> Subject {
        Subject::new(
            "",
            Target::Settings(self.changes.iter().map(|(key, _)| key.clone()).collect()),
        )
    }
}

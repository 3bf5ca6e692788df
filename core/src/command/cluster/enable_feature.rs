//! Raises the feature level; see [`crate::format`].

use std::collections::BTreeMap;
use std::sync::Arc;

use crate::access::actor::Actor;
use crate::access::permission::Permission;
use crate::command::audit::{Audited, Subject, Target};
use crate::command::{Apply, Moment, Refusal};
use crate::format::Rules;
use crate::id::UserId;
use crate::state::State;
use crate::user::User;

/// Allows the commands of a newer feature level. Proposed only when every member understands
/// it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct EnableFeature {
    /// The level.
    pub level: u32,
}

impl EnableFeature {
    /// The permission that it needs.
    pub const PERMISSION: Permission = Permission::EditNodes;
}

impl Apply for EnableFeature {
    fn apply(&self, state: &mut State, at: Moment) -> Result<(), Refusal> {
        let (old, new) = (state.rules(), Rules::at(self.level));
        let idle_minutes = state.idle_minutes();
        if new.has_full_names && !old.has_full_names {
            rename_all(state)?;
        }
        if new.learns_by_address && !old.learns_by_address {
            state.learn_by_address();
        }
        if new.proves_erasures && !old.proves_erasures {
            state.history.begin_salting();
        }
        if new.stores_application_names && !old.stores_application_names {
            state.store_application_names();
        }
        if new.protects_logs && !old.protects_logs {
            state.begin_protecting_logs(old.keeps_history);
        }
        if new.fingerprints_secrets && !old.fingerprints_secrets {
            state.begin_fingerprints();
        }
        if new.keeps_blocks && !old.keeps_blocks {
            state.remove_default_block_ends();
        }
        if new.holds_keys && !old.holds_keys {
            state.begin_key_owners();
        }
        // Levels only rise: entries of a level may be in the log already.
        state.feature_level.0 = state.feature_level.0.max(self.level);
        if new.keeps_history && !old.keeps_history {
            state.record_earlier_attempts();
        }
        if new.narrows_at_once && !old.narrows_at_once {
            state.read_sources_again();
        }
        if new.guards_first_method && !old.guards_first_method {
            state.close_default_enrolment(at.index);
        }
        if new.erases_everywhere && !old.erases_everywhere && old.keeps_history {
            state.complete_earlier_erasures();
        }
        if new.has_groups && !old.has_groups {
            state.record_all_groups();
        }
        if new.has_safe_ldap_defaults && !old.has_safe_ldap_defaults {
            state.move_ldap_defaults(at.index);
        }
        if new.has_smart_lockout && !old.has_smart_lockout {
            state.begin_habits();
        }
        if state.idle_minutes() != idle_minutes {
            state.restart_idle_timeouts(&[], state.time);
        }
        if new.has_totals && !old.has_totals {
            state.begin_privileges();
        }
        if new.keeps_evidence && !old.keeps_evidence {
            state.note_earlier_refreshes();
        }
        Ok(())
    }
}

impl Audited for EnableFeature {
    fn authorize(&self, state: &State, actor: &Actor) -> Result<(), Refusal> {
        state.check_permission(actor, Self::PERMISSION, None)
    }

    fn action(&self) -> &'static str {
        "upgrade.finish"
    }

    fn subject(&self, _: &State) -> Subject {
        Subject::new("", Target::Cluster)
    }
}

/// Renames users to the names by which directories know them. If two users are one person to a
/// directory, an administrator must first delete or rename one of them.
fn rename_all(state: &mut State) -> Result<(), Refusal> {
    let anew = |(&id, user): (&UserId, &Arc<User>)| {
        let name = user.name.folded_anew();
        (name != user.name).then(|| (id, user.name.clone(), name))
    };
    let renamed: Vec<_> = state.users.iter().filter_map(anew).collect();
    let mut names = BTreeMap::new();
    for (_, old, new) in &renamed {
        let other = state.user_names.get(new).and_then(|&other| state.user(other));
        let other =
            other.map(|other| other.name.clone()).or_else(|| names.insert(new, old.clone()));
        if let Some(other) = other {
            return Err(Refusal::OnePerson { name: other.text(), other: old.text() });
        }
    }
    for (id, old, new) in renamed {
        state.remove_name(&old);
        if let Some(user) = state.user_mut(id) {
            user.name = new.clone();
        }
        state.insert_name(&new, id);
    }
    Ok(())
}

//! Brings the data of a release before 1.1 to the oldest feature level at which nodes serve.
//!
//! Only `apply` knows the earlier levels, because it must replay their logs. Replicas end at different entries,
//! so no node may change its own: the level rises by ordinary entries.

use std::cmp::Reverse;

use super::Format;
use crate::command::{ChangeSettings, ChangeUser, Command, EnableFeature, UserChange};
use crate::limits::TEXT_BYTES_MAX;
use crate::settings::Value;
use crate::state::State;
use crate::user::name::UserName;

/// That of the previous release.
const OLDEST_SERVED: Format = Format::V5;

/// What brings an outdated state up.
#[derive(Debug, Default)]
pub struct Raise {
    /// To be proposed in this order.
    pub commands: Vec<Command>,
    /// What they change apart from the level, for the administrator.
    pub notes: Vec<String>,
}

impl State {
    /// Whether no node may serve from this state. That of a new node is outdated until it has caught up.
    pub fn is_outdated(&self) -> bool {
        self.feature_level.0 < OLDEST_SERVED.level()
    }

    /// What it takes to serve from this state.
    pub fn raise(&self) -> Raise {
        let mut raise = Raise::default();
        if !self.is_outdated() {
            return raise;
        }
        self.rename_namesakes(&mut raise);
        raise.commands.push(EnableFeature { level: OLDEST_SERVED.level() }.into());
        self.keep_realms(&mut raise);
        raise
    }

    /// What brings this state to the newest level, for a node that has lost all its peers.
    pub fn raise_to_newest(&self) -> Raise {
        let mut raise = self.raise();
        if self.format() < Format::NEWEST {
            raise.commands.push(EnableFeature { level: Format::NEWEST.level() }.into());
        }
        raise
    }

    /// The first release told names apart that directories take for one. One of these users keeps the name.
    fn rename_namesakes(&self, raise: &mut Raise) {
        if self.rules().has_full_names {
            return;
        }
        let mut taken = Vec::new();
        for (&user, record) in self.users.iter() {
            let folded = record.name.folded_anew();
            if folded == record.name {
                continue;
            }
            if !self.user_names.contains_key(&folded) && !taken.contains(&folded) {
                taken.push(folded);
                continue;
            }
            let name = UserName::whole(format!("renamed~{user}").into());
            raise.notes.push(format!(
                "user {:?} is now named {name}, because directories treat that name as {:?}",
                record.name.as_str(),
                folded.as_str()
            ));
            let change = UserChange { name: Some(name), ..UserChange::default() };
            raise.commands.push(ChangeUser { user, change }.into());
        }
    }

    /// Earlier levels ignored most domains in usernames. Those that users have recently typed keep working,
    /// the most used first.
    fn keep_realms(&self, raise: &mut Raise) {
        if self.rules().matches_issued_names {
            return;
        }
        let mut in_use = Vec::from_iter(self.unlisted_realms());
        in_use.sort_by_key(|(_, sign_ins)| Reverse(*sign_ins));
        let mut realms = String::new();
        for (realm, _) in in_use {
            let longer =
                if realms.is_empty() { realm.to_string() } else { format!("{realms},{realm}") };
            if longer.len() <= TEXT_BYTES_MAX {
                realms = longer;
                continue;
            }
            raise.notes.push(format!(
                "usernames with the domain {} are now denied, because user.realms has no room for it",
                realm.name
            ));
        }
        if realms.is_empty() {
            return;
        }
        raise.notes.push(format!("user.realms is now {realms}, as in recent sign-ins"));
        let changes = vec![("user.realms".into(), Some(Value::Text(realms.into())))];
        raise
            .commands
            .push(ChangeSettings { by: "upgrade".into(), if_revision: None, changes }.into());
    }
}

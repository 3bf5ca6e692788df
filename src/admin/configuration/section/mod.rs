//! The sections of a configuration. Each says how its records are described, and which operations add,
//! change and remove them.

mod access;
mod application;
mod directory;
pub(crate) mod group;
mod key;
mod offline;
mod outage_plan;
mod policy;
pub(crate) mod provider;
mod setting;
mod source;

use serde_json::Value;
use watchword_admin_kit::find::find_user;
use watchword_admin_kit::{AdminError, Result};
use watchword_api::{self as api, InvalidRequest, Permission};
use watchword_base::compiled_here;
use watchword_base::error_chain::chain;
use watchword_core::Refusal;
use watchword_core::access::role::is_built_in;
use watchword_core::client::{CONSOLE_NAME, PORTAL_NAME};
use watchword_core::state::State;
use watchword_keys::Keyring;
use watchword_radius::dictionary::Dictionary;

use super::{document, identity, reference};
use crate::Admin;

/// A kind of record. Later ones may refer to earlier ones.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Section {
    Roles,
    Directories,
    Sources,
    Groups,
    Settings,
    Providers,
    Policies,
    Applications,
    Keys,
    Offline,
    OutagePlans,
    Administrators,
}

/// The records of one state.
pub(super) struct Records<'a> {
    pub(super) state: State,
    pub(super) keys: &'a Keyring,
    pub(super) dictionary: &'a Dictionary,
}

/// A record that must be added or changed.
struct Put<'a> {
    name: &'a str,
    /// What it must become. An existing record has all its fields here.
    wanted: Value,
    /// Its description, if it exists.
    stored: Option<Value>,
}

impl Section {
    pub(super) const ALL: [Self; 12] = [
        Self::Roles,
        Self::Directories,
        Self::Sources,
        Self::Groups,
        Self::Settings,
        Self::Providers,
        Self::Policies,
        Self::Applications,
        Self::Keys,
        Self::Offline,
        Self::OutagePlans,
        Self::Administrators,
    ];

    pub(super) fn name(self) -> &'static str {
        match self {
            Self::Roles => "roles",
            Self::Directories => "directories",
            Self::Sources => "sources",
            Self::Groups => "groups",
            Self::Settings => "settings",
            Self::Providers => "providers",
            Self::Policies => "policies",
            Self::Applications => "applications",
            Self::Keys => "keys",
            Self::Offline => "offline",
            Self::OutagePlans => "outage_plans",
            Self::Administrators => "administrators",
        }
    }

    pub(super) fn named(name: &str) -> Result<Self> {
        Self::ALL.into_iter().find(|section| section.name() == name).ok_or_else(|| {
            let known = Self::ALL.map(Self::name).join(", ");
            let reason = format!("unknown section {name:?}; valid sections: {known}");
            InvalidRequest::new(reason).at(["configuration", name]).into()
        })
    }

    /// The permissions of the operations that show its records.
    pub(super) fn to_view(self) -> &'static [Permission] {
        match self {
            Self::Roles | Self::Administrators => &[api::ListRoles::NEEDS],
            Self::Directories | Self::Sources => &[api::ListDirectories::NEEDS],
            Self::Groups => &[api::ListGroups::NEEDS, api::ListRoles::NEEDS],
            Self::Settings => &[api::ListSettings::NEEDS],
            Self::Providers => &[api::ListProviders::NEEDS],
            Self::Policies | Self::Applications | Self::Keys => &[api::ListApplications::NEEDS],
            Self::Offline => &[api::ShowLeases::NEEDS],
            Self::OutagePlans => &[api::ShowOutagePlan::NEEDS],
        }
    }

    /// Those of the operations that add them.
    pub(super) fn to_edit(self) -> &'static [Permission] {
        match self {
            Self::Roles | Self::Administrators => &[api::PutRole::NEEDS],
            Self::Directories => &[api::AddDirectory::NEEDS],
            Self::Sources => &[api::AddSource::NEEDS, api::AddGroup::NEEDS],
            Self::Groups => &[api::AddGroup::NEEDS],
            Self::Settings => &[api::EditSettings::NEEDS],
            Self::Providers => &[api::PutProvider::NEEDS],
            Self::Policies | Self::Applications | Self::Keys => &[api::AddApplication::NEEDS],
            Self::Offline => &[api::AllowAlone::NEEDS],
            Self::OutagePlans => &[api::SetOutagePlan::NEEDS, api::EditApplication::NEEDS],
        }
    }

    /// Makes an error name the record `name`, and point into it, if the record is its cause.
    pub(super) fn blame(self, name: &str, error: AdminError) -> AdminError {
        let is_of_record = match &error {
            AdminError::Refused(refusal) => !matches!(refusal, Refusal::NotPermitted(_)),
            other => matches!(
                other,
                AdminError::Invalid(_)
                    | AdminError::NotFound { .. }
                    | AdminError::Conflict(_)
                    | AdminError::PublicUrlMissing
                    | AdminError::Name(_)
                    | AdminError::Directory(_)
            ),
        };
        if !is_of_record {
            return error;
        }
        let reason = format!("{}.{name}: {}", self.name(), chain(&error));
        let mut invalid = InvalidRequest::new(reason).at(["configuration", self.name(), name]);
        invalid.pointer += &error.pointer();
        InvalidRequest { code: error.code(), ..invalid }.into()
    }
}

impl Records<'_> {
    /// The names of all records of a section.
    pub(super) fn names(&self, section: Section) -> Vec<String> {
        let state = &self.state;
        match section {
            Section::Roles => {
                let all = state.roles().map(|(name, ..)| name);
                all.filter(|name| !is_built_in(name)).map(str::to_owned).collect()
            }
            Section::Directories => {
                state.directories().map(|(_, it)| it.name.to_string()).collect()
            }
            Section::Sources => state.sources().map(|(_, it)| it.name.to_string()).collect(),
            Section::Groups => state.groups().map(|(_, it)| it.name.to_string()).collect(),
            Section::Settings => setting::names(state),
            Section::Providers => {
                state.providers().iter().map(|(_, it)| it.fields.name.to_string()).collect()
            }
            Section::Policies => state.policies().map(|(_, it)| it.name.to_string()).collect(),
            Section::Applications => application::names(state),
            Section::Keys => key::by_name(state).into_keys().collect(),
            Section::Offline => offline::names(state),
            Section::OutagePlans => outage_plan::names(state),
            Section::Administrators => access::administrators(state),
        }
    }

    /// How [`Self::names`] spells the record that is listed as `name`.
    pub(super) fn stored_name(&self, section: Section, name: &str) -> String {
        if section == Section::Offline {
            return offline::stored_name(&self.state, name);
        }
        let user = (section == Section::Administrators).then(|| find_user(&self.state, name).ok());
        user.flatten()
            .map_or_else(|| name.to_owned(), |(id, _)| self.state.own_name(id).to_string())
    }

    /// Whether a configuration that does not list this record wants it gone.
    pub(super) fn is_removable(&self, section: Section, name: &str) -> bool {
        match section {
            Section::Applications => ![CONSOLE_NAME, PORTAL_NAME].contains(&name),
            Section::Groups => !group::is_from_scim(&self.state, name),
            Section::Settings => !setting::is_from_upgrade(&self.state, name),
            _ => true,
        }
    }

    /// Describes a record with all its fields, if it exists.
    pub(super) fn full(&self, section: Section, name: &str) -> Result<Option<Value>> {
        match section {
            Section::Roles => Ok(access::describe_role(&self.state, name)),
            Section::Directories => directory::describe(self, name),
            Section::Sources => source::describe(&self.state, name),
            Section::Groups => group::describe(&self.state, name),
            Section::Settings => Ok(setting::describe(&self.state, name)),
            Section::Providers => provider::describe(self, name),
            Section::Policies => policy::describe(&self.state, name),
            Section::Applications => application::describe(self, name),
            Section::Keys => key::describe(&self.state, name),
            Section::Offline => offline::describe(&self.state, name),
            Section::OutagePlans => outage_plan::describe(&self.state, name),
            Section::Administrators => access::describe_administrator(&self.state, name),
        }
    }

    /// The same without the fields that have their defaults.
    pub(super) fn brief(&self, section: Section, name: &str) -> Result<Option<Value>> {
        let Some(record) = self.full(section, name)? else { return Ok(None) };
        let defaults = self.defaults(section, name, &record)?;
        Ok(Some(document::without_defaults(record, &defaults)))
    }

    /// The record as an export has it.
    pub(super) fn exported(&self, section: Section, name: &str) -> Result<Option<Value>> {
        let Some(record) = self.brief(section, name)? else { return Ok(None) };
        let mut record = document::without_secrets(record);
        identity::add_id(&self.state, section, name, &mut record);
        if section == Section::Providers {
            provider::add_position(&self.state, name, &mut record);
        }
        Ok(Some(record))
    }

    /// The values that an existing record gets for the fields that `given` lacks. Some fields rule out others.
    fn defaults(&self, section: Section, name: &str, given: &Value) -> Result<Value> {
        match section {
            Section::Directories => directory::defaults(&self.state, name, given),
            Section::Sources => source::defaults(&self.state, name, given),
            Section::Policies => policy::defaults(&self.state),
            Section::Applications => application::defaults(self, name, given),
            // Their operations replace the whole record.
            Section::Roles
            | Section::Groups
            | Section::Settings
            | Section::Providers
            | Section::Keys
            | Section::Offline
            | Section::OutagePlans
            | Section::Administrators => Ok(Value::Null),
        }
    }
}

impl Admin {
    /// Makes the record `name` as `given` describes it.
    #[compiled_here]
    pub(crate) async fn put_record(
        &self,
        records: &Records<'_>,
        section: Section,
        name: &str,
        given: &Value,
    ) -> Result<()> {
        if section != Section::Settings && !given.is_object() {
            return Err(AdminError::invalid("expected a table of fields"));
        }
        reference::check_scopes(section, given)?;
        let stored = records.full(section, name)?;
        let mut wanted = match &stored {
            Some(_) => document::with_defaults(given, records.defaults(section, name, given)?),
            None => given.clone(),
        };
        if section == Section::Providers {
            provider::remove_unstored(&mut wanted)?;
        }
        if stored.as_ref().is_some_and(|stored| document::matches(&wanted, stored)) {
            return Ok(());
        }
        let (put, state) = (Put { name, wanted, stored }, &records.state);
        match section {
            Section::Roles => access::put_role(self, put).await,
            Section::Directories => directory::put(self, put).await,
            Section::Sources => source::put(self, state, put).await,
            Section::Groups => group::put(self, state, put).await,
            Section::Settings => setting::put(self, put).await,
            Section::Providers => provider::put(self, put).await,
            Section::Policies => policy::put(self, put).await,
            Section::Applications => application::put(self, put).await,
            Section::Keys => key::put(self, state, put).await,
            Section::Offline => offline::put(self, put).await,
            Section::OutagePlans => outage_plan::put(self, put).await,
            Section::Administrators => access::put_administrator(self, put).await,
        }
    }

    #[compiled_here]
    pub(crate) async fn remove_record(
        &self,
        records: &Records<'_>,
        section: Section,
        name: &str,
    ) -> Result<()> {
        let name = name.to_owned();
        match section {
            Section::Roles => self.call(api::RemoveRole { name }).await,
            Section::Directories => self.call(api::RemoveDirectory { name }).await,
            Section::Sources => self.call(api::RemoveSource { name }).await,
            Section::Groups => group::remove(self, &records.state, name).await,
            Section::Settings => setting::set(self, name, None).await,
            Section::Providers => self.call(api::RemoveProvider { name }).await,
            Section::Policies => self.call(api::RemovePolicy { name }).await,
            Section::Applications => self.call(api::RemoveApplication { name }).await,
            Section::Keys => key::remove(self, &records.state, &name).await,
            Section::Offline => self.call(api::ForbidAlone { site: name }).await,
            Section::OutagePlans => self.call(api::RemoveOutagePlan { name }).await,
            Section::Administrators => {
                self.call(api::RemoveAdministrator {
                    user: name,
                    query: api::RoleFilter::default(),
                })
                .await
            }
        }
    }
}

impl Put<'_> {
    /// The fields for an operation that keeps the secrets which it does not get.
    fn for_edit(&self) -> Result<Value> {
        document::without_kept(self.wanted.clone(), self.stored.as_ref().unwrap_or(&Value::Null))
    }

    /// The fields for one that replaces the whole record. A stored secret must not go to another server or
    /// gain rights at the word of somebody who does not know it.
    fn for_replacement(&self) -> Result<Value> {
        document::without_kept(self.wanted.clone(), &Value::Null)
    }

    /// Whether the field at `pointer` is as it should be.
    fn is_unchanged(&self, pointer: &str) -> bool {
        let stored = self.stored.as_ref().and_then(|stored| stored.pointer(pointer));
        self.wanted.pointer(pointer).zip(stored).is_some_and(|(one, it)| document::matches(one, it))
    }
}

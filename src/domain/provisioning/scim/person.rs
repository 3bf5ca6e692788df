//! Reads the person in what a SCIM client has sent, and finds the rule that applies.

use std::sync::Arc;

use serde::Deserialize;
use serde_json::Value;
use watchword_admin_kit::{AdminError, Result};
use watchword_core::id::{ObjectId, SourceId};
use watchword_core::state::State;
use watchword_core::sync::{Presence, ScimRecord, SourceLink, SourcePerson, SyncRule, SyncSource};
use watchword_core::user::attribute::Attribute;
use watchword_directory::DirectoryPerson;

use super::ScimSource;
use super::path::ScimPath;
use crate::sync::describe::describe;

/// The attributes of RFC 7643 section 4.1 that mean something to the nodes.
#[derive(Deserialize)]
#[serde(rename_all = "camelCase")]
pub(super) struct UserAttributes {
    pub(super) user_name: String,
    #[serde(default)]
    pub(super) external_id: String,
    /// `null`: the client has removed it from a leaver.
    #[serde(default = "active_by_default")]
    active: Option<bool>,
    display_name: Option<String>,
    #[serde(default)]
    name: NameParts,
    #[serde(default)]
    emails: Vec<LabelledValue>,
    #[serde(default)]
    phone_numbers: Vec<LabelledValue>,
    preferred_language: Option<String>,
    locale: Option<String>,
}

#[derive(Default, Deserialize)]
#[serde(rename_all = "camelCase")]
struct NameParts {
    formatted: Option<String>,
    given_name: Option<String>,
    family_name: Option<String>,
}

/// A mail address or a phone number.
#[derive(Default, Deserialize)]
#[serde(default)]
struct LabelledValue {
    value: String,
    #[serde(rename = "type")]
    label: String,
    primary: bool,
}

/// A user of a SCIM source as its client has last sent it, under the rules of `source`, which may be a draft.
pub(crate) fn stored_person(
    state: &State,
    id: SourceId,
    source: &SyncSource,
    link: &SourceLink,
) -> Option<SourcePerson> {
    // The attributes were readable when they were stored.
    ScimSource { state, id, source }.person(link.object, link.scim.clone()?, link.revision).ok()
}

impl ScimSource<'_> {
    /// The report about the user with this record, whose link must have this `revision`; zero if there is none.
    pub(super) fn person(
        self,
        id: ObjectId,
        record: Arc<ScimRecord>,
        revision: u64,
    ) -> Result<SourcePerson> {
        let sent = UserAttributes::parse(&record.attributes)?;
        let groups =
            record.groups.iter().filter_map(|group| self.state.scim_group(self.id, *group));
        let groups: Vec<_> = groups.map(|group| group.name.clone()).collect();
        let matches = |(_, rule): &(usize, &SyncRule)| {
            let wanted = rule.group.as_ref().map(|group| group.name.to_lowercase());
            wanted.is_none_or(|wanted| groups.iter().any(|name| name.to_lowercase() == wanted))
        };
        let rule =
            self.source.rules.iter().enumerate().find(matches).filter(|_| !record.is_deleted);
        let read = DirectoryPerson {
            id,
            dn: String::new(),
            full_name: sent.full_name(),
            mail: sent.mail().to_owned(),
            language: sent
                .preferred_language
                .clone()
                .or_else(|| sent.locale.clone())
                .unwrap_or_default(),
            attributes: self.picked_attributes(&record)?,
            remarks: Vec::new(),
            phones: rule.map(|(_, rule)| sent.phones(rule)).unwrap_or_default(),
            is_disabled: !sent.is_active(),
            valid_until: None,
            password_changed: Default::default(),
            rule: rule.map(|(place, _)| place),
            member_of: Vec::new(),
            names: vec![sent.user_name],
        };
        let mut person = describe(self.source, self.state.settings(), &read);
        // The state must know of a deactivation, even if no rule matches any longer.
        if read.is_disabled {
            person.presence = Presence::Disabled;
        }
        Ok(SourcePerson { scim: Some(record), if_revision: Some(revision), ..person })
    }

    /// The values of the additional attributes that the source has picked.
    fn picked_attributes(self, record: &ScimRecord) -> Result<Vec<Attribute>> {
        if self.source.attributes.is_empty() {
            return Ok(Vec::new());
        }
        let user: Value = serde_json::from_str(&record.attributes).map_err(unreadable)?;
        let mut all = Vec::new();
        for picked in self.source.attributes.iter() {
            let path = picked.from.parse::<ScimPath>().map_err(AdminError::invalid)?;
            let values = path.values(&user).into_iter();
            all.extend(values.map(|value| Attribute::new(&picked.name, value)));
        }
        Ok(all)
    }
}

impl UserAttributes {
    pub(super) fn parse(attributes: &str) -> Result<Self> {
        serde_json::from_str(attributes).map_err(unreadable)
    }

    pub(super) fn is_active(&self) -> bool {
        self.active == Some(true)
    }

    /// Whether both have an `externalId`, and it is not the same.
    pub(super) fn is_other_than(&self, other: &Self) -> bool {
        let ids = [&self.external_id, &other.external_id];
        ids.iter().all(|id| !id.is_empty()) && self.external_id != other.external_id
    }

    /// Whether both have a full name, and it is not the same.
    pub(super) fn is_named_unlike(&self, other: &Self) -> bool {
        let own = self.full_name().to_lowercase();
        let other = other.full_name().to_lowercase();
        !own.is_empty() && !other.is_empty() && own != other
    }

    fn full_name(&self) -> String {
        let NameParts { formatted, given_name, family_name } = &self.name;
        let parts: Vec<_> = given_name.iter().chain(family_name).map(String::as_str).collect();
        self.display_name.clone().or_else(|| formatted.clone()).unwrap_or_else(|| parts.join(" "))
    }

    fn mail(&self) -> &str {
        let usable = self.emails.iter().filter(|one| !one.value.is_empty());
        let best = usable.min_by_key(|one| (!one.primary, !one.label.eq_ignore_ascii_case("work")));
        best.map_or("", |one| &one.value)
    }

    /// The numbers of the types that `rule` names, each with its type.
    fn phones(&self, rule: &SyncRule) -> Vec<(String, String)> {
        let of_type = |wanted: &Arc<str>| {
            let numbers = self.phone_numbers.iter().filter(|one| !one.value.is_empty());
            let numbers = numbers.filter(|one| one.label.eq_ignore_ascii_case(wanted));
            numbers
                .min_by_key(|one| !one.primary)
                .map(|one| (wanted.to_string(), one.value.clone()))
        };
        rule.phones.iter().filter_map(of_type).collect()
    }
}

fn active_by_default() -> Option<bool> {
    Some(true)
}

fn unreadable(error: serde_json::Error) -> AdminError {
    AdminError::field("attributes", format!("invalid SCIM user attributes: {error}"))
}

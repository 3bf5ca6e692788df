//! A change of a user that knows what it replaces. So it can be reversed, and it leaves alone what
//! somebody else has changed meanwhile.

use std::cmp::Ordering;
use std::collections::BTreeSet;
use std::sync::Arc;

use serde::{Deserialize, Serialize};
use watchword_admin_kit::Result;
use watchword_admin_kit::user::end_date::{end_date_text, parse_end_date};
use watchword_admin_kit::user::parse_language;
use watchword_api::AttributeValues;
use watchword_core::command::UserChange;
use watchword_core::history::record::FieldChange;
use watchword_core::state::State;
use watchword_core::user::User;

use super::{attribute, checked_mail};

/// A text before and after.
pub(crate) type Replacement = Option<(String, String)>;

/// The values of one attribute before and after.
#[derive(Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct AttributeEdit {
    pub name: String,
    pub before: Vec<String>,
    pub after: Vec<String>,
}

/// What is absent stays as it is.
#[derive(Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct ProfileEdit {
    pub(crate) full_name: Replacement,
    pub mail: Replacement,
    /// Empty: the settings decide.
    pub language: Replacement,
    /// A date, or `never`.
    pub(crate) valid_until: Replacement,
    pub attributes: Vec<AttributeEdit>,
    pub enabled: Option<bool>,
    /// Groups.
    pub join: Vec<String>,
    pub(crate) leave: Vec<String>,
}

impl ProfileEdit {
    /// Disables a user, and changes nothing else.
    pub(crate) fn disabling() -> Self {
        Self { enabled: Some(false), ..Self::default() }
    }

    /// The change that records this edit as a decision, if it has one part and `user` is already like that.
    pub(crate) fn confirmation(&self, state: &State, user: &User) -> Option<UserChange> {
        if !user.enabled && *self == Self::disabling() {
            return Some(UserChange { enabled: Some(false), ..UserChange::default() });
        }
        if let Some((_, date)) = &self.valid_until {
            let end = Some(user.profile.valid_until?);
            let rest = Self { valid_until: None, ..self.clone() };
            let is_same = rest == Self::default() && *date == end_date_text(state, end);
            if !is_same || !state.rules().records_confirmations {
                return None;
            }
            return Some(UserChange { valid_until: Some(end), ..UserChange::default() });
        }
        let group = match (self.join.as_slice(), self.leave.as_slice()) {
            ([group], []) if user.is_in(group) => group,
            ([], [group]) if !user.is_in(group) => group,
            _ => return None,
        };
        let rest = Self { join: Vec::new(), leave: Vec::new(), ..self.clone() };
        if rest != Self::default() || !state.rules().records_confirmations {
            return None;
        }
        Some(UserChange { confirmed_group: Some(group.as_str().into()), ..UserChange::default() })
    }

    /// The part that is still to do for `user`, and the names of the parts that somebody else has
    /// overtaken: a text that is neither the old nor the new one, or something that the `later` changes
    /// have done already, and that was then taken back, or a group that they have confirmed or that is among
    /// `former_groups`.
    pub(crate) fn left_for(
        &self,
        state: &State,
        user: &User,
        later: &[FieldChange],
        former_groups: &BTreeSet<String>,
    ) -> (Self, Vec<&'static str>) {
        let mut overtaken = Vec::new();
        let mut enabled = self.enabled.filter(|enabled| *enabled != user.enabled);
        if enabled.take_if(|enabled| has_switched(later, *enabled)).is_some() {
            overtaken.push("status");
        }
        let groups = |groups: &[String], is_member: bool| -> Vec<String> {
            let is_in = |group: &str| user.profile.groups.iter().any(|one| &**one == group);
            let kept = groups.iter().filter(|group| !former_groups.contains(*group));
            kept.filter(|group| is_in(group) == is_member).cloned().collect()
        };
        let (mut join, mut leave) = (groups(&self.join, false), groups(&self.leave, true));
        let due = join.len() + leave.len();
        join.retain(|group| {
            !has_regrouped(later, group, Ordering::Greater) && !has_confirmed(later, group)
        });
        leave.retain(|group| {
            !has_regrouped(later, group, Ordering::Less) && !has_confirmed(later, group)
        });
        let mut named = self.join.iter().chain(&self.leave);
        if join.len() + leave.len() < due || named.any(|group| former_groups.contains(group)) {
            overtaken.push("groups");
        }
        let held = |edit: &AttributeEdit| attribute::values(&user.profile.attributes, &edit.name);
        let undone = self.attributes.iter().filter(|edit| held(edit) != edit.after).cloned();
        let (attributes, lost): (Vec<_>, Vec<_>) = undone.partition(|it| held(it) == it.before);
        if !lost.is_empty() {
            overtaken.push("attributes");
        }
        let mut text = |what: &'static str, replacement: &Replacement, now: &str| {
            let (before, after) = replacement.clone().filter(|(_, after)| after != now)?;
            if before != now {
                overtaken.push(what);
                return None;
            }
            Some((before, after))
        };
        let end_date = end_date_text(state, user.profile.valid_until);
        let left = Self {
            full_name: text("full name", &self.full_name, &user.profile.full_name),
            mail: text("email address", &self.mail, &user.profile.mail),
            language: text("language", &self.language, &language_of(user)),
            valid_until: text("end date", &self.valid_until, &end_date),
            attributes,
            enabled,
            join,
            leave,
        };
        (left, overtaken)
    }

    /// The edit that undoes this one.
    pub(crate) fn reversed(self) -> Self {
        let back = |replacement: Replacement| replacement.map(|(before, after)| (after, before));
        let swap = |AttributeEdit { name, before, after }: AttributeEdit| AttributeEdit {
            name,
            before: after,
            after: before,
        };
        Self {
            full_name: back(self.full_name),
            mail: back(self.mail),
            language: back(self.language),
            valid_until: back(self.valid_until),
            attributes: self.attributes.into_iter().map(swap).collect(),
            enabled: self.enabled.map(|enabled| !enabled),
            join: self.leave,
            leave: self.join,
        }
    }

    /// The texts, by the names of their columns.
    pub(crate) fn texts(&self) -> [(&'static str, Option<&(String, String)>); 4] {
        [
            ("full_name", self.full_name.as_ref()),
            ("mail", self.mail.as_ref()),
            ("language", self.language.as_ref()),
            ("valid_until", self.valid_until.as_ref()),
        ]
    }

    pub(crate) fn regroups(&self) -> bool {
        !self.join.is_empty() || !self.leave.is_empty()
    }

    /// The change for `user`. It names all groups and attributes, so propose it only if the user is unchanged.
    pub(crate) fn change(&self, state: &State, user: &User) -> Result<UserChange> {
        let [full_name, mail, language, valid_until] =
            self.texts().map(|(_, text)| text.map(|(_, after)| after.as_str()));
        let stays = |group: &&Arc<str>| !self.leave.iter().any(|one| one.as_str() == &***group);
        let joined = self.join.iter().map(|group| Arc::<str>::from(group.as_str()));
        let groups = user.profile.groups.iter().filter(stays).cloned().chain(joined);
        let language = language.map(|text| if text.is_empty() { "any" } else { text });
        let end = valid_until.map(|date| parse_end_date(state, "valid_until", date, None));
        let named: AttributeValues =
            self.attributes.iter().map(|it| (it.name.clone(), it.after.clone())).collect();
        let attributes = attribute::replaced(&user.profile.attributes, &named)?;
        Ok(UserChange {
            attributes: (!named.is_empty()).then_some(attributes),
            full_name: full_name.map(Arc::from),
            mail: mail.map(checked_mail).transpose()?,
            groups: self.regroups().then(|| groups.collect()),
            language: language.map(parse_language).transpose()?,
            valid_until: end.transpose()?,
            enabled: self.enabled,
            ..UserChange::default()
        })
    }
}

/// Whether one of the changes has enabled a user, or has disabled one.
fn has_switched(changes: &[FieldChange], is_enabled: bool) -> bool {
    let word = if is_enabled { "yes" } else { "no" };
    changes.iter().any(|it| it.field == "enabled" && it.after.as_deref() == Some(word))
}

fn has_confirmed(changes: &[FieldChange], group: &str) -> bool {
    let mut confirmations =
        changes.iter().filter(|it| it.field == UserChange::CONFIRMED_GROUP_FIELD);
    confirmations.any(|it| it.after.as_deref() == Some(group))
}

/// Whether one of the changes has put a user into `group` (`Greater`), or has taken one out (`Less`).
fn has_regrouped(changes: &[FieldChange], group: &str, way: Ordering) -> bool {
    // The history joins groups with commas, which a group's name may have, too.
    let parts: Vec<&str> = group.split(", ").collect();
    let count = |list: Option<&str>| {
        let all: Vec<&str> = list.unwrap_or_default().split(", ").collect();
        all.windows(parts.len()).filter(|some| *some == parts.as_slice()).count()
    };
    let mut changes = changes.iter().filter(|it| it.field == "profile.groups");
    changes.any(|it| count(it.after.as_deref()).cmp(&count(it.before.as_deref())) == way)
}

/// The two letters of the user's language. Empty if the settings decide.
pub(crate) fn language_of(user: &User) -> String {
    user.profile.language.map_or_else(String::new, |language| language.to_string())
}

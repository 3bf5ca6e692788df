//! Decides whose a value is by which applications find accounts, such as an email address.
//!
//! Nothing keeps two users from having the same one, and a user or a SCIM client can often choose it. The state
//! has no index of these values, so that only a node that serves web applications pays for one.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::{Mutex, PoisonError};

use smol_str::SmolStr;

use super::Identity;
use crate::client::{NameIdFormat, SamlClient, UserAttribute, WebProtocol};
use crate::id::{ClientId, UserId};
use crate::state::State;
use crate::user::changed::People;
use crate::user::name::comparable;
use crate::user::name_index::FullName;

/// Whose a value is, from the view of one user who has it. Later ones are worse.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Ownership {
    /// Nobody else has as good a right to it.
    Own,
    /// Another user has an equal right.
    Shared,
    /// Another user has a better one.
    Foreign,
}

/// How good a user's right to a value is. Earlier fields count more.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
struct Right {
    is_vouched_for: bool,
    is_sign_in_name: bool,
}

/// Finds users by the values of their attributes. It is a cache: each look-up first takes over what has changed
/// since the last one, so the answer depends only on the state that is asked about.
#[derive(Default)]
pub struct IdentifierIndex(Mutex<Vec<AttributeIndex>>);

struct AttributeIndex {
    attribute: UserAttribute,
    /// The users whose values these are.
    people: Option<People>,
    by_user: BTreeMap<UserId, Vec<SmolStr>>,
    by_value: BTreeSet<(SmolStr, UserId)>,
}

impl IdentifierIndex {
    /// The other users who have `value` for `attribute`, whatever its case.
    fn rivals(&self, asker: &Identity<'_>, attribute: &UserAttribute, value: &str) -> Vec<UserId> {
        let mut indexes = self.0.lock().unwrap_or_else(PoisonError::into_inner);
        if !indexes.iter().any(|index| index.attribute == *attribute) {
            indexes.push(AttributeIndex::new(attribute.clone()));
        }
        let Some(index) = indexes.iter_mut().find(|index| index.attribute == *attribute) else {
            return Vec::new();
        };
        index.follow(asker);
        let value = fold(value);
        let range = (value.clone(), UserId([0; 16]))..=(value, UserId([0xff; 16]));
        index.by_value.range(range).map(|(_, id)| *id).filter(|id| *id != asker.id).collect()
    }
}

impl AttributeIndex {
    fn new(attribute: UserAttribute) -> Self {
        Self { attribute, people: None, by_user: BTreeMap::new(), by_value: BTreeSet::new() }
    }

    fn follow(&mut self, asker: &Identity<'_>) {
        let people = asker.state.people();
        let changed = match &self.people {
            Some(earlier) => people.changed_since(earlier),
            None => asker.state.user_ids_after(None).collect(),
        };
        for id in changed {
            for value in self.by_user.remove(&id).unwrap_or_default() {
                self.by_value.remove(&(value, id));
            }
            let Some(user) = asker.of_user(id) else { continue };
            let values = user.stored_values(&self.attribute);
            let values: Vec<_> = values.iter().map(|value| fold(value)).collect();
            self.by_value.extend(values.iter().map(|value| (value.clone(), id)));
            self.by_user.insert(id, values);
        }
        self.people = Some(people);
    }
}

/// Many applications ignore case and spaces.
fn fold(value: &str) -> SmolStr {
    comparable(value.trim()).into()
}

impl Identity<'_> {
    /// Whose `value` is, which this user has for `attribute`. Disabled users count: applications keep their accounts.
    pub fn ownership(&self, attribute: &UserAttribute, value: &str) -> Ownership {
        // The state keeps these unique.
        if matches!(attribute, UserAttribute::Id | UserAttribute::Username | UserAttribute::Upn) {
            return Ownership::Own;
        }
        if *attribute == UserAttribute::Mail && self.is_name_of_another(value) {
            return Ownership::Foreign;
        }
        let rivals = self.identifiers.rivals(self, attribute, value).into_iter();
        let best = rivals.filter_map(|id| Some(self.of_user(id)?.right(attribute, value))).max();
        let Some(best) = best else { return Ownership::Own };
        match self.right(attribute, value).cmp(&best) {
            core::cmp::Ordering::Greater => Ownership::Own,
            core::cmp::Ordering::Equal => Ownership::Shared,
            core::cmp::Ordering::Less => Ownership::Foreign,
        }
    }

    /// Whether `value`, which this user has for `source`, is a NameID that `client` gets for nobody else. That
    /// holds across formats: a user can edit an unsigned request, and many applications ignore the format.
    pub fn owns_name_id(&self, client: &SamlClient, source: &UserAttribute, value: &str) -> bool {
        if self.ownership(source, value) != Ownership::Own {
            return false;
        }
        if client.name_id.is_some() {
            return true;
        }
        let is_others_id = fold(value)
            .parse::<UserId>()
            .is_ok_and(|id| id != self.id && self.state.user(id).is_some());
        if is_others_id {
            return false;
        }
        let may_be_address = *source == UserAttribute::Username
            && client.allows_name_id_format(NameIdFormat::Email)
            && value.contains('@');
        !may_be_address || !self.is_vouched_address_of_another(value)
    }

    /// Whether an administrator or a directory has given another user this address, and not this one the name.
    fn is_vouched_address_of_another(&self, name: &str) -> bool {
        let rivals = self.identifiers.rivals(self, &UserAttribute::Mail, name).into_iter();
        self.source().is_some_and(|source| !source.vouches_for(name))
            && rivals.filter_map(|id| self.of_user(id)).any(|it| it.is_mail_vouched_for())
    }

    /// A name that somebody has only as an email address does not count. That user is a rival like any other.
    fn is_name_of_another(&self, mail: &str) -> bool {
        if self.state.user_known_as(&fold(mail)).is_some_and(|known| known != self.id) {
            return true;
        }
        let Ok(name) = FullName::canonical(mail) else { return false };
        let holder = self.state.names.holder_of(&name);
        holder.is_some_and(|holder| holder != self.id && !self.state.is_mail_alias(holder, &name))
    }

    fn right(&self, attribute: &UserAttribute, value: &str) -> Right {
        if *attribute != UserAttribute::Mail {
            let is_vouched_for = self.source().is_none_or(|source| source.directory().is_some());
            return Right { is_vouched_for, is_sign_in_name: false };
        }
        let holder = FullName::canonical(value).ok().and_then(|it| self.state.names.holder_of(&it));
        Right {
            is_vouched_for: self.is_mail_vouched_for(),
            is_sign_in_name: holder == Some(self.id),
        }
    }
}

/// A user whose value is not theirs alone, so that an application does not get it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct WithheldIdentifier {
    /// The user.
    pub user: UserId,
    /// The attribute.
    pub attribute: UserAttribute,
    /// The SAML application that has it as its NameID, and refuses the user. `None`: it is another user's email
    /// address, which no application gets.
    pub refused_at: Option<ClientId>,
}

impl State {
    /// All such users. It reads every user for each SAML application, so it is for reports only.
    pub fn withheld_identifiers(&self) -> Vec<WithheldIdentifier> {
        let identifiers = IdentifierIndex::default();
        let mut withheld = Vec::new();
        let first_web = self.clients().find(|(_, client)| client.web().is_some());
        let Some((any, _)) = first_web else { return withheld };
        let users = || self.user_ids_after(None);
        for identity in users().filter_map(|user| self.identity(user, any, &identifiers)) {
            if identity.has_foreign_mail() {
                let attribute = UserAttribute::Mail;
                withheld.push(WithheldIdentifier {
                    user: identity.id,
                    attribute,
                    refused_at: None,
                });
            }
        }
        for (id, client) in self.clients() {
            let Some(WebProtocol::Saml(saml)) = client.web().map(|web| &web.protocol) else {
                continue;
            };
            let format = saml.name_id_format.unwrap_or(NameIdFormat::Unspecified);
            let Some(source) = saml.name_id_source(format) else { continue };
            for identity in users().filter_map(|user| self.identity(user, id, &identifiers)) {
                if let [value] = identity.stored_values(&source).as_slice()
                    && !identity.owns_name_id(saml, &source, value)
                {
                    withheld.push(WithheldIdentifier {
                        user: identity.id,
                        attribute: source.clone(),
                        refused_at: Some(id),
                    });
                }
            }
        }
        withheld
    }
}

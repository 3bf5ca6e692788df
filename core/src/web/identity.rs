//! What one application learns about one user. Tokens, assertions, headers and their preview all ask
//! here, so they cannot disagree.

use std::borrow::Cow;

use data_encoding::BASE64;

use crate::client::{Client, UserAttribute, WebClient, matches_pattern};
use crate::factor::Factor;
use crate::id::{ClientId, ObjectId, UserId};
use crate::state::State;
use crate::sync::{DirectoryPreset, SyncSource};
use crate::user::User;
use crate::user::name_index::FullName;
use crate::user::strength::PasskeyGrade;
use crate::web::{Assurance, IdentifierIndex, Ownership, ShownFactor};

/// A user as an application sees them, at this moment.
#[derive(Clone, Copy)]
pub struct Identity<'a> {
    pub(super) state: &'a State,
    pub(super) identifiers: &'a IdentifierIndex,
    /// The user's id.
    pub id: UserId,
    user: &'a User,
    client: &'a Client,
    /// The application.
    pub application: &'a WebClient,
}

impl State {
    /// What the web application `client` learns about `user`. `None`: one of them is gone.
    pub fn identity<'a>(
        &'a self,
        id: UserId,
        client: ClientId,
        identifiers: &'a IdentifierIndex,
    ) -> Option<Identity<'a>> {
        let (user, client) = (self.user(id)?, self.client(client)?);
        Some(Identity { state: self, identifiers, id, user, client, application: client.web()? })
    }
}

impl<'a> Identity<'a> {
    /// The values that the application gets for `attribute`. None of them is empty. Applications link accounts
    /// by email address, so it never gets another user's.
    pub fn values(&self, attribute: &UserAttribute) -> Vec<Cow<'a, str>> {
        if *attribute == UserAttribute::Mail && self.has_foreign_mail() {
            return Vec::new();
        }
        self.stored_values(attribute)
    }

    /// The first of them, without the cost of a list.
    pub fn first_value(&self, attribute: &UserAttribute) -> Option<Cow<'a, str>> {
        if *attribute == UserAttribute::Mail && self.has_foreign_mail() {
            return None;
        }
        self.first_stored_value(attribute)
    }

    /// Whether another user has a better right to this user's email address.
    pub fn has_foreign_mail(&self) -> bool {
        let mail = &self.user.profile.mail;
        !mail.is_empty() && self.ownership(&UserAttribute::Mail, mail) == Ownership::Foreign
    }

    /// Another user at the same application.
    pub(super) fn of_user(&self, id: UserId) -> Option<Self> {
        Some(Self { id, user: self.state.user(id)?, ..*self })
    }

    /// The values that the user has for `attribute`, even if other users have them, too.
    pub fn stored_values(&self, attribute: &UserAttribute) -> Vec<Cow<'a, str>> {
        let attributes = &self.user.profile.attributes;
        match attribute {
            UserAttribute::Groups => self.groups().map(Cow::Borrowed).collect(),
            UserAttribute::Sid | UserAttribute::Attribute(_) => {
                let name = attribute.stored_name().into_iter();
                name.flat_map(|name| attributes.values(name)).map(Cow::Borrowed).collect()
            }
            single => self.first_stored_value(single).into_iter().collect(),
        }
    }

    fn first_stored_value(&self, attribute: &UserAttribute) -> Option<Cow<'a, str>> {
        let profile = &self.user.profile;
        let single: Option<Cow<'a, str>> = match attribute {
            UserAttribute::Groups => self.groups().next().map(Cow::Borrowed),
            UserAttribute::GivenName
            | UserAttribute::Surname
            | UserAttribute::Sid
            | UserAttribute::Attribute(_) => {
                profile.attributes.values(attribute.stored_name()?).next().map(Cow::Borrowed)
            }
            UserAttribute::Username => {
                Some(self.state.application_name(self.id).to_string().into())
            }
            UserAttribute::Upn => self.upn().map(|name| name.to_string().into()),
            UserAttribute::Mail => Some(Cow::Borrowed(&profile.mail)),
            UserAttribute::FullName => Some(Cow::Borrowed(&profile.full_name)),
            UserAttribute::Id => Some(self.id.to_string().into()),
            UserAttribute::DirectoryId => self.entry().map(|(id, _)| id.to_uuid().into()),
            UserAttribute::ImmutableId => self.immutable_id().map(Cow::Owned),
            UserAttribute::Fixed(text) => Some(text.to_string().into()),
        };
        single.filter(|value| !value.is_empty())
    }

    /// The user's groups that pass the application's filter.
    pub fn groups(&self) -> impl Iterator<Item = &'a str> + use<'a> {
        let filter = &self.application.group_filter;
        self.user.profile.groups.iter().map(|group| &**group).filter(move |group| {
            filter.is_empty() || filter.iter().any(|pattern| matches_pattern(pattern, group))
        })
    }

    /// Whether an application may link accounts by the user's mail address.
    pub fn is_mail_verified(&self) -> bool {
        let mail = &self.user.profile.mail;
        FullName::canonical(mail).is_ok_and(|address| address.has_domain())
            && self.is_mail_vouched_for()
            && self.ownership(&UserAttribute::Mail, mail) == Ownership::Own
    }

    /// Administrators vouch for an address, and so do some sources.
    pub(super) fn is_mail_vouched_for(&self) -> bool {
        let mail = &self.user.profile.mail;
        self.source().map_or(!self.user.has_unvouched_mail, |source| source.vouches_for(mail))
    }

    /// Whether the application is told that the sign-in `shown` could not have been phished.
    ///
    /// A passkey that was enrolled after a phishable sign-in proves nothing while it waits. A policy that
    /// requires a passkey has refused it already. Under any other, only the session knows which passkey
    /// it was, so tokens that outlive the session lose the signal.
    pub fn is_phishing_resistant(&self, shown: &Assurance) -> bool {
        let Self { state, id, user, client, application, .. } = *self;
        let is_proven = |it: &ShownFactor| {
            let passkey = state.shown_by(it.by).filter(|_| it.factor == Factor::Passkey);
            passkey.is_some_and(|key| state.waits_until(key, PasskeyGrade::Any, it.time).is_none())
        };
        application.signals_phishing_resistance
            && shown.factor == Some(Factor::Passkey)
            && (client.policy.second_factor_for(user).requires_passkey()
                || state
                    .web_session(id, shown.sid, state.time())
                    .is_some_and(|(_, session)| session.factors.iter().any(is_proven)))
    }

    fn upn(&self) -> Option<&'a FullName> {
        let Self { state, id, user, .. } = *self;
        let upns = user.names.iter().filter(|name| name.to_string().contains('@'));
        // Aliases come last, and the mail address behind them.
        upns.min_by_key(|name| {
            let is_own = *name.bare() == user.name || name.to_user_name() == user.name;
            (state.is_mail_alias(id, name), !is_own)
        })
    }

    pub(super) fn source(&self) -> Option<&'a SyncSource> {
        Some(self.state.source(self.user.link.as_ref()?.source)?)
    }

    /// The id of the user's entry, and the product that has it. A SCIM client could send anybody's id.
    fn entry(&self) -> Option<(ObjectId, DirectoryPreset)> {
        Some((self.user.link.as_ref()?.object, self.source()?.directory()?.preset))
    }

    fn immutable_id(&self) -> Option<String> {
        let (id, _) = self.entry().filter(|(_, it)| *it == DirectoryPreset::ActiveDirectory)?;
        Some(BASE64.encode(&ObjectId::swap_guid(id.0)))
    }
}

impl SyncSource {
    /// Whether its word on a user's `mail` address counts. A SCIM client passes on whatever was entered at
    /// its end, so it vouches only within the domains that it is limited to.
    pub(crate) fn vouches_for(&self, mail: &str) -> bool {
        self.directory().is_some() || self.limits.has_address(mail)
    }
}

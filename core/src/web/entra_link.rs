//! Which user an account in Microsoft Entra is.
//!
//! Entra has checked the password of an account, and takes the second factor of the user whom we name.
//! So a wrong match lets that user into somebody else's account. Ids decide. A name can change hands, so
//! it counts only for a user who has no id yet, and only with its whole domain.

use std::sync::Arc;

use crate::client::is_guid;
use crate::id::UserId;
use crate::persistent_map::OrdMap;
use crate::state::State;
use crate::user::name_index::FullName;

/// An account in Entra. Both ids are GUIDs in lower case.
#[derive(Clone, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub struct EntraAccount {
    /// The tenant: `tid` in Entra's tokens.
    pub tenant: Arc<str>,
    /// The object ID: `oid` there.
    pub object: Arc<str>,
}

/// An account, and the user whom it belongs to.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct EntraLink {
    /// The account.
    pub account: EntraAccount,
    /// The user.
    pub user: UserId,
    /// Whether a sign-in has made the link, and not an administrator.
    pub is_by_name: bool,
}

/// All links.
#[derive(Clone, Default)]
pub struct EntraLinks {
    by_account: OrdMap<EntraAccount, EntraLink>,
    by_user: OrdMap<(UserId, EntraAccount), ()>,
}

/// Whom an account belongs to.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum EntraMatch {
    /// A link says so, or the id that a SCIM source has sent.
    ById(UserId),
    /// The user has its name, and no account yet. A second factor makes this a link.
    ByName(UserId),
    /// The user who has its name has another account.
    NameTaken(UserId),
    /// Nobody.
    Unknown,
}

impl EntraLinks {
    /// All of them, by account.
    pub fn iter(&self) -> impl Iterator<Item = &EntraLink> {
        self.by_account.iter().map(|(_, link)| link)
    }

    /// Those of `user`, by account.
    pub fn of(&self, user: UserId) -> impl Iterator<Item = &EntraLink> {
        let first = (user, EntraAccount::default());
        let keys = self.by_user.range(first..);
        let keys = keys.take_while(move |((of, _), ())| *of == user);
        keys.filter_map(|((_, account), ())| self.by_account.get(account))
    }

    /// The link of `account`.
    pub fn get(&self, account: &EntraAccount) -> Option<&EntraLink> {
        self.by_account.get(account)
    }

    pub(crate) fn insert(&mut self, link: EntraLink) {
        self.remove(&link.account);
        self.by_user.insert((link.user, link.account.clone()), ());
        self.by_account.insert(link.account.clone(), link);
    }

    pub(crate) fn remove(&mut self, account: &EntraAccount) {
        if let Some(link) = self.by_account.remove(account) {
            self.by_user.remove(&(link.user, link.account));
        }
    }

    pub(crate) fn remove_all_of(&mut self, user: UserId) {
        let accounts: Vec<_> = self.of(user).map(|link| link.account.clone()).collect();
        accounts.iter().for_each(|account| self.remove(account));
    }

    pub(crate) fn from_records(records: Vec<EntraLink>) -> Self {
        let mut all = Self::default();
        records.into_iter().for_each(|link| all.insert(link));
        all
    }
}

impl State {
    /// The links between accounts in Entra and users.
    pub fn entra_links(&self) -> &EntraLinks {
        &self.entra_links
    }

    /// Whom `account` belongs to. `upn` is its name, if its own tenant vouches for that.
    pub fn entra_match(&self, account: &EntraAccount, upn: Option<&str>) -> EntraMatch {
        if let Some(link) = self.entra_links.get(account) {
            return EntraMatch::ById(link.user);
        }
        // A tenant cannot choose an object ID, so it names one account in all of Entra.
        let imported = self.sources().map(|(id, _)| self.users_by_external_id(id, &account.object));
        let mut imported: Vec<_> = imported.flatten().collect();
        if imported.len() > 1 {
            imported.retain(|(_, user)| !user.is_leaver());
        }
        let has_account = |id| {
            self.entra_links.of(id).next().is_some() || self.imported_entra_object(id).is_some()
        };
        match (imported.as_slice(), upn.and_then(|upn| self.user_with_upn(upn))) {
            ([(id, _)], _) => EntraMatch::ById(*id),
            ([], Some(id)) if has_account(id) => EntraMatch::NameTaken(id),
            ([], Some(id)) => EntraMatch::ByName(id),
            _ => EntraMatch::Unknown,
        }
    }

    /// The id that a SCIM source has sent for `user`, if it looks like an object ID.
    pub fn imported_entra_object(&self, user: UserId) -> Option<&Arc<str>> {
        Some(&self.link(user)?.scim.as_ref()?.external_id).filter(|id| is_guid(id))
    }

    /// The user who has exactly this name. A login may leave out or shorten its domain, but
    /// `jo@branch.example` may be somebody else than `jo`. And anybody may have chosen it as a mail address.
    fn user_with_upn(&self, upn: &str) -> Option<UserId> {
        let name = FullName::canonical(upn).ok().filter(FullName::has_domain)?;
        let id = self.holder(&name).ok()?.filter(|id| !self.is_mail_alias(*id, &name))?;
        let is_exact =
            name.to_string().eq_ignore_ascii_case(upn) && self.user(id)?.names.contains(&name);
        is_exact.then_some(id)
    }
}

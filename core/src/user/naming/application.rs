//! The name that applications get for a user: as NameID, `preferred_username`, `Remote-User` or `uid`.
//!
//! Applications key their accounts by it. So only the user's own rename changes it, and it goes to
//! another user only by [`AssignApplicationName`](crate::command::AssignApplicationName).
//!
//! For nearly everybody it is [`User::name`], and needs no record of its own.

use smol_str::SmolStr;

use crate::client::{Client, WebProtocol};
use crate::command::Refusal;
use crate::id::UserId;
use crate::persistent_map::OrdMap;
use crate::sha256::sha256;
use crate::state::State;
use crate::user::User;
use crate::user::name::{UserName, comparable};

/// A name is kept as a digest, because its user may have been erased.
pub(crate) type NameDigest = [u8; 16];

/// The application names that differ from the users' names, and those that are not free.
#[derive(Clone, Default)]
pub(crate) struct ApplicationNames {
    pub(crate) pinned: OrdMap<UserId, PinnedName>,
    pub(crate) reserved: OrdMap<NameDigest, Reservation>,
}

/// An application name that is not [`User::name`].
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct PinnedName {
    pub(crate) name: SmolStr,
    /// The user's name at that time, without a domain. Another one is a rename.
    pub(crate) account: UserName,
}

/// Who may get a name.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Reservation {
    /// Only this user, who may have been renamed or deleted since.
    User(UserId),
    /// Only a user with this name, including the domain. The last one never signed in to an
    /// application, so an import can be undone and repeated.
    Namesake(NameDigest),
    /// Its user was erased.
    Nobody,
}

impl Client {
    /// Whether it learns users' names from Watchword.
    pub(crate) fn gets_names(&self) -> bool {
        let is_own_directory = self.ldap().is_some() && self.ldap_directory().is_none();
        is_own_directory
            || self.web().is_some_and(|it| !matches!(it.protocol, WebProtocol::Entra(_)))
    }
}

impl State {
    /// The name under which applications know this user.
    pub fn application_name(&self, id: UserId) -> SmolStr {
        match (self.application_names.pinned.get(&id), self.user(id)) {
            (Some(pinned), _) => pinned.name.clone(),
            (None, Some(user)) if self.rules().stores_application_names => user.name.text(),
            (None, _) => self.own_name(id),
        }
    }

    /// The user whom an application means by `name`: one that it has got, or else one that was typed.
    /// A name that is reserved for a former user leads to nobody else.
    pub fn named_by_application(&self, name: &str) -> Option<UserId> {
        let folded = comparable(name);
        self.user_known_as(&folded).or_else(|| {
            let reservation = self.application_names.reserved.get(&digest(&folded));
            let (id, _) = self.named(name)?;
            reservation.is_none_or(|it| *it == Reservation::User(id)).then_some(id)
        })
    }

    /// Gives a new user an application name, or follows the rename of a user who was `earlier`.
    pub(crate) fn settle_application_name(&mut self, id: UserId, earlier: Option<&User>) {
        let Some(user) = self.user(id).cloned() else { return };
        if !self.rules().stores_application_names || earlier.is_some_and(|it| it.name == user.name)
        {
            return;
        }
        let present = earlier.map(|earlier| self.pin_of(id, earlier));
        let name = match present.filter(|present| present.account == bare(&user.name)) {
            // Only the domain in the user's name has come or gone.
            Some(present) => present.name,
            None => {
                earlier.into_iter().for_each(|earlier| self.release_application_name(id, earlier));
                self.free_application_name(id, &user)
            }
        };
        self.set_application_name(id, name);
    }

    /// Keeps the application name of a user who is about to lose [`User::name`] to somebody else.
    pub(crate) fn pin_application_name(&mut self, id: UserId) {
        if let Some(user) = self.user(id).filter(|_| self.rules().stores_application_names) {
            let pinned = self.pin_of(id, user);
            self.application_names.pinned.insert(id, pinned);
            self.reserve_application_name(id);
        }
    }

    /// Notes that an application may have an account under this user's name.
    pub(crate) fn reserve_application_name(&mut self, id: UserId) {
        if self.rules().stores_application_names {
            self.reserve(&self.application_name(id), id);
        }
    }

    /// Ends the application name of `user`, who is renamed or deleted. It does not become free.
    pub(crate) fn release_application_name(&mut self, id: UserId, user: &User) {
        let was_pinned = self.application_names.pinned.remove(&id).is_some();
        if !self.rules().stores_application_names || was_pinned {
            return;
        }
        let key = digest(user.name.as_str());
        if !self.application_names.reserved.contains_key(&key) {
            let namesake = Reservation::Namesake(digest(&self.whole_name(user)));
            self.application_names.reserved.insert(key, namesake);
        }
    }

    /// Gives a restored user the `former` application name back, unless somebody else has got it.
    pub(crate) fn restore_application_name(&mut self, id: UserId, former: &SmolStr) {
        let reservation = self.application_names.reserved.get(&digest(former));
        if reservation == Some(&Reservation::User(id)) && self.user_known_as(former).is_none() {
            self.set_application_name(id, former.clone());
        }
    }

    /// Cuts the ties between an erased user and the names that stay reserved.
    pub(crate) fn forget_application_names(&mut self, id: UserId) {
        let reserved = &mut self.application_names.reserved;
        let theirs = reserved.iter().filter(|(_, holder)| **holder == Reservation::User(id));
        for key in theirs.map(|(key, _)| *key).collect::<Vec<_>>() {
            reserved.insert(key, Reservation::Nobody);
        }
    }

    /// Fixes each user's application name at what earlier releases compute. Call it before the rule
    /// `stores_application_names` holds.
    pub(crate) fn store_application_names(&mut self) {
        let are_known = self.clients().any(|(_, client)| client.gets_names());
        for (&id, user) in self.users.clone().iter() {
            // Also if it is not sent now: it was, until a namesake came.
            if are_known {
                self.reserve(user.name.as_str(), id);
            }
            self.set_application_name(id, self.own_name(id));
        }
    }

    /// Gives `name` to a user, although applications may have known somebody else by it.
    pub(crate) fn assign_application_name(
        &mut self,
        id: UserId,
        name: &str,
    ) -> Result<(), Refusal> {
        let user = self.user(id).ok_or(Refusal::UserUnknown)?.clone();
        let mut own = user.names.iter().map(ToString::to_string);
        if bare(&user.name).as_str() != name && !own.any(|own| own == name) {
            return Err(Refusal::NameUnknown(name.into()));
        }
        let holder = self.user_known_as(name).filter(|holder| *holder != id);
        let holder = holder.and_then(|holder| Some((holder, self.user(holder)?.clone())));
        if holder.as_ref().is_some_and(|(_, holder)| holder.enabled) {
            return Err(Refusal::ApplicationNameTaken(name.into()));
        }
        self.release_application_name(id, &user);
        self.reserve(name, id);
        self.set_application_name(id, name.into());
        if let Some((holder, record)) = holder {
            self.set_application_name(holder, self.free_application_name(holder, &record));
        }
        Ok(())
    }

    /// The user whose application name is `name`.
    pub(crate) fn user_known_as(&self, name: &str) -> Option<UserId> {
        let reserved = match self.application_names.reserved.get(&digest(name)) {
            Some(Reservation::User(id)) => Some(*id),
            Some(Reservation::Namesake(_) | Reservation::Nobody) | None => None,
        };
        let mut users = reserved.into_iter().chain(self.user_id(&UserName::whole(name.into())));
        users.find(|&id| self.application_name(id) == name)
    }

    /// The user's name if that is free, else the name with its domain, else the name with a number.
    fn free_application_name(&self, id: UserId, user: &User) -> SmolStr {
        let whole = self.whole_name(user);
        let is_free = |name: &SmolStr| {
            let is_open = match self.application_names.reserved.get(&digest(name)) {
                Some(Reservation::User(holder)) => *holder == id,
                Some(Reservation::Namesake(namesake)) => *namesake == digest(&whole),
                Some(Reservation::Nobody) => false,
                None => true,
            };
            is_open && self.user_known_as(name).is_none_or(|holder| holder == id)
        };
        let short = (!self.is_bound_to_domain(user)).then(|| user.name.text());
        if let Some(name) = short.into_iter().chain([whole.clone()]).find(is_free) {
            return name;
        }
        let mut number = id.0.first_chunk().copied().map_or(0, u32::from_be_bytes);
        loop {
            let name = format!("{}-{number:08x}", bare(&user.name)).into();
            if is_free(&name) {
                return name;
            }
            number = number.wrapping_add(1);
        }
    }

    fn set_application_name(&mut self, id: UserId, name: SmolStr) {
        let Some(user) = self.user(id) else { return };
        if user.name.as_str() == name {
            self.application_names.pinned.remove(&id);
            return;
        }
        let account = bare(&user.name);
        self.reserve(&name, id);
        self.application_names.pinned.insert(id, PinnedName { name, account });
    }

    fn reserve(&mut self, name: &str, id: UserId) {
        let (key, reservation) = (digest(name), Reservation::User(id));
        // An insert copies a part of the map, and each sign-in comes here.
        if self.application_names.reserved.get(&key) != Some(&reservation) {
            self.application_names.reserved.insert(key, reservation);
        }
    }

    fn pin_of(&self, id: UserId, user: &User) -> PinnedName {
        let usual = || PinnedName { name: user.name.text(), account: bare(&user.name) };
        self.application_names.pinned.get(&id).cloned().unwrap_or_else(usual)
    }

    /// The user's name with its domain, as a UPN if there is one.
    pub(crate) fn whole_name(&self, user: &User) -> SmolStr {
        let account = bare(&user.name);
        let names = self.whole_names(user).filter(|name| name.user == account);
        let whole = names.min_by_key(|name| name.has_netbios_domain());
        whole.map_or_else(|| user.name.text(), |name| name.to_string().into())
    }
}

/// `name` without its domain.
fn bare(name: &UserName) -> UserName {
    name.folded_anew()
}

pub(crate) fn digest(name: &str) -> NameDigest {
    sha256(name).first_chunk().copied().unwrap_or_default()
}

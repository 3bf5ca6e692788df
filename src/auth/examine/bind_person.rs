//! Which user the person of a bind is.
//!
//! An entry that a source has linked is that user, whatever either is called by now. Otherwise a
//! name counts only if the directory's search finds this entry by it and no other, as a login over
//! RADIUS would. A person who might be somebody's namesake is refused, and never passes as unknown.

use smol_str::SmolStr;
use watchword_core::client::Source;
use watchword_core::id::UserId;
use watchword_core::state::State;
use watchword_core::user::name::NameError;
use watchword_core::user::name_index::FullName;
use watchword_directory::{BindPerson, EntryRef};

use crate::bind::state::{DirectoryBind, Subject};
use crate::examine::linked_user::{Asking, has_whole_name};
use crate::{Error, Request, Verifier};

/// Who a person of the directory is here.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Identity {
    /// This user.
    User(UserId),
    /// No user has this entry or one of its names.
    Unknown,
    /// The names lead to several users, or to somebody else.
    Unclear,
}

impl Verifier {
    /// Who the person of `bind` is, by this node's state.
    pub(crate) fn identity(&self, request: &Request, bind: &DirectoryBind) -> Identity {
        self.decider.look(|state| identity(state, request, bind))
    }

    /// Gives the login of a bind the name that its person has now. Returns whether that is a new
    /// one.
    ///
    /// # Errors
    /// When the client no longer asks the directory that has said who the person is.
    pub(crate) fn name_bind(&self, request: &mut Request) -> Result<bool, Error> {
        let Some(held) = request.bind.clone() else { return Ok(false) };
        let sources = request.policy.first_factor.sources();
        let bind = match &held.subject {
            Subject::Entry(bind) if sources == [Source::Directory(bind.directory)] => bind,
            Subject::Own if sources == [Source::Local] => return Ok(false),
            Subject::Nobody => return Ok(false),
            Subject::Entry(_) | Subject::Own => return Err(Error::ClientChanged),
        };
        let BindPerson { own_names, all_names, .. } = &bind.person;
        let name = self.decider.look(|state| {
            state.directory(bind.directory).filter(|it| it.revision == bind.revision)?;
            Some(match identity(state, request, bind) {
                Identity::User(id) => Some(state.own_name(id)),
                Identity::Unknown => own_names.first().cloned(),
                // By a name with its domain, a source may fetch a namesake who is new.
                Identity::Unclear => all_names.iter().chain(own_names).next().cloned(),
            })
        });
        let name = name.ok_or(Error::ClientChanged)?.filter(|name| *name != request.username);
        let Some(name) = name else { return Ok(false) };
        request.username = name;
        Ok(true)
    }
}

fn identity(state: &State, request: &Request, bind: &DirectoryBind) -> Identity {
    let BindPerson { ids, own_names, all_names, .. } = &bind.person;
    let linked = ids.iter().find_map(|id| {
        let (user, record) = state.user_of_any_source(id.object)?;
        EntryRef::of(state, record).filter(|(_, entry)| entry == id).map(|_| user)
    });
    if let Some(user) = linked {
        return Identity::User(user);
    }
    let mut named = own_names.iter().filter_map(|name| user_named(state, name, all_names));
    let Some(user) = named.next() else {
        let is_nobodys = |name: &SmolStr| matches!(state.find_user(name), Ok(None));
        let is_unknown = !own_names.is_empty() && own_names.iter().chain(all_names).all(is_nobodys);
        return if is_unknown { Identity::Unknown } else { Identity::Unclear };
    };
    let is_known_by_name =
        state.user(user).zip(state.directory(bind.directory)).is_some_and(|(user, directory)| {
            match Asking::of(state, request, user, bind.directory, directory) {
                Asking::ByName => true,
                Asking::ByWholeName => has_whole_name(user, all_names),
                Asking::ByEntry(_) | Asking::Never => false,
            }
        });
    if named.all(|other| other == user) && is_known_by_name {
        Identity::User(user)
    } else {
        Identity::Unclear
    }
}

/// The user called `name`. If several are, one of the entry's names with a domain must tell.
fn user_named(state: &State, name: &str, all_names: &[SmolStr]) -> Option<UserId> {
    let found = state.find_user_of_entry(name);
    if found != Err(NameError::Shared) {
        return found.ok()?;
    }
    let name = FullName::canonical(name).ok()?;
    let is_it = |whole: &&SmolStr| FullName::canonical(whole).is_ok_and(|it| it.may_be(&name));
    all_names.iter().filter(is_it).find_map(|whole| state.find_user(whole).ok()?)
}

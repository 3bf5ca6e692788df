//! Changes an expired password at its directory.
//!
//! A directory needs the old password for that. The log must not hold it, and the new one may come to
//! another node. So it travels with the caller, sealed for its user.

use std::sync::Arc;

use data_encoding::BASE64URL_NOPAD;
use smol_str::SmolStr;
use watchword_core::command::FirstProof;
use watchword_core::directory::Directory;
use watchword_core::id::{DirectoryId, UserId};
use watchword_core::login::attempt::Asker;
use watchword_directory::{Answer, EntryRef, NewPasswordError, PasswordReplacement, Question};
use watchword_keys::Owner;
use zeroize::Zeroizing;

use crate::api_login::ApiLogin;
use crate::api_login::login_handle::LoginHandle;
use crate::examine::linked_user::{Asking, name_at};
use crate::factor::new_password::check_form;
use crate::reply::challenge::Expected;
use crate::reply::ticket::Ticket;
use crate::{ApiSignIns, Error, Request};

/// A password that a directory has found right, but expired.
pub(super) struct ExpiredPassword {
    pub(super) directory: DirectoryId,
    user: UserId,
    /// The name with which it was typed.
    name: String,
    password: Zeroizing<String>,
}

/// A user's account in a directory.
struct Account {
    directory: Arc<Directory>,
    entry: Option<EntryRef>,
    name: SmolStr,
}

impl ApiSignIns<'_> {
    /// Seals the `password` with which the sign-in `handle` began, if a directory will need it.
    ///
    /// # Errors
    /// When it cannot be sealed.
    pub fn seal_expired_password(
        &self,
        login: &ApiLogin,
        handle: &str,
        password: &str,
    ) -> Result<Option<String>, Error> {
        let Some((user, FirstProof::Expired { directory, .. })) = self
            .tickets
            .open_ticket(login.asker, handle)
            .map(Ticket::first)
            .or_else(|| self.first_of(login.asker, handle))
        else {
            return Ok(None);
        };
        // No name has a line break.
        let all = Zeroizing::new(format!("{directory}\n{}\n{password}", login.username.trim()));
        let sealed = self.keys.seal(Owner::ExpiredPassword(user), all.as_bytes());
        Ok(Some(BASE64URL_NOPAD.encode(sealed.map_err(Error::Challenge)?.as_bytes())))
    }

    pub(super) fn open_expired_password(
        &self,
        user: UserId,
        sealed: &str,
    ) -> Option<ExpiredPassword> {
        let sealed = BASE64URL_NOPAD.decode(sealed.as_bytes()).ok()?;
        let all = self.keys.open_bytes(Owner::ExpiredPassword(user), &sealed).ok()?;
        let mut lines = std::str::from_utf8(&all).ok()?.splitn(3, '\n');
        let (directory, name) = (lines.next()?.parse().ok()?, lines.next()?.to_owned());
        let password = Zeroizing::new(lines.next()?.to_owned());
        Some(ExpiredPassword { directory, user, name, password })
    }

    /// Has the directory replace `old` by `new`.
    pub(super) async fn change_at_directory(
        &self,
        request: &Request,
        old: &ExpiredPassword,
        new: &str,
    ) -> Result<Result<(), NewPasswordError>, Error> {
        // A directory without a history would take the old one again.
        let differs = if new == *old.password { Err(NewPasswordError::UsedBefore) } else { Ok(()) };
        if let Err(error) = differs.and_then(|()| check_form(new)) {
            return Ok(Err(error));
        }
        let Account { directory, entry, name } = self.directory_of(request, old)?;
        let change = PasswordReplacement { name: &name, entry, old: &old.password, new };
        let changing = self.directories.change_password(old.directory, &directory, &change);
        let changed = changing.await.map_err(|error| self.observations.directory_failed(error))?;
        // An earlier try may have changed it, and have lost the answer.
        let was_changed = changed == Err(NewPasswordError::CurrentWrong)
            && self.is_directory_password(request, old, new).await?;
        Ok(if was_changed { Ok(()) } else { changed })
    }

    /// Whether the directory has `new` in place of `old` by now.
    pub(super) async fn is_directory_password(
        &self,
        request: &Request,
        old: &ExpiredPassword,
        new: &str,
    ) -> Result<bool, Error> {
        let Account { directory, entry, name } = self.directory_of(request, old)?;
        let question = Question {
            name: &name,
            entry,
            password: Some(new.as_bytes()),
            relayed: &request.relayed,
            continuation: None,
            is_stranger: false,
            cluster: self.decider.look(|state| state.nodes().cluster()),
        };
        let reply = self.directories.check(old.directory, &directory, &question).await?;
        Ok(reply.answer == Answer::Right && !reply.is_grace)
    }

    /// The directory that has `old`, and how it finds the user.
    fn directory_of(&self, request: &Request, old: &ExpiredPassword) -> Result<Account, Error> {
        let found = self.decider.look(|state| {
            let (user, directory) = (state.user(old.user)?, state.directory(old.directory)?);
            let (entry, name) = match Asking::of(state, request, user, old.directory, directory) {
                Asking::ByEntry(entry) => (Some(entry), old.name.as_str().into()),
                Asking::ByName | Asking::ByWholeName => (None, name_at(directory, user, &old.name)),
                Asking::Never => return None,
            };
            Some(Account { directory: directory.clone(), entry, name })
        });
        found.ok_or(Error::StateChanging)
    }

    /// Whose sign-in `handle` is, and how it has shown its first factor.
    fn first_of(&self, asker: Asker, handle: &str) -> Option<(UserId, FirstProof)> {
        match LoginHandle::parse(handle)? {
            LoginHandle::Request(id) => self.decider.look(|state| {
                if let Some(open) = state.open_challenges().of_request(id) {
                    return Some((open.unanswered.user?, open.first));
                }
                let (number, attempt) = state.attempts().of_request(id)?;
                Some((attempt.user?, state.password_due_after(number)?))
            }),
            LoginHandle::Token { token, .. } => {
                let login = self.pending(asker, &token)?;
                match login.expected {
                    Expected::Factor { first, .. } | Expected::PasskeyPin { first, .. } => {
                        Some((login.user, first))
                    }
                    Expected::Answer(progress) => Some((login.user, progress.first)),
                    Expected::Pin(_) => None,
                }
            }
        }
    }
}

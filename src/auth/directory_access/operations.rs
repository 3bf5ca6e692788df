//! All that a sign-in asks a directory. Each method means the same as that of
//! [`Directories`](watchword_directory::Directories).

use std::sync::Arc;

use smol_str::SmolStr;
use watchword_core::directory::Directory;
use watchword_core::id::{DirectoryId, ObjectId};
use watchword_directory::{
    AccountQuestion, AccountStatus, DirectoryError, NameOwner, NewPasswordError,
    PasswordReplacement, Question, RemoteAccountQuestion, RemoteQuestion, RemoteReplacement, Reply,
    compares_names, is_searched,
};

use super::DirectoryAccess;
use super::peer::Operation;

impl DirectoryAccess {
    pub(crate) async fn check(
        self: &Arc<Self>,
        id: DirectoryId,
        directory: &Directory,
        question: &Question<'_>,
    ) -> Result<Reply, DirectoryError> {
        self.follow_dictionaries();
        let local = self.directories.check(id, directory, question);
        self.ask(id, directory, local, || Operation::Check(RemoteQuestion::of(question))).await
    }

    pub(crate) async fn change_password(
        self: &Arc<Self>,
        id: DirectoryId,
        directory: &Directory,
        change: &PasswordReplacement<'_>,
    ) -> Result<Result<(), NewPasswordError>, DirectoryError> {
        let local = self.directories.change_password(id, directory, change);
        let operation = || Operation::ChangePassword(RemoteReplacement::of(change));
        self.ask(id, directory, local, operation).await
    }

    pub(crate) async fn names(
        self: &Arc<Self>,
        id: DirectoryId,
        directory: &Directory,
        typed: &str,
    ) -> Result<Vec<SmolStr>, DirectoryError> {
        let local = self.directories.names(id, directory, typed);
        // What needs no server must cost no round trip.
        if !is_searched(directory) {
            return local.await;
        }
        self.ask(id, directory, local, || Operation::Names(typed.into())).await
    }

    pub(crate) async fn entry_ids(
        self: &Arc<Self>,
        id: DirectoryId,
        directory: &Directory,
        typed: &str,
    ) -> Result<Vec<ObjectId>, DirectoryError> {
        let local = self.directories.entry_ids(id, directory, typed);
        if !is_searched(directory) {
            return local.await;
        }
        self.ask(id, directory, local, || Operation::EntryIds(typed.into())).await
    }

    pub(crate) async fn name_owner(
        self: &Arc<Self>,
        id: DirectoryId,
        directory: &Directory,
        typed: &str,
        meant: &str,
    ) -> Result<NameOwner, DirectoryError> {
        if !compares_names(directory, typed, meant) {
            return Ok(NameOwner::NoOther);
        }
        let local = self.directories.name_owner(id, directory, typed, meant);
        let operation = || Operation::NameOwner { typed: typed.into(), meant: meant.into() };
        self.ask(id, directory, local, operation).await
    }

    pub(crate) async fn account_status(
        self: &Arc<Self>,
        id: DirectoryId,
        directory: &Directory,
        question: &AccountQuestion<'_>,
    ) -> Result<AccountStatus, DirectoryError> {
        let local = self.directories.account_status(id, directory, question);
        if !is_searched(directory) {
            return local.await;
        }
        let operation = || Operation::AccountStatus(RemoteAccountQuestion::of(question));
        self.ask(id, directory, local, operation).await
    }

    /// The dictionaries say which attributes of a RADIUS server's reply are encrypted.
    pub(super) fn follow_dictionaries(&self) {
        if !self.decider.look(|state| self.directories.follows(state)) {
            self.directories.follow(&self.decider.state());
        }
    }
}

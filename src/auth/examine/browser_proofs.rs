//! What a browser brings by itself: a passkey that came before the password.

use watchword_core::client::Source;
use watchword_core::command::{Finding, FirstProof, Proof};
use watchword_core::id::{DeviceId, DirectoryId};
use watchword_core::login::attempt::Reason;
use watchword_core::state::State;
use watchword_directory::{AccountQuestion, AccountStatus};

use crate::examine::Examination;
use crate::examine::linked_user::{Asking, name_at};
use crate::request::login_context::LoginContext;
use crate::{Error, FirstPasskey, Verifier};

impl Verifier {
    /// Examines a passkey that comes without a password.
    ///
    /// # Errors
    /// [`Error::PasswordNeeded`] unless it is certain whether that is enough.
    pub(super) async fn examine_passkey_alone(
        &self,
        context: &LoginContext<'_>,
        signed: &FirstPasskey,
    ) -> Result<Examination, Error> {
        let (device, challenge, shown) =
            self.factors.signature_of(context, signed)?.ok_or(Error::PasswordNeeded)?;
        let conclude = |finding| Examination::Conclude {
            user: Some(context.id),
            challenge: Some(challenge),
            finding,
            reply_attributes: None,
        };
        if self.factors.is_answered(challenge) {
            return Ok(conclude(Finding::Failed(Reason::ChallengeAnswered)));
        }
        if shown.has_become_synced
            && let Some(reason) = Box::pin(self.downgrade_passkey(context, device)).await?
        {
            return Ok(conclude(Finding::Failed(reason)));
        }
        let policy = &context.request.policy;
        if !(policy.passkey_alone && shown.is_verified && context.user.enabled) {
            return Err(Error::PasswordNeeded);
        }
        // The first source that knows the user decides, as it would about a password.
        for &source in context.sources {
            let (status, revision) = match (source, &context.user.password) {
                (Source::Local, Some(password)) => (AccountStatus::Usable, password.revision),
                (Source::Local, None) => continue,
                (Source::Directory(id), _) => match self.account_at(context, id, device).await? {
                    Some(found) => found,
                    None => return Ok(Examination::Stale),
                },
            };
            match status {
                AccountStatus::Absent => {}
                AccountStatus::Unclear => break,
                AccountStatus::Disabled => {
                    return Ok(conclude(Finding::Failed(Reason::DirectoryDisabled)));
                }
                AccountStatus::Usable => {
                    let second = Proof::Passkey { device, counter: shown.counter };
                    let first = FirstProof::Passkey { source, revision };
                    return Ok(conclude(Finding::proven(first, second)));
                }
            }
        }
        Err(Error::PasswordNeeded)
    }

    /// Examines the passkey that came before the password, which was right. `None`: there is none, or
    /// it no longer counts. Then the user is asked as usual.
    pub(super) async fn examine_first_passkey(
        &self,
        context: &LoginContext<'_>,
        first: FirstProof,
    ) -> Result<Option<Examination>, Error> {
        let Some(signed) = &context.request.proofs.passkey else { return Ok(None) };
        match self.factors.signature_of(context, signed)? {
            Some((_, challenge, _)) if !self.factors.is_answered(challenge) => {
                self.examine_passkey(context, first, challenge, &signed.answer).await.map(Some)
            }
            Some(_) | None => Ok(None),
        }
    }

    /// What a directory says about the owner of `passkey`, and the directory's revision. `None`: the
    /// state has changed.
    async fn account_at(
        &self,
        context: &LoginContext<'_>,
        id: DirectoryId,
        passkey: DeviceId,
    ) -> Result<Option<(AccountStatus, u64)>, Error> {
        let LoginContext { request, user, now, .. } = context;
        let passkey = context.devices.iter().find(|(id, _)| *id == passkey);
        let (Some(directory), Some((_, passkey))) = (context.directory(id), passkey) else {
            return Ok(None);
        };
        let asking = |state: &State| {
            (Asking::of(state, request, user, id, directory), state.shares_name(context.id))
        };
        let entry = match self.decider.look(asking) {
            (Asking::ByEntry(entry), _) => Some(entry),
            (Asking::ByName, false) => None,
            // Directories are asked without the domain, so this one may mean somebody else.
            (Asking::ByName, true) | (Asking::ByWholeName, _) => {
                return Ok(Some((AccountStatus::Unclear, directory.revision)));
            }
            (Asking::Never, _) => return Ok(Some((AccountStatus::Absent, directory.revision))),
        };
        let name = name_at(directory, user, &request.username);
        let question = AccountQuestion { name: &name, entry, known_at: passkey.created, now: *now };
        let status = self.directories.account_status(id, directory, &question).await?;
        Ok(Some((status, directory.revision)))
    }
}

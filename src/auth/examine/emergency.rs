//! A sign-in's part in the [outage plans](watchword_core::outage): it passes the directory's answers on, and
//! uses the stored password when there is none.

use watchword_core::client::Source;
use watchword_core::command::FirstProof;
use watchword_core::id::{DirectoryId, UserId};
use watchword_core::login::attempt::{Asker, Reason};
use watchword_core::outage::{OutageObstacle, StoredPassword};
use watchword_core::state::State;
use watchword_core::time::Timestamp;
use watchword_core::user::User;
use watchword_directory::{Answer, DirectoryError};
use watchword_keys::Owner;

use crate::examine::Examination;
use crate::examine::refusal::failed;
use crate::factor::credential_split::CredentialSplit;
use crate::factor::password_keeper::PasswordAnswer;
use crate::request::login_context::LoginContext;
use crate::{Credential, Error, Request, Verifier};

impl Request {
    /// The stored password of `user`, if it may replace its directory's check of this request.
    pub(crate) fn emergency_password(
        &self,
        state: &State,
        user: (UserId, &User),
        now: Timestamp,
    ) -> Option<Box<StoredPassword>> {
        let directory = state.stored_password(user.0)?.directory;
        if !self.is_drill() && !state.is_in_emergency(directory, now) {
            return None;
        }
        let password = self.situation(state, Some(user), now).outage_access(directory).ok()?;
        Some(Box::new(password.clone()))
    }

    pub(crate) fn is_drill(&self) -> bool {
        self.is_outage_drill && self.asker == Asker::AdminTest
    }
}

impl Verifier {
    /// Continues after the directory `id` has failed with `error`: by the stored password if that may replace
    /// it, or else not at all. The emergency ends a moment after the directory returns, so the node checks
    /// that it is still unreachable.
    pub(super) async fn examine_without_directory(
        &self,
        context: &LoginContext<'_>,
        id: DirectoryId,
        error: DirectoryError,
    ) -> Result<Examination, Error> {
        let request = context.request;
        if request.directory_answers.has_answer_of(id) || !self.directories.is_outage(id, &error) {
            request.observed().emergency = None;
            return Err(Error::Directory(error));
        }
        if !self.is_down_up_to_stored(context, id).await {
            return Err(Error::Directory(error));
        }
        self.examine_stored_password(context).await?.ok_or(Error::Directory(error))
    }

    /// Whether the stored password is of the directory `failed`, or of a later one, and no directory up to that
    /// one can be asked either.
    async fn is_down_up_to_stored(&self, context: &LoginContext<'_>, failed: DirectoryId) -> bool {
        let Some(stored) = &context.emergency_password else { return false };
        for source in context.sources.iter().skip_while(|it| **it != Source::Directory(failed)) {
            let Source::Directory(id) = *source else { continue };
            if id != failed && !self.directories.clone().is_out_of_reach(id).await {
                return false;
            }
            if id == stored.directory {
                return true;
            }
        }
        false
    }

    /// Examines the password of a drill as in an emergency. No directory is asked.
    pub(super) async fn examine_drill(
        &self,
        context: &LoginContext<'_>,
    ) -> Result<Examination, Error> {
        if let Some(examination) = self.examine_stored_password(context).await? {
            return Ok(examination);
        }
        let obstacle = self.decider.look(|state| {
            let situation = context.situation(state);
            let planned = context.sources.iter().find_map(|source| match source {
                Source::Directory(id) => state.outage_plan(*id).map(|_| *id),
                Source::Local => None,
            });
            planned.map_or(Some(OutageObstacle::NoPlan), |id| situation.outage_access(id).err())
        });
        if let Some(obstacle) = obstacle {
            context.request.trace_step(format_args!("outage plan: {obstacle}"));
        }
        Ok(failed(Some(context.id), Reason::PasswordUncheckable))
    }

    /// `None`: there is none that counts, or nothing to compare it with.
    async fn examine_stored_password(
        &self,
        context: &LoginContext<'_>,
    ) -> Result<Option<Examination>, Error> {
        let Some(stored) = context.emergency_password.as_deref() else { return Ok(None) };
        let Credential::Typed(typed) = &context.request.credential else { return Ok(None) };
        let StoredPassword { directory, serial, .. } = *stored;
        let Some(settings) = context.directory(directory) else { return Ok(None) };
        context.request.trace_step(format_args!(
            "outage plan: checking the stored password instead of directory {}",
            settings.name
        ));
        let first = FirstProof::Stored { directory, revision: settings.revision, serial };
        let hash = self.keys.open(Owner::StoredPassword(context.id), &stored.hash);
        let hash = hash.map_err(|source| context.key_error(source))?;
        self.examine_hash(context, first, typed, hash).await.map(Some)
    }

    /// Lets the stored password follow what `directory` has said about the user's password in `split`.
    /// Entries that deny a sign-in for the directory's other reasons delete it by themselves.
    pub(super) fn keep_password(
        &self,
        context: &LoginContext<'_>,
        directory: DirectoryId,
        split: Option<&CredentialSplit>,
        answer: Answer,
    ) -> Result<(), Error> {
        let Some(split) = split else { return Ok(()) };
        let answer = match (answer, context.request.directory_answers.generation()) {
            (Answer::Right, Some(generation)) => PasswordAnswer::Accepted { generation },
            (Answer::Wrong, _) => PasswordAnswer::Rejected,
            _ => return Ok(()),
        };
        self.keeper.note(context.id, directory, &split.password, answer)
    }
}

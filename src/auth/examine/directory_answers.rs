//! The answers of directories to one request.
//!
//! A node examines a request again if its client or user was changed meanwhile. It does not show
//! the password to the directory again: directories lock users after a few wrong passwords, and
//! some passwords work only once.

use std::sync::{Mutex, OnceLock, PoisonError};

use smol_str::SmolStr;
use watchword_base::clock;
use watchword_core::command::LearnServer;
use watchword_core::directory::Directory;
use watchword_core::id::DirectoryId;
use watchword_core::state::State;
use watchword_core::user::name::UserName;
use watchword_directory::{Answer, EntryRef, Question, Reply};
use zeroize::Zeroizing;

use crate::{Error, Request, Verifier};

/// The answers to one request so far, and the name that the client has sent.
#[derive(Default)]
pub(crate) struct DirectoryAnswers {
    all: Mutex<Vec<CachedAnswer>>,
    /// The name that the client has sent, if the user's name here is another. First in canonical
    /// form, then as it was typed.
    alias: OnceLock<(UserName, SmolStr)>,
    /// [`State::stored_password_generation`] before any directory was asked.
    generation: OnceLock<u64>,
}

struct CachedAnswer {
    directory: DirectoryId,
    /// Its revision. A changed directory has another, and must be asked again.
    revision: u64,
    /// The entry that was asked for. The answer for a name may be about somebody else.
    entry: Option<EntryRef>,
    /// The password, as it was read from the typed text.
    password: Option<Zeroizing<Vec<u8>>>,
    reply: Reply,
}

impl DirectoryAnswers {
    fn find(&self, id: DirectoryId, revision: u64, question: &Question<'_>) -> Option<Reply> {
        let answers = self.all.lock().unwrap_or_else(PoisonError::into_inner);
        let is_it = |one: &&CachedAnswer| {
            let known = one.password.as_ref().map(|password| password.as_slice());
            (one.directory, one.revision) == (id, revision)
                && (one.entry, known) == (question.entry, question.password)
        };
        answers.iter().find(is_it).map(|one| one.reply.clone())
    }

    /// Remembers the name that the client has sent, if the user's name here is another.
    pub(crate) fn set_alias(&self, name: UserName, typed: SmolStr) {
        self.alias.get_or_init(|| (name, typed));
    }

    /// That name, if there is one.
    pub(crate) fn alias(&self) -> Option<&UserName> {
        self.alias.get().map(|(name, _)| name)
    }

    /// The same name, as it was typed.
    pub(crate) fn typed(&self) -> Option<&str> {
        self.alias.get().map(|(_, typed)| typed.as_str())
    }

    /// Whether any directory has answered.
    pub(crate) fn is_empty(&self) -> bool {
        self.all.lock().unwrap_or_else(PoisonError::into_inner).is_empty()
    }

    /// Whether the directory `id` has.
    pub(crate) fn has_answer_of(&self, id: DirectoryId) -> bool {
        let answers = self.all.lock().unwrap_or_else(PoisonError::into_inner);
        answers.iter().any(|one| one.directory == id)
    }

    /// Remembers the generation of the stored passwords, if this is the request's first examination.
    pub(crate) fn note_generation(&self, state: &State) {
        self.generation.get_or_init(|| state.stored_password_generation());
    }

    pub(crate) fn generation(&self) -> Option<u64> {
        self.generation.get().copied()
    }

    /// Whether a directory got the password and never said whether it is right.
    pub(crate) fn is_unanswered(&self) -> bool {
        let answers = self.all.lock().unwrap_or_else(PoisonError::into_inner);
        answers.iter().any(|one| one.reply.answer == Answer::Unanswered)
    }

    fn keep(&self, cached: CachedAnswer) {
        self.all.lock().unwrap_or_else(PoisonError::into_inner).push(cached);
    }
}

impl Verifier {
    /// Asks a directory, unless it has answered the same question for this request before.
    pub(crate) async fn ask_directory(
        &self,
        request: &Request,
        id: DirectoryId,
        directory: &Directory,
        question: &Question<'_>,
    ) -> Result<Reply, Error> {
        let (revision, password) = (directory.revision, question.password);
        if let Some(reply) = request.directory_answers.find(id, revision, question) {
            return Ok(reply);
        }
        let begun = clock::monotonic();
        let reply = self.directories.check(id, directory, question).await?;
        self.observations.speedometer.directories.note(id, begun);
        self.observations.recent_errors.clear_directory(&directory.name);
        self.learn_server(id, revision, reply.signs);
        let password = password.map(|password| Zeroizing::new(password.to_vec()));
        let cached = CachedAnswer {
            directory: id,
            revision,
            entry: question.entry,
            password,
            reply: reply.clone(),
        };
        request.directory_answers.keep(cached);
        Ok(reply)
    }

    /// Records that a directory's server signs its replies, so that all nodes demand signatures. No
    /// login waits for this.
    pub(crate) fn learn_server(&self, directory: DirectoryId, revision: u64, server: Option<u8>) {
        let Some(server) = server.filter(|_| !self.decider.is_fork()) else { return };
        let cluster = self.decider.clone();
        tokio::spawn(async move {
            let learn = LearnServer { directory, revision, server }.into();
            if let Err(error) = cluster.propose_once(learn).await {
                tracing::warn!(%directory, %error, "cannot record that a server of the directory signs its replies");
            }
        });
    }
}

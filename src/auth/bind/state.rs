//! What a login needs to know about its bind, and what it holds back from the application.

use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Mutex, MutexGuard, PoisonError};

use tokio::sync::Notify;
use watchword_core::id::DirectoryId;
use watchword_directory::{
    Answer, BindMessage, BindPerson, BindReply, BindResult, DirectoryConnection, PreparedBind,
};
use zeroize::Zeroizing;

use crate::Error;

/// The bind that a login is for.
pub(crate) struct BindState {
    pub(crate) subject: Subject,
    is_asked: AtomicBool,
    right_password: Notify,
}

/// Whom the name of a bind means.
pub(crate) enum Subject {
    /// One of Watchword's own users, if there is one by the request's name.
    Own,
    /// A person in the client's directory.
    Entry(Box<DirectoryBind>),
    /// No single person.
    Nobody,
}

/// The bind at the directory that a login may make.
pub(crate) struct DirectoryBind {
    pub(crate) directory: DirectoryId,
    /// The directory's revision when it was asked about the name.
    pub(crate) revision: u64,
    pub(crate) person: BindPerson,
    message: BindMessage,
    progress: Mutex<Progress>,
}

#[derive(Default)]
struct Progress {
    /// The connection, until the password is sent.
    prepared: Option<PreparedBind>,
    /// The connection after a wrong password, for a second reading of the typed text.
    spare: Option<PreparedBind>,
    /// The password that was sent, and the reply.
    answered: Option<(Zeroizing<Vec<u8>>, BindReply)>,
}

impl BindState {
    pub(super) fn new(subject: Subject) -> Self {
        Self { subject, is_asked: AtomicBool::new(false), right_password: Notify::new() }
    }

    /// The bind at the directory, if the name means somebody there.
    pub(crate) fn directory(&self) -> Option<&DirectoryBind> {
        match &self.subject {
            Subject::Entry(bind) => Some(bind),
            Subject::Own | Subject::Nobody => None,
        }
    }

    /// Notes that the login now waits for its user.
    pub(crate) fn note_asked(&self) {
        self.is_asked.store(true, Ordering::Relaxed);
    }

    pub(super) fn is_asked(&self) -> bool {
        self.is_asked.load(Ordering::Relaxed)
    }

    /// Only the control that releases a bind early waits for this.
    pub(crate) fn note_right_password(&self) {
        self.right_password.notify_one();
    }

    pub(super) async fn password_was_right(&self) {
        self.right_password.notified().await;
    }
}

impl DirectoryBind {
    pub(super) fn new(
        (directory, revision): (DirectoryId, u64),
        person: BindPerson,
        message: BindMessage,
        prepared: PreparedBind,
    ) -> Self {
        let progress = Mutex::new(Progress { prepared: Some(prepared), ..Progress::default() });
        Self { directory, revision, person, message, progress }
    }

    /// Whether `password` is right. A login that is examined again gets the first answer. If it
    /// splits the typed text in another way by then, that password counts as wrong.
    pub(crate) async fn check(&self, password: &[u8]) -> Result<Answer, Error> {
        let prepared = self.progress().prepared.take();
        if let Some(prepared) = prepared {
            let (reply, spare) =
                prepared.try_bind(&self.person.dn, password, &self.message).await?;
            let mut progress = self.progress();
            progress.answered = Some((Zeroizing::new(password.to_vec()), reply));
            progress.spare = spare;
        }
        Ok(self.answer_to(password).unwrap_or(Answer::Wrong))
    }

    /// The same for another reading of the typed text, after the first was wrong.
    pub(crate) async fn check_second_reading(&self, password: &[u8]) -> Result<Answer, Error> {
        if let Some(answer) = self.answer_to(password) {
            return Ok(answer);
        }
        let spare = self.progress().spare.take();
        let Some(spare) = spare else { return Ok(Answer::Wrong) };
        let reply = spare.bind(&self.person.dn, password, &self.message).await?;
        let answer = reply.answer;
        self.progress().answered = Some((Zeroizing::new(password.to_vec()), reply));
        Ok(answer)
    }

    fn answer_to(&self, password: &[u8]) -> Option<Answer> {
        let progress = self.progress();
        let (sent, reply) = progress.answered.as_ref()?;
        (sent.as_slice() == password).then_some(reply.answer)
    }

    /// What the directory has answered, if it was asked.
    pub(crate) fn answer(&self) -> Option<(Answer, Option<BindResult>)> {
        let progress = self.progress();
        progress.answered.as_ref().map(|(_, reply)| (reply.answer, reply.result.clone()))
    }

    /// Hands over the directory's success and the bound connection.
    pub(super) fn release(&self) -> Option<(Vec<u8>, DirectoryConnection)> {
        let (_, reply) = self.progress().answered.take()?;
        Some((reply.result?.bytes, reply.connection?))
    }

    fn progress(&self) -> MutexGuard<'_, Progress> {
        self.progress.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

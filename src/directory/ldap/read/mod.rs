//! Reads the people of a source from its directory, in batches.
//!
//! A read asks one server what has changed since the cursor (`changes`), and then reads these
//! people by their ids. Some changes do not touch the entries of the people whom they concern: a
//! group loses a member, an account expires, or an entry is deleted where the account cannot see
//! it. The read then makes a *roll call*: it lists the people without their fields, and compares
//! the list with the users who are linked (`attempt`).
//!
//! Nobody is reported as gone for being absent from a list. The server must confirm it in a search
//! for that person's id. If nothing shows that the entry was deleted, the person has only vanished (`absence`).
//!
//! Each person comes with the groups that an administrator has picked (`mirror`).

mod absence;
mod attempt;
mod changes;
pub mod control;
mod cursor;
mod error;
pub(super) mod fields;
mod filter;
mod group;
mod lookup;
mod matcher;
mod member_graph;
mod member_url;
mod mirror;
mod range;
mod session;
mod summary;
mod user_attribute;

use std::sync::Arc;

use futures::future::BoxFuture;
use tokio::sync::mpsc;
use watchword_base::error_chain::chain;
use watchword_core::directory::{Bind, Directory, Search};
use watchword_core::group::GroupOrigin;
use watchword_core::id::{DirectoryId, ObjectId};
use watchword_core::sync::{DirectorySource, SyncRule, SyncSource, SyncedAttribute};
use watchword_core::time::Timestamp;

pub use error::ReadError;
pub use fields::DirectoryPerson;
pub use filter::check_filter;
pub(super) use group::GROUPS;
pub use group::Nesting;
pub use mirror::{PickedGroups, ReportedMemberships};
pub use summary::{FullRead, ReadMethod, ReadSummary};
pub use user_attribute::{UserAttributeError, check_user_attribute};

use super::LdapDirectory;
use super::server::Server;
use crate::{Directories, DirectoryClient, DirectoryError};
use attempt::ReadAttempt;
use cursor::Cursor;
use session::ReadSession;

/// What a read must know about earlier runs.
pub struct ReadRequest<'a> {
    /// The cursor of the last read that succeeded. `None`: read everybody.
    pub cursor: Option<&'a [u8]>,
    /// People to read even if their entries have not changed.
    pub again: Vec<ObjectId>,
    /// Lists the source's users. A read that finds no changes does not call it.
    pub linked: &'a (dyn Fn() -> Vec<LinkedEntry> + Send + Sync),
    /// The groups that are mirrored.
    pub groups: &'a PickedGroups,
    /// The time, by which accounts expire.
    pub now: Timestamp,
    /// Whether OpenLDAP may get a syncrepl search. Otherwise the read compares timestamps.
    pub allows_syncrepl: bool,
}

/// What earlier runs have noted about the entry of a user.
#[derive(Clone, Debug)]
pub struct LinkedEntry {
    /// Its id.
    pub id: ObjectId,
    /// The place of the rule that matched, from zero.
    pub rule: Option<usize>,
    /// Whether the user has left.
    pub is_leaver: bool,
    /// Its distinguished name.
    pub dn: Arc<str>,
}

/// The next thing that a read has found.
#[derive(Debug)]
pub enum ReadStep {
    /// Picked groups as they are now, changed or not. They come before their members.
    Groups(Vec<GroupOrigin>),
    /// People as they are now. After a fail-over, a person may come a second time.
    People(Vec<DirectoryPerson>),
    /// Ids that belong to no person of the source. Some may never have: a changed group is among
    /// them, too.
    Gone(Vec<ObjectId>),
    /// Users whose entries the server does not show. They may have been deleted, or be hidden from the account.
    Vanished(Vec<ObjectId>),
    /// The read is complete.
    End(ReadSummary),
}

/// A read under way. It advances only while the caller waits for the next step, so that a slow
/// caller never has more than a few batches in memory.
pub struct DirectoryRead<'a> {
    /// `None` after it has ended.
    work: Option<BoxFuture<'a, Result<ReadSummary, ReadError>>>,
    steps: mpsc::Receiver<ReadStep>,
    result: Option<Result<ReadSummary, ReadError>>,
}

impl DirectoryRead<'_> {
    /// Returns the next step. Call it until it returns [`ReadStep::End`] or an error.
    ///
    /// # Errors
    /// When no server has let the read complete. The earlier steps stay true, and the next read
    /// must start from the old cursor.
    pub async fn next(&mut self) -> Result<ReadStep, ReadError> {
        if let Some(work) = &mut self.work {
            let result = tokio::select! {
                biased;
                Some(step) = self.steps.recv() => return Ok(step),
                result = work => result,
            };
            (self.work, self.result) = (None, Some(result));
        }
        match self.steps.try_recv() {
            Ok(step) => Ok(step),
            Err(_) => self.result.take().unwrap_or(Err(ReadError::Ended)).map(ReadStep::End),
        }
    }
}

impl Directories {
    /// Starts to read the people of `source` from its directory.
    ///
    /// # Errors
    /// When the settings of the source or the directory do not allow it.
    pub async fn read<'a>(
        &self,
        id: DirectoryId,
        directory: &Directory,
        source: &SyncSource,
        request: ReadRequest<'a>,
    ) -> Result<DirectoryRead<'a>, ReadError> {
        let reader = self.reader(id, directory, source, request.groups).await?;
        let (sender, steps) = mpsc::channel(1);
        let work = Box::pin(async move { reader.read(&request, &sender).await });
        Ok(DirectoryRead { work: Some(work), steps, result: None })
    }

    /// Finds the person of `source` who has typed the name `typed`. `None`: nobody has this name,
    /// or several people do.
    ///
    /// # Errors
    /// When the directory cannot be read.
    pub async fn find_person(
        &self,
        id: DirectoryId,
        directory: &Directory,
        source: &SyncSource,
        groups: &PickedGroups,
        typed: &str,
        now: Timestamp,
    ) -> Result<Option<DirectoryPerson>, ReadError> {
        let reader = self.reader(id, directory, source, groups).await?;
        Box::pin(lookup::by_name(&reader, groups, typed, now)).await
    }

    async fn reader(
        &self,
        id: DirectoryId,
        directory: &Directory,
        source: &SyncSource,
        groups: &PickedGroups,
    ) -> Result<SourceReader, ReadError> {
        let no_search = || ReadError::NoSearch(directory.name.clone());
        let (DirectoryClient::Ldap(client), Some(settings)) =
            (self.client(id, directory)?, source.directory())
        else {
            return Err(no_search());
        };
        let Bind::Search(search) = client.bind.clone() else { return Err(no_search()) };
        let filters = source.rules.iter().map(|rule| &rule.filter);
        for filter in filters.filter(|it| !it.is_empty()).chain([&settings.person_filter]) {
            check_filter(filter)?;
        }
        Ok(SourceReader {
            servers: client.servers().await,
            client,
            search,
            person_filter: filter::enclosed(&settings.person_filter),
            settings: settings.clone(),
            rules: source.rules.clone(),
            user_attributes: source.attributes.clone(),
            nesting: groups.nesting,
            has_picked_groups: !groups.origins.is_empty(),
        })
    }
}

/// A directory, and what a source wants from it.
struct SourceReader {
    client: Arc<LdapDirectory>,
    servers: Arc<[Arc<Server>]>,
    search: Search,
    settings: DirectorySource,
    /// The filter of `settings`, ready to be combined with others.
    person_filter: String,
    rules: Arc<[SyncRule]>,
    user_attributes: Arc<[SyncedAttribute]>,
    nesting: Nesting,
    has_picked_groups: bool,
}

impl SourceReader {
    /// Tries one server after the other, until a read is complete. The cursor's server comes first,
    /// because the others would have to send everybody.
    async fn read(
        &self,
        request: &ReadRequest<'_>,
        steps: &mpsc::Sender<ReadStep>,
    ) -> Result<ReadSummary, ReadError> {
        let cursor = Cursor::resume(request.cursor, &self.search.base, self.nesting, request.now);
        let mut servers = self.servers.to_vec();
        if let Ok(cursor) = &cursor {
            servers.sort_by_key(|server| server.to_string() != cursor.server);
        }
        let mut failures = Vec::new();
        for server in servers {
            let read = match ReadSession::open(self, &server).await {
                Ok(session) => ReadAttempt::new(session, request, steps).run(cursor.clone()).await,
                Err(error) => Err(error),
            };
            match read {
                Ok(mut summary) => {
                    summary.notes.extend(failures.iter().map(went_on));
                    return Ok(summary);
                }
                // Each further server would count the wrong password towards a lock-out.
                Err(error) if error.is_refused() => return Err(error),
                // The same search could stop each further server, too.
                Err(error @ ReadError::SyncreplDisconnect(_)) => return Err(error),
                Err(error) => failures.push(error),
            }
        }
        let no_server = || DirectoryError::NoServer(self.client.name.clone()).into();
        Err(failures.into_iter().next().unwrap_or_else(no_server))
    }

    /// Whether the people who match the rule at this place are synchronised.
    fn includes(&self, rule: Option<usize>) -> bool {
        rule.and_then(|place| self.rules.get(place)).is_some_and(|rule| !rule.excludes)
    }

    /// The name and password of the account that reads.
    fn account(&self) -> Option<(&str, &str)> {
        self.client.account(&self.search)
    }
}

fn went_on(failure: &ReadError) -> String {
    format!("The sync failed over to another server: {}.", chain(failure))
}

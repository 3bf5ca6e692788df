//! What runs ask of a directory. Tests of whole nodes put a list of people in its place.

use futures::future::BoxFuture;
use futures::stream::{self, BoxStream};
use futures::{FutureExt, StreamExt, TryFutureExt};
use watchword_core::directory::Directory;
use watchword_core::id::DirectoryId;
use watchword_core::sync::SyncSource;
use watchword_core::time::Timestamp;
use watchword_directory::{
    Directories, DirectoryPerson, DirectoryRead, PickedGroups, ReadError, ReadRequest, ReadStep,
};

/// The steps of one read, up to an error or [`ReadStep::End`].
pub type PeopleStream<'a> = BoxStream<'a, Result<ReadStep, ReadError>>;

/// Reads the people of directories.
pub trait PeopleReader: Send + Sync {
    /// As [`Directories::read`].
    fn people<'a>(
        &'a self,
        directory: (DirectoryId, &'a Directory),
        source: &'a SyncSource,
        request: ReadRequest<'a>,
    ) -> PeopleStream<'a>;

    /// As [`Directories::find_person`].
    fn person<'a>(
        &'a self,
        directory: (DirectoryId, &'a Directory),
        source: &'a SyncSource,
        groups: &'a PickedGroups,
        typed: &'a str,
        now: Timestamp,
    ) -> BoxFuture<'a, Result<Option<DirectoryPerson>, ReadError>>;
}

impl PeopleReader for Directories {
    fn people<'a>(
        &'a self,
        (id, directory): (DirectoryId, &'a Directory),
        source: &'a SyncSource,
        request: ReadRequest<'a>,
    ) -> PeopleStream<'a> {
        self.read(id, directory, source, request).map_ok(steps).try_flatten_stream().boxed()
    }

    fn person<'a>(
        &'a self,
        (id, directory): (DirectoryId, &'a Directory),
        source: &'a SyncSource,
        groups: &'a PickedGroups,
        typed: &'a str,
        now: Timestamp,
    ) -> BoxFuture<'a, Result<Option<DirectoryPerson>, ReadError>> {
        self.find_person(id, directory, source, groups, typed, now).boxed()
    }
}

fn steps(reading: DirectoryRead<'_>) -> PeopleStream<'_> {
    let next = stream::try_unfold(Some(reading), |reading| async move {
        let Some(mut reading) = reading else { return Ok::<_, ReadError>(None) };
        let step = reading.next().await?;
        let has_more = !matches!(step, ReadStep::End(_));
        Ok(Some((step, has_more.then_some(reading))))
    });
    next.boxed()
}

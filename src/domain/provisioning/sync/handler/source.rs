//! Adds, changes, shows and removes sources, and unlinks users from them.

use watchword_admin_kit::caller::read_modify_write::guarded;
use watchword_admin_kit::caller::record_version::versioned;
use watchword_admin_kit::find::{find_directory, find_source};
use watchword_admin_kit::{Caller, Handler, Result};
use watchword_api::{self as api, SourceSpec, SourceView, Versioned};
use watchword_base::compiled_here;
use watchword_core::command::{AddSource, EditSource, PutSource, RecordVersion, RemoveSource};
use watchword_core::id::SourceId;
use watchword_core::state::State;
use watchword_core::sync::{DirectorySource, Linking, SourceKind, SyncSource};

use super::draft::{draft, parse_preset};
use super::user_attribute::missing_defaults;
use super::view::source_view;
use crate::Sources;
use crate::directory::browse::preset_of;

#[compiled_here]
impl Handler<api::ListSources> for Sources {
    async fn handle(&self, caller: &Caller, _: api::ListSources) -> Result<Vec<SourceView>> {
        let state = caller.state_for(api::ListSources::NEEDS).await?;
        let mut views = Vec::new();
        for id in state.sources().map(|(id, _)| id).collect::<Vec<_>>() {
            views.push(source_view(&state, id).await?);
        }
        views.sort_by(|one, other| one.name.cmp(&other.name));
        Ok(views)
    }
}

#[compiled_here]
impl Handler<api::ShowSource> for Sources {
    async fn handle(&self, caller: &Caller, op: api::ShowSource) -> Result<Versioned<SourceView>> {
        let state = caller.state_for(api::ShowSource::NEEDS).await?;
        let (id, _) = find_source(&state, &op.name)?;
        versioned_view(&state, id).await
    }
}

#[compiled_here]
impl Handler<api::AddSource> for Sources {
    async fn handle(&self, caller: &Caller, op: api::AddSource) -> Result<SourceView> {
        let SourceSpec { directory, fields } = op.body;
        let state = caller.state().await?;
        let (directory_id, directory) = find_directory(&state, &directory)?;
        let preset = match &fields.preset {
            Some(word) => parse_preset(word)?,
            None => preset_of(caller, &state, directory_id).await?,
        };
        let kind = SourceKind::Directory(DirectorySource::new(directory_id, preset));
        let linking = Linking::widest(&state, &caller.context.actor);
        let mut blank = SyncSource { linking, ..SyncSource::new(directory.name.clone(), kind) };
        blank.attributes = missing_defaults(&blank).into();
        let (id, source) =
            (SourceId(caller.draw()?), draft(caller, &state, &blank, &fields).await?);
        caller.propose(AddSource(PutSource { id, source }).into()).await?;
        source_view(&caller.state().await?, id).await
    }
}

#[compiled_here]
impl Handler<api::EditSource> for Sources {
    async fn handle(&self, caller: &Caller, op: api::EditSource) -> Result<Versioned<SourceView>> {
        let state = caller.state().await?;
        let (id, old) = find_source(&state, &op.name)?;
        let mut source = draft(caller, &state, old, &op.body).await?;
        // The new rules could reach an administrator whom the caller may not change.
        if source.linking == Linking::Everybody {
            source.linking = Linking::widest(&state, &caller.context.actor);
        }
        let edit = EditSource(PutSource { id, source }).into();
        caller.propose(guarded(RecordVersion::source(&state, id), edit)).await?;
        versioned_view(&caller.state().await?, id).await
    }

    async fn recall(&self, caller: &Caller, op: api::EditSource) -> Result<Versioned<SourceView>> {
        let name = op.body.name.map_or(op.name, |name| name.trim().to_owned());
        caller.call(self, api::ShowSource { name }).await
    }
}

#[compiled_here]
impl Handler<api::RemoveSource> for Sources {
    async fn handle(&self, caller: &Caller, op: api::RemoveSource) -> Result<()> {
        let (source, _) = find_source(&caller.state().await?, &op.name)?;
        caller.propose(RemoveSource { source }.into()).await
    }
}

async fn versioned_view(state: &State, id: SourceId) -> Result<Versioned<SourceView>> {
    Ok(versioned(&RecordVersion::source(state, id), source_view(state, id).await?))
}

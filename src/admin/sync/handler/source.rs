//! Adds, changes, shows and removes sources, and unlinks users from them.

use watchword_api::{self as api, SourceSpec, SourceView, UserView, Versioned};
use watchword_base::compiled_here;
use watchword_core::command::{
    AddSource, EditSource, PutSource, RecordVersion, RemoveSource, UnlinkUser,
};
use watchword_core::id::SourceId;
use watchword_core::state::State;
use watchword_core::sync::{DirectorySource, Linking, SourceKind, SyncSource};

use super::draft::parse_preset;
use super::view::source_view;
use super::{find_source, missing_defaults};
use crate::directory::find_directory;
use crate::read_modify_write::guarded;
use crate::record_version::versioned;
use crate::{Admin, AdminError, Handler};

#[compiled_here]
impl Handler<api::ListSources> for Admin {
    async fn handle(&self, _: api::ListSources) -> Result<Vec<SourceView>, AdminError> {
        let state = self.state_for(api::ListSources::NEEDS).await?;
        let mut views = Vec::new();
        for id in state.sources().map(|(id, _)| id).collect::<Vec<_>>() {
            views.push(source_view(&state, id).await?);
        }
        views.sort_by(|one, other| one.name.cmp(&other.name));
        Ok(views)
    }
}

#[compiled_here]
impl Handler<api::ShowSource> for Admin {
    async fn handle(&self, op: api::ShowSource) -> Result<Versioned<SourceView>, AdminError> {
        let state = self.state_for(api::ShowSource::NEEDS).await?;
        let (id, _) = find_source(&state, &op.name)?;
        versioned_view(&state, id).await
    }
}

#[compiled_here]
impl Handler<api::AddSource> for Admin {
    async fn handle(&self, op: api::AddSource) -> Result<SourceView, AdminError> {
        let SourceSpec { directory, fields } = op.body;
        let state = self.state().await?;
        let (directory_id, directory) = find_directory(&state, &directory)?;
        let preset = match &fields.preset {
            Some(word) => parse_preset(word)?,
            None => self.preset_of(&state, directory_id).await?,
        };
        let kind = SourceKind::Directory(DirectorySource::new(directory_id, preset));
        let linking = Linking::widest(&state, &self.context.actor);
        let mut blank = SyncSource { linking, ..SyncSource::new(directory.name.clone(), kind) };
        blank.attributes = missing_defaults(&blank).into();
        let (id, source) = (SourceId(self.draw()?), self.draft(&state, &blank, &fields).await?);
        self.propose(AddSource(PutSource { id, source }).into()).await?;
        source_view(&self.state().await?, id).await
    }
}

#[compiled_here]
impl Handler<api::EditSource> for Admin {
    async fn handle(&self, op: api::EditSource) -> Result<Versioned<SourceView>, AdminError> {
        let state = self.state().await?;
        let (id, old) = find_source(&state, &op.name)?;
        let mut source = self.draft(&state, old, &op.body).await?;
        // The new rules could reach an administrator whom the caller may not change.
        if source.linking == Linking::Everybody {
            source.linking = Linking::widest(&state, &self.context.actor);
        }
        let edit = EditSource(PutSource { id, source }).into();
        self.propose(guarded(RecordVersion::source(&state, id), edit)).await?;
        versioned_view(&self.state().await?, id).await
    }

    async fn recall(&self, op: api::EditSource) -> Result<Versioned<SourceView>, AdminError> {
        let name = op.body.name.map_or(op.name, |name| name.trim().to_owned());
        self.call(api::ShowSource { name }).await
    }
}

#[compiled_here]
impl Handler<api::RemoveSource> for Admin {
    async fn handle(&self, op: api::RemoveSource) -> Result<(), AdminError> {
        let (source, _) = find_source(&self.state().await?, &op.name)?;
        self.propose(RemoveSource { source }.into()).await
    }
}

#[compiled_here]
impl Handler<api::UnlinkUser> for Admin {
    async fn handle(&self, op: api::UnlinkUser) -> Result<UserView, AdminError> {
        let state = self.state().await?;
        let (user, _) = self.find_visible(&state, api::EditUser::NEEDS, &op.user)?;
        self.propose(UnlinkUser { user }.into()).await?;
        self.user_by_id(user).await
    }
}

async fn versioned_view(state: &State, id: SourceId) -> Result<Versioned<SourceView>, AdminError> {
    Ok(versioned(&RecordVersion::source(state, id), source_view(state, id).await?))
}

//! Gives each export of logs or personal data one audit record.
//!
//! Console, command line and programs all read through the API, so its router shows each answer to
//! [`DataRead::finish`] before it sends it. [`content`] says which operations count, and [`paging`] which
//! requests belong to one export.

mod content;
mod filter;
mod paging;

use std::time::Duration;

use watchword_admin_kit::ActorContext;
use watchword_api::{Declaration, RequestParts};
use watchword_base::error_chain::chain;
use watchword_core::command::NoteExport;
use watchword_core::id::RequestId;
use watchword_core::sha256::sha256_of;

use self::content::{Content, Trigger};
use self::filter::Filter;
pub(crate) use self::paging::Readings;
use self::paging::{Answer, ReadingKey, Step};
use crate::Admin;

/// How long an export waits for its audit record.
const RECORD_TIMEOUT: Duration = Duration::from_secs(5);

/// What is known of a request's purpose.
#[derive(Clone, Copy)]
pub struct ReadPurpose {
    /// Whether the caller says that the answer goes into a file.
    pub is_file: bool,
    /// The page of this node's console or portal that makes the call.
    pub page: Option<RequestId>,
}

/// A request that may turn out to be an export.
pub struct DataRead {
    admin: Admin,
    content: &'static Content,
    filter: Filter,
    purpose: ReadPurpose,
}

impl DataRead {
    /// `None`: it is no export, whatever its answer.
    pub fn begin(
        admin: &Admin,
        operation: &Declaration,
        request: &RequestParts<'_>,
        purpose: ReadPurpose,
    ) -> Option<Self> {
        let content = Content::of(operation)?;
        let is_view = purpose.page.is_some() || content.trigger == Trigger::File;
        if is_view && !purpose.is_file {
            return None;
        }
        // A read is made anew under an idempotency key that was used before, and so is its record.
        let admin = if operation.is_safe() {
            let ActorContext { actor, from, .. } = &admin.context;
            admin.with_context(ActorContext::new(actor.clone(), from, None))
        } else {
            admin.clone()
        };
        Some(Self { admin, content, filter: Filter::of(request), purpose })
    }

    /// Records the export if this successful answer makes it one, and it has no record yet.
    pub async fn finish(self, body: &[u8]) {
        let is_export = self.purpose.is_file || self.content.trigger == Trigger::Always;
        let answer = if self.content.trigger == Trigger::Bulk {
            Answer::read(body)
        } else {
            Answer::default()
        };
        let step = Step {
            key: self.key(),
            filter: &self.filter,
            answer,
            is_export,
            is_of_page: self.purpose.page.is_some(),
        };
        if let Some(filter) = self.admin.services.exports.note(&step) {
            self.record(&filter).await;
        }
    }

    /// A page makes one file, perhaps from several lists. Other callers read each list by itself.
    fn key(&self) -> ReadingKey {
        let actor = format!("{:?}", self.admin.context.actor);
        match self.purpose.page {
            Some(page) => sha256_of(&[actor.as_bytes(), &page.0]),
            None => {
                let selection = self.filter.selection();
                sha256_of(&[actor.as_bytes(), self.content.what.as_bytes(), selection.as_bytes()])
            }
        }
    }

    /// The logs are needed most during an outage, so an export never fails for want of its record.
    async fn record(&self, filter: &Filter) {
        let Err(cause) = self.propose(filter).await else { return };
        let context = &self.admin.context;
        let by = self.admin.cluster.look(|state| self.admin.caller_name(state));
        tracing::warn!(
            by = &*by,
            from = context.from.as_str(),
            export = self.content.what,
            filter = filter.to_string(),
            cause,
            "the audit log does not record this export"
        );
    }

    async fn propose(&self, filter: &Filter) -> Result<(), String> {
        if self.admin.cluster.cut_off_since().is_some() {
            return Err("no quorum".to_owned());
        }
        let note = NoteExport {
            what: self.content.what.into(),
            permission: self.content.permission,
            filter: filter.to_string().into(),
            user: filter.user().into(),
        };
        match tokio::time::timeout(RECORD_TIMEOUT, self.admin.propose(note.into())).await {
            Ok(proposed) => proposed.map_err(|error| chain(&error)),
            Err(_) => Err("the cluster did not respond in time".to_owned()),
        }
    }
}

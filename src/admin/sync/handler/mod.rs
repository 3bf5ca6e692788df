//! The operations on sources: they check and translate what an administrator asks for. The leader's
//! loop does the work.

mod draft;
mod link;
mod run;
mod source;
mod user_attribute;
mod view;

use std::sync::Arc;

pub(crate) use draft::{parse_limits, parse_preset};
pub(crate) use user_attribute::missing_defaults;
pub(crate) use view::{source_edit, user_source_view};
use watchword_core::id::SourceId;
use watchword_core::state::State;
use watchword_core::sync::SyncSource;

use crate::AdminError;

pub(crate) fn find_source<'a>(
    state: &'a State,
    name: &str,
) -> Result<(SourceId, &'a Arc<SyncSource>), AdminError> {
    state
        .source_by_name(name)
        .ok_or_else(|| AdminError::NotFound { what: "sync source", name: name.to_owned() })
}

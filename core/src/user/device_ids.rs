//! The list of a user's devices. Most users have one, whose id then lies in their own record.

use std::ops::Deref;
use std::sync::Arc;

use crate::id::DeviceId;

/// The ids of a user's devices, in the order of their enrolment.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct DeviceIds(Ids);

#[derive(Clone, Debug, PartialEq, Eq)]
enum Ids {
    One(DeviceId),
    /// None, or several.
    Other(Arc<[DeviceId]>),
}

impl Default for DeviceIds {
    fn default() -> Self {
        Self(Ids::Other(Arc::default()))
    }
}

impl FromIterator<DeviceId> for DeviceIds {
    fn from_iter<I: IntoIterator<Item = DeviceId>>(ids: I) -> Self {
        let mut ids = ids.into_iter().peekable();
        let Some(first) = ids.next() else { return Self::default() };
        match ids.peek() {
            None => Self(Ids::One(first)),
            Some(_) => Self(Ids::Other(std::iter::once(first).chain(ids).collect())),
        }
    }
}

impl Deref for DeviceIds {
    type Target = [DeviceId];

    fn deref(&self) -> &[DeviceId] {
        match &self.0 {
            Ids::One(id) => std::slice::from_ref(id),
            Ids::Other(ids) => ids,
        }
    }
}

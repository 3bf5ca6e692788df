//! Operations about the nodes.

pub(crate) mod maintenance;
pub(crate) mod member;
pub(crate) mod status;

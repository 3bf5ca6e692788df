//! The operations on sources: they check and translate what an administrator asks for. The leader's
//! loop does the work.

pub mod draft;
mod link;
mod run;
mod source;
pub mod user_attribute;
pub mod view;

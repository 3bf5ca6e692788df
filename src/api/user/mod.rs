//! Operations of administrators on users and their methods.

pub(crate) mod access;
pub(crate) mod annotation;
pub(crate) mod campaign;
pub(crate) mod deleted;
pub(crate) mod device;
pub(crate) mod entra_link;
pub(crate) mod exemption;
pub(crate) mod group;
pub(crate) mod help_desk;
pub(crate) mod import;
pub(crate) mod invitation;
pub(crate) mod job;
pub(crate) mod name_list;
pub(crate) mod phone_number;
pub(crate) mod record;
pub(crate) mod recovery;
pub(crate) mod stock;
pub(crate) mod token_import;
pub(crate) mod token_key;

//! What all sections of the console use: requests and their forms, routes, addresses, the
//! navigation, live views and downloads.

pub(super) mod attribute_form;
pub(super) mod choice;
pub(super) mod csv_export;
pub(super) mod days;
pub(super) mod download;
pub(super) mod form_data;
mod icon;
pub(super) mod live;
pub(super) mod navigation;
pub(super) mod profile;
pub(super) mod request;
pub(super) mod route;
pub(super) mod url;

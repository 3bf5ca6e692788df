//! Pages for people: the portal, and the console for administrators and help desks.
//!
//! Both are clients of the API for programs, and have no rights but those of the person who is
//! signed in. Inside a node they call the API in the process. In a DMZ the portal calls it over
//! HTTPS, so that host needs no key and keeps no data.
//!
//! Everything works without script. [`watchword_sign_in`] has what the two share: the sign-in, the
//! frame of a page, the translations and the pages for errors.

mod console;
mod portal;
mod remote_nodes;

pub use console::{
    CONSOLE_FORM_BYTES_MAX, CONSOLE_PATH, CONSOLE_UPLOAD_BYTES_MAX, audit_text, beside_portal,
    console, console_pages,
};
pub use portal::{PORTAL_FORM_BYTES_MAX, PORTAL_PATH, portal};
pub use remote_nodes::RemoteNodes;
pub use watchword_sign_in::NodeApi;
pub use watchword_sign_in::session_secret;

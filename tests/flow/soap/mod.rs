//! The old SOAP service, as scripts call it. `tests/it/soap` has generated clients.

mod login;
mod rights;
pub(crate) mod script;
mod user;

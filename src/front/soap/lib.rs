//! The SOAP front: the part of the predecessor's `PfWsSdk.asmx` that scripts use.
//!
//! It translates each call into operations of [`watchword_api`], and calls them with the script's own key.
//! So it has no rights and keeps nothing. `contract/` declares what is on the wire; the WSDL and the
//! dispatch both follow from it. `service/` has the translations.

mod api_client;
mod contract;
mod envelope;
mod error;
mod route;
mod service;
mod wsdl;
mod xml;

pub use api_client::ForwardToApi;
pub use error::Fault;
pub use route::{beside, describe_metrics, refusal, router};

/// Reads a request with all its arguments, and returns the name of its operation. For the fuzz target.
///
/// # Errors
/// When the request is invalid.
pub fn read_request(text: &str) -> Result<&'static str, Fault> {
    let document = xml::parse(text)?;
    let (operation, element) = envelope::read(&document, "")?;
    (operation.read)(element).map(|_call| operation.name)
}

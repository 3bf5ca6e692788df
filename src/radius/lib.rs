//! RADIUS on the wire.
//!
//! The codec ([`packet`], [`attribute`], [`authenticator`], [`password`], [`mschap`], [`salt_encryption`],
//! [`request`], [`reply`]) reads and writes bytes, and has no policy. [`stream`] reads packets
//! from a connection. [`relay`] converts the attributes that a proxy passes on between a client and
//! another server. [`dictionary`] has the names of attributes. The crate `front/radius` uses all
//! this to answer clients, and `directory` to ask other servers.

pub mod attribute;
pub mod authenticator;
pub mod dictionary;
pub mod mschap;
pub mod packet;
pub mod password;
pub mod relay;
pub mod reply;
pub mod reply_filter;
pub mod request;
pub mod salt_encryption;
pub mod secret;
pub mod stream;
#[cfg(test)]
mod test_vectors;
pub mod vendor;
pub mod vendor_secret;
pub mod writer;

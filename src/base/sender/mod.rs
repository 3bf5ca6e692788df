//! Who has sent a request. Every front asks here, because the answer decides who needs no second
//! factor.
//!
//! A sender is named in one of two ways: proxies name it in headers ([`Proxies`]), or a gateway or
//! a program reports its user's address ([`reported()`]). A sender who cannot be read is nobody's
//! neighbour: [`is_place`] keeps it from being trusted or remembered.

mod address;
mod origin;
mod proxy;
mod reported;

use std::fmt;
use std::net::IpAddr;

pub use address::range;
pub use origin::origin;
pub use proxy::{PlainHttp, Proxies, ProxyHeader};
pub use reported::{is_place, possible_addresses, reported};

/// The sender of a request over HTTP. Each request over TCP carries it as an extension.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Sender {
    /// Somebody at this address.
    At(IpAddr),
    /// Somebody behind this proxy, which has not said who it is.
    Behind(IpAddr),
    /// The same, but two headers disagree. One of the addresses in them is true.
    Disputed(IpAddr, [IpAddr; 2]),
}

/// The form for logins and records. Only [`Sender::At`] reads as an address.
impl fmt::Display for Sender {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::At(address) => write!(formatter, "{address}"),
            Self::Behind(proxy) => write!(formatter, "via {proxy}"),
            Self::Disputed(proxy, [one, other]) => {
                write!(formatter, "via {proxy}, from {one} or {other}")
            }
        }
    }
}

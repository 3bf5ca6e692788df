//! Which device has sent a request.

use core::fmt;
use core::net::IpAddr;

use smol_str::SmolStr;

/// The gateway of a request, or the server that has called on behalf of a user.
///
/// Only `address` is known. Any holder of the shared secret can claim any name, so the rest never
/// replaces the address, and is shown only as text.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct GatewayIdentity {
    /// The source address in canonical form, after the PROXY protocol. Behind a load balancer that
    /// hides its senders, this is the balancer.
    pub address: IpAddr,
    /// Its NAS-Identifier. Empty if it has sent none.
    pub name: SmolStr,
    /// Its NAS-IP-Address or NAS-IPv6-Address.
    pub nas_address: Option<IpAddr>,
}

impl GatewayIdentity {
    /// The most bytes that are kept of a name.
    pub const NAME_MAX: usize = 64;

    /// A gateway that says nothing about itself.
    pub fn at(address: IpAddr) -> Self {
        Self::claiming(address, "", None)
    }

    /// A gateway with the name and address that it has sent.
    pub fn claiming(address: IpAddr, name: &str, nas_address: Option<IpAddr>) -> Self {
        let nas_address = nas_address.map(|address| address.to_canonical());
        Self {
            address: address.to_canonical(),
            name: Self::stored_name(name),
            nas_address: nas_address.filter(|address| !address.is_unspecified()),
        }
    }

    /// What is kept of `name`: its beginning, without control characters and padding.
    pub fn stored_name(name: &str) -> SmolStr {
        if name.contains(char::is_control) {
            return Self::stored_name(&name.replace(char::is_control, ""));
        }
        let name = name.trim_start();
        name.get(..name.floor_char_boundary(Self::NAME_MAX)).unwrap_or_default().trim_end().into()
    }

    /// The source address, and the NAS address if there is one.
    pub fn addresses(&self) -> impl Iterator<Item = IpAddr> + use<> {
        [self.address].into_iter().chain(self.nas_address)
    }

    /// Whether `wanted` is its whole name, in any ASCII case, or one of its addresses.
    pub fn matches(&self, wanted: &str) -> bool {
        let name = Self::stored_name(wanted);
        let has_address = |wanted: IpAddr| self.addresses().any(|it| it == wanted.to_canonical());
        !name.is_empty()
            && (self.name.eq_ignore_ascii_case(&name) || name.parse().is_ok_and(has_address))
    }
}

/// Such as `core-sw-17 (10.0.0.17 via 10.9.9.9)`. The source address always comes last.
impl fmt::Display for GatewayIdentity {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Self { address, name, nas_address } = self;
        match nas_address.filter(|claimed| claimed != address) {
            None if name.is_empty() => write!(f, "{address}"),
            None => write!(f, "{name} ({address})"),
            Some(claimed) if name.is_empty() => write!(f, "{claimed} via {address}"),
            Some(claimed) => write!(f, "{name} ({claimed} via {address})"),
        }
    }
}

//! Sites behind a reverse proxy, which asks the nodes about each request.

use std::sync::Arc;

use super::mapping::{check_mapping, check_untyped};
use super::{MappedAttribute, UserAttribute, check_list, check_origin, invalid};
use crate::command::Violation;

/// One or more sites with the same policy.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct ProxyClient {
    /// Their origins as browsers write them, such as `https://wiki.example.org`.
    pub origins: Arc<[Arc<str>]>,
    /// The headers that they get beside [`Self::HEADERS`].
    pub attributes: Arc<[MappedAttribute]>,
}

impl ProxyClient {
    /// The headers that every site gets.
    pub const HEADERS: [(&'static str, UserAttribute); 5] = [
        ("Remote-User", UserAttribute::Username),
        ("Remote-Id", UserAttribute::Id),
        ("Remote-Name", UserAttribute::FullName),
        ("Remote-Email", UserAttribute::Mail),
        ("Remote-Groups", UserAttribute::Groups),
    ];

    /// An origin without its scheme and its port.
    pub fn host_of(origin: &str) -> &str {
        let host = origin.split_once("://").map_or(origin, |(_, host)| host);
        let port = host.rsplit_once(':').filter(|(_, port)| !port.ends_with(']'));
        port.map_or(host, |(host, _)| host)
    }

    /// Checks that `other`, which has this `name`, is on other hosts. Traefik and Caddy choose a site by
    /// its host, and report the port that the visitor has typed. So a visitor could choose the policy.
    pub(super) fn check_distinct(&self, other: &Self, name: &str) -> Result<(), Violation> {
        let is_taken = |host: &&str| other.origins.iter().any(|it| Self::host_of(it) == *host);
        match self.origins.iter().map(|origin| Self::host_of(origin)).find(is_taken) {
            Some(host) => Err(Violation::new(
                "sites",
                format!(
                    "host {host} is already used by {name}; all sites on a host must be in the \
                     same application"
                ),
            )),
            None => Ok(()),
        }
    }

    pub(super) fn check(&self) -> Result<(), Violation> {
        if self.origins.is_empty() {
            return Err(Violation::new(
                "sites",
                "specify at least one site, such as https://wiki.example.org",
            ));
        }
        check_list("sites", &self.origins, |origin| check_site(origin))
            .map_err(Violation::at("sites"))?;
        check_mapping(&self.attributes, |it| {
            check_untyped(it).and_then(|()| self.check_header(&it.name))
        })
    }

    /// With one prefix, no header can mean anything to HTTP or to the proxy.
    fn check_header(&self, name: &str) -> Result<(), String> {
        let rest = name.strip_prefix("Remote-").filter(|rest| !rest.is_empty());
        if !rest.is_some_and(|it| it.bytes().all(|it| it.is_ascii_alphanumeric() || it == b'-')) {
            return Err(format!(
                "{name:?} is not a valid header; use Remote- followed by letters, digits and \
                 hyphens, such as Remote-Department"
            ));
        }
        let mapped = self.attributes.iter().map(|it| &*it.name);
        let all = Self::HEADERS.into_iter().map(|(name, _)| name).chain(mapped);
        if all.filter(|other| other.eq_ignore_ascii_case(name)).count() > 1 {
            return Err(format!("the header {name} is already sent; choose another name"));
        }
        Ok(())
    }
}

fn check_site(origin: &str) -> Result<(), String> {
    check_origin(origin)?;
    let usual_port = if origin.starts_with("https:") { ":443" } else { ":80" };
    match origin.strip_suffix(usual_port) {
        Some(short) => invalid(&format!("omit the default port: {short}")),
        None => Ok(()),
    }
}

//! Stands behind load balancers that pass connections and datagrams on unread.
//!
//! Such a balancer names the sender with the PROXY protocol ([`header`]). Anybody can write a
//! header, so it counts only from the addresses that the node's file lists, and those must send
//! one. The fronts get the real sender from [`BalancedListener`] or [`DatagramSessions`], and apply
//! their limits and policies to it. A [`ClosingListener`] fails the balancer's health check.

mod closing_listener;
mod datagram;
pub mod header;
mod listener;

use std::fmt;
use std::net::IpAddr;
use std::sync::Arc;

use ipnet::IpNet;
use serde::{Deserialize, Deserializer, de};

use crate::{log_throttle, sender};

pub use closing_listener::ClosingListener;
pub use datagram::{Datagram, DatagramSessions};
pub use listener::{BalancedListener, Connection};

/// The value of `proxy_protocol_from` in a section of the node's file.
#[derive(Clone, Debug, Default)]
pub struct BalancerRanges(Arc<[IpNet]>);

impl<'de> Deserialize<'de> for BalancerRanges {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        let range = |text: String| match sender::range(&text) {
            Some(range) if range.prefix_len() > 0 => Ok(range),
            Some(_) => Err(de::Error::custom(format!(
                "{text:?} would allow any host to spoof its IP address; list only the load \
                 balancers"
            ))),
            None => Err(de::Error::custom(format!("{text:?} is not a valid IP address or range"))),
        };
        let texts = Vec::<String>::deserialize(deserializer)?;
        texts.into_iter().map(range).collect::<Result<_, _>>().map(Self)
    }
}

/// The load balancers in front of the ports of one protocol.
#[derive(Clone)]
pub struct Balancers {
    section: &'static str,
    ranges: BalancerRanges,
    observer: Arc<dyn Fn(HeaderProblem) + Send + Sync>,
}

impl Balancers {
    /// The balancers that `section` of the node's file lists.
    pub fn new(section: &'static str, ranges: &BalancerRanges) -> Self {
        Self { section, ranges: ranges.clone(), observer: Arc::new(drop) }
    }

    /// The same, but `observer` hears of each problem. Otherwise only the log does.
    #[must_use]
    pub fn observed_by(self, observer: impl Fn(HeaderProblem) + Send + Sync + 'static) -> Self {
        Self { observer: Arc::new(observer), ..self }
    }

    /// Whether `peer` is one of them.
    fn contains(&self, peer: IpAddr) -> bool {
        self.ranges.0.iter().any(|range| range.contains(&peer.to_canonical()))
    }

    /// Tells the administrator why something from `peer` is not served.
    pub fn report(&self, peer: IpAddr, fault: HeaderFault) {
        let problem = HeaderProblem { section: self.section, from: peer.to_canonical(), fault };
        (self.observer)(problem);
        log_throttle::once_a_second("proxy_protocol", |suppressed| {
            tracing::warn!(suppressed, "{problem}");
        });
    }
}

/// What is wrong with the beginning of a connection or datagram.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum HeaderFault {
    /// It comes from a balancer, and has no header.
    Missing,
    /// It comes from a balancer, and its header cannot be read.
    Malformed,
    /// It has a header, and comes from no balancer.
    Unlisted,
}

impl HeaderFault {
    /// A stable name for metrics and logs; never changed once released.
    pub const fn name(self) -> &'static str {
        match self {
            Self::Missing => "proxy_header_missing",
            Self::Malformed => "proxy_header_malformed",
            Self::Unlisted => "proxy_header_unlisted",
        }
    }
}

/// A fault, and where it has happened. It is displayed with what to do about it.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct HeaderProblem {
    /// The section of the node's file that has the port.
    pub section: &'static str,
    /// The other end.
    pub from: IpAddr,
    /// What it has sent.
    pub fault: HeaderFault,
}

impl fmt::Display for HeaderProblem {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Self { section, from, fault } = *self;
        let key = format!("[{section}] proxy_protocol_from");
        match fault {
            HeaderFault::Missing => {
                write!(
                    formatter,
                    "{from} is listed in {key} but did not send a PROXY protocol header; enable \
                     the PROXY protocol on the load balancer, or remove the address from the \
                     list"
                )?;
                match section {
                    "radius" => formatter.write_str(" (nginx also requires proxy_requests 1)"),
                    _ => Ok(()),
                }
            }
            HeaderFault::Malformed => write!(
                formatter,
                "{from} sent [{section}] a PROXY protocol header that is not valid version 1 or \
                 2; check the load balancer configuration"
            ),
            HeaderFault::Unlisted => write!(
                formatter,
                "{from} sent a PROXY protocol header but is not listed in {key}; if it is your \
                 load balancer, add its address and restart the node"
            ),
        }
    }
}

#[cfg(test)]
mod tests {
    use std::sync::mpsc;

    use serde::de::IntoDeserializer;

    use super::*;

    fn ranges(texts: &[&str]) -> Result<BalancerRanges, de::value::Error> {
        BalancerRanges::deserialize(texts.to_vec().into_deserializer())
    }

    /// Balancers at `range`, and the faults that they report.
    pub(super) fn balancers(range: &str) -> (Balancers, mpsc::Receiver<HeaderFault>) {
        let (faults, reported) = mpsc::channel();
        let balancers = Balancers::new("test", &ranges(&[range]).expect("a range"));
        let observer = move |problem: HeaderProblem| faults.send(problem.fault).expect("heard");
        (balancers.observed_by(observer), reported)
    }

    #[test]
    fn the_list_takes_addresses_and_ranges_but_not_everybody() {
        let listed = ranges(&["10.0.0.5", "2001:db8::/64"]).expect("valid");
        let balancers = Balancers::new("test", &listed);
        let contains = ["::ffff:10.0.0.5", "2001:db8::7", "10.0.0.6"]
            .map(|address| balancers.contains(address.parse().expect("an address")));
        assert_eq!(contains, [true, true, false]);
        for text in ["0.0.0.0/0", "::/0", "lb.example.org", "10.0.0.5:1812"] {
            let error = ranges(&[text]).expect_err(text).to_string();
            assert!(error.contains(text), "{error}");
        }
    }
}

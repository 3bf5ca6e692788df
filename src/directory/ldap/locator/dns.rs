//! Asks DNS for the LDAP servers of a domain (RFC 2782; MS-ADTS section 6.3.2.3), and for the target of an
//! alias.

use std::sync::Arc;
use std::time::Duration;

use futures::StreamExt;
use futures::stream::FuturesUnordered;
use hickory_resolver::config::{NameServerConfig, ResolverConfig, ResolverOpts};
use hickory_resolver::net::runtime::TokioRuntimeProvider;
use hickory_resolver::net::{self, NetError};
use hickory_resolver::proto::rr::{Name, RData, RecordType};
use hickory_resolver::{TokioResolver, system_conf};

/// How long one name server may be silent before the next is asked.
const SERVER_TIMEOUT: Duration = Duration::from_secs(2);
/// How long all of them may take.
const LOOKUP_TIMEOUT: Duration = Duration::from_secs(7);
/// How many aliases may lead to one another.
const ALIASES_MAX: usize = 8;
/// Name servers that are asked at the same time.
const PARALLEL_SERVERS: usize = 2;

/// One server that DNS names.
#[derive(Clone, Debug)]
pub(super) struct ServiceRecord {
    /// In lower case, without the last dot.
    pub(super) host: Arc<str>,
    pub(super) port: u16,
    /// The lowest is preferred.
    pub(super) priority: u16,
    /// Among servers of the same priority, the highest is preferred.
    pub(super) weight: u16,
}

/// Why DNS names no server.
#[derive(Debug, thiserror::Error)]
pub enum DnsError {
    /// The record does not exist.
    #[error("DNS SRV record {0} not found")]
    NoRecord(String),
    /// No name server has answered.
    #[error("the DNS query for {0} timed out")]
    Silent(String),
    /// The name servers have answered with an error.
    #[error("the DNS query for {0} returned an error: {1}")]
    Refused(String, &'static str),
    /// The query has failed in another way.
    #[error("cannot query DNS for {0}")]
    Failed(String, #[source] Box<NetError>),
    /// Aliases lead to one another without an end.
    #[error("the CNAME records of {0} form a loop")]
    AliasLoop(String),
    /// All servers are in another domain.
    #[error("DNS lists {host} as a server for {domain}, but that host is outside the domain")]
    Outside {
        /// The domain.
        domain: Arc<str>,
        /// One of the servers.
        host: Arc<str>,
    },
}

/// Returns the servers of `domain`, or of one of its sites. The list is never empty.
pub(super) async fn ldap_servers(
    domain: &str,
    site: Option<&str>,
) -> Result<Vec<ServiceRecord>, DnsError> {
    let name = match site {
        Some(site) => format!("_ldap._tcp.{site}._sites.{domain}"),
        None => format!("_ldap._tcp.{domain}"),
    };
    let found = tokio::time::timeout(LOOKUP_TIMEOUT, query(&name, RecordType::SRV)).await;
    match found.map(|found| found.map(services)) {
        Ok(Ok(records)) if records.is_empty() => Err(DnsError::NoRecord(name)),
        Ok(Ok(records)) => Ok(records),
        Ok(Err(error)) => Err(explained(name, error)),
        Err(_) => Err(DnsError::Silent(name)),
    }
}

/// Follows the CNAME records from `name`, and returns the name at their end. Neither has the last dot.
///
/// # Errors
/// When DNS does not answer, or the aliases form a loop.
pub async fn alias_target(name: &str) -> Result<String, DnsError> {
    let mut current = name.to_owned();
    for _ in 0..=ALIASES_MAX {
        let found =
            match tokio::time::timeout(LOOKUP_TIMEOUT, query(&current, RecordType::CNAME)).await {
                Ok(Ok(found)) => found,
                Ok(Err(NetError::Dns(net::DnsError::NoRecordsFound(_)))) => Vec::new(),
                Ok(Err(error)) => return Err(explained(current, error)),
                Err(_) => return Err(DnsError::Silent(current)),
            };
        let Some(RData::CNAME(target)) = found.first() else { return Ok(current) };
        current = host_name(&target.0);
    }
    Err(DnsError::AliasLoop(name.to_owned()))
}

fn services(found: Vec<RData>) -> Vec<ServiceRecord> {
    let records = found.into_iter().filter_map(|data| match data {
        // The root as a target says that the domain has no such service.
        RData::SRV(service) if !service.target.is_root() => Some(ServiceRecord {
            host: host_name(&service.target).into(),
            port: service.port,
            priority: service.priority,
            weight: service.weight,
        }),
        _ => None,
    });
    records.collect()
}

fn host_name(name: &Name) -> String {
    name.to_ascii().trim_end_matches('.').to_ascii_lowercase()
}

async fn query(name: &str, kind: RecordType) -> Result<Vec<RData>, NetError> {
    // The system's settings are read each time, because an administrator may have corrected them.
    let (config, options) = system_conf::read_system_conf()?;
    // The last dot keeps the system's search domains out.
    let name = Name::from_str_relaxed(format!("{name}."))?;
    query_with_failover(&name, kind, config.name_servers(), &options).await
}

/// hickory's own failover ends at the first server that refuses. Its timeout also covers all servers
/// together, so it never asks a third after two silent ones.
async fn query_with_failover(
    name: &Name,
    kind: RecordType,
    servers: &[NameServerConfig],
    options: &ResolverOpts,
) -> Result<Vec<RData>, NetError> {
    let mut failure = NetError::NoConnections;
    for _ in 0..=options.attempts {
        for batch in servers.chunks(PARALLEL_SERVERS) {
            let mut queries: FuturesUnordered<_> =
                batch.iter().map(|server| query_server(name, kind, server, options)).collect();
            while let Some(result) = queries.next().await {
                match result {
                    Ok(records) => return Ok(records),
                    Err(error) if is_conclusive(&error) => return Err(error),
                    Err(error) if rank(&error) > rank(&failure) => failure = error,
                    Err(_) => {}
                }
            }
        }
        // A server has answered, and would answer the same again.
        if matches!(failure, NetError::Dns(_)) {
            break;
        }
    }
    Err(failure)
}

async fn query_server(
    name: &Name,
    kind: RecordType,
    server: &NameServerConfig,
    options: &ResolverOpts,
) -> Result<Vec<RData>, NetError> {
    let config = ResolverConfig::from_name_servers(vec![server.clone()]);
    let mut options = options.clone();
    options.timeout = SERVER_TIMEOUT;
    options.attempts = 0;
    let builder = TokioResolver::builder_with_config(config, TokioRuntimeProvider::default());
    let resolver = builder.with_options(options).build()?;
    let found = resolver.lookup(name.clone(), kind).await?;
    Ok(found.answers().iter().map(|record| record.data.clone()).collect())
}

/// Whether this is a negative answer that names its zone (RFC 2308). A forwarder that does not know
/// the domain sends one without.
fn is_conclusive(error: &NetError) -> bool {
    matches!(
        error,
        NetError::Dns(net::DnsError::NoRecordsFound(answer))
            if answer.soa.is_some() || answer.ns.is_some()
    )
}

/// How much an error tells an administrator. If all servers fail, the highest is reported.
fn rank(error: &NetError) -> u8 {
    match error {
        NetError::NoConnections => 0,
        NetError::Timeout => 2,
        NetError::Dns(_) => 3,
        _ => 1,
    }
}

fn explained(name: String, error: NetError) -> DnsError {
    match error {
        NetError::Dns(net::DnsError::NoRecordsFound(_)) => DnsError::NoRecord(name),
        NetError::Dns(net::DnsError::ResponseCode(code)) => DnsError::Refused(name, code.to_str()),
        NetError::Timeout => DnsError::Silent(name),
        error => DnsError::Failed(name, Box::new(error)),
    }
}

#[cfg(test)]
mod tests {
    use std::net::Ipv4Addr;

    use hickory_resolver::proto::op::{Message, ResponseCode};
    use hickory_resolver::proto::rr::Record;
    use hickory_resolver::proto::rr::rdata::{SOA, SRV};
    use tokio::net::UdpSocket;

    use super::*;

    /// What a mock name server does with each query.
    #[derive(Clone, Copy, Debug)]
    enum Reply {
        Records,
        Empty(ResponseCode),
        NxDomainWithSoa,
        Silence,
    }

    fn name(text: &str) -> Name {
        Name::from_ascii(text).expect("a name")
    }

    async fn serve(socket: UdpSocket, reply: Reply) {
        let mut buffer = [0; 1_500];
        loop {
            let (length, client) = socket.recv_from(&mut buffer).await.expect("a query");
            let query = Message::from_vec(&buffer[..length]).expect("a DNS message");
            let mut response = query.into_response();
            match reply {
                Reply::Records => {
                    for target in ["DC1.Example.org.", "."] {
                        let data = RData::SRV(SRV::new(1, 2, 389, name(target)));
                        let owner = name("_ldap._tcp.example.org.");
                        response.add_answer(Record::from_rdata(owner, 60, data));
                    }
                }
                Reply::Empty(code) => response.metadata.response_code = code,
                Reply::NxDomainWithSoa => {
                    let zone = name("example.org.");
                    let data = RData::SOA(SOA::new(zone.clone(), zone.clone(), 1, 1, 1, 1, 1));
                    response.add_authority(Record::from_rdata(zone, 60, data));
                    response.metadata.response_code = ResponseCode::NXDomain;
                }
                Reply::Silence => continue,
            }
            socket.send_to(&response.to_vec().expect("encoded"), client).await.expect("sent");
        }
    }

    /// Queries one mock server for each of `replies`.
    async fn look_up(replies: &[Reply]) -> Result<Vec<ServiceRecord>, DnsError> {
        let mut servers = Vec::new();
        for &reply in replies {
            let socket = UdpSocket::bind((Ipv4Addr::LOCALHOST, 0)).await.expect("a port");
            let mut server = NameServerConfig::udp(Ipv4Addr::LOCALHOST.into());
            server.connections[0].port = socket.local_addr().expect("an address").port();
            servers.push(server);
            tokio::spawn(serve(socket, reply));
        }
        let mut options = ResolverOpts::default();
        options.attempts = 0;
        let found = query_with_failover(
            &name("_ldap._tcp.example.org."),
            RecordType::SRV,
            &servers,
            &options,
        )
        .await
        .map(services);
        found.map_err(|error| explained("it".to_owned(), error))
    }

    #[tokio::test]
    async fn third_name_server_is_asked_when_two_fail() {
        for failure in [
            Reply::Empty(ResponseCode::Refused),
            Reply::Empty(ResponseCode::ServFail),
            Reply::Empty(ResponseCode::NXDomain),
            Reply::Empty(ResponseCode::NoError),
            Reply::Silence,
        ] {
            let found = look_up(&[failure, failure, Reply::Records]).await;
            let Ok([record]) = found.as_deref() else { panic!("{failure:?}: {found:?}") };
            assert_eq!(&*record.host, "dc1.example.org");
            assert_eq!([record.priority, record.weight, record.port], [1, 2, 389]);
        }
    }

    #[tokio::test]
    async fn negative_answer_with_soa_ends_the_lookup() {
        let found = look_up(&[Reply::NxDomainWithSoa, Reply::Silence, Reply::Records]).await;
        assert!(matches!(found, Err(DnsError::NoRecord(_))), "{found:?}");
    }

    #[tokio::test]
    async fn refusal_is_reported_rather_than_a_timeout() {
        let replies = [Reply::Silence, Reply::Empty(ResponseCode::Refused)];
        let (silent, refused) = tokio::join!(look_up(&replies[..1]), look_up(&replies));
        assert!(matches!(silent, Err(DnsError::Silent(_))), "{silent:?}");
        assert!(matches!(refused, Err(DnsError::Refused(_, "Query Refused"))), "{refused:?}");
    }
}

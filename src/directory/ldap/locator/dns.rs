//! Asks DNS for the LDAP servers of a domain (RFC 2782; MS-ADTS section 6.3.2.3).

use std::sync::Arc;
use std::time::Duration;

use hickory_resolver::proto::ProtoErrorKind;
use hickory_resolver::proto::op::ResponseCode;
use hickory_resolver::{Name, ResolveError, TokioResolver};

/// How long one name server may be silent before the next is asked.
const SERVER_TIMEOUT: Duration = Duration::from_secs(2);
/// How long all of them may take.
const LOOKUP_TIMEOUT: Duration = Duration::from_secs(7);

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
    Failed(String, #[source] Box<ResolveError>),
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
    match tokio::time::timeout(LOOKUP_TIMEOUT, query(&name)).await {
        Ok(Ok(records)) if records.is_empty() => Err(DnsError::NoRecord(name)),
        Ok(Ok(records)) => Ok(records),
        Ok(Err(error)) => Err(explained(name, error)),
        Err(_) => Err(DnsError::Silent(name)),
    }
}

async fn query(name: &str) -> Result<Vec<ServiceRecord>, ResolveError> {
    // A new resolver reads the system's settings again, which an administrator may have corrected.
    let mut builder = TokioResolver::builder_tokio()?;
    builder.options_mut().timeout = SERVER_TIMEOUT;
    let resolver = builder.build();
    // The last dot keeps the system's search domains out.
    let found = resolver.srv_lookup(Name::from_str_relaxed(format!("{name}."))?).await?;
    // The root as a target says that the domain has no such service.
    let records = found.iter().filter(|record| !record.target().is_root());
    let records = records.map(|record| ServiceRecord {
        host: record.target().to_ascii().trim_end_matches('.').to_ascii_lowercase().into(),
        port: record.port(),
        priority: record.priority(),
        weight: record.weight(),
    });
    Ok(records.collect())
}

fn explained(name: String, error: ResolveError) -> DnsError {
    match error.proto().map(|error| error.kind()) {
        Some(ProtoErrorKind::NoRecordsFound { response_code, .. }) => match response_code {
            ResponseCode::NoError | ResponseCode::NXDomain => DnsError::NoRecord(name),
            other => DnsError::Refused(name, other.to_str()),
        },
        Some(ProtoErrorKind::Timeout) => DnsError::Silent(name),
        _ => DnsError::Failed(name, Box::new(error)),
    }
}

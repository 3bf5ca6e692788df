//! Asks a domain controller in which site this host is: the "LDAP ping" of MS-ADTS section 6.3.3.
//!
//! The controller tells by the address from which the query comes. The query needs no account, and
//! the answer only sorts the servers, so it needs no trusted certificate either.

use std::sync::Arc;
use std::time::Duration;

use futures::StreamExt;
use futures::stream::FuturesUnordered;
use hickory_resolver::proto::rr::Name;
use hickory_resolver::proto::serialize::binary::{BinDecodable, BinDecoder};
use ldap3::{Scope, SearchEntry, ldap_escape};
use rustls::ClientConfig;
use watchword_core::directory::{LdapServer, Security};

use crate::ldap::connection::connect;

/// How long one controller may be silent before the next is asked, too. Firewalls often hide the
/// controllers of other sites.
const HEAD_START: Duration = Duration::from_millis(50);
/// `LOGON_SAM_LOGON_RESPONSE_EX` and `LOGON_SAM_USER_UNKNOWN_EX`, lowest byte first.
const OPCODES: [[u8; 2]; 2] = [[23, 0], [25, 0]];
/// The bytes before the first name: opcode, padding, flags and the domain's GUID.
const HEADER_BYTES: usize = 24;
/// The names before that of the client's site: forest, domain and host in DNS, domain and host in
/// NetBIOS, user, and the controller's site.
const NAMES_BEFORE: usize = 7;

/// Returns what the first of `controllers` that answers says: the site, or that this host is in none.
/// `None`: none has answered.
pub(super) async fn of_this_host(
    controllers: Vec<LdapServer>,
    domain: &str,
    tls: &Arc<ClientConfig>,
    timeout: Duration,
) -> Option<Option<String>> {
    let mut pings = FuturesUnordered::new();
    for (turn, controller) in (0u32..).zip(controllers) {
        pings.push(async move {
            tokio::time::sleep(HEAD_START * turn).await;
            tokio::time::timeout(timeout, ping(controller, domain, tls)).await.ok().flatten()
        });
    }
    while let Some(answer) = pings.next().await {
        if answer.is_some() {
            return answer;
        }
    }
    None
}

async fn ping(
    mut controller: LdapServer,
    domain: &str,
    tls: &Arc<ClientConfig>,
) -> Option<Option<String>> {
    if controller.security == Security::StartTls {
        controller.security = Security::None;
    }
    let mut ldap = connect(&controller, tls).await.ok()?;
    // The version asks for the extended answer, the only one that names sites.
    let filter = format!("(&(DnsDomain={})(NtVer=\\06\\00\\00\\00))", ldap_escape(domain));
    let found = ldap.search("", Scope::Base, &filter, ["Netlogon"]).await.ok()?;
    let entry = found.0.into_iter().find(|entry| !entry.is_ref()).map(SearchEntry::construct);
    // Other products than Active Directory find no entry.
    let answer = entry.and_then(|entry| entry.bin_attrs.into_values().flatten().next());
    Some(answer.and_then(|answer| client_site(&answer)))
}

/// Reads `ClientSiteName` from a `NETLOGON_SAM_LOGON_RESPONSE_EX` (MS-ADTS section 6.3.1.9). Its
/// names are compressed like those of DNS.
fn client_site(answer: &[u8]) -> Option<String> {
    answer.first_chunk::<2>().filter(|opcode| OPCODES.contains(opcode))?;
    let mut decoder = BinDecoder::new(answer);
    decoder.read_slice(HEADER_BYTES).ok()?;
    for _ in 0..NAMES_BEFORE {
        Name::read(&mut decoder).ok()?;
    }
    let name = Name::read(&mut decoder).ok()?;
    let site = std::str::from_utf8(name.iter().next()?).ok()?;
    // It becomes a label in a query.
    let is_label = site.chars().all(|c| c.is_alphanumeric() || matches!(c, '-' | '_'));
    is_label.then(|| site.to_owned())
}

#[cfg(test)]
mod tests {
    use data_encoding::BASE64;
    use proptest::prelude::*;

    use super::*;

    /// The answer of Samba 4.17. The client's site is a pointer to that of the controller.
    fn answer_of_samba() -> Vec<u8> {
        let text = "FwAAAJ0RAABhGW3PTd4DS6CY7jY/5oF9A2xhYgR0ZXN0AMAYA2RjMcAYA0xBQgADREMxAAAXRGVmYXVs\
                    dC1GaXJzdC1TaXRlLU5hbWUAwDUFAAAA/////w==";
        BASE64.decode(text.as_bytes()).expect("is base64")
    }

    #[test]
    fn the_site_is_the_clients_and_not_the_controllers() {
        let answer = answer_of_samba();
        assert_eq!(client_site(&answer).as_deref(), Some("Default-First-Site-Name"));
        let (before, after) = (&answer[..answer.len() - 10], &answer[answer.len() - 8..]);
        let with = |site: &[u8]| client_site(&[before, site, after].concat());
        assert_eq!(with(b"\x06Lisbon\0").as_deref(), Some("Lisbon"));
        assert_eq!(with(b"\0"), None, "the address is in no subnet");
        assert_eq!(with(b"\x03a.b\0"), None);
    }

    proptest! {
        #[test]
        fn a_damaged_answer_is_read_without_a_panic(
            changes in prop::collection::vec((0..88usize, any::<u8>()), 0..8),
            length in 0..=88usize,
        ) {
            let mut answer = answer_of_samba();
            for (at, byte) in changes {
                answer[at] = byte;
            }
            prop_assert!(client_site(&answer[..length]).is_none_or(|site| site.len() < 64));
        }
    }
}

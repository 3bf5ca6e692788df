//! Finds one person by a name that somebody has typed.

use futures::FutureExt;
use unicode_normalization::UnicodeNormalization;
use watchword_core::normalize::plain;
use watchword_core::time::Timestamp;

use super::fields::AccountState;
use super::matcher::Matcher;
use super::mirror::GroupMirror;
use super::session::{NO_ATTRIBUTES, ReadSession};
use super::{DirectoryPerson, PickedGroups, ReadError, SourceReader, filter};
use crate::ldap::ServerError;
use crate::ldap::dn::Dn;
use crate::ldap::server::Server;

/// Returns the one person with the name `typed`.
pub(super) async fn by_name(
    reader: &SourceReader,
    groups: &PickedGroups,
    typed: &str,
    now: Timestamp,
) -> Result<Option<DirectoryPerson>, ReadError> {
    let typed: String = plain(typed).nfkc().collect();
    let (domain, name) = match typed.trim().rsplit_once('\\') {
        Some((domain, name)) => (Some(domain), name),
        None => (None, typed.trim()),
    };
    let filters = filters(reader, name);
    if filters.is_empty() {
        return Ok(None);
    }
    // A name that nobody has costs one search, on the connection that logins share.
    let any = filter::both(&reader.person_filter, &filter::any(filters.clone()));
    let found = reader.client.first_answer(&reader.servers, |server| ask(reader, server, &any));
    let Some(server) = found.await? else { return Ok(None) };
    let mut session = ReadSession::open(reader, server).await?;
    let short = session.domain().await?;
    if let Some(domain) = domain {
        let is_ours = |ours: &str| ours.to_lowercase() == domain.to_lowercase();
        if !short.as_deref().is_some_and(is_ours) && !is_ours(&dns_domain(reader)) {
            return Ok(None);
        }
    }
    let (base, attributes) = (&reader.search.base, reader.all_attributes());
    for filter in &filters {
        let filter = filter::both(&reader.person_filter, filter);
        let mut found = session.all(base, &filter, &attributes).await?;
        let Some(entry) = found.pop() else { continue };
        let Some(id) = session.id(&entry).filter(|_| found.is_empty()) else { break };
        let mut matcher = Matcher::read(&mut session).await?;
        matcher.select(&mut session, base, &filter).await?;
        let (rule, state) =
            (matcher.first_match(id, &entry), AccountState::of(&entry, now.seconds()));
        let mut member_of = Vec::new();
        if reader.includes(rule) {
            let mut mirror = GroupMirror::new(groups, session.preset());
            mirror.load(&mut session, &[(id, &entry)]).boxed().await?;
            member_of = mirror.groups_of(id, &entry);
        }
        return Ok(Some(reader.person(id, entry, rule, state, member_of, short.as_deref())));
    }
    Ok(None)
}

/// Returns `server` if one of its entries matches `filter`.
async fn ask<'a>(
    reader: &SourceReader,
    server: &'a Server,
    filter: &str,
) -> Result<Option<&'a Server>, ServerError> {
    let found = server.find(&reader.search.base, filter, reader.account(), NO_ATTRIBUTES).await?;
    Ok((!found.is_empty()).then_some(server))
}

/// The filters for the people who may be meant by `name`, the most certain one first.
fn filters(reader: &SourceReader, name: &str) -> Vec<String> {
    let map = &reader.settings.attributes;
    let mut pairs = vec![(&map.name, name)];
    if let Some((user, domain)) = name.rsplit_once('@') {
        pairs.push((&map.principal, name));
        // Each account also has its user name at the domain's DNS name.
        if domain.to_lowercase() == dns_domain(reader) {
            pairs.push((&map.name, user));
        }
        pairs.push((&map.mail, name));
    }
    pairs.retain(|(attribute, value)| !attribute.is_empty() && !value.is_empty());
    pairs.into_iter().map(|(attribute, value)| filter::equal(attribute, value)).collect()
}

/// The DNS name in the directory's base (RFC 2247), in lower case.
fn dns_domain(reader: &SourceReader) -> String {
    Dn::parse(&reader.search.base).domain()
}

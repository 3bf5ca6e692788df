//! Tells users who are known to be gone from those who have merely vanished.
//!
//! A server answers alike for an entry that was deleted, and for one that the account may no longer see. Such
//! rights are set for containers. So an entry counts as deleted if its container still shows somebody.

use std::collections::{BTreeMap, BTreeSet};

use watchword_core::id::ObjectId;

use super::session::{FILTER_TERMS_MAX, ReadSession};
use super::{LinkedEntry, ReadError};
use crate::ldap::entry_id;

/// Those of the `missing` users of whom the server knows nothing, and whose containers show nobody.
pub(super) async fn vanished(
    session: &mut ReadSession<'_>,
    missing: &[LinkedEntry],
) -> Result<BTreeSet<ObjectId>, ReadError> {
    let elsewhere = found_anywhere(session, missing).await?;
    let mut by_container = BTreeMap::<&str, Vec<ObjectId>>::new();
    for link in missing.iter().filter(|link| !elsewhere.contains(&link.id)) {
        by_container.entry(container_of(&link.dn)).or_default().push(link.id);
    }
    let reader = session.reader;
    let mut vanished = BTreeSet::new();
    for (container, ids) in by_container {
        let exists = !container.is_empty() && session.has_entry(container).await?;
        if !(exists && session.has_any(container, &reader.person_filter).await?) {
            vanished.extend(ids);
        }
    }
    Ok(vanished)
}

/// Those whose entries exist, but outside the base DN or the user filter, which may exclude disabled accounts.
async fn found_anywhere(
    session: &mut ReadSession<'_>,
    missing: &[LinkedEntry],
) -> Result<BTreeSet<ObjectId>, ReadError> {
    // The account may have no right to search above the base DN.
    let context = session.context.clone();
    let base = if session.has_entry(&context).await? {
        context
    } else {
        session.reader.search.base.to_string()
    };
    let attributes = [entry_id::attribute(session.preset())];
    let mut found = BTreeSet::new();
    for links in missing.chunks(FILTER_TERMS_MAX) {
        let ids: Vec<_> = links.iter().map(|link| link.id).collect();
        let filter = session.with_ids(&ids);
        let entries = session.all(&base, &filter, &attributes).await?;
        found.extend(entries.iter().filter_map(|entry| session.id(entry)));
    }
    Ok(found)
}

/// `dn` without its first component (RFC 4514).
fn container_of(dn: &str) -> &str {
    let mut is_escaped = false;
    for (place, byte) in dn.bytes().enumerate() {
        if byte == b',' && !is_escaped {
            return dn.get(place + 1..).unwrap_or_default();
        }
        is_escaped = byte == b'\\' && !is_escaped;
    }
    ""
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn escaped_comma_does_not_end_the_first_component() {
        assert_eq!(container_of(r"CN=Doe\, Jo,OU=Staff,DC=lab"), "OU=Staff,DC=lab");
        assert_eq!(container_of(r"cn=a\\,dc=lab"), "dc=lab");
        assert_eq!(container_of("dc=lab"), "");
    }
}

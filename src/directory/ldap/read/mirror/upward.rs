//! Searches for the groups above an entry, at a server where only groups list their members.
//!
//! It reads no list of members, so the size of a group costs nothing.

use std::collections::{BTreeSet, HashMap, HashSet};

use ldap3::SearchEntry;
use watchword_core::id::ObjectId;

use crate::ldap::entry_id;
use crate::ldap::person::{first, values};
use crate::ldap::read::group::GROUPS;
use crate::ldap::read::member_graph::dn_key;
use crate::ldap::read::member_url::{MEMBER_URL, MemberUrl};
use crate::ldap::read::session::ReadSession;
use crate::ldap::read::{ReadError, filter};

/// For the id of each of `people`, the ids of the person's groups at any depth.
pub(super) async fn groups_of_people(
    session: &mut ReadSession<'_>,
    people: &[(ObjectId, &SearchEntry)],
) -> Result<HashMap<ObjectId, BTreeSet<ObjectId>>, ReadError> {
    let mut dynamic = dynamic_groups(session, people).await?;
    let mut all = HashMap::new();
    for &(id, person) in people {
        let mut terms = listing(&person.dn).to_vec();
        terms.extend(values(person, "uid").iter().map(|name| filter::equal("memberUid", name)));
        terms.extend(first(person, "gidNumber").map(|number| filter::equal("gidNumber", number)));
        let mut direct = groups_matching(session, &terms).await?;
        direct.extend(dynamic.remove(&id).unwrap_or_default());
        all.insert(id, with_groups_above(session, direct).await?);
    }
    Ok(all)
}

/// The ids of the groups in `level`, and of those above them. Groups may contain each other.
pub(super) async fn with_groups_above(
    session: &mut ReadSession<'_>,
    mut level: Vec<SearchEntry>,
) -> Result<BTreeSet<ObjectId>, ReadError> {
    let (mut visited, mut ids) = (HashSet::new(), BTreeSet::new());
    while !level.is_empty() {
        let mut terms = Vec::new();
        for group in &level {
            if visited.insert(dn_key(&group.dn)) {
                ids.extend(session.id(group));
                terms.extend(listing(&group.dn));
            }
        }
        level = groups_matching(session, &terms).await?;
    }
    Ok(ids)
}

/// For the id of each of `people`, the groups whose URLs select the person.
async fn dynamic_groups(
    session: &mut ReadSession<'_>,
    people: &[(ObjectId, &SearchEntry)],
) -> Result<HashMap<ObjectId, Vec<SearchEntry>>, ReadError> {
    let (reader, context, preset) = (session.reader, session.context.clone(), session.preset());
    let id = entry_id::attribute(preset);
    let mut selecting = HashMap::<ObjectId, Vec<SearchEntry>>::new();
    for group in session.all(&context, "(objectClass=groupOfURLs)", &[id, MEMBER_URL]).await? {
        for url in values(&group, MEMBER_URL) {
            // The group may be irrelevant. If it is not, reading its members reports the URL.
            let Some(url) = MemberUrl::parse(url) else { continue };
            let terms: Vec<_> = people
                .iter()
                .filter(|(_, person)| url.covers(&person.dn))
                .map(|(id, _)| entry_id::filter(*id, preset))
                .collect();
            for person in session.any_of(&reader.search.base, &url.filter, &terms, &[id]).await? {
                let person = session.id(&person).ok_or_else(|| session.incomplete("ids"))?;
                selecting.entry(person).or_default().push(group.clone());
            }
        }
    }
    Ok(selecting)
}

async fn groups_matching(
    session: &mut ReadSession<'_>,
    terms: &[String],
) -> Result<Vec<SearchEntry>, ReadError> {
    let (context, attributes) = (session.context.clone(), [entry_id::attribute(session.preset())]);
    session.any_of(&context, GROUPS, terms, &attributes).await
}

/// Filters for the groups that list the entry `dn`.
fn listing(dn: &str) -> [String; 2] {
    ["member", "uniqueMember"].map(|attribute| filter::equal(attribute, dn))
}

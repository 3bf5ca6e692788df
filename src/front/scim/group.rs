//! Translates requests about groups. A change of some members never reads the others, because a group may
//! have many thousands.

use std::collections::BTreeSet;

use serde_json::{Value, json};
use watchword_api::{
    self as api, Page, SCIM_MEMBERS_MAX, ScimGroupEdit, ScimGroupQuery, ScimGroupSpec,
    ScimGroupView,
};

use crate::api_client::ScimCaller;
use crate::error::{ScimError, ScimResult};
use crate::filter::{Comparison, Filter};
use crate::patch::{self, AttributeChange, Operations, Verb};
use crate::projection::{Projection, with_common_attributes};
use crate::schema::{GROUP, USER};
use crate::search::Search;
use crate::value::{self, Object, items};

const MEMBERS: &str = "members";

/// What a request does to a group.
#[derive(Debug, Default)]
struct GroupChange {
    name: Option<String>,
    /// Empty removes it.
    external_id: Option<String>,
    /// Whether everybody leaves who is not in `join`.
    is_replacement: bool,
    join: BTreeSet<String>,
    leave: BTreeSet<String>,
    /// The invalid parts of the request. They are skipped if somebody leaves, and else fail it.
    errors: Vec<ScimError>,
}

/// Returns the id of the new group.
pub(crate) async fn add(caller: &ScimCaller, body: &Value) -> ScimResult<String> {
    let GroupChange { name, external_id, join, mut errors, .. } = GroupChange::replacement(body)?;
    if let Some(error) = errors.pop() {
        return Err(error);
    }
    let mut members = Vec::from_iter(join);
    let join = members.split_off(members.len().min(SCIM_MEMBERS_MAX)).into_iter().collect();
    let (name, external_id) = (name.unwrap_or_default(), external_id.unwrap_or_default());
    let body = ScimGroupSpec { name, external_id, members };
    let id = caller.call(api::AddScimGroup { body }).await?.id;
    GroupChange { join, ..GroupChange::default() }.send(caller, &id).await?;
    Ok(id)
}

pub(crate) async fn show(caller: &ScimCaller, id: &str, shown: &Projection) -> ScimResult<Object> {
    Ok(resource(caller, find(caller, id, shown.shows(MEMBERS)).await?))
}

pub(crate) async fn replace(caller: &ScimCaller, id: &str, body: &Value) -> ScimResult<()> {
    GroupChange::replacement(body)?.send(caller, id).await
}

pub(crate) async fn modify(caller: &ScimCaller, id: &str, body: &Value) -> ScimResult<()> {
    GroupChange::of(patch::parse_each(body, &GROUP)?).send(caller, id).await
}

/// A page of the groups that may match a search.
pub(crate) async fn candidates(
    caller: &ScimCaller,
    search: &Search,
    skip: usize,
    limit: usize,
) -> ScimResult<Page<Object>> {
    let is_filtered = search.filter.as_ref().is_some_and(|filter| filter.reads(MEMBERS));
    let query = ScimGroupQuery {
        id: search.demands("id"),
        name: search.demands("displayName"),
        external_id: search.demands("externalId"),
        members: is_filtered || search.projection.shows(MEMBERS),
        skip,
        limit: Some(limit),
    };
    let Page { items, next, total } = caller.call(api::ListScimGroups { query }).await?;
    Ok(Page { items: items.into_iter().map(|one| resource(caller, one)).collect(), next, total })
}

impl GroupChange {
    /// The change that makes a group equal to the one in `body`.
    fn replacement(body: &Value) -> ScimResult<Self> {
        let mut sum = Self { is_replacement: true, ..Self::default() };
        let members = value::field(body, MEMBERS).map(value::members);
        if let Some((attribute, members)) = GROUP.attribute(MEMBERS).zip(members) {
            sum.join.extend(member_ids(value::whole(attribute, &members)?.as_ref())?);
        }
        let rest = body.as_object().into_iter().flatten();
        let rest = rest.filter(|(name, _)| !name.eq_ignore_ascii_case(MEMBERS));
        let rest: Object = rest.map(|(name, value)| (name.clone(), value.clone())).collect();
        match value::resource(&GROUP, &Value::Object(rest)) {
            Ok(group) => {
                sum.name = Some(text(group.get("displayName")));
                sum.external_id = Some(text(group.get("externalId")));
            }
            // A body with neither a name nor members is no group, and must not empty one.
            Err(error) if value::field(body, MEMBERS).is_none() => return Err(error),
            Err(error) => sum.errors.push(error),
        }
        Ok(sum)
    }

    /// The sum of the changes of a `PATCH`.
    fn of(Operations { changes, errors }: Operations) -> Self {
        let mut sum = Self { errors, ..Self::default() };
        for change in &changes {
            match change.target.path.attribute.name {
                MEMBERS => {
                    if let Err(error) = sum.change_members(change) {
                        sum.errors.push(error);
                    }
                }
                "displayName" => sum.name = Some(text(change.value.as_ref())),
                _ => sum.external_id = Some(text(change.value.as_ref())),
            }
        }
        sum
    }

    fn change_members(&mut self, change: &AttributeChange) -> ScimResult<()> {
        let AttributeChange { verb, target, value } = change;
        if target.sub.is_some() {
            return Err(ScimError::mutability("members can be added or removed, but not modified"));
        }
        let named = member_ids(value.as_ref())?;
        let (leave, join) = match (verb, &target.filter) {
            (Verb::Add, _) => (Vec::new(), named),
            (Verb::Remove | Verb::Replace, Some(filter)) => (selected_ids(filter)?, named),
            (Verb::Remove, None) if value.is_some() => (named, Vec::new()),
            (Verb::Remove | Verb::Replace, None) => {
                self.is_replacement = true;
                self.join.clear();
                (Vec::new(), named)
            }
        };
        for id in leave {
            self.join.remove(&id);
            self.leave.insert(id);
        }
        for id in join {
            self.leave.remove(&id);
            self.join.insert(id);
        }
        Ok(())
    }

    /// Calls as few operations as the number of members allows.
    async fn send(self, caller: &ScimCaller, id: &str) -> ScimResult<()> {
        let Self { mut name, mut external_id, is_replacement, mut join, mut leave, errors } = self;
        if is_replacement {
            let present = find(caller, id, true).await?.members.into_iter().map(|one| one.id);
            leave = present.filter(|id| !join.remove(id)).collect();
        }
        let mut skipped: Vec<_> = errors.iter().map(|error| error.detail().to_owned()).collect();
        if let Some(error) = errors.into_iter().next().filter(|_| leave.is_empty()) {
            return Err(error);
        }
        let (mut join, mut leave) = (join.into_iter(), leave.into_iter());
        loop {
            let body = ScimGroupEdit {
                name: name.take(),
                external_id: external_id.take(),
                join: join.by_ref().take(SCIM_MEMBERS_MAX).collect(),
                leave: leave.by_ref().take(SCIM_MEMBERS_MAX).collect(),
                later_joins: u32::try_from(join.len()).unwrap_or(u32::MAX),
                later_leaves: u32::try_from(leave.len()).unwrap_or(u32::MAX),
                skipped: std::mem::take(&mut skipped),
            };
            caller.call(api::EditScimGroup { id: id.to_owned(), body }).await?;
            if join.len() + leave.len() == 0 {
                return Ok(());
            }
        }
    }
}

fn text(value: Option<&Value>) -> String {
    value.and_then(Value::as_str).unwrap_or_default().to_owned()
}

fn member_ids(members: Option<&Value>) -> ScimResult<Vec<String>> {
    let id = |member: &Value| match text(member.get("value")) {
        id if id.is_empty() => {
            Err(ScimError::invalid_value("each member requires a value (the member's id)"))
        }
        id => Ok(id),
    };
    members.into_iter().flat_map(items).map(id).collect()
}

/// The ids that a filter on members names.
fn selected_ids(filter: &Filter) -> ScimResult<Vec<String>> {
    match filter {
        Filter::Compare(path, Comparison::Equal, id) if path.attribute.name == "value" => {
            Ok(vec![text(Some(id))])
        }
        Filter::Or(all) => {
            Ok(all.iter().map(selected_ids).collect::<ScimResult<Vec<_>>>()?.concat())
        }
        _ => Err(ScimError::invalid_filter("select members by id: members[value eq \"…\"]")),
    }
}

async fn find(caller: &ScimCaller, id: &str, members: bool) -> ScimResult<ScimGroupView> {
    let query = ScimGroupQuery { id: Some(id.to_owned()), members, ..ScimGroupQuery::default() };
    let found = caller.call(api::ListScimGroups { query }).await?.items.pop();
    found.ok_or_else(|| ScimError::not_found("group", id))
}

fn resource(caller: &ScimCaller, group: ScimGroupView) -> Object {
    let members = group.members.iter().map(|user| {
        let url = caller.url(&format!("{}/{}", USER.endpoint, user.id));
        json!({ "value": user.id, "display": user.name, "type": USER.name, "$ref": url })
    });
    let mut resource = Object::new();
    resource.insert(MEMBERS.to_owned(), members.collect());
    resource.insert("displayName".to_owned(), group.name.into());
    if !group.external_id.is_empty() {
        resource.insert("externalId".to_owned(), group.external_id.into());
    }
    with_common_attributes(caller, &GROUP, resource, &group.id, [&group.created, &group.modified])
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Whether the others leave, who joins, and who leaves.
    fn sum(operations: Value) -> ScimResult<(bool, String, String)> {
        let body = json!({ "Operations": operations });
        let mut sum = GroupChange::of(patch::parse_each(&body, &GROUP)?);
        sum.errors.pop().map_or(Ok(()), Err)?;
        Ok((sum.is_replacement, String::from_iter(sum.join), String::from_iter(sum.leave)))
    }

    #[test]
    fn only_a_request_that_says_so_empties_a_group() {
        let on = |op, value| json!({ "op": op, "path": "members", "value": value });
        let [a, b] = ["a", "b"].map(|id| json!([{ "$ref": null, "value": id }]));
        let by_filter =
            json!({ "op": "remove", "path": r#"members[value eq "a" or value eq "b"]"# });
        for (operations, expected) in [
            (json!([on("Add", &a), on("Remove", &b)]), (false, "a", "b")),
            (json!([on("Add", &a), on("Remove", &a)]), (false, "", "a")),
            (json!([by_filter, on("add", &b)]), (false, "b", "a")),
            (json!([on("Remove", &json!([]))]), (false, "", "")),
            (json!([on("add", &a), on("replace", &b)]), (true, "b", "")),
            (json!([{ "op": "remove", "path": "members" }]), (true, "", "")),
            (json!([{ "op": "add", "value": { "members": a } }]), (false, "a", "")),
        ] {
            let (is_replacement, join, leave) = sum(operations.clone()).unwrap();
            assert_eq!((is_replacement, &*join, &*leave), expected, "{operations}");
        }
        let by_name = json!([{ "op": "remove", "path": r#"members[display eq "jo"]"# }]);
        assert_eq!(sum(by_name).unwrap_err().kind(), "invalidFilter");
    }
}

//! Translates requests about users. If one that deactivates a user is refused, the deactivation is sent
//! alone: clients do not repeat a refused request, and the user would keep access.

use serde_json::{Value, json};
use watchword_api::{
    self as api, CallError, Page, ProblemKind, ScimUserEdit, ScimUserQuery, ScimUserSpec,
    ScimUserView,
};

use crate::api_client::ScimCaller;
use crate::error::{ScimError, ScimResult};
use crate::filter::Filter;
use crate::patch;
use crate::projection::with_common_attributes;
use crate::schema::{GROUP, USER};
use crate::search::Search;
use crate::value::{self, Object};

/// How often a change is made again after another request has changed the same user.
const TRIES_MAX: usize = 16;

/// The attributes that say who a user is.
const IDENTITY: [&str; 2] = ["userName", "externalId"];

pub(crate) async fn add(caller: &ScimCaller, body: &Value) -> ScimResult<Object> {
    match create(caller, body, Vec::new()).await {
        // It may link, and so disable, a user who exists. After a conflict, the client looks the user up.
        Err(error) if error.is_invalid() && is_inactive(body) => {
            let sent = |name: &str| Some((name.to_owned(), value::field(body, name)?.clone()));
            let user = deactivated(IDENTITY.into_iter().filter_map(sent).collect());
            create(caller, &Value::Object(user), skipped_for(&error)).await
        }
        added => added,
    }
}

async fn create(caller: &ScimCaller, body: &Value, skipped: Vec<String>) -> ScimResult<Object> {
    let mut user = value::resource(&USER, body)?;
    user.entry("active").or_insert(Value::Bool(true));
    let body = ScimUserSpec { attributes: Value::Object(user).to_string(), skipped };
    resource(caller, &caller.call(api::AddScimUser { body }).await?)
}

pub(crate) async fn show(caller: &ScimCaller, id: &str) -> ScimResult<Object> {
    resource(caller, &find(caller, id).await?)
}

pub(crate) async fn replace(caller: &ScimCaller, id: &str, body: &Value) -> ScimResult<Object> {
    let replace = |old: Object| {
        // A client that does not mention them brings no leaver back, and forgets nobody's identity.
        let mut user = value::resource(&USER, body)?;
        for (name, value) in old {
            if ["active", "externalId"].contains(&name.as_str()) {
                user.entry(name).or_insert(value);
            }
        }
        Ok(user)
    };
    match change(caller, id, &[], replace).await {
        Err(error) if is_inactive(body) => deactivate_despite(caller, id, error).await,
        changed => changed,
    }
}

pub(crate) async fn modify(caller: &ScimCaller, id: &str, body: &Value) -> ScimResult<Object> {
    let patch::Operations { changes, errors } = patch::parse_each(body, &USER)?;
    let mut values = changes.iter().filter(|change| change.value.is_some());
    let last = values.rfind(|change| change.target.path.starts_with("active"));
    let deactivates = last.is_some_and(|change| change.value == Some(Value::Bool(false)));
    let apply = |old: Object| {
        let was_inactive = old.get("active").is_some_and(|active| *active != Value::Bool(true));
        let mut user = patch::apply(&USER, old, &changes)?;
        // Only `true` brings a leaver back. A removed attribute is stored as `null`, which does not.
        if was_inactive || deactivates {
            user.entry("active").or_insert(Value::Null);
        }
        Ok(user)
    };
    let changed = match errors.into_iter().next() {
        Some(error) => Err(error),
        None => change(caller, id, &[], apply).await,
    };
    match changed {
        Err(error) if deactivates => deactivate_despite(caller, id, error).await,
        changed => changed,
    }
}

/// Deactivates a user and changes nothing else, if `error` is about what the request contains.
async fn deactivate_despite(caller: &ScimCaller, id: &str, error: ScimError) -> ScimResult<Object> {
    if !error.is_invalid() && !error.is_conflict() {
        return Err(error);
    }
    let skipped = skipped_for(&error);
    match change(caller, id, &skipped, |old| Ok(deactivated(old))).await {
        // The old attributes may be at the size limit, and `false` is longer than `true`.
        Err(error) if error.is_invalid() => {
            let shorten = |mut old: Object| {
                old.retain(|name, _| IDENTITY.contains(&name.as_str()));
                Ok(deactivated(old))
            };
            change(caller, id, &skipped, shorten).await
        }
        changed => changed,
    }
}

fn is_inactive(body: &Value) -> bool {
    value::field(body, "active").and_then(value::boolean) == Some(false)
}

fn deactivated(mut user: Object) -> Object {
    user.insert("active".to_owned(), Value::Bool(false));
    user
}

fn skipped_for(error: &ScimError) -> Vec<String> {
    vec![format!("all changes except the deactivation ({})", error.detail())]
}

/// A page of the users who may match a search.
pub(crate) async fn candidates(
    caller: &ScimCaller,
    search: &Search,
    skip: usize,
    limit: usize,
) -> ScimResult<Page<Object>> {
    let query = ScimUserQuery {
        id: search.demands("id"),
        username: search.demands("userName"),
        external_id: search.demands("externalId"),
        mail: search.filter.as_ref().and_then(demanded_mail),
        skip,
        limit: Some(limit),
    };
    let Page { items, next, total } = caller.call(api::ListScimUsers { query }).await?;
    let items = items.iter().map(|user| resource(caller, user)).collect::<ScimResult<_>>()?;
    Ok(Page { items, next, total })
}

/// The address that each match has. Entra ID can be told to find users by it.
fn demanded_mail(filter: &Filter) -> Option<String> {
    match filter {
        Filter::Within(path, inner) if path.starts_with("emails") => inner.demands("value"),
        _ => filter.equalities().into_iter().find_map(|(path, value)| {
            let is_mail = path.starts_with("emails") && path.attribute.name == "value";
            value.as_str().filter(|_| is_mail).map(str::to_owned)
        }),
    }
}

/// Reads a user, and writes back what `make` makes of the attributes. If another request comes between
/// the two, it starts again, so that both changes take effect.
async fn change(
    caller: &ScimCaller,
    id: &str,
    skipped: &[String],
    make: impl Fn(Object) -> ScimResult<Object>,
) -> ScimResult<Object> {
    let mut tries = 0;
    loop {
        tries += 1;
        let old = find(caller, id).await?;
        let attributes = Value::Object(make(attributes(&old)?)?).to_string();
        let body =
            ScimUserEdit { attributes, previous: Some(old.attributes), skipped: skipped.to_vec() };
        match caller.try_call(api::EditScimUser { id: old.id, body }).await {
            Err(CallError::Refused(problem))
                if problem.kind == ProblemKind::Changed && tries < TRIES_MAX => {}
            changed => return resource(caller, &changed?),
        }
    }
}

async fn find(caller: &ScimCaller, id: &str) -> ScimResult<ScimUserView> {
    let query = ScimUserQuery { id: Some(id.to_owned()), ..ScimUserQuery::default() };
    let found = caller.call(api::ListScimUsers { query }).await?.items.pop();
    found.ok_or_else(|| ScimError::not_found("user", id))
}

fn attributes(user: &ScimUserView) -> ScimResult<Object> {
    serde_json::from_str(&user.attributes).map_err(ScimError::internal)
}

fn resource(caller: &ScimCaller, user: &ScimUserView) -> ScimResult<Object> {
    let mut resource = attributes(user)?;
    resource.retain(|_, value| !value.is_null());
    let groups = user.groups.iter().map(|group| {
        let url = caller.url(&format!("{}/{}", GROUP.endpoint, group.id));
        json!({ "value": group.id, "display": group.name, "$ref": url })
    });
    resource.insert("groups".to_owned(), groups.collect());
    Ok(with_common_attributes(caller, &USER, resource, &user.id, [&user.created, &user.modified]))
}

//! Lists: a filter selects resources, and an answer shows one page of them (RFC 7644 section 3.4.2).

use serde_json::{Value, json};
use watchword_api::{PAGE_MAX, Page};

use crate::api_client::ScimCaller;
use crate::error::{ScimError, ScimResult};
use crate::filter::Filter;
use crate::projection::Projection;
use crate::schema::ResourceType;
use crate::value::{Object, field};
use crate::{group, user};

/// Resources on a page, unless the client asks for another number.
const COUNT_DEFAULT: usize = 100;

/// The two collections that a client can search.
#[derive(Clone, Copy)]
pub(crate) enum Collection {
    Users,
    Groups,
}

/// A search in one collection.
pub(crate) struct Search {
    collection: Collection,
    pub(crate) filter: Option<Filter>,
    pub(crate) projection: Projection,
}

/// The page of an answer, while it is filled.
struct Results {
    /// How many matches come before the page.
    skip: usize,
    count: usize,
    resources: Vec<Value>,
    /// How many have matched so far.
    total: usize,
}

/// Answers a query or a `POST` to `.search`.
pub(crate) async fn answer(
    caller: &ScimCaller,
    collections: &[Collection],
    parameters: &Value,
) -> ScimResult<Value> {
    let skip = number(parameters, "startIndex")?.unwrap_or(1).saturating_sub(1);
    let count = number(parameters, "count")?.unwrap_or(COUNT_DEFAULT).min(PAGE_MAX);
    let mut results = Results { skip, count, resources: Vec::new(), total: 0 };
    let mut searches: Vec<_> =
        collections.iter().map(|one| Search::new(*one, parameters)).collect();
    // In a search of everything, a filter may name attributes that only one collection has.
    if searches.iter().any(Result::is_ok) {
        searches.retain(Result::is_ok);
    }
    for search in searches {
        search?.run(caller, &mut results).await?;
    }
    Ok(list_response(results.resources, results.total, skip))
}

/// A page of `total` resources, after `skip` others.
pub(crate) fn list_response(resources: Vec<Value>, total: usize, skip: usize) -> Value {
    json!({
        "schemas": ["urn:ietf:params:scim:api:messages:2.0:ListResponse"],
        "totalResults": total,
        "startIndex": skip + 1,
        "itemsPerPage": resources.len(),
        "Resources": resources,
    })
}

impl Collection {
    pub(crate) fn kind(self) -> &'static ResourceType {
        match self {
            Self::Users => &crate::schema::USER,
            Self::Groups => &crate::schema::GROUP,
        }
    }
}

impl Search {
    fn new(collection: Collection, parameters: &Value) -> ScimResult<Self> {
        let kind = collection.kind();
        let filter = match field(parameters, "filter") {
            None => None,
            Some(Value::String(text)) => Some(Filter::parse(text, kind)?),
            Some(_) => return Err(ScimError::invalid_filter("filter must be a string")),
        };
        Ok(Self { collection, filter, projection: Projection::new(parameters, kind) })
    }

    /// The text that the attribute with this name has in each match.
    pub(crate) fn demands(&self, name: &str) -> Option<String> {
        self.filter.as_ref()?.demands(name)
    }

    async fn run(&self, caller: &ScimCaller, results: &mut Results) -> ScimResult<()> {
        let Some(filter) = &self.filter else {
            let skip = results.skip.saturating_sub(results.total);
            let room = results.count - results.resources.len();
            let page = self.candidates(caller, skip, room).await?;
            let shown = page.items.into_iter().take(room).map(|one| self.projection.apply(one));
            results.resources.extend(shown);
            results.total += page.total.unwrap_or_default();
            return Ok(());
        };
        let mut read = 0;
        loop {
            let page = self.candidates(caller, read, PAGE_MAX).await?;
            read += PAGE_MAX;
            for resource in page.items.into_iter().filter(|one| filter.matches(one)) {
                if results.total >= results.skip && results.resources.len() < results.count {
                    results.resources.push(self.projection.apply(resource));
                }
                results.total += 1;
            }
            if read >= page.total.unwrap_or_default() {
                return Ok(());
            }
        }
    }

    /// A page of the resources that may match.
    async fn candidates(
        &self,
        caller: &ScimCaller,
        skip: usize,
        limit: usize,
    ) -> ScimResult<Page<Object>> {
        match self.collection {
            Collection::Users => user::candidates(caller, self, skip, limit).await,
            Collection::Groups => group::candidates(caller, self, skip, limit).await,
        }
    }
}

/// A parameter that is a whole number. A negative one counts as zero (RFC 7644 section 3.4.2.4).
fn number(parameters: &Value, name: &str) -> ScimResult<Option<usize>> {
    let Some(value) = field(parameters, name) else { return Ok(None) };
    match value.as_i64().or_else(|| value.as_str()?.trim().parse().ok()) {
        Some(number) => Ok(Some(usize::try_from(number).unwrap_or_default())),
        None => Err(ScimError::invalid_value(format!("{name} must be an integer"))),
    }
}

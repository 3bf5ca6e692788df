//! One connection to one server, for one read: searches in pages, with whole attributes and a
//! deadline for each request.
//!
//! Referrals are never followed: the account's password would go to a server that no administrator
//! has named.

use std::collections::BTreeSet;

use ldap3::controls::{PagedResults, RawControl};
use ldap3::{Ldap, LdapResult, Scope, SearchEntry, SearchResult};
use watchword_core::id::ObjectId;
use watchword_core::sync::DirectoryPreset;

use super::range::ValueRange;
use super::{ReadError, SourceReader, filter};
use crate::ldap::dn::Dn;
use crate::ldap::entry_id;
use crate::ldap::person::{first, values};
use crate::ldap::result_code::code;
use crate::ldap::server::{ANYTHING, PAGE_ENTRIES, Server, next_page};

/// The most requests for one list. A faulty server might never stop.
pub(super) const REQUESTS_MAX: usize = 10_000;
/// The most alternatives in one filter.
pub(super) const FILTER_TERMS_MAX: usize = 200;
/// The most entries that are searched for by their names. Beyond that, a list of all is quicker.
pub(super) const NAMED_TERMS_MAX: usize = 1_000;
/// The most referrals that a read remembers.
const REFERRALS_MAX: usize = 5;
/// Asks for no attributes (RFC 4511 section 4.5.1.8).
pub(super) const NO_ATTRIBUTES: &[&str] = &["1.1"];

/// A connection that is bound as the directory's account.
pub(super) struct ReadSession<'a> {
    pub(super) reader: &'a SourceReader,
    pub(super) server: &'a Server,
    pub(super) ldap: Ldap,
    /// The server's description of itself, from the start of the session. It may be empty.
    pub(super) root: SearchEntry,
    /// The top of the tree that holds the directory's base. Groups may be anywhere in it.
    pub(super) context: String,
    /// The other servers that hold parts of what was searched.
    pub(super) referrals: BTreeSet<String>,
}

/// A search of a subtree, and how far it has come.
pub(super) struct PagedSearch<'a> {
    base: String,
    filter: String,
    attributes: &'a [&'a str],
    size: i32,
    /// `None` after the last page.
    cookie: Option<Vec<u8>>,
    requests: usize,
}

impl<'a> PagedSearch<'a> {
    pub(super) fn new(base: &str, filter: &str, attributes: &'a [&'a str]) -> Self {
        let (base, filter) = (base.to_owned(), filter.to_owned());
        Self { base, filter, attributes, size: PAGE_ENTRIES, cookie: Some(Vec::new()), requests: 0 }
    }
}

impl<'a> ReadSession<'a> {
    /// Connects, and finds out where the directory's base lies.
    pub(super) async fn open(
        reader: &'a SourceReader,
        server: &'a Server,
    ) -> Result<Self, ReadError> {
        const ROOT: &[&str] = &[
            "namingContexts",
            "configurationNamingContext",
            "dsServiceName",
            "highestCommittedUSN",
            "isSynchronized",
            "vendorName",
        ];
        if reader.settings.preset == DirectoryPreset::ActiveDirectory && server.is_at_catalog_port()
        {
            return Err(ReadError::GlobalCatalog(server.to_string()));
        }
        let mut session = Self {
            reader,
            server,
            ldap: server.connect_for_lists(reader.account()).await?,
            root: SearchEntry { dn: String::new(), attrs: [].into(), bin_attrs: [].into() },
            context: reader.search.base.to_string(),
            referrals: BTreeSet::new(),
        };
        if let Some(root) = session.entry("", ROOT).await? {
            session.root = root;
        }
        if first(&session.root, "isSynchronized") == Some("FALSE") {
            return Err(ReadError::Unsynchronised(server.to_string()));
        }
        // An account may be allowed to see nothing above the base.
        if let Some(context) = context_of(&session.root, &reader.search.base)
            && session.entry(&context, NO_ATTRIBUTES).await?.is_some()
        {
            session.context = context;
        }
        Ok(session)
    }

    pub(super) fn preset(&self) -> DirectoryPreset {
        self.reader.settings.preset
    }

    /// The id of an entry.
    pub(super) fn id(&self, entry: &SearchEntry) -> Option<ObjectId> {
        entry_id::of(entry, self.preset())
    }

    /// A filter for the entries with these ids.
    pub(super) fn with_ids(&self, ids: &[ObjectId]) -> String {
        filter::any(ids.iter().map(|id| entry_id::filter(*id, self.preset())))
    }

    /// The short (NetBIOS) name of the domain. `None`: this is no domain, or it hides the name.
    pub(super) async fn domain(&mut self) -> Result<Option<String>, ReadError> {
        const NAME: &str = "nETBIOSName";
        let Some(configuration) = first(&self.root, "configurationNamingContext") else {
            return Ok(None);
        };
        let base = format!("CN=Partitions,{configuration}");
        let found = self.all(&base, &filter::equal("nCName", &self.context), &[NAME]).await?;
        Ok(found.iter().find_map(|entry| first(entry, NAME)).map(str::to_owned))
    }

    /// Returns the next page of a search. `None`: the server has sent all of them.
    pub(super) async fn page(
        &mut self,
        search: &mut PagedSearch<'_>,
    ) -> Result<Option<Vec<SearchEntry>>, ReadError> {
        let Some(cookie) = search.cookie.take() else { return Ok(None) };
        search.requests += 1;
        if search.requests > REQUESTS_MAX {
            return Err(self.incomplete(format!("the entries under {}", search.base)));
        }
        let (is_first, paged) = (cookie.is_empty(), PagedResults { size: search.size, cookie });
        let (mut entries, result) = self
            .ask(
                &search.base,
                Scope::Subtree,
                &search.filter,
                search.attributes,
                vec![paged.into()],
            )
            .await?;
        if result.rc != code::SUCCESS {
            return Err(self.refusal(&search.base, result));
        }
        search.cookie = match result.ctrls.iter().find_map(next_page) {
            Some(cookie) => Some(cookie).filter(|cookie| !cookie.is_empty()),
            // A server without support for pages has sent everything at once.
            None if is_first => None,
            None => return Err(self.incomplete(format!("the entries under {}", search.base))),
        };
        let referrals = result.refs.into_iter().filter(|url| !is_partition_without_people(url));
        self.referrals.extend(referrals.take(REFERRALS_MAX.saturating_sub(self.referrals.len())));
        for entry in &mut entries {
            self.complete(entry).await?;
        }
        Ok(Some(entries))
    }

    /// Returns all entries below `base` that match `filter`. For short lists.
    pub(super) async fn all(
        &mut self,
        base: &str,
        filter: &str,
        attributes: &[&str],
    ) -> Result<Vec<SearchEntry>, ReadError> {
        let (mut search, mut all) = (PagedSearch::new(base, filter, attributes), Vec::new());
        while let Some(entries) = self.page(&mut search).await? {
            all.extend(entries);
        }
        Ok(all)
    }

    /// Returns the entries below `base` that match `condition` and one of `terms`. An entry that
    /// matches several terms may come more than once.
    pub(super) async fn any_of(
        &mut self,
        base: &str,
        condition: &str,
        terms: &[String],
        attributes: &[&str],
    ) -> Result<Vec<SearchEntry>, ReadError> {
        let mut all = Vec::new();
        for filter in filter::in_batches(condition, terms) {
            all.extend(self.all(base, &filter, attributes).await?);
        }
        Ok(all)
    }

    /// Whether an entry below `base` matches `filter` and shows its id.
    pub(super) async fn has_any(&mut self, base: &str, filter: &str) -> Result<bool, ReadError> {
        let attributes = [entry_id::attribute(self.preset())];
        let mut search = PagedSearch { size: 10, ..PagedSearch::new(base, filter, &attributes) };
        while let Some(entries) = self.page(&mut search).await? {
            if entries.iter().any(|entry| self.id(entry).is_some()) {
                return Ok(true);
            }
        }
        Ok(false)
    }

    /// Whether this server shows the entry `dn`.
    pub(super) async fn has_entry(&mut self, dn: &str) -> Result<bool, ReadError> {
        match self.entry(dn, NO_ATTRIBUTES).await {
            Ok(entry) => Ok(entry.is_some()),
            Err(ReadError::Referral { .. }) => Ok(false),
            Err(error) => Err(error),
        }
    }

    /// Reads one entry. `None`: there is none, or the account may not see it.
    pub(super) async fn entry(
        &mut self,
        dn: &str,
        attributes: &[&str],
    ) -> Result<Option<SearchEntry>, ReadError> {
        let (mut found, result) =
            self.ask(dn, Scope::Base, ANYTHING, attributes, Vec::new()).await?;
        match (result.rc, found.pop()) {
            (code::SUCCESS, Some(mut entry)) => {
                self.complete(&mut entry).await?;
                Ok(Some(entry))
            }
            (code::SUCCESS | code::NO_SUCH_OBJECT | code::INSUFFICIENT_ACCESS_RIGHTS, _) => {
                Ok(None)
            }
            _ => Err(self.refusal(dn, result)),
        }
    }

    /// Fetches the remaining values of the attributes that have come in ranges.
    async fn complete(&mut self, entry: &mut SearchEntry) -> Result<(), ReadError> {
        'attributes: while let Some(mut range) = ValueRange::take(entry) {
            let (attribute, mut all) = (range.attribute.clone(), Vec::new());
            for _ in 0..REQUESTS_MAX {
                let Some(has_more) = range.append_to(&mut all) else { break };
                if !has_more {
                    entry.attrs.retain(|name, _| !name.eq_ignore_ascii_case(&attribute));
                    entry.attrs.insert(attribute, all);
                    continue 'attributes;
                }
                let rest = format!("{attribute};range={}-*", all.len());
                let (mut found, _) =
                    self.ask(&entry.dn, Scope::Base, ANYTHING, &[&rest], Vec::new()).await?;
                let Some(next) = found.first_mut().and_then(ValueRange::take) else { break };
                range = next;
            }
            return Err(self.incomplete(format!("the {attribute} values of {}", entry.dn)));
        }
        Ok(())
    }

    /// Sends one search request, and returns the answer whatever its result code is.
    pub(super) async fn ask(
        &mut self,
        base: &str,
        scope: Scope,
        filter: &str,
        attributes: &[&str],
        controls: Vec<RawControl>,
    ) -> Result<(Vec<SearchEntry>, LdapResult), ReadError> {
        if !controls.is_empty() {
            self.ldap.with_controls(controls);
        }
        let asked = self.ldap.search(base, scope, filter, attributes);
        let SearchResult(entries, result) = self.server.listed(asked).await?;
        Ok((entries.into_iter().map(SearchEntry::construct).collect(), result))
    }

    /// The error for a search below `base` that has not succeeded.
    pub(super) fn refusal(&self, base: &str, result: LdapResult) -> ReadError {
        let (server, base) = (self.server.to_string(), base.to_owned());
        match (result.rc, result.refs.first()) {
            (code::SIZE_LIMIT_EXCEEDED | code::ADMIN_LIMIT_EXCEEDED, _) => {
                ReadError::SizeLimit(server)
            }
            (code::NO_SUCH_OBJECT, _) => ReadError::NoBase { server, base },
            (code::REFERRAL, Some(url)) => ReadError::Referral { server, base, url: url.clone() },
            _ => self.server.unable(result).into(),
        }
    }

    /// The error for a list of `what` that cannot be trusted.
    pub(super) fn incomplete(&self, what: impl Into<String>) -> ReadError {
        ReadError::Incomplete { server: self.server.to_string(), what: what.into() }
    }
}

/// The innermost of a server's trees that holds `base`.
fn context_of(root: &SearchEntry, base: &str) -> Option<String> {
    let base = Dn::parse(base);
    let contexts = values(root, "namingContexts").iter();
    contexts.filter(|it| base.is_within(&Dn::parse(it))).max_by_key(|it| it.len()).cloned()
}

/// Whether a referral names one of the trees to which every domain refers.
fn is_partition_without_people(url: &str) -> bool {
    let url = url.to_ascii_lowercase();
    let partitions = ["/cn=configuration,", "/dc=domaindnszones,", "/dc=forestdnszones,"];
    partitions.iter().any(|partition| url.contains(partition))
}

//! The flags that say what a source may claim for its users.

use clap::Args;
use watchword_api::SourceLimitsSpec;

const ANY: &str = "any";
const NONE: &str = "none";

#[derive(Args)]
pub struct LimitArgs {
    /// Domains that the source may use in usernames and email addresses, or any (the default)
    #[arg(long, value_name = "DOMAIN,…", value_delimiter = ',')]
    allow_domains: Option<Vec<String>>,
    /// SCIM groups that become groups in Watchword, or none, or any (the default)
    #[arg(long, value_name = "GROUP,…", value_delimiter = ',')]
    allow_groups: Option<Vec<String>>,
}

impl LimitArgs {
    /// The limits that replace `old`. `None`: no flag was given.
    pub(crate) fn replacing(self, old: Option<SourceLimitsSpec>) -> Option<SourceLimitsSpec> {
        if self.allow_domains.is_none() && self.allow_groups.is_none() {
            return None;
        }
        let old = old.unwrap_or_default();
        let domains = |given: Vec<String>| if given == [ANY] { Vec::new() } else { given };
        let groups = |given: Vec<String>| match given.as_slice() {
            [word] if word == ANY => None,
            [word] if word == NONE => Some(Vec::new()),
            _ => Some(given),
        };
        Some(SourceLimitsSpec {
            domains: self.allow_domains.map_or(old.domains, domains),
            groups: self.allow_groups.map_or(old.groups, groups),
        })
    }
}

/// The rows of `sync show`.
pub(super) fn rows(SourceLimitsSpec { domains, groups }: &SourceLimitsSpec) -> Vec<[String; 2]> {
    let listed =
        |names: &[String]| if names.is_empty() { NONE.to_owned() } else { names.join(", ") };
    let domains = (!domains.is_empty()).then(|| ["allowed domains".to_owned(), listed(domains)]);
    let groups = groups.as_deref().map(|groups| ["allowed groups".to_owned(), listed(groups)]);
    domains.into_iter().chain(groups).collect()
}

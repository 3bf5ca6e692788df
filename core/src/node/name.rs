//! The names of nodes and of sites: which are allowed, and when two are the same.

use std::sync::Arc;

use super::{NodeId, Nodes};
use crate::command::Refusal;
use crate::limits::{NODE_NAME_BYTES_MAX, SITE_LETTERS_MAX};
use crate::normalize;
use crate::state::State;

/// Checks the name of a node. It is never a number, so a command can take a name or an id.
///
/// # Errors
/// Says which names are allowed.
pub fn check_node_name(name: &str) -> Result<(), Refusal> {
    let is_allowed = |byte: u8| byte.is_ascii_alphanumeric() || b"-_.".contains(&byte);
    let fits = name.len() <= NODE_NAME_BYTES_MAX
        && name.bytes().all(is_allowed)
        && name.starts_with(|first: char| first.is_ascii_alphanumeric())
        && name.contains(|letter: char| letter.is_ascii_alphabetic());
    if fits {
        return Ok(());
    }
    let rule = format!(
        "invalid node name {name:?}; use up to {NODE_NAME_BYTES_MAX} characters (a to z, \
         digits, hyphens, underscores and dots) including at least one letter, such as fra-1"
    );
    Err(Refusal::NodeInvalid(rule.into()))
}

/// Returns the name of a site as it is stored: with single spaces, and none around it.
///
/// # Errors
/// Says which names are allowed.
pub fn site_name(typed: &str) -> Result<Arc<str>, Refusal> {
    let site = tidied(typed);
    let fits = (1..=SITE_LETTERS_MAX).contains(&site.chars().count());
    if fits && !site.contains(char::is_control) {
        return Ok(site.into());
    }
    let rule = format!(
        "a site name must be 1 to {SITE_LETTERS_MAX} characters without control characters, \
         such as Frankfurt"
    );
    Err(Refusal::NodeInvalid(rule.into()))
}

/// Whether both names mean one site. Case and spacing do not count: a slip must not make a second
/// site, whose votes would seem to be safe from the loss of the first.
pub fn is_same_site(one: &str, other: &str) -> bool {
    tidied(one).to_lowercase() == tidied(other).to_lowercase()
}

fn tidied(text: &str) -> String {
    let text = normalize::plain(text);
    text.split(' ').filter(|word| !word.is_empty()).collect::<Vec<_>>().join(" ")
}

impl State {
    /// The site whose nodes lead if they can. `None` if none is set, or if no node is there.
    pub fn preferred_site(&self) -> Option<&Arc<str>> {
        self.nodes.site(&self.settings.preferred_site())
    }
}

impl Nodes {
    /// The node of the cluster that has this name, in any case.
    pub fn named(&self, name: &str) -> Option<NodeId> {
        let is_it = |known: &Arc<str>| known.eq_ignore_ascii_case(name);
        self.present().find(|(_, node)| node.name.as_ref().is_some_and(is_it)).map(|(id, _)| id)
    }

    /// The site that `typed` means, as its nodes spell it. `None` if no node is there.
    pub fn site(&self, typed: &str) -> Option<&Arc<str>> {
        let mut sites = self.present().filter_map(|(_, node)| node.site.as_ref());
        sites.find(|site| is_same_site(site, typed))
    }

    /// Checks that `name` is allowed, and that no node except `owner` has it.
    pub(crate) fn check_name(&self, name: &Arc<str>, owner: NodeId) -> Result<(), Refusal> {
        check_node_name(name)?;
        match self.named(name).filter(|node| *node != owner) {
            Some(node) => Err(Refusal::NodeNameTaken { name: name.clone(), node }),
            None => Ok(()),
        }
    }

    /// A name for the node `id`, made of the name of its host. `None` if that gives no free name.
    pub fn default_name(&self, host_name: &str, id: NodeId) -> Option<Arc<str>> {
        let host = host_name.split('.').next().filter(|host| *host != "localhost")?;
        check_node_name(host).ok()?;
        let names: [Arc<str>; 2] = [host.into(), format!("{host}-{id}").into()];
        names.into_iter().find(|name| self.check_name(name, id).is_ok())
    }

    /// Checks the name of a site, and spells it as the nodes do that are there already.
    pub(crate) fn spelled(&self, typed: &str) -> Result<Arc<str>, Refusal> {
        let site = site_name(typed)?;
        Ok(self.site(&site).cloned().unwrap_or(site))
    }
}

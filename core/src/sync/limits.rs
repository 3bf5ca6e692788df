//! What a source may claim for its people.
//!
//! Applications know users by their names and email addresses, and let them in by their groups. A
//! partner's source must not be able to give any of these a value that means somebody else.

use std::borrow::Cow;
use std::sync::Arc;

use super::{PersonProblem, Presence, SourcePerson};
use crate::state::State;
use crate::user::User;
use crate::user::name_index::FullName;

/// What a source may claim for its people. The default allows everything.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct SourceLimits {
    /// The domains of their names and email addresses, in canonical form. Empty: any.
    pub domains: Arc<[Arc<str>]>,
    /// The groups of a SCIM client that count, besides those that a rule gives. `None`: all.
    pub groups: Option<Arc<[Arc<str>]>>,
}

/// A report, without what its source may not claim.
pub(super) struct LimitedReport<'a> {
    pub(super) person: Cow<'a, SourcePerson>,
    /// What was left out.
    pub(super) problem: Option<PersonProblem>,
}

impl State {
    /// Whether `user` comes from a SCIM client that is limited to its domains. The client may choose any
    /// first part of a name, so that part alone must not stand for the user at an application or a directory.
    pub fn is_bound_to_domain(&self, user: &User) -> bool {
        let source = user.link.as_ref().and_then(|link| self.source(link.source));
        source.is_some_and(|it| it.directory().is_none() && !it.limits.domains.is_empty())
    }
}

impl SourceLimits {
    /// The group that the members of a SCIM client's group `sent` get. A client may write a name in any
    /// case, but must not reach another group by that.
    pub fn group_for(&self, sent: &Arc<str>) -> Option<Arc<str>> {
        let Some(allowed) = &self.groups else { return Some(sent.clone()) };
        allowed.iter().find(|name| name.to_lowercase() == sent.to_lowercase()).cloned()
    }

    /// A person with a name of another domain counts as gone, like one whom no rule matches. An email
    /// address of another domain is left out.
    pub(super) fn apply<'a>(&self, person: &'a SourcePerson) -> LimitedReport<'a> {
        let unchanged = LimitedReport { person: Cow::Borrowed(person), problem: None };
        if self.domains.is_empty() {
            return unchanged;
        }
        // A SCIM client chooses its names freely, and a bare one could be anybody's.
        let needs_domain = person.scim.is_some();
        let is_foreign = |name: &&FullName| (name.has_domain() || needs_domain) && !self.has(name);
        let (foreign, mail) = (person.names.iter().find(is_foreign), &person.profile.mail);
        let mut limited = person.clone();
        limited.profile.mail = Arc::default();
        let problem = if let Some(name) = foreign {
            if person.presence != Presence::Disabled {
                limited.presence = Presence::Gone;
            }
            limited.names = Vec::new();
            PersonProblem::NameOutsideDomains(name.to_string().into())
        } else if mail.is_empty() || self.has_address(mail) {
            return unchanged;
        } else {
            PersonProblem::MailOutsideDomains(mail.clone())
        };
        LimitedReport { person: Cow::Owned(limited), problem: Some(problem) }
    }

    /// Whether the source may take over `user`, who has no source. A bare name alone does not show
    /// that the user belongs to one of the domains.
    pub(super) fn may_link(&self, user: &User) -> bool {
        self.domains.is_empty()
            || user.names.iter().any(|name| self.has(name))
            || self.has_address(&user.profile.mail)
    }

    fn has(&self, name: &FullName) -> bool {
        self.domains.iter().any(|domain| **domain == *name.domain)
    }

    /// Applications get the address as it is written, so no other reading of it may count.
    pub(crate) fn has_address(&self, mail: &str) -> bool {
        let domain = mail.split_once('@').map(|(_, domain)| domain.to_lowercase());
        domain.is_some_and(|domain| self.domains.iter().any(|allowed| **allowed == domain))
    }
}

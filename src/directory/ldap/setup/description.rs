//! Reads what a directory says about itself (RFC 4512 section 5.1), and tries the account.

use std::sync::Arc;

use ldap3::{Scope, SearchEntry, dn_escape, ldap_escape};
use watchword_base::compiled_here;
use watchword_base::connect::over_tcp;
use watchword_core::directory::{LdapServer, USER};
use watchword_core::sync::DirectoryPreset;
use watchword_keys::tls;

use super::{SetupConnection, SetupError};
use crate::Answer;
use crate::ldap::failure::ServerError;
use crate::ldap::locator::Location;
use crate::ldap::lockout::Lockout;
use crate::ldap::person::{DOMAIN, texts};
use crate::ldap::result_code::{self, ResultText};
use crate::ldap::server::{ANYTHING, Server};

const CONTEXTS: &str = "namingContexts";
const CAPABILITIES: &str = "supportedCapabilities";
const EXTENSIONS: &str = "supportedExtension";
pub(super) const CONFIGURATION: &str = "configurationNamingContext";
/// `LDAP_CAP_ACTIVE_DIRECTORY_OID` (MS-ADTS section 3.1.1.3.4.3).
const ACTIVE_DIRECTORY: &str = "1.2.840.113556.1.4.800";
/// The arc of FreeIPA's extended operations, such as those for keytabs.
const FREE_IPA: &str = "2.16.840.1.113730.3.8.10.";

/// What a node has found out about a directory.
#[derive(Debug)]
pub struct Description {
    /// The product.
    pub preset: DirectoryPreset,
    /// The domain that the base stands for. Empty if it stands for none.
    pub domain: String,
    /// The entry below which the people are.
    pub base: String,
    /// The filter that finds a person by name.
    pub filter: String,
    /// The name with which the account binds. Empty: there is no account.
    pub account: String,
    /// Whether the account sees anybody.
    pub shows_people: bool,
    /// The rules by which the directory locks accounts.
    pub lockouts: Vec<Lockout>,
    /// The certificates of the authorities that the directory publishes, in DER.
    pub authorities: Vec<Arc<[u8]>>,
}

impl Location {
    /// Asks the server at `address` about its directory. `account` is a name as people type it, and its
    /// password. `domain` and `base` are what the administrator has said, and may be empty.
    ///
    /// A wrong password is tried once, so that a slip does not lock the account.
    ///
    /// # Errors
    /// When the server does not answer, refuses the account, or has no such base.
    #[compiled_here]
    pub async fn describe(
        &self,
        address: &LdapServer,
        account: Option<(&str, &str)>,
        domain: &str,
        base: &str,
    ) -> Result<Description, SetupError> {
        let tls = Arc::new(tls::tls_client(&self.trust)?);
        let server = Server::new(address.clone(), tls, over_tcp(), self.timeout);
        let mut connection = SetupConnection::open(&server, None).await?;
        let mut root = connection.root().await?;
        let mut name = String::new();
        if let Some((typed, password)) = account {
            let top = top_entry(&root, domain).unwrap_or_else(|| base.to_owned());
            name = connection.bind_name(preset(&root), &top, typed).await?;
            connection.bind(&name, password).await?;
            // Some servers describe themselves only now.
            root = connection.root().await?;
        }
        let preset = preset(&root);
        let top = top_entry(&root, domain).or_else(|| (!base.is_empty()).then(|| base.to_owned()));
        let Some(top) = top else {
            let (server, bases) = (server.to_string(), texts(&root, CONTEXTS));
            return Err(SetupError::NoBase { server, bases });
        };
        let base = match (base, preset) {
            // The tree cn=compat has a copy of each person.
            ("", DirectoryPreset::FreeIpa) => format!("cn=accounts,{top}"),
            ("", DirectoryPreset::ActiveDirectory | DirectoryPreset::OpenLdap) => top.clone(),
            (base, _) => base.to_owned(),
        };
        let domain = domain_of(&top);
        let filter = login_filter(preset, &domain);
        let authorities = connection.authorities(preset, &root, &top).await?;
        let lockouts = server.lockouts(account.map(|(_, password)| (&*name, password))).await?;
        let shows_people = connection.shows_people(&base, &filter, &name).await?;
        let account = name;
        Ok(Description {
            preset,
            domain,
            base,
            filter,
            account,
            shows_people,
            lockouts,
            authorities,
        })
    }
}

impl SetupConnection<'_> {
    /// The server's description of itself. It is empty if the server shows none.
    pub(super) async fn root(&mut self) -> Result<SearchEntry, ServerError> {
        let attributes = [CONTEXTS, DOMAIN, CONFIGURATION, CAPABILITIES, EXTENSIONS];
        let root = self.visible(("", Scope::Base), ANYTHING, &attributes, 1).await?.pop();
        let (dn, attrs, bin_attrs) = Default::default();
        Ok(root.unwrap_or(SearchEntry { dn, attrs, bin_attrs }))
    }

    /// Searches, and takes a refusal for an empty result.
    pub(super) async fn visible(
        &mut self,
        place: (&str, Scope),
        filter: &str,
        attributes: &[&str],
        limit: u16,
    ) -> Result<Vec<SearchEntry>, ServerError> {
        match self.search(place, filter, attributes, limit).await {
            Err(ServerError::Unable { .. }) => Ok(Vec::new()),
            found => found,
        }
    }

    /// The name with which the account that people call `typed` binds.
    async fn bind_name(
        &mut self,
        preset: DirectoryPreset,
        top: &str,
        typed: &str,
    ) -> Result<String, ServerError> {
        if typed.contains('=') {
            return Ok(typed.to_owned());
        }
        let bare = typed.rsplit('\\').next().and_then(|name| name.split('@').next());
        let bare = bare.unwrap_or(typed);
        Ok(match preset {
            DirectoryPreset::ActiveDirectory if bare != typed => typed.to_owned(),
            DirectoryPreset::ActiveDirectory => format!("{typed}@{}", domain_of(top)),
            DirectoryPreset::FreeIpa => {
                format!("uid={},cn=users,cn=accounts,{top}", dn_escape(bare))
            }
            DirectoryPreset::OpenLdap => {
                let filter = format!("(|(uid={0})(cn={0}))", ldap_escape(bare));
                let found = self.visible((top, Scope::Subtree), &filter, &["1.1"], 2).await?;
                match found.as_slice() {
                    [only] => only.dn.clone(),
                    // The administrator of a new server has this name, and no entry.
                    _ => format!("cn={},{top}", dn_escape(bare)),
                }
            }
        })
    }

    async fn bind(&mut self, name: &str, password: &str) -> Result<(), SetupError> {
        const WRONG: &str = "the username or password is incorrect";
        let result = self.server.answered(self.ldap.simple_bind(name, password)).await?;
        let reason = match result_code::answer(&result) {
            Some(Answer::Right) => return Ok(()),
            // The distinguished name may be only a guess.
            Some(Answer::Wrong | Answer::Unknown) if name.contains('=') => {
                format!(
                    "{WRONG}. If the password is correct, enter the account's distinguished name (DN)"
                )
            }
            Some(Answer::Wrong | Answer::Unknown) => WRONG.to_owned(),
            Some(Answer::Refused(reason)) => reason.to_string(),
            Some(Answer::Asks | Answer::Uncheckable | Answer::Unanswered) | None => {
                ResultText(&result).to_string()
            }
        };
        let (server, account) = (self.server.to_string(), name.to_owned());
        Err(SetupError::Account { server, account, reason })
    }

    /// Whether `filter` finds anybody. Fails if not even `base` can be read.
    async fn shows_people(
        &mut self,
        base: &str,
        filter: &str,
        account: &str,
    ) -> Result<bool, SetupError> {
        if self.visible((base, Scope::Base), ANYTHING, &["1.1"], 1).await?.is_empty() {
            let reader = if account.is_empty() { "an anonymous bind" } else { account };
            return Err(SetupError::Unreadable {
                reader: reader.to_owned(),
                base: base.to_owned(),
            });
        }
        match self.visible((base, Scope::Subtree), &filter.replace(USER, "*"), &["1.1"], 1).await {
            // Samba ignores the limit, and takes long to list a large domain.
            Err(ServerError::Silent(_) | ServerError::Gone(_)) => Ok(true),
            found => Ok(!found?.is_empty()),
        }
    }
}

/// Recognises the product. All that are not known follow the standards, as OpenLDAP does.
pub(super) fn preset(root: &SearchEntry) -> DirectoryPreset {
    if texts(root, CAPABILITIES).iter().any(|oid| oid == ACTIVE_DIRECTORY) {
        DirectoryPreset::ActiveDirectory
    } else if texts(root, EXTENSIONS).iter().any(|oid| oid.starts_with(FREE_IPA)) {
        DirectoryPreset::FreeIpa
    } else {
        DirectoryPreset::OpenLdap
    }
}

/// The top of the tree with the people: the server's default, that of `domain`, or the only one.
fn top_entry(root: &SearchEntry, domain: &str) -> Option<String> {
    let contexts = texts(root, CONTEXTS);
    let of_domain = contexts.iter().find(|top| !domain.is_empty() && domain_of(top) == domain);
    let only = contexts.first().filter(|_| contexts.len() == 1);
    let top = texts(root, DOMAIN).pop().or_else(|| of_domain.or(only).cloned());
    top.filter(|top| !top.is_empty())
}

/// `corp.example` for `DC=corp,DC=example` (RFC 2247). Empty for a name with other parts.
fn domain_of(top: &str) -> String {
    let top = top.to_ascii_lowercase();
    let labels: Option<Vec<_>> =
        top.split(',').map(|part| part.trim().strip_prefix("dc=")).collect();
    labels.unwrap_or_default().join(".")
}

/// The filter for logins of people who are not linked to an entry.
fn login_filter(preset: DirectoryPreset, domain: &str) -> String {
    match preset {
        DirectoryPreset::ActiveDirectory => format!(
            "(&(objectCategory=person)(objectClass=user)\
             (|(sAMAccountName={USER})(userPrincipalName={USER}@{})))",
            ldap_escape(domain)
        ),
        DirectoryPreset::FreeIpa => format!("(&(objectClass=person)(uid={USER}))"),
        // Its people may be of the class `account`, which is no `person`.
        DirectoryPreset::OpenLdap => format!("(uid={USER})"),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn root(attributes: &[(&str, &[&str])]) -> SearchEntry {
        let attrs = attributes.iter().map(|(name, values)| {
            (name.to_string(), values.iter().map(ToString::to_string).collect())
        });
        SearchEntry { dn: String::new(), attrs: attrs.collect(), bin_attrs: [].into() }
    }

    #[test]
    fn freeipa_is_recognised_and_its_other_trees_are_left_out() {
        let root = root(&[
            (CONTEXTS, &["cn=changelog", "dc=ipa,dc=example", "o=ipaca"]),
            ("defaultnamingcontext", &["dc=ipa,dc=example"]),
            (EXTENSIONS, &["2.16.840.1.113730.3.5.7", "2.16.840.1.113730.3.8.10.3"]),
        ]);
        assert_eq!(preset(&root), DirectoryPreset::FreeIpa);
        assert_eq!(top_entry(&root, "").as_deref(), Some("dc=ipa,dc=example"));
    }

    #[test]
    fn among_several_trees_the_domain_decides_or_nobody() {
        let several = root(&[(CONTEXTS, &["o=other", "DC=Corp, DC=Example"])]);
        assert_eq!(preset(&several), DirectoryPreset::OpenLdap);
        assert_eq!(top_entry(&several, "corp.example").as_deref(), Some("DC=Corp, DC=Example"));
        assert_eq!(top_entry(&several, "example"), None);
        assert_eq!(top_entry(&several, ""), None);
        assert_eq!(top_entry(&root(&[(CONTEXTS, &["o=only"])]), "").as_deref(), Some("o=only"));
        assert_eq!(top_entry(&root(&[]), "corp.example"), None);
    }
}

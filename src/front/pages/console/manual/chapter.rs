//! Which chapter of the manual explains a page of the console.

use watchword_api::ClientType;

use crate::console::{CONSOLE_PATH, manual};

/// A page of the manual: its path below `docs/`, without the extension.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Chapter(&'static str);

const OVERVIEW: Chapter = Chapter("operations/console");

/// Pages by the first segments of their paths; `*` stands for a name. The longest match wins.
const CHAPTERS: &[(&str, &str)] = &[
    ("administrators", "access/administrators"),
    ("administrators/key", "api/rest-api"),
    ("alerts", "operations/monitoring"),
    ("applications", "applications/catalogue"),
    ("applications/dictionaries", "applications/reply-attributes"),
    ("applications/named/*/claims", "web/attributes"),
    ("applications/named/*/edit", "access/policies"),
    ("applications/named/*/reply", "applications/reply-attributes"),
    ("applications/signing-keys", "web/overview"),
    ("audit", "operations/logs"),
    ("audit/review", "operations/review"),
    ("audit/revert", "operations/review"),
    ("applications/disconnects", "applications/disconnect"),
    ("backups", "operations/backup"),
    ("backups/review", "cluster/restore-review"),
    ("backups/mirrors", "operations/mirror"),
    ("campaigns", "users/campaigns"),
    ("certificate", "operations/certificates"),
    ("certificate/eap", "applications/eap"),
    ("directories", "passwords/ldap"),
    ("directories/named/*/outage", "passwords/outage-plan"),
    ("directories/scim", "users/scim"),
    ("directories/source", "users/directory-sync"),
    ("groups", "users/groups"),
    ("mail-server", "methods/email"),
    ("nodes", "cluster/nodes"),
    ("nodes/alone", "cluster/offline-mode"),
    ("nodes/gateways", "cluster/gateway-failover"),
    ("nodes/headroom", "start/planning"),
    ("nodes/preferred", "cluster/quorum"),
    ("nodes/rekey", "security/keys"),
    ("nodes/upgrade", "operations/upgrading"),
    ("people", "users/users"),
    ("people/bulk", "users/bulk"),
    ("people/import", "users/import"),
    ("people/jobs", "users/bulk"),
    ("people/list", "users/bulk"),
    ("people/named/*/entra", "web/entra"),
    ("people/named/*/exempt", "access/exemptions"),
    ("people/named/*/guesses", "access/lockout"),
    ("people/named/*/recover", "users/recovery"),
    ("people/named/*/request-recovery", "users/recovery"),
    ("people/named/*/verify", "users/recovery"),
    ("policies", "access/policies"),
    ("policies/passkey-roots", "methods/passkeys"),
    ("outbox", "methods/outbox"),
    ("providers", "methods/sms-and-calls"),
    ("providers/push", "methods/push"),
    ("providers/recordings", "methods/email"),
    ("providers/webhooks", "operations/monitoring"),
    ("recoveries", "users/recovery"),
    ("reports", "operations/reports"),
    ("reports/move", "migration/phased"),
    ("security/exposed", "security/compromised-host"),
    ("security", "security/security-check"),
    ("settings", "reference/settings"),
    ("settings/mails", "methods/email"),
    ("settings/messages", "methods/email"),
    ("setup", "start/tutorial"),
    ("sign-ins", "operations/logs"),
    ("sign-ins/diagnose", "operations/troubleshooting"),
    ("sign-ins/number", "reference/reason-codes"),
    ("tokens", "methods/tokens"),
];

impl Chapter {
    /// `path` is behind that of the console, without a leading slash.
    pub(crate) fn of_page(path: &str) -> Self {
        let matches = |pattern: &str| {
            let mut segments = path.split('/');
            pattern.split('/').all(|one| segments.next().is_some_and(|it| one == it || one == "*"))
        };
        let matching = CHAPTERS.iter().filter(|(pattern, _)| matches(pattern));
        matching.max_by_key(|(pattern, _)| pattern.len()).map_or(OVERVIEW, |(_, page)| Self(page))
    }

    pub(crate) fn of_application(kind: ClientType) -> Self {
        Self(match kind {
            ClientType::Radius => "applications/radius",
            ClientType::Radsec => "applications/radsec",
            ClientType::Sdk => "api/rest-api",
            ClientType::Ldap => "applications/ldap",
            ClientType::PrivacyIdea => "applications/windows-logon",
            ClientType::Adfs => "applications/adfs",
            ClientType::Oidc => "web/openid-connect",
            ClientType::Entra => "web/entra",
            ClientType::Saml => "web/saml",
            ClientType::ForwardAuth => "web/forward-auth",
        })
    }

    pub(crate) fn url(self) -> String {
        format!("{CONSOLE_PATH}{}/{}.html", manual::PATH, self.0)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::console::console_pages;

    #[test]
    fn the_longest_match_of_whole_segments_wins() {
        for (path, chapter) in [
            ("people/named/jo/recover", "users/recovery"),
            ("people/named/import", "users/users"),
            ("settings/message", "reference/settings"),
            ("", "operations/console"),
        ] {
            assert_eq!(Chapter::of_page(path), Chapter(chapter), "{path}");
        }
    }

    #[test]
    fn every_page_has_a_chapter_of_the_book() {
        let contents = include_str!("../../../../../docs/SUMMARY.md");
        let pages = console_pages().filter(|(path, _)| !path.starts_with("/live/"));
        for (path, _) in pages {
            let chapter = Chapter::of_page(&path[1..]);
            assert_ne!(chapter, OVERVIEW, "{path}");
            assert!(contents.contains(&format!("({}.md)", chapter.0)), "{path}: {chapter:?}");
        }
        use ClientType::*;
        let kinds = [Radius, Radsec, Sdk, Ldap, PrivacyIdea, Adfs, Oidc, Entra, Saml, ForwardAuth];
        for chapter in kinds.map(Chapter::of_application) {
            assert!(contents.contains(&format!("({}.md)", chapter.0)), "{chapter:?}");
        }
    }
}

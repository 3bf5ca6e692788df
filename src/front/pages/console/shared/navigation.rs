//! The links to the console's sections, in groups.

use askama::Template;
use watchword_api::{self as api, Permission};

use crate::console::shared::request::ConsoleRequest;

/// A section's label, its path, the permission that it needs, and its icon as a path of SVG.
type Section = (&'static str, &'static str, Option<Permission>, &'static str);

/// The sections, under their headings.
const SECTIONS: [(&str, &[Section]); 4] = [
    (
        "",
        &[
            ("Overview", "", None, "M4 11l8-7 8 7v9H4z"),
            (
                "People",
                "people",
                Some(api::ListUsers::NEEDS),
                "M12 4a4 4 0 100 8 4 4 0 000-8M4 21c1-5 4-6 8-6s7 1 8 6",
            ),
            (
                "Tokens",
                "tokens",
                Some(api::FindTokens::NEEDS),
                "M3 7h18v10H3zM8 12h.1M12 12h.1M16 12h.1",
            ),
        ],
    ),
    (
        "Records",
        &[
            (
                "Sign-ins",
                "sign-ins",
                Some(api::ListAttempts::NEEDS),
                "M4 12h11M11 8l4 4-4 4M14 4h6v16h-6",
            ),
            ("Reports", "reports", Some(api::CountPeople::NEEDS), "M5 20v-8M12 20V4M19 20V9"),
            ("Audit", "audit", Some(api::ListChanges::NEEDS), "M6 3h12v18H6zM9 8h6M9 12h6M9 16h4"),
        ],
    ),
    (
        "Connections",
        &[
            (
                "Applications",
                "applications",
                Some(api::ListApplications::NEEDS),
                "M4 4h6v6H4zM14 4h6v6h-6zM4 14h6v6H4zM14 14h6v6h-6z",
            ),
            ("Directories", "directories", Some(api::ListDirectories::NEEDS), "M3 6h7l2 2h9v11H3z"),
            ("Texts and calls", "providers", Some(api::ListProviders::NEEDS), "M4 5h16v11H9l-5 4z"),
            (
                "Mail server",
                "mail-server",
                Some(api::ListProviders::NEEDS),
                "M3 6h18v12H3zM3 7l9 6 9-6",
            ),
        ],
    ),
    (
        "System",
        &[
            (
                "Settings",
                "settings",
                Some(api::ListSettings::NEEDS),
                "M4 7h16M4 17h16M9 4v6M15 14v6",
            ),
            (
                "Administrators",
                "administrators",
                Some(api::ListAdministrators::NEEDS),
                "M12 3l8 3v6c0 5-3 8-8 9-5-1-8-4-8-9V6z",
            ),
            (
                "Sites and nodes",
                "nodes",
                Some(api::ListMembers::NEEDS),
                "M4 4h16v6H4zM4 14h16v6H4zM8 7h.1M8 17h.1",
            ),
            (
                "Certificate",
                "certificate",
                Some(api::ShowCertificate::NEEDS),
                "M5 11h14v9H5zM8 11V8a4 4 0 018 0v3",
            ),
            (
                "Backups",
                "backups",
                Some(api::ShowBackups::NEEDS),
                "M12 4v11M8 11l4 4 4-4M4 16v4h16v-4",
            ),
        ],
    ),
];

/// The sections that an administrator may open.
#[derive(Template)]
#[template(path = "console/navigation.html")]
pub(in crate::console) struct Navigation {
    /// The heading and the links of each group that has any.
    groups: Vec<(&'static str, Vec<SectionLink>)>,
}

struct SectionLink {
    label: &'static str,
    path: &'static str,
    icon: &'static str,
    is_current: bool,
}

impl Navigation {
    pub(in crate::console) fn of(cx: &ConsoleRequest) -> Self {
        let link = |&(label, path, needs, icon): &Section| {
            let is_current = cx.path.split('/').next() == Some(path);
            let is_open = needs.is_none_or(|needs| cx.caller.has(needs));
            is_open.then_some(SectionLink { label, path, icon, is_current })
        };
        let mut groups: Vec<(_, Vec<_>)> = SECTIONS
            .iter()
            .map(|(title, all)| (*title, all.iter().filter_map(link).collect()))
            .collect();
        groups.retain(|(_, links)| !links.is_empty());
        Self { groups }
    }
}

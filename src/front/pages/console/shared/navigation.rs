//! The links to the console's sections, in groups.

use askama::Template;
use watchword_api::{self as api, Permission};

use crate::console::shared::icon;
use crate::console::shared::request::ConsoleRequest;

struct Section {
    label: &'static str,
    icon: &'static str,
    /// The first parts of the paths of its pages. The link leads to the first.
    paths: &'static [&'static str],
    needs: Option<Permission>,
}

const fn section(
    label: &'static str,
    icon: &'static str,
    paths: &'static [&'static str],
    needs: Permission,
) -> Section {
    Section { label, icon, paths, needs: Some(needs) }
}

/// The sections, under their headings.
const SECTIONS: [(&str, &[Section]); 5] = [
    (
        "",
        &[
            Section { label: "Overview", icon: icon::OVERVIEW, paths: &[""], needs: None },
            section(
                "Security check",
                icon::SECURITY_CHECK,
                &["security"],
                api::CheckSecurity::NEEDS,
            ),
        ],
    ),
    (
        "Identity",
        &[
            section("Users", icon::USERS, &["people", "recoveries"], api::ListUsers::NEEDS),
            section("Groups", icon::GROUPS, &["groups"], api::ListGroups::NEEDS),
            section("Campaigns", icon::CAMPAIGNS, &["campaigns"], api::ListCampaigns::NEEDS),
            section("Hardware tokens", icon::HARDWARE_TOKENS, &["tokens"], api::FindTokens::NEEDS),
            section(
                "Directories",
                icon::DIRECTORIES,
                &["directories"],
                api::ListDirectories::NEEDS,
            ),
        ],
    ),
    (
        "Access",
        &[
            section(
                "Applications",
                icon::APPLICATIONS,
                &["applications"],
                api::ListApplications::NEEDS,
            ),
            section("Policies", icon::POLICIES, &["policies"], api::ListPolicies::NEEDS),
        ],
    ),
    (
        "Monitoring",
        &[
            section("Sign-in log", icon::SIGN_IN_LOG, &["sign-ins"], api::ListAttempts::NEEDS),
            section("Audit log", icon::AUDIT_LOG, &["audit"], api::ListChanges::NEEDS),
            section("Reports", icon::REPORTS, &["reports"], api::CountPeople::NEEDS),
            section("Alerts", icon::ALERTS, &["alerts"], api::ListAlerts::NEEDS),
            section("Outbox", icon::OUTBOX, &["outbox"], api::ShowOutbox::NEEDS),
        ],
    ),
    (
        "System",
        &[
            section("Cluster", icon::CLUSTER, &["nodes"], api::ListMembers::NEEDS),
            section(
                "Notifications",
                icon::NOTIFICATIONS,
                &["providers", "mail-server"],
                api::ListProviders::NEEDS,
            ),
            section(
                "Administrators",
                icon::ADMINISTRATORS,
                &["administrators"],
                api::ListAdministrators::NEEDS,
            ),
            section(
                "Certificates",
                icon::CERTIFICATES,
                &["certificate"],
                api::ShowCertificate::NEEDS,
            ),
            section("Backups", icon::BACKUPS, &["backups"], api::ShowBackups::NEEDS),
            section("Settings", icon::SETTINGS, &["settings"], api::ListSettings::NEEDS),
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
    icon: &'static str,
    path: &'static str,
    is_current: bool,
}

impl Navigation {
    pub(in crate::console) fn of(cx: &ConsoleRequest) -> Self {
        let open = cx.path.split('/').next().unwrap_or_default();
        let link = |&Section { label, icon, paths, needs }: &Section| {
            let link = SectionLink {
                label,
                icon,
                path: paths.first()?,
                is_current: paths.contains(&open),
            };
            needs.is_none_or(|needs| cx.caller.has(needs)).then_some(link)
        };
        let mut groups: Vec<(_, Vec<_>)> = SECTIONS
            .iter()
            .map(|(title, all)| (*title, all.iter().filter_map(link).collect()))
            .collect();
        groups.retain(|(_, links)| !links.is_empty());
        Self { groups }
    }
}

//! The options that select users, for a list or for a bulk action.

use std::sync::LazyLock;

use clap::Args;
use watchword_api::{CoverageFilter, MemberFilter, MethodType, UserFilter, UserStatus};

use crate::terminal::value_parser::words;

pub(crate) static METHODS: LazyLock<[&str; MethodType::ALL.len()]> =
    LazyLock::new(|| MethodType::ALL.map(MethodType::as_str));
static STATUSES: LazyLock<[&str; UserStatus::ALL.len()]> =
    LazyLock::new(|| UserStatus::ALL.map(UserStatus::name));
static PROGRESS: LazyLock<[&str; MemberFilter::ALL.len()]> =
    LazyLock::new(|| MemberFilter::ALL.map(MemberFilter::as_str));
static COVERAGE: LazyLock<[&str; CoverageFilter::ALL.len()]> =
    LazyLock::new(|| CoverageFilter::ALL.map(CoverageFilter::as_str));

#[derive(Args, Clone, Default, PartialEq)]
pub(crate) struct FilterArgs {
    /// Search by name, email address, phone number or token serial number
    #[arg(long, value_name = "WORDS")]
    search: Option<String>,
    /// Filter by group
    #[arg(long)]
    group: Option<String>,
    /// Filter by status
    #[arg(long, value_parser = words::<UserStatus>(STATUSES.as_slice()))]
    status: Option<UserStatus>,
    /// Filter by sync source, or `local` for users who are not synced
    #[arg(long)]
    source: Option<String>,
    /// Filter by method
    #[arg(long, value_parser = words::<MethodType>(METHODS.as_slice()))]
    pub(super) method: Option<MethodType>,
    /// Only users with a method that was not used for more than this many days
    #[arg(long, value_name = "DAYS")]
    pub(super) unused_days: Option<u16>,
    /// Only users who have not signed in for more than this many days
    #[arg(long, value_name = "DAYS")]
    inactive_days: Option<u16>,
    /// Filter by campaign
    #[arg(long)]
    campaign: Option<String>,
    /// Filter by progress in that campaign
    #[arg(long, requires = "campaign", value_parser = words::<MemberFilter>(PROGRESS.as_slice()))]
    progress: Option<MemberFilter>,
    /// Only users who would lose access to this application at that campaign's deadline
    #[arg(long, requires = "campaign", value_name = "APPLICATION")]
    losing: Option<String>,
    /// Filter by strongest method, as the MFA coverage counts users
    #[arg(long, value_parser = words::<CoverageFilter>(COVERAGE.as_slice()))]
    coverage: Option<CoverageFilter>,
}

impl FilterArgs {
    pub(super) fn is_empty(&self) -> bool {
        *self == Self::default()
    }

    /// Whether it selects users, if its options about methods may select methods instead.
    pub(super) fn selects_users(&self, selects_methods: bool) -> bool {
        let rest = Self { method: None, unused_days: None, ..self.clone() };
        if selects_methods { !rest.is_empty() } else { !self.is_empty() }
    }

    pub(super) fn filter(&self) -> UserFilter {
        UserFilter {
            q: self.search.clone(),
            group: self.group.clone(),
            status: self.status,
            source: self.source.clone(),
            method: self.method,
            unused_days: self.unused_days,
            inactive_days: self.inactive_days,
            campaign: self.campaign.clone(),
            progress: self.progress,
            losing: self.losing.clone(),
            coverage: self.coverage,
            ..UserFilter::default()
        }
    }
}

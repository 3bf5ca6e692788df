//! The icons of the navigation: paths of SVG in a square of 24 units.

pub(super) const OVERVIEW: &str = "M3 3h7v9H3zM14 3h7v5h-7zM14 12h7v9h-7zM3 16h7v5H3z";
pub(super) const SECURITY_CHECK: &str =
    "M12 3l8 3v6c0 4.6-3.2 7.7-8 9-4.8-1.3-8-4.4-8-9V6zM9 12l2 2 4-4";
pub(super) const USERS: &str = "M12 4a4 4 0 100 8 4 4 0 000-8zM4 21c0-4 4-6 8-6s8 2 8 6";
pub(super) const GROUPS: &str =
    "M9 5a3 3 0 100 6 3 3 0 000-6zM3 20c0-4 3-6 6-6s6 2 6 6M16 5a3 3 0 010 6M18 14c2 1 3 3 3 6";
pub(super) const CAMPAIGNS: &str = "M5 21V4M5 4h13l-3 4 3 4H5";
pub(super) const HARDWARE_TOKENS: &str = "M3 8h18v8H3zM7 12h.01M11 12h6";
pub(super) const DIRECTORIES: &str = "M9 3h6v5H9zM3 16h6v5H3zM15 16h6v5h-6zM12 8v4M6 16v-4h12v4";
pub(super) const APPLICATIONS: &str = "M3 5h18v14H3zM3 9h18";
pub(super) const POLICIES: &str = "M4 7h10M18 7h2M4 17h2M10 17h10M16 5v4M8 15v4";
pub(super) const SIGN_IN_LOG: &str = "M14 4h6v16h-6M3 12h11M10 8l4 4-4 4";
pub(super) const AUDIT_LOG: &str = "M6 3h12v18H6zM9 8h6M9 12h6M9 16h4";
pub(super) const REPORTS: &str = "M4 20h16M7 16v-5M12 16V5M17 16V9";
pub(super) const ALERTS: &str = "M6 17v-6a6 6 0 0112 0v6l2 1H4zM10 21h4";
pub(super) const CLUSTER: &str = "M4 4h16v6H4zM4 14h16v6H4zM8 7h.01M8 17h.01";
pub(super) const NOTIFICATIONS: &str = "M3 5h18v14H3zM3 6l9 7 9-7";
pub(super) const ADMINISTRATORS: &str = "M8 11a4 4 0 100 8 4 4 0 000-8zM11 12l9-8M16 8l3 3";
pub(super) const CERTIFICATES: &str = "M12 3a6 6 0 100 12 6 6 0 000-12zM9 14l-1 7 4-2 4 2-1-7";
pub(super) const BACKUPS: &str = "M3 4h18v4H3zM5 8v12h14V8M10 12h4";
pub(super) const SETTINGS: &str = "M12 8a4 4 0 100 8 4 4 0 000-8zM12 2v3M12 19v3M2 12h3M19 12h3M5 5l2 2M17 17l2 2M19 5l-2 2M7 17l-2 2";
pub(super) const OUTBOX: &str = "M21 3 10 14M21 3l-7 18-4-7-7-4z";

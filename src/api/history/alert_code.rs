//! The cause of an alert, as a stable code. Each code belongs to one of the released kinds.

use crate::state_word::state_words;
use crate::{Advice, AlertKind, AlertView, Remedy};

macro_rules! alert_codes {
    ($($variant:ident = $code:literal, $kind:ident: $title:literal;)+) => {
        state_words! {
            /// The cause of an alert. A code never changes, but a release may add new ones.
            AlertCode {
                $(#[doc = $title] $variant = $code,)+
                /// A code of a later release.
                #[serde(other)]
                Other = "other",
            }
        }

        impl AlertCode {
            /// Every code that this release sends.
            pub const ALL: &[Self] = &[$(Self::$variant),+];

            /// Its heading in the console, and the subject of its email.
            pub fn title(self) -> &'static str {
                match self {
                    $(Self::$variant => $title,)+
                    Self::Other => "Alert",
                }
            }

            fn kind(self) -> AlertKind {
                match self {
                    $(Self::$variant => AlertKind::$kind,)+
                    Self::Other => AlertKind::Node,
                }
            }
        }
    };
}

alert_codes! {
    NodeDown = "node_down", Node: "Node down";
    NodeDisconnected = "node_disconnected", Leader: "Node disconnected";
    NodeNotReady = "node_not_ready", Node: "Node not ready";
    NodeDrained = "node_drained", Node: "Node drained";
    NodeCatchingUp = "node_catching_up", Node: "Node catching up";
    NodeOverloaded = "node_overloaded", Node: "Node overloaded";
    ClockOutOfSync = "clock_out_of_sync", Node: "Clock out of sync";
    DataInconsistent = "data_inconsistent", Node: "Data inconsistent";
    DuplicateNode = "duplicate_node", Node: "Duplicate node";
    NodeConfigDiffers = "node_config_differs", Node: "Node differs from its configuration file";
    UpgradeUnfinished = "upgrade_unfinished", Node: "Upgrade not finished";
    NoRedundancy = "no_redundancy", Tolerance: "No redundancy";
    NoSiteRedundancy = "no_site_redundancy", Site: "No site redundancy";
    DiskSpaceLow = "disk_space_low", Disk: "Low disk space";
    DiskSlow = "disk_slow", Disk: "Slow disk";
    ArchiveSetAside = "archive_set_aside", Disk: "Log archive set aside";
    CertificateExpiring = "certificate_expiring", Certificate: "Certificate expiring";
    CertificateRenewalFailed = "certificate_renewal_failed", Certificate: "Certificate renewal failed";
    BackupFailed = "backup_failed", Backup: "Backup failed";
    BackupOverdue = "backup_overdue", Backup: "Backup overdue";
    BackupJournalBehind = "backup_journal_behind", Backup: "Backup journal behind";
    MirrorBehind = "mirror_behind", Backup: "Backup mirror behind";
    RecoveryKeyUnsaved = "recovery_key_unsaved", Backup: "Recovery key not saved";
    SyslogUnavailable = "syslog_unavailable", Syslog: "Syslog server unavailable";
    DirectoryUnavailable = "directory_unavailable", Directory: "Directory unavailable";
    DirectoryForwarded = "directory_forwarded", Directory: "Directory reached through another node";
    DirectoryEmergency = "directory_emergency", Directory: "Directory outage plan in use";
    DirectorySlow = "directory_slow", Directory: "Slow directory";
    ServiceAccountRejected = "service_account_rejected", Directory: "Service account rejected";
    ServiceAccountPasswordExpired = "service_account_password_expired", Directory: "Service account password expired";
    ServiceAccountPasswordExpiring = "service_account_password_expiring", Certificate: "Service account password expiring";
    PreviousSecretExpiring = "previous_secret_expiring", Certificate: "Previous shared secret expiring";
    ApiKeyHeld = "api_key_held", Certificate: "API key needs a new owner";
    DeliveryFailed = "delivery_failed", Provider: "Delivery failed";
    GatewaySecretMismatch = "gateway_secret_mismatch", Gateway: "Gateway uses a wrong shared secret";
    GatewayUnsigned = "gateway_unsigned", Gateway: "Gateway stopped signing requests";
    GatewayAddressChanged = "gateway_address_changed", Gateway: "Gateway IP address changed";
    GatewayUnmatched = "gateway_unmatched", Gateway: "Gateway no longer matches its application";
    GatewaySilent = "gateway_silent", Gateway: "Gateway silent";
    SharedSecretMismatch = "shared_secret_mismatch", Gateway: "Shared secret mismatch";
    MessageAuthenticatorMissing = "message_authenticator_missing", Gateway: "Message-Authenticator missing";
    UnknownRadiusClient = "unknown_radius_client", Gateway: "Unknown RADIUS client";
    UnknownNasIdentifier = "unknown_nas_identifier", Gateway: "Unknown NAS-Identifier";
    AmbiguousRadiusClient = "ambiguous_radius_client", Gateway: "Ambiguous RADIUS client";
    UnknownLdapClient = "unknown_ldap_client", Gateway: "Unknown LDAP client";
    LdapPortUnavailable = "ldap_port_unavailable", Gateway: "LDAP port unavailable";
    InvalidPlugInKey = "invalid_plugin_key", Gateway: "Invalid plug-in key";
    PlugInAddressMismatch = "plugin_address_mismatch", Gateway: "Plug-in IP address not allowed";
    ProxyProtocolMismatch = "proxy_protocol_mismatch", Gateway: "PROXY protocol mismatch";
    LogoutFailed = "logout_failed", Gateway: "Back-channel logout failed";
    DisconnectFailed = "disconnect_failed", Gateway: "Disconnect failed";
    DisconnectPending = "disconnect_pending", Gateway: "Mass disconnect requires approval";
    FraudReported = "fraud_reported", Fraud: "Fraud reported";
    PasscodeGuessing = "passcode_guessing", Refusals: "Passcode guessing detected";
    GuessBudgetSpent = "guess_budget_spent", Refusals: "Guess budget used up";
    WidespreadGuessing = "widespread_guessing", Refusals: "Passcode guessing against many users";
    UnusualDenials = "unusual_denials", Refusals: "Unusual number of denied sign-ins";
    PasswordSpray = "password_spray", Refusals: "Password spray";
    RecoveryPending = "recovery_pending", Refusals: "Account recovery requires approval";
    SyncFailed = "sync_failed", Sync: "Directory sync failed";
    DeprovisioningPending = "deprovisioning_pending", Leavers: "Deprovisioning requires approval";
    MembershipRemovalPending = "membership_removal_pending", Leavers: "Group membership removal requires approval";
    SyncedGroupMissing = "synced_group_missing", Sync: "Synced group missing";
    GroupLinkPending = "group_link_pending", Sync: "Group link requires approval";
    UserLinkPending = "user_link_pending", Sync: "Returning users require confirmation";
    InvitationsNotSent = "invitations_not_sent", Invitations: "Invitations not sent";
    SyncNeededAfterRestore = "sync_needed_after_restore", Restore: "Sync required after restore";
    RestoreNeedsReview = "restore_needs_review", Restore: "Restore needs a review";
    SiteOffline = "site_offline", Alone: "Site in offline mode";
    DeputyUnavailable = "deputy_unavailable", Deputy: "Offline mode unavailable";
    PasscodesRestricted = "passcodes_restricted", Codes: "Passcodes restricted";
    OfflineConflict = "offline_conflict", Objection: "Offline sign-in conflict";
}

impl AlertCode {
    /// An alert with this cause.
    pub fn about(self, subject: impl ToString, what: impl Into<Advice>) -> AlertView {
        let (Advice { text, remedy }, subject) = (what.into(), subject.to_string());
        AlertView { kind: self.kind(), code: Some(self), subject, text, remedy, time: None }
    }

    /// Whether it says that a known gateway has stopped working.
    pub fn is_gateway_fault(self) -> bool {
        matches!(
            self,
            Self::GatewaySecretMismatch
                | Self::GatewayUnsigned
                | Self::GatewayAddressChanged
                | Self::GatewayUnmatched
                | Self::GatewaySilent
        )
    }
}

impl AlertView {
    /// The title of its code.
    pub fn title(&self) -> &'static str {
        self.code.unwrap_or(AlertCode::Other).title()
    }

    /// Whether somebody should act at once.
    pub fn is_critical(&self) -> bool {
        (self.kind.is_critical() || self.code.is_some_and(AlertCode::is_gateway_fault))
            && !self.is_maintenance()
            && !matches!(
                self.code,
                Some(AlertCode::NodeConfigDiffers | AlertCode::UpgradeUnfinished)
            )
    }

    /// Whether its cause is part of normal maintenance, and a fault only if it lasts.
    pub fn is_maintenance(&self) -> bool {
        matches!(self.code, Some(AlertCode::NodeDrained | AlertCode::NodeCatchingUp))
    }

    /// Its text with the command that fixes it, for readers outside the console.
    pub fn text_with_command(&self) -> String {
        match self.remedy.as_ref().and_then(Remedy::command) {
            Some(command) => format!("{} Run: {command}", self.text),
            None => self.text.clone(),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Customers' rules depend on the codes, so a changed one must not go unnoticed.
    #[test]
    fn the_manual_lists_every_code() {
        let manual = include_str!("../../../docs/reference/alerts.md");
        let is_missing = |code: &&AlertCode| !manual.contains(&format!("`{code}`"));
        let missing: Vec<_> = AlertCode::ALL.iter().filter(is_missing).collect();
        assert!(missing.is_empty(), "{missing:?}");
    }
}

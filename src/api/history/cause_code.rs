//! The causes that a diagnosis can name, as stable codes.

use crate::state_word::state_words;

macro_rules! cause_codes {
    ($($variant:ident = $code:literal: $title:literal,)+) => {
        state_words! {
            /// Why sign-ins fail. A code never changes, but a release may add new ones.
            #[derive(PartialOrd, Ord)]
            CauseCode {
                $(#[doc = $title] $variant = $code,)+
                /// A code of a later release.
                #[serde(other)]
                Other = "other",
            }
        }

        impl CauseCode {
            /// The cause in a few words.
            pub fn title(self) -> &'static str {
                match self {
                    $(Self::$variant => $title,)+
                    Self::Other => "Other",
                }
            }
        }
    };
}

// A diagnosis lists its causes in this order, after those that explain its user's failures.
cause_codes! {
    NoQuorum = "no_quorum": "No quorum",
    ClockWrong = "clock_wrong": "Clock out of sync",
    DirectoryUnreachable = "directory_unreachable": "Directory unreachable",
    DirectoryCertificate = "directory_certificate": "Directory certificate error",
    DirectoryRejected = "directory_rejected": "Service account rejected",
    DirectoryMisconfigured = "directory_misconfigured": "Directory misconfigured",
    DirectoryBusy = "directory_busy": "Directory busy",
    OutagePlanActive = "outage_plan_active": "Outage plan active",
    GatewayWrongSecret = "gateway_wrong_secret": "Wrong secret",
    GatewayUnsigned = "gateway_unsigned": "Not signing",
    GatewayNewAddress = "gateway_new_address": "New address",
    GatewayBlocked = "gateway_blocked": "Blocked",
    GatewayFailing = "gateway_failing": "Requests dropped",
    ApplicationRemoved = "application_removed": "Application removed",
    PolicyDenies = "policy_denies": "Policy denies many users",
    SyncDisabledUsers = "sync_disabled_users": "Sync disabled many users",
    ProviderFailing = "provider_failing": "Provider failing",
    GatewaySilent = "gateway_silent": "Silent",
    NodeDown = "node_down": "Node down",
    NodeNotReady = "node_not_ready": "Node not ready",
    NodeOverloaded = "node_overloaded": "Node overloaded",
    DirectoryPartial = "directory_partial": "Directory unavailable on some nodes",
    UserUnknown = "user_unknown": "User not found",
    UserDisabled = "user_disabled": "User disabled",
    UserBlocked = "user_blocked": "User blocked",
    UserLockedOut = "user_locked_out": "User locked out",
    UserExpired = "user_expired": "Account expired",
    UserNoMethod = "user_no_method": "No usable method",
    UserNotAllowed = "user_not_allowed": "No access to the application",
    UserWrongPassword = "user_wrong_password": "Incorrect password",
    UserWrongPasscode = "user_wrong_passcode": "Incorrect passcode",
    UserTokenDrift = "user_token_drift": "Token out of sync",
    UserDenied = "user_denied": "Sign-in denied",
    UserRequestsDropped = "user_requests_dropped": "User's requests dropped",
    UserNoRequest = "user_no_request": "No request received",
}

//! What finishing an upgrade changes for users and applications, because a default becomes safe.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::state_word::state_words;

/// One changed default, and whom it affects.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct UpgradeEffect {
    /// What changes.
    pub code: UpgradeEffectCode,
    /// The names of the users, applications or API keys that it affects.
    pub affected: Vec<String>,
}

state_words! {
    /// A change that comes with an upgrade. A release may add new ones.
    UpgradeEffectCode {
        /// Unenrolled users need an invitation, which they can request.
        InvitationOnRequest = "invitation_on_request",
        /// Unenrolled users need an invitation from an administrator.
        InvitationNeeded = "invitation_needed",
        /// Blocks lose the former default end.
        BlockStays = "block_stays",
        /// LDAP applications require TLS.
        LdapNeedsTls = "ldap_needs_tls",
        /// LDAP applications lose the former default window for repeated binds.
        LdapWindowEnds = "ldap_window_ends",
        /// Console sessions get an idle timeout.
        IdleTimeout = "idle_timeout",
        /// API keys are put on hold.
        KeyHeld = "key_held",
        /// SCIM users need a confirmation to return.
        ReturnNeedsConfirmation = "return_needs_confirmation",
        /// Applications do not get an identifier that is not the user's alone.
        IdentifierWithheld = "identifier_withheld",
        /// Unsigned RADIUS requests are dropped at addresses that also send signed ones.
        UnsignedDropped = "unsigned_dropped",
        /// Applications send only the first value of a reply attribute.
        ReplyValueHidden = "reply_value_hidden",
        /// An upstream RADIUS server no longer signs users in under these domains.
        DomainUnknown = "domain_unknown",
        /// A change of a later release.
        #[serde(other)]
        Other = "other",
    }
}

impl UpgradeEffectCode {
    /// What happens, and what an administrator can do about it.
    pub fn explanation(self) -> &'static str {
        match self {
            Self::InvitationOnRequest => {
                "These users have not enrolled, and will need an invitation. They can request it \
                 in the portal."
            }
            Self::InvitationNeeded => {
                "These users have not enrolled, will need an invitation, and cannot request one. \
                 Invite them, or set up email addresses and an SMTP server. The portal must be able \
                 to check their passwords."
            }
            Self::BlockStays => {
                "The blocks of these users will no longer end after 90 days. Unblock the users \
                 when they may return."
            }
            Self::LdapNeedsTls => {
                "These LDAP applications will require TLS. Switch them to LDAPS or StartTLS first, \
                 or turn the requirement off after the upgrade."
            }
            Self::LdapWindowEnds => {
                "An approval at these LDAP applications will cover only the binds that were \
                 waiting for it. If one binds several times in a row, set its repeated bind window \
                 after the upgrade."
            }
            Self::IdleTimeout => {
                "The sessions of these administrators will end after 15 idle minutes. To change \
                 that, set console.idle_minutes."
            }
            Self::KeyHeld => {
                "These API keys were created by administrators who lost access, and will be put on \
                 hold. Replace them, or take them over after the upgrade."
            }
            Self::ReturnNeedsConfirmation => {
                "These SCIM users have no permanent externalId. If they are deactivated and \
                 return, you must confirm it. In Entra ID, map externalId to objectId."
            }
            Self::IdentifierWithheld => {
                "These users share an email address or a NameID with another user, so web \
                 applications do not get it. Give each user their own."
            }
            Self::UnsignedDropped => {
                "These RADIUS addresses have a device that signs its requests and one that does \
                 not. Upgraded nodes drop the unsigned requests. Give that device its own \
                 application and secret."
            }
            Self::ReplyValueHidden => {
                "These applications have a reply rule that never applies, because an earlier rule \
                 for everybody sets the same attribute. Move group rules before it."
            }
            Self::DomainUnknown => {
                "An upstream RADIUS server has signed in local users under these domains. Upgraded \
                 nodes deny that. Add the domains that are yours to user.realms."
            }
            Self::Other => "The changelog describes this change.",
        }
    }
}

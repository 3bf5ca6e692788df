//! Says what a directory or a provider needs, if the cluster has refused it: the rules of its own
//! protocol, and no others.

use watchword_api::DirectoryFields;
use watchword_core::Refusal;
use watchword_core::limits::{PROVIDER_TEXT_BYTES_MAX, PROVIDER_WORDS_MAX, PUSH_SERVICES_MAX};
use watchword_core::provider::Gateway;

use crate::AdminError;

/// Replaces a refusal that lists the rules of all protocols.
pub fn of_directory(error: AdminError, fields: &DirectoryFields) -> AdminError {
    if !matches!(error, AdminError::Refused(Refusal::DirectoryMalformed)) {
        return error;
    }
    let needs = match fields {
        DirectoryFields::Ldap(_) => {
            "an LDAP directory requires a server, trusted certificates, and {user} in the bind \
             template or in the user filter"
        }
        DirectoryFields::Radius(_) => {
            "a RADIUS directory requires a server and, for TLS, trusted certificates"
        }
        DirectoryFields::Winbind(_) => {
            "a Windows domain requires the absolute path to ntlm_auth and 1 to 64 helper \
             processes"
        }
    };
    AdminError::invalid(format!("{needs}; the timeout must be between 100 ms and 30 s"))
}

/// The same for a provider.
pub fn of_provider(error: AdminError, gateway: &Gateway) -> AdminError {
    if !matches!(error, AdminError::Refused(Refusal::ProviderMalformed)) {
        return error;
    }
    let hint = AdminError::invalid(match gateway {
        Gateway::Http { .. } | Gateway::HttpSaying { .. } => format!(
            "the URL or request body must contain {{to}} and {{text}}; each is limited to \
             {PROVIDER_TEXT_BYTES_MAX} bytes, and you can specify up to {PROVIDER_WORDS_MAX} \
             success responses"
        ),
        Gateway::WebPush { .. } => format!(
            "Web Push requires an account and 1 to {PUSH_SERVICES_MAX} allowed push services"
        ),
        Gateway::Smtp { .. } => {
            "finish the upgrade before you set a fingerprint for an SMTP server".to_owned()
        }
        Gateway::Voice { .. } | Gateway::Apns { .. } | Gateway::Fcm { .. } => {
            "the provider requires an account and key to sign requests".to_owned()
        }
        Gateway::Smpp { .. } | Gateway::Sip { .. } | Gateway::Webhook { .. } => return error,
    });
    if matches!(gateway, Gateway::Http { .. } | Gateway::HttpSaying { .. }) {
        hint.in_field("url")
    } else {
        hint
    }
}

#[cfg(test)]
mod tests {
    use watchword_core::directory::Trust;
    use watchword_core::provider::Body;

    use super::*;

    #[test]
    fn who_forgets_the_text_is_told_of_the_text_and_of_nothing_else() {
        let url = "https://sms.example.org/send".into();
        let body = Body::Json(r#"{"to":"{to}","body":"{txt}"}"#.into());
        let gateway = Gateway::Http { url, body, trust: Trust::System };
        let told = of_provider(Refusal::ProviderMalformed.into(), &gateway).to_string();
        assert!(told.contains("{to} and {text}"), "{told}");
        assert!(!told.contains("Push") && !told.contains("SMTP"), "{told}");
        let other = of_provider(Refusal::ProviderTimeout.into(), &gateway).to_string();
        assert_eq!(other, Refusal::ProviderTimeout.to_string());
    }
}

//! Says what a directory or a provider needs, if the cluster has refused it: the rules of its own
//! protocol, and no others.

use watchword_api::DirectoryFields;
use watchword_core::Refusal;
use watchword_core::limits::{PROVIDER_TEXT_BYTES_MAX, PROVIDER_WORDS_MAX, PUSH_SERVICES_MAX};
use watchword_core::provider::Gateway;

use crate::AdminError;

/// Replaces a refusal that lists the rules of all protocols.
pub(crate) fn of_directory(error: AdminError, fields: &DirectoryFields) -> AdminError {
    if !matches!(error, AdminError::Refused(Refusal::DirectoryMalformed)) {
        return error;
    }
    let needs = match fields {
        DirectoryFields::Ldap(_) => {
            "an LDAP directory requires a server, trusted certificates, and {user} in the bind \
             template or in the user filter"
        }
        DirectoryFields::Radius(_) => {
            "a RADIUS directory requires a server, and for TLS, trusted certificates"
        }
        DirectoryFields::Winbind(_) => {
            "a Windows domain needs the absolute path of ntlm_auth, and 1 to 64 helpers"
        }
    };
    AdminError::invalid(format!("{needs}; a question may take 100 ms to 30 s"))
}

/// The same for a provider.
pub(crate) fn of_provider(error: AdminError, gateway: &Gateway) -> AdminError {
    if !matches!(error, AdminError::Refused(Refusal::ProviderMalformed)) {
        return error;
    }
    let hint = AdminError::invalid(match gateway {
        Gateway::Http { .. } | Gateway::HttpSaying { .. } => format!(
            "the provider must learn whom to send what: write {{to}} and {{text}} into its address or into what is \
             sent there, each of {PROVIDER_TEXT_BYTES_MAX} bytes at most; it may have up to {PROVIDER_WORDS_MAX} \
             answers that mean success"
        ),
        Gateway::WebPush { .. } => format!(
            "Web Push needs an account, and 1 to {PUSH_SERVICES_MAX} push services that may be asked"
        ),
        Gateway::Smtp { .. } => {
            "an SMTP server can have a fingerprint only after the upgrade is finished".to_owned()
        }
        Gateway::Voice { .. } | Gateway::Apns { .. } | Gateway::Fcm { .. } => {
            "the provider needs an account: its key signs the requests".to_owned()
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
        assert!(!told.contains("Push") && !told.contains("mail"), "{told}");
        let other = of_provider(Refusal::ProviderTimeout.into(), &gateway).to_string();
        assert_eq!(other, Refusal::ProviderTimeout.to_string());
    }
}

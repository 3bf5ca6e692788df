//! What a mail server has beyond other providers: a name for the greeting, and an OAuth client.

use data_encoding::{BASE64_MIME, HEXLOWER};
use serde::Deserialize;
use watchword_admin_kit::{AdminError, Result};
use watchword_api::{GatewaySpec, MailServerView, OAuthSpec, ProviderSpec};
use watchword_core::directory::Trust;
use watchword_core::provider::{Gateway, MailOptions, OAuth, OAuthGrant, ProviderFields};

use super::check_url;

/// Asks for all permissions that an administrator has granted the app at Exchange Online.
const MICROSOFT_SCOPE: &str = "https://outlook.office365.com/.default";
/// What stands before and behind the tenant in the address that grants its tokens.
const MICROSOFT_URL: [&str; 2] = ["https://login.microsoftonline.com/", "/oauth2/v2.0/token"];
/// The only scope that Gmail accepts for SMTP.
const GOOGLE_SCOPE: &str = "https://mail.google.com/";

/// The fields of a service account's file that are needed.
#[derive(Deserialize)]
struct ServiceAccount {
    client_email: String,
    private_key: String,
    token_uri: String,
}

/// Reads the options of `spec`. Of a service account's file, only the key stays as the password.
pub(super) fn take_options(spec: &mut ProviderSpec) -> Result<MailOptions> {
    let GatewaySpec::Smtp { ehlo_name, oauth, .. } = &mut spec.gateway else {
        return Ok(MailOptions::default());
    };
    let ehlo_name = ehlo_name.as_deref().unwrap_or_default().trim().into();
    let Some(oauth) = oauth.take() else { return Ok(MailOptions { ehlo_name, oauth: None }) };
    let password = spec.password.as_mut().filter(|password| !password.is_empty());
    let (Some(_), Some(password)) = (&spec.account, password) else {
        let reason = "OAuth requires the sender's mailbox as the account, and a client secret";
        return Err(AdminError::invalid(reason));
    };
    Ok(MailOptions { ehlo_name, oauth: Some(client(oauth, password)?) })
}

fn client(spec: OAuthSpec, password: &mut String) -> Result<OAuth> {
    let (grant, token_url, client_id, scope) = match spec {
        OAuthSpec::Microsoft { tenant, client_id } => {
            let is_part = |byte: u8| byte.is_ascii_alphanumeric() || b".-".contains(&byte);
            if tenant.is_empty() || !tenant.bytes().all(is_part) {
                let reason = format!("{tenant:?} is not a valid tenant ID or domain");
                return Err(AdminError::field("tenant", reason));
            }
            let url = MICROSOFT_URL.join(&tenant);
            (OAuthGrant::ClientSecret, url, client_id, MICROSOFT_SCOPE.to_owned())
        }
        OAuthSpec::Google {} => {
            // The parser's error could quote the key.
            let file: ServiceAccount = serde_json::from_str(password).map_err(|_| {
                AdminError::field("password", "not a valid Google service account JSON key")
            })?;
            *password = file.private_key;
            (OAuthGrant::ServiceAccount, file.token_uri, file.client_email, GOOGLE_SCOPE.to_owned())
        }
        OAuthSpec::Other { token_url, client_id, scope } => {
            (OAuthGrant::ClientSecret, token_url, client_id, scope)
        }
    };
    check_url(&token_url)?;
    let (token_url, client_id, scope) = (token_url.into(), client_id.trim().into(), scope.into());
    Ok(OAuth { grant, token_url, client_id, scope })
}

/// `None`: it is no mail server.
pub(super) fn view(fields: &ProviderFields) -> Option<MailServerView> {
    let Gateway::Smtp { host, port, security, trust } = &fields.gateway else { return None };
    let pem = |der: &[u8]| {
        let lines = BASE64_MIME.encode(der).replace('\r', "");
        format!("-----BEGIN CERTIFICATE-----\n{lines}-----END CERTIFICATE-----")
    };
    let (authorities, fingerprints) = match trust {
        Trust::System => (Vec::new(), Vec::new()),
        Trust::Authorities(all) => (all.iter().map(|der| pem(der)).collect(), Vec::new()),
        Trust::Fingerprints(all) => {
            (Vec::new(), all.iter().map(|it| HEXLOWER.encode(it)).collect())
        }
    };
    Some(MailServerView {
        host: host.to_string(),
        port: *port,
        security: *security,
        ehlo_name: fields.mail.ehlo_name.to_string(),
        oauth: fields.mail.oauth.as_ref().map(spec_of),
        authorities,
        fingerprints,
    })
}

pub(super) fn spec_of(oauth: &OAuth) -> OAuthSpec {
    let ([before, behind], client_id) = (MICROSOFT_URL, oauth.client_id.to_string());
    let tenant = oauth.token_url.strip_prefix(before).and_then(|rest| rest.strip_suffix(behind));
    match (oauth.grant, tenant.filter(|_| *oauth.scope == *MICROSOFT_SCOPE)) {
        (OAuthGrant::ServiceAccount, _) => OAuthSpec::Google {},
        (OAuthGrant::ClientSecret, Some(tenant)) => {
            OAuthSpec::Microsoft { tenant: tenant.to_owned(), client_id }
        }
        (OAuthGrant::ClientSecret, None) => {
            let (token_url, scope) = (oauth.token_url.to_string(), oauth.scope.to_string());
            OAuthSpec::Other { token_url, client_id, scope }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_tenant_is_enough_to_find_microsofts_tokens() {
        let of = |tenant: &str| {
            let spec = OAuthSpec::Microsoft { tenant: tenant.to_owned(), client_id: "app".into() };
            client(spec, &mut "secret".to_owned()).map(|client| client.token_url).ok()
        };
        let url = "https://login.microsoftonline.com/example.org/oauth2/v2.0/token";
        assert_eq!(of("example.org").as_deref(), Some(url));
        assert_eq!(of("https://example.org/"), None);
    }
}

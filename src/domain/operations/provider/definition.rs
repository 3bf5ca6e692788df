//! A provider as the request that would add it, without its sealed secret.

use watchword_admin_kit::certificate::{TrustFields, digest_texts};
use watchword_api::{GatewaySpec, ProviderSpec};
use watchword_core::directory::Trust;
use watchword_core::provider::{Body, Gateway, ProviderFields};

use super::{TIMEOUT_MS, mail};

/// The request. That for a webhook has only the origin of its URL.
pub fn spec_of(fields: &ProviderFields) -> ProviderSpec {
    let (gateway, trust) = gateway_of(fields);
    let trust = trust.filter(|trust| **trust != Trust::System).map(TrustFields::of);
    let (authorities, fingerprints) =
        trust.map_or((None, None), |it| (it.authorities, it.fingerprints));
    let account =
        fields.account.as_ref().filter(|_| !matches!(gateway, GatewaySpec::Webhook { .. }));
    ProviderSpec {
        name: fields.name.to_string(),
        replace: false,
        sender: fields.sender.to_string(),
        account: account.map(|(name, _)| name.to_string()),
        password: None,
        timeout_ms: Some(fields.timeout_ms).filter(|ms| *ms != TIMEOUT_MS),
        authorities,
        fingerprints,
        through: digest_texts(&fields.through),
        per_minute: fields.limits.per_minute,
        per_day: fields.limits.per_day,
        gateway,
    }
}

fn gateway_of(fields: &ProviderFields) -> (GatewaySpec, Option<&Trust>) {
    let address = fields.gateway.to_string();
    let http = |url: &str, body: &Body, taken: Vec<String>| {
        let (form, json) = match body {
            Body::None => (None, None),
            Body::Form(form) => (Some(form.to_string()), None),
            Body::Json(json) => (None, Some(json.to_string())),
        };
        GatewaySpec::Http { url: url.to_owned(), form, json, taken }
    };
    match &fields.gateway {
        Gateway::Smpp { trust, .. } => {
            (GatewaySpec::Smpp { address, tls: trust.is_some() }, trust.as_ref())
        }
        Gateway::Http { url, body, trust } => (http(url, body, Vec::new()), Some(trust)),
        Gateway::HttpSaying { url, body, trust, taken } => {
            (http(url, body, taken.iter().map(ToString::to_string).collect()), Some(trust))
        }
        Gateway::Sip { registers, .. } => {
            (GatewaySpec::Sip { address, registers: *registers }, None)
        }
        Gateway::Voice { url, trust } => (GatewaySpec::Voice { url: url.to_string() }, Some(trust)),
        Gateway::WebPush { services, trust } => {
            let services = services.iter().map(ToString::to_string).collect();
            (GatewaySpec::WebPush { services }, Some(trust))
        }
        Gateway::Smtp { security, trust, .. } => {
            let ehlo_name = Some(fields.mail.ehlo_name.to_string()).filter(|name| !name.is_empty());
            let oauth = fields.mail.oauth.as_ref().map(mail::spec_of);
            (GatewaySpec::Smtp { address, security: *security, ehlo_name, oauth }, Some(trust))
        }
        Gateway::Apns { url, topic, key_id, trust } => {
            let (url, topic, key_id) = (url.to_string(), topic.to_string(), key_id.to_string());
            (GatewaySpec::Apns { url, topic, key_id }, Some(trust))
        }
        Gateway::Fcm { url, tokens, trust } => {
            (GatewaySpec::Fcm { url: url.to_string(), tokens: tokens.to_string() }, Some(trust))
        }
        Gateway::Webhook { format, trust, .. } => {
            let webhook = GatewaySpec::Webhook {
                url: address,
                format: Some(*format),
                routing_key: None,
                updates: fields.gets_updates,
            };
            (webhook, Some(trust))
        }
    }
}

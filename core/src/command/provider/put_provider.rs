//! A provider that a command adds or replaces, and its checks.

use std::sync::Arc;

use crate::command::directory::put_directory::check_trust;
use crate::command::refusal::{check_count, check_text};
use crate::command::{Countable, Moment, Refusal, Text};
use crate::data_key::Secret;
use crate::directory::Trust;
use crate::id::ProviderId;
use crate::limits::{
    PROVIDER_TEXT_BYTES_MAX, PROVIDER_TIMEOUT_MS, PROVIDER_WORDS_MAX, PUSH_SERVICES_MAX,
    SEALED_BYTES_MAX, TRUSTED_MAX,
};
use crate::provider::{Body, Gateway, MailOptions, Medium, OAuth, Provider, ProviderFields};
use crate::sealed::Sealed;
use crate::state::State;

/// A provider to add, or the replacement for the one with this id.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct PutProvider {
    /// Drawn at random by the proposer, or that of the provider to replace.
    pub id: ProviderId,
    /// How nodes ask it.
    pub fields: ProviderFields,
}

impl PutProvider {
    /// The password, unless the provider keeps the one that it has.
    pub(super) fn secrets(&self, state: &State) -> Vec<&Sealed> {
        let held = state.secret(Secret::ProviderPassword(self.id));
        let password = self.fields.account.iter().map(|(_, password)| password);
        password.filter(|&password| Some(password) != held).collect()
    }
}

pub(super) fn store_provider(
    state: &mut State,
    at: Moment,
    put: &PutProvider,
    added: u64,
) -> Result<(), Refusal> {
    let PutProvider { id, fields } = put;
    check_text(&fields.name, true, Text::ProviderName)?;
    check_text(&fields.sender, false, Text::Sender)?;
    let mut others = state.providers.iter().filter(|(other, _)| *other != id);
    if others.any(|(_, other)| other.fields.name == fields.name) {
        return Err(Refusal::ProviderExists(fields.name.clone()));
    }
    if let Some((name, password)) = &fields.account {
        check_text(name, true, Text::Account)?;
        if password.as_bytes().len() > SEALED_BYTES_MAX {
            return Err(Refusal::ProviderPassword);
        }
    }
    if !PROVIDER_TIMEOUT_MS.contains(&fields.timeout_ms) {
        return Err(Refusal::ProviderTimeout);
    }
    // The account holds the key that signs, or the URL of a webhook.
    let needs_account = matches!(fields.gateway.medium(), Medium::Push | Medium::Alert)
        || matches!(fields.gateway, Gateway::Voice { .. });
    if needs_account && fields.account.is_none() {
        return Err(Refusal::ProviderMalformed);
    }
    check_count(fields.through.len(), TRUSTED_MAX, Countable::Trusted)?;
    check_gateway(state, &fields.gateway)?;
    check_mail(fields)?;
    let provider = Provider { added, revision: at.index, fields: fields.clone() };
    state.providers.insert(*id, Arc::new(provider));
    // The failure was that of its earlier settings.
    state.outbox.providers.get_mut(id).into_iter().for_each(|usage| usage.failure = None);
    Ok(())
}

fn check_gateway(state: &State, gateway: &Gateway) -> Result<(), Refusal> {
    match gateway {
        Gateway::Smpp { host, trust, .. } => {
            check_text(host, true, Text::Address)?;
            trust.as_ref().map_or(Ok(()), check_trust)
        }
        Gateway::Sip { host, .. } => check_text(host, true, Text::Address),
        Gateway::Http { url, body, trust } => check_http(url, body, trust),
        Gateway::HttpSaying { url, body, trust, taken } => {
            if !(1..=PROVIDER_WORDS_MAX).contains(&taken.len()) {
                return Err(Refusal::ProviderMalformed);
            }
            taken.iter().try_for_each(|words| check_text(words, true, Text::Answer))?;
            check_http(url, body, trust)
        }
        Gateway::Voice { url, trust } | Gateway::Webhook { origin: url, trust, .. } => {
            check_text(url, true, Text::Address)?;
            check_trust(trust)
        }
        Gateway::Apns { url, topic, key_id, trust } => {
            [url, topic, key_id]
                .iter()
                .try_for_each(|text| check_text(text, true, Text::Address))?;
            check_trust(trust)
        }
        Gateway::Fcm { url, tokens, trust } => {
            [url, tokens].iter().try_for_each(|text| check_text(text, true, Text::Address))?;
            check_trust(trust)
        }
        Gateway::Smtp { host, trust, .. } => {
            check_text(host, true, Text::Address)?;
            if matches!(trust, Trust::Fingerprints(_)) && !state.rules().pins_mail_servers {
                return Err(Refusal::ProviderMalformed);
            }
            check_trust(trust)
        }
        Gateway::WebPush { services, trust } => {
            if !(1..=PUSH_SERVICES_MAX).contains(&services.len()) {
                return Err(Refusal::ProviderMalformed);
            }
            services.iter().try_for_each(|service| check_text(service, true, Text::Address))?;
            check_trust(trust)
        }
    }
}

fn check_mail(fields: &ProviderFields) -> Result<(), Refusal> {
    let MailOptions { ehlo_name, oauth } = &fields.mail;
    check_text(ehlo_name, false, Text::Address)?;
    let Some(OAuth { grant: _, token_url, client_id, scope }) = oauth else { return Ok(()) };
    if fields.account.is_none() || fields.gateway.medium() != Medium::Mail {
        return Err(Refusal::ProviderMalformed);
    }
    check_text(token_url, true, Text::Address)?;
    [client_id, scope].iter().try_for_each(|text| check_text(text, true, Text::Account))
}

fn check_http(url: &str, body: &Body, trust: &Trust) -> Result<(), Refusal> {
    let body = match body {
        Body::None => "",
        Body::Form(text) | Body::Json(text) => text,
    };
    let fits = |text: &str| text.len() <= PROVIDER_TEXT_BYTES_MAX;
    // Without these placeholders, the provider would not learn whom to send what.
    let says = |placeholder| url.contains(placeholder) || body.contains(placeholder);
    if !(fits(url) && fits(body) && says("{to}") && says("{text}")) {
        return Err(Refusal::ProviderMalformed);
    }
    check_trust(trust)
}

//! How the users of a client are authenticated, as administrators say it.

use std::sync::Arc;
use std::time::UNIX_EPOCH;

use humantime::parse_rfc3339_weak;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use watchword_core::client::{
    ClientPolicy, Exemptions, GroupFactor, Pace, PasscodeInput, Remembering, Scope, SecondFactor,
};
use watchword_core::factor::Factor;
use watchword_core::limits::{CLIENT_TIMEOUT_MS, REMEMBERING_MS};
use watchword_core::state::State;
use watchword_core::time::Timestamp;

use super::{ClientView, parse_addresses};
use crate::client::dictionary::names;
use crate::client::reply_rule::{filter_text, parse_filter, parse_rules, rules_text};
use crate::directory::{first_factor_text, parse_first_factor};
use crate::{AdminError, rfc3339};
use watchword_base::clock;
use watchword_radius::dictionary::Dictionary;

/// Changes to the policy of a client. Absent fields stay as they are.
#[derive(Clone, Default, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields, default)]
pub struct PolicyChange {
    /// Who checks the password: `none` for the client, or `local` and names of directories, in
    /// order, with commas between.
    pub first_factor: Option<String>,
    /// Whether unknown users are refused.
    pub require_user_match: Option<bool>,
    /// How password and passcode share one field.
    #[schemars(with = "Option<crate::json_schema::PasscodeInput>")]
    pub passcode_input: Option<PasscodeInput>,
    /// The name by which users know what they log in to.
    #[schemars(transform = crate::json_schema::line)]
    pub application: Option<String>,
    /// The second factors that the client accepts: `none`, `any`, or factors with commas between.
    pub second_factor: Option<String>,
    /// Other second factors for the users of some groups: `GROUP: FACTORS`. This replaces all
    /// earlier ones.
    pub second_factor_of: Option<Vec<String>>,
    /// Whether users who approve in an app must repeat a number that the login shows.
    pub number_matching: Option<bool>,
    /// Users who need only the first factor nevertheless: `none`, or any of `disabled`,
    /// `undelivered` and `unenrolled:DATE` with commas between.
    pub exempt: Option<String>,
    /// Addresses or ranges whose users are not asked for the second factor.
    pub trusted_networks: Option<Vec<String>>,
    /// For how many seconds a login with both factors is remembered; zero: not at all.
    #[schemars(range(max = *REMEMBERING_MS.end() / 1000))]
    pub remember_seconds: Option<u64>,
    /// Where it is remembered.
    #[schemars(with = "Option<crate::json_schema::Scope>")]
    pub remember_scope: Option<Scope>,
    /// Milliseconds that the client waits for an answer.
    #[schemars(range(min = *CLIENT_TIMEOUT_MS.start(), max = *CLIENT_TIMEOUT_MS.end()))]
    pub timeout_ms: Option<u64>,
    /// Requests per second that one node takes from it; zero: no limit.
    pub rate: Option<u32>,
    /// Attributes that an accept carries in addition: `NAME=VALUE`, `GROUP: NAME=VALUE`. These
    /// replace all earlier ones.
    pub reply: Option<Vec<String>>,
    /// The attributes of a RADIUS target that go on to the client: `all`, `only:NAME,…`,
    /// `except:NAME,…`.
    pub reply_filter: Option<String>,
}

impl PolicyChange {
    /// Goes back to the policy of a new client, but for what decides how safe a login is.
    pub(super) fn blank() -> Self {
        let Pace { patience_ms, .. } = Pace::default();
        Self {
            first_factor: None,
            require_user_match: Some(true),
            passcode_input: None,
            application: Some(String::new()),
            second_factor: None,
            second_factor_of: None,
            number_matching: None,
            exempt: Some("none".to_owned()),
            trusted_networks: Some(Vec::new()),
            remember_seconds: Some(0),
            remember_scope: None,
            timeout_ms: Some(patience_ms),
            rate: Some(0),
            reply: Some(Vec::new()),
            reply_filter: Some("all".to_owned()),
        }
    }

    /// Refuses what does nothing for a program: it gets no attributes.
    pub(super) fn check_for_program(&self) -> Result<(), AdminError> {
        let has_rules = self.reply.as_ref().is_some_and(|rules| !rules.is_empty());
        let filters = self.reply_filter.as_ref().is_some_and(|filter| filter.trim() != "all");
        match has_rules || filters {
            true => {
                let reason = "a program gets no reply attributes: they are for RADIUS";
                Err(AdminError::Invalid(reason.to_owned()))
            }
            false => Ok(()),
        }
    }

    /// Returns `old` with these changes.
    pub(super) fn change(
        &self,
        state: &State,
        old: &ClientPolicy,
    ) -> Result<ClientPolicy, AdminError> {
        let names = names(state);
        Ok(ClientPolicy {
            first_factor: match &self.first_factor {
                Some(text) => parse_first_factor(state, text)?,
                None => old.first_factor.clone(),
            },
            require_user_match: self.require_user_match.unwrap_or(old.require_user_match),
            passcode_input: self.passcode_input.unwrap_or(old.passcode_input),
            application: match &self.application {
                Some(text) => text.trim().into(),
                None => old.application.clone(),
            },
            second_factor: match &self.second_factor {
                Some(text) => parse_second_factor(text)?,
                None => old.second_factor.clone(),
            },
            second_factor_of: match &self.second_factor_of {
                Some(texts) => parse_second_factors_of(texts)?,
                None => old.second_factor_of.clone(),
            },
            number_matching: self.number_matching.unwrap_or(old.number_matching),
            exemptions: match &self.exempt {
                Some(text) => parse_exemptions(text)?,
                None => old.exemptions,
            },
            trusted_networks: match &self.trusted_networks {
                Some(networks) => parse_addresses(networks)?,
                None => old.trusted_networks.clone(),
            },
            remembering: self.remembering(old.remembering),
            reply_rules: match &self.reply {
                Some(texts) => parse_rules(&names, texts)?,
                None => old.reply_rules.clone(),
            },
            reply_filter: match &self.reply_filter {
                Some(text) => parse_filter(&names, text)?,
                None => old.reply_filter.clone(),
            },
        })
    }

    pub(super) fn change_pace(&self, old: Pace) -> Pace {
        Pace {
            patience_ms: self.timeout_ms.unwrap_or(old.patience_ms),
            rate_per_second: match self.rate {
                Some(rate) => Some(rate).filter(|rate| *rate > 0),
                None => old.rate_per_second,
            },
        }
    }

    fn remembering(&self, old: Option<Remembering>) -> Option<Remembering> {
        let for_ms = match self.remember_seconds {
            Some(seconds) => seconds.saturating_mul(1000),
            None => old.map_or(0, |rule| rule.for_ms),
        };
        let scope = self.remember_scope.or(old.map(|rule| rule.scope)).unwrap_or(Scope::Address);
        (for_ms > 0).then_some(Remembering { for_ms, scope })
    }
}

/// Reads `none`, `any`, or factors with commas between.
fn parse_second_factor(text: &str) -> Result<SecondFactor, AdminError> {
    let factor = |word: &str| {
        let found = Factor::ALL.into_iter().find(|factor| factor.name() == word.trim());
        found.ok_or_else(|| {
            let known = Factor::ALL.map(Factor::name).join(", ");
            AdminError::Invalid(format!("{word:?} is no second factor: none, any, {known}"))
        })
    };
    Ok(match text.trim() {
        "none" => SecondFactor::None,
        "any" => SecondFactor::Any,
        list => {
            let mut factors = Vec::new();
            for one in list.split(',').map(factor) {
                let one = one?;
                if factors.contains(&one) {
                    return Err(AdminError::Invalid(format!("{} is named twice", one.name())));
                }
                factors.push(one);
            }
            SecondFactor::Only(factors.into())
        }
    })
}

/// Reads texts of the form `GROUP: FACTORS`. Ignores empty texts.
fn parse_second_factors_of(texts: &[String]) -> Result<Arc<[GroupFactor]>, AdminError> {
    let texts = texts.iter().map(|text| text.trim()).filter(|text| !text.is_empty());
    let parse = |text: &str| {
        let malformed = || AdminError::Invalid(format!("{text:?} is not written GROUP: FACTORS"));
        let (group, factors) = text.rsplit_once(':').ok_or_else(malformed)?;
        Ok((group.trim().into(), parse_second_factor(factors)?))
    };
    texts.map(parse).collect()
}

fn second_factor_text(second_factor: &SecondFactor) -> String {
    match second_factor {
        SecondFactor::None => "none".to_owned(),
        SecondFactor::Any => "any".to_owned(),
        SecondFactor::Only(factors) => {
            factors.iter().map(|factor| factor.name()).collect::<Vec<_>>().join(",")
        }
    }
}

fn parse_exemptions(text: &str) -> Result<Exemptions, AdminError> {
    let mut exemptions = Exemptions::default();
    for word in text.split(',').map(str::trim).filter(|word| *word != "none") {
        match word.split_once(':') {
            None if word == "disabled" => exemptions.disabled = true,
            None if word == "undelivered" => exemptions.undelivered = true,
            Some(("unenrolled", date)) => {
                let time = parse_rfc3339_weak(&format!("{date} 00:00:00")).ok();
                let ms =
                    time.and_then(|time| time.duration_since(UNIX_EPOCH).ok()).map(clock::in_ms);
                let reason =
                    || AdminError::Invalid(format!("{date:?} is no date such as 2027-01-31"));
                exemptions.unenrolled_until = Some(Timestamp(ms.ok_or_else(reason)?));
            }
            _ => {
                let known = "none, disabled, undelivered, unenrolled:DATE";
                return Err(AdminError::Invalid(format!("{word:?} is none of {known}")));
            }
        }
    }
    Ok(exemptions)
}

fn exemptions_text(exemptions: Exemptions) -> String {
    let Exemptions { disabled, undelivered, unenrolled_until } = exemptions;
    let date = unenrolled_until.map(|until| rfc3339(until).chars().take(10).collect::<String>());
    let words = [
        disabled.then(|| "disabled".to_owned()),
        undelivered.then(|| "undelivered".to_owned()),
        date.map(|date| format!("unenrolled:{date}")),
    ];
    let words: Vec<_> = words.into_iter().flatten().collect();
    if words.is_empty() { "none".to_owned() } else { words.join(",") }
}

/// The part of the view that shows the policy.
pub(super) fn view(state: &State, names: &Dictionary, policy: &ClientPolicy) -> ClientView {
    ClientView {
        first_factor: first_factor_text(state, &policy.first_factor),
        require_user_match: policy.require_user_match,
        passcode_input: Some(policy.passcode_input),
        application: policy.application.to_string(),
        second_factor: second_factor_text(&policy.second_factor),
        second_factor_of: policy
            .second_factor_of
            .iter()
            .map(|(group, demanded)| format!("{group}: {}", second_factor_text(demanded)))
            .collect(),
        number_matching: policy.number_matching,
        exempt: exemptions_text(policy.exemptions),
        trusted_networks: policy.trusted_networks.iter().map(ToString::to_string).collect(),
        remember_seconds: policy.remembering.map_or(0, |rule| rule.for_ms / 1000),
        remember_scope: policy.remembering.map(|rule| rule.scope),
        reply: rules_text(names, policy),
        reply_filter: filter_text(names, &policy.reply_filter),
        ..ClientView::default()
    }
}

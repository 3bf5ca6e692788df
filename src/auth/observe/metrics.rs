//! The metrics of logins.

use metrics::{Counter, counter, describe_counter};
use watchword_base::balancer::HeaderProblem;
use watchword_core::command::Decision;
use watchword_core::login::attempt::{Acceptance, Verdict};

use crate::Observations;

/// Decided attempts, by `verdict` and `reason`.
const ATTEMPTS: &str = "watchword_attempts_total";
/// Requests that were refused because too many names have failed from their origin.
const THROTTLED: &str = "watchword_throttled_sign_ins_total";
/// Sign-ins that were refused because the cluster was too busy.
const OVERLOAD: &str = "watchword_overload_rejections_total";
/// Passwords that were compared with a hash, including the one for users without a hash.
pub(crate) const COMPARISONS: &str = "watchword_password_comparisons_total";
/// New passwords that people have chosen, by `store` and `result`.
const PASSWORD_CHANGES: &str = "watchword_password_changes_total";
/// Binds of lookup accounts, by `client` and `verdict`.
pub(crate) const LOOKUP_BINDS: &str = "watchword_ldap_lookup_binds_total";
/// Logins that programs have tried to redeem, by `result`.
const REDEMPTIONS: &str = "watchword_redemptions_total";
/// Requests of web applications that were refused before any login, by `cause`.
const WEB_REFUSALS: &str = "watchword_web_refusals_total";
/// Connections and datagrams that were refused for their PROXY protocol header, by `section` and
/// `cause`.
const PROXY_PROTOCOL_ERRORS: &str = "watchword_proxy_protocol_errors_total";

/// Describes the metrics to the recorder of the process.
pub fn describe() {
    describe_counter!(ATTEMPTS, "Completed sign-ins, by verdict and reason.");
    describe_counter!(THROTTLED, "Sign-ins denied because their IP address is throttled.");
    describe_counter!(OVERLOAD, "Sign-ins rejected unexamined because the cluster was overloaded.");
    describe_counter!(
        COMPARISONS,
        "Password hash verifications, including those for unknown users."
    );
    describe_counter!(PASSWORD_CHANGES, "Password changes by users, by store and result.");
    describe_counter!(LOOKUP_BINDS, "Service account binds, by application and verdict.");
    describe_counter!(REDEMPTIONS, "Sign-in redemption attempts by applications, by result.");
    describe_counter!(WEB_REFUSALS, "Rejected web application requests, by cause.");
    describe_counter!(PROXY_PROTOCOL_ERRORS, "Missing, malformed and unexpected PROXY headers.");
}

pub(crate) fn count_header_problem(HeaderProblem { section, fault, .. }: HeaderProblem) {
    counter!(PROXY_PROTOCOL_ERRORS, "section" => section, "cause" => fault.name()).increment(1);
}

/// Counts a new password that a person has chosen.
pub fn count_password_change(is_local: bool, result: &'static str) {
    let store = if is_local { "local" } else { "directory" };
    counter!(PASSWORD_CHANGES, "store" => store, "result" => result).increment(1);
}

/// Counts a login that a program has tried to redeem.
pub fn count_redemption(is_redeemed: bool) {
    let result = if is_redeemed { "redeemed" } else { "refused" };
    counter!(REDEMPTIONS, "result" => result).increment(1);
}

pub(crate) fn count_throttled() {
    counter!(THROTTLED).increment(1);
}

pub(crate) fn count_overload() {
    counter!(OVERLOAD).increment(1);
}

pub(crate) fn count_web_refusal(cause: &'static str) {
    counter!(WEB_REFUSALS, "cause" => cause).increment(1);
}

impl Observations {
    /// Counts a decision, unless it repeats an earlier one or its login goes on.
    pub(crate) fn count(&self, decision: &Decision) {
        match decision.verdict {
            _ if decision.repeated => {}
            Verdict::Accepted(acceptance) => self.counters.of(acceptance).increment(1),
            Verdict::Refused(_) if self.decider.look(|state| state.went_on(decision.attempt)) => {}
            Verdict::Refused(reason) => {
                let reason = reason.to_string();
                counter!(ATTEMPTS, "verdict" => "refused", "reason" => reason).increment(1);
            }
        }
    }
}

/// Counters of accepted logins. Counters of refused logins are looked up by the reason.
pub(crate) struct LoginCounters {
    by_passcode: Counter,
    by_bypass: Counter,
    by_unknown_user: Counter,
    by_first_factor: Counter,
    by_trusted_network: Counter,
    by_remembered: Counter,
    by_approval: Counter,
    by_call: Counter,
    by_text: Counter,
    by_reply: Counter,
    by_recovery: Counter,
    by_answers: Counter,
    by_exemption: Counter,
    by_new_pin: Counter,
    by_passkey: Counter,
    by_invitation: Counter,
    by_access_pass: Counter,
    by_burst: Counter,
    by_passkey_alone: Counter,
    by_browser: Counter,
    by_session: Counter,
    by_old_server: Counter,
}

impl LoginCounters {
    pub(crate) fn new() -> Self {
        let accepted =
            |by: &'static str| counter!(ATTEMPTS, "verdict" => "accepted", "reason" => by);
        Self {
            by_passcode: accepted("passcode"),
            by_bypass: accepted("one-time bypass"),
            by_unknown_user: accepted("unknown user"),
            by_first_factor: accepted("first factor alone"),
            by_trusted_network: accepted("trusted network"),
            by_remembered: accepted("shown lately"),
            by_approval: accepted("approved in the app"),
            by_call: accepted("approved in a call"),
            by_text: accepted("passcode by text"),
            by_reply: accepted("approved by a text"),
            by_recovery: accepted("recovery code"),
            by_answers: accepted("answers to questions"),
            by_exemption: accepted("exempt"),
            by_new_pin: accepted("new PIN"),
            by_passkey: accepted("passkey"),
            by_invitation: accepted("code of an invitation"),
            by_access_pass: accepted("temporary access pass"),
            by_burst: accepted("approved together with another bind"),
            by_passkey_alone: accepted("passkey alone"),
            by_browser: accepted("remembered browser"),
            by_session: accepted("signed in already"),
            by_old_server: accepted("old server"),
        }
    }

    fn of(&self, acceptance: Acceptance) -> &Counter {
        match acceptance {
            Acceptance::Passcode(_) => &self.by_passcode,
            Acceptance::Bypass => &self.by_bypass,
            Acceptance::UnknownUser => &self.by_unknown_user,
            Acceptance::FirstFactor => &self.by_first_factor,
            Acceptance::TrustedNetwork => &self.by_trusted_network,
            Acceptance::Remembered => &self.by_remembered,
            Acceptance::Approved(_) => &self.by_approval,
            Acceptance::Called(_) => &self.by_call,
            Acceptance::Texted(_) => &self.by_text,
            Acceptance::Replied(_) => &self.by_reply,
            Acceptance::Recovery(_) => &self.by_recovery,
            Acceptance::Answered(_) => &self.by_answers,
            Acceptance::Exempt(_) => &self.by_exemption,
            Acceptance::NewPin => &self.by_new_pin,
            Acceptance::Passkey(_) => &self.by_passkey,
            Acceptance::Invited => &self.by_invitation,
            Acceptance::AccessPass => &self.by_access_pass,
            Acceptance::Burst => &self.by_burst,
            Acceptance::PasskeyAlone(_) => &self.by_passkey_alone,
            Acceptance::Browser => &self.by_browser,
            Acceptance::Session => &self.by_session,
            Acceptance::OldServer => &self.by_old_server,
        }
    }
}

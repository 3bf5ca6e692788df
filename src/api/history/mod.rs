//! Operations that read what has happened.

pub(crate) mod alert_code;
pub(crate) mod attempt;
pub(crate) mod audit;
pub(crate) mod cause_code;
pub(crate) mod coverage;
pub(crate) mod diagnosis;
pub(crate) mod evidence;
pub(crate) mod evidence_wording;
pub(crate) mod gateway_identity;
pub(crate) mod impact;
pub(crate) mod moving;
pub(crate) mod period_report;
pub(crate) mod reason_code;
pub(crate) mod report;
pub(crate) mod review;
pub(crate) mod security;
pub(crate) mod security_wording;

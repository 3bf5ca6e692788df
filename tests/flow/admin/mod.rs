//! Administration: rights, limits, the console and the records.

mod application_options;
mod configuration;
mod console_forms;
pub(crate) mod counts;
mod diagnosis;
pub(crate) mod evidence;
mod history;
mod idle_timeout;
mod impact;
mod key_owner;
mod limits;
mod log_flooding;
mod one_life;
mod outage_plan;
mod outlook;
mod own_factor;
pub(crate) mod owner;
mod problems;
mod records;
pub(crate) mod repetition;
mod restore_review;
mod restore_until;
mod rights;
mod security;
mod settings;
mod setup;
mod stored_secret;

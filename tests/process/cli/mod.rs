//! The commands that administrators use every day.

mod attempts;
mod clients;
mod configuration;
mod import;
mod lockout;
mod names;
mod pin;
mod rollout;
mod security;
mod security_question;
mod settings;
mod usage;
mod users;

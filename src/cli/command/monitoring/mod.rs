//! Commands about what has happened, and what needs attention.

pub mod alerts;
pub mod attempts;
pub mod audit;
pub mod diagnosis;
pub mod reports;
pub mod review;
pub mod security;

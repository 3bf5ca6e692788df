//! Commands about users, their methods and their groups.

pub mod campaigns;
pub mod groups;
pub mod methods;
pub mod recoveries;
pub mod user;

//! What accepted sign-ins leave behind for later ones.

pub mod habits;
pub mod recent_accepts;
pub mod redemption;
pub mod remembered;
pub mod remembered_browser;

//! Clusters: how they form, change, fail and recover.

mod address;
pub(crate) mod backup;
pub(crate) mod certificate_dates;
mod chaos;
mod cut_off;
mod durability;
pub(crate) mod faults;
mod history;
pub(crate) mod init;
mod join;
mod membership;
mod recovery;
mod rekey;
mod sites;
pub(crate) mod time;
mod upgrade;
mod upgrade_access;
mod upgrade_witness;

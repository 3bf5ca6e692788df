//! Several nodes: their failures, their distance, their votes and their load.

mod alerts;
mod backup_journal;
mod distance;
mod failover;
mod headroom;
mod outages;
mod overload;
mod placement;
mod reads;
mod upgrade;
mod witness;

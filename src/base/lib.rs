//! Code that every part of the server uses, and that knows nothing of logins: the clock,
//! randomness, connections to others, limits for what outsiders can cause, the built-in languages,
//! and how text leaves the program.
//!
//! Only [`clock`] reads the operating system's clocks, and only [`random`] its generator.

pub mod accept_loop;
pub mod balancer;
pub mod ber;
pub mod clock;
pub mod connect;
pub mod connection_limit;
pub mod date;
pub mod error_chain;
pub mod file_identity;
pub mod handshake_queue;
pub mod heartbeat;
pub mod host;
pub mod invisible;
pub mod json_limit;
pub mod language;
pub mod list;
pub mod log_throttle;
pub mod output;
pub mod port_reservation;
pub mod proc_stat;
pub mod qr;
pub mod random;
pub mod rate_limit;
pub mod sender;
pub mod server_health;
pub mod size_limit;
pub mod text;
pub mod weighted_list;
pub mod xml;
pub mod xml_canonical;

pub use watchword_macros::compiled_here;

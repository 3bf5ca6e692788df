//! The witness: a member that stores and votes, and can read nothing.
//!
//! DESIGN.md has the argument. The modules in reading order:
//!
//! * `kind`: which members are witnesses
//! * `allow_list`: the calls that a witness may make and get
//! * `boundary`: seals what goes to a witness; opens and checks what comes from one
//! * `store`: what a witness holds; `refresh`: the leader brings it newer snapshots
//! * `interim`: it leads when only it has the end of the log, and hands over
//! * `keys`: whether an earlier data key is still needed
//!
//! Its snapshots travel in `transfer::sealed`.

pub(crate) mod allow_list;
pub(crate) mod boundary;
pub(crate) mod interim;
pub(crate) mod keys;
pub(crate) mod kind;
pub(crate) mod refresh;
pub(crate) mod store;

/// Why a witness refuses whatever needs the state.
pub(crate) const HAS_NO_STATE: &str =
    "this node is a witness and cannot read cluster data; use a full node";

//! The witness: a member that stores and votes, and can read nothing.
//!
//! DESIGN.md has the argument. The modules in reading order:
//!
//! * `kind`: which members are witnesses
//! * `allow_list`: the calls that a witness may make and get

pub(crate) mod allow_list;
pub(crate) mod kind;

//! Tests of the archive through what its callers use.
//!
//! * `model`: any sequence of calls, crashes and full disks, against a simple model
//! * `search`: records are found by their keys, with indexes, without, and with damaged ones
//! * `damage`: what somebody did to the files is noticed
//! * `erase`: erased records are gone, and the others are proved whole
//! * `disk`: what only a real folder has

#![expect(clippy::expect_used, clippy::indexing_slicing, reason = "a test that cannot go on fails")]

mod common;
mod damage;
mod disk;
mod erase;
mod foreign;
mod model;
mod search;

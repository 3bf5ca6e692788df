//! Rules that neither the compiler nor clippy keeps: who may import whom, what a file must say about
//! itself, and what may be in the dependency graph. Fast: starts no node.
//!
//! Each rule is data or a small pure function, and has a control: an example that breaks it.
//!
//! * `direction`: who may import, name and propose to whom
//! * `text`: what a source says about itself, and what it may not hold
//! * `format`: who may encode the state, and name feature levels
//! * `fronts`: the tests that CI runs with real peers exist
//! * `marks`: the one way to mark a slow test, and no module outside its folder
//! * `document`: what people read
//! * `catalogue`: the recipes in the manual
//! * `controls`: the mutants, as the code, the step `control` and their page list them
//! * `links`: where the documents lead
//! * `supply_chain`: what is built in, under which licences
//! * `files`: the files of the repository, for all of them

mod book;
mod catalogue;
mod controls;
mod direction;
mod document;
mod files;
mod format;
mod fronts;
mod links;
mod marks;
mod supply_chain;
mod text;

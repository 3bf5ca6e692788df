//! The `watchword` program: runs the command in its arguments.

use std::process::ExitCode;

/// Each login allocates and frees a few dozen small objects on several threads. jemalloc is made
/// for that.
#[cfg(feature = "jemalloc")]
#[global_allocator]
static ALLOCATOR: tikv_jemallocator::Jemalloc = tikv_jemallocator::Jemalloc;

fn main() -> ExitCode {
    watchword::cli::main()
}

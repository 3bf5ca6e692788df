//! The profile `fronts` names the tests that CI runs with real peers. nextest ignores a name that
//! matches no test, so a renamed test would drop its front from CI unnoticed.

use std::fs;

use crate::files::{root, sources};

const CONFIG: &str = "tests/nextest.toml";

#[test]
fn the_tests_that_ci_runs_with_real_peers_exist() {
    let config = fs::read_to_string(root().join(CONFIG)).expect(CONFIG);
    let named = config.split("test(=").skip(1).map(|rest| rest.split_once(')').expect("a name").0);
    let mut missing: Vec<&str> = named.collect();
    assert!(!missing.is_empty(), "the check looks at nothing");
    let sources = sources(&["tests/it"]);
    missing.retain(|path| {
        let (_, name) = path.rsplit_once("::").expect("a module and a name");
        !sources.iter().any(|file| file.text.contains(&format!("fn {name}(")))
    });
    assert!(missing.is_empty(), "{CONFIG} names tests that do not exist: {missing:?}");
}

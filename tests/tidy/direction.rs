//! Who may use whom, and who may name the replica or propose to it.

use std::collections::{BTreeMap, BTreeSet};
use std::fs;

use crate::files::{root, sources};

/// The crates from the bottom to the top, where each lies, and which of ours it may use. The compiler keeps the rest:
/// what a manifest does not name cannot be imported.
const CRATES: &[(&str, &str, &[&str])] = &[
    // Knows nothing of Watchword but what its users know.
    ("jepsen", "jepsen", &[]),
    ("core", "core", &[]),
    ("proto", "proto", &[]),
    ("macros", "src/macros", &[]),
    // Of core only the time stamp, and what breaks a rule for a control.
    ("base", "src/base", &["core", "macros"]),
    // Of core only the digest of the history, and what breaks a rule for a control.
    ("archive", "src/archive", &["core"]),
    ("cluster", "cluster", &["archive", "base", "core", "proto"]),
    // Clients of the API, such as the pages, must not wait for the server to be compiled.
    ("api", "src/api", &["base", "core"]),
    ("import", "src/import", &["api", "base", "core"]),
    ("radius", "src/radius", &["core"]),
    ("eap", "src/eap", &["base", "radius"]),
    ("keys", "src/keys", &["base", "core"]),
    ("backup", "src/backup", &["base", "core", "keys"]),
    // Of keys, TLS and private files. See `the_command_line_does_not_reach_the_server`.
    ("cli", "src/cli", &["api", "base", "core", "import", "keys"]),
    ("mirror", "src/mirror", &["api", "backup", "base", "core"]),
    ("bootstrap", "src/bootstrap", &["base", "core", "keys"]),
    ("directory", "src/directory", &["base", "core", "keys", "radius"]),
    ("delivery", "src/delivery", &["base", "core", "keys"]),
    ("auth", "src/auth", &["base", "cluster", "core", "delivery", "directory", "keys", "radius"]),
    ("admin-kit", "src/admin_kit", BELOW_KIT),
    // No domain uses another. What needs several lies in `admin`.
    ("domain-applications", "src/domain/applications", BELOW_DOMAINS),
    ("domain-logs", "src/domain/logs", BELOW_DOMAINS),
    ("domain-operations", "src/domain/operations", BELOW_DOMAINS),
    ("domain-provisioning", "src/domain/provisioning", BELOW_DOMAINS),
    ("domain-users", "src/domain/users", BELOW_DOMAINS),
    (
        "admin",
        "src/admin",
        &[
            "admin-kit",
            "api",
            "auth",
            "backup",
            "base",
            "cluster",
            "core",
            "delivery",
            "directory",
            "domain-applications",
            "domain-logs",
            "domain-operations",
            "domain-provisioning",
            "domain-users",
            "keys",
            "radius",
        ],
    ),
    // It calls the API of a node, and knows none of the fronts that use it.
    ("sign-in", "src/sign_in", &["api", "base"]),
    // A front knows neither another front nor what lies behind `auth` and `admin`.
    ("front-ldap", "src/front/ldap", &["auth", "base", "core", "keys"]),
    ("front-pages", "src/front/pages", &["api", "base", "import", "sign-in"]),
    ("front-privacyidea", "src/front/privacyidea", &["admin", "auth", "base", "core"]),
    ("front-radius", "src/front/radius", &["auth", "base", "core", "eap", "keys", "radius"]),
    ("front-scim", "src/front/scim", &["api", "base"]),
    ("front-soap", "src/front/soap", &["api", "base", "core"]),
    ("front-sso", "src/front/sso", &["api", "auth", "base", "core", "sign-in"]),
    ("front-web", "src/front/web", &["admin", "api", "auth", "base", "core", "keys"]),
    // It starts the parts, and knows no command.
    (
        "node",
        "src/node",
        &[
            "admin",
            "api",
            "auth",
            "backup",
            "base",
            "bootstrap",
            "cluster",
            "core",
            "delivery",
            "front-ldap",
            "front-pages",
            "front-privacyidea",
            "front-radius",
            "front-scim",
            "front-soap",
            "front-sso",
            "front-web",
            "keys",
            "proto",
        ],
    ),
    // Only the program, which may use all crates, lies above them.
    (
        "tools",
        "src/tools",
        &[
            "api",
            "auth",
            "base",
            "cli",
            "core",
            "delivery",
            "front-web",
            "import",
            "keys",
            "node",
            "radius",
        ],
    ),
];

const BELOW_KIT: &[&str] =
    &["api", "auth", "base", "cluster", "core", "delivery", "directory", "keys"];
const BELOW_DOMAINS: &[&str] = &[
    "admin-kit",
    "api",
    "auth",
    "backup",
    "base",
    "cluster",
    "core",
    "delivery",
    "directory",
    "import",
    "keys",
    "radius",
];

/// Of ours, what the manifest `text` names beyond `may_use`, tests included.
fn too_much(text: &str, may_use: &[&str]) -> Vec<String> {
    let manifest: toml::Table = text.parse().expect("TOML");
    let tables = ["dependencies", "dev-dependencies", "build-dependencies"];
    let named = tables.into_iter().filter_map(|kind| Some((kind, manifest.get(kind)?.as_table()?)));
    let named = named.flat_map(|(kind, table)| table.keys().map(move |name| (kind, name.as_str())));
    // Tests may use the harness. The product may not.
    let named = named.filter(|it| *it != ("dev-dependencies", "watchword-harness"));
    let ours = named.filter_map(|(_, name)| name.strip_prefix("watchword-"));
    ours.filter(|name| !may_use.contains(name)).map(str::to_owned).collect()
}

#[test]
fn crates_use_only_those_below_them() {
    for (at, (name, path, may_use)) in CRATES.iter().enumerate() {
        let below: BTreeSet<&str> = CRATES.iter().take(at).map(|(name, ..)| *name).collect();
        assert!(may_use.iter().all(|used| below.contains(used)), "{name} is in the wrong place");
        let manifest =
            fs::read_to_string(root().join(path).join("Cargo.toml")).expect("a manifest");
        assert_eq!(too_much(&manifest, may_use), Vec::<String>::new(), "{name} uses too much");
    }
    let manifest = fs::read_to_string(root().join("Cargo.toml")).expect("a manifest");
    let manifest: toml::Table = manifest.parse().expect("TOML");
    let members = manifest.get("workspace").and_then(|table| table.get("members")?.as_array());
    for member in members.expect("the workspace has members") {
        let member = member.as_str().expect("a path");
        let is_known = CRATES.iter().any(|(_, path, _)| *path == member);
        assert!(is_known || member.starts_with("tests/"), "{member} has no place: give it one");
    }
}

/// All crates that `name` may use, directly or through others.
fn reach(name: &str) -> BTreeSet<&'static str> {
    let (_, _, may_use) = CRATES.iter().find(|(known, ..)| *known == name).expect("a known crate");
    may_use.iter().flat_map(|used| reach(used).into_iter().chain([*used])).collect()
}

/// So it builds beside the server, and an edit there does not build it again.
#[test]
fn the_command_line_does_not_reach_the_server() {
    let server = ["admin", "auth", "cluster", "node"];
    for used in reach("cli") {
        assert!(!server.contains(&used) && !used.starts_with("front-"), "cli reaches {used}");
    }
    assert!(reach("front-ldap").contains("cluster"), "the check looks no further than one step");
}

#[test]
fn a_crate_that_uses_one_above_it_is_noticed() {
    let manifest = "[dependencies]\nwatchword-core.workspace = true\ntokio.workspace = true\n\
                    [dev-dependencies]\nwatchword-admin.workspace = true\n";
    assert_eq!(too_much(manifest, &["core"]), ["admin"]);
    assert_eq!(too_much(manifest, &["core", "admin"]), Vec::<String>::new());
    assert_eq!(too_much("[dependencies]\nwatchword-harness.workspace = true", &[]), ["harness"]);
}

fn may_propose(file: &str) -> bool {
    ["src/auth/", "src/admin/", "src/admin_kit/", "src/domain/"]
        .iter()
        .any(|it| file.starts_with(it))
}

/// Who may name the replica besides `auth` and `admin`, and why.
const CLUSTER_USERS: &[(&str, &str)] = &[
    ("src/node/", "opens and closes it, and makes an empty one for a join"),
    ("src/program/host/log_dump.rs", "reads the store of a stopped node"),
];

#[test]
fn the_replica_is_named_only_by_those_who_need_it() {
    let mut unused: BTreeSet<&str> = CLUSTER_USERS.iter().map(|(user, _)| *user).collect();
    for file in sources(&["src"]) {
        if !file.code().replace("watchword_cluster_info", "").contains("watchword_cluster") {
            continue;
        }
        let name = file.name();
        if may_propose(&name) {
            continue;
        }
        let user = CLUSTER_USERS.iter().map(|(user, _)| *user).find(|user| name.starts_with(user));
        unused.remove(user.unwrap_or_else(|| panic!("{name} names the replica")));
    }
    assert!(unused.is_empty(), "no longer needed: {unused:?}");
}

#[test]
fn only_auth_and_admin_propose() {
    for file in sources(&["src"]) {
        let name = file.name();
        let may = may_propose(&name);
        assert!(!file.code().contains(".propose") || may, "{name} proposes");
    }
}

/// Every method of a type may touch all of its fields, so a type must not spread over its crate.
#[test]
fn no_type_of_the_server_has_methods_in_more_than_thirty_files() {
    for (_, path, _) in CRATES.iter().filter(|(_, path, _)| path.starts_with("src/")) {
        let mut files_by_type = BTreeMap::<String, usize>::new();
        for file in sources(&[path]) {
            let types: BTreeSet<_> = file.text.lines().filter_map(implemented_type).collect();
            for name in types {
                *files_by_type.entry(name.to_owned()).or_default() += 1;
            }
        }
        for (name, files) in files_by_type {
            assert!(files <= 30, "{name} has methods in {files} files of {path}: make a component");
        }
    }
}

fn implemented_type(line: &str) -> Option<&str> {
    let head = line.strip_prefix("impl")?.strip_suffix(" {")?;
    let target = head.rsplit_once(" for ").or_else(|| head.split_once(' '))?.1;
    target.split('<').next()
}

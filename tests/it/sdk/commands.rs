//! The command line at a host without a node, after `watchword login`.

use std::collections::BTreeSet;
use std::fs;
use std::path::PathBuf;
use std::time::Instant;

use super::PASSWORD;
use crate::administrators::COMMANDS;
use crate::delivery::app::{address, node, nodes};
use crate::harness::{
    Certificates, KEY, Node, Outcome, PushClouds, may_look_again, run, silence, watchword,
    write_secret,
};

/// Somebody who has signed in at another host.
struct RemoteAdmin {
    home: PathBuf,
}

impl RemoteAdmin {
    /// Signs the owner ann in.
    fn new(node: &Node, certificates: &Certificates) -> Self {
        node.import(&format!("username,password,hotp_key\nann,{PASSWORD},{}\n", KEY.0));
        node.cli(&["admin", "add", "ann", "--role", "owner"]).done();
        let home = certificates.path("home");
        fs::create_dir_all(&home).expect("a folder");
        write_secret(&home.join("secret"), "correct horse battery");
        let ann = Self { home };
        let (server, authority) = (address(node), certificates.authority());
        let login = ["login", &server, "--user", "ann", "--ca-file", &authority];
        assert!(ann.say(&login, "wrong\n").refused().contains("sign-in denied"));
        ann.say(&login, &format!("{PASSWORD}\n{}\n", KEY.passcode(0))).done();
        ann
    }

    fn say(&self, arguments: &[&str], typed: &str) -> Outcome {
        let mut command = watchword();
        command.args(arguments).env("HOME", &self.home).env_remove("XDG_CONFIG_HOME");
        run(command.current_dir(&self.home), typed)
    }
}

#[test]
fn the_stock_has_its_true_total_from_elsewhere() {
    let certificates = Certificates::new();
    let node = node(&certificates, &[]);
    let ann = RemoteAdmin::new(&node, &certificates);
    let tokens =
        format!("serial,hotp_key\n1,{}\n2,{}\n3,{}\n", KEY.of("1").0, KEY.of("2").0, KEY.of("3").0);
    ann.say(&["method", "import", "-"], &tokens).done();
    let list = ["method", "stock", "--limit", "2", "--format", "json"];
    let stock = ann.say(&list, "").json();
    assert_eq!(stock["tokens"].as_array().map(Vec::len), Some(2));
    assert_eq!(stock["total"], 3);
    assert_eq!(stock, node.cli(&list).json());
}

#[test]
fn a_session_does_what_the_role_allows_and_ends_with_it() {
    let certificates = Certificates::new();
    let node = node(&certificates, &[]);
    node.import("username\nold-ann\n");
    node.cli(&["role", "set", "spare-ann", "users.see"]).done();
    node.add_client("ann", "192.0.2.3", &[]);
    let ann = RemoteAdmin::new(&node, &certificates);
    for (_, command) in COMMANDS {
        let command = command.replace("ROLE", "ann");
        ann.say(&command.split(' ').collect::<Vec<_>>(), "").done();
    }
    let changes = node.cli(&["audit", "--by", "ann", "--csv"]).done();
    assert!(changes.contains("user.block") && changes.contains("127.0.0.1"), "{changes}");
    // Her sessions end everywhere at once.
    node.cli(&["admin", "remove", "ann"]).refused();
    assert_eq!(ann.say(&["logout"], "").done(), "signed out");
    ann.say(&["user", "list"], "").refused();
}

/// Commands of a release that need the host of a node: its file, its key or its data.
const LOCAL: [&str; 13] = [
    "audit read",
    "support-bundle",
    "console-code",
    "owner-link",
    "portal",
    "check",
    "delivery",
    "init",
    "join",
    "log dump",
    "recover",
    "restore",
    "serve",
];

/// All other commands of a release, as an owner gives them at another host. What stands behind `=>`
/// is what the command then says, although nobody is there whom the node could ask.
const REMOTE: &str = "
status
members
members edit 3 --priority 5
token create
token list
outbox
outbox --retry
token revoke TOKEN
drain --undo
rekey --rotate
backup all --passphrase-file secret
user add new --group staff
user show new
user list --limit 2
user edit new --full-name New
user disable new
user enable new
user block new --reason lost
user unblock new
user bypass new --reason lost
user history new
user pin new --generate
user alias add new fresh
user alias list new
user alias remove new fresh
user alias use new new
user pass new --reason lost
user pass new --revoke
user reset-guesses new --reason changed
user data new => confirmations
role set readers users.see
role list
admin add new --role readers
admin list
admin remove new
role remove readers
application add sdk shop
key add shop
key list
key remove API_KEY
audit
audit verify
clock
upgrade
user import users.csv
user note new ticket
user hold new --reason leave
user release new
user match users.csv
user bulk unlock new --yes
user connections new
user disconnect new
user delete new --yes
user deleted
user restore new
user delete new --yes
method add jo hotp --key KEY
method invite jo
method list jo
method resync DEVICE PASSCODE NEXT_PASSCODE
method rename DEVICE Spare
method revoke DEVICE
method import tokens.csv
method export tokens --password-file secret
method stock
method find 1001
method short-keys
method assign 1001 jo
method release 1001
application add radius gate --address 192.0.2.7 --secret-file secret
application add radsec tunnel --certificate-name gate.example.org --ca-file CA
application list
application show gate
application edit gate --rate 7
application requests gate
application secret gate
application remove gate
application catalogue
application add from fortigate forti --address 192.0.2.10
application add ldap binds --address 192.0.2.30
application add privacyidea windows --address 192.0.2.0/24
settings set app.url https://localhost
application add adfs farm --federation-service fs.example.org
application adapter farm adapter.zip
application add oidc wiki --redirect-uri https://wiki.example.org/callback
application add saml crm --entity-id https://crm.example.org --consumer-url https://crm.example.org/acs
application add forward-auth site --site https://site.example.org
application add entra microsoft --app-id GUID --tenant GUID --cloud https://127.0.0.1:1
user entra link jo --tenant GUID --object GUID
user entra list jo
user entra unlink jo GUID
signing-key add tokens
signing-key list
signing-key certificate SIGNING_KEY
signing-key activate SIGNING_KEY
signing-key remove SIGNING_KEY => in use
directory add ldap corp --server ldaps://127.0.0.1:1 --template uid={user},dc=example --timeout 1s
directory add radius far --server 127.0.0.1:1 --secret-file secret --timeout 1s
directory add winbind domain --domain EXAMPLE
directory edit ldap corp --timeout 2s
directory edit radius far --timeout 2s
directory edit winbind domain --timeout 2s
directory list
directory test corp jo => refused
directory users corp => cannot list users
directory remove corp
directory connect --server ldaps://127.0.0.1:1 --account reader => refused
directory add ldap staff --server ldaps://127.0.0.1:1 --base dc=example --filter (uid={user}) --timeout 1s
directory accounts staff wiki => refused
directory groups staff vpn => refused
directory ous staff sales => refused
directory ous staff sales => refused
directory servers staff => no servers are available
directory trust staff
directory outage show staff
directory outage set staff --group none --application none => none
directory outage users staff => not found
directory outage drill staff jo => not found
directory outage start staff => not found
directory outage end staff => outage plan
directory outage remove staff => not found
sync add staff --preset openldap
sync edit staff --every 1h
sync pause staff
sync resume staff
sync preview staff => refused
sync run staff => has no sync rules
sync remove staff --yes
scim add okta
scim token okta
sync rule add okta --group vpn --yes
sync rule edit okta 1 --method text --yes
sync rule move okta 2 --to 1 --yes
sync rule remove okta 1 --yes
sync list
sync show okta
sync linked okta
sync skipped okta
sync skipped okta
sync namesakes okta
sync waiting okta
sync approve okta => no users are pending deprovisioning
user unlink jo => is not linked to a sync source
user moving
sync relink okta => only users from a directory
group add partners
group rename partners guests
group role guests helpdesk
group role guests helpdesk --remove
group add-member guests jo
group members guests
group show guests
group list
group link guests okta => specify the group
group sync okta sales => is a SCIM source
group remove-member guests jo
group remove guests
user access jo
user exempt jo --application forti --until never --reason service
user exemptions
user unexempt jo --application forti
policy add spare
policy remove spare
policy add remote --second-factor app,totp
policy edit remote --deny-network 203.0.113.0/24
policy assign remote forti
policy show remote
policy list
application claims wiki jo
recovery approve jo => no such verification or recovery request
recovery reject jo => no such verification or recovery request
recovery request nobody --reason called => not found
recovery list
passkey models
passkey root add CA
passkey root list
passkey root remove 00 => not found
security check
user verify jo => user has no device
user browser list jo
user browser forget jo
user job list
user job show 1-5f0c2a9e7b3d4c61 => job \"1-5f0c2a9e7b3d4c61\" not found
user job start 1-5f0c2a9e7b3d4c61 => job \"1-5f0c2a9e7b3d4c61\" not found
user job stop 1-5f0c2a9e7b3d4c61 => job \"1-5f0c2a9e7b3d4c61\" not found
user job undo 1-5f0c2a9e7b3d4c61 => job \"1-5f0c2a9e7b3d4c61\" not found
site list
site enable-offline Lisbon --hours 8 => site \"Lisbon\" not found
site disable-offline Lisbon => site \"Lisbon\" not found
site enable-offline Lisbon --hours 8 => site \"Lisbon\" not found
site disable-offline Lisbon => site \"Lisbon\" not found
site resume => To confirm, add --yes
site reclaim => no leases to reclaim
site report
campaign add wave --group staff --goal enrol --deadline 2099-03-01 => within two years
campaign edit wave --deadline 2099-03-15 => not found
campaign show wave => not found
campaign list
campaign letters none => not found
campaign remind none => not found
campaign remove wave => not found
gateway list
gateway disconnects
gateway approve none => no disconnects await approval
gateway dismiss none => no disconnects await approval
gateway forget none 192.0.2.10 => not found
gateway block none 192.0.2.10 => not found
gateway unblock none 192.0.2.10 => not found
drill list
drill show => no drill
drill start --site Lisbon => Lisbon
drill stop => no drill
report usage last-month
report evidence
audit review nobody
backup-schedule show
backup-schedule set --hours 6 --passphrase-file secret
backup-schedule add-mirror vault
recovery-key confirm --key-file secret
recovery-key show
recovery-key replace --yes
backup-schedule stop
certificate show
certificate order --accept-terms --directory https://127.0.0.1:1/acme => refused
certificate renew => not managed by ACME
certificate stop
certificate upload CA => private key is missing
certificate eap show
certificate eap upload CA => private key is missing
certificate eap remove
alert dismiss jo
alert list
diagnose
diagnose jo --minutes 5
alert test => no alert recipients
mail preview invitation --user jo
setup
provider add webhook chat --url-file webhook.url
provider add smpp carrier --address 127.0.0.1:1 --account mfa --password-file secret --sender 4711
provider add http texts --url http://127.0.0.1:1/send --form to={to}&text={text}
provider add sip pbx --address 127.0.0.1:1 --sender 4711
provider add voice calls --url https://127.0.0.1:1/calls --account mfa --password-file secret --sender +49302273
provider add webpush browsers --contact mailto:mfa@example.org
provider add apns iphones --key-file APPLE --topic org.example.mfa --team A1B2C3D4E5 --key-id F6G7H8J9K0
provider add fcm androids --service-account GOOGLE
provider add smtp mail --address 127.0.0.1:1 --security none --sender mfa@example.org
provider list
provider test texts +4930123456 => refused
provider remove texts
recording add greeting.wav --language fr
recording list
recording remove greeting --language fr
dictionary add dictionary.acme
dictionary list
dictionary show acme
dictionary find User-Name
dictionary remove acme
settings show
settings get bypass.seconds
settings set bypass.seconds 77
settings plan settings.toml
settings apply settings.toml
settings history
settings rollback REVISION
config export
config plan cluster.toml => bypass.seconds
config apply cluster.toml
sign-ins
test jo => user has no device
transfer 2
transfer 1
replace 3 --yes
remove 2 --yes => remove
";

/// Names of the commands of the last release that take a node's file.
fn released() -> BTreeSet<String> {
    let lines = include_str!("../released/d1a78b4/cli.txt").lines();
    let names =
        lines.filter_map(|it| it.strip_prefix("watchword ")?.strip_suffix(" --config <FILE>"));
    names.map(str::to_owned).collect()
}

/// Whether a command shows records. It must print the same everywhere.
fn only_reads(words: &[&str]) -> bool {
    const VERBS: [&str; 6] = ["list", "show", "get", "find", "history", "stock"];
    matches!(words, ["audit" | "sign-ins" | "upgrade"])
        || (words[0] != "alert" && words.iter().any(|word| VERBS.contains(word)))
}

/// The commands in `REMOTE` that no release has yet.
const UNRELEASED: [&str; 7] = [
    "diagnose",
    "directory outage",
    "gateway block",
    "gateway unblock",
    "backup-schedule add-mirror",
    "outbox",
    "recovery-key",
];

#[test]
fn every_released_command_that_speaks_to_a_node_works_from_elsewhere() {
    let certificates = Certificates::new();
    let clouds = PushClouds::start(&certificates);
    let [first, _second, _third] = nodes(&certificates, &[]);
    let ann = RemoteAdmin::new(&first, &certificates);
    for (name, text) in [
        ("users.csv", "username\nsue\n".to_owned()),
        ("tokens.csv", format!("serial,hotp_key\n1001,{}\n", KEY.of("1001").0)),
        ("settings.toml", "bypass.seconds = 90\n".to_owned()),
        ("cluster.toml", "[settings]\n\"bypass.seconds\" = 91\n".to_owned()),
        ("webhook.url", "https://127.0.0.1:1/alerts".to_owned()),
        ("dictionary.acme", "VENDOR\tAcme\t99999\n".to_owned()),
    ] {
        write_secret(&ann.home.join(name), &text);
    }
    fs::write(ann.home.join("greeting.wav"), silence(1)).expect("written");
    let names = released();
    let mut tried = BTreeSet::new();
    let id_of = |listing: &[&str]| {
        let list = first.cli(&[listing, &["--format", "json"]].concat()).json();
        let last = list.as_array().and_then(|list| list.last()).expect("one");
        last["id"].as_str().expect("an id").to_owned()
    };
    let path = |name: &str| certificates.path(name).display().to_string();
    for line in REMOTE.lines().filter(|line| !line.is_empty()) {
        let (line, said) = line.split_once(" => ").map_or((line, None), |(a, b)| (a, Some(b)));
        let is_named = |name: &&String| line == **name || line.starts_with(&format!("{name} "));
        let name = names.iter().filter(is_named).max_by_key(|name| name.len());
        if !UNRELEASED.iter().any(|command| line.starts_with(command)) {
            tried.insert(name.unwrap_or_else(|| panic!("no release has {line}")).clone());
        }
        let words: Vec<String> = line
            .split(' ')
            .map(|word| match word {
                "KEY" => KEY.of("jo").0.to_owned(),
                "PASSCODE" => KEY.of("jo").passcode(4),
                "NEXT_PASSCODE" => KEY.of("jo").passcode(5),
                "REVISION" => {
                    let history = first.cli(&["settings", "history", "--format", "json"]).json();
                    history[0]["revision"].to_string()
                }
                "TOKEN" => id_of(&["token", "list"]),
                "API_KEY" => id_of(&["key", "list"]),
                "DEVICE" => id_of(&["method", "list", "jo"]),
                "SIGNING_KEY" => id_of(&["signing-key", "list"]),
                "GUID" => "00001111-aaaa-2222-bbbb-3333cccc4444".to_owned(),
                "CA" => certificates.authority(),
                "APPLE" => path("apple.p8"),
                "GOOGLE" => path("google.json"),
                word => word.to_owned(),
            })
            .collect();
        let words: Vec<_> = words.iter().map(String::as_str).collect();
        let outcome = ann.say(&words, "correct horse\n");
        match said {
            None if only_reads(&words) => {
                let (mut remote, begun) = (outcome.done(), Instant::now());
                // An earlier command may have started a job, such as a sync, that is just ending.
                while remote != first.cli(&words).done() {
                    assert!(
                        may_look_again(begun),
                        "{line} prints something else locally: {remote}"
                    );
                    remote = ann.say(&words, "").done();
                }
            }
            None => drop(outcome.done()),
            Some(said) => assert!(outcome.to_string().contains(said), "{line}: {outcome}"),
        }
    }
    drop(clouds);
    tried.extend(LOCAL.map(str::to_owned));
    assert_eq!(tried, names);
}

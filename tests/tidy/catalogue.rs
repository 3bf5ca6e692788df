//! The recipes in the manual are made from the files of the catalogue.

use std::{env, fs};

use toml::{Table, Value};

use crate::files::{files, root};

const ENTRIES: &str = "src/domain/applications/client/catalogue/entries";
const PAGE: &str = "docs/applications/catalogue.md";
/// What follows this line of the page is made here.
const MARK: &str =
    "<!-- The rest is made from the catalogue's files: see develop/extending.md. -->\n";
const GROUPS: [(&str, &str); 6] = [
    ("gateways", "VPN and remote access"),
    ("saml_gateways", "VPN with browser sign-in"),
    ("web", "Web applications"),
    ("systems", "Windows, Linux and Wi-Fi"),
    ("switches", "Switches and routers"),
    ("protocols", "Other applications"),
];
/// The entries whose guides have their steps, and say what was tested.
const GUIDED: [&str; 10] = [
    "adfs",
    "api",
    "entra",
    "forward-auth",
    "ldap",
    "oidc",
    "radius",
    "saml",
    "ssh",
    "windows-logon",
];
const SERVERS: [&str; 2] = ["192.0.2.1", "192.0.2.2"];

#[test]
fn the_manual_has_the_recipes_of_the_catalogue() {
    let page = fs::read_to_string(root().join(PAGE)).expect("the page");
    let (head, _) = page.split_once(MARK).expect("the mark");
    let wanted = format!("{head}{MARK}{}", recipes());
    if env::var_os("WRITE_MANUAL").is_some() {
        return fs::write(root().join(PAGE), wanted).expect("written");
    }
    let differs = page.lines().zip(wanted.lines()).find(|(one, other)| one != other);
    assert!(page == wanted, "{PAGE} is old; run this test with WRITE_MANUAL=1. {differs:?}");
}

/// Other tests run the lines of that guide with a real sshd.
#[test]
fn the_recipe_for_ssh_has_the_lines_of_its_guide() {
    let guide = fs::read_to_string(root().join("docs/applications/ssh.md")).expect("the guide");
    let (_, entry) = entries().into_iter().find(|(id, _)| id == "ssh").expect("the entry");
    let code = list(&entry, "step").flat_map(|step| [text(step, "code"), text(step, "end")]);
    // The guide writes the list of nodes with a loop.
    for line in code.flat_map(str::lines).filter(|line| !line.contains("pam_radius_auth.conf <<")) {
        assert!(
            guide.lines().any(|known| known == line),
            "docs/applications/ssh.md lacks {line:?}"
        );
    }
}

fn entries() -> Vec<(String, Value)> {
    let read = files(&[ENTRIES]).into_iter().map(|file| {
        let name = file.name();
        let id = name.rsplit('/').next().and_then(|it| it.strip_suffix(".toml")).expect("a name");
        let entry: Table = toml::from_str(&file.text).unwrap_or_else(|why| panic!("{name}: {why}"));
        (id.to_owned(), Value::Table(entry))
    });
    let mut all: Vec<_> = read.collect();
    all.sort_by_key(|(_, entry)| text(entry, "title").to_lowercase());
    all
}

fn recipes() -> String {
    let (all, mut parts) = (entries(), Vec::new());
    for (group, heading) in GROUPS {
        parts.push(format!("## {heading}"));
        let members = all.iter().filter(|(_, entry)| text(entry, "group") == group);
        parts.extend(members.flat_map(|(id, entry)| recipe(id, entry)));
    }
    format!("\n{}\n", parts.join("\n\n"))
}

/// The paragraphs about one entry.
fn recipe(id: &str, entry: &Value) -> Vec<String> {
    let kind = text(entry, "kind");
    let timeout = entry.get("policy").and_then(|policy| policy.get("timeout_ms")?.as_integer());
    let seconds = timeout.map_or(if kind == "ldap" { 120 } else { 10 }, |ms| ms / 1_000);
    let tries = seconds.unsigned_abs().div_ceil(25);
    let host = if text(entry, "group") == "web" { "app.example.org" } else { "vpn.example.org" };
    let fill = |text: &str| {
        let text = with_web_values(text, entry, host);
        let text = text.replace("{server1}", SERVERS[0]).replace("{server2}", SERVERS[1]);
        let text = text.replace("{secret}", "SECRET").replace("{secret2}", "SECRET");
        let text = text.replace("{try_seconds}", &(seconds.unsigned_abs() / tries).to_string());
        let text = text.replace("{tries}", &tries.to_string());
        text.replace("{port}", "1812").replace("{timeout}", &seconds.to_string())
    };
    let profile = if entry.get("profile").is_some() { " --connection-profile PROFILE" } else { "" };
    let at_host = format!(" --host {host}{profile}");
    let place = match kind {
        _ if entry.get("host").is_some() => at_host.as_str(),
        _ if has_urls(entry) => "",
        "saml" if matches!(id, "atlassian" | "google-workspace") => {
            " --entity-id ENTITY_ID --consumer-url ACS_URL"
        }
        "oidc" => " --redirect-uri https://app.example.org/callback",
        "saml" => " --metadata-file metadata.xml",
        "entra" => " --app-id APP_ID --tenant TENANT_ID",
        "sdk" => "",
        "adfs" => " --federation-service fs.example.org",
        _ => " --address 192.0.2.10",
    };
    let more = match text(entry, "guide") {
        "" => String::new(),
        guide => format!(" [Learn more](../{guide})."),
    };
    let mut parts = vec![
        format!("### {}", text(entry, "title")),
        format!("{}{more}", text(entry, "summary")),
        format!("```text\nwatchword application add from {id} NAME{place}\n```"),
    ];
    if GUIDED.contains(&id) {
        return parts;
    }
    for (number, step) in (1..).zip(list(entry, "step")) {
        parts.push(format!("{number}. {}", fill(text(step, "text"))));
        let each = [("1", SERVERS[0]), ("2", SERVERS[1])].map(|(number, server)| {
            text(step, "each_server").replace("{server}", server).replace("{number}", number)
        });
        let code = fill(&[text(step, "code"), &each.concat(), text(step, "end")].concat());
        let lines = code.lines().filter(|line| !line.contains("3}"));
        let lines: Vec<_> = lines.map(|line| format!("   {line}")).collect();
        if !lines.is_empty() {
            parts.push(format!("   ```text\n{}\n   ```", lines.join("\n")));
        }
    }
    let notes = list(entry, "notes").filter_map(Value::as_str);
    let notes: Vec<_> = notes.map(|note| format!("* {}", fill(note))).collect();
    parts.extend((!notes.is_empty()).then(|| notes.join("\n")));
    parts.push(evidence(entry.get("evidence").expect("evidence")));
    parts
}

fn has_urls(entry: &Value) -> bool {
    let protocol = entry.get("protocol").and_then(|protocol| protocol.get(text(entry, "kind")));
    protocol.is_some_and(|it| it.get("redirect_uris").or(it.get("consumer_urls")).is_some())
}

/// A text with the placeholders of a web application at `host` filled in.
fn with_web_values(template: &str, entry: &Value, host: &str) -> String {
    let saml = entry.get("protocol").and_then(|protocol| protocol.get("saml"));
    let entity_id = saml.map_or("", |saml| text(saml, "entity_id"));
    let consumer = saml.and_then(|saml| list(saml, "consumer_urls").next()?.as_str());
    template
        .replace("{entity_id}", entity_id)
        .replace("{consumer_url}", consumer.unwrap_or_default())
        .replace("{origin}", &format!("https://{host}"))
        .replace("{profile}", "PROFILE")
        .replace("{client_id}", "NAME")
        .replace("{client_id_string}", "\"NAME\"")
        .replace("{sso}", "https://mfa.example.org/sso")
}

fn evidence(evidence: &Value) -> String {
    let tried = Some(text(evidence, "tried")).filter(|tried| !tried.is_empty());
    let mut lines = vec![format!("**Tested:** {}", tried.unwrap_or("no."))];
    if evidence.get("unconfirmed").is_some() {
        lines.push(format!("**Not verified:** {}", text(evidence, "unconfirmed")));
    }
    let sources = (1..).zip(list(evidence, "sources").filter_map(Value::as_str));
    lines.extend(sources.map(|(number, url)| format!("[Source {number}]({url}).")));
    lines.join("\n")
}

fn text<'a>(table: &'a Value, key: &str) -> &'a str {
    table.get(key).and_then(Value::as_str).unwrap_or_default()
}

fn list<'a>(table: &'a Value, key: &str) -> impl Iterator<Item = &'a Value> + use<'a> {
    table.get(key).and_then(Value::as_array).into_iter().flatten()
}

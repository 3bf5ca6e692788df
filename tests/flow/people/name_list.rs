//! A list selects exactly the users whom it means, or names each line that it cannot place.

use watchword_api::{self as api, GrantView, NameList, SignIn, UserMatches};

use crate::harness::{Outcome as _, Scene, flow, text};

#[derive(Clone, Copy)]
struct Person {
    username: &'static str,
    first: &'static str,
    last: &'static str,
    mail: &'static str,
}

const fn person(
    username: &'static str,
    first: &'static str,
    last: &'static str,
    mail: &'static str,
) -> Person {
    Person { username, first, last, mail }
}

/// Users whom nobody can be mistaken for.
const DISTINCT: [Person; 9] = [
    person("jo", "Jo", "Doe", "jo@example.org"),
    person("akoch", "Ann", "Koch", "ann.koch@example.org"),
    person("soneil", "Seán", "O'Neil", "sean.o'neil@example.org"),
    person("j.mueller", "Jörg", "Müller-Lüdenscheidt", "jm@example.org"),
    person("mvdberg", "Mary Ann", "van der Berg", "mary+it@example.org"),
    person("100234", "太郎", "山田", "yamada@example.org"),
    person("bob", "Robert \"Bob\"", "Miller", "bob@other.example"),
    person("ann-lee", "Ann", "Lee", "ann-lee@example.org"),
    person("annlee", "Annie", "Lee", "annlee@example.org"),
];
const CONFUSABLE: [Person; 9] = [
    person("martin", "Martin", "Weber", "martin.weber@example.org"),
    person("pmartin", "Paul", "Martin", "martin@example.org"),
    person("paul", "Martin", "Paul", "m.paul@example.org"),
    person("jberg", "Jo", "Berg", "jberg@example.org"),
    person("jberg2", "Jo", "Berg", "jberg2@example.org"),
    person("user", "Test", "User", "test@example.org"),
    person("name", "No", "Name", "nn@example.org"),
    person("desk1", "Kim", "Park", "shared@example.org"),
    person("desk2", "Lou", "Park", "shared@example.org"),
];
/// People who are no users, and typing errors.
const STRANGERS: [Person; 5] = [
    person("emartin", "Eve", "Martin", "eve@example.org"),
    person("akohc", "Ann", "Kohc", "ann.kohc@example.org"),
    person("akoch2", "Alex", "Koch", "akoch@example.org"),
    person("wmartin", "Weber", "Martin", "weber@example.org"),
    person("jo2", "Jo", "Partner", "jo@partner.example"),
];
const BOSS: Person = person("boss", "Big", "Boss", "boss@example.org");

impl Person {
    fn name(&self) -> String {
        format!("{} {}", self.first, self.last)
    }

    fn surname_first(&self) -> String {
        format!("{}, {}", self.last, self.first)
    }
}

fn quoted(text: &str) -> String {
    format!("\"{}\"", text.replace('"', "\"\""))
}

/// As Excel writes a cell.
fn cell(text: &str) -> String {
    if text.contains([',', '"']) { quoted(text) } else { text.to_owned() }
}

fn rows(header: &str, people: &[Person], row: fn(&Person) -> String) -> String {
    header.to_owned() + &joined("\n", people, row)
}

fn joined(separator: &str, people: &[Person], item: fn(&Person) -> String) -> String {
    people.iter().map(item).collect::<Vec<_>>().join(separator)
}

/// Pads the columns as a terminal shows them, with `gap` between them.
fn aligned(rows: &[Vec<String>], gap: &str) -> String {
    let width =
        |text: &str| text.chars().map(|it| if it > '\u{2e80}' { 2 } else { 1 }).sum::<usize>();
    let padded = |(column, text): (usize, &String)| {
        let widest = rows.iter().map(|row| width(&row[column])).max().unwrap_or_default();
        text.clone() + &" ".repeat(widest - width(text))
    };
    let line = |row: &Vec<String>| row.iter().enumerate().map(padded).collect::<Vec<_>>().join(gap);
    rows.iter().map(line).collect::<Vec<_>>().join("\n")
}

fn format_table(people: &[Person]) -> String {
    let headings = ["Name", "SamAccountName", "Manager"];
    let mut rows = vec![headings.map(str::to_owned).to_vec()];
    rows.push(headings.map(|it| "-".repeat(it.len())).to_vec());
    rows.extend(people.iter().map(|it| vec![it.name(), it.username.into(), BOSS.name()]));
    format!("\n{}\n\n", aligned(&rows, " "))
}

fn user_list(people: &[Person]) -> String {
    let mut rows = vec![[" USER", "FULL NAME", "STATE"].map(str::to_owned).to_vec()];
    rows.extend(
        people.iter().map(|it| vec![format!(" {}", it.username), it.name(), "enabled".into()]),
    );
    aligned(&rows, "  ")
}

type Writer = fn(&[Person]) -> String;

/// Each of these must read a list of [`DISTINCT`] users exactly.
const STYLES: [(&str, Writer); 20] = [
    ("usernames", |all| rows("", all, |it| it.username.into())),
    ("addresses", |all| rows("", all, |it| it.mail.to_uppercase())),
    ("full names", |all| rows("Leavers in March\n\n", all, Person::name)),
    ("surname first", |all| rows("", all, Person::surname_first)),
    ("Outlook", |all| joined("; ", all, |it| format!("{} <{}>", it.surname_first(), it.mail))),
    ("Outlook, wrapped", |all| joined(";\n", all, |it| format!("{} <{}>", it.name(), it.mail))),
    ("recipients, commas", |all| {
        joined(", ", all, |it| format!("{} <{}>", it.surname_first(), it.mail))
    }),
    ("recipients, quoted", |all| {
        format!("To: {}", joined(", ", all, |it| format!("{:?} <{}>", it.surname_first(), it.mail)))
    }),
    ("addresses, commas", |all| joined(", ", all, |it| it.mail.into())),
    ("CSV, no header", |all| rows("", all, |it| format!("{},{}", it.username, cell(&it.name())))),
    ("CSV, quoted name", |all| {
        rows("", all, |it| format!("{},{}", quoted(&it.surname_first()), it.mail))
    }),
    ("Excel, pasted", |all| rows("", all, |it| format!("{}\tSales\t2027-01-31", it.username))),
    ("Excel, title", |all| {
        let header = "HR report\t\t\n\t\t\nManager\tEmployee\tAddress\n";
        rows(header, all, |it| {
            format!("{}\t{}\t\"Main St 1\nboss\"", BOSS.name(), cell(&it.name()))
        })
    }),
    ("Excel, semicolons", |all| {
        let header = "\u{feff}sep=;\nName;Vorname;E-Mail (Manager)\n";
        rows(header, all, |it| format!("{};{};{}", it.last, cell(it.first), BOSS.mail))
    }),
    ("Excel, commas", |all| {
        let header = "Full name,Manager email,Email\n";
        rows(header, all, |it| format!("{},{},{}", cell(&it.surname_first()), BOSS.mail, it.mail))
    }),
    ("Export-Csv", |all| {
        let header = "#TYPE Selected.Microsoft.ActiveDirectory.Management.ADUser\n\"SamAccountName\",\"Name\"\n";
        rows(header, all, |it| format!("{},{}", quoted(it.username), quoted(&it.name())))
    }),
    ("Format-Table", format_table),
    ("Format-Table, one column", |all| rows("\nName\n----\n", all, Person::name)),
    ("user list", user_list),
    ("console export", |all| {
        let header = "\u{feff}username,full_name,mail,groups,state,detail,methods\n";
        rows(header, all, |it| {
            format!("{},{},{},boss;vpn,enabled,,", it.username, cell(&it.name()), it.mail)
        })
    }),
];

/// These do not say enough, so all of a list may be refused.
const UNCLEAR_STYLES: [(&str, Writer); 7] = [
    ("surname, tab, first name", |all| rows("", all, |it| format!("{}\t{}", it.last, it.first))),
    ("first name, tab, surname", |all| rows("", all, |it| format!("{}\t{}", it.first, it.last))),
    ("surnames", |all| rows("Surname\n", all, |it| it.last.into())),
    ("usernames, commas", |all| joined(", ", all, |it| it.username.into())),
    ("names, semicolons", |all| joined("; ", all, Person::name)),
    ("manager, no header", |all| {
        rows("", all, |it| format!("{},{}", it.mail, BOSS.mail)) + "\nend"
    }),
    ("comma not quoted", |all| {
        rows("Name,Office,Room\n", all, |it| format!("{},Paris", it.surname_first()))
    }),
];

async fn add(at: &Scene, person: &Person, groups: &[&str]) {
    at.user(person.username).in_groups(groups).await;
    let edited = at.edit_user(person.username, |it| {
        it.full_name = Some(person.name());
        it.mail = text(person.mail);
    });
    edited.await.done();
}

async fn add_all(at: &Scene) {
    for person in DISTINCT.iter().chain(&CONFUSABLE).chain([&BOSS]) {
        add(at, person, &[]).await;
    }
}

fn request(list: &str) -> api::MatchUsers {
    api::MatchUsers { body: NameList { lines: list.lines().map(str::to_owned).collect() } }
}

fn usernames(found: &UserMatches) -> Vec<&str> {
    found.users.iter().map(|user| &*user.username).collect()
}

/// Returns whether the list was read exactly. If not, it must have been refused.
async fn reads_back(at: &Scene, people: &[Person], write: Writer) -> bool {
    let list = write(people);
    let found = at.perform(request(&list)).await.done();
    let meant: Vec<_> = people.iter().map(|it| it.username).collect();
    let selected = usernames(&found);
    assert!(selected.iter().all(|it| meant.contains(it)), "wrong user in {selected:?}:\n{list}");
    if found.unmatched.is_empty() {
        assert_eq!(selected, meant, "no line was named:\n{list}");
    }
    found.unmatched.is_empty()
}

#[test]
fn random_selection_in_each_style_is_read_exactly_or_refused() {
    const CASES: usize = 60;
    flow(async |at| {
        add_all(&at).await;
        let mut random = fastrand::Rng::with_seed(1);
        let users = [&DISTINCT[..], &CONFUSABLE].concat();
        let anybody = [&users[..], &STRANGERS].concat();
        for (place, (style, write)) in STYLES.into_iter().chain(UNCLEAR_STYLES).enumerate() {
            let mut exact = [0; 3];
            for (count, pool) in exact.iter_mut().zip([&DISTINCT[..], &users, &anybody]) {
                for _ in 0..CASES {
                    let mut people = pool.to_vec();
                    random.shuffle(&mut people);
                    people.truncate(random.usize(1..=5));
                    let is_exact = reads_back(&at, &people, write).await;
                    let is_clear = place < STYLES.len() && pool.len() == DISTINCT.len();
                    assert!(is_exact || !is_clear, "{style} was refused:\n{}", write(&people));
                    *count += usize::from(is_exact);
                }
            }
            let [distinct, namesakes, strangers] = exact;
            println!(
                "{style}: exact of {CASES}: {distinct}; with namesakes {namesakes}; with strangers {strangers}"
            );
        }
    });
}

#[test]
fn each_line_that_could_mean_somebody_else_is_named() {
    let cases: [(&str, &[&str], &[u64]); 18] = [
        ("Full name,Email\n\"Martin, Paul\",martin@example.org", &["pmartin"], &[]),
        ("Martin, Paul\nPaul, Martin\nmartin", &["pmartin", "paul", "martin"], &[]),
        ("Martin\nmartin, paul\nMartin, Eve", &[], &[1, 2, 3]),
        (
            "Username,Email\njo,ann.koch@example.org\nakoch,\n,jo@example.org",
            &["akoch", "jo"],
            &[2],
        ),
        ("Username,Name\njo,Jon Stranger\nakoch,Ann Koch", &["akoch"], &[2]),
        ("Name\tEmail\nJo Berg\tjberg2@example.org\nJo Berg\t", &["jberg2"], &[3]),
        ("Jo Doe, Ann Koch <ann.koch@example.org>", &[], &[1]),
        ("Jo Doe; Ann Koch <ann.koch@example.org>; eve@example.org", &["jo", "akoch"], &[1]),
        ("jo@example.org Ann Koch <ann.koch@example.org>", &[], &[1]),
        ("Test\tUser", &[], &[1]),
        ("eve, user, jo", &[], &[1]),
        ("user\njo", &["jo"], &[1]),
        ("jo\nuser\nname", &["jo", "user", "name"], &[]),
        ("Username\nuser\nname", &["user", "name"], &[]),
        ("Ann Koch\nUsername\njo", &["jo"], &[1]),
        ("Manager,Colleague\nboss,jo", &[], &[2]),
        ("\"jo\nakoch\nbob\"\npaul", &["paul"], &[1, 2, 3]),
        ("DisplayName\n-----------\nAnn Koch...\nJo Doe", &["jo"], &[3]),
    ];
    flow(async move |at| {
        add_all(&at).await;
        for (list, users, lines) in cases {
            let found = at.perform(request(list)).await.done();
            let named: Vec<_> = found.unmatched.iter().map(|it| it.line).collect();
            assert_eq!(
                (&*usernames(&found), &*named),
                (users, lines),
                "{list}\n{:?}",
                found.unmatched
            );
        }
    });
}

#[test]
fn hidden_user_keeps_a_name_ambiguous_and_is_never_named() {
    flow(async |at| {
        let [martin, pmartin, _, jberg, jberg2, ..] = CONFUSABLE;
        for (person, group) in
            [(martin, "east"), (jberg, "east"), (pmartin, "west"), (jberg2, "west")]
        {
            add(&at, &person, &[group]).await;
        }
        let passcode = Some(at.user("desk").with_password("horse").with_hotp().await.passcode(0));
        let body = GrantView { role: "helpdesk".to_owned(), groups: vec!["east".to_owned()] };
        at.perform(api::AddAdministrator { user: "desk".to_owned(), body }).await.done();
        let username = "desk".to_owned();
        let sign_in = SignIn { username, password: text("horse"), passcode, ..SignIn::default() };
        let desk = at.sign_in(sign_in).await;
        let answer = async |list: &str| {
            let found = at.perform_as(&desk, request(list)).await.done();
            let reasons: Vec<_> = found.unmatched.iter().map(|it| it.reason.clone()).collect();
            (usernames(&found).join(" "), reasons.join(" "))
        };
        for list in ["Jo Berg", "Martin", "Martin, Paul", "martin,paul", "martin@example.org"] {
            let (users, reason) = answer(list).await;
            assert_eq!(users, "", "{list}");
            assert!(!reason.contains("jberg2") && !reason.contains("pmartin"), "{reason}");
        }
        for hidden in ["pmartin", "Paul Martin", "jberg2@example.org"] {
            assert_eq!(answer(hidden).await, answer("nobody").await);
            assert_eq!(
                answer(&format!("jberg\t{hidden}")).await.0.is_empty(),
                hidden.contains('@')
            );
        }
        assert_eq!(answer("Jo Berg <jberg@example.org>").await.0, "jberg");
    });
}

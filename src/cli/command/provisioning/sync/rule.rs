//! `sync rule …`: the ordered rules of a source. They count from 1.

use clap::{ArgGroup, Args, Subcommand};
use watchword_api::{EntryName, RuleSpec, RuleView, SourceEdit};
use watchword_core::user::Method;

use super::change::{Change, ChangeArgs};
use crate::terminal::output::{Listing, counted, table};
use crate::terminal::value_parser::yes_or_no;
use crate::{Done, Failure};

#[derive(Subcommand)]
pub enum RuleCommand {
    /// Add a sync rule
    Add(AddRuleArgs),
    /// Edit a sync rule
    Edit(EditRuleArgs),
    /// Reorder a sync rule; the first rule that matches a user applies
    Move(MoveRuleArgs),
    /// Remove a sync rule; users who match no other rule are deprovisioned
    Remove(RemoveRuleArgs),
}

#[derive(Args)]
#[command(
    group = ArgGroup::new("who").args(["everybody", "unit", "group", "filter"]).required(true).multiple(true),
    after_help = "Examples:\n  \
    watchword sync rule add corp --group 'VPN Users' --assign-group vpn --phone mobile --invite\n  \
    watchword sync rule add corp --ou Berlin --language de --at 1\n  \
    watchword sync rule add corp --ou 'Service Accounts' --exclude\n\n\
    To list the available groups and OUs, use `directory groups` and `directory ous`."
)]
pub struct AddRuleArgs {
    #[command(flatten)]
    change: ChangeArgs,
    #[command(flatten)]
    fields: RuleFields,
    /// Position of the new rule [default: last, but before any rule that matches all users; with --exclude,
    /// before the rules that include users]
    #[arg(long, value_name = "NUMBER")]
    at: Option<usize>,
}

#[derive(Args)]
#[command(after_help = "Example:\n  watchword sync rule edit corp 2 --method text --invite no\n\n\
    Omitted options keep their current values. An empty value clears --filter, --assign-group or --phone.")]
pub struct EditRuleArgs {
    #[command(flatten)]
    change: ChangeArgs,
    /// Rule number, from `sync show`
    number: usize,
    #[command(flatten)]
    fields: RuleFields,
}

#[derive(Args)]
#[command(after_help = "Example:\n  watchword sync rule move corp 3 --to 1")]
pub struct MoveRuleArgs {
    #[command(flatten)]
    change: ChangeArgs,
    /// Rule number, from `sync show`
    number: usize,
    /// New position
    #[arg(long, value_name = "NUMBER")]
    to: usize,
}

#[derive(Args)]
#[command(after_help = "Example:\n  watchword sync rule remove corp 2")]
pub struct RemoveRuleArgs {
    #[command(flatten)]
    change: ChangeArgs,
    /// Rule number, from `sync show`
    number: usize,
}

#[derive(Args, Default)]
struct RuleFields {
    /// Match all users
    #[arg(long, conflicts_with_all = ["unit", "group", "filter"])]
    everybody: bool,
    /// Match users in this OU or container and its subtree (name or DN)
    #[arg(long = "ou", value_name = "OU", conflicts_with = "group")]
    unit: Option<String>,
    /// Match members of this directory group (name or DN)
    #[arg(long)]
    group: Option<String>,
    /// Include members of nested groups [default: yes]
    #[arg(long, value_name = "yes|no", value_parser = yes_or_no(), num_args = 0..=1, default_missing_value = "yes")]
    nested: Option<bool>,
    /// Restrict the rule to users who match this LDAP filter
    #[arg(long)]
    filter: Option<String>,
    /// Do not sync matching users; those who are already synced are deprovisioned [default: no]
    #[arg(long, value_name = "yes|no", value_parser = yes_or_no(), num_args = 0..=1, default_missing_value = "yes")]
    exclude: Option<bool>,
    /// Add matching users to this Watchword group; can be repeated
    #[arg(long = "assign-group", value_name = "GROUP")]
    groups: Option<Vec<String>>,
    /// Import a phone number from this attribute, such as mobile; can be repeated
    #[arg(long = "phone", value_name = "ATTRIBUTE")]
    phones: Option<Vec<String>>,
    /// Two-letter language code for matching users, or `any` to use the user.language setting
    #[arg(long)]
    language: Option<String>,
    /// Default method for matching users
    #[arg(long, value_parser = ["app", "call", "text", "passcode", "any"])]
    method: Option<String>,
    /// Send an invitation email to new users [default: no]
    #[arg(long, value_name = "yes|no", value_parser = yes_or_no(), num_args = 0..=1, default_missing_value = "yes")]
    invite: Option<bool>,
}

pub(super) fn run(command: RuleCommand) -> Done {
    match command {
        RuleCommand::Add(AddRuleArgs { change, fields, at }) => {
            let rule = fields.applied_to(RuleSpec::default())?;
            change_rules(change, |rules| insert(rules, rule, at))
        }
        RuleCommand::Edit(EditRuleArgs { change, number, fields }) => {
            change_rules(change, |rules| {
                let rule = take(rules, number)?;
                insert(rules, fields.applied_to(rule)?, Some(number))
            })
        }
        RuleCommand::Move(MoveRuleArgs { change, number, to }) => change_rules(change, |rules| {
            let rule = take(rules, number)?;
            insert(rules, rule, Some(to))
        }),
        RuleCommand::Remove(RemoveRuleArgs { change, number }) => {
            change_rules(change, |rules| take(rules, number).map(drop))
        }
    }
}

fn change_rules(args: ChangeArgs, edit: impl FnOnce(&mut Vec<RuleSpec>) -> Done) -> Done {
    let change = Change::begin(args)?;
    let mut rules = change.rules();
    edit(&mut rules)?;
    change.finish(SourceEdit { rules: Some(rules), ..SourceEdit::default() })
}

fn take(rules: &mut Vec<RuleSpec>, number: usize) -> Result<RuleSpec, Failure> {
    if !(1..=rules.len()).contains(&number) {
        let rules = counted(rules.len(), "rule");
        return Err(Failure::new(format!("rule {number} not found: the sync source has {rules}")));
    }
    Ok(rules.remove(number - 1))
}

fn insert(rules: &mut Vec<RuleSpec>, rule: RuleSpec, number: Option<usize>) -> Done {
    let last = rules.len() + 1;
    let number = number.unwrap_or(rule.default_place(rules) + 1);
    if !(1..=last).contains(&number) {
        return Err(Failure::new(format!(
            "invalid rule position {number}: must be between 1 and {last}"
        )));
    }
    rules.insert(number - 1, rule);
    Ok(())
}

impl RuleFields {
    fn applied_to(self, old: RuleSpec) -> Result<RuleSpec, Failure> {
        let old = if self.exclude == Some(true) { old.into_exclusion() } else { old };
        let empties_filter = self.filter.as_ref().is_some_and(|filter| filter.trim().is_empty());
        let selects_anew = self.everybody || self.unit.is_some() || self.group.is_some();
        let nested = self.nested.unwrap_or(old.nested || old.group.is_none());
        let (container, group) = match selects_anew {
            true => (self.unit.map(EntryName::named), self.group.map(EntryName::named)),
            false => (old.container, old.group),
        };
        let filter = self.filter.or(old.filter.filter(|_| !self.everybody));
        let filled =
            |texts: Vec<String>| texts.into_iter().filter(|text| !text.is_empty()).collect();
        let rule = RuleSpec {
            nested: nested && group.is_some(),
            container,
            group,
            filter: filter.filter(|_| !empties_filter),
            exclude: self.exclude.unwrap_or(old.exclude),
            groups: self.groups.map_or(old.groups, filled),
            phones: self.phones.map_or(old.phones, filled),
            language: self.language.or(old.language).filter(|language| language != "any"),
            method: self.method.map_or(old.method, |method| Method::parse(&method)),
            invite: self.invite.unwrap_or(old.invite),
        };
        // An empty variable in a script must not bring in the whole directory.
        if empties_filter && rule.matches_everybody() {
            return Err(Failure::new(
                "without a filter, the rule would match all users; if this is intended, use \
                 --everybody",
            ));
        }
        Ok(rule)
    }
}

pub(super) fn listed(rules: &[RuleView]) -> Listing {
    let mut table = table(&["RULE", "SCOPE", "ASSIGNMENTS", "USERS"]);
    table.add_rows((1_usize..).zip(rules).map(|(number, RuleView { rule, people })| {
        let people = if rule.exclude { String::new() } else { people.to_string() };
        [number.to_string(), matched(rule), given(rule), people]
    }));
    table
}

fn matched(rule: &RuleSpec) -> String {
    if rule.matches_everybody() {
        return "all users".to_owned();
    }
    let members = if rule.nested { "members" } else { "direct members" };
    let parts = [
        rule.container.as_ref().map(|unit| format!("users in {}", unit.name)),
        rule.group.as_ref().map(|group| format!("{members} of {}", group.name)),
        rule.filter.as_ref().map(|filter| format!("filter {filter}")),
    ];
    parts.into_iter().flatten().collect::<Vec<_>>().join("; ")
}

fn given(rule: &RuleSpec) -> String {
    let list = |what: &str, texts: &[String]| {
        (!texts.is_empty()).then(|| format!("{what} {}", texts.join(", ")))
    };
    let parts = [
        rule.exclude.then(|| "excluded from sync".to_owned()),
        list("groups", &rule.groups),
        list("phones from", &rule.phones),
        rule.language.as_ref().map(|language| format!("language {language}")),
        rule.method.map(|method| format!("method {}", method.name())),
        rule.invite.then(|| "invitation".to_owned()),
    ];
    parts.into_iter().flatten().collect::<Vec<_>>().join("; ")
}

#[cfg(test)]
mod tests {
    use super::*;

    fn of_group(name: &str) -> RuleSpec {
        let fields = RuleFields { group: Some(name.to_owned()), ..RuleFields::default() };
        fields.applied_to(RuleSpec::default()).expect("a rule")
    }

    #[test]
    fn an_empty_filter_makes_no_rule_for_everybody() {
        let fields = RuleFields { filter: Some(" ".to_owned()), ..RuleFields::default() };
        assert!(fields.applied_to(RuleSpec::default()).is_err());
    }

    #[test]
    fn a_new_rule_goes_where_it_can_apply() {
        let mut rules = vec![of_group("a")];
        for (rule, number) in
            [(RuleSpec::default(), None), (of_group("b"), None), (of_group("c"), Some(1))]
        {
            insert(&mut rules, rule, number).expect("a place");
        }
        let order: Vec<_> = rules.iter().map(matched).collect();
        assert_eq!(order, ["members of c", "members of a", "members of b", "all users"]);
        for number in [0, 6] {
            assert!(insert(&mut rules, of_group("d"), Some(number)).is_err());
            assert!(take(&mut rules, number).is_err());
        }
    }

    #[test]
    fn an_exclusion_gives_nothing_and_goes_before_the_rules_that_include() {
        let mut rules = vec![of_group("staff")];
        for name in ["robots", "guests"] {
            let old = RuleSpec { invite: true, ..of_group(name) };
            let fields = RuleFields { exclude: Some(true), ..RuleFields::default() };
            insert(&mut rules, fields.applied_to(old).expect("a rule"), None).expect("a place");
        }
        let order: Vec<_> = rules.iter().map(matched).collect();
        assert_eq!(order, ["members of robots", "members of guests", "members of staff"]);
        assert_eq!(given(&rules[0]), "excluded from sync");
    }

    #[test]
    fn an_edit_keeps_what_it_does_not_name_and_an_empty_value_takes_away() {
        let old = RuleSpec {
            group: Some(EntryName { name: "CN=VPN".to_owned(), id: Some("7".to_owned()) }),
            filter: Some("(mobile=*)".to_owned()),
            groups: vec!["vpn".to_owned()],
            method: Some(Method::Text),
            invite: true,
            ..RuleSpec::default()
        };
        assert_eq!(RuleFields::default().applied_to(old.clone()).expect("a rule"), old);
        let fields = RuleFields {
            filter: Some(String::new()),
            groups: Some(vec![String::new()]),
            method: Some("any".to_owned()),
            ..RuleFields::default()
        };
        let rule = fields.applied_to(old).expect("a rule");
        assert_eq!([matched(&rule), given(&rule)], ["direct members of CN=VPN", "invitation"]);
    }
}

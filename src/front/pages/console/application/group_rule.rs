//! Other second factors for the members of some groups: their part of an application's form.

use std::collections::BTreeSet;

use watchword_api::{
    AllowedMethods, ClientView, CountPeople, FACTOR_GROUPS_MAX, GroupMethods, SecondFactor, TextOf,
    UserStatus,
};
use watchword_sign_in::PageError;

use crate::console::application::policy::{NOTHING_TICKED, PolicyChoices, demanded};
use crate::console::component::{Field, FieldOption, headcount};
use crate::console::shared::form_data::FormData;
use crate::console::shared::request::ConsoleRequest;
use crate::console::shared::url::segment;

/// With more groups, the form has a search for them.
const GROUPS_LISTED_MAX: usize = 50;
/// The names of the fields of a new rule.
const NEW_GROUP: &str = "new-group";
pub(super) const NEW_RULE: &str = "new-rule";

/// The rules of an application, in their order.
pub(super) struct GroupRules(Vec<GroupMethods>);

/// The field of a rule in which no method is ticked.
pub(super) struct UntickedRule(pub(super) String);

impl From<UntickedRule> for PageError {
    fn from(UntickedRule(field): UntickedRule) -> Self {
        Self::refused(NOTHING_TICKED).in_field(&field)
    }
}

impl GroupRules {
    pub(super) fn of(client: &ClientView) -> Self {
        let rules = client.second_factor_of.iter().flat_map(TextOf::parse);
        // A second rule for a group never applies.
        let mut seen = BTreeSet::new();
        Self(rules.filter(|rule| seen.insert(rule.group.clone())).collect())
    }

    /// The groups that have a rule.
    pub(super) fn groups(&self) -> impl Iterator<Item = &str> {
        self.0.iter().map(|rule| rule.group.as_str())
    }

    /// A choice and its ticks for each rule, and the same for a new one.
    pub(super) async fn fields(
        &self,
        cx: &ConsoleRequest,
        choices: PolicyChoices,
    ) -> Result<Vec<Field>, PageError> {
        let pair = |name: &str,
                    label: &str,
                    now: AllowedMethods,
                    more: Option<(&'static str, &'static str)>| {
            let now = TextOf::new(now);
            let (demand, ticks) = choices.demand_and_ticks(&now, &ticks_of(name));
            let options = choices.demands().map(|(word, label, _)| (word, label)).chain(more);
            [Field::choice(name, label, options).value(demand), ticks.only_if(name, "some")]
        };
        let mut fields = Vec::new();
        for GroupMethods { group, methods } in &self.0 {
            let (label, remove) =
                (format!("Members of {group}"), ("remove", "Remove group policy"));
            fields.extend(pair(&field_of(group), &label, methods.clone(), Some(remove)));
        }
        if let Some(group) = self.group_field(cx).await? {
            fields.push(group);
            fields.extend(pair(
                NEW_RULE,
                "Allowed methods",
                AllowedMethods(SecondFactor::Any),
                None,
            ));
            let places = [
                ("last", "Existing policies take precedence"),
                ("first", "New policy takes precedence"),
            ];
            let place = Field::choice("new-place", "Priority for users in multiple groups", places);
            fields.extend((!self.0.is_empty()).then(|| place.value("last")));
        }
        Ok(match self.0.is_empty() {
            true => Field::folded("Group policies", fields),
            false => Field::section("Group policies", fields),
        })
    }

    /// The groups that can get a rule. `None`: there is none, or no room.
    async fn group_field(&self, cx: &ConsoleRequest) -> Result<Option<Field>, PageError> {
        let mut groups = cx.call_if_allowed(CountPeople {}).await?.unwrap_or_default().groups;
        groups.retain(|group, _| self.0.iter().all(|rule| rule.group != *group));
        if groups.is_empty() || self.0.len() >= FACTOR_GROUPS_MAX {
            return Ok(None);
        }
        let (label, form) = ("Group for new policy", cx.form());
        let words = form.search(NEW_GROUP).to_lowercase();
        let found = groups.iter().filter(|(group, _)| group.to_lowercase().contains(&words));
        let found = found.take(GROUPS_LISTED_MAX).map(|(group, people)| {
            let people = headcount(people.of(UserStatus::NotDisabled));
            FieldOption::from((group, format!("{group} ({people})")))
        });
        let options: Vec<_> = [("", "None").into()].into_iter().chain(found).collect();
        let chosen = form.given(NEW_GROUP).map(|group| (group, group).into());
        Ok(Some(match groups.len() <= GROUPS_LISTED_MAX {
            true => Field::choice(NEW_GROUP, label, options),
            false => Field::picker(NEW_GROUP, label, chosen, options),
        }))
    }

    /// The rules in a form. `None`: they are the same as now.
    pub(super) fn read(
        &self,
        form: &FormData,
    ) -> Result<Option<Vec<TextOf<GroupMethods>>>, UntickedRule> {
        let rule = |group: &str, name: &str| {
            let methods = demanded(form.get(name), &form.ticked(&ticks_of(name)));
            let methods = methods.ok_or_else(|| UntickedRule(ticks_of(name)))?;
            Ok::<_, UntickedRule>(GroupMethods { group: group.to_owned(), methods })
        };
        let mut rules = Vec::new();
        for now in &self.0 {
            let name = field_of(&now.group);
            match form.get(&name) {
                "" => rules.push(now.clone()),
                "remove" => {}
                _ => rules.push(rule(&now.group, &name)?),
            }
        }
        let is_new = |group: &&str| self.groups().all(|ruled| ruled != *group);
        if let Some(group) = form.given(NEW_GROUP).filter(is_new) {
            let place = if form.get("new-place") == "first" { 0 } else { rules.len() };
            rules.insert(place, rule(group, NEW_RULE)?);
        }
        Ok((rules != self.0).then(|| rules.into_iter().map(TextOf::new).collect()))
    }
}

/// Fields are named by group, so that they stay right if somebody else removes a rule.
pub(super) fn field_of(group: &str) -> String {
    format!("rule-{}", segment(group))
}

fn ticks_of(rule: &str) -> String {
    format!("factors-of-{rule}")
}

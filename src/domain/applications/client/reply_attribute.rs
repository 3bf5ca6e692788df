//! Lists, adds and removes single reply attributes of a client.

use watchword_admin_kit::find::find_client;
use watchword_admin_kit::{AdminError, Caller, Handler, Result};
use watchword_api::{self as api, ReplyAttribute, ReplyEdit};
use watchword_base::compiled_here;
use watchword_core::client::Client;
use watchword_core::client::reply_rule::{ReplyPolicy, ReplyRule};
use watchword_core::command::{EditClient, PutClient, RecordVersion};
use watchword_core::history::secret::HIDDEN;
use watchword_radius::dictionary::{Dictionary, FormattedAttribute};

use super::dictionary::names;
use super::protocol::changed_protocol;
use crate::Applications;

#[compiled_here]
impl Handler<api::ListReplyAttributes> for Applications {
    async fn handle(
        &self,
        caller: &Caller,
        op: api::ListReplyAttributes,
    ) -> Result<Vec<ReplyAttribute>> {
        let state = caller.state_for(api::ListReplyAttributes::NEEDS).await?;
        let (names, reply) = (names(&state)?, reply_of(find_client(&state, &op.name)?.1)?);
        let of_rule = |rule: &ReplyRule| {
            names.show(&rule.attributes).iter().map(|one| view(rule, one)).collect::<Vec<_>>()
        };
        Ok(reply.rules.iter().flat_map(of_rule).collect())
    }
}

#[compiled_here]
impl Handler<api::EditReplyAttributes> for Applications {
    async fn handle(&self, caller: &Caller, op: api::EditReplyAttributes) -> Result<()> {
        caller
            .change(|state| {
                let (id, client) = find_client(state, &op.name)?;
                let rules = edited(&*names(state)?, reply_of(client)?.rules.to_vec(), &op.body)?;
                let mut fields = changed_protocol(caller, state, id, client, None, "")?;
                if let Some(reply) = fields.reply_mut() {
                    *reply = ReplyPolicy { rules: rules.into(), ..reply_of(client)?.clone() };
                }
                let (name, policy) = (client.name.clone(), client.policy.clone());
                let put = PutClient { id, name, policy, pace: client.pace, fields };
                Ok((RecordVersion::client(state, id), EditClient(put).into()))
            })
            .await
    }

    async fn recall(&self, _: &Caller, _: api::EditReplyAttributes) -> Result<()> {
        Ok(())
    }
}

fn reply_of(client: &Client) -> Result<&ReplyPolicy> {
    client.kind.reply().ok_or_else(|| {
        let name = &client.name;
        AdminError::invalid(format!(
            "application {name} cannot have reply attributes; they apply only to RADIUS"
        ))
    })
}

fn edited(
    names: &Dictionary,
    mut rules: Vec<ReplyRule>,
    edit: &ReplyEdit,
) -> Result<Vec<ReplyRule>> {
    let bytes = |name: &str, value: &str| {
        names
            .parse(&format!("{name}={value}"))
            .map_err(|error| AdminError::field("value", error.to_string()))
    };
    if let Some(unwanted) = &edit.remove {
        let found = rules.iter_mut().find_map(|rule| {
            let mut shown = names.show(&rule.attributes);
            shown.remove(shown.iter().position(|one| view(rule, one) == *unwanted)?);
            Some((rule, shown))
        });
        let (rule, rest) = found.ok_or_else(|| AdminError::NotFound {
            what: "reply attribute",
            name: unwanted.name.clone(),
        })?;
        let rest = rest.iter().map(|one| bytes(&one.name, &one.value));
        rule.attributes = rest.collect::<Result<Vec<_>, _>>()?.concat().into();
        rules.retain(|rule| !rule.attributes.is_empty());
    }
    if let Some(ReplyAttribute { group, name, value }) = &edit.add {
        let (group, new) = (group.as_deref().map(str::trim), bytes(name, value)?);
        match rules.last_mut().filter(|last| last.group.as_deref() == group) {
            Some(last) => last.attributes = [&*last.attributes, new.as_slice()].concat().into(),
            None => rules.push(ReplyRule { group: group.map(Into::into), attributes: new.into() }),
        }
    }
    Ok(rules)
}

fn view(rule: &ReplyRule, shown: &FormattedAttribute) -> ReplyAttribute {
    ReplyAttribute {
        group: rule.group.as_deref().map(str::to_owned),
        name: shown.name.clone(),
        value: if shown.is_secret { HIDDEN.to_owned() } else { shown.value.clone() },
    }
}

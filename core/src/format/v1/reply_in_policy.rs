//! Formats 1 and 2 have the reply of a client in the middle of its policy.
//!
//! They have it for programs, too, where it is always empty: no release lets an administrator set it.

use crate::client::reply_rule::ReplyPolicy;
use crate::client::{Client, ClientKind, ClientPolicy};
use crate::command::{ClientFields, PutClient};
use crate::format::Format;
use crate::format::bytes::{Malformed, Reader, Writer};
use crate::format::description::Description;
use crate::format::layout::Earlier;
use crate::format::stored::Stored;

/// Stores clients in that way.
pub(in crate::format) struct ReplyInPolicy;

impl Earlier<Client> for ReplyInPolicy {
    fn write(client: &Client, out: &mut Writer) -> bool {
        // A table of the snapshot has `valid_since`.
        let Client { name, revision, policy, pace, kind, valid_since: _ } = client;
        name.write(out);
        revision.write(out);
        write_policy(policy, kind.reply(), out);
        pace.write(out);
        kind.write(out);
        true
    }

    fn read(input: &mut Reader<'_>) -> Result<Option<Client>, Malformed> {
        let (name, revision) = input.read()?;
        let (policy, reply) = read_policy(input)?;
        let (pace, mut kind): (_, ClientKind) = input.read()?;
        if let Some(place) = kind.reply_mut() {
            *place = reply;
        }
        Ok(Some(Client { name, revision, policy, pace, kind, valid_since: None }))
    }

    fn describe(client: &Client, format: Format, plain: Description) -> Description {
        with_reply(plain, client.kind.reply(), format)
    }
}

impl Earlier<PutClient> for ReplyInPolicy {
    fn write(put: &PutClient, out: &mut Writer) -> bool {
        let PutClient { id, name, policy, pace, fields } = put;
        id.write(out);
        name.write(out);
        write_policy(policy, fields.reply(), out);
        pace.write(out);
        fields.write(out);
        true
    }

    fn read(input: &mut Reader<'_>) -> Result<Option<PutClient>, Malformed> {
        let (id, name) = input.read()?;
        let (policy, reply) = read_policy(input)?;
        let (pace, mut fields): (_, ClientFields) = input.read()?;
        if let Some(place) = fields.reply_mut() {
            *place = reply;
        }
        Ok(Some(PutClient { id, name, policy, pace, fields }))
    }

    fn describe(put: &PutClient, format: Format, plain: Description) -> Description {
        with_reply(plain, put.fields.reply(), format)
    }
}

fn with_reply(client: Description, reply: Option<&ReplyPolicy>, format: Format) -> Description {
    let ReplyPolicy { rules, filter } = reply.cloned().unwrap_or_default();
    client.changing("policy", |policy| {
        policy
            .with("reply_rules", rules.describe(format))
            .with("reply_filter", filter.describe(format))
    })
}

fn write_policy(policy: &ClientPolicy, reply: Option<&ReplyPolicy>, out: &mut Writer) {
    // The layout knows the fields that later formats have added.
    out.need(Format::needed_for(policy));
    let ReplyPolicy { rules, filter } = reply.cloned().unwrap_or_default();
    policy.first_factor.write(out);
    policy.require_user_match.write(out);
    policy.passcode_input.write(out);
    policy.application.write(out);
    policy.second_factor.write(out);
    policy.second_factor_of.write(out);
    policy.trusted_networks.write(out);
    policy.remembering.write(out);
    rules.write(out);
    filter.write(out);
    policy.number_matching.write(out);
    policy.exemptions.write(out);
}

fn read_policy(input: &mut Reader<'_>) -> Result<(ClientPolicy, ReplyPolicy), Malformed> {
    let mut policy = ClientPolicy::new(input.read()?);
    policy.require_user_match = input.read()?;
    policy.passcode_input = input.read()?;
    policy.application = input.read()?;
    policy.second_factor = input.read()?;
    policy.second_factor_of = input.read()?;
    policy.trusted_networks = input.read()?;
    policy.remembering = input.read()?;
    let reply = ReplyPolicy { rules: input.read()?, filter: input.read()? };
    policy.number_matching = input.read()?;
    policy.exemptions = input.read()?;
    Ok((policy, reply))
}

//! `application claims`: what an application would be told about a user.

use clap::Args;
use watchword_api::{ClaimsPreview, ClaimsQuery, PreviewClaims};

use crate::command::applications::clients::warn;
use crate::terminal::output::{FormatArgs, Listing, table};
use crate::{Done, NodeArgs};

#[derive(Args)]
#[command(after_help = "Examples:\n  watchword application claims wiki jo\n  \
                        watchword application claims wiki jo --scope 'openid email'")]
pub struct ClaimsArgs {
    /// Application name
    name: String,
    /// Username
    user: String,
    /// Scopes that an OpenID Connect application requests; can be repeated [default: openid profile email groups]
    #[arg(long = "scope", value_name = "SCOPE")]
    scopes: Option<Vec<String>>,
    #[command(flatten)]
    node: NodeArgs,
    #[command(flatten)]
    format: FormatArgs,
}

pub(crate) fn show(args: ClaimsArgs) -> Done {
    let query = ClaimsQuery { user: Some(args.user), scope: args.scopes.map(|it| it.join(" ")) };
    let preview = args.node.call(PreviewClaims { name: args.name, query })?;
    args.format.print(&preview, listing)?;
    warn(preview.notes.iter().map(|note| &note.text));
    Ok(())
}

fn listing(preview: &ClaimsPreview) -> Listing {
    let mut table = table(&["SENT IN", "NAME", "VALUE"]);
    for part in &preview.parts {
        for claim in &part.claims {
            let name = match &claim.format {
                Some(format) => format!("{} ({format})", claim.name),
                None => claim.name.clone(),
            };
            table.add_row([part.kind.label().to_owned(), name, claim.values_text()]);
        }
    }
    table
}

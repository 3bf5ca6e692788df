//! The options of `user add` and `user edit` for additional attributes.

use clap::Args;
use watchword_api::{AttributeValues, GIVEN_NAME, SURNAME};

#[derive(Args)]
pub(super) struct UserAttributeArgs {
    /// Given name (first name)
    #[arg(long, value_name = "NAME")]
    given_name: Option<String>,
    /// Surname (last name)
    #[arg(long, value_name = "NAME")]
    surname: Option<String>,
    /// Additional attribute for web applications; repeat a name to give it several values. To remove an
    /// attribute, omit the value (NAME=)
    #[arg(long = "attribute", value_name = "NAME=VALUE", value_parser = parse_attribute)]
    attributes: Vec<(String, String)>,
}

impl UserAttributeArgs {
    /// The values by name. `None`: no option was given. Nodes ignore an empty value.
    pub(super) fn values(self) -> Option<AttributeValues> {
        let names = [(GIVEN_NAME, self.given_name), (SURNAME, self.surname)];
        let names = names.into_iter().filter_map(|(name, value)| Some((name.to_owned(), value?)));
        let mut all = AttributeValues::new();
        for (name, value) in names.chain(self.attributes) {
            all.entry(name).or_default().push(value);
        }
        (!all.is_empty()).then_some(all)
    }
}

fn parse_attribute(text: &str) -> Result<(String, String), &'static str> {
    let (name, value) =
        text.split_once('=').ok_or("expected NAME=VALUE, such as department=Sales")?;
    Ok((name.trim().to_owned(), value.to_owned()))
}

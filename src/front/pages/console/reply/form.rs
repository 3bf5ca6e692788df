//! Adds a reply attribute, with a control that fits its type, and filters those of another server.

use axum::extract::Path;
use watchword_api::{
    AttributeFilter, AttributeView, ClientEdit, EditApplication, EditReplyAttributes,
    FindAttributes, ReplyAttribute, ReplyEdit, ShowApplication, TextOf,
};
use watchword_sign_in::{PageError, PageResult};

use crate::console::component::{Card, Field, FieldOption, Form, View};
use crate::console::reply::{filter_of, page_of};
use crate::console::shared::choice;
use crate::console::shared::request::ConsoleRequest;
use crate::console::shared::url::address;

/// The attributes that are offered before a search, and what gateways use them for.
const USUAL: [(&str, &str); 10] = [
    ("Filter-Id", "Filter or group name"),
    ("Class", "Group policy"),
    ("Session-Timeout", "Maximum session duration"),
    ("Idle-Timeout", "Maximum idle time"),
    ("Service-Type", "Type of access"),
    ("Tunnel-Type", "VLAN assignment: set to VLAN"),
    ("Tunnel-Medium-Type", "VLAN assignment: set to IEEE-802"),
    ("Tunnel-Private-Group-Id", "VLAN assignment: VLAN ID or name"),
    ("Cisco-AVPair", "Privilege level or access list"),
    ("Reply-Message", "Message shown to the user"),
];

pub(super) async fn add(Path(name): Path<String>, cx: ConsoleRequest) -> PageResult {
    let page = page_of(&name);
    let Some(wanted) = cx.query.given("attribute") else { return pick(&cx, &page).await };
    let (found, scope) = futures::try_join!(
        cx.call(FindAttributes { text: wanted.to_owned() }),
        choice::scope(&cx, &[]),
    )?;
    let attribute = found.into_iter().find(|one| one.name == wanted);
    let attribute = attribute.ok_or_else(|| {
        PageError::NotFound(format!("Attribute {wanted} not found in any dictionary."))
    })?;
    let tags = (1..=31_u8).map(|tag| (tag.to_string(), tag.to_string()));
    let tags = [(String::new(), "None".to_owned())].into_iter().chain(tags);
    let tag = Field::choice("tag", "Tag", tags).hint("Distinguishes between multiple tunnels.");
    let value = value_field(&attribute).required();
    let fields = [value].into_iter().chain(attribute.has_tag.then_some(tag)).chain(scope);
    let form = Form::new(&cx, "Add attribute", fields).back(&page);
    let view = View::new(format!("Add {wanted}"))
        .lead(format!("This attribute will be sent to {name} starting with the next sign-in."));
    cx.ask(view.with(Card::of(form)), async {
        let form = cx.form();
        let tagged = form.given("tag").map_or(wanted.to_owned(), |tag| format!("{wanted}:{tag}"));
        let value = format!("\"{}\"", form.get("value").replace('\\', "\\\\").replace('"', "\\\""));
        let groups = match choice::chosen_groups(form)? {
            everybody if everybody.is_empty() => vec![None],
            groups => groups.into_iter().map(Some).collect(),
        };
        for group in groups {
            let new = ReplyAttribute { group, name: tagged.clone(), value: value.clone() };
            let body = ReplyEdit { add: Some(new), remove: None };
            cx.call(EditReplyAttributes { name: name.clone(), body }).await?;
        }
        cx.done(&page, &format!("{wanted} added."))
    })
    .await
}

/// The first step: which attribute it is.
async fn pick(cx: &ConsoleRequest, page: &str) -> PageResult {
    let field = picker(cx, "attribute", "Attribute").await?;
    let view = View::new("Add reply attribute")
        .lead(
            "See your RADIUS client's documentation for the required attributes. Search by vendor \
         name to find vendor-specific attributes.",
        )
        .with(Card::of(Form::new(cx, "Next", [field]).back(page)));
    cx.ask(view, async {
        let chosen = cx.form().given("attribute");
        let chosen = chosen
            .ok_or_else(|| PageError::refused("select an attribute").in_field("attribute"))?;
        Ok(cx.visitor.redirect(&address(&cx.path, [("attribute", chosen)])))
    })
    .await
}

async fn picker(cx: &ConsoleRequest, name: &str, label: &str) -> Result<Field, PageError> {
    let option = |one: AttributeView| {
        FieldOption::from((&one.name, &one.name, one.vendor.unwrap_or_default()))
    };
    let found = match cx.form().search(name) {
        "" => USUAL.into_iter().map(|(name, purpose)| (name, name, purpose).into()).collect(),
        text => {
            cx.call(FindAttributes { text: text.into() }).await?.into_iter().map(option).collect()
        }
    };
    Ok(Field::picker(name, label, cx.form().given(name).map(|it| (it, it).into()), found))
}

fn value_field(attribute: &AttributeView) -> Field {
    let text = Field::text("value", "Value");
    let is_time = attribute.name.ends_with("-Timeout") || attribute.name.ends_with("-Interval");
    let number =
        |most| Field::number("value", "Value", 0..=most, if is_time { "seconds" } else { "" });
    match attribute.data_type.as_str() {
        _ if attribute.is_secret => Field::secret("value", "Value")
            .hint("This value is obfuscated in transit but stored unencrypted on the nodes."),
        _ if !attribute.values.is_empty() => {
            Field::choice("value", "Value", attribute.values.iter().map(|(name, _)| (name, name)))
        }
        "byte" => number(u8::MAX.into()),
        "short" => number(u16::MAX.into()),
        "integer" => number(u32::MAX.into()),
        "ipaddr" => text.hint("An IPv4 address, for example 192.0.2.7."),
        "ipv6addr" => text.hint("An IPv6 address, for example 2001:db8::7."),
        "octets" => text.hint("Text or hexadecimal bytes, for example 0x0102."),
        _ => text,
    }
}

pub(super) async fn filter(Path(name): Path<String>, cx: ConsoleRequest) -> PageResult {
    let (client, more) = futures::try_join!(
        cx.call(ShowApplication { name: name.clone() }),
        picker(&cx, "names-more", "Add attribute"),
    )?;
    let page = page_of(&name);
    let (mode, listed) = match filter_of(&client.record)? {
        AttributeFilter::All => ("all", Vec::new()),
        AttributeFilter::Only(names) => ("only", names),
        AttributeFilter::Except(names) => ("except", names),
    };
    let chosen = choice::chosen(cx.form(), "names");
    let mut shown: Vec<_> = listed.iter().map(String::as_str).collect();
    shown.extend(cx.form().all("names").chain(USUAL.map(|(name, _)| name)));
    shown.sort_unstable();
    shown.dedup();
    let modes = [
        ("all", "All attributes"),
        ("only", "Only selected attributes"),
        ("except", "All except selected attributes"),
    ];
    let ticks = Field::ticks("names", "Attributes", shown.into_iter().map(|name| (name, name)))
        .sent_as(&["reply_filter"]);
    let fields = [
        Field::radios("mode", "Attributes to forward", modes).value(mode),
        ticks.value(listed.join("\n")).only_if("mode", "only|except"),
        more.only_if("mode", "only|except"),
    ];
    let view = View::new("Upstream RADIUS attributes")
        .lead(format!(
            "Select which attributes are forwarded to {name} when an upstream RADIUS server \
         performs primary authentication."
        ))
        .with(Card::of(Form::new(&cx, "Save", fields).back(&page)));
    cx.ask(view, async {
        let mut body = ClientEdit::default();
        body.policy.reply_filter = Some(TextOf::new(match cx.form().get("mode") {
            "all" => AttributeFilter::All,
            "only" => AttributeFilter::Only(chosen),
            "except" => AttributeFilter::Except(chosen),
            _ => return Err(PageError::refused("select an option").in_field("mode")),
        }));
        cx.call(EditApplication { name: name.clone(), body }).await?;
        cx.done(&page, "Attribute filter saved.")
    })
    .await
}

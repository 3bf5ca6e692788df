//! Reply rules and filters, as administrators write them: attributes that an accept carries in
//! addition.
//!
//! This module reads names by the dictionaries of this moment; the state keeps bytes.

use std::sync::Arc;

use watchword_admin_kit::{AdminError, Result};
use watchword_api::{AttributeFilter, TextOf};
use watchword_core::client::reply_rule::{AttributeId, ReplyFilter, ReplyRule};
use watchword_radius::dictionary::{
    Dictionary, FormattedAttribute, Number, PairError, VendorFormat,
};

/// Stands between a group and its attribute.
const GROUP_END: &str = ": ";
/// Shown in place of a value that is hidden on the wire.
const SECRET: &str = "(secret)";

/// The rules in `texts`, one attribute each: `NAME=VALUE` for everybody, `GROUP: NAME=VALUE` for a
/// group. Empty texts are ignored.
pub(crate) fn parse_rules(names: &Dictionary, texts: &[String]) -> Result<Arc<[ReplyRule]>> {
    let mut rules: Vec<(Option<String>, Vec<u8>)> = Vec::new();
    for text in texts.iter().map(|text| text.trim()).filter(|text| !text.is_empty()) {
        let (group, attribute) = split_rule(names, text);
        let bytes =
            names.parse(attribute).map_err(|error| AdminError::invalid(error.to_string()))?;
        match rules.last_mut() {
            Some((last, attributes)) if *last == group => attributes.extend(bytes),
            _ => rules.push((group, bytes)),
        }
    }
    let rule = |(group, attributes): (Option<String>, Vec<u8>)| ReplyRule {
        group: group.map(Into::into),
        attributes: attributes.into(),
    };
    Ok(rules.into_iter().map(rule).collect())
}

/// The group of a rule, and its attribute. Both may contain `: `, so the attribute begins at the first name
/// that the dictionary knows. A group can also be in quotation marks.
pub fn split_rule<'t>(names: &Dictionary, text: &'t str) -> (Option<String>, &'t str) {
    let is_attribute =
        |text: &str| !matches!(names.parse(text), Err(PairError::Unknown(_) | PairError::Tag(_)));
    let splits = || {
        let ends = text.match_indices(GROUP_END);
        ends.filter_map(|(end, _)| Some((text.get(..end)?, text.get(end + GROUP_END.len()..)?)))
    };
    let quoted = splits().find_map(|(group, rest)| Some((serde_json::from_str(group).ok()?, rest)));
    if let Some((group, attribute)) = quoted {
        return (Some(group), attribute);
    }
    if is_attribute(text) {
        return (None, text);
    }
    let split = splits().find(|(_, rest)| is_attribute(rest)).or_else(|| splits().next());
    split.map_or((None, text), |(group, attribute)| (Some(group.trim().to_owned()), attribute))
}

/// The inverse of [`split_rule`].
pub fn join_rule(names: &Dictionary, group: &str, attribute: &str) -> String {
    let plain = format!("{group}{GROUP_END}{attribute}");
    if split_rule(names, &plain).0.as_deref() == Some(group) {
        plain
    } else {
        format!("{}{GROUP_END}{attribute}", serde_json::json!(group))
    }
}

/// The rules as [`parse_rules`] reads them, without secrets.
pub(crate) fn rules_text(names: &Dictionary, rules: &[ReplyRule]) -> Vec<String> {
    let text = |rule: &ReplyRule| {
        let show = |shown: FormattedAttribute| {
            let attribute = if shown.is_secret {
                format!("{} = {SECRET}", shown.name)
            } else {
                shown.to_string()
            };
            match &rule.group {
                Some(group) => join_rule(names, group, &attribute),
                None => attribute,
            }
        };
        names.show(&rule.attributes).into_iter().map(show).collect::<Vec<_>>()
    };
    rules.iter().flat_map(text).collect()
}

/// Looks up the attributes that a filter names.
pub(crate) fn resolve_filter(
    names: &Dictionary,
    text: &TextOf<AttributeFilter>,
) -> Result<ReplyFilter> {
    let ids = |list: &[String]| -> Result<Arc<[AttributeId]>> {
        let mut ids = Vec::new();
        for name in list {
            let number = names.number(name);
            let number = number.map_err(|error| AdminError::invalid(error.to_string()))?;
            ids.push(attribute_id(names, &number).ok_or_else(|| {
                AdminError::field(
                    "reply_filter",
                    format!("cannot filter {name}: nested attributes are not supported"),
                )
            })?);
        }
        Ok(ids.into())
    };
    Ok(match text.parse()? {
        AttributeFilter::All => ReplyFilter::All,
        AttributeFilter::Only(list) => ReplyFilter::Only(ids(&list)?),
        AttributeFilter::Except(list) => ReplyFilter::AllBut(ids(&list)?),
    })
}

/// `None`: the attribute stands within another one, or its vendor has a format of its own.
pub(super) fn attribute_id(names: &Dictionary, number: &Number) -> Option<AttributeId> {
    match (number.vendor, number.path.as_slice()) {
        (None, [kind]) => u8::try_from(*kind).ok().map(AttributeId::Standard),
        (Some(vendor), [kind]) if names.format(vendor) == VendorFormat::USUAL => {
            u8::try_from(*kind).ok().map(|kind| AttributeId::Vendor { vendor, kind })
        }
        _ => None,
    }
}

pub(super) fn attribute_name(names: &Dictionary, id: AttributeId) -> String {
    let (vendor, kind) = match id {
        AttributeId::Standard(kind) => (None, kind),
        AttributeId::Vendor { vendor, kind } => (Some(vendor), kind),
    };
    names.name(&Number { vendor, path: vec![kind.into()] })
}

/// The inverse of [`resolve_filter`].
pub(crate) fn filter_text(names: &Dictionary, filter: &ReplyFilter) -> TextOf<AttributeFilter> {
    let list = filter.attributes().iter().map(|id| attribute_name(names, *id)).collect();
    TextOf::new(match filter {
        ReplyFilter::All => AttributeFilter::All,
        ReplyFilter::Only(_) => AttributeFilter::Only(list),
        ReplyFilter::AllBut(_) => AttributeFilter::Except(list),
    })
}

#[cfg(test)]
mod tests {

    use super::*;

    fn names() -> Dictionary {
        Dictionary::read([]).expect("reads").0
    }

    #[test]
    fn rules_are_read_and_shown_by_group() {
        let texts = [
            "",
            "Filter-Id=vpn",
            "Reply-Message=\"staff: hello\"",
            "staff: Class=staff",
            "staff: Tunnel-Password:1=x",
            "CN=vpn,DC=corp: Tunnel-Type:1=VLAN",
            "staff: Class=0x01",
        ];
        let rules = parse_rules(&names(), &texts.map(str::to_owned)).expect("reads");
        let groups: Vec<_> = rules.iter().map(|rule| rule.group.as_deref()).collect();
        assert_eq!(groups, [None, Some("staff"), Some("CN=vpn,DC=corp"), Some("staff")]);
        assert_eq!(rules[1].attributes[..], *b"\x19\x07staff\x45\x04\x01x");

        let shown = [
            "Filter-Id = \"vpn\"",
            "Reply-Message = \"staff: hello\"",
            "staff: Class = 0x7374616666",
            "staff: Tunnel-Password:1 = (secret)",
            "CN=vpn,DC=corp: Tunnel-Type:1 = VLAN",
            "staff: Class = 0x01",
        ];
        assert_eq!(rules_text(&names(), &rules), shown);
        for (text, message) in [
            (
                "staff: Classs=x",
                "attribute \"Classs\" not found in any dictionary; search for names with: watchword dictionary find TEXT",
            ),
            (
                "Filter-Id:1=x",
                "invalid tag for Filter-Id; tags must be 0 to 31 and apply only to tunnel attributes",
            ),
            ("staff", "invalid attribute \"staff\"; expected NAME=VALUE"),
        ] {
            let error = parse_rules(&names(), &[text.to_owned()]).expect_err(text);
            assert_eq!(error.to_string(), message);
        }
    }

    #[test]
    fn filters_are_read_and_shown() {
        let names = names();
        for (text, shown) in [
            ("all", "all"),
            ("only:filter-id, Class", "only:Filter-Id,Class"),
            ("only:", "only:"),
            ("except:Cisco-AVPair,Attr-26.99999.7", "except:Cisco-AVPair,Attr-26.99999.7"),
        ] {
            let filter = resolve_filter(&names, &text.into()).expect(text);
            assert_eq!(filter_text(&names, &filter), shown);
        }
        for (text, message) in [
            ("none", "invalid filter \"none\"; use all, only:NAME,NAME or except:NAME,NAME"),
            (
                "only:Filter",
                "attribute \"Filter\" not found in any dictionary; search for names with: watchword dictionary find TEXT",
            ),
            (
                "except:IPv6-6rd-Prefix",
                "cannot filter IPv6-6rd-Prefix: nested attributes are not supported",
            ),
        ] {
            let error = resolve_filter(&names, &text.into()).expect_err(text);
            assert_eq!(error.to_string(), message);
        }
    }
}

//! Lists with weights, as in `Accept-Language` and `Accept-Encoding` (RFC 9110 section 12.4.2).

/// The items of a list such as `en; q=0.7, fr`, without their parameters, the most preferred first.
///
/// Items of equal weight keep their order. An item is left out if its weight is 0, which means "not
/// acceptable", or is not a number up to 1.
pub fn by_preference(list: &str) -> Vec<&str> {
    let mut items: Vec<_> = list.split(',').filter_map(with_weight).collect();
    items.sort_by(|(_, first), (_, second)| second.total_cmp(first));
    items.into_iter().map(|(name, _)| name).collect()
}

fn with_weight(item: &str) -> Option<(&str, f32)> {
    let mut parts = item.split(';');
    let name = parts.next()?.trim();
    let mut parameters = parts.filter_map(|part| part.split_once('='));
    let weight: f32 = match parameters.find(|(key, _)| key.trim().eq_ignore_ascii_case("q")) {
        Some((_, weight)) => weight.trim().parse().ok()?,
        None => 1.0,
    };
    (!name.is_empty() && weight > 0.0 && weight <= 1.0).then_some((name, weight))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn weights_decide_the_order() {
        assert_eq!(by_preference("en; q=0.7, fr; q=0.9"), ["fr", "en"]);
        assert_eq!(by_preference("es;Q=0.5,fr,de;x=y;q=1.0"), ["fr", "de", "es"]);
        assert_eq!(by_preference("de;q=0, es;q=NaN, it;q=2, nl;q=, , fr;q=0.001"), ["fr"]);
    }
}

//! A list whose order matters. A new order stays in the page's address until somebody saves it, so
//! several moves make one change, and "back" undoes a move.

use std::fmt;

use askama::Template;
use watchword_sign_in::PageError;

use crate::console::component::{Action, Actions};

/// Numbered items, with links that move and remove them.
#[derive(Template)]
#[template(path = "console/ordered_list.html")]
pub(crate) struct OrderedList {
    items: Vec<(OrderedItem, Option<Actions>)>,
}

/// One item of an [`OrderedList`].
pub(crate) struct OrderedItem {
    pub(crate) title: String,
    pub(crate) note: String,
    /// The page that edits it.
    pub(crate) edit: String,
}

impl OrderedList {
    /// A list that only shows its items.
    pub(crate) fn new(items: impl IntoIterator<Item = OrderedItem>) -> Self {
        Self { items: items.into_iter().map(|item| (item, None)).collect() }
    }

    /// Offers to change the items, which stand in `order`. `page` is the address of the list in
    /// another order.
    pub(crate) fn changeable(
        mut self,
        order: &ItemOrder,
        page: impl Fn(&ItemOrder) -> String,
    ) -> Self {
        let count = self.items.len();
        for (place, (item, actions)) in self.items.iter_mut().enumerate() {
            let moved = |label: &str, to: usize| {
                Action::link(label, format!("{}#place-{}", page(&order.swapped(place, to)), to + 1))
            };
            let offers = [
                Some(Action::link("Edit", &item.edit)),
                place.checked_sub(1).map(|to| moved("Move up", to)),
                (place + 1 < count).then(|| moved("Move down", place + 1)),
                Some(Action::link("Remove", page(&order.without(place)))),
            ];
            let offers = offers.into_iter().flatten().map(|offer| offer.about(&item.title));
            *actions = Some(Actions::small(offers));
        }
        self
    }
}

/// An order that is not saved yet. In an address, `3-1` means: the third item, then the first, and
/// no other.
#[derive(Clone)]
pub(crate) struct ItemOrder {
    /// For each place, where its item is in the saved list.
    places: Vec<usize>,
    saved_count: usize,
}

impl ItemOrder {
    const EMPTY: &'static str = "none";

    /// Reads an order of a saved list that has `saved_count` items. An empty text keeps the list.
    pub(crate) fn read(text: &str, saved_count: usize) -> Result<Self, PageError> {
        let mut places = Vec::new();
        match text {
            "" => places.extend(0..saved_count),
            Self::EMPTY => {}
            _ => {
                for number in text.split('-') {
                    let place = number.parse::<usize>().ok().and_then(|one| one.checked_sub(1));
                    let place = place.filter(|one| *one < saved_count && !places.contains(one));
                    places.push(place.ok_or_else(|| {
                        PageError::refused(format!("invalid order {text:?} for this list"))
                    })?);
                }
            }
        }
        Ok(Self { places, saved_count })
    }

    /// The saved items in this order.
    pub(crate) fn apply<'a, T>(&self, saved: &'a [T]) -> Vec<&'a T> {
        self.places.iter().filter_map(|place| saved.get(*place)).collect()
    }

    pub(crate) fn is_changed(&self) -> bool {
        !self.places.iter().copied().eq(0..self.saved_count)
    }

    fn swapped(&self, one: usize, other: usize) -> Self {
        let mut order = self.clone();
        order.places.swap(one, other);
        order
    }

    fn without(&self, place: usize) -> Self {
        let mut order = self.clone();
        order.places.remove(place);
        order
    }
}

impl fmt::Display for ItemOrder {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let numbers: Vec<_> = self.places.iter().map(|place| (place + 1).to_string()).collect();
        match (self.is_changed(), numbers.is_empty()) {
            (false, _) => Ok(()),
            (true, true) => f.write_str(Self::EMPTY),
            (true, false) => f.write_str(&numbers.join("-")),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn moves_and_removals_add_up_in_the_address() {
        let read = |text: &str| ItemOrder::read(text, 3).expect("an order");
        let moved = read("").swapped(2, 1).without(0).to_string();
        assert_eq!(moved, "3-2");
        assert_eq!(read(&moved).apply(&["a", "b", "c"]), [&"c", &"b"]);
        assert!(!read("2-1-3").swapped(0, 1).is_changed());
        assert!(read(&read("2").without(0).to_string()).apply(&["a", "b", "c"]).is_empty());
        for text in ["0", "4", "1-1", "1-", "first"] {
            assert!(ItemOrder::read(text, 3).is_err(), "{text}");
        }
    }
}

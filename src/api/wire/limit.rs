//! Refuses a body with a list or a text that is far too long, before anything is built from it.
//!
//! One pass over the JSON, which keeps nothing and ends at the first excess. It applies to every field
//! of every request. What is only a little too long passes, and is refused by the rule for its field:
//! in an import, that refuses one row and not the batch.

use std::cell::{Cell, RefCell};
use std::fmt;

use serde::de::{DeserializeSeed, Deserializer, Error, MapAccess, SeqAccess, Visitor};
use watchword_core::limits as max;

use super::InvalidRequest;
use super::json::pointer;
use crate::{BATCH_ROWS_MAX, IMPORT_BYTES_MAX, IMPORT_FILES_MAX};

/// Items of any list, and fields of any object.
const ITEMS_MAX: usize = 5_000;
/// Bytes of any text but a file.
const TEXT_BYTES_MAX: usize = 64 * 1024;
/// Bytes of a text that holds a file.
const FILE_BYTES_MAX: usize = 4 * 1024 * 1024;
/// Bytes of a line of a list, which may hold all recipients of an email.
const LINE_BYTES_MAX: usize = 512 * 1024;
/// Bytes of the name of a record in a configuration. That of an API key has two parts.
const RECORD_NAME_BYTES_MAX: usize = 1_000;
/// The field whose object has the settings, by their keys. As a list, it has the changes of a review.
const SETTINGS: &str = "changes";
/// The field that has the sections of a configuration.
const CONFIGURATION: &str = "configuration";

/// The limits of a body as a whole.
#[derive(Clone, Copy)]
struct Totals {
    values: usize,
    /// Each takes some 600 bytes where the body is read as a tree.
    objects: usize,
    has_configuration: bool,
}

const REQUEST: Totals =
    Totals { values: 500_000, objects: 2 * IMPORT_FILES_MAX, has_configuration: false };
/// Each group may have a link and all its roles, and each application its reply rules and networks.
const WHOLE_CONFIGURATION: Totals = Totals {
    values: max::GROUPS_MAX * 40 + max::CLIENTS_MAX * max::DENIED_NETWORKS_MAX,
    objects: max::GROUPS_MAX * (2 + max::GRANTS_MAX) + max::CLIENTS_MAX * 100,
    has_configuration: true,
};

/// Checks the lengths in a body. Whether it is JSON at all is for its reader to say.
pub(super) fn check(body: &[u8]) -> Result<(), InvalidRequest> {
    check_within(body, REQUEST)
}

/// The same for a body with a configuration, whose sections are as long as the cluster allows.
pub(super) fn check_configuration(body: &[u8]) -> Result<(), InvalidRequest> {
    check_within(body, WHOLE_CONFIGURATION)
}

fn check_within(body: &[u8], totals: Totals) -> Result<(), InvalidRequest> {
    // Each item takes two bytes at least.
    if body.len() <= 2 * BATCH_ROWS_MAX {
        return Ok(());
    }
    let progress = Progress::default();
    let value = Value { field: "rows", is_configuration: false, totals, progress: &progress };
    drop(value.deserialize(&mut serde_json::Deserializer::from_slice(body)));
    progress.excess.into_inner().map_or(Ok(()), Err)
}

/// How many items the list in `field` may have. `None`: that depends on the request, as for `groups`, or the list
/// has no limit of its own.
fn items_allowed(field: &str) -> Option<usize> {
    Some(match field {
        "aliases" => max::USER_NAMES_MAX,
        "addresses" => max::CLIENT_ADDRESSES_MAX,
        "fingerprints" | "through" => max::TRUSTED_MAX,
        "servers" => max::DIRECTORY_SERVERS_MAX,
        "trusted_networks" => max::TRUSTED_NETWORKS_MAX,
        "denied_networks" => max::DENIED_NETWORKS_MAX,
        "allowed_groups" => max::ALLOWED_GROUPS_MAX,
        "second_factor_of" => max::FACTOR_GROUPS_MAX,
        "reply" => max::REPLY_RULES_MAX,
        "questions" => max::QUESTIONS_MAX,
        "taken" => max::PROVIDER_WORDS_MAX,
        "services" => max::PUSH_SERVICES_MAX,
        "replaces" => max::USER_DEVICES_MAX,
        "files" => IMPORT_FILES_MAX,
        "lines" | "users" => crate::LISTED_NAMES_MAX,
        SETTINGS => max::REVIEWED_CHANGES_MAX,
        _ => return None,
    })
}

/// From how many bytes on a text in `field` is refused here, and how many it may have.
fn bytes_allowed(field: &str) -> (usize, usize) {
    match field {
        "wav" | "text" | "authorities" | "certificate" | "signing_certificates" | SETTINGS => {
            (FILE_BYTES_MAX, FILE_BYTES_MAX)
        }
        "lines" => (LINE_BYTES_MAX, LINE_BYTES_MAX),
        "table" | "content" => (IMPORT_BYTES_MAX.div_ceil(3) * 4, IMPORT_BYTES_MAX.div_ceil(3) * 4),
        "username" | "aliases" | "add" | "remove" => (TEXT_BYTES_MAX, max::USER_NAME_BYTES_MAX),
        "name" | "full_name" | "mail" | "groups" | "label" | "serial" | "reason" | "remote"
        | "application" | "sender" => (TEXT_BYTES_MAX, max::TEXT_BYTES_MAX),
        _ => (TEXT_BYTES_MAX, TEXT_BYTES_MAX),
    }
}

#[derive(Default)]
struct Progress {
    values: Cell<usize>,
    objects: Cell<usize>,
    excess: RefCell<Option<InvalidRequest>>,
}

/// A value of the body, in a field or in a list of that field. A body that is a list has rows.
#[derive(Clone, Copy)]
struct Value<'a> {
    field: &'a str,
    /// Whether it is a configuration or lies in one. There, a field may be the name of a record.
    is_configuration: bool,
    totals: Totals,
    progress: &'a Progress,
}

impl Value<'_> {
    fn refuse<T, E: Error>(self, reason: String) -> Result<T, E> {
        self.progress.excess.replace(Some(InvalidRequest::new(reason)));
        Err(E::custom("too long"))
    }

    /// Notes that the excess, if `error` is one, lies in this `part` of the value.
    fn within<E>(self, part: &str, error: E) -> E {
        if let Some(excess) = self.progress.excess.borrow_mut().as_mut() {
            excess.pointer.insert_str(0, &pointer(part));
        }
        error
    }

    fn refuse_items<T, E: Error>(self, limit: usize) -> Result<T, E> {
        self.refuse(format!("{} exceeds the limit of {limit} items", self.field))
    }
}

impl<'de> DeserializeSeed<'de> for Value<'_> {
    type Value = ();

    fn deserialize<D: Deserializer<'de>>(self, json: D) -> Result<(), D::Error> {
        self.progress.values.set(self.progress.values.get() + 1);
        let limit = self.totals.values;
        if self.progress.values.get() > limit {
            return self.refuse(format!(
                "the request body exceeds the limit of {limit} values; split it into \
                 smaller requests"
            ));
        }
        json.deserialize_any(self)
    }
}

impl<'de> Visitor<'de> for Value<'_> {
    type Value = ();

    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("JSON")
    }

    fn visit_seq<A: SeqAccess<'de>>(self, mut list: A) -> Result<(), A::Error> {
        let are_rows = self.field == "rows" && !self.is_configuration;
        let item = Value { field: if are_rows { "row" } else { self.field }, ..self };
        let items_max = if are_rows {
            BATCH_ROWS_MAX
        } else {
            ITEMS_MAX.max(items_allowed(self.field).unwrap_or(0))
        };
        for at in 0..=items_max {
            let next = list.next_element_seed(item);
            if next.map_err(|error| self.within(&at.to_string(), error))?.is_none() {
                return Ok(());
            }
        }
        if are_rows {
            return self.refuse(format!("the request exceeds the limit of {BATCH_ROWS_MAX} rows"));
        }
        match items_allowed(self.field) {
            Some(limit) => self.refuse_items(limit),
            None => self.refuse(format!(
                "{} exceeds the limit of {ITEMS_MAX} items for any list in a request",
                self.field
            )),
        }
    }

    fn visit_map<A: MapAccess<'de>>(self, mut object: A) -> Result<(), A::Error> {
        self.progress.objects.set(self.progress.objects.get() + 1);
        let limit = self.totals.objects;
        if self.progress.objects.get() > limit {
            return self.refuse(format!(
                "the request body exceeds the limit of {limit} objects; split it into \
                 smaller requests"
            ));
        }
        let are_settings = [SETTINGS, "settings"].contains(&self.field) && !self.is_configuration;
        let (fields_max, limit) = if self.is_configuration {
            (self.totals.values, RECORD_NAME_BYTES_MAX)
        } else {
            (ITEMS_MAX, max::TEXT_BYTES_MAX)
        };
        for _ in 0..=fields_max {
            let Some(name) = object.next_key::<String>()? else { return Ok(()) };
            if name.len() > limit {
                return self.refuse(format!("a field name exceeds the limit of {limit} bytes"));
            }
            let field = if are_settings { SETTINGS } else { name.as_str() };
            let is_configuration =
                self.is_configuration || self.totals.has_configuration && name == CONFIGURATION;
            let value = Value { field, is_configuration, ..self };
            object.next_value_seed(value).map_err(|error| self.within(&name, error))?;
        }
        match are_settings {
            true => self.refuse_items(max::SETTING_CHANGES_MAX),
            false => self.refuse(format!("an object exceeds the limit of {fields_max} fields")),
        }
    }

    fn visit_str<E: Error>(self, text: &str) -> Result<(), E> {
        let (refused_above, allowed) = if self.is_configuration {
            (FILE_BYTES_MAX, FILE_BYTES_MAX)
        } else {
            bytes_allowed(self.field)
        };
        if text.len() > refused_above {
            return self
                .refuse(format!("a value in {} exceeds the limit of {allowed} bytes", self.field));
        }
        Ok(())
    }

    fn visit_bool<E: Error>(self, _: bool) -> Result<(), E> {
        Ok(())
    }

    fn visit_i64<E: Error>(self, _: i64) -> Result<(), E> {
        Ok(())
    }

    fn visit_u64<E: Error>(self, _: u64) -> Result<(), E> {
        Ok(())
    }

    fn visit_f64<E: Error>(self, _: f64) -> Result<(), E> {
        Ok(())
    }

    fn visit_unit<E: Error>(self) -> Result<(), E> {
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;
    use serde_json::json;

    use super::*;
    use crate::{
        AddUser, ApplyConfiguration, EditSettings, ImportUsers, Operation, RequestParts,
        RevertChanges, Visit, visit_all,
    };

    fn refusal<O: Operation>(body: &str) -> Option<(String, String)> {
        let path = ["user", "name", "id", "entry", "site"].map(|name| (name, "1"));
        let refused =
            O::read(&RequestParts { path: &path, query: "", body: body.as_bytes() }).err();
        refused.map(|InvalidRequest { reason, pointer, .. }| (reason, pointer))
    }

    fn said(reason: &str, pointer: &str) -> Option<(String, String)> {
        Some((reason.to_owned(), pointer.to_owned()))
    }

    #[test]
    fn a_batch_is_refused_as_soon_as_its_first_row_too_many_is_read() {
        let rows = |count| vec![r#"{"user": {"username": "jo"}}"#; count].join(",");
        assert_eq!(refusal::<ImportUsers>(&format!("[{}]", rows(BATCH_ROWS_MAX))), None);
        let endless = format!("[{}, nobody reads this", rows(BATCH_ROWS_MAX + 1));
        assert_eq!(
            refusal::<ImportUsers>(&endless),
            said("the request exceeds the limit of 1000 rows", "")
        );
    }

    #[test]
    fn the_refusal_names_the_field_and_its_limit() {
        let user = json!({ "username": "jo", "aliases": vec!["a"; 20_000] }).to_string();
        assert_eq!(
            refusal::<AddUser>(&user),
            said("aliases exceeds the limit of 16 items", "/aliases")
        );
        let groups = ["staff".to_owned(), "g".repeat(100_000)];
        let rows = json!([{ "user": { "username": "jo", "groups": groups } }]).to_string();
        let expected = said("a value in groups exceeds the limit of 256 bytes", "/0/user/groups/1");
        assert_eq!(refusal::<ImportUsers>(&rows), expected);
    }

    #[test]
    fn changes_to_revert_and_changes_of_settings_have_their_own_limits() {
        let revert = |count| json!({ "review": {}, "changes": vec![1; count] }).to_string();
        assert_eq!(refusal::<RevertChanges>(&revert(max::REVIEWED_CHANGES_MAX)), None);
        assert_eq!(
            refusal::<RevertChanges>(&revert(max::REVIEWED_CHANGES_MAX + 1)),
            said("changes exceeds the limit of 10000 items", "/changes")
        );
        let settings = json!({ "changes": records(ITEMS_MAX + 1, &json!("1")) }).to_string();
        assert_eq!(
            refusal::<EditSettings>(&settings),
            said("changes exceeds the limit of 256 items", "/changes")
        );
    }

    fn records(count: usize, record: &serde_json::Value) -> serde_json::Value {
        (0..count).map(|number| (number.to_string(), record.clone())).collect()
    }

    #[test]
    fn only_a_configuration_may_be_as_large_as_a_cluster() {
        let group = json!({ "id": "0", "link": { "source": "a", "group": "b" } });
        let configuration = json!({
            "groups": records(max::GROUPS_MAX, &group),
            "applications": records(max::CLIENTS_MAX, &json!({})),
            "keys": { "a".repeat(2 * max::TEXT_BYTES_MAX + 1): {} },
        });
        let body = json!({ "configuration": configuration }).to_string();
        assert_eq!(refusal::<ApplyConfiguration>(&body), None);
        assert!(
            refusal::<AddUser>(&body).is_some_and(|(reason, _)| reason.contains("5000 fields"))
        );
    }

    #[test]
    fn many_lists_are_limited_together() {
        let list = format!("[{}]", vec!["1"; ITEMS_MAX].join(","));
        let refused = check(format!("[{}]", vec![list; 101].join(",")).as_bytes());
        assert!(refused.is_err_and(|error| error.reason.contains("500000 values")));
    }

    #[test]
    fn many_objects_are_limited_together() {
        let list = format!("[{}]", vec!["{}"; ITEMS_MAX].join(","));
        let refused = check(format!("[{}]", vec![list; 41].join(",")).as_bytes());
        assert!(refused.is_err_and(|error| error.reason.contains("200000 objects")));
    }

    proptest! {
        /// Nothing in such a short body is too long, and deep nesting ends before the stack does.
        #[test]
        fn a_damaged_body_is_left_to_its_reader(
            depth in prop_oneof![Just(0), 0..2_000_usize],
            damage in prop::collection::vec((any::<prop::sample::Index>(), any::<u8>()), 0..8),
        ) {
            let row = json!({ "user": { "groups": ["a", "é"], "n": [-1, 2.5, null, true] } });
            let mut body = ("[".repeat(depth) + &json!(vec![row; 50]).to_string()).into_bytes();
            for (at, byte) in damage {
                *at.get_mut(&mut body) = byte;
            }
            prop_assert_eq!(check(&body), Ok(()));
        }
    }

    /// Sends each of these bodies to each operation that takes one.
    struct Oversized([String; 2]);

    impl<O: Operation> Visit<O> for Oversized {
        fn visit(&mut self) {
            for body in self.0.iter().filter(|_| O::DECLARATION.has_body) {
                let (reason, pointer) = refusal::<O>(body).unwrap_or_default();
                let name = O::DECLARATION.name;
                assert!(
                    reason.contains("exceeds the limit") && pointer == "/any",
                    "{name}: {reason}"
                );
            }
        }
    }

    #[test]
    fn every_operation_limits_its_lists_and_texts() {
        let values = [json!(vec![0; ITEMS_MAX + 1]), json!("x".repeat(TEXT_BYTES_MAX + 1))];
        visit_all(&mut Oversized(values.map(|value| json!({ "any": value }).to_string())));
    }
}

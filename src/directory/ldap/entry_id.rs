//! The id of an entry, which stays the same when the entry is renamed or moved.
//!
//! An [`ObjectId`] has its bytes in the order in which a UUID is written, whatever order the
//! directory keeps them in.

use ldap3::SearchEntry;
use watchword_core::id::ObjectId;
use watchword_core::sync::DirectoryPreset;

use super::person;

/// The attribute that holds the id (MS-ADTS section 3.1.1.1.4, RFC 4530). Only recent versions of
/// FreeIPA have `entryUUID`.
pub(super) fn attribute(preset: DirectoryPreset) -> &'static str {
    match preset {
        DirectoryPreset::ActiveDirectory => "objectGUID",
        DirectoryPreset::OpenLdap => "entryUUID",
        DirectoryPreset::FreeIpa => "ipaUniqueID",
    }
}

/// Reads the id of an entry. `None`: the entry does not show one.
pub(super) fn of(entry: &SearchEntry, preset: DirectoryPreset) -> Option<ObjectId> {
    let value = person::bytes(entry, attribute(preset))?;
    match preset {
        DirectoryPreset::ActiveDirectory => {
            Some(ObjectId(ObjectId::swap_guid(value.try_into().ok()?)))
        }
        DirectoryPreset::OpenLdap | DirectoryPreset::FreeIpa => parse(str::from_utf8(&value).ok()?),
    }
}

/// A filter for the entry with this id.
pub(super) fn filter(id: ObjectId, preset: DirectoryPreset) -> String {
    let value = match preset {
        DirectoryPreset::ActiveDirectory => {
            ObjectId::swap_guid(id.0).map(|byte| format!("\\{byte:02x}")).concat()
        }
        DirectoryPreset::OpenLdap | DirectoryPreset::FreeIpa => id.to_uuid(),
    };
    format!("({}={value})", attribute(preset))
}

/// Reads a UUID, with or without its hyphens.
pub(super) fn parse(text: &str) -> Option<ObjectId> {
    text.replace('-', "").to_ascii_lowercase().parse().ok()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_id_is_the_same_however_the_directory_keeps_it() {
        let uuid = "03020100-0504-0706-0809-0a0b0c0d0e0f";
        let id = parse(uuid).expect("a UUID");
        let entry = SearchEntry {
            dn: String::new(),
            attrs: [("entryuuid".to_owned(), vec![uuid.to_uppercase()])].into(),
            bin_attrs: [("objectGUID".to_owned(), vec![(0..16).collect()])].into(),
        };
        assert_eq!(DirectoryPreset::ALL.map(|it| of(&entry, it)), [Some(id), Some(id), None]);
        assert_eq!(filter(id, DirectoryPreset::OpenLdap), format!("(entryUUID={uuid})"));
        assert_eq!(
            filter(id, DirectoryPreset::ActiveDirectory),
            r"(objectGUID=\00\01\02\03\04\05\06\07\08\09\0a\0b\0c\0d\0e\0f)"
        );
    }
}

//! Reads a request (RFC 4511 section 4).
//!
//! The directory gets the original bytes, so it must not find anything in them that the front has
//! not seen. Some directories read past the end of an inner element, and would take a control that
//! is hidden there. So each element of each request must be in its place, and nothing else.

use watchword_base::ber::{self, BerReader, tag};

use super::{Filter, oid};

/// A valid request. It borrows from the bytes that the application has sent.
#[derive(Clone, Copy)]
pub struct Request<'a> {
    /// The message ID, which each response repeats. It is never zero.
    pub id: u32,
    /// What the application asks for.
    pub operation: Operation<'a>,
    /// The whole element with the controls. It is empty if there is none.
    pub raw_controls: &'a [u8],
}

/// What an application asks for.
#[derive(Clone, Copy)]
pub enum Operation<'a> {
    /// Authenticates the connection.
    Bind(Bind<'a>),
    /// Ends the connection.
    Unbind,
    /// Finds entries.
    Search(Search<'a>),
    /// Changes an entry.
    Modify,
    /// Adds an entry.
    Add,
    /// Deletes an entry.
    Delete,
    /// Renames or moves an entry.
    ModifyDn,
    /// Asks whether an entry has a value.
    Compare {
        /// The entry's name.
        entry: &'a [u8],
        /// The attribute.
        attribute: &'a [u8],
        /// The value.
        value: &'a [u8],
    },
    /// Gives up the request with this ID.
    Abandon(u32),
    /// The extended operation with this OID.
    Extended(&'a str),
}

/// A bind (RFC 4511 section 4.2).
#[derive(Clone, Copy)]
pub struct Bind<'a> {
    /// The version of the protocol.
    pub version: u32,
    /// Who binds.
    pub name: &'a [u8],
    /// The proof.
    pub authentication: Authentication<'a>,
}

/// How a bind proves its name.
#[derive(Clone, Copy)]
pub enum Authentication<'a> {
    /// By this password.
    Simple(&'a [u8]),
    /// By a SASL mechanism.
    Sasl {
        /// Its name.
        mechanism: &'a [u8],
        /// Its message, if the application has sent one.
        credentials: Option<&'a [u8]>,
    },
    /// In another way, such as Active Directory's "Sicily" for NTLM.
    Other,
}

/// A search (RFC 4511 section 4.5.1).
#[derive(Clone, Copy)]
pub struct Search<'a> {
    /// The name of the entry at which it starts.
    pub base: &'a [u8],
    /// How far it goes from there.
    pub scope: Scope,
    /// How many entries it takes at most. Zero: any number.
    pub size_limit: u32,
    /// Whether it asks for attributes without their values.
    pub is_types_only: bool,
    /// Which entries it finds.
    pub filter: Filter<'a>,
    attributes: BerReader<'a>,
}

/// How far a search goes.
#[derive(Clone, Copy, PartialEq, Eq)]
pub enum Scope {
    /// The base alone.
    Base,
    /// Its children.
    OneLevel,
    /// Everything below it.
    Subtree,
}

/// A control (RFC 4511 section 4.1.11).
#[derive(Clone, Copy)]
pub struct Control<'a> {
    /// Its OID.
    pub oid: &'a str,
    /// Whether a server that does not know it must refuse the request.
    pub is_critical: bool,
    /// Its value. It is empty if there is none.
    pub value: &'a [u8],
}

impl<'a> Request<'a> {
    /// Reads one whole message. `None`: it is not a valid request.
    pub fn read(message: &'a [u8]) -> Option<Self> {
        let mut outer = BerReader(message);
        let mut body = outer.inside(tag::SEQUENCE)?;
        outer.end()?;
        let id = body.number(tag::INTEGER).filter(|id| *id != 0)?;
        let operation = Operation::read(&mut body)?;
        let raw_controls = body.0;
        BerReader(body.optional(tag::CONTROLS)?.unwrap_or_default()).each(Control::read)?;
        body.end()?;
        Some(Self { id, operation, raw_controls })
    }

    /// Its controls.
    pub fn controls(&self) -> impl Iterator<Item = Control<'a>> + use<'a> {
        let mut controls = BerReader(self.raw_controls).inside(tag::CONTROLS);
        std::iter::from_fn(move || Control::read(controls.as_mut()?))
    }
}

impl<'a> Operation<'a> {
    fn read(body: &mut BerReader<'a>) -> Option<Self> {
        let (kind, content) = body.any()?;
        let mut fields = BerReader(content);
        let operation = match kind {
            tag::DELETE_REQUEST => return Some(Self::Delete),
            tag::ABANDON_REQUEST => return ber::number(content).map(Self::Abandon),
            tag::UNBIND_REQUEST => Self::Unbind,
            tag::BIND_REQUEST => Self::Bind(Bind::read(&mut fields)?),
            tag::SEARCH_REQUEST => Self::Search(Search::read(&mut fields)?),
            tag::MODIFY_REQUEST => {
                fields.bytes()?;
                fields.inside(tag::SEQUENCE)?.each(|changes| {
                    let mut change = changes.inside(tag::SEQUENCE)?;
                    change.take(tag::ENUMERATED)?;
                    skip_attribute(&mut change)?;
                    change.end()
                })?;
                Self::Modify
            }
            tag::ADD_REQUEST => {
                fields.bytes()?;
                fields.inside(tag::SEQUENCE)?.each(skip_attribute)?;
                Self::Add
            }
            tag::MODIFY_DN_REQUEST => {
                const NEW_SUPERIOR: u8 = 0x80;
                for field in [tag::OCTET_STRING, tag::OCTET_STRING, tag::BOOLEAN] {
                    fields.take(field)?;
                }
                fields.optional(NEW_SUPERIOR)?;
                Self::ModifyDn
            }
            tag::COMPARE_REQUEST => {
                let (entry, mut assertion) = (fields.bytes()?, fields.inside(tag::SEQUENCE)?);
                let (attribute, value) = (assertion.bytes()?, assertion.bytes()?);
                assertion.end()?;
                Self::Compare { entry, attribute, value }
            }
            tag::EXTENDED_REQUEST => {
                let name = fields.text(tag::REQUEST_NAME).filter(|name| oid::is_numeric(name))?;
                fields.optional(tag::REQUEST_VALUE)?;
                Self::Extended(name)
            }
            _ => return None,
        };
        fields.end().map(|()| operation)
    }

    /// A stable name for metrics and logs.
    pub const fn name(&self) -> &'static str {
        match self {
            Self::Bind(_) => "bind",
            Self::Unbind => "unbind",
            Self::Search(_) => "search",
            Self::Modify => "modify",
            Self::Add => "add",
            Self::Delete => "delete",
            Self::ModifyDn => "modify_dn",
            Self::Compare { .. } => "compare",
            Self::Abandon(_) => "abandon",
            Self::Extended(_) => "extended",
        }
    }

    /// The tag of the response that ends it. `None`: it gets no response.
    pub const fn response_tag(&self) -> Option<u8> {
        match self {
            Self::Bind(_) => Some(tag::BIND_RESPONSE),
            Self::Search(_) => Some(tag::SEARCH_DONE),
            Self::Modify => Some(tag::MODIFY_RESPONSE),
            Self::Add => Some(tag::ADD_RESPONSE),
            Self::Delete => Some(tag::DELETE_RESPONSE),
            Self::ModifyDn => Some(tag::MODIFY_DN_RESPONSE),
            Self::Compare { .. } => Some(tag::COMPARE_RESPONSE),
            Self::Extended(_) => Some(tag::EXTENDED_RESPONSE),
            Self::Unbind | Self::Abandon(_) => None,
        }
    }
}

impl<'a> Bind<'a> {
    fn read(fields: &mut BerReader<'a>) -> Option<Self> {
        let (version, name) = (fields.number(tag::INTEGER)?, fields.bytes()?);
        let authentication = match fields.any()? {
            (tag::SIMPLE, password) => Authentication::Simple(password),
            (tag::SASL, content) => {
                let mut sasl = BerReader(content);
                let (mechanism, credentials) = (sasl.bytes()?, sasl.optional(tag::OCTET_STRING)?);
                sasl.end()?;
                Authentication::Sasl { mechanism, credentials }
            }
            _ => Authentication::Other,
        };
        Some(Self { version, name, authentication })
    }
}

impl<'a> Search<'a> {
    fn read(fields: &mut BerReader<'a>) -> Option<Self> {
        let base = fields.bytes()?;
        let scope = match fields.number(tag::ENUMERATED)? {
            0 => Scope::Base,
            1 => Scope::OneLevel,
            _ => Scope::Subtree,
        };
        // What to do with aliases.
        fields.take(tag::ENUMERATED)?;
        // Some libraries send -1 for no limit.
        let size_limit = ber::number(fields.take(tag::INTEGER)?).unwrap_or(0);
        // The time limit.
        fields.take(tag::INTEGER)?;
        let is_types_only = is_true(fields.take(tag::BOOLEAN)?);
        let filter = Filter::read(fields)?;
        let attributes = fields.inside(tag::SEQUENCE)?;
        attributes.each(BerReader::bytes)?;
        Some(Self { base, scope, size_limit, is_types_only, filter, attributes })
    }

    /// The attributes that it asks for.
    pub fn attributes(&self) -> impl Iterator<Item = &'a [u8]> + use<'a> {
        let mut attributes = self.attributes;
        std::iter::from_fn(move || attributes.bytes())
    }
}

impl<'a> Control<'a> {
    fn read(controls: &mut BerReader<'a>) -> Option<Self> {
        let mut fields = controls.inside(tag::SEQUENCE)?;
        let oid = fields.text(tag::OCTET_STRING).filter(|name| oid::is_numeric(name))?;
        let is_critical = fields.optional(tag::BOOLEAN)?.is_some_and(is_true);
        let value = fields.optional(tag::OCTET_STRING)?.unwrap_or_default();
        fields.end().map(|()| Self { oid, is_critical, value })
    }
}

fn skip_attribute(reader: &mut BerReader<'_>) -> Option<()> {
    let mut attribute = reader.inside(tag::SEQUENCE)?;
    attribute.bytes()?;
    attribute.inside(tag::SET)?.each(BerReader::bytes)?;
    attribute.end()
}

fn is_true(boolean: &[u8]) -> bool {
    boolean.iter().any(|byte| *byte != 0)
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;
    use watchword_base::ber::element;
    use watchword_harness::ldap_message::*;

    use super::*;

    /// The fields of each operation that has some.
    fn operations() -> Vec<(u8, Vec<u8>)> {
        let attribute = sequence(&[text("mail"), element(tag::SET, &text("a@example.org"))]);
        let change = sequence(&[vec![10, 1, 2], attribute.clone()]);
        let filter = and(&[equal("uid", "alice"), not(&starts_with("cn", "x")), present("mail")]);
        let search = search("dc=example", 2, &filter, &["cn"]);
        [
            (tag::BIND_REQUEST, vec![vec![2, 1, 3], text("cn=a"), element(tag::SIMPLE, b"pw")]),
            (tag::SEARCH_REQUEST, vec![BerReader(&search).any().expect("BER").1.to_vec()]),
            (tag::MODIFY_REQUEST, vec![text("cn=a"), sequence(&[change])]),
            (tag::ADD_REQUEST, vec![text("cn=a"), sequence(&[attribute])]),
            (tag::MODIFY_DN_REQUEST, vec![text("cn=a"), text("cn=b"), vec![1, 1, 0xff]]),
            (tag::COMPARE_REQUEST, vec![text("cn=a"), sequence(&[text("cn"), text("a")])]),
            (tag::EXTENDED_REQUEST, vec![element(tag::REQUEST_NAME, oid::WHO_AM_I.as_bytes())]),
            (tag::UNBIND_REQUEST, vec![]),
        ]
        .map(|(kind, fields)| (kind, fields.concat()))
        .into()
    }

    #[test]
    fn a_control_is_read_in_its_place_and_nowhere_else() {
        let controls = control(oid::PROXIED_AUTHORIZATION, b"dn:cn=b");
        for (kind, fields) in operations() {
            let honest = message(7, &[element(kind, &fields), controls.clone()].concat());
            let request = Request::read(&honest).expect("a request");
            let oids: Vec<_> = request.controls().map(|control| control.oid).collect();
            assert_eq!((request.id, oids), (7, vec![oid::PROXIED_AUTHORIZATION]));
            assert_eq!(request.raw_controls, controls);

            let hidden = message(7, &element(kind, &[fields.clone(), controls.clone()].concat()));
            assert!(Request::read(&hidden).is_none(), "inside {kind:#x}");
            let second = [element(kind, &fields), element(tag::CONTROLS, &[]), controls.clone()];
            assert!(Request::read(&message(7, &second.concat())).is_none(), "after {kind:#x}");
        }
    }

    #[test]
    fn an_oid_has_one_spelling() {
        for oid in ["1.2.3\0", "1.2.03", " 1.2.3", "1.2.3.", "OID.1.2.3", ""] {
            assert!(Request::read(&message(1, &extended(oid))).is_none(), "{oid:?}");
            let controlled = [extended("1.0.3"), control(oid, b"")].concat();
            assert!(Request::read(&message(1, &controlled)).is_none(), "{oid:?}");
        }
        assert!(Request::read(&message(1, &extended("1.0.3"))).is_some());
    }

    #[test]
    fn a_filter_may_be_deep_but_not_too_deep() {
        let is_read = |depth| {
            let filter = (1..depth).fold(present("cn"), |inner, _| not(&inner));
            Request::read(&message(1, &search("", 0, &filter, &[]))).is_some()
        };
        assert_eq!([128, 129, 5_000].map(is_read), [true, false, false]);
    }

    #[test]
    fn responses_and_the_id_of_notices_are_no_requests() {
        let response = element(tag::BIND_RESPONSE, &[10, 1, 0, 4, 0, 4, 0]);
        assert!(Request::read(&message(1, &response)).is_none());
        assert!(Request::read(&message(0, &extended(oid::WHO_AM_I))).is_none());
    }

    proptest! {
        #[test]
        fn a_damaged_request_causes_no_panic(
            operation in proptest::sample::select(operations()),
            at in any::<proptest::sample::Index>(),
            byte in any::<u8>(),
        ) {
            let controls = control(oid::ASSERTION, &equal("cn", "a"));
            let mut bytes = message(1, &[element(operation.0, &operation.1), controls].concat());
            prop_assert!(Request::read(&bytes[..at.index(bytes.len())]).is_none());
            *at.get_mut(&mut bytes) = byte;
            if let Some(request) = Request::read(&bytes) {
                let _ = crate::screen::check(&request);
            }
        }
    }
}

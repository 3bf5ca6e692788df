//! The attributes of users and groups (RFC 7643 section 4). Validation, filters, `PATCH` and `/Schemas`
//! all read these tables.

pub(crate) const ENTERPRISE: &str = watchword_api::SCIM_ENTERPRISE;

/// A kind of resource.
pub(crate) struct ResourceType {
    pub(crate) name: &'static str,
    pub(crate) description: &'static str,
    pub(crate) endpoint: &'static str,
    /// The URN of its schema.
    pub(crate) schema: &'static str,
    /// Without [`COMMON`]. An extension is a complex attribute whose name is its URN.
    pub(crate) attributes: &'static [Attribute],
    /// Attributes of the standard that clients send by default, and that the nodes do not keep.
    pub(crate) dropped: &'static [&'static str],
}

/// An attribute, or a sub-attribute of a complex one.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Attribute {
    pub(crate) name: &'static str,
    pub(crate) description: &'static str,
    pub(crate) kind: DataType,
    pub(crate) is_multi_valued: bool,
    /// It must be present, and unique among the resources of its type.
    pub(crate) is_required: bool,
    pub(crate) is_case_exact: bool,
    pub(crate) is_read_only: bool,
    /// Values that `/Schemas` suggests. Others are accepted, too.
    pub(crate) suggested: &'static [&'static str],
}

/// The type of an attribute's values (RFC 7643 section 2.3).
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum DataType {
    Text,
    Boolean,
    Time,
    /// A URL of this kind.
    Reference(&'static str),
    Complex(&'static [Attribute]),
}

impl ResourceType {
    /// The attribute with this name, in any case.
    pub(crate) fn attribute(&self, name: &str) -> Option<&'static Attribute> {
        find(self.attributes, name).or_else(|| find(COMMON, name))
    }

    pub(crate) fn extensions(&self) -> impl Iterator<Item = &'static Attribute> {
        self.attributes.iter().filter(|attribute| attribute.is_extension())
    }
}

impl Attribute {
    /// Empty unless it is complex.
    pub(crate) fn sub_attributes(&self) -> &'static [Self] {
        match self.kind {
            DataType::Complex(subs) => subs,
            DataType::Text | DataType::Boolean | DataType::Time | DataType::Reference(_) => &[],
        }
    }

    /// The sub-attribute with this name, in any case.
    pub(crate) fn sub_attribute(&self, name: &str) -> Option<&'static Self> {
        find(self.sub_attributes(), name)
    }

    pub(crate) fn is_extension(&self) -> bool {
        self.name.starts_with("urn:")
    }

    const fn multi_valued(self) -> Self {
        Self { is_multi_valued: true, ..self }
    }

    const fn required(self) -> Self {
        Self { is_required: true, ..self }
    }

    const fn case_exact(self) -> Self {
        Self { is_case_exact: true, ..self }
    }

    const fn read_only(self) -> Self {
        Self { is_read_only: true, ..self }
    }
}

fn find(attributes: &'static [Attribute], name: &str) -> Option<&'static Attribute> {
    attributes.iter().find(|attribute| attribute.name.eq_ignore_ascii_case(name))
}

const fn typed(name: &'static str, kind: DataType, description: &'static str) -> Attribute {
    Attribute {
        name,
        description,
        kind,
        is_multi_valued: false,
        is_required: false,
        is_case_exact: false,
        is_read_only: false,
        suggested: &[],
    }
}

const fn text(name: &'static str, description: &'static str) -> Attribute {
    typed(name, DataType::Text, description)
}

const fn complex(
    name: &'static str,
    subs: &'static [Attribute],
    description: &'static str,
) -> Attribute {
    typed(name, DataType::Complex(subs), description)
}

/// The sub-attribute `type` of a multi-valued attribute.
const fn label(suggested: &'static [&'static str]) -> Attribute {
    Attribute { suggested, ..text("type", "The type of the value.") }
}

const PRIMARY: Attribute =
    typed("primary", DataType::Boolean, "Whether this is the primary value.");
const DISPLAY: Attribute = text("display", "The human-readable value.");

/// The attributes of every resource (RFC 7643 section 3.1).
const COMMON: &[Attribute] = &[
    text("id", "The ID assigned by Watchword.").case_exact().read_only(),
    text("externalId", "The ID assigned by the SCIM client.").case_exact(),
    text("schemas", "The schemas of the resource.").multi_valued().read_only(),
    complex("meta", META, "Metadata.").read_only(),
];

const META: &[Attribute] = &[
    text("resourceType", "User or Group."),
    typed("created", DataType::Time, "When the resource was created."),
    typed("lastModified", DataType::Time, "When the resource was last modified."),
    typed("location", DataType::Reference("uri"), "The URL of the resource."),
];

pub(crate) const USER: ResourceType = ResourceType {
    name: "User",
    description: "A user account.",
    endpoint: "/Users",
    schema: "urn:ietf:params:scim:schemas:core:2.0:User",
    attributes: &[
        text("userName", "The username used to sign in.").required(),
        complex("name", NAME, "The components of the user's name."),
        text("displayName", "The display name, shown on pages and in messages."),
        text("nickName", "The user's nickname."),
        typed("profileUrl", DataType::Reference("external"), "The URL of the user's profile page."),
        text("title", "The job title."),
        text("userType", "The employment type."),
        text("preferredLanguage", "The language for messages and calls, such as de-DE."),
        text("locale", "The locale. Sets the language if preferredLanguage is absent."),
        text("timezone", "The time zone, such as Europe/Berlin."),
        typed("active", DataType::Boolean, "If false, the user is deprovisioned."),
        complex("emails", EMAIL, "Email addresses.").multi_valued(),
        complex("phoneNumbers", PHONE, "Phone numbers.").multi_valued(),
        complex("addresses", ADDRESS, "Postal addresses.").multi_valued(),
        complex("groups", MEMBERSHIP, "The user's groups.").multi_valued().read_only(),
        complex(ENTERPRISE, ENTERPRISE_USER, "The user's enterprise attributes."),
    ],
    dropped: &["password", "ims", "photos", "entitlements", "roles", "x509Certificates"],
};

const NAME: &[Attribute] = &[
    text("formatted", "The full name."),
    text("familyName", "The family name."),
    text("givenName", "The given name."),
    text("middleName", "The middle name."),
    text("honorificPrefix", "A title before the name."),
    text("honorificSuffix", "A suffix after the name."),
];

const EMAIL: &[Attribute] =
    &[text("value", "The email address."), DISPLAY, label(&["work", "home", "other"]), PRIMARY];

const PHONE: &[Attribute] = &[
    text("value", "The phone number."),
    DISPLAY,
    label(&["work", "home", "mobile", "fax", "pager", "other"]),
    PRIMARY,
];

const ADDRESS: &[Attribute] = &[
    text("formatted", "The full postal address."),
    text("streetAddress", "The street address."),
    text("locality", "The city."),
    text("region", "The state or region."),
    text("postalCode", "The postal code."),
    text("country", "The country."),
    label(&["work", "home", "other"]),
    PRIMARY,
];

const MEMBERSHIP: &[Attribute] = &[
    text("value", "The ID of the group.").read_only(),
    typed("$ref", DataType::Reference("Group"), "The URL of the group.").read_only(),
    DISPLAY.read_only(),
];

const ENTERPRISE_USER: &[Attribute] = &[
    text("employeeNumber", "The employee number."),
    text("costCenter", "The cost centre."),
    text("organization", "The organisation."),
    text("division", "The division."),
    text("department", "The department."),
    complex("manager", MANAGER, "The user's manager."),
];

const MANAGER: &[Attribute] = &[
    text("value", "The ID of the manager."),
    typed("$ref", DataType::Reference("User"), "The URL of the manager."),
];

pub(crate) const GROUP: ResourceType = ResourceType {
    name: "Group",
    description: "A group of users.",
    endpoint: "/Groups",
    schema: "urn:ietf:params:scim:schemas:core:2.0:Group",
    attributes: &[
        text("displayName", "The name of the group.").required(),
        complex("members", MEMBER, "The members of the group.").multi_valued(),
    ],
    // Okta sends it.
    dropped: &["description"],
};

const MEMBER: &[Attribute] = &[
    text("value", "The ID of the user."),
    typed("$ref", DataType::Reference("User"), "The URL of the user."),
    label(&["User"]),
    DISPLAY.read_only(),
];

//! The attributes that entries have.

macro_rules! attributes {
    ($($variant:ident $name:literal,)*) => {
        /// An attribute type.
        #[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
        pub(super) enum Attribute {
            $($variant,)*
        }

        impl Attribute {
            pub(super) const ALL: &[Self] = &[$(Self::$variant,)*];

            pub(super) const fn name(self) -> &'static str {
                match self {
                    $(Self::$variant => $name,)*
                }
            }
        }
    };
}

attributes! {
    Cn "cn",
    Dc "dc",
    DefaultNamingContext "defaultNamingContext",
    DisplayName "displayName",
    DistinguishedName "distinguishedName",
    EntryDn "entryDN",
    EntryUuid "entryUUID",
    GivenName "givenName",
    Mail "mail",
    Member "member",
    MemberOf "memberOf",
    MemberUid "memberUid",
    NamingContexts "namingContexts",
    NsAccountLock "nsAccountLock",
    ObjectCategory "objectCategory",
    ObjectClass "objectClass",
    Ou "ou",
    SamAccountName "sAMAccountName",
    Sn "sn",
    SubschemaSubentry "subschemaSubentry",
    SupportedControl "supportedControl",
    SupportedExtension "supportedExtension",
    SupportedLdapVersion "supportedLDAPVersion",
    SupportedSaslMechanisms "supportedSASLMechanisms",
    Uid "uid",
    UniqueMember "uniqueMember",
    UserAccountControl "userAccountControl",
    UserPrincipalName "userPrincipalName",
    VendorName "vendorName",
}

impl Attribute {
    /// The attribute with this name, in any case. `None`: no entry has it.
    pub(super) fn named(name: &[u8]) -> Option<Self> {
        Self::ALL.iter().copied().find(|it| it.name().as_bytes().eq_ignore_ascii_case(name))
    }
}

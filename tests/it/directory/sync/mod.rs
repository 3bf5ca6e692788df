//! People come and go by themselves: real nodes read Samba's Active Directory and OpenLDAP, and an
//! administrator uses the commands.

mod connect;
mod entries;
mod group_commands;
mod mirrored_groups;
mod openldap;
mod partner;
mod source;
mod syncrepl;

/// Tests that need a domain, many people, or a time-out.
mod slow {
    mod bad_entries;
    mod binds;
    mod brake;
    mod commands;
    mod failures;
    mod people;
    mod rules;
    mod setup;
}

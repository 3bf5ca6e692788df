//! People come and go by themselves: real nodes read Samba's Active Directory and OpenLDAP, and an
//! administrator uses the commands.

mod bad_entries;
mod binds;
mod brake;
mod commands;
mod connect;
mod entries;
mod failures;
mod group_commands;
mod mirrored_groups;
mod openldap;
mod partner;
mod people;
mod rules;
mod setup;
mod source;
mod syncrepl;

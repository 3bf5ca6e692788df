//! Who is let in, with which factors, whatever the client.

mod answer_address;
mod caller_address;
mod challenge;
mod client_policy;
mod combined_features;
mod directory_outage;
mod domains;
mod duration;
mod emergency;
mod expiry;
mod guessing;
mod incomplete;
mod lockout;
mod lost_password;
mod old_server;
mod optional_code;
mod password_digits;
mod phone;
mod pin;
mod repeated_input;
mod security_question;
mod shared_policy;
mod smart_lockout;
mod stored_passcode;
mod user_names;

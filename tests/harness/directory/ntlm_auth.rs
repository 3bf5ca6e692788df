//! Replaces Samba's helper with a program that uses the same protocol. It gives the answer that a
//! test has prepared for a user, and records the questions. Other tests use a real domain.

use std::fs;
use std::os::unix::fs::PermissionsExt;
use std::path::PathBuf;

use crate::Directory;

/// Reads `Name: value` and `Name:: base64` up to a dot. Then it answers from the user's file, whose
/// name is in small letters. After a refusal it prints two dots, like the real helper.
const PROGRAM: &str = r#"#!/bin/sh
cd "$(dirname "$0")" || exit 1
echo "started $*" >>asked
response= user=
while IFS= read -r line; do
  echo "$line" >>asked
  case $line in
    "NT-Response: "*) response=${line#*: } ;;
    [Uu]"sername:: "*) user=$(printf %s "${line#*:: }" | base64 -d | tr A-Z a-z) ;;
    .)
      case $1 in *change*) answer=$user.change ;; *) answer=$user.login ;; esac
      expected=$(cat "$user.response" 2>/dev/null)
      if grep -q '^hang$' "$answer"; then exec sleep 1000; fi
      if grep -q '^end$' "$answer"; then exit 1; fi
      case $answer in
        *.login) [ -z "$expected" ] || [ "$expected" = "$response" ] || answer=wrong.login ;;
      esac
      cat "$answer"
      echo .
      if grep -q ': No$' "$answer"; then echo .; fi
      ;;
  esac
done
"#;

/// The replacement, in a directory of its own.
pub struct NtlmAuth(PathBuf);

impl NtlmAuth {
    /// Writes the program into the directory of a node.
    pub fn new(node: &Directory) -> Self {
        let dir = node.path("samba");
        fs::create_dir(&dir).expect("a directory");
        let program = dir.join("ntlm_auth");
        fs::write(&program, PROGRAM).expect("is written");
        fs::set_permissions(&program, fs::Permissions::from_mode(0o755)).expect("may run");
        let helper = Self(dir);
        helper.says(
            "wrong",
            "login",
            "Authenticated: No\nAuthentication-Error: NT_STATUS_WRONG_PASSWORD\n",
        );
        helper
    }

    /// Returns the path of the program.
    pub fn program(&self) -> String {
        self.0.join("ntlm_auth").display().to_string()
    }

    /// Sets the answer to a question about the `login` or the `change` of `user`.
    pub fn says(&self, user: &str, what: &str, answer: &str) {
        fs::write(self.0.join(format!("{user}.{what}")), answer).expect("is written");
    }

    /// Makes the program accept only this response for the login of `user`, in hexadecimal.
    pub fn expects(&self, user: &str, response: &str) {
        self.says(user, "response", response);
    }

    /// Returns all questions that it has got.
    pub fn asked(&self) -> String {
        fs::read_to_string(self.0.join("asked")).unwrap_or_default()
    }
}

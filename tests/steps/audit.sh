# Checks the dependencies against the RustSec advisory database. .cargo/audit.toml has the exceptions.
# cargo-audit downloads the database. Without internet access, set WATCHWORD_ADVISORY_DB to a clone of it.
# shellcheck shell=bash

cargo_audit_version=0.22.1

step_audit() {
  local program lock_file options=() status=0
  if command -v micromamba >/dev/null; then
    install_conda target/peers/audit "cargo-audit=$cargo_audit_version"
    program=target/peers/audit/bin/cargo-audit
  else
    install_cargo "cargo-audit@$cargo_audit_version"
    program=target/peers/cargo/bin/cargo-audit
  fi
  [ -z "${WATCHWORD_ADVISORY_DB:-}" ] || options=(--db "$WATCHWORD_ADVISORY_DB" --no-fetch)
  for lock_file in Cargo.lock fuzz/Cargo.lock; do
    "$program" audit "${options[@]}" --file "$lock_file" || status=1
  done
  return "$status"
}

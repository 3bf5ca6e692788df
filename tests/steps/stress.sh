# Long runs under stress. `chaos` and `kill` are in no tier: they repeat tests of the gate, with many more rounds.
# shellcheck shell=bash

# Users sign in while nodes die and replies are lost.
step_chaos() {
  install_peers
  build_packaged_program
  WATCHWORD_PROGRAM=$(packaged_program) WATCHWORD_CHAOS_LOGINS="${WATCHWORD_CHAOS_LOGINS:-50000}" \
    nextest run --test it --run-ignored all --no-capture -E 'test(logins_survive_the_death)'
}

# Cuts the power of a disk under load, again and again.
step_power_cut() {
  require_lab
  install_debian "python3 python3"
  WATCHWORD_POWER_CUTS="${WATCHWORD_POWER_CUTS:-20}" nextest run --test power_cut --run-ignored all --no-capture
}

# Kills and starts a node while it catches up, on a fast disk and on one whose syncs take 5 ms.
step_kill() {
  WATCHWORD_KILLS="${WATCHWORD_KILLS:-200}" nextest run --lib --run-ignored all --no-capture -E 'test(killed_again_and_again)'
}

# A node gets the snapshot of 200,000 users over 2 Mbit/s and 150 ms, and the link is cut twice.
step_slow_link() {
  require_lab
  install_peers
  build_packaged_program
  as_root tests/bench/distance/slow_link.py --program "$(packaged_program)"
}

# Three nodes at default settings serve every front for an hour, and their use of resources must level off.
step_soak() {
  require_lab
  install_peers
  install_debian "python3-ldap3 /usr/lib/python3/dist-packages/ldap3" "python3-jwt /usr/lib/python3/dist-packages/jwt" \
    "python3-cryptography /usr/lib/python3/dist-packages/cryptography"
  build_packaged_program
  as_root tests/soak/run "$(packaged_program)" "${WATCHWORD_SOAK_MINUTES:-60}"
}

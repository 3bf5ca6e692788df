# The simulation, the model company and jepsen must report a rule that is broken on purpose: docs/develop/controls.md.
# shellcheck shell=bash

# Each line has a part and its mutants. The part's name says who must notice them.
# A mutant that takes many seeds or a long run has a part of its own.
controls() {
  cat <<'CONTROLS'
sim-1 forget_decisions accept_used repeat_for_others admit_at_node keep_bypass answer_before_sync read_locally skip_password
sim-2 snapshot_without_used time_at_apply forget_vote trust_leadership trust_any_clock trust_any_day
sim-3 accept_expired_challenge keep_answered ask_again overwrite_others show_again take_for_stranger fixed_timing change_again
sim-4 trust_rights decide_again forget_answers repeat_for_ever forget_earlier_keys trust_old_run release_bind_early
sim-5 mark_unwritten
sim-sites witness_never_leads witness_keeps_lead witness_votes_blindly send_unsealed slow_is_dead
sim-alone-1 forget_notes note_while_alone take_any_step outlive_lease trust_journal skip_journal rewind_on_hand_in
sim-alone-2 take_leased_token keep_challenges_alone
sim-alone-3 hand_in_twice
sim-bootstrap found_beside_silent
sim-restore skip_entry ship_uncommitted omit_gap keep_epoch
years ignore_inactivity outlive_exemption follow_late_passcodes keep_typing_errors charge_repeats ignore_password_age ignore_holidays
histories hold_leavers expire_blocks reapply_file revive_secrets import_again drop_local_groups link_by_name
alerts mute_returning_alerts
jepsen-1 forget_decisions accept_used repeat_for_others admit_at_node keep_bypass read_locally
jepsen-2 answer_before_sync accept_rolled_back
jepsen-3 keep_answered ask_again fixed_timing change_again trust_rights release_bind_early
jepsen-4 redeem_again refresh_again witness_never_leads witness_keeps_lead witness_votes_blindly
jepsen-5 skip_note
jepsen-6 note_while_alone
jepsen-7 take_any_step
jepsen-8 skip_journal
CONTROLS
}

parts_control() { controls | cut -d ' ' -f 1; }

step_control() {
  local mutant output missed=()
  if [[ $1 == jepsen-* ]]; then
    require_lab
    build_long_tests --bin watchword --bin jepsen
  elif [[ $1 == years || $1 == histories || $1 == alerts ]]; then
    build_long_tests --test flow
  else
    build_long_tests --bin sim
  fi
  output=$(mktemp)
  for mutant in $(controls | sed -n "s/^$1 //p"); do
    case $1 in
      sim-sites*) simulation_notices "$mutant" --sites ;;
      sim-alone*) simulation_notices "$mutant" --alone ;;
      sim-bootstrap) simulation_notices "$mutant" --bootstrap ;;
      sim-restore) simulation_notices "$mutant" --restore ;;
      sim-*) simulation_notices "$mutant" ;;
      alerts) receiver_notices "$mutant" ;;
      histories) judge_notices "$mutant" ;;
      years) company_notices "$mutant" ;;
      *) each_run_notices "$mutant" ;;
    esac || {
      cat "$output"
      missed+=("$mutant")
    }
  done
  rm "$output"
  [ "${#missed[@]}" -eq 0 ] || { echo "no checker has noticed these controls: ${missed[*]}" >&2; return 1; }
}

# simulation_notices MUTANT [OPTION]: runs seeds until one fails, and prints what was noticed.
simulation_notices() {
  local finding
  ! WATCHWORD_MUTANT=$1 target/long-tests/sim run --count 500 --fail-fast "${@:2}" >"$output" 2>&1 || return 1
  knows_mutant || return 1
  # A panic is no finding of a checker. A seed that does not end prints no such line.
  finding=$(grep -aoPm1 '^sim: seed \K\d+ failed;(?!.*panicked).*' "$output") || return 1
  echo "$1: seed ${finding%% *}: ${finding#*--*: }"
}

# company_notices MUTANT: the same for the model company, which has only five seeds to do it.
company_notices() {
  local seed finding
  for seed in 1 2 3 4 5; do
    WATCHWORD_MUTANT=$1 run_years "$seed" --workspace --exclude watchword-proto --profile long-tests \
      --features watchword-core/mutants >"$output" 2>&1 || break
  done
  knows_mutant || return 1
  finding=$(grep -aoPm1 'years: \Kseed \d+ failed(?!.*panicked).*' "$output") || return 1
  echo "$1: $finding"
}

# judge_notices MUTANT: the same for the generated histories.
judge_notices() {
  local finding
  ! WATCHWORD_MUTANT=$1 run_histories 1-200 >"$output" 2>&1 || return 1
  knows_mutant || return 1
  finding=$(grep -aoPm1 'histories: \Kseed \d+ failed(?!.*panicked).*' "$output") || return 1
  echo "$1: $finding"
}

# receiver_notices MUTANT: the same for the simulated outages.
receiver_notices() {
  ! WATCHWORD_MUTANT=$1 cargo test --workspace --exclude watchword-proto --profile long-tests \
    --features watchword-core/mutants --test flow every_outage -- --ignored >"$output" 2>&1 || return 1
  knows_mutant && echo "$1: $(grep -am1 'an outage was never' "$output")" | grep 'an outage'
}

# each_run_notices MUTANT: the run of that name, and each that is called MUTANT-SUFFIX, must notice it by itself.
each_run_notices() {
  local run runs
  mapfile -t runs < <(grep -oP "^name = \"\K$1-[^\"]+" jepsen/suites/control.toml)
  for run in "$1" "${runs[@]}"; do
    jepsen_notices "$1" "$run" || return 1
  done
}

# jepsen_notices MUTANT RUN: makes that run, which must be invalid, not unknown. It tries further seeds,
# because real time decides what a fault hits, such as the milliseconds before a sync.
jepsen_notices() {
  local status seed finding
  for seed in 1 2 3 4 5 6; do
    status=0
    as_root env "WATCHWORD_MUTANT=$1" target/long-tests/jepsen run control --only "$2" --seed "$seed" \
      --store target/mutants --watchword "$PWD/target/long-tests/watchword" >"$output" 2>&1 || status=$?
    [ "$status" -eq 0 ] || break
  done
  [ "$status" -eq 1 ] && knows_mutant || return 1
  # `logs` and `nodes` report any panic or crash, whichever rule is broken.
  finding=$(grep -aoPm1 '^ +invalid ++\K(?!logs:|nodes:).*' "$output") || return 1
  echo "$2: jepsen, seed $seed: $finding"
}

# A process that knows no such mutant says so, and fails for that alone.
knows_mutant() { ! grep -qa 'WATCHWORD_MUTANT:' "$output"; }

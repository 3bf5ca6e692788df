# Runs one step in a process of its own, and ends all that the step has started.
#
# A function would not do: bash ignores `set -e` in everything that is called from a condition.
# The step stays in the terminal's process group, so that sudo can ask for a password.
# shellcheck shell=bash

# run_step STEP: runs and records it. Sets `result` (passed, failed or left out) and `seconds`.
run_step() {
  local step=$1 record log mark=$$-$RANDOM$RANDOM since=$SECONDS status=0 process='' viewer=''
  record=$(record_of "$step" "$(tree_listing)")
  log=$record.log
  open_record "$record"
  echo "== $step"
  trap 'interrupt 129' HUP
  trap 'interrupt 130' INT
  trap 'interrupt 143' TERM
  # bash starts background processes with SIGINT ignored, and the tests would inherit that.
  env --default-signal=INT,QUIT "TESTS_RUN_MARK=$mark" tests/run --call "$step" </dev/null >>"$log" 2>&1 &
  process=$!
  # Through a pipe, a server that outlives the step would keep us waiting.
  tail --lines=+1 --follow --sleep-interval=0.1 --pid="$process" "$log" &
  viewer=$!
  wait "$process" || status=$?
  process=''
  end_processes
  wait "$viewer" || true
  trap - HUP INT TERM

  seconds=$((SECONDS - since))
  if [ "$status" -ne 0 ]; then
    result=failed
  elif grep -qa '^LEFT OUT' "$log"; then
    result='left out'
  else
    result=passed
  fi
  echo "== $step: $result, $seconds s"
  close_record "$step" "$record" "$result" "$seconds"
}

# interrupt STATUS: the signal handler of `run_step`, whose variables it sees.
interrupt() {
  trap '' HUP INT TERM
  end_processes
  [ -z "$viewer" ] || wait "$viewer" || true
  echo "== $step: interrupted, and not recorded" >&2
  exit "$1"
}

# Asks the step's processes to end, and kills those that are still there after ten seconds.
end_processes() {
  local left tries
  mapfile -t left < <(living_processes "$process")
  send_signal TERM "${left[@]}"
  for ((tries = 0; tries < 100 && ${#left[@]} > 0; tries++)); do
    sleep 0.1
    mapfile -t left < <(living_processes "${left[@]}")
  done
  send_signal KILL "${left[@]}"
}

# living_processes PID…: prints the living ones, those with the step's mark, and the descendants of both.
# A process group would miss some, because nextest gives each test its own. The mark finds orphans.
living_processes() {
  local marked
  marked=$(grep -slzxF "TESTS_RUN_MARK=$mark" /proc/[0-9]*/environ | cut -d/ -f3 | xargs) || true
  { grep -sHE '^(State|PPid):' /proc/[0-9]*/status || true; } | awk -F '[/:\t ]+' -v roots="$* $marked" '
    BEGIN { count = split(roots, list, " "); for (i = 1; i <= count; i++) is_root[list[i]] = 1 }
    $5 == "State" && $6 != "Z" { is_alive[$3] = 1 }
    $5 == "PPid" { parent[$3] = $6 }
    END {
      for (pid in is_alive) {
        for (up = pid; up && !(up in is_root); up = parent[up]) {}
        if (up) print pid
      }
    }'
}

# send_signal SIGNAL PID…: also to what the step has started through sudo.
send_signal() {
  local pid
  for pid in "${@:2}"; do
    kill "-$1" "$pid" 2>/dev/null || [ ! -e "/proc/$pid" ] || sudo -n kill "-$1" "$pid" 2>/dev/null || true
  done
}

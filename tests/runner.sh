#!/usr/bin/env bash
# Tests how tests/run records, resumes and interrupts: a copy of it runs fake steps in a temporary repository.
# The step `runner` calls this.
set -euo pipefail
root=$(realpath "$(dirname "$0")/..")
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
unset "${!WATCHWORD_@}" "${!GIT_@}" TESTS_RUN_BY_NAME

# The fake steps read their orders from $FAKE, which is outside the repository and so no input.
export FAKE=$work PATH=$work/bin:$PATH
mkdir -p "$work"/{bin,repository/{docs,jepsen,tests/{it,sim,steps}}}
printf '#!/bin/sh\ncat %s/compiler\n' "$work" >"$work/bin/rustc"
chmod +x "$work/bin/rustc"
echo 'rustc 1' >"$work/compiler"
cd "$work/repository"
cp "$root/tests/run" tests/
cp "$root"/tests/steps/{process,records}.sh tests/steps/
cat >tests/steps/fake.sh <<'STEPS'
basic_steps=(first) sample_steps=(sample) gate_steps=(middle seeds) long_steps=(audit two-words) checker_steps=(control)
other_steps=(prepare first-lost seeds-lost)
aliases=([former]=first)
step_prepare() { echo prepare >>"$FAKE/ran"; }
step_sample() { echo sample >>"$FAKE/ran"; }
step_audit() { echo audit >>"$FAKE/ran"; }
parts_two_words() { echo 1; }
step_two_words() { echo "two-words-$1" >>"$FAKE/ran"; }
parts_control() { echo sim-1 jepsen-1; }
step_control() { echo "control-$1" >>"$FAKE/ran"; }
step_first() { echo first >>"$FAKE/ran"; }
step_middle() {
  echo middle >>"$FAKE/ran"
  source "$FAKE/middle"
  echo 'the end of middle'
}
parts_seeds() { echo a b; }
step_seeds() { echo "seeds-$1" >>"$FAKE/ran"; }
STEPS
: >"$work/middle"
echo target/ >.gitignore
touch code docs/page.md
git init --quiet
git add .
everything='first middle seeds-a seeds-b'

fail() {
  echo "tests/runner.sh: $subject: $1" >&2
  sed 's/^/  | /' "$work/output" >&2
  exit 1
}

# expect STATUS STEPS ARGUMENT…: tests/run ends with that status, and has run exactly those steps.
expect() {
  local status=0 ran
  : >"$work/ran"
  tests/run "${@:3}" >"$work/output" 2>&1 || status=$?
  ran=$(xargs <"$work/ran")
  [ "$status:$ran" = "$1:$2" ] || fail "tests/run ${*:3}: expected status $1 and '$2', got $status and '$ran'"
}

shows() { grep -qE "$1" "$work/output" || fail "the output lacks '$1'"; }

subject='an unknown name stops everything'
expect 2 '' first seeds-c

subject='a step without a function fails, and no other runs in its place'
expect 1 '' first-lost seeds-lost

subject='CI runs its steps, and an alias runs its step'
expect 0 'prepare first sample'
expect 0 first former
expect 0 '' list ci checkers
[ "$(xargs <"$work/output")" = 'first sample control-sim-1 control-jepsen-1' ] || fail 'the list is wrong'
rm -r target/gate

subject='a failure in the middle of a step fails it, and the gate continues'
echo 'echo the reason; false; true' >"$work/middle"
expect 1 "$everything" all
shows '^middle +failed'
grep -qx 'the reason' target/gate/middle/*.log || fail 'the log is missing'

subject='a step that is left out has not passed'
echo 'echo LEFT OUT: no root' >"$work/middle"
expect 1 middle all
shows '^middle +left out'

subject='the gate resumes'
: >"$work/middle"
expect 0 middle all
expect 0 '' all
expect 0 '' status

subject='the gate keeps its table of times'
grep -qE '^middle +passed +[0-9]+ s$' target/gate/times/all.txt || fail 'the table lacks a step'

subject='each tier has its own steps, and an audit expires'
expect 1 '' status long
expect 0 'audit two-words-1' long
expect 0 '' status long first
touch --date '8 days ago' target/gate/{audit,two-words-1}/*
expect 1 '' status audit
shows '^audit +expired'
expect 0 audit long

subject='only checkers and controls repeat the checks of the checkers'
echo 'if Mutant::A.is_active() {' >product.rs
expect 0 'control-sim-1 control-jepsen-1' checkers
printf '%s\n' 'an edit' '    if Mutant::A.is_active() {' >product.rs
touch jepsen/README.md
expect 0 '' checkers
touch jepsen/checker.rs
expect 0 control-jepsen-1 checkers
touch tests/sim/invariant.rs
expect 0 control-sim-1 checkers
echo 'if !Mutant::A.is_active() {' >product.rs
expect 0 'control-sim-1 control-jepsen-1' checkers
rm product.rs jepsen/* tests/sim/invariant.rs

subject='a named step always runs, and its failure replaces a pass'
expect 0 'seeds-a seeds-b' seeds
echo false >"$work/middle"
expect 1 middle middle
expect 1 '' status
: >"$work/middle"
expect 0 middle all

subject='a step ignores the files that it does not read'
for file in docs/page.md NOTES.md tests/it/new.rs tests/steps/fuzz.sh; do
  echo '# new' >"$file"
  expect 0 'first middle' all
done

subject='each input counts'
for change in 'echo edit >code' 'chmod +x code' 'touch untracked' 'rm code' 'touch tests/sim/new.rs' 'echo >>tests/run' "echo rustc 2 >$work/compiler"; do
  eval "$change"
  expect 1 '' status
  shows '^0 of 4 steps'
  expect 0 "$everything" all
done
WATCHWORD_SIM_SEEDS=1 expect 0 'seeds-a seeds-b' all
shows '^with WATCHWORD_SIM_SEEDS=1'
WATCHWORD_NEW=1 expect 1 '' status

subject='records may be elsewhere'
WATCHWORD_GATE=records expect 0 "$everything" all
expect 0 '' status

subject='a step is not recorded if files change under it'
echo 'touch edited' >"$work/middle"
expect 0 middle middle
rm edited
expect 1 '' status
shows '^middle +not run'

# One child has left the process group and lost its parent, and one has lost its environment.
cat >"$work/middle" <<'STEP'
(setsid sleep 600 & echo $! >"$FAKE/children")
env -i sleep 600 &
echo $! >>"$FAKE/children"
echo >"$FAKE/started"
wait
STEP
mkfifo "$work/started"
for signal in INT TERM; do
  subject="SIG$signal ends the step's processes, and records nothing"
  env --default-signal=INT tests/run all >"$work/output" 2>&1 &
  runner=$!
  read -rt 120 <>"$work/started" || fail 'the step has not started'
  kill "-$signal" "$runner"
  if wait "$runner"; then fail 'the gate is green'; fi
  while read -r child; do
    if grep -qs '^State:.[^Z]' "/proc/$child/status"; then fail "process $child is still running"; fi
  done <"$work/children"
  expect 1 '' status
  shows '^middle +not run'
done

subject='the gate resumes after an interruption'
: >"$work/middle"
expect 0 middle all
echo 'tests/run records, resumes and interrupts as it should'

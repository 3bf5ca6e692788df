# Fresh Debian 12 hosts that boot in namespaces of their own, for the tests of the packages and of the Ansible role.
# The caller runs as root in the top folder, and sets `work` to a folder for its files.
# shellcheck shell=bash

# Kept for the next run.
fresh=$PWD/target/debian-12
# The process id of each host's systemd-nspawn, by the host's name.
declare -A booted=()

fail() {
  echo "$*" >&2
  exit 1
}

# Runs a command, and prints its output only if it fails.
quietly() { "$@" >"${work:?}/log" 2>&1 || { cat "$work/log" >&2; return 1; }; }

# A Debian 12 as its installer leaves it. Its apt uses this machine's mirror and proxy.
make_fresh() {
  local mirror
  [ ! -d "$fresh" ] || return 0
  # shellcheck disable=SC2016 # apt expands it
  mirror=$(apt-get indextargets --format '$(REPO_URI)' 'Codename: bookworm' 'Created-By: Packages' | sed -n 1p)
  rm -rf "$fresh.part"
  quietly debootstrap bookworm "$fresh.part" ${mirror:+"$mirror"}
  apt-config dump | grep -i '::proxy' >"$fresh.part/etc/apt/apt.conf.d/00proxy" || true
  quietly enter_root "$fresh.part" apt-get update -qq
  mv "$fresh.part" "$fresh"
}

# enter_root FOLDER [OPTION…] COMMAND…: runs a command in a system that is not booted.
enter_root() {
  local alone=()
  # Without systemd, nobody can be asked for a scope.
  [ -d /run/systemd/system ] || alone=(--register=no --keep-unit)
  systemd-nspawn --quiet --pipe "${alone[@]}" --setenv=DEBIAN_FRONTEND=noninteractive --directory="$1" "${@:2}"
}

# control_groups HOST: each systemd needs a control group of its own. These are below this script's.
control_groups() {
  local controllers own tree
  while IFS=: read -r _ controllers own; do
    case $controllers in
      name=systemd) tree=/sys/fs/cgroup/systemd ;;
      '') tree=$(findmnt --noheadings --first-only --types cgroup2 --output TARGET) || continue ;;
      *) continue ;;
    esac
    echo "$tree${own%/}/${work##*/}-$1"
  done </proc/self/cgroup
}

# boot_host HOST [OPTION…]: boots the folder $work/HOST, without a network unless an option adds one.
boot_host() {
  local group
  (
    for group in $(control_groups "$1"); do
      mkdir "$group"
      echo "$BASHPID" >"$group/cgroup.procs"
    done
    exec systemd-nspawn --quiet --register=no --keep-unit --link-journal=no --private-network --boot --directory="$work/$1" "${@:2}"
  ) >"$work/$1.console" 2>&1 </dev/null &
  booted[$1]=$!
  for _ in {1..100}; do
    on_host "$1" 'systemctl is-system-running --wait' >/dev/null 2>&1 && return
    sleep 0.2
  done
  cat "$work/$1.console"
  fail "$1 does not boot"
}

# shut_down HOST…
shut_down() {
  local host group
  for host in "$@"; do
    kill "${booted[$host]}" || true
    wait "${booted[$host]}" || true
    unset "booted[$host]"
    for group in $(control_groups "$host"); do find "$group" -depth -type d -delete || true; done
  done
}

init_pid() { pgrep --parent "${booted[$1]}"; }

# on_host HOST LINE: runs a line in a booted host, as root after signing in.
on_host() {
  nsenter --target "$(init_pid "$1")" --all env -i HOME=/root PATH=/usr/sbin:/usr/bin:/sbin:/bin \
    DEBIAN_FRONTEND=noninteractive bash -euc "cd; $2"
}

# The trap for EXIT. After a failure, it shows each host's log.
finish() {
  local status=$? host
  if [ "$status" -ne 0 ]; then
    for host in "${!booted[@]}"; do
      on_host "$host" 'journalctl --no-pager --unit watchword | tail -30; systemctl --no-pager --failed' >&2 || true
    done
  fi
  shut_down "${!booted[@]}"
  rm -rf --one-file-system "$work"
  exit "$status"
}

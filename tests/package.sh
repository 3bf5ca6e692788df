#!/usr/bin/env bash
# Does with the Debian package what the manual says, word for word and as root, in a fresh Debian 12 that boots in
# namespaces of its own.
#
#   tests/package.sh PACKAGE NEWER_PACKAGE
#
# Needs root, and Debian's debootstrap, systemd-container, oathtool and freeradius-utils. target/debian-12 keeps the fresh
# Debian for the next time.
set -euo pipefail
packages=("$(realpath "$1")" "$(realpath "$2")")
cd "$(dirname "$0")/.."

# Whose the files are, and who may read them.
layout='find /etc/watchword /var/lib/watchword -maxdepth 1 -printf "%u %m %p\n" | sort'
fresh=$PWD/target/debian-12
work=$(mktemp -d "$PWD/target/package-test.XXXXXX")
root=$work/root
booted=
# Where no systemd runs, nobody can be asked for a scope.
alone=()
[ -d /run/systemd/system ] || alone=(--register=no --keep-unit)

finish() {
  local status=$?
  if [ "$status" -ne 0 ] && [ -n "$booted" ]; then
    inside 'journalctl --no-pager --unit watchword | tail -30; systemctl --no-pager --failed' >&2 || true
  fi
  shut_down
  rm -rf "$work"
  exit "$status"
}

fail() {
  echo "$*" >&2
  exit 1
}

# A Debian 12 as its installer leaves it. apt there asks whom apt here asks.
make_fresh() {
  local mirror
  mirror=$(apt-get indextargets --format '$(REPO_URI)' 'Codename: bookworm' 'Created-By: Packages' | head -1)
  rm -rf "$fresh.part"
  debootstrap bookworm "$fresh.part" ${mirror:+"$mirror"} >"$work/log" || { tail "$work/log"; return 1; }
  apt-config dump | grep -i '::proxy' >"$fresh.part/etc/apt/apt.conf.d/00proxy" || true
  systemd-nspawn --quiet "${alone[@]}" --directory="$fresh.part" apt-get update -qq >"$work/log" 2>&1 || { cat "$work/log"; return 1; }
  mv "$fresh.part" "$fresh"
}

# Runs a command in a Debian that is not booted.
enter() { systemd-nspawn --quiet --pipe "${alone[@]}" --setenv=DEBIAN_FRONTEND=noninteractive --directory="$root" "$@"; }

boot() {
  systemd-nspawn --quiet "${alone[@]}" --private-network --boot --directory="$root" >"$work/log" 2>&1 </dev/null &
  booted=$!
  for _ in {1..100}; do
    inside 'systemctl is-system-running --wait' >/dev/null 2>&1 && return
    sleep 0.2
  done
  cat "$work/log"
  fail "Debian does not boot"
}

shut_down() {
  [ -n "$booted" ] || return 0
  kill "$booted"
  wait "$booted" || true
  booted=
}

# Runs a line in the Debian that is booted, as root does who has logged in.
inside() {
  nsenter --target "$(pgrep --parent "$booted")" --all env -i HOME=/root PATH=/usr/sbin:/usr/bin:/sbin:/bin \
    DEBIAN_FRONTEND=noninteractive bash -euc "cd; $1"
}

# The first block of commands below a heading of a page.
told() {
  awk -v heading="$2" '
    /^ *```/ { if (code) exit; code = here; next }
    code { sub(/^   /, ""); print }
    !code && /^#/ { here = $0 == heading }
  ' "$1" | grep . || fail "$1 has no commands below $2"
}

# Logs jo in at the client `vpn`, by a token that is so many time steps ahead: each passcode is good once.
log_in() {
  local passcode
  passcode=$(oathtool --totp --base32 --now "+$((30 * $1)) seconds" "$key")
  printf 'User-Name = "jo"\nUser-Password = "%s,%s"\nMessage-Authenticator = 0x00\n' "$password" "$passcode" |
    nsenter --target "$(pgrep --parent "$booted")" --net \
      radclient -x -r 1 -t 20 192.0.2.10 auth "$(cat "$root/root/vpn.secret")" >"$work/log" 2>&1 ||
    { cat "$work/log"; fail "jo is not let in"; }
}

main_pid() { inside 'systemctl show --property MainPID --value watchword'; }

trap finish EXIT
[ -d "$fresh" ] || make_fresh
cp -a "$fresh" "$root"

echo "installs where no systemd runs"
cp "${packages[0]}" "$root/root/watchword_1.deb"
enter --chdir=/root bash -euc "$(told docs/install.md '## Install')" <<<y >"$work/log" 2>&1 || { cat "$work/log"; exit 1; }

echo "waits for a node"
boot
[ "$(inside 'systemctl is-enabled watchword; systemctl is-active watchword || true')" = $'enabled\ninactive' ] ||
  fail "the unit does not wait for a node"

echo "has a first node"
inside "$(told docs/install.md '## The first node')" >"$work/log"
grep -q 'https://.*/admin/first-owner' "$work/log" || fail "init prints no link: $(cat "$work/log")"
[ "$(inside "stat --format %U /proc/$(main_pid)")" = watchword ] || fail "the node runs as another user"
strangers=$(inside 'find /etc/watchword /var/lib/watchword ! -user watchword')
[ "$strangers" = /etc/watchword/watchword.toml ] || fail "not the user's own: $strangers"
installed=$(inside "$layout")
inside 'zgrep --quiet full.*name /usr/share/man/man1/watchword-user-add.1.gz' || fail "there is no manual page"
manual=$root/usr/share/doc/watchword
links=$(grep -ohP '\]\(\K[^)#:]+(?=[)#])' "$manual"/*.md | sort -u)
for link in $links; do [ -e "$manual/$link" ] || fail "the manual links to $link, which is not in the package"; done

echo "lets the first user in"
password='correct horse'
mapfile -t commands < <(told docs/install.md '## The first login')
inside "${commands[0]}" <<<"$password"
key=$(inside "${commands[1]}" | grep -oPm1 'otpauth://.*secret=\K[A-Z2-7]+')
inside "${commands[2]}" <<<"$password"$'\n'"$(oathtool --totp --base32 "$key")"
inside 'ip address add 192.0.2.10 dev lo'
inside "$(told docs/radius.md '# RADIUS clients')"
log_in 1

echo "is upgraded"
before=$(main_pid)
inside 'echo "# changed by hand" >>/etc/watchword/watchword.toml; systemctl reload watchword'
mv "$root/root/watchword_1.deb" "$work/"
cp "${packages[1]}" "$root/root/watchword_2.deb"
inside "$(told docs/upgrading.md '## Upgrade node by node')" >"$work/log" 2>&1 || { cat "$work/log"; exit 1; }
inside 'dpkg-query --show watchword; tail -1 /etc/watchword/watchword.toml' | grep -Pzq -- '-2\n# changed by hand\n' ||
  fail "the file was changed, or the package not"
[ "$(main_pid)" != "$before" ] || fail "the old program still runs"
log_in 2

echo "is removed, and comes back with its data"
inside 'apt remove --yes watchword' >"$work/log" 2>&1 || { cat "$work/log"; exit 1; }
! inside 'pgrep watchword' || fail "the node still runs"
inside 'apt install ./watchword_*.deb' >"$work/log" 2>&1 || { cat "$work/log"; exit 1; }
log_in 3

echo "may be run by root meanwhile"
inside 'systemctl stop watchword; timeout --preserve-status 3 watchword serve' 2>"$work/log"
strangers=$(inside 'find /var/lib/watchword ! -user watchword')
[ -z "$strangers" ] || fail "root keeps $strangers"
inside 'systemctl start watchword'

echo "is purged"
inside 'apt purge --yes watchword' >"$work/log" 2>&1 || { cat "$work/log"; exit 1; }
left=$(inside 'find / -xdev -name "*watchword*" ! -path "/root/*" ! -path "/proc/*" ! -path "/sys/*"')
[ -z "$left" ] || fail "purge leaves $left"

echo "is the same in a container"
shut_down
rm -rf "$root"
cp -a "$fresh" "$root"
mkdir "$work/packages"
cp "${packages[1]}" "$work/packages/watchword_2.deb"
steps=$(sed -z 's/\\\n//g' src/package/Containerfile | sed -n 's/^RUN --mount=type=bind,target=.packages //p')
enter --bind-ro="$work/packages:/packages" sh -ec "$steps" >"$work/log" 2>&1 || { cat "$work/log"; exit 1; }
contained() { enter --private-network --user=watchword "$@"; }
contained watchword init >"$work/log" 2>&1 || { cat "$work/log"; exit 1; }
contained timeout --preserve-status 5 watchword serve >"$work/log" 2>&1 || { cat "$work/log"; exit 1; }
grep -q 'node started' "$work/log" || fail "the node does not start in a container"
[ "$(contained sh -c "$layout" 2>"$work/log")" = "$installed" ] || fail "a container has other files than $installed"

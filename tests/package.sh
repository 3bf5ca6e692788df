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

work=$(mktemp -d "$PWD/target/package-test.XXXXXX")
root=$work/root
# shellcheck source=deploy/hosts.sh
source tests/deploy/hosts.sh

inside() { on_host root "$1"; }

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
  # If the time step ended before the node checks, it would learn less drift than the next call relies on.
  while ((EPOCHSECONDS % 30 >= 25)); do sleep 1; done
  passcode=$(oathtool --totp --base32 --now "+$((30 * $1)) seconds" "$key")
  printf 'User-Name = "jo"\nUser-Password = "%s,%s"\nMessage-Authenticator = 0x00\n' "$password" "$passcode" |
    nsenter --target "$(init_pid root)" --net \
      radclient -x -r 1 -t 20 192.0.2.10 auth "$(cat "$root/root/vpn.secret")" >"$work/log" 2>&1 ||
    { cat "$work/log"; fail "jo is not let in"; }
}

main_pid() { inside 'systemctl show --property MainPID --value watchword'; }

# eventually LINE: until it succeeds in the host, for a minute at most.
eventually() {
  for _ in {1..60}; do
    ! inside "$1" >"$work/log" 2>&1 || return 0
    sleep 1
  done
  cat "$work/log"
  fail "this does not succeed: $1"
}

trap finish EXIT
make_fresh
cp -a "$fresh" "$root"

echo "installs where no systemd runs"
cp "${packages[0]}" "$root/root/watchword_1.deb"
enter_root "$root" --chdir=/root bash -euc "$(told docs/start/install.md '## Install')" <<<y >"$work/log" 2>&1 || { cat "$work/log"; exit 1; }

echo "waits for a node"
boot_host root
[ "$(inside 'systemctl is-enabled watchword; systemctl is-active watchword || true')" = $'enabled\ninactive' ] ||
  fail "the unit does not wait for a node"

echo "has a first node"
inside "$(told docs/start/install.md '## The first node')" >"$work/log"
grep -q 'https://.*/admin/first-owner' "$work/log" || fail "init prints no link: $(cat "$work/log")"
[ "$(inside "stat --format %U /proc/$(main_pid)")" = watchword ] || fail "the node runs as another user"
strangers=$(inside 'find /etc/watchword /var/lib/watchword /var/backups/watchword ! -user watchword')
[ "$strangers" = /etc/watchword/watchword.toml ] || fail "not the user's own: $strangers"
inside 'zgrep --quiet full.*name /usr/share/man/man1/watchword-user-add.1.gz' || fail "there is no manual page"
links=$(grep -roP --include '*.md' '\]\(\K[^)#:]+(?=[)#])' "$root/usr/share/doc/watchword") || fail "the package has no manual"
while IFS=: read -r page link; do
  [ -e "${page%/*}/$link" ] || fail "$page links to $link, which is not in the package"
done <<<"$links"
nsenter --target "$(init_pid root)" --net curl --silent --fail --insecure --location --output "$work/log" https://127.0.0.1:8443/admin/manual
grep -q 'searchindex' "$work/log" || fail "the node does not serve the manual"

echo "lets the first user in"
password='correct horse'
mapfile -t commands < <(told docs/start/install.md '## The first sign-in')
inside "${commands[0]}" <<<"$password"
key=$(inside "${commands[1]}" | grep -oPm1 'otpauth://.*secret=\K[A-Z2-7]+')
inside "${commands[2]}" <<<"$password"$'\n'"$(oathtool --totp --base32 "$key")"
inside 'ip address add 192.0.2.10 dev lo'
inside "$(told docs/applications/radius.md '## Add a gateway')"
log_in 1

echo "is mirrored"
inside 'install -d -m 700 /etc/watchword-mirror
  (umask 077; watchword backup-schedule add-mirror vault >/etc/watchword-mirror/api.key)' 2>"$work/log"
fingerprint=$(inside 'openssl s_client -connect 127.0.0.1:8443 </dev/null 2>/dev/null | openssl x509 -outform der | sha256sum')
inside "echo 'MIRROR_OPTIONS=--url https://127.0.0.1:8443 --fingerprint ${fingerprint%% *}' >/etc/watchword-mirror/mirror.env
  systemctl enable --now watchword-mirror" 2>"$work/log"
eventually 'journalctl --unit watchword-mirror --lines 5; find /var/lib/watchword-mirror/ -type f -size +1 ! -user watchword | grep .'

echo "is upgraded"
before=$(main_pid)
inside 'echo "# changed by hand" >>/etc/watchword/watchword.toml; systemctl reload watchword'
mv "$root/root/watchword_1.deb" "$work/"
cp "${packages[1]}" "$root/root/watchword_2.deb"
inside "$(told docs/operations/upgrading.md '## Upgrade node by node')" >"$work/log" 2>&1 || { cat "$work/log"; exit 1; }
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
strangers=$(inside 'find /var/lib/watchword /var/backups/watchword ! -user watchword')
[ -z "$strangers" ] || fail "root keeps $strangers"
inside 'systemctl start watchword'

echo "is purged"
inside 'apt purge --yes watchword' >"$work/log" 2>&1 || { cat "$work/log"; exit 1; }
left=$(inside 'find / -xdev -name "*watchword*" ! -path "/root/*" ! -path "/proc/*" ! -path "/sys/*" -prune
  ls -A /etc/watchword' | LC_ALL=C sort | xargs)
[ "$left" = '/etc/watchword /var/backups/watchword /var/lib/private/watchword-mirror /var/lib/watchword-mirror data.key' ] ||
  fail "purge leaves $left"

echo "is restored by root from what the purge has left, without typing a key"
inside 'apt install ./watchword_*.deb
  watchword restore /var/backups/watchword --lost-nodes all --stopped-at now' </dev/null >"$work/log" 2>&1 || { cat "$work/log"; exit 1; }
inside 'touch /root/restored; systemctl start watchword'
eventually 'watchword user show jo'
eventually 'find /var/backups/watchword -type f -newer /root/restored | grep .'
strangers=$(inside 'find /var/lib/watchword /var/backups/watchword ! -user watchword')
[ -z "$strangers" ] || fail "root keeps $strangers"

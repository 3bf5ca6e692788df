#!/usr/bin/env bash
# Checks what `src/package/build --all` has built. tests/package.sh tests the Debian package itself.
#
#   tests/deploy/packages.sh FOLDER
#
# It needs root, and the programs that `tests/run package-artifacts` installs.
set -euo pipefail
artifacts=$(realpath "${1:?usage: $0 FOLDER}")
cd "$(dirname "$0")/../.."
work=$(mktemp -d "$PWD/target/packages-test.XXXXXX")
# shellcheck source=hosts.sh
source tests/deploy/hosts.sh
trap finish EXIT

dpkg-deb --extract "$artifacts"/*.deb "$work/deb"
program=$work/deb/usr/bin/watchword
same_program() { cmp "$program" "$1" || fail "$1 is not the program of the Debian package"; }

check_sums() {
  (cd "$artifacts" && sha256sum --check --strict --quiet SHA256SUMS)
  [ "$(wc -l <"$artifacts/SHA256SUMS")" = 5 ] || fail "SHA256SUMS does not list five files"
  echo "SHA256SUMS: all five files verify"
}

check_tarball() {
  mkdir "$work/local"
  tar --extract --file "$artifacts"/*"$(uname -m)".tar.gz --strip-components 1 --directory "$work/local"
  same_program "$work/local/bin/watchword"
  echo "tarball: the same program, and it runs: $("$work/local/bin/watchword" --version)"
}

check_sbom() {
  local named listed missing
  PYTHONPATH=target/peers/cyclonedx /usr/bin/python3 - "$artifacts"/*.cdx.json >"$work/crates" <<'PYTHON'
import json, sys
from cyclonedx.schema import SchemaVersion
from cyclonedx.validation.json import JsonStrictValidator
text = open(sys.argv[1]).read()
if error := JsonStrictValidator(SchemaVersion.V1_5).validate_str(text):
    sys.exit(str(error))
for crate in json.loads(text)["components"]:
    print(f"{crate['name']}-{crate['version']}")
PYTHON
  # The program's panic messages have the paths of source files.
  named=$(LC_ALL=C grep -aoP 'registry/src/[\w.-]+/\K[\w.+-]+(?=/)' "$program" | sort -u)
  listed=$(sort "$work/crates")
  missing=$(comm -23 <(echo "$named") <(echo "$listed"))
  [ -z "$missing" ] || fail "the SBOM lacks $missing"
  ! grep -E '^(proptest|turmoil|cc|serde_derive|windows-sys)-[0-9]' <<<"$listed" || fail "these crates are not in the program"
  echo "SBOM: valid CycloneDX 1.5 with $(wc -l <<<"$listed") crates, including all $(wc -l <<<"$named") that the program names"
}

# podman limits the length of the path in `run`.
private_podman() { podman --root "$work/store" --runroot "$run" --storage-driver vfs --events-backend none "$@"; }

check_image() (
  run=$(mktemp -d)
  trap 'rm -rf "$run"' EXIT
  quietly private_podman load --input "$artifacts"/*.image.tar
  image=$(awk '$1 == "image:" { print $2 }' deploy/compose/compose.yaml)
  [ "$(private_podman inspect --format '{{.Config.User}} {{.Config.Entrypoint}} {{.Config.Cmd}}' "$image")" = '10001:10001 [watchword] [serve]' ] ||
    fail "the image does not run watchword serve as user 10001"
  root=$(private_podman image mount "$image")
  same_program "$root/usr/bin/watchword"
  [ "$(stat --format '%u %a' "$root"/{etc,var/lib,var/backups}/watchword "$root"/{etc,var/lib,var/backups,tmp} | xargs)" = \
    '10001 700 10001 700 10001 700 0 755 0 755 0 755 0 1777' ] || fail "the image's folders have the wrong owners or modes"
  openssl x509 -noout -in "$root/etc/ssl/certs/ca-certificates.crt"
  mkdir -p "$root"/{proc,dev}
  # shellcheck disable=SC2016 # the inner shell expands them
  quietly timeout --foreground --signal KILL 120 unshare --net --mount --pid --kill-child --mount-proc="$root/proc" bash -euc '
    ip link set lo up
    mount --rbind /dev "$0/dev"
    contained() { chroot --userspec 10001:10001 "$0" watchword "$@"; }
    contained init
    contained serve &
    until contained status --ready && [ -e "$0/var/backups/watchword/watchword-backup-folder" ]; do kill -0 $!; sleep 1; done' "$root"
  echo "image: podman loads it, and its root file system runs the same program as user 10001 until the node is ready"
)

check_rpm() {
  local before
  rpm --dbpath "$work/rpmdb" --query --package --requires "$artifacts"/*.rpm | grep '^libc.so.6(GLIBC_' >/dev/null || fail "the RPM does not require glibc"
  make_fresh
  cp -a "$fresh" "$work/host"
  quietly enter_root "$work/host" sh -ec 'apt-get update; apt-get install --yes --no-install-recommends rpm'
  cp "$artifacts"/*.rpm "$work/host/root/watchword.rpm"
  boot_host host
  # On Debian, rpm's database lists no libraries.
  quietly on_host host 'rpm --install --nodeps watchword.rpm; systemctl is-enabled watchword; watchword init'
  same_program "$work/host/usr/bin/watchword"
  local ready='timeout 60 sh -c "until watchword status --ready; do sleep 1; done"' pid='systemctl show --property MainPID --value watchword'
  quietly on_host host "$ready"
  before=$(on_host host "$pid")
  quietly on_host host 'echo "# changed by hand" >>/etc/watchword/watchword.toml; rpm --reinstall --nodeps watchword.rpm'
  quietly on_host host "timeout 60 sh -c 'while $pid | grep -qxE \"0|$before\"; do sleep 1; done'; $ready"
  quietly on_host host 'rpm --erase watchword'
  ! on_host host 'pgrep watchword' || fail "the node still runs"
  on_host host 'grep -q "by hand" /etc/watchword/watchword.toml; test -s /etc/watchword/data.key; test -d /var/lib/watchword/data
    test -e /var/backups/watchword/watchword-backup-folder' || fail "the configuration file, the key, the data or the backups are gone"
  echo "RPM: installs the same program with rpm on Debian 12; the node starts, restarts at an upgrade, and keeps its data at removal"
}

check_sums
check_tarball
check_sbom
check_image
check_rpm

#!/bin/bash
# Checks the Helm chart with kubernetes.py, in namespaces that reach no network and end all its processes.
# It needs root, and the programs that `tests/run kubernetes` installs.
set -euo pipefail

program=$(realpath "${1:?usage: $0 PATH/TO/watchword}")
cd "$(dirname "$0")/../.."
work=$(mktemp -d)
trap 'rm -rf --one-file-system "$work"' EXIT
install -D -m 755 "$program" "$work/program/watchword"
PATH=$PWD/target/peers/helm/bin:$PWD/target/peers/kubernetes/bin:$PATH \
  timeout --foreground --signal KILL 420 unshare --net --mount --pid --kill-child --mount-proc \
  /usr/bin/python3 -u tests/deploy/kubernetes.py "$work"

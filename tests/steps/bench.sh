# Measurements.
# shellcheck shell=bash

# A sign-in, an `apply` and an imported user take as many instructions as tests/bench/instructions/counts says.
step_instructions() {
  install_debian "valgrind valgrind" "binutils strip" "curl curl"
  build_debug --bin watchword
  tests/bench/instructions/run
}

# The main figures, beside other servers and the latest release: a table and a chart in target/bench. Needs a quiet machine to mean anything.
# Both programs are built as for packages, unless WATCHWORD_PACKAGED and WATCHWORD_RELEASED name them.
step_bench() {
  local latest folder
  step_setup
  install_debian "etcd-server etcd" "python3-cryptography /usr/lib/python3/dist-packages/cryptography" "postgresql psql" \
    "freeradius-postgresql /usr/lib/freeradius/rlm_sql_postgresql.so" "gunicorn gunicorn" \
    "python3-psycopg2 /usr/lib/python3/dist-packages/psycopg2"
  build_packaged_program
  latest=$(releases | xargs git rev-list --no-walk | sed -n 1p | cut -c 1-7)
  folder=$PWD/target/released/dist/$latest
  [ -n "${WATCHWORD_RELEASED:-}" ] || build_release "$latest" "$folder" dist cargo build --profile dist --features jemalloc --locked
  tests/bench/all.sh "$(packaged_program)" "${WATCHWORD_RELEASED:-$folder/watchword}"
}

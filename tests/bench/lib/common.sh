# How each script begins: it sources this file, which reads the script's arguments.
#
# They are paths of programs. A script that can compare the first with others sets `compares=yes` beforehand.
# shellcheck shell=bash
# shellcheck disable=SC2034 # the scripts read them

set -euo pipefail
# A failure within $(…) must end the script, too.
shopt -s inherit_errexit
# Figures have a decimal point in every country.
export LC_ALL=C.UTF-8

bench=$(realpath "$(dirname "${BASH_SOURCE[0]}")/..")
root=$(realpath "$bench/../..")

fail() { echo "$0: $*" >&2; exit 1; }

if [ $# -gt 1 ] && [ -z "${compares:-}" ]; then
    echo "usage: $0 [PATH/TO/watchword]" >&2
    exit 2
fi

# The first program is called "watchword". Each other has the name of its file, or of its folder if the file is called watchword.
names=()
declare -A program_of
add_program() {
    local path name=watchword
    [[ -f $1 && -x $1 ]] || fail "$1 is no program"
    path=$(realpath --no-symlinks "$1")
    [ "${#names[@]}" = 0 ] || name=$(basename "${path%/watchword}")
    [ -z "${program_of[$name]:-}" ] || fail "two programs would be called $name; rename $1"
    names+=("$name")
    program_of[$name]=$path
}
for given in "${@:-$root/target/${profile:-dist}/watchword}"; do add_program "$given"; done
watchword=${program_of[watchword]}

source "$bench/lib/figures.sh"

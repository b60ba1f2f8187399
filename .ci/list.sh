# For `.ci/run --list`: replaces the functions of steps.sh and programs.sh, so that a stage only prints its steps.
# Each line has the name of a step, a tab, and its command.
step() { printf '%s\t%s\n' "$1" "${*:2}"; }
check_step() { step "$@"; }
code_step() { step "$@"; }
run_step() { step "${@:2}"; }

together() {
  local sequence
  for sequence in "$@"; do "$sequence"; done
}

once() { :; }
need_programs() { :; }
need_languages_and_base_image() { :; }

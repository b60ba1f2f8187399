# With CI_RESUME, a step that has passed is not run again for the same files, seed and Node.js.

# record_of INPUTS NAME: the file that says that a step has passed. Fails while the files differ from the commit.
# INPUTS is `all`, or `code` for a step that does not read the manual.
record_of() {
  [ -n "${CI_RESUME:-}" ] && [ "$1" != none ] && git rev-parse HEAD >/dev/null && [ -z "$(git status --porcelain)" ] || return
  local ignored='^$' hash
  [ "$1" = all ] || ignored=$'\tdocs/|\\.md$'
  hash=$({ node --version && echo "${CHAOS_SEED:-}" && git ls-tree -r HEAD | grep -vE "$ignored"; } | git hash-object --stdin) || return
  echo "$(git rev-parse --git-common-dir)/passed-steps/$hash/$2"
}

# record_pass RECORD INPUTS NAME: unless the files have changed while the step ran.
record_pass() {
  [ -n "$1" ] && [ "$1" = "$(record_of "$2" "$3")" ] || return 0
  mkdir -p "$(dirname "$1")" && touch "$1"
}

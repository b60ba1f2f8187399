# With CI_RESUME=1, a step that has passed is not run again for the same inputs, seed, user and Node.js.

MANUAL=$'\tdocs/|\\.md$'
# No file imports these, so only their own step and the stage `check` read them.
NIGHTLY_TESTS='\.(slow\.[a-z]+|external|self|sweep|detection|examples)\.test\.(ts|mjs)$'

# files_of INPUTS: what a step reads. INPUTS is `all`, or `code` and then any of `manual` and the kinds of its nightly tests.
files_of() {
  local part
  for part in $1; do
    git ls-tree -r HEAD | case $part in
      all) cat ;;
      code) grep -vE "$MANUAL|$NIGHTLY_TESTS" ;;
      manual) grep -E "$MANUAL" ;;
      *) grep -F ".$part.test." ;;
    esac || true
  done
}

# record_of INPUTS NAME: the file that says that a step has passed. Fails while the files differ from the commit.
record_of() {
  [ "${CI_RESUME:-}" = 1 ] && [ "$1" != none ] && git rev-parse HEAD >/dev/null && [ -z "$(git status --porcelain)" ] || return
  local hash
  hash=$({ node --version && id -u && echo "${CHAOS_SEED:-}" && files_of "$1"; } | git hash-object --stdin) || return
  echo "$(git rev-parse --git-common-dir)/passed-steps/$hash/$2"
}

# record_pass RECORD INPUTS NAME: unless the files have changed while the step ran.
record_pass() {
  [ -n "$1" ] && [ "$1" = "$(record_of "$2" "$3")" ] || return 0
  mkdir -p "$(dirname "$1")" && touch "$1"
}

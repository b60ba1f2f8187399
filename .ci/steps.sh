# Runs the steps of .ci/run and counts their tests.
# Each step adds a line with its passed and failed tests. A file, because steps in the background cannot set variables.
counts=$scratch/counts
: >"$counts"
# Their titles are repeated at the end, which is all that some services keep of a long log.
failed_tests=$scratch/failed-tests
: >"$failed_tests"
SKIPPED='^ ↓ .*: [0-9]+ skipped$'

# What a log says about failures: those of tests, each in full, or else the last lines. The summaries of nx say less.
explain() {
  awk '
    /^ *(NX|npm error) / { skip = 1 }
    /^(> | RUN )/ { skip = 0 }
    skip { next }
    /Failed (Tests|Suites) [0-9]+/ { inside = 1 }
    inside { found[++count] = $0 }
    /^ *Tests  / { inside = 0 }
    { all[++lines] = $0 }
    END {
      if (count > 0) for (i = 1; i <= count && i <= 200; i++) print found[i]
      else for (i = lines > 40 ? lines - 39 : 1; i <= lines; i++) print all[i]
    }'
}

# step NAME COMMAND…: runs a step with its output in a file, and counts the tests it reports, or the step itself.
step() { run_step 'code manual' "$@"; }
# The same for a step that reads every file, one that does not read the manual, and one that must run every time; see passed.sh.
check_step() { run_step all "$@"; }
code_step() { run_step code "$@"; }
setup_step() { run_step none "$@"; }

run_step() {
  local inputs=$1 name=$2 log="$logs/${2// /-}.log" begin=$SECONDS ok=1 record
  shift 2
  if record=$(record_of "$inputs" "$name") && [ -e "$record" ]; then
    echo '1 0' >>"$counts"
    echo "passed earlier: $name"
    return
  fi
  SEAWORTHY_TEST_RESULTS=${log%.log}.json "$@" >"$log" 2>&1 </dev/null || ok=0
  local plain tests_passed tests_failed
  plain=$(sed 's/\x1b\[[0-9;]*m//g' "$log")
  tests_passed=$(grep -E '^ +Tests ' <<<"$plain" | grep -oE '[0-9]+ passed' | awk '{n += $1} END {print n + 0}')
  tests_failed=$(grep -E '^ +Tests ' <<<"$plain" | grep -oE '[0-9]+ failed' | awk '{n += $1} END {print n + 0}')
  echo "$((tests_passed > 0 ? tests_passed : ok)) $((tests_failed > 0 ? tests_failed : 1 - ok))" >>"$counts"
  echo "$([ $ok -eq 1 ] && echo ok || echo FAILED): $name, $((SECONDS - begin)) s"
  if [ $ok -eq 0 ]; then
    echo "--- $log:"
    explain <<<"$plain"
    grep -E '^ FAIL ' <<<"$plain" >>"$failed_tests"
    echo "---"
  elif [ "$name" = 'chaos in containers' ]; then
    sed -n '/^\(VALID\|INVALID\|UNKNOWN\)/,/^Report:/p' <<<"$plain"
  fi
  [ $ok -eq 1 ] || return
  # Skipped tests may run the next time, and must be reported again.
  grep -qE "$SKIPPED" "$log" || record_pass "$record" "$inputs" "$name"
}

check_skipped() {
  local skipped
  skipped=$(grep -hE "$SKIPPED" "$logs"/*test*.log 2>/dev/null)
  [ -n "$skipped" ] || return 0
  printf 'SKIPPED, for lack of root, namespaces or a program:\n%s\n' "$skipped"
  return 1
}

# together FUNCTION…: runs sequences of steps at the same time.
together() {
  local sequence others=()
  for sequence in "${@:2}"; do
    { "$sequence"; true; } &
    others+=($!)
  done
  "$1"
  # A sequence that has died has not counted its remaining steps.
  for sequence in "${others[@]}"; do wait "$sequence" || echo '0 1' >>"$counts"; done
}

failures() {
  awk '{ failed += $2 } END { print failed + 0 }' "$counts"
}

summary() {
  head -n 20 "$failed_tests"
  awk '{ passed += $1; failed += $2 } END { printf "%d passed, %d failed\n", passed, failed; exit failed || !passed }' "$counts"
}

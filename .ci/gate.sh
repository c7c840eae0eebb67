# The gate, which a change passes before it lands. Its own steps are parts of those in steps.sh.

run_gate() {
  local step
  need page relay chromium >/dev/null 2>&1 & # if that fails, the step that needs them tries again, and says why
  for step in lint web; do run $step; done
  beside seeds core # not earlier: web writes web/dist
  for step in reader short compat racenode scenes chromium; do run $step; done
  heading "waiting for the steps beside the others"
  await "${lanes[0]}" seeds core
  cat "$work"/beside-*.log
}

describe_gate() {
  echo "Left out, wholly or in part: $(remaining). \"bash .ci/run all\" has them, and the skipped tests."
  echo "So not tried: packages, other systems, Firefox, WebKit, Spin, planted bugs," \
    "other seeds, the search of four and five devices, and most scenes with processes or a browser."
}

step_compat() { # the samples of all releases, and the interfaces and the program of the last
  need last_release
  DEMES_LONG=1 go_test compat -count=1 -vet=off ./internal/compat/sample ./internal/compat/surface
  DEMES_LONG=1 go_test compat-upgrades -count=1 -vet=off ./internal/store ./internal/cli \
    -run "$(tests_in internal/store/upgrade_test.go internal/cli/releases_test.go)"
  forbid_skips
  process_scene TestAChatIsUpdatedMemberByMember
}

step_core() { # the long tests of a chat: alone, in the simulator's scripts, and in whole nodes
  DEMES_LONG=1 GOGC=400 go_test core -timeout 60m -count=1 -vet=off \
    ./internal/sim ./internal/feature/featuretest ./internal/chat/... ./internal/council/... ./internal/ledger \
    -skip '^Test(Seeds$|Planted|SearchOfLargerCouncils$)'
}

step_seeds() { # the seeds that are kept because they have found a fault
  export DEMES_LONG=1 GOGC=400
  DEMES_SEEDS=1 go_test seeds -timeout 60m -count=1 -vet=off ./internal/sim -run '^TestSeeds$'
  go_test seeds-mail -timeout 60m -count=1 -vet=off ./internal/node/modeltest -run '^TestMailSeedsThatHaveFoundAFault$'
  go_test seeds-dense -timeout 60m -count=1 -vet=off ./internal/node/modeltest -run '^Test(Dense|AFamily|Families)'
}

step_racenode() { race_test racenode -cpu 1 ./internal/node; } # step_race says why it has one thread

step_scenes() { # with real processes
  need relay
  process_scene TestAnotherHostsWhenTheHostIsKilled
  process_scene TestTwoProcessesThatCannotConnectChatThroughARelay
  process_scene TestAGuestUsesAServer
}

step_chromium() {
  need chromium page relay program site
  cd web
  export DEMES_SITE="$work/site"
  browser_test chromium-terminals tests/workflow.spec --project engine
  browser_test chromium-guest webapp/guest.spec --project chromium
  browser_test chromium-samples webapp/releases.spec --project chromium
  forbid_skips
}

# process_scene TEST runs one test of package test. It fails if that test is skipped or does not exist.
process_scene() {
  DEMES_LONG=1 go_test "$step-$1" -timeout 10m -count=1 -vet=off ./test -run "^$1\$"
  forbid_skips
}

# forbid_skips fails if the current step has skipped a test.
forbid_skips() {
  local verdict
  verdict=$("$work/tally" verdict /dev/null "" /dev/null "$work/results/$step"[.-]*) || { echo "$verdict"; return 1; }
}

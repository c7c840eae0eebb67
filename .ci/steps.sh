# The steps of ".ci/run all". Each says what it needs, and can run alone.

# lint PACKAGE…
lint() {
  need staticcheck
  local unformatted
  unformatted=$(comm -23 <(git ls-files -co --exclude-standard '*.go' | sort) <(git ls-files -d | sort) | xargs gofmt -l)
  [ -z "$unformatted" ] || { echo "not formatted: $unformatted"; return 1; }
  go_test "$step-clauses" -vet=off ./internal/repotest -run '^TestInitClausesHaveNoSideEffects$'
  vet "$@"
  staticcheck "$@"
}

step_lint() {
  lint ./... ./.ci/tally ./.ci/releases
  roomy go vet -tags planted ./internal/planted ./internal/council ./internal/sim ./internal/feature/calls/call ./internal/node/modeltest
  staticcheck -tags planted ./internal/planted ./internal/council ./internal/sim ./internal/feature/calls/call ./internal/node/modeltest
}

check_page() {
  need page
  cd web
  npm run check
  npx vite build # npm run build would check the types again
  offline npm test -- --maxWorkers=2 --reporter=default --reporter=json --outputFile.json="$work/results/${step}-page.vitest.json"
}

step_web() {
  check_page
  git diff --exit-code -- dist sqlite # the committed build is that of the source
  local added
  added=$(git status --porcelain dist)
  [ -z "$added" ] || { echo "$added"; return 1; }
}

step_reader() { # the second implementation of the specification
  need reader
  cd spec/reader
  npm run check
  offline npm test | tail -n 60
}

# The README's command.
step_short() {
  need relay
  if [ "$mode" = all ]; then need tools last_release collector; fi # or some tests skip
  go_test short ./... ./.ci/tally
}

# Never from the cache: it does not see a variable that a package reads before its tests begin.
step_long() {
  need tools last_release collector relay
  if [ "$mode" = all ]; then export DEMES_RACED=1; fi # without the tests that race and racemail repeat
  DEMES_LONG=1 go_test long -count=1 -vet=off $(packages_but "$(pure)|test|internal/sim|docs/models|internal/node/modeltest" | with_long_tests)
}

# The long tests of the pure packages. They use no real time, so they can wait for the processor.
step_pure() {
  need tools
  DEMES_LONG=1 go_test pure -timeout 120m -count=1 -vet=off $(go list ./... | grep -E "/($(pure))(/|\$)" | with_long_tests)
}

# These have no real time, so they can wait for the processor.
step_worlds() {
  need tools
  DEMES_LONG=1 GOGC=400 go_test worlds -timeout 120m -count=1 -vet=off -p 1 -parallel 1 ./internal/sim ./docs/models
}

# Each version of internal/ has dense worlds and families of its own. They are unused, and no other commit draws again.
step_drawn() {
  local first=$((16#$(git rev-parse HEAD:internal | cut -c1-7) * 100))
  DEMES_SEEDS=$first-$((first + 39)) GOGC=400 go_test drawn -timeout 120m -count=1 -vet=off ./internal/node/modeltest -run '^Test(DenseWorldsOweEverything|FamiliesFinishEverythingByPushes)$'
}

step_nodes() { # whole nodes in virtual time
  DEMES_LONG=1 GOGC=400 go_test nodes -timeout 120m -count=1 -vet=off ./internal/node/modeltest
}

# These wait for real time, so no other test competes with them.
step_processes() {
  need tools last_release collector relay page
  DEMES_LONG=1 DEMES_TORTURE=60 go_test processes ./test
}

# race_test RESULTS ARGUMENT… is go_test under the race detector.
race_test() {
  local race=(-race -vet=off) arithmetic
  # Not watched: the arithmetic of other people's cryptography and the inside of SQLite, which have no goroutines.
  for arithmetic in crypto/internal/fips140/{edwards25519,mlkem} github.com/{oasisprotocol/curve25519-voi,decred/dcrd,ncruces/go-sqlite3-wasm}; do
    race+=("-gcflags=$arithmetic/...=-race=false -d=checkptr=0 -dwarf=false")
  done
  # Those packages would allocate without telling the detector, which then reports races on reused memory.
  GOEXPERIMENT=nosizespecializedmalloc go_test "$1" "${race[@]}" "${@:2}"
}

# tests_in FILE… prints a pattern for the tests that the files declare.
tests_in() { echo "^($(sed -nE 's/^func (Test\w+)\(\w+ \*testing\.T\).*/\1/p' "$@" | any_of))\$"; }

mail_tests() { tests_in internal/feature/featuretest/mailbox_*_test.go; }

step_race() {
  need tools last_release relay
  # Left out: what has one goroutine (the packages that docs/packages.md calls pure, and the
  # simulator), and tests whose work is done by other programs.
  local features='internal/(courier|feature/(featuretest|imports|linkpreview))$' # their tests have virtual time
  race_test race $(packages_but "$(pure)|$features|internal/sim|internal/compat|internal/repotest|release/manual|docs/models|test|internal/node|internal/cli|internal/daemon|internal/platform/desktop") ./mls/interop
  # One thread each: the detector itself can abort in tests with virtual time, probably only with more threads.
  # The longest come first, so that none runs alone at the end. Package modeltest would add a minute and a half.
  race_test race-nodes -cpu 1 ./internal/cli ./internal/node $(go list ./internal/node/... | grep -v /modeltest) $(go list ./... | grep -E "$features" | grep -v /featuretest) \
    ./internal/cli/... ./internal/daemon ./internal/platform/desktop
  race_test race-features -cpu 1 ./internal/feature/featuretest -skip "$(mail_tests)"
  race_test race-mls ./mls -run 'Goroutines|Parallel'
}

step_racemail() { # what race skips: it has no real time, so it can wait for the processor
  race_test racemail -timeout 120m -cpu 1 ./internal/feature/featuretest -run "$(mail_tests)"
}

step_erasing() { # the files of mls that exist only with this experiment
  need staticcheck
  export GOEXPERIMENT=runtimesecret
  go_test erasing -vet=off ./mls -run "$(tests_in mls/memory_test.go)"
  roomy go vet ./mls
  staticcheck ./mls
}

browser_test() { # browser_test RESULTS ARGUMENT…
  DEMES_BIN="$work/demes" PLAYWRIGHT_JSON_OUTPUT_FILE="$work/results/$1.playwright.json" offline npm run e2e -- --output "test-results/$1" "${@:2}"
}

step_browser() {
  need tools page relay program
  cd web
  browser_test browser --grep-invert webapp/
}

step_webapp() { # the browser app: through its page, then its worker alone, then the store on its file system
  need tools page relay program site last_site
  cd web
  # Alone: a call of four browsers fills two processors, and a browser that gets no time is dropped from it.
  DEMES_SITE="$work/site" browser_test webapp-calls --grep webapp/calls
  DEMES_SITE="$work/site" DEMES_LAST_RELEASE="$work/last" browser_test webapp --grep webapp/ --grep-invert webapp/calls --workers 2
  roomy offline timeout 15m node e2e/wasm/bridge.mjs
  roomy offline timeout 15m node e2e/wasm/store.mjs
}

step_release() {
  need android nfpm
  roomy offline go run ./release -out "$work/dist" -only "$targets"
}

step_systems() { # vets the files of the other systems, for processors that the release has compiled for
  local target
  for target in darwin/arm64 windows/amd64; do CGO_ENABLED=0 GOOS=${target%/*} GOARCH=${target#*/} roomy go vet ./...; done
  need staticcheck
  # The packages that have files for browsers, with the flags of static.Env, whose compiled code they share.
  # Left out of vet: nostr, p2p and discovery, whose tests need servers and sockets, which WebAssembly lacks.
  export GOOS=js GOARCH=wasm CGO_ENABLED=0 GOFLAGS="-mod=readonly -trimpath -buildvcs=false -tags=sqlite3_dotlk" # the tag is for the store's tests
  local packages
  mapfile -t packages < <(git ls-files '*_js.go' | xargs dirname | sort -u | sed 's,^,./,')
  roomy go vet $(printf '%s\n' "${packages[@]}" | grep -vE '/(nostr|p2p|discovery)$')
  staticcheck -tests=false "${packages[@]}"
}

step_installed() {
  need wine page nfpm
  [ -d "$work/dist" ] || step_release
  DEMES_LONG=1 DEMES_DIST="$work/dist" go_test installed -count=1 -vet=off ./test/installed/...
}

# What they share.

# offline COMMAND… runs a command in a network with only loopback, where that is possible. It
# gets the signals that tests send, even if this script was started to ignore them.
offline() {
  if unshare --net ip link set lo up 2>/dev/null; then
    GOPROXY=off unshare --net sh -c 'ip link set lo up && exec "$@"' sh env --default-signal=INT,HUP "$@"
  else
    echo "no network namespace here: the tests can reach the network" >&2
    env --default-signal=INT,HUP "$@"
  fi
}

# roomy COMMAND… gives Go's compiler and linker memory, which saves them a third of their time.
roomy() { GOGC=off GOMEMLIMIT=2GiB "$@"; }

# go_test RESULTS ARGUMENT… runs go test. It also fails if no test runs, or if a part of -run matches none.
go_test() {
  local usual="env -u GOEXPERIMENT -u GOMEMLIMIT ${GOGC:+GOGC=}${GOGC:--u GOGC}" # the tests themselves collect garbage as usual
  roomy offline go test -exec "$usual" -json -timeout 30m "${@:2}" | tee "$work/results/$1.go.json" | "$work/tally" progress "${@:2}"
}

# any_of joins lines to a pattern. It fails if there are none.
any_of() { grep . | paste -sd '|'; }

packages_but() { # packages_but PATTERN
  go list ./... | grep -vE "/($1)(/|\$)"
}

# pure prints a pattern for the packages that docs/packages.md calls pure. It also matches
# the folders below them, so it leaves out the root.
pure() { awk '$2 == "pure" && $1 != "." { print $1 }' docs/packages.md | any_of; }

# with_long_tests reads packages, and lists the folders of those whose tests look at DEMES_LONG. It fails if there are none.
with_long_tests() {
  local folder
  for folder in $(xargs go list -f '{{.Dir}}'); do
    ! grep -qsE 'DEMES_LONG|longtest\.|journaltest\.' "$folder"/*_test.go || echo "$folder"
  done | grep .
}

# vet ARGUMENT… runs go vet. It opens a file with cgo by the path in the build cache, which with
# -trimpath can be that of another checkout. So that package gets a flag that differs in each.
vet() { roomy go vet "-gcflags=./internal/daemon=-dwarf=false -D=$(pwd | cksum | tr -d ' ')" "$@"; }

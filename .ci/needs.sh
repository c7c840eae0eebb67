# What the steps need: programs, modules and the last release. Only this file uses the network.

retry() { # a module or a package may be refused once and served a moment later
  local n
  for n in 1 2 3 4; do
    "$@" && return 0
    sleep $((n * 5))
  done
  "$@"
}

# system_packages [GROUP] installs a group of .ci/tools, or all. The quick run takes the system as it is.
system_packages() { [ "$mode" = quick ] || retry flock -o "$work/apt" bash .ci/tools "$@"; }

get_basics() { system_packages basics; }
get_chromium() { system_packages chromium; }
get_tools() { system_packages; }
get_wine() { need tools; retry bash .ci/wine; }
get_android() { need tools; retry bash .ci/android; }
get_modules() { retry go mod download; }
get_nfpm() { retry go mod download -modfile=release/nfpm.mod; }
get_collector() { retry go -C test/collector mod download; }
get_staticcheck() { command -v staticcheck >/dev/null || retry roomy go install honnef.co/go/tools/cmd/staticcheck@v0.8.2; }

get_node() { # Debian's is too old
  printf 'v26\n%s\n' "$(node --version)" | sort -CV || { echo "the checks of the page need Node.js 26 or newer, with npm"; return 1; }
}

get_page() {
  need node
  # npm ci begins by deleting node_modules, so it runs only for another lock file than the installed one.
  cat web/package.json web/package-lock.json >"$work/page-lock"
  if cmp -s "$work/page-lock" web/node_modules/.installed; then return; fi
  retry npm ci --prefix web --ignore-scripts --no-audit --no-fund
  cp "$work/page-lock" web/node_modules/.installed
}

get_relay() { # a Nostr relay that others wrote, for relaytest.Real
  need node
  retry npm ci --prefix test/relay --ignore-scripts --no-audit --no-fund
}

get_reader() {
  need node
  retry npm install --prefix spec/reader --no-save --ignore-scripts --no-audit --no-fund
}

get_last_release() {
  [ "$(git rev-parse --is-shallow-repository)" = false ] || git fetch --unshallow || true # the next line says what is missing
  retry roomy go run ./.ci/releases
}

get_last_site() { need last_release; roomy go run ./.ci/releases "$work/last"; }
get_program() { roomy go build -o "$work/demes" ./cmd/demes; }
get_site() { roomy go run ./cmd/demes-web -out "$work/site"; }

# need THING… calls get_THING once in a run. Whoever needs it meanwhile waits.
need() {
  local thing
  for thing; do
    (
      flock 9
      [ -e "$work/has-$thing" ] || "get_$thing" 9>&-
      touch "$work/has-$thing"
    ) 9>"$work/getting-$thing"
  done
}

# What the steps need: programs, modules and old releases. Only this file uses the network.

retry() { # a module or a package may be refused once and served a moment later
  local n
  for n in 1 2 3 4; do
    "$@" && return 0
    sleep $((n * 5))
  done
  "$@"
}

# system_packages GROUP installs a group of .ci/tools. The quick run takes the system as it is.
system_packages() { [ -n "${is_quick:-}" ] || retry bash .ci/tools "$1"; }

get_basics() { system_packages basics; }
get_tools() { retry bash .ci/tools; }
get_wine() { need tools; retry bash .ci/wine; }
get_android() { need tools; retry bash .ci/android; }
get_modules() { retry go mod download; }
get_nfpm() { retry go mod download -modfile=release/nfpm.mod; }
get_collector() { retry go -C test/collector mod download; }
get_staticcheck() { command -v staticcheck >/dev/null || retry roomy go install honnef.co/go/tools/cmd/staticcheck@v0.8.2; }

get_page() {
  system_packages page
  command -v npm >/dev/null || { echo "the checks of the page need Node.js 20.19 or newer, with npm"; return 1; }
  printf 'v20.19\n%s\n' "$(node --version)" | sort -CV || { echo "needs Node.js 20.19 or newer, as in Debian 13"; return 1; }
  # Not npm ci: it refuses a lock file without the linter's builds for systems
  # that a registry does not serve.
  cp web/package-lock.json "$work"
  (cd web && retry npm install --ignore-scripts --no-audit --no-fund)
  cp "$work/package-lock.json" web
}

get_relay() { # a Nostr relay that others wrote, for relaytest.Real
  need tools # for Node.js
  retry npm ci --prefix test/relay --ignore-scripts --no-audit --no-fund
}

get_reader() {
  system_packages page # for Node.js
  retry npm install --prefix spec/reader --no-save --ignore-scripts --no-audit --no-fund
}

get_releases() {
  [ "$(git rev-parse --is-shallow-repository)" = false ] || git fetch --unshallow || true # the next line says what is missing
  retry roomy go run ./.ci/releases
}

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

# The check before a commit.

# changed lists the files that differ from the commit DEMES_SINCE. By default that is the last
# commit, or the one before it if nothing has changed since.
changed() {
  local since=HEAD changes
  changes=$(git status --porcelain)
  [ -n "$changes" ] || since=HEAD~
  git -c core.quotePath=false diff --name-only --no-renames "${DEMES_SINCE:-$since}" --
  git -c core.quotePath=false ls-files --others --exclude-standard
}

# owners reads files, and lists the nearest package at or above each.
owners() {
  local file all
  all=$(go list -e -f '{{.Dir}}' ./... ./.ci/tally ./.ci/releases)
  while read -r file; do
    case $file in go.mod | go.sum) echo ./... && continue ;; esac
    until file=$(dirname "$file"); [ "$file" = . ] || grep -qxF "$PWD/$file" <<<"$all"; do :; done
    echo "./$file"
  done | sort -u
}

step_quick() {
  local files packages
  files=$(changed)
  mapfile -t packages < <(printf '%s\n' internal/repotest/repotest_test.go "$files" | owners) # always with the repository's rules
  echo "changed: ${packages[*]}"
  lint ./... ./.ci/tally ./.ci/releases
  if grep -qP '^web/(?!.*\.(go|md)$)' <<<"$files"; then (check_page); fi
  go_test quick -vet=off "${packages[@]}"
  go_test quick-generated -vet=off ./internal/api ./internal/cli ./internal/inspect/traffic ./release ./web -run 'IsCommitted$|Current$|^TestDistIs|IsTranslated$'
}

# describe_further names the steps beyond the gate that the changed files call for.
describe_further() {
  local files pattern steps further
  files=$(changed)
  further=$(grep '^[^#]' .ci/further | while read -r pattern steps; do
    if grep -qP "^($pattern)(?<!\.md)\$" <<<"$files"; then printf '%s\n' $steps; fi
  done | sort -u | xargs)
  if [[ " $further " == *" all "* ]]; then further=all; fi
  if [ -n "$further" ]; then
    echo "Beside the gate, this change calls for: bash .ci/run $further"
  else
    echo "This change calls for no step beside the gate."
  fi
}

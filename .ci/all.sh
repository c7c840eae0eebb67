# The run with every test. It persists each step that passes, so that a later run on the same commit can resume.

all_steps=(lint web reader short erasing long processes race browser webapp installed worlds racemail pure release systems nodes drawn)

# run_all runs the cheap steps first.
run_all() {
  local step
  need page
  # The linters work while the tools are unpacked. If that fails, the step that needs them tries again, and says why.
  need tools wine android >/dev/null 2>&1 &
  beside drawn worlds # drawn has new seeds after most changes, and so fails most often
  for step in lint web reader short; do run $step; done
  # Not earlier: web writes web/dist. Each lane ends with a step that can use all processors.
  beside nodes racemail pure
  beside release systems
  for step in erasing long processes race browser webapp; do run $step; done
  heading "waiting for the release"
  await "${lanes[2]}" release
  run installed
  heading "waiting for the steps beside the others"
  await "${lanes[0]}" drawn worlds
  await "${lanes[1]}" nodes racemail pure
  await "${lanes[2]}" systems
  cat "$work"/beside-*.log
}

# results_folder prints where the results of the checked-out commit belong, or nothing if the files differ from it.
# They are outside the repository, so that another clone can resume.
results_folder() {
  local changes commit
  changes=$(git status --porcelain)
  commit=$(git rev-parse HEAD)
  [ -n "$changes" ] || echo "${XDG_CACHE_HOME:-$HOME/.cache}/demes-ci/$commit${DEMES_MLS_VECTORS:+-vectors}"
}

# resume [STEP…] loads the results of the steps that this commit has passed, except for the named ones.
resume() {
  local step
  saved=$(results_folder)
  if [ -z "$saved" ]; then
    echo "There are uncommitted changes, so this run can neither resume nor be resumed." >&2
    [ $# -eq 0 ] || exit 2
    return
  fi
  mkdir -p "$saved"
  for step; do rm -rf "${saved:?}/$step"; done
  for step in "${all_steps[@]}"; do
    [ -s "$saved/$step/ended" ] || continue
    cp -r "$saved/$step/results" "$work"
    cat "$saved/$step/ended" >>"$work/steps"
    echo "$step has passed on this commit"
  done
}

# save STEP STATUS SECONDS persists how a step has ended, unless the files have changed since the run began.
save() {
  [ -n "$saved" ] || return 0
  if [ "$(results_folder)" != "$saved" ]; then
    echo "$1" >>"$work/unsaved"
    return
  fi
  if [ "$2" -ne 0 ]; then
    echo "$1" >>"$saved/failed"
    return
  fi
  mkdir -p "$saved/$1/results"
  find "$work/results" -name "$1[.-]*" -exec cp {} "$saved/$1/results" \;
  echo "$*" >"$saved/$1/ended" # last, so that an interrupted copy does not count
}

# remaining prints the steps that have no result yet.
remaining() {
  local step
  for step in "${all_steps[@]}"; do has_ended "$step" || echo "$step"; done | xargs
}

describe_all() {
  [ -z "$(remaining)" ] || echo "NOT COMPLETE. Not run yet: $(remaining). \"bash .ci/run all\" runs those, and any that failed."
  [ ! -s "$work/unsaved" ] || echo "The files have changed during the run, so these results are not kept: $(xargs <"$work/unsaved")"
  if [ -n "$saved" ] && [ -s "$saved/failed" ]; then # a second attempt must not hide a flaky test
    echo "Failed at least once on this commit: $(sort -u "$saved/failed" | xargs)"
  fi
}

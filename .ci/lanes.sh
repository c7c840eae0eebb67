# Runs steps, one after the other or beside each other, and notes how they end.

shopt -s inherit_errexit
for file in needs steps quick gate all; do . ".ci/$file.sh"; done

heading() { printf '\n== %s (at %d:%02d)\n' "$1" $((SECONDS / 60)) $((SECONDS % 60)); }

# ended STEP STATUS SECONDS leaves a line for the verdict.
ended() { echo "$*" >>"$work/steps"; }
has_ended() { grep -q "^$1 " "$work/steps"; }

# strictly COMMAND ends at the first failure. Bash drops the status of a $(…) or <(…) among a
# command's arguments, so a trap records each failure, and any record fails the step.
strictly() {
  set -eE
  trap 'echo "${FUNCNAME[0]}: \"$BASH_COMMAND\" has failed, or its pipeline" >>"$work/$step.failures"' ERR
  "$1"
  [ ! -s "$work/$step.failures" ] || { cat "$work/$step.failures"; exit 1; }
}

# run STEP ends the step at its first failure, and leaves that for the verdict. It runs no step twice.
run() {
  local step=$1 begin=$SECONDS status
  if has_ended "$1"; then return; fi
  heading "$1"
  set +e # not "||", which would switch off -e inside the step
  (strictly "step_$1") > >(tee "$work/$1.log") 2>&1 # not a pipe, which would wait for what a failed test leaves running
  status=$?
  set -e
  save "$1" $status $((SECONDS - begin))
  ended "$1" $status $((SECONDS - begin))
  [ $status -eq 0 ] || heading "$1 FAILED"
}

# lane STEP… runs steps at the lowest priority. It must lead a session: Linux shares the processor
# between sessions first, and every browser has its own, against which nice alone would not count.
lane() {
  renice -n 19 $$ >/dev/null
  { echo 19 >/proc/self/autogroup; } 2>/dev/null || true # not every kernel has that
  (tail --pid="$script" -f /dev/null && kill 0) & # ends the lane also if the script is killed
  local step
  for step; do run "$step"; done
}

# beside STEP… runs steps with the processor time that the others leave unused.
beside() {
  work=$work script=$$ targets=$targets mode=$mode saved=$saved begun=$SECONDS setsid bash -euo pipefail -c '
    export -n work script targets mode saved begun; SECONDS=$begun
    . .ci/lanes.sh
    lane "$@"' lane "$@" >"$work/beside-$1.log" 2>&1 &
  lanes+=($!)
}

# await LANE STEP… waits for steps of a lane. If the lane dies, they have failed.
await() {
  local step
  for step in "${@:2}"; do
    while kill -0 "$1" 2>/dev/null && ! has_ended "$step"; do sleep 1; done
    has_ended "$step" || ended "$step" 1 0
  done
}

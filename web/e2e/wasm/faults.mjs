// The store in a browser while the quota runs out and the power fails. `run` is that of store.mjs.
import assert from 'node:assert/strict'
import { seeded } from './faultyDisk.mjs'

/** Some steps of the child, with a checkpoint, make about this many writes and flushes. A first start makes about the smaller number. */
const [FIRST_START_CHANGES, STEP_CHANGES] = [150, 3000]

/**
 * Commits steps until the disk fails, on the files that the run before has left. Returns the last acknowledged step, and throws if an
 * earlier one is lost or the store does not open.
 */
async function commitUntilFault(run, acknowledged, faults) {
  const { lines, exitCode } = await run({ args: ['/crash'], env: { DEMES_STORE_CHILD: 'commit' }, faults })
  const steps = lines.filter((line) => /^\d+$/.test(line)).map(Number)
  const report = `${JSON.stringify(faults)} after step ${acknowledged}: ${lines.slice(-5).join('\n')}`
  if (faults.room === undefined) assert.equal(exitCode, undefined, report)
  else assert.match(lines.join('\n'), /^error: The disk is full/m, report)
  assert.ok(steps.length === 0 || steps[0] > acknowledged, `an acknowledged step is lost: ${report}`)
  return steps.at(-1) ?? acknowledged
}

/** Runs a series of faults on a new profile, and checks that it goes on afterwards. */
async function series(run, all) {
  let acknowledged = 0
  for (const [at, faults] of all.entries()) acknowledged = await commitUntilFault(run, acknowledged, { ...faults, isNew: at === 0 })
  const last = await commitUntilFault(run, acknowledged, { seed: 0, changes: 600 })
  assert.ok(last > acknowledged, `the store does not go on after ${JSON.stringify(all)}`)
  return acknowledged
}

export async function checkFaults(run, rounds, seed) {
  const random = seeded(seed)
  const draw = (faults) => Array.from({ length: rounds }, () => ({ seed: random(1 << 30), ...faults() }))
  for (const early of draw(() => (random(3) === 0 ? { room: 20_000 + random(1_500_000) } : { changes: random(FIRST_START_CHANGES) }))) await series(run, [early])
  console.log(`ok  ${rounds} first starts went on after a power cut or a full quota`)
  const steps = await series(run, draw(() => (random(3) === 0 ? { room: random(200_000) } : { changes: random(STEP_CHANGES) })))
  console.log(`ok  ${rounds} power cuts and full quotas lost none of ${steps} acknowledged steps`)
  await assert.rejects(series(run, draw(() => ({ changes: STEP_CHANGES, lazy: true }))), assert.AssertionError)
  console.log('ok  a disk that ignores flushes is found out')
}

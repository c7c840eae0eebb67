// `DEMES_BIN=./demes npm run e2e` drives three real nodes.
// Then real nodes have their messages and chats changed, one of two goes on alone, and a hostile member and hostile pages try them.
// Without a program or a browser it says so and ends well. `npm run e2e -- --only hostile` (or workflow, invitation, staysOpen, everyday, together, amends, apps, pictures, goOn, lostLaptop, consent) runs
// one of them.
import { amends } from './amends.mjs'
import { apps } from './apps.mjs'
import { browserIsMissing, launch, watch } from './browser.mjs'
import { consent } from './consent.mjs'
import { everyday } from './everyday.mjs'
import { goOn } from './goOn.mjs'
import { lostLaptop } from './lostLaptop.mjs'
import { hostile } from './hostile.mjs'
import { realNodes } from './nodes.mjs'
import { pictures } from './pictures.mjs'
import { staysOpen } from './staysOpen.mjs'
import { together } from './together.mjs'
import { invitation, workflow } from './workflow.mjs'

/** The longest ones first. */
const TESTS = [everyday, hostile, apps, goOn, amends, together, workflow, invitation, pictures, staysOpen, consent, lostLaptop]
/** So many run side by side. They mostly wait for each other's nodes, so two processors are enough. */
const LANES = 3
/** Ends a test that waits for something that has no limit of its own, such as a pressed key. */
const LONGEST_MS = 300_000

const only = process.argv.includes('--only') ? process.argv.at(-1) : undefined
const binary = process.env.DEMES_BIN

const begin = Date.now()
const step = (words) => console.log(`${String(Date.now() - begin).padStart(6)} ms  ${words}`)

/** Runs one test on nodes and a browser of its own; true if it passed. */
async function passes(test) {
  const problems = []
  const nodes = await realNodes(binary, test)
  const browser = await launch()
  let limit
  try {
    await Promise.race([
      test({ browser, nodes, step, watch: (page, name, into = problems) => watch(page, name, into) }),
      new Promise((_, fail) => { limit = setTimeout(() => fail(new Error(`${test.name} still runs after ${LONGEST_MS / 1000} seconds`)), LONGEST_MS) }),
    ])
    if (problems.length > 0) throw new Error(`the pages reported:\n${problems.join('\n')}`)
    return true
  } catch (error) {
    console.error(error)
    const pages = browser.contexts().flatMap((context) => context.pages())
    const folder = process.env.SHOTS ?? '/tmp'
    await Promise.allSettled(pages.map((page, at) => page.screenshot({ path: `${folder}/e2e-failed-${test.name}-${at}.png` })))
    console.error(`pictures of the pages: ${folder}/e2e-failed-*.png`)
    return false
  } finally {
    clearTimeout(limit)
    await browser.close()
    nodes.close()
  }
}

if (browserIsMissing()) {
  console.log('e2e: skipped, there is no Chromium (set CHROMIUM)')
} else if (!binary) {
  console.log('e2e: skipped, DEMES_BIN does not name the program')
} else {
  const tests = TESTS.filter((test) => only === undefined || test.name === only)
  const begun = tests.values() // each lane takes the next one
  await Promise.all(Array.from({ length: LANES }, async () => {
    for (const test of begun) {
      // oxlint-disable-next-line no-await-in-loop
      if (await passes(test)) step(`${test.name} passed`)
      else process.exitCode = 1
    }
  }))
  process.exit() // a test that was given up may still hold a browser of its own
}

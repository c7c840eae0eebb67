// `DEMES_BIN=./demes npm run e2e` drives real nodes through their pages, in Chromium, Firefox and WebKit. A missing program or browser is
// a skip that says so. `npm run e2e -- --only pictures,walk` runs some tests, and `--in firefox` one browser of browser.mjs. With both, any
// test runs in Chromium or Firefox. `--webapp` runs the browser app's tests instead, on the site in DEMES_SITE.
import { parseArgs, stripVTControlCharacters } from 'node:util'
import { amends } from './amends.mjs'
import { apps, hostileApp } from './apps.mjs'
import { board } from './board.mjs'
import { BROWSERS, launch, launchEngine, NO_SCRIPT_OPTIMIZER, watch } from './browser.mjs'
import { builtApps } from './built.mjs'
import { backup } from './backup.mjs'
import { calls } from './calls.mjs'
import { closedTab } from './closedTab.mjs'
import { consent } from './consent.mjs'
import { everyday } from './everyday.mjs'
import { gallery } from './gallery.mjs'
import { expression } from './expression.mjs'
import { habits } from './habits.mjs'
import { faces } from './faces.mjs'
import { finding } from './finding.mjs'
import { goOn } from './goOn.mjs'
import { installed } from './installed.mjs'
import { lab } from './lab.mjs'
import { languages } from './languages.mjs'
import { lateGuest } from './lateGuest.mjs'
import { leftWorker } from './leftWorker.mjs'
import { lostLaptop } from './lostLaptop.mjs'
import { hostile } from './hostile.mjs'
import { mailbox } from './mailbox.mjs'
import { marks } from './marks.mjs'
import { media } from './media.mjs'
import { movingIn } from './movingIn.mjs'
import { realNodes } from './nodes.mjs'
import { notify } from './notify.mjs'
import { phone } from './phone.mjs'
import { pictures } from './pictures.mjs'
import { reduced } from './reduced.mjs'
import { safari } from './safari.mjs'
import { seldom } from './seldom.mjs'
import { signs } from './signs.mjs'
import { staysOpen } from './staysOpen.mjs'
import { targets } from './targets.mjs'
import { thumb } from './thumb.mjs'
import { together } from './together.mjs'
import { waiting } from './waiting.mjs'
import { walk } from './walk.mjs'
import { webappAlone } from './webapp/alone.mjs'
import { webappEntrance } from './webapp/entrance.mjs'
import { webappFaults } from './webapp/faults.mjs'
import { webappGuest } from './webapp/guest.mjs'
import { webappHonest } from './webapp/honest.mjs'
import { webappKills } from './webapp/kills.mjs'
import { webappReleases } from './webapp/releases.mjs'
import { webappSafari } from './webapp/safari.mjs'
import { webappServer } from './webapp/server.mjs'
import { invitation, workflow } from './workflow.mjs'

/** The longest ones first. */
const TESTS = [
  walk, everyday, hostile, calls, lab, installed, phone, goOn, amends, together, apps, hostileApp, builtApps, workflow, invitation, gallery, pictures, languages, leftWorker, media, staysOpen, consent,
  lostLaptop, seldom, waiting, mailbox, notify, signs, board, marks, faces, backup, expression, habits, finding, movingIn, thumb, targets, lateGuest, reduced, closedTab,
]
/** Which tests run in which browser. Firefox has those that depend most on the browser; `media` has Chromium beside it. */
const PLAN = {
  chromium: TESTS.filter((test) => test !== media),
  firefox: [calls, hostileApp, builtApps, leftWorker, workflow, pictures, media, staysOpen, closedTab],
  resisting: [media],
  webkit: [safari],
}
/** These use nothing of Chromium but its engine. The others need its notifications, permissions or defences. */
const ENGINE_ONLY = new Set([
  walk, lab, goOn, amends, builtApps, workflow, invitation, gallery, languages, lostLaptop, seldom, waiting, mailbox, signs, board, marks, faces, backup,
  expression, habits, finding, movingIn, thumb, targets, lateGuest, reduced,
])
const WEBAPP_TESTS = [webappGuest, webappFaults, webappServer, webappAlone, webappKills, webappEntrance, webappHonest, webappReleases]
const WEBAPP_PLAN = { firefox: [webappAlone, webappGuest], chromium: WEBAPP_TESTS, webkit: [webappSafari] }
/** Ends a test that takes no step for this long: it waits for something without a limit of its own, such as a pressed key. */
const STALLED_MS = 300_000

const { values: asked } = parseArgs({ options: { only: { type: 'string' }, in: { type: 'string' }, webapp: { type: 'boolean' } } })
/** `lanes` tests run side by side. Those with installed nodes mostly wait for each other, so two processors are enough for three. */
const { tests, plan, lanes } = asked.webapp ? { tests: WEBAPP_TESTS, plan: WEBAPP_PLAN, lanes: 2 } : { tests: TESTS, plan: PLAN, lanes: 3 }
const binary = process.env.DEMES_BIN

const begin = Date.now()
const step = (words) => console.log(`${String(Date.now() - begin).padStart(6)} ms  ${words}`)

/** Returns an error as one line, which begins with the place in a test where it was thrown. */
function inOneLine(error) {
  const [place = ''] = /(?<=\/e2e\/)(?!(?:run|member|page)\.)[\w/]+\.mjs:\d+/.exec(error?.stack) ?? []
  return stripVTControlCharacters(`${place} ${error?.message ?? error}`).replaceAll(/\s+/g, ' ').trim()
}

async function takePictures(browser, run) {
  const pages = browser?.contexts().flatMap((context) => context.pages()) ?? []
  const folder = process.env.SHOTS ?? '/tmp'
  await Promise.allSettled(pages.map((page, at) => page.screenshot({ path: `${folder}/e2e-failed-${run}-${at}.png` })))
  console.error(`pictures of the pages: ${folder}/e2e-failed-*.png`)
}

function startBrowser(test, kind) {
  if (kind !== 'chromium' || asked.webapp) return BROWSERS[kind].start(test.preferences, test.flags)
  const start = ENGINE_ONLY.has(test) ? launchEngine : launch
  return start(NO_SCRIPT_OPTIMIZER, ...(test.flags ?? []))
}

/**
 * Runs one test on nodes and a browser of its own; true if it passed. The test gets the browser's name as `kind`. A test's `setting`
 * replaces the nodes on loopback, and starts the browser.
 */
async function passes({ test, kind, name: run }) {
  const problems = []
  let nodes, browser, limit
  let last = 'none'
  const progress = (words) => {
    last = words
    limit?.refresh()
    step(words)
  }
  try {
    nodes = await (test.setting ?? realNodes)(binary, test)
    browser = await (nodes.startBrowser?.() ?? startBrowser(test, kind))
    await Promise.race([
      test({ browser, kind, nodes, step: progress, watch: (page, name, into = problems) => watch(page, name, into) }),
      new Promise((_, fail) => { limit = setTimeout(() => fail(new Error(`no step for ${STALLED_MS / 1000} seconds`)), STALLED_MS) }),
    ])
    if (problems.length > 0) throw new Error(`the pages reported:\n${problems.join('\n')}`)
    return true
  } catch (error) {
    step(`${run} failed: ${inOneLine(error)} (last step: ${last})`) // .ci/tally reads this line
    console.error(error)
    await takePictures(browser, run)
    return false
  } finally {
    clearTimeout(limit)
    await browser?.close()
    nodes?.close()
  }
}

/** The tests that were asked for, each with its browser and its name in the log. */
function chosen() {
  const kinds = Object.keys(plan).filter((kind) => (asked.in ?? kind) === kind)
  return kinds.flatMap((kind) => (asked.only && asked.in && kind !== 'webkit' ? tests : plan[kind])
    .filter((test) => (asked.only ?? test.name).split(',').includes(test.name))
    .map((test) => ({ test, kind, name: kind === 'chromium' ? test.name : `${test.name}_${kind}` })))
}

/** Says what a test lacks: its browser, a second one, or another program. */
const missing = ({ test, kind }) => BROWSERS[kind].missing ?? BROWSERS[test.also]?.missing ?? test.missing

const runs = chosen()
if (runs.length === 0) throw new Error(`there is no such test or browser: ${JSON.stringify(asked)}`)
if (!binary) {
  console.log('e2e: skipped, DEMES_BIN does not name the program')
} else {
  for (const why of new Set(runs.map(missing))) if (why) console.log(`e2e: skipped, ${why}`)
  const begun = runs.filter((run) => !missing(run)).values() // each lane takes the next one
  await Promise.all(Array.from({ length: lanes }, async () => {
    for (const run of begun) {
      // oxlint-disable-next-line no-await-in-loop
      if (await passes(run)) step(`${run.name} passed`)
      else process.exitCode = 1
    }
  }))
  process.exit() // a test that was given up may still hold a browser of its own
}

// Measures the browser app in Chromium on Linux (docs/benchmarks.md#the-browser-app):
//
//   DEMES_BIN=PROGRAM DEMES_SITE=FOLDER [DEMES_OLD_SITE=FOLDER] node e2e/tools/benchmark.mjs [usual] [chats] [messages] [holiday]
//
// Each scene has a server, an installed member who votes, and a phone-sized browser. DEMES_OLD_SITE runs the usual scene too.
import { writeFileSync } from 'node:fs'
import { loadavg } from 'node:os'
import { join as joinPath } from 'node:path'
import { until } from '../fixtures/member.mjs'
import { realNodes } from '../fixtures/nodes.mjs'
import { say } from '../fixtures/page.mjs'
import { startLaptop } from '../fixtures/webapp/moving.mjs'
import { callsOnChat } from '../fixtures/webapp/ownServer.mjs'
import { button, join } from '../fixtures/webapp/visitor.mjs'
import { landscape } from './landscape.mjs'
import { visit } from './phoneVisit.mjs'

const SCENES = { usual: { chats: 10, messages: 5_000 }, chats: { chats: 50, messages: 5_000 }, messages: { chats: 10, messages: 50_000 } }
/** Below `MaxBrought` in internal/node: one person can add another to only so many chats. */
const MAX_ADDED = 30
const HOLIDAY_MESSAGES = 10_000
const RETURNS = 3
const WRITERS = 16
const TIMEOUT_MS = 3_600_000
/** The chat that is opened gets so many of the messages. With many unread ones, it would not open at its end. */
const FAMILY_MESSAGES = 20

const progress = (text) => console.error(`${new Date().toISOString().slice(11, 19)} ${text}`)
const median = (all, key) => all.map((one) => one[key]).toSorted((a, b) => a - b)[all.length >> 1]

/** Starts the installed member and the server, which takes her new chats. */
async function startGroup(site) {
  const nodes = await realNodes(process.env.DEMES_BIN, { guests: [], lobby: false })
  process.on('exit', nodes.close)
  return { nodes, ...await startLaptop(nodes, site), profile: joinPath(nodes.folder, 'phone') }
}

/** Adds the phone's person to further chats, one at a time. Beyond MAX_ADDED, the phone follows a link. */
async function addChats({ alice, family, origin }, page, count) {
  const { account } = await family.memberNamed('Ben')
  const all = []
  while (all.length < count) {
    const isAdded = all.length < MAX_ADDED
    const chat = callsOnChat(alice, (await alice.call('POST', '/chats', { title: `Group ${all.length + 1}`, with: isAdded ? [account] : undefined })).id)
    if (!isAdded) await joinByLink(page, origin, chat)
    await until('Ben is in the next chat', async () => (await chat.memberNamed('Ben'))?.online, TIMEOUT_MS)
    all.push(chat)
  }
  return all
}

async function joinByLink(page, origin, chat) {
  await until('the chat has its server', async () => (await chat.call('GET', '')).own_mailbox, TIMEOUT_MS)
  const { link } = await chat.call('POST', '/invites', {})
  await page.goto(`${origin}/${new URL(link).hash}`)
  await button(page.getByRole('dialog'), 'Join').click()
  await page.getByRole('dialog').waitFor({ state: 'detached' })
}

const isHeld = async (chat) => (await chat.memberNamed('Ben')).held >= (await chat.call('GET', '')).position

async function write(chats, count) {
  let written = 0
  const writeMore = async () => {
    while (written < count) await chats[written % chats.length].call('POST', '/messages', { text: `Message ${++written}: shall we meet at the lake on Sunday?` })
  }
  await Promise.all(Array.from({ length: WRITERS }, writeMore))
}

async function writeHistory(chats, count) {
  await write(chats, count)
  for (const chat of chats) await until('the phone has all messages', () => isHeld(chat), TIMEOUT_MS)
}

/** The phone's first visit, in which it gets the scene's chats and messages. Returns the bytes of the site that it has fetched. */
async function moveIn(group, { chats, messages }) {
  const { link } = await group.family.call('POST', '/invites', {})
  const { bytes } = await visit(group.profile, async ({ page, countDownload }) => {
    const downloaded = countDownload()
    await join(page, link, 'Ben')
    const result = { bytes: await downloaded() }
    await writeHistory(await addChats(group, page, chats - 1), messages - FAMILY_MESSAGES)
    await writeHistory([group.family], FAMILY_MESSAGES)
    await group.family.call('POST', '/messages', { text: 'Note 0.' })
    await page.evaluate((chat) => navigator.serviceWorker.dispatchEvent(new MessageEvent('message', { data: { chat } })), group.id) // as a tap on a card does
    await page.getByRole('log').getByText('Note 0.').waitFor()
    return result
  })
  return bytes
}

/** A tap on the notification of a new message. Returns the processor time until the one before it shows, and until it does. */
async function comeBack({ family, origin, id, profile }, n) {
  await family.call('POST', '/messages', { text: `Note ${n}.` })
  return visit(profile, async ({ page, timeUntilShown }) => {
    const [old, fresh] = await timeUntilShown([`Note ${n - 1}.`, `Note ${n}.`], () => page.goto(`${origin}/#chat=${id}`, { waitUntil: 'commit' }))
    return { old, fresh }
  })
}

/** Returns the processor time from choosing a photo of 12 megapixels until the installed member has its message. */
async function sendPhoto({ nodes, family, origin, id, profile }) {
  const photo = joinPath(nodes.folder, 'lake.jpg')
  await visit(joinPath(nodes.folder, 'camera'), async ({ page }) => writeFileSync(photo, await landscape(page.context(), { width: 4000, height: 3000 })))
  return visit(profile, async ({ page, timeOf }) => {
    await page.goto(`${origin}/#chat=${id}`)
    await page.getByRole('log').getByText(`Note ${RETURNS}.`).waitFor()
    const photoS = await timeOf(async () => {
      await page.locator('input[type=file]').setInputFiles(photo)
      await say(page, 'The lake')
      await until('the photo has left', () => family.fileOf('The lake'), TIMEOUT_MS)
    })
    return { photoS }
  })
}

async function measure(name, site, scene) {
  progress(`${name}: the phone joins ${scene.chats} chats, and gets ${scene.messages} messages`)
  const group = await startGroup(site)
  const bytes = await moveIn(group, scene)
  const returns = []
  for (let n = 1; n <= RETURNS; n++) {
    progress(`${name}: return ${n} of ${RETURNS}`)
    returns.push(await comeBack(group, n))
  }
  const photo = scene === SCENES.usual ? await sendPhoto(group) : undefined
  group.nodes.close()
  return { name, bytes, old: median(returns, 'old'), fresh: median(returns, 'fresh'), peakMB: median(returns, 'peakMB'), photo }
}

/** The phone returns to a chat in which HOLIDAY_MESSAGES texts were written. Prints what it costs until it has them all and is quiet. */
async function measureHoliday(name, site) {
  progress(`${name}: the phone misses ${HOLIDAY_MESSAGES} messages`)
  const group = await startGroup(site)
  await moveIn(group, { chats: 1, messages: FAMILY_MESSAGES })
  const usual = await comeBack(group, 1)
  await write([group.family], HOLIDAY_MESSAGES)
  await group.family.call('POST', '/messages', { text: 'Welcome back.' })
  await until('the mailbox has the messages', async () => (await group.family.call('GET', '')).status.can_close, TIMEOUT_MS)
  const { newest, all, peakMB } = await visit(group.profile, async ({ page, timeUntilShown, timeUntilQuiet }) => {
    const [shown] = await timeUntilShown(['Welcome back.'], () => page.goto(`${group.origin}/#chat=${group.id}`, { waitUntil: 'commit' }))
    return { newest: shown, all: shown + await timeUntilQuiet() }
  })
  group.nodes.close()
  console.log(`${name}: the newest text shows after ${seconds(newest, usual.fresh)}, and all is done after ${seconds(all)}; ${peakMB} MB`)
}

const seconds = (value, of) => `${value.toFixed(2)} s${of === undefined ? '' : ` (${(value / of).toFixed(2)})`}`

function describe({ name, bytes, old, fresh, peakMB, photo }, base) {
  const photoCells = photo === undefined ? ['', ''] : [seconds(photo.photoS, base?.photo.photoS), `${photo.peakMB} MB`]
  return `| ${[name, seconds(old, base?.old), seconds(fresh, base?.fresh), `${peakMB} MB`, ...photoCells, `${(bytes / 1e6).toFixed(1)} MB`].join(' | ')} |`
}

const { DEMES_SITE: site, DEMES_OLD_SITE: oldSite } = process.env
if (process.argv.includes('holiday')) {
  if (oldSite !== undefined) await measureHoliday('holiday, old site', oldSite)
  await measureHoliday('holiday', site)
  process.exit()
}
const wanted = Object.keys(SCENES).filter((name) => process.argv.length <= 2 || process.argv.includes(name))
console.log('| scene | until an old message | until the new one | peak | a photo leaves | its peak | first download |\n|---|--:|--:|--:|--:|--:|--:|')
const old = oldSite === undefined ? undefined : await measure('usual, old site', oldSite, SCENES.usual)
if (old !== undefined) console.log(describe(old))
const results = new Map()
for (const name of wanted) {
  results.set(name, await measure(name, site, SCENES[name]))
  console.log(describe(results.get(name), name === 'usual' ? old : results.get('usual')))
}
console.log(`\nIn brackets: the usual scene against the old site, and the others against the usual scene. Load: ${loadavg()[2].toFixed(1)}`)
process.exit()

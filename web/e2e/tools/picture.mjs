// Takes the pictures of the README and the guide from four real nodes, or with a folder as argument every screen of screens.mjs, in
// two widths, light and dark, with axe on each: `DEMES_BIN=./demes node e2e/tools/picture.mjs [folder [language]]`.
import { mkdirSync } from 'node:fs'
import { fileURLToPath } from 'node:url'
import { archiveOf } from '../fixtures/archive.mjs'
import { axe } from '../fixtures/axe.mjs'
import { launch, watch } from '../fixtures/browser.mjs'
import { landscape } from './landscape.mjs'
import { member, until } from '../fixtures/member.mjs'
import { realNodes } from '../fixtures/nodes.mjs'
import { SCREENS } from './screens.mjs'

const readme = fileURLToPath(new URL('../../../docs/ui.png', import.meta.url))
const guide = fileURLToPath(new URL('../../../docs/pictures', import.meta.url))
const [folder, locale = 'en-GB'] = process.argv.slice(2)
const SIZES = { 390: { width: 390, height: 780 }, 1280: { width: 1280, height: 800 } }
const pause = (ms) => new Promise((resolve) => { setTimeout(resolve, ms) })

/** Chats that only the list shows, the oldest first: title, who wrote last, what, and whether Ana has read it. */
const SIDE_CHATS = [
  ['Choir', 'Cleo', 'Rehearsal moves to Thursday', 'read'],
  ['Family', 'Ben', 'Grandma says thank you ❤️', 'read'],
  ['Book club', 'Cleo', 'No spoilers, I’m at chapter 9!', 'unread'],
  ['Flat 12b', 'Ben', 'Pizza tonight? 🍕', 'unread'],
]
const PHOTO = { width: 1200, height: 600 }
const FIRST = 'Who is in for Saturday?'
/** The space above the text of that first message, in pixels. With more, the line before it would show. */
const MARGIN = 18

/** Waits until the message with a text has settled for a member, and returns it. */
async function settled(who, chat, text) {
  let message
  await until(`“${text}” has its place`, async () => {
    message = (await who.call('GET', `/chats/${chat}/messages?limit=50`)).messages.find((one) => one.text === text && one.position !== null)
    return message !== undefined
  })
  return message
}

const markRead = async (who, chat) => who.call('POST', `/chats/${chat}/read`, { position: (await who.call('GET', `/chats/${chat}`)).position })

/** Creates a chat, has the guests join it, and returns its id. */
async function found(founder, title, guests) {
  const { id } = await founder.call('POST', '/chats', { title })
  const { link } = await founder.call('POST', `/chats/${id}/invites`, {})
  for (const guest of guests) {
    await guest.call('POST', '/joins', { link })
    await until(`a guest is in ${title}`, async () => (await guest.call('GET', '/chats')).chats.some((chat) => chat.id === id && chat.phase === 'live'))
  }
  return id
}

/** The date of an imported message: ten on each day. */
const day = (at) => new Date(Date.UTC(2022, 0, 13 + Math.floor(at / 10))).toLocaleDateString('en-GB', { timeZone: 'UTC' })

/** Creates a chat that has moved in from WhatsApp with 5,000 messages, in which a guest replies to the last one. */
async function moveIn(ana, guest, photo) {
  const { id } = await ana.call('POST', '/chats', { title: 'Cousins' })
  const older = Array.from({ length: 4_997 }, (_, at) => `${day(at)}, 10:0${at % 10} - ${['Ana Lima', 'Ben', 'Cleo'][at % 3]}: Message ${at + 1}`)
  const last = ['Cleo: IMG-1.jpg (file attached)', 'Ana Lima: We *have* to go back', 'Cleo: Next summer?'].map((line, at) => `21/08/2023, 18:3${at} - ${line}`)
  const me = new URLSearchParams({ share: 'true', member: `${(await ana.call('GET', '/node')).account}=Ana Lima` })
  await ana.upload(`/chats/${id}/imports?${me}`, archiveOf({ 'WhatsApp Chat with Cousins.txt': [...older, ...last].join('\n'), 'IMG-1.jpg': photo }))
  await guest.call('POST', '/joins', { link: (await ana.call('POST', `/chats/${id}/invites`, {})).link })
  await until('a guest is in Cousins', async () => (await guest.call('GET', '/chats')).chats.some((chat) => chat.id === id && chat.phase === 'live'))
  const [{ last_message: question }] = (await ana.call('GET', `/chats/${id}/imports`)).imports
  await guest.call('POST', `/chats/${id}/messages`, { text: 'Better late than never', reply_to: question })
  await settled(ana, id, 'Better late than never')
  await markRead(ana, id)
}

/** Fills Ana's list: the side chats, the hike, and a chat in which she is alone. */
async function talk(urls, photo) {
  const people = Object.fromEntries(Object.entries(urls).map(([name, url]) => [name, member(url)]))
  const { alice: ana, Ben: ben, Cleo: cleo, Dev: dev } = people
  await ana.call('PATCH', '/node', { name: 'Ana Lima' })
  await moveIn(ana, ben, photo)
  await ana.call('POST', '/chats', { title: 'Garden' })
  for (const [title, name, text, state] of SIDE_CHATS) {
    const chat = await found(ana, title, [ben, cleo])
    await people[name].call('POST', `/chats/${chat}/messages`, { text })
    await settled(ana, chat, text)
    if (state === 'read') await markRead(ana, chat)
  }
  const id = await found(ana, 'Saturday hike', [ben, cleo, dev])
  const say = async (who, text, more) => {
    await who.call('POST', `/chats/${id}/messages`, { text, ...more })
    return settled(ana, id, text)
  }
  const react = async (who, message, emoji) => {
    await settled(who, id, message.text)
    await who.call('PUT', `/chats/${id}/messages/${message.id}/reactions/${encodeURIComponent(emoji)}`)
  }
  await say(ana, FIRST)
  const caption = 'Me! The lake last year, at sunrise'
  await cleo.upload(`/chats/${id}/files?${new URLSearchParams({ name: 'lake.jpg', type: 'image/jpeg', text: caption, ...PHOTO })}`, photo)
  const lake = await settled(ana, id, caption)
  for (const [who, emoji] of [[ana, '😍'], [ben, '😍'], [dev, '🏔️']]) await react(who, lake, emoji)
  await say(dev, 'Count me in. I’ll bring the stove and *real* coffee ☕')
  await say(ben, '@Ana\u00a0Lima can you drive?')
  const last = await say(ana, 'Yes, three seats. 8:15 at the station')
  for (const who of [ana, ben, cleo, dev]) {
    await settled(who, id, last.text)
    await markRead(who, id)
  }
}

/** Takes the README's picture, in a window that is just high enough for the conversation. */
async function portrait(browser, url) {
  const viewport = { width: 1180, height: 1000 }
  const page = await open(browser, url, { viewport, deviceScaleFactor: 1.5 })
  await page.getByRole('button', { name: 'Members' }).click()
  await page.getByRole('button', { name: 'Not now' }).click() // notifications
  const log = page.getByRole('log')
  await log.locator('img[src^="blob:"]').waitFor()
  await pause(400)
  const spare = async () => (await log.getByText(FIRST).boundingBox()).y - (await log.boundingBox()).y - MARGIN
  while ((await spare()) >= 1) {
    viewport.height -= Math.ceil(await spare())
    await page.setViewportSize(viewport)
    await pause(400)
  }
  await page.evaluate(() => document.activeElement.blur())
  await page.mouse.move(0, 0)
  await pause(400)
  await page.screenshot({ path: readme })
}

async function open(browser, url, options) {
  const page = await (await browser.newContext({ locale, ...options })).newPage()
  page.setDefaultTimeout(10_000)
  await page.goto(url)
  await page.locator('.list-item', { hasText: 'Saturday hike' }).click()
  await page.getByRole('log').getByText('8:15 at the station').waitFor()
  return page
}

/** Shows each screen in turn, checks it with axe, and saves it under the path that `pathOf` returns for its name. */
async function takeScreens(page, screens, pathOf, problems) {
  watch(page, 'the page', problems)
  await page.evaluate(() => localStorage.setItem('asked notify', 'yes'))
  for (const [name, { show }] of screens) {
    await page.evaluate(() => { localStorage.removeItem('panel'); sessionStorage.removeItem('chat') })
    await page.reload()
    await page.locator('.list-item').first().waitFor({ state: 'attached' })
    await show(page)
    await page.mouse.move(0, 0)
    problems.push(...(await axe(page, pathOf(name))))
    await page.screenshot({ path: pathOf(name) })
  }
  await page.context().close()
}

/** Takes the guide's pictures, at the width of a phone. */
async function guidePictures(browser, url, problems) {
  const page = await open(browser, url, { viewport: { width: 390, height: 800 } })
  await takeScreens(page, Object.entries(SCREENS).filter(([, { inGuide }]) => inGuide), (name) => `${guide}/${name}.png`, problems)
}

async function gallery(browser, url, problems) {
  mkdirSync(folder, { recursive: true })
  for (const [size, viewport] of Object.entries(SIZES)) {
    for (const colorScheme of ['light', 'dark']) {
      const page = await open(browser, url, { viewport, colorScheme })
      await takeScreens(page, Object.entries(SCREENS), (name) => `${folder}/${name}-${size}-${colorScheme}.png`, problems)
    }
  }
}

const problems = []
const nodes = await realNodes(process.env.DEMES_BIN, { guests: ['Ben', 'Cleo', 'Dev'], lobby: false })
const browser = await launch()
try {
  await talk(nodes.urls, await landscape(browser, PHOTO))
  if (folder === undefined) await portrait(browser, nodes.urls.alice)
  await (folder === undefined ? guidePictures : gallery)(browser, nodes.urls.alice, problems)
} finally {
  await browser.close()
  nodes.close()
}
console.log(problems.length === 0 ? 'axe: nothing found; no page errors' : problems.join('\n'))
process.exitCode = problems.length === 0 ? 0 : 1

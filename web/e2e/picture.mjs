// Takes the README's picture from three real nodes, and with a folder as argument every screen that people see daily, in three
// widths, light and dark, with axe on each: `DEMES_BIN=./demes node e2e/picture.mjs [folder [language]]`.
import { mkdirSync } from 'node:fs'
import { fileURLToPath } from 'node:url'
import { axe } from './axe.mjs'
import { launch, watch } from './browser.mjs'
import { member, until } from './member.mjs'
import { realNodes } from './nodes.mjs'

const readme = fileURLToPath(new URL('../../docs/ui.png', import.meta.url))
const [folder, locale = 'en-GB'] = process.argv.slice(2)
const SIZES = { 390: { width: 390, height: 780 }, 1100: { width: 1100, height: 760 }, 1440: { width: 1440, height: 900 } }
const pause = (ms) => new Promise((resolve) => { setTimeout(resolve, ms) })

/** A chat of three that has talked, and two without other members. */
async function talk(urls) {
  const [ana, ben, cleo] = ['alice', 'Ben', 'Cleo'].map((name) => member(urls[name]))
  await ana.call('PATCH', '/node', { name: 'Ana Lima' })
  await until('three members', async () => (await ana.call('GET', '/chats')).chats[0]?.members.length === 3)
  const [{ id }] = (await ana.call('GET', '/chats')).chats
  await ana.call('POST', `/chats/${id}/start`)
  await until('the chat is live', async () => (await cleo.call('GET', `/chats/${id}`)).phase === 'live')
  await ana.call('PATCH', `/chats/${id}`, { title: 'Saturday hike' })
  for (const title of ['Flat 12b', 'Book club']) await ana.call('POST', '/chats', { title })
  let last = ''
  const say = async (who, text, reply) => {
    const sent = await who.call('POST', `/chats/${id}/messages`, { text, ...(reply === undefined ? {} : { reply_to: reply }) })
    await until('it has its place', async () => (await ana.call('GET', `/chats/${id}/messages?limit=50`)).messages.some((one) => one.id === sent.id && one.position !== null))
    last = sent.id
  }
  await say(ben, 'Morning! The trail map is at trails.example.org/ridge-loop')
  await say(cleo, 'Nice. 14 km with the *long* descent? My knees remember last year.')
  await say(ana, 'We can skip the last ridge and take the path along the lake.', last)
  await say(cleo, '👍')
  await say(ben, '**To bring**\n- stove\n- two gas canisters\n- `GPX` of the loop\n@Ana\u00a0Lima can you drive?')
  await ben.call('PUT', `/chats/${id}/messages/${last}/reactions/${encodeURIComponent('👀')}`)
  await say(ana, 'Yes, three seats. 8:15 at the station ☕')
  await ana.call('POST', `/chats/${id}/read`, { position: (await ana.call('GET', `/chats/${id}`)).position })
}

async function open(browser, url, options) {
  const page = await (await browser.newContext({ locale, ...options })).newPage()
  page.setDefaultTimeout(10_000)
  await page.goto(url)
  await page.locator('.list-item', { hasText: 'Saturday hike' }).click()
  await page.getByRole('log').getByText('8:15 at the station').waitFor()
  return page
}

async function gallery(browser, url, problems) {
  mkdirSync(folder, { recursive: true })
  for (const [size, viewport] of Object.entries(SIZES)) {
    for (const colorScheme of ['light', 'dark']) {
      const page = await open(browser, url, { viewport, colorScheme, deviceScaleFactor: size === '390' ? 2 : 1 })
      watch(page, size, problems)
      const shot = async (what) => {
        await pause(250)
        problems.push(...(await axe(page, `${what} ${size} ${colorScheme}`)))
        await page.screenshot({ path: `${folder}/${what}-${size}-${colorScheme}.png` })
      }
      await shot('chat')
      await page.keyboard.press('Alt+m')
      await shot('people')
      await page.keyboard.press(size === '390' ? 'Escape' : 'Alt+m')
      await page.keyboard.press('Alt+i')
      await page.getByRole('dialog').getByRole('button', { name: 'Create invite link' }).click()
      await page.locator('.invite-text').waitFor()
      await shot('invite')
      await page.keyboard.press('Escape')
      await page.keyboard.press('Alt+ArrowDown')
      await shot('alone')
      await page.context().close()
    }
  }
}

const problems = []
const nodes = await realNodes(process.env.DEMES_BIN, { guests: ['Ben', 'Cleo'] })
const browser = await launch()
try {
  await talk(nodes.urls)
  if (folder === undefined) {
    const page = await open(browser, nodes.urls.alice, { viewport: { width: 1180, height: 700 } })
    await page.getByRole('button', { name: 'Members' }).click()
    await pause(400)
    await page.screenshot({ path: readme })
  } else await gallery(browser, nodes.urls.alice, problems)
} finally {
  await browser.close()
  nodes.close()
}
console.log(problems.length === 0 ? 'axe: nothing found; no page errors' : problems.join('\n'))
process.exitCode = problems.length === 0 ? 0 : 1

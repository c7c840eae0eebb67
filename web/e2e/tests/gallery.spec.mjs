// Photos of 12 megapixels and a voice message, from the field to the gallery. With SHOTS, it takes pictures of every screen.
import assert from 'node:assert/strict'
import { axe } from '../fixtures/axe.mjs'
import { member, until } from '../fixtures/member.mjs'
import { composer, log, row } from '../fixtures/page.mjs'
import { test } from '../fixtures/test.ts'

const SOON_MS = 60_000
const WIDE = { width: 1100, height: 800 }

const button = (within, name) => within.getByRole('button', { name, exact: true })

/** Returns a JPEG of a sun over a hill, as large as a phone takes it. */
async function photo(page, width, height) {
  return Buffer.from(await page.evaluate((size) => {
    const pen = Object.assign(document.createElement('canvas'), size).getContext('2d')
    for (const [fillStyle, x, y, radius] of [['skyblue', 0, 0, 9], ['gold', 0.7, 0.3, 0.12], ['seagreen', 0.3, 1.3, 0.7]]) {
      Object.assign(pen, { fillStyle }).beginPath()
      pen.arc(x * size.width, y * size.height, radius * size.height, 0, 7)
      pen.fill()
    }
    return pen.canvas.toDataURL('image/jpeg').split(',')[1]
  }, { width, height }), 'base64')
}

/** What axe has found on all screens. */
const faults = []

/** Checks a screen with axe. */
async function look(page, name) {
  faults.push(...await axe(page, name))
  if (!process.env.SHOTS) return
  await page.screenshot({ path: `${process.env.SHOTS}/media-${name}.png` })
  await page.emulateMedia({ colorScheme: 'dark' })
  await page.setViewportSize({ width: 390, height: 780 })
  faults.push(...await axe(page, `${name}, dark`))
  await page.screenshot({ path: `${process.env.SHOTS}/media-${name}-narrow.png` })
  await page.emulateMedia({ colorScheme: 'light' })
  await page.setViewportSize(WIDE)
}

const boxes = (elements) => elements.evaluateAll((all) => all.map((each) => each.getBoundingClientRect().toJSON()))
const sizes = async (elements) => (await boxes(elements)).map(({ width, height }) => [Math.round(width), Math.round(height)])

async function photos({ page, step, send }) {
  step('gallery: pictures have their space before they load')
  const buffer = await photo(page, 4032, 3024)
  let release
  const held = new Promise((done) => { release = done })
  await page.route('**/files/*', (route) => held.then(() => route.continue()))
  await send('name=measured.jpg&type=image/jpeg&width=4032&height=3024', buffer)
  await send('name=unmeasured.jpg&type=image/jpeg', buffer)
  const pictures = log(page).locator('.file-picture')
  await pictures.nth(1).waitFor()
  const before = await sizes(pictures)
  release()
  await until('both are drawn', () => pictures.evaluateAll((all) => all.every((each) => each.querySelector('img')?.naturalWidth === 4032)))
  assert.deepEqual(await sizes(pictures), before)

  step('gallery: thumbnails, a caption, and an album of five')
  await page.locator('input[type=file]').setInputFiles([...'abcdef'].map((name) => ({ name: `${name}.jpg`, mimeType: 'image/jpeg', buffer })))
  const waiting = page.getByRole('list', { name: 'Files to send' })
  await until('six thumbnails', async () => (await waiting.locator('img').count()) === 6)
  await button(waiting, 'Remove b.jpg').press('Enter')
  assert.equal(await page.evaluate(() => document.activeElement.ariaLabel), 'Remove c.jpg')
  await page.getByPlaceholder('Add a caption').fill('our hike, see example.org/route')
  await look(page, 'thumbnails')
  await composer(page).press('Enter')
  const album = row(page, 'our hike').locator('.album')
  await album.waitFor()
  const [whole, ...tiles] = await boxes(album.or(album.locator('.file-picture')))
  assert.equal(tiles.length, 5)
  assert.ok(tiles.reduce((sum, { width, height }) => sum + width * height, 0) > 0.97 * whole.width * whole.height, 'the album has a hole')
  await page.getByRole('navigation').getByText('5 photos: our hike').waitFor()
}

async function voice({ page, step, files }) {
  step('gallery: a recording is discarded, and one is heard and sent')
  await button(page, 'Record a voice message').click()
  await page.getByRole('timer').waitFor()
  await page.keyboard.press('Escape')
  await button(page, 'Record a voice message').click()
  await page.getByRole('timer').getByText(/0:0[3-9]|0:[1-5]\d/).waitFor()
  await look(page, 'recording')
  await page.keyboard.press('Enter')
  const waiting = page.getByRole('list', { name: 'Files to send' })
  await waiting.getByRole('button', { name: /^Play Voice message/ }).click()
  await until('it is heard', () => page.locator('audio').evaluate((sound) => sound.played.length > 0 && sound.played.end(0) > 0))
  await look(page, 'listening')
  await composer(page).press('Enter')
  const player = log(page).locator('[data-message] .voice') // not the one in the bubble that is being sent
  await player.waitFor()
  await until('the node lists it', async () => (await files()).some((file) => file.voice))
  const sent = (await files()).filter((file) => file.voice)
  assert.equal(sent.length, 1)
  assert.ok(sent[0].duration_ms >= 3000 && Buffer.from(sent[0].waveform, 'base64').includes(255), JSON.stringify(sent))

  step('gallery: it plays from the second second on, faster')
  await player.getByRole('slider').press('ArrowRight')
  await player.getByRole('slider').press('ArrowUp')
  await button(player, 'Speed: 1×').click()
  // Not `played`: Chromium counts that from 0 if the place was set before the sound had loaded.
  await page.evaluate(() => document.addEventListener('playing', ({ target }) => { window.began ??= [Math.floor(target.currentTime), target.playbackRate] }, true))
  await player.getByRole('button', { name: /^Play/ }).click()
  await until('it plays', () => page.evaluate(() => window.began !== undefined))
  assert.deepEqual(await page.evaluate(() => window.began), [2, 1.5])
  await look(page, 'chat')

  step('gallery: it is forwarded whole')
  await log(page).locator('.message', { has: page.locator('.voice') }).press('f')
  await page.getByRole('dialog').getByRole('option').first().click()
  await page.getByRole('dialog').getByRole('button', { name: 'Forward' }).click()
  await until('two voice messages', async () => (await files()).filter((file) => file.voice && file.waveform === sent[0].waveform && file.duration_ms === sent[0].duration_ms).length === 2)
}

async function browse({ page, step }) {
  step('gallery: everything is found again')
  await button(page, 'More').click()
  await page.getByRole('menuitem', { name: 'Media, files and links' }).click()
  const dialog = page.getByRole('dialog', { name: 'Media, files and links' })
  await dialog.locator('.file-picture').nth(6).waitFor()
  await look(page, 'gallery')
  await dialog.getByRole('tab', { name: 'Voice' }).click()
  await dialog.getByRole('slider').nth(1).waitFor()
  await look(page, 'gallery-voice')
  await page.keyboard.press('ArrowRight')
  await dialog.getByRole('link', { name: 'https://example.org/route' }).waitFor()
  await look(page, 'gallery-links')
  await dialog.getByRole('tab', { name: 'Media' }).click()
  await button(dialog, 'Open picture f.jpg').press('Enter')
  await page.getByRole('dialog', { name: 'f.jpg' }).waitFor()
  await page.keyboard.press('ArrowRight')
  const viewer = page.getByRole('dialog', { name: 'unmeasured.jpg' })
  await viewer.getByRole('img').waitFor()
  await look(page, 'viewer')
  await button(viewer, 'Show in the chat').click()
  await page.locator('.gallery').waitFor({ state: 'detached' })
}

test.use({ guests: ['bob'] })

test('gallery', async ({ browser, nodes, watch, step }) => {
  const [alice, bob] = [member(nodes.urls.alice), member(nodes.urls.bob)]
  await until('two members', async () => (await alice.call('GET', '/chats')).chats[0]?.members.length === 2)
  const [{ id }] = (await alice.call('GET', '/chats')).chats
  await alice.start(id)
  await until('bob is in', async () => (await bob.call('GET', '/chats')).chats[0]?.phase === 'live')
  const page = await (await browser.newContext({ viewport: WIDE, serviceWorkers: 'block' })).newPage()
  page.setDefaultTimeout(SOON_MS)
  watch(page, 'alice')
  await page.goto(nodes.urls.alice)
  await composer(page).waitFor()
  const scene = {
    page, step,
    send: (query, content) => bob.upload(`/chats/${id}/files?${query}`, content),
    files: async () => (await alice.call('GET', `/chats/${id}/files`)).files,
  }
  await photos(scene)
  await voice(scene)
  await browse(scene)
  assert.deepEqual(faults, [])
})

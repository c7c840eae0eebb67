// The gestures of a phone: back, long press, swipe and pinch, and the on-screen keyboard.
import assert from 'node:assert/strict'
import { axe } from '../fixtures/axe.mjs'
import { HOLD_MS, phone, pointIn, tap } from '../fixtures/finger.mjs'
import { until } from '../fixtures/member.mjs'
import { chatIn, composer, log, row, settled } from '../fixtures/page.mjs'
import { phoneChat } from '../fixtures/phoneChat.mjs'
import { start } from '../fixtures/running.mjs'
import { test } from '../fixtures/test.ts'

const LAST = 'See you at the station'
const KEYBOARD_PX = 320

const button = (page, name) => page.getByRole('button', { name, exact: true })
const item = (page, name) => page.getByRole('menuitem', { name, exact: true })
const gone = (element) => element.waitFor({ state: 'detached' })
const isFocused = (element) => element.evaluate((it) => it === document.activeElement)
const words = (page, text) => row(page, text).locator('.said').first()

async function back({ page, depth, go, entries, title, id, nodes, step }) {
  step('thumb: back closes the topmost thing')
  const dialogs = page.locator('[role=dialog]')
  await tap(chatIn(page, title))
  await composer(page).waitFor()
  assert.equal(await isFocused(composer(page)), false, 'opening a chat opens the keyboard')
  await tap(button(page, 'Members'))
  await tap(dialogs.getByRole('button', { name: /^bob/ }))
  await depth(3)
  await go(-1)
  await until('only the panel is left', async () => (await dialogs.count()) === 1)
  await go(-1)
  await gone(dialogs)
  for (const opener of [button(page, 'More'), button(page, 'Emoji'), page.locator('.file-picture')]) {
    await tap(opener)
    await depth(2)
    await go(-1)
    await gone(page.locator('[role=dialog], [role=menu]'))
  }
  await tap(button(page, 'More'))
  await tap(page.getByRole('menuitem', { name: 'Search messages' }))
  await dialogs.waitFor()
  await depth(2)
  await go(-1)
  await gone(page.locator('[role=dialog], [role=menu]'))
  await go(-1)
  await gone(log(page))

  step('thumb: forward opens the chat again, and no dialog')
  await go(1)
  await log(page).waitFor()
  await go(1)
  await depth(1)
  assert.equal(await dialogs.count(), 0)

  step('thumb: buttons, a mini app, a reload and an address leave no entries behind')
  await tap(button(page, 'More'))
  await tap(item(page, 'Chat details'))
  await page.locator('.panel-parts').waitFor()
  await depth(2)
  await tap(button(page, 'Close'))
  await depth(1)
  const app = await start(page, 'An app')
  // Not tap(): in Chromium 148, an emulated tap produces no click in a cross-origin frame that is offset from the page's corner.
  await app.getByText('one').click()
  await app.getByText('two').click()
  await depth(4)
  await tap(button(page, 'Close'))
  await depth(1)
  await start(page, 'An app')
  await depth(2)
  await go(-1)
  await gone(dialogs)
  await tap(button(page, 'Members'))
  await depth(2)
  await page.reload()
  await composer(page).waitFor()
  await depth(1)
  await tap(button(page, 'All chats'))
  await depth(0)
  await page.evaluate((hash) => { location.hash = hash }, `${new URL(nodes.urls.alice).hash}&chat=${id}`)
  await composer(page).waitFor()
  await depth(1)
  assert.deepEqual((await entries()).entries.map(({ url }) => url).filter((url) => url.includes('#')), [])
}

async function hold({ page, finger, depth, go, title, step }) {
  step('thumb: a long press opens a sheet, and lifting the finger chooses nothing')
  const menu = page.getByRole('menu')
  await finger.hold(words(page, LAST), menu)
  assert.deepEqual(await axe(page, 'sheet'), [])
  const sheet = await menu.boundingBox()
  assert.deepEqual([sheet.x, sheet.width, Math.round(sheet.y + sheet.height)], [0, 360, 740])
  await tap(page.getByRole('menuitemcheckbox', { name: 'Heart' }))
  await row(page, LAST).locator('.reaction').waitFor()
  assert.equal(await finger.holdAsAndroid(words(page, LAST)), false)
  await tap(item(page, 'Copy'))
  await gone(menu)
  assert.equal(await page.evaluate(() => navigator.clipboard.readText()), LAST)
  await finger.hold(words(page, LAST), menu)
  await tap(item(page, 'Select text'))
  assert.notEqual(await page.getByRole('dialog').getByText(LAST).evaluate((text) => getComputedStyle(text).userSelect), 'none')
  await go(-1)
  await gone(page.getByRole('dialog'))
  await finger.hold(page.locator('.file-picture'), menu)
  await tap(item(page, 'Select'))
  await gone(menu)
  await page.touchscreen.tap(...Object.values(await pointIn(words(page, LAST))))
  await page.getByText('2 selected').waitFor()
  await go(-1)
  await gone(page.getByRole('toolbar'))

  step('thumb: a link keeps the browser’s menu, and scrolling is no long press')
  await log(page).getByRole('link').evaluate((link) => link.addEventListener('click', (event) => event.preventDefault()))
  assert.equal(await finger.holdAsAndroid(log(page).getByRole('link')), true)
  assert.equal(await menu.count(), 0)
  const top = () => log(page).evaluate((list) => list.scrollTop)
  const before = await top()
  await finger.drag({ x: 180, y: 400 }, 10, -120, HOLD_MS)
  assert.ok(await top() > before, 'the list did not scroll')
  assert.equal(await menu.count(), 0)

  step('thumb: a chat in the list has a sheet too')
  await go(-1)
  await finger.hold(chatIn(page, title), menu)
  assert.deepEqual(await axe(page, 'chat sheet'), [])
  await tap(item(page, 'Pin'))
  await chatIn(page, /pinned/).waitFor()
  await gone(menu)
  await depth(0)
  await tap(chatIn(page, title))
}

async function swipe({ page, finger, step }) {
  step('thumb: a swipe replies, in the direction of reading')
  const reply = page.locator('.composer-reply')
  const at = await pointIn(words(page, LAST))
  await finger.drag(at, -90)
  await finger.drag(at, 35)
  await finger.drag({ ...at, x: 14 }, 120)
  assert.equal(await reply.count(), 0, 'backwards, too short, or from the edge')
  const code = log(page).locator('pre')
  await finger.drag(await pointIn(code, 0.7), -120)
  await until('the code has scrolled', () => code.evaluate((it) => it.scrollLeft > 0))
  await finger.drag(await pointIn(code, 0.2), 70)
  assert.equal(await reply.count(), 0, 'inside code')
  await finger.drag(await pointIn(words(page, LAST)), 90)
  await reply.getByText(LAST).waitFor()
  assert.ok(await isFocused(composer(page)))
}

/** Safari's keyboard, which Chromium cannot emulate: the window keeps its size, and the visual viewport shrinks and moves. */
const coverAsSafari = (page, covered, offsetTop) => page.evaluate((view) => {
  for (const [name, value] of Object.entries({ height: innerHeight - view.covered, offsetTop: view.offsetTop })) {
    if (view.covered === 0) delete visualViewport[name]
    else Object.defineProperty(visualViewport, name, { value, configurable: true })
  }
  visualViewport.dispatchEvent(new Event('resize'))
}, { covered, offsetTop })

const isBetween = (element, top, bottom) => until(`${element} is between ${top} and ${bottom}`, async () => {
  const { y, height } = await element.boundingBox()
  return y >= top && y + height <= bottom
})

async function keyboard({ page, go, step }) {
  step('thumb: Enter begins a line, and the keyboard stays open after sending')
  await composer(page).evaluate((field) => field.addEventListener('blur', () => { field.dataset.left = 'yes' }))
  await page.keyboard.type('Up\n@b')
  await tap(page.getByRole('option', { name: 'bob' }))
  assert.equal(await composer(page).inputValue(), 'Up\n@bob ')
  await tap(button(page, 'Send'))
  await settled(page, '@bob')
  assert.equal(await composer(page).getAttribute('data-left'), null)

  step('thumb: the keyboard covers neither the field, nor the newest message, nor a dialog')
  const left = 740 - KEYBOARD_PX
  const allBetween = async (top, bottom) => {
    for (const element of [button(page, 'All chats'), composer(page)]) await isBetween(element, top, bottom)
    await isBetween(row(page, '@bob'), top, (await composer(page).boundingBox()).y)
  }
  await page.setViewportSize({ width: 360, height: left })
  await allBetween(0, left)
  await page.setViewportSize({ width: 360, height: 740 })
  await isBetween(composer(page), 660, 740)
  for (const moved of [0, KEYBOARD_PX]) {
    await coverAsSafari(page, KEYBOARD_PX, moved)
    await allBetween(moved, moved + left)
  }
  await coverAsSafari(page, 0)
  await tap(button(page, 'Add a file or poll'))
  await tap(item(page, 'New poll or list'))
  const field = page.getByRole('dialog').getByRole('textbox').last()
  await tap(field)
  await coverAsSafari(page, KEYBOARD_PX, 0)
  for (const element of [page.getByRole('dialog'), field]) await isBetween(element, 0, left)
  await coverAsSafari(page, 0)
  await go(-1)
  await gone(page.getByRole('dialog'))
  assert.equal(await isFocused(composer(page)), false, 'closing a dialog opens the keyboard')
}

async function pinch({ page, finger, go, depth, step }) {
  step('thumb: two fingers zoom a picture, and not the page')
  await tap(page.locator('.file-picture'))
  await page.locator('.viewer-frame img').waitFor()
  await depth(2)
  await finger.spread(await pointIn(page.locator('.viewer-frame')))
  await page.locator('.is-enlarged').waitFor()
  assert.equal(await page.evaluate(() => visualViewport.scale), 1)
  await go(-1)
  await gone(page.getByRole('dialog'))

  step('thumb: the emoji picker stays open below the field')
  await composer(page).fill('')
  await tap(button(page, 'Emoji'))
  for (const name of ['grinning face', 'grinning face with big eyes']) await tap(button(page, name).last())
  assert.equal(await composer(page).inputValue(), '😀😃')
  assert.ok(await page.locator('.composer').evaluate((it) => it.querySelector('textarea').getBoundingClientRect().bottom <= it.querySelector('.emoji-panel').getBoundingClientRect().top))
  await tap(composer(page))
  await gone(page.getByRole('dialog'))
  await composer(page).fill('')
  await depth(1)
}

async function mirrored({ page, finger, step }) {
  step('thumb: right to left, the swipe is mirrored; two fingers zoom')
  await page.evaluate(() => localStorage.setItem('language', 'fa'))
  await page.reload()
  const message = page.locator('.message.theirs', { hasText: LAST }).locator('.said')
  await finger.drag(await pointIn(message), 90)
  assert.equal(await page.locator('.composer-reply').count(), 0)
  await finger.drag(await pointIn(message), -90)
  await page.locator('.composer-reply').waitFor()
  await finger.spread({ x: 180, y: 400 })
  await until('the page is larger', () => page.evaluate(() => visualViewport.scale > 1.5))
  assert.equal(await page.evaluate(() => document.body.offsetHeight), 740, 'zooming is taken for a keyboard')
}

test.use({ guests: ['bob'] })

test('thumb', async ({ browser, nodes, watch, step }) => {
  const chat = await phoneChat(nodes)
  const alice = await phone(browser, nodes.urls.alice, 'alice', watch)
  for (const part of [back, hold, swipe, keyboard, pinch, mirrored]) await part({ ...chat, ...alice, nodes, step })
})

// What the chat has shown outlives its tab: a photo with a caption and a later text are sent once, in order, by the next tab.
import assert from 'node:assert/strict'
import { member, until } from '../fixtures/member.mjs'
import { chatIn, composer, row, say } from '../fixtures/page.mjs'
import { test } from '../fixtures/test.ts'

const SOON_MS = 60_000
const TEXTS = ['at the lake', 'see you there']
const PHOTO = { name: 'lake.png', mimeType: 'image/png', buffer: Buffer.from('iVBORw0KGgoAAAANSUhEUgAAAAEAAAABCAYAAAAfFcSJAAAADUlEQVR42mNk+M9QDwADhgGAWjR9awAAAABJRU5ErkJggg==', 'base64') }

const countRecords = (page) => page.evaluate(() => new Promise((resolve) => {
  indexedDB.open('demes outbox').addEventListener('success', ({ target: { result: database } }) => {
    const transaction = database.transaction(database.objectStoreNames)
    const counts = [...database.objectStoreNames].map((name) => transaction.objectStore(name).count())
    transaction.addEventListener('complete', () => resolve(counts.reduce((sum, { result }) => sum + result, 0)))
  })
}))

test.use({ guests: [] })

test('closedTab', { tag: ['@chromium', '@firefox'] }, async ({ browser, nodes, watch, step }) => {
  const { call } = member(nodes.urls.alice)
  const { id } = await call('POST', '/chats', { title: 'Trip' })
  const context = await browser.newContext()
  const open = async (name) => {
    const page = await context.newPage()
    page.setDefaultTimeout(SOON_MS)
    watch(page, name)
    await page.goto(nodes.urls.alice)
    await chatIn(page, 'Trip').click()
    await composer(page).waitFor()
    return page
  }

  step('closedTab: a photo and a text wait in a tab whose upload hangs')
  const first = await open('first')
  await first.route('**/uploads?*', () => undefined)
  await first.locator('.composer input[type=file]').setInputFiles(PHOTO)
  for (const text of TEXTS) await say(first, text)
  await row(first, TEXTS[1]).waitFor()
  assert.equal(await countRecords(first), 3, 'two messages and a file are persisted')

  step('closedTab: other tabs wait for its end, and then one of them sends')
  const others = [await open('second'), await open('third')]
  const uploads = []
  context.on('request', (request) => request.url().includes('/uploads?') && uploads.push(request))
  for (const page of others) assert.equal(await row(page, TEXTS[0]).count(), 0)
  await first.close()
  await until('the browser has deleted its records', async () => (await countRecords(others[0])) === 0)
  const { messages } = await call('GET', `/chats/${id}/messages`)
  assert.deepEqual(messages.map(({ text, files }) => [text, files?.[0].name]), [[TEXTS[0], PHOTO.name], [TEXTS[1], undefined]])
  assert.equal(uploads.length, 1)
})

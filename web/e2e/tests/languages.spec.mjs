// The page in everyday use abroad: errors in its language, texts in their direction, namesakes, the clipboard, and a journey.
import assert from 'node:assert/strict'
import { member, until } from '../fixtures/member.mjs'
import { chatIn, composer, row } from '../fixtures/page.mjs'
import { test } from '../fixtures/test.ts'

const SOON_MS = 60_000

/** Whether the first of two words stands to the right of the second. */
const isRightOf = (part, first, second) => part.evaluate((element, words) => {
  const [a, b] = words.map((word) => {
    const texts = document.createTreeWalker(element, NodeFilter.SHOW_TEXT)
    while (texts.nextNode() && !texts.currentNode.data.includes(word));
    const range = new Range()
    const at = texts.currentNode.data.indexOf(word)
    range.setStart(texts.currentNode, at)
    range.setEnd(texts.currentNode, at + word.length)
    return range.getBoundingClientRect().left
  })
  return a > b
}, [first, second])

/** Pastes a picture with other forms of what was copied. Returns whether the browser may insert the text. */
const paste = (field, forms) => field.evaluate((element, given) => {
  const clipboardData = new DataTransfer()
  for (const [type, data] of Object.entries(given)) clipboardData.setData(type, data)
  clipboardData.items.add(new File(['picture'], 'image.png', { type: 'image/png' }))
  return element.dispatchEvent(new ClipboardEvent('paste', { clipboardData, bubbles: true, cancelable: true }))
}, forms)

test.use({ guests: ['Anna', 'ANNA'], lobby: false })

test('languages', async ({ browser, nodes, watch, step }) => {
  const [alice, ...annas] = ['alice', 'Anna', 'ANNA'].map((name) => member(nodes.urls[name]))
  const { id } = await alice.call('POST', '/chats', { title: 'Trip' })
  const { link } = await alice.call('POST', `/chats/${id}/invites`, { uses: 2 })
  for (const anna of annas) await anna.call('POST', '/joins', { link })
  await until('both are in', async () => (await alice.call('GET', `/chats/${id}`)).members.length === 3)
  const tags = await Promise.all(annas.map(async (anna) => (await anna.call('GET', '/node')).account.slice(0, 4)))
  const page = await (await browser.newContext({ locale: 'en-GB' })).newPage()
  page.setDefaultTimeout(SOON_MS)
  watch(page, 'alice')
  const tools = await page.context().newCDPSession(page)
  await tools.send('Emulation.setTimezoneOverride', { timezoneId: 'UTC' })
  await page.goto(nodes.urls.alice)
  await chatIn(page, 'Trip').click()

  step('languages: a leading mention, link or number turns no text around')
  const sent = await alice.call('POST', `/chats/${id}/messages`, { text: '@alice سلام دوستان\nHello there\nhttps://example.org/ 12 שלום לכולם' })
  const said = row(page, 'Hello there').locator('.said')
  assert.deepEqual([await isRightOf(said, '@alice', 'سلام'), await isRightOf(said, 'Hello', 'there'), await isRightOf(said, 'example.org', 'שלום')], [true, false, true])
  assert.ok(await isRightOf(chatIn(page, 'Trip').locator('.list-preview'), '@alice', 'سلام'))
  await composer(page).fill('@alice سلام')
  assert.ok(await composer(page).evaluate((field) => field.matches(':dir(rtl)')))

  step('languages: Enter in an input method sends nothing, and text is pasted as text')
  await composer(page).fill('')
  await tools.send('Input.imeSetComposition', { text: 'にほん', selectionStart: 3, selectionEnd: 3 })
  await tools.send('Input.dispatchKeyEvent', { type: 'rawKeyDown', key: 'Enter', windowsVirtualKeyCode: 229 })
  await tools.send('Input.insertText', { text: '日本' })
  assert.equal(await composer(page).inputValue(), '日本')
  assert.equal(await paste(composer(page), { 'text/plain': 'Plans', 'text/html': '<p>Plans</p>' }), true)
  assert.equal(await paste(composer(page), { 'text/html': '<img src="a.png">' }), false)

  step('languages: namesakes are told apart')
  await composer(page).fill('')
  await composer(page).pressSequentially('@an')
  for (const tag of tags) await page.getByRole('option', { name: tag }).waitFor()
  await page.keyboard.press('Alt+N')
  await page.getByRole('dialog').getByRole('button', { name: tags[0] }).click()
  await page.getByRole('heading', { name: `Anna · ${tags[0]}`, level: 1 }).waitFor()
  await chatIn(page, `Anna · ${tags[0]}`).waitFor()

  step('languages: times follow the zone')
  await chatIn(page, 'Trip').click()
  await row(page, 'Hello there').waitFor()
  await tools.send('Emulation.setTimezoneOverride', { timezoneId: 'Asia/Tehran' })
  const there = new Intl.DateTimeFormat('en-GB', { hour: 'numeric', minute: '2-digit', timeZone: 'Asia/Tehran' }).format(new Date(sent.sent_at))
  await row(page, 'Hello there').locator('time', { hasText: there }).waitFor()

  step('languages: the node’s errors are German and Persian')
  for (const [locale, words] of [['de-DE', /Einladungslink ist abgeschnitten/], ['fa-IR', /لینک دعوت ناقص/]]) {
    const abroad = await (await browser.newContext({ locale })).newPage()
    abroad.setDefaultTimeout(SOON_MS)
    watch(abroad, locale)
    await abroad.goto(`${nodes.urls.alice}&join=${encodeURIComponent(link.slice(0, 60))}`)
    await abroad.getByRole('dialog').locator('form', { has: abroad.locator('[dir=ltr]') }).locator('[type=submit]').click()
    await abroad.getByText(words).waitFor()
  }
})

// The signs are true: what is unread, where the list stands, what is sent, and who is online. And threads.
import assert from 'node:assert/strict'
import { axe } from '../fixtures/axe.mjs'
import { member, until } from '../fixtures/member.mjs'
import { chatIn, composer, log, row, say } from '../fixtures/page.mjs'
import { test } from '../fixtures/test.ts'

const PHOTO = { width: 4000, height: 3000 }

/** Returns a photo of 12 megapixels. */
async function photo(page) {
  const address = await page.evaluate(({ width, height }) => {
    const canvas = Object.assign(document.createElement('canvas'), { width, height })
    const pen = canvas.getContext('2d')
    for (let x = 0; x < width; x += 50) {
      pen.fillStyle = `hsl(${x / 16} 50% 60%)`
      pen.fillRect(x, 0, 50, height)
    }
    return canvas.toDataURL('image/jpeg')
  }, PHOTO)
  return Buffer.from(address.split(',')[1], 'base64')
}

const isOnScreen = (element) => element.evaluate((each) => {
  if (!each.isConnected) return false // the row of a queued message has just been replaced
  const [box, own] = [each.closest('.messages').getBoundingClientRect(), each.getBoundingClientRect()]
  return own.top >= box.top - 1 && own.bottom <= box.bottom + 1
})
const shows = (what, element) => until(`${what} is on the screen`, () => isOnScreen(element))
const frames = (page) => page.evaluate(async () => { for (let n = 0; n < 3; n++) await new Promise(requestAnimationFrame) })
/** Makes a row higher, as a picture does that gets its size late. */
const grows = async (page, element) => {
  await element.evaluate((each) => { each.style.minHeight = `${each.offsetHeight + 500}px` })
  await frames(page)
}
const hide = (page, hidden) => page.evaluate((state) => {
  Object.defineProperty(document, 'visibilityState', { value: state, configurable: true })
  document.dispatchEvent(new Event('visibilitychange'))
}, hidden ? 'hidden' : 'visible')

/** The page's own count, which is ahead of the node's. */
const unreadIn = async (page) => Number(/^\((\d+)\)/.exec(await page.title())?.[1] ?? 0)

async function look(page, name) {
  assert.deepEqual(await axe(page, name), [])
  if (process.env.SHOTS) await page.screenshot({ path: `${process.env.SHOTS}/signs-${name}.png` })
}

async function opening({ page, bob, ann, chat, writes, step }) {
  step('signs: a chat with photos opens at its first unread message, and stays there')
  const file = await photo(page)
  for (const name of ['a', 'b', 'c', 'd', 'e']) await bob.upload(`${chat}/files?name=${name}.jpg&type=image/jpeg&width=${PHOTO.width}&height=${PHOTO.height}`, file)
  await writes('URGENT')
  await until('six are unread', async () => (await unreadIn(page)) === 6)
  await chatIn(page, /^Hike/).click()
  const line = log(page).locator('.new-line')
  await until('the first photo is there', () => log(page).locator('img').first().evaluate((img) => img.naturalWidth > 1000))
  await grows(page, row(page, 'lunch?'))
  await grows(page, log(page).locator('.message:has(img)').first())
  assert.deepEqual([await isOnScreen(line), await isOnScreen(row(page, 'URGENT'))], [true, false])
  assert.ok((await unreadIn(page)) >= 2, 'what is below the edge is unread')

  step('signs: a poll and a photo that I send scroll into view; what I jumped past stays unread')
  await page.locator('.composer-add').click()
  await page.getByRole('menuitem', { name: 'New poll or list' }).click()
  await page.getByLabel('Question or title').fill('Which day?')
  await page.getByLabel('Options, one on each line').fill('Saturday\nSunday')
  await page.getByRole('dialog').getByRole('button', { name: 'Send' }).click()
  await shows('the poll', row(page, 'Which day?'))
  const above = page.getByRole('button', { name: /^\d+ unread above$/ })
  await above.waitFor()
  await look(page, 'skipped')
  await above.click()
  await shows('the line "New"', line)
  await page.locator('.composer input[type="file"]').first().setInputFiles({ name: 'mine.jpg', mimeType: 'image/jpeg', buffer: file })
  await say(page, 'my photo')
  await shows('my photo', row(page, 'my photo'))
  await grows(page, row(page, 'URGENT'))
  await grows(page, row(page, 'my photo'))
  await shows('the end of my photo', row(page, 'my photo').locator('.meta'))
  await page.locator('.message.is-settled', { hasText: 'my photo' }).waitFor() // or it would follow what is written next
  const { desk, position } = await ann.call('GET', chat)
  assert.ok(desk.read_position < position - 2, 'the others are not told that I have read it')
  await page.getByRole('button', { name: 'Mark all as read' }).click()
  await until('the node knows', async () => (await ann.call('GET', chat)).desk.unread === 0)
}

async function notLooking({ page, writes, step }) {
  const openShortcuts = async () => {
    await page.keyboard.press('Control+/')
    await page.getByRole('dialog').waitFor() // its code is loaded first
  }
  const covers = {
    'in a hidden tab': [() => hide(page, true), () => hide(page, false)],
    'under a dialog': [openShortcuts, () => page.keyboard.press('Escape')],
  }
  for (const [where, [cover, uncover]] of Object.entries(covers)) {
    step(`signs: nothing is read ${where}, and the list goes back to the first unread message`)
    await cover()
    for (let n = 1; n <= 6; n++) await writes(`${n} ${where}${'\nand so on'.repeat(8)}`)
    await page.locator('.message.is-settled', { hasText: `6 ${where}` }).waitFor()
    await frames(page)
    assert.equal(await unreadIn(page), 6)
    await uncover()
    await shows('the first of them', row(page, `1 ${where}`))
    await until('what is on the screen is read, and no more', async () => [2, 3, 4, 5].includes(await unreadIn(page)))
    await log(page).evaluate((list) => { list.scrollTop = list.scrollHeight })
    await until('scrolling reads the rest', async () => (await unreadIn(page)) === 0)
  }
}

async function threads({ page, root, writes, step }) {
  step('signs: a message counts its replies; its thread is live, and one can reply there')
  const yes = await writes('yes please', root.id)
  await writes('at the lake', yes.id)
  await row(page, 'at the lake').focus()
  await page.keyboard.press('t')
  const thread = page.getByRole('region', { name: 'Thread' })
  await thread.getByText('2 replies').waitFor()
  await writes('off topic')
  await writes('or at the hut', yes.id)
  await thread.getByText('3 replies').waitFor()
  await page.keyboard.type('see you there')
  await page.keyboard.press('Enter')
  await shows('my reply', thread.locator('.message.is-settled', { hasText: 'see you there' }))
  assert.deepEqual(await thread.locator('.said .text').allTextContents(), ['lunch?', 'yes please', 'at the lake', 'or at the hut', 'see you there'])
  await look(page, 'thread')
  await page.keyboard.press('Escape')
  await thread.waitFor({ state: 'detached' })
  await log(page).getByRole('button', { name: '4 replies' }).click()
  await thread.getByRole('button', { name: 'Close thread' }).click()
  await shows('the first message', log(page).getByRole('button', { name: '4 replies' }))
}

async function alone({ page, nodes, step }) {
  step('signs: what no other device has is not sent')
  await nodes.kill('bob')
  await say(page, 'anybody?')
  await shows('my message', row(page, 'anybody?'))
  await page.getByText('bob is offline').first().waitFor()
  await log(page).locator('[data-message]', { hasText: 'anybody?' }).getByRole('button', { name: 'Waiting to send' }).waitFor()

  step('signs: without its node, the page says nothing of who is online or hosts')
  await composer(page).press('Alt+m')
  await page.getByRole('button', { name: 'Advanced' }).click()
  await page.getByText('Connection', { exact: true }).click()
  const claims = () => page.locator('.app').evaluate((app) => `${app.textContent} ${app.querySelector('textarea').placeholder}`.match(/.{0,60}(?:(?<!are both |When )online|(?<!who are )offline|last seen|host).{0,30}/gi) ?? [])
  assert.notDeepEqual(await claims(), [])
  await nodes.kill('alice')
  await page.getByText('DeMes isn’t responding').waitFor()
  assert.deepEqual(await claims(), [])
  await look(page, 'gone')
}

test.use({ guests: ['bob'], lobby: false })

test('signs', async ({ browser, nodes, watch, step }) => {
  const [ann, bob] = [member(nodes.urls.alice), member(nodes.urls.bob)]
  const { id } = await ann.call('POST', '/chats', { title: 'Hike' })
  const chat = `/chats/${id}`
  await bob.call('POST', '/joins', { link: (await ann.call('POST', `${chat}/invites`, {})).link })
  await until('bob is in', async () => (await bob.call('GET', '/chats')).chats.length > 0)
  await ann.call('POST', '/chats', { title: 'Other' })
  const root = await ann.call('POST', `${chat}/messages`, { text: 'lunch?' })
  await until('bob has it', async () => (await bob.call('GET', chat)).position === 1)
  await ann.call('POST', `${chat}/read`, { position: 1 })
  const page = await (await browser.newContext({ viewport: { width: 1280, height: 700 }, locale: 'en-GB' })).newPage()
  page.setDefaultTimeout(60_000)
  watch(page, 'alice')
  await page.goto(nodes.urls.alice)
  await chatIn(page, /^Other/).click()
  const writes = (text, to) => bob.call('POST', `${chat}/messages`, { text, reply_to: to })
  for (const part of [opening, notLooking, threads, alone]) await part({ page, nodes, ann, bob, chat, root, writes, step })
})

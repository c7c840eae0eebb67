// A seeded random walk through 30 chats, one of them with 20,000 messages: alice clicks, types, scrolls and reloads while bob writes.
// Afterwards the page must agree with her node. DEMES_SEED=7 takes another walk.
import assert from 'node:assert/strict'
import { member, until } from '../fixtures/member.mjs'
import { catchUp, composer, log, row, say } from '../fixtures/page.mjs'
import { open, startChat } from '../fixtures/running.mjs'
import { test } from '../fixtures/test.ts'

const [CHATS, SHARED, MESSAGES, STEPS] = [30, 4, 20_000, 60]
/** So many messages at the end of each chat are compared. */
const COMPARED = 15
const SEED = Number(process.env.DEMES_SEED ?? 1)

/** Returns a function that draws a whole number below its argument. */
function seeded(seed) {
  let state = seed
  return (below) => {
    state = (Math.imul(state, 1_664_525) + 1_013_904_223) >>> 0
    return Math.floor(state / 2 ** 32 * below)
  }
}

const messagesOf = async (person, chat) => (await person.call('GET', `/chats/${chat.id}/messages?limit=${COMPARED}`)).messages
const itemOf = (page, chat) => page.locator('.list-item', { has: page.locator('.list-title').getByText(chat.title, { exact: true }) })

/** Waits until a message has its place at alice's node. Then the chats have one order, whenever the page hears of it. */
const arrives = (alice, chat, text) => until(`“${text}” arrives`, async () => (await messagesOf(alice, chat)).some((each) => each.text === text && each.position !== null))

async function makeChats({ alice, bob, first, step }) {
  const { account } = await bob.call('GET', '/node')
  await alice.call('PATCH', `/chats/${first}`, { title: 'Chat 0' })
  const chats = [{ id: first, title: 'Chat 0' }]
  while (chats.length < CHATS) chats.push(await alice.call('POST', '/chats', { title: `Chat ${chats.length}`, with: chats.length < SHARED ? [account] : [] }))
  await until('bob is in', async () => (await bob.call('GET', '/chats')).chats.filter(({ phase }) => phase === 'live').length === SHARED)
  const long = chats[SHARED]
  let written = 0
  await Promise.all(Array.from({ length: 16 }, async () => {
    while (written < MESSAGES) {
      if (++written % 5000 === 0) step(`walk: ${written} messages`)
      await alice.call('POST', `/chats/${long.id}/messages`, { text: `${written % 100 === 0 ? 'duck' : 'old'} ${written}.` })
    }
  }))
  for (const chat of chats) {
    await alice.call('POST', `/chats/${chat.id}/messages`, { text: 'first words.' })
    await arrives(alice, chat, 'first words.')
  }
  return chats
}

/** What alice does besides writing. */
const LOOKS = {
  async choose(scene) {
    scene.chat = scene.chats[scene.draw(scene.draw(4) === 0 ? CHATS : SHARED + 1)]
    await itemOf(scene.page, scene.chat).click()
  },
  async scroll({ page, draw }) {
    const by = draw(6000) - 4000
    await log(page).hover()
    await page.mouse.wheel(0, by)
  },
  async reload({ page }) {
    await page.locator('.bubble .attachments').waitFor({ state: 'detached' }) // else the browser asks
    await page.reload()
    await composer(page).waitFor()
  },
  async search(scene) {
    const { page, draw } = scene
    scene.chat = scene.chats[SHARED]
    await itemOf(page, scene.chat).click()
    await page.keyboard.press('Control+f')
    const field = page.getByRole('combobox', { name: 'Words in a message' })
    await field.fill('duck')
    await page.locator('.search-hit').nth(draw(40)).click()
    await field.press('Escape')
  },
}

/** What alice writes. Each returns the texts, in her order. */
const WRITES = {
  async text({ page }, text) {
    await say(page, text)
    return [text]
  },
  async fileThenText({ page }, text) {
    await page.locator('.composer input[type=file]').setInputFiles({ name: 'plan.txt', mimeType: 'text/plain', buffer: Buffer.alloc(300_000, text) })
    await page.getByRole('list', { name: 'Files to send' }).waitFor()
    await say(page, text)
    await say(page, `after ${text}`)
    return [text, `after ${text}`]
  },
  async draftOverAVisit({ page, chat, chats }, text) {
    await composer(page).fill(text.slice(0, -1))
    await itemOf(page, chats.find((other) => other !== chat)).click()
    await itemOf(page, chat).click()
    await composer(page).press(text.at(-1))
    await composer(page).press('Enter')
    return [text]
  },
}

async function bobWrites({ alice, bob }, chat, text, then) {
  const { id } = await bob.call('POST', `/chats/${chat.id}/messages`, { text })
  await arrives(alice, chat, text)
  if (then === 0) await bob.call('PATCH', `/chats/${chat.id}/messages/${id}`, { text: `changed ${text}` }).then(() => arrives(alice, chat, `changed ${text}`))
  if (then === 1) await bob.call('PUT', `/chats/${chat.id}/messages/${id}/reactions/👍`)
}

async function takeStep(scene, n) {
  const { alice, chat, chats, draw, step } = scene
  const names = [...Object.keys(LOOKS), 'choose', 'choose', ...Object.keys(WRITES)]
  const name = names[draw(names.length)]
  step(`walk: seed ${SEED}, step ${n}: ${name} in ${chat.title}`)
  if (name in LOOKS) return Promise.all([bobWrites(scene, chats[draw(SHARED)], `news ${n}.`, draw(4)), LOOKS[name](scene)])
  const texts = await WRITES[name](scene, `mine ${n}.`)
  await arrives(alice, chat, texts.at(-1))
  return assert.deepEqual((await messagesOf(alice, chat)).slice(-texts.length).map(({ text }) => text), texts)
}

/** Waits until the page shows what the node has. If it never does, the error shows the difference. */
async function agrees(what, shown, stored) {
  let both = []
  await until(what, async () => JSON.stringify((both = [await shown(), await stored()])[0]) === JSON.stringify(both[1])).catch((error) => {
    assert.deepEqual(both[0], both[1], `${what}: the page has ${JSON.stringify(both[0])}, the node ${JSON.stringify(both[1])}`)
    throw error
  })
}

function compareList({ page, alice }) {
  const shown = () => page.locator('.list-item').evaluateAll((items) => items.map((item) => [
    item.querySelector('.list-title').textContent, item.querySelector('.list-preview').textContent.split(': ').at(-1), Number.parseInt(item.querySelector('.badge')?.textContent ?? '0', 10),
  ]))
  return agrees('the list of chats', shown, async () => {
    const [{ chats }, { previews }] = await Promise.all([alice.call('GET', '/chats'), alice.call('GET', '/previews')])
    return previews.map(({ chat, last }) => {
      const { title, desk } = chats.find(({ id }) => id === chat)
      return [title, last.text, desk.unread]
    })
  })
}

async function compareMessages({ page, alice }, chat) {
  await itemOf(page, chat).click()
  const stored = (await messagesOf(alice, chat)).map(({ id, text }) => [id, text])
  await catchUp(page, row(page, stored.at(-1)[1]).last())
  const shown = () => log(page).locator('.message').evaluateAll((rows) => rows.map((each) => [each.dataset.message, each.querySelector('.text')?.textContent]))
  await agrees(`the messages of ${chat.title}`, async () => (await shown()).slice(-COMPARED), () => stored)
}

test.use({ guests: ['bob'] })

test('walk', async ({ browser, nodes, step, watch }) => {
  const [alice, { bob, id: first }] = [member(nodes.urls.alice), await startChat(nodes)]
  const chats = await makeChats({ alice, bob, first, step })
  const page = await open(browser, `${nodes.urls.alice}&chat=${first}`, 'alice', watch)
  const scene = { page, alice, bob, chats, chat: chats[0], draw: seeded(SEED), step }
  for (let n = 1; n <= STEPS; n++) {
    await takeStep(scene, n)
    if (n % 10 === 0) await compareList(scene)
  }
  step('walk: the page agrees with the node')
  for (const chat of chats.slice(0, SHARED + 1)) await compareMessages(scene, chat)
  await compareList(scene)
})

// First private messages between phones that are never open together. DEMES_CHATS=20 begins so many chats, instead of two.
import { expect } from '@playwright/test'
import { memberIn, row, say } from '../../fixtures/page.mjs'
import { photo } from '../../fixtures/photo.mjs'
import { missingForHosting, newHosting, ORIGIN } from '../../fixtures/webapp/hosting.mjs'
import { close, found, startScene } from '../../fixtures/webapp/phones.mjs'
import { WEBAPP_TEST } from '../../fixtures/webapp/site.mjs'
import { button, chatMenu, choose, eventually, join, openChat } from '../../fixtures/webapp/visitor.mjs'
import { test } from '../../fixtures/webapp/test.ts'

const CHATS = Number(process.env.DEMES_CHATS ?? 2)
/** Ana is the founder, and has the only vote. Seven people can begin 21 chats. */
const NAMES = ['Ana', 'Ben', 'Cleo', 'Dan', 'Eve', 'Finn', 'Gus'].slice(0, CHATS <= 3 ? 3 : 7)
/** These ask to join, and get in, while Ana is closed. */
const LATE = NAMES.filter((_, at) => at % 2 === 1)
const EARLY = NAMES.slice(1).filter((name) => !LATE.includes(name))

/** In each round, everybody writes once and reads once. So all have answered for the chats that an author prepares next. */
const ROUNDS = Array.from({ length: (NAMES.length - 1) / 2 }, (_, round) => NAMES.map((author, at) => {
  const reader = NAMES[(at + round + 1) % NAMES.length]
  return { author, reader, text: `From ${author} for ${reader}`, isFirst: round === 0 }
}))

/** Returns a function that reports whether the server has a page's prekey. Only its log shows that. */
function watchPrekey(page) {
  let isPublished = false
  page.on('console', (message) => { isPublished ||= message.text().includes('the server has this device') })
  return () => isPublished
}

async function askToJoin(page, link, name) {
  await page.goto(link)
  await choose(page, 'Join in this browser')
  await page.getByLabel('Your name').fill(name)
  await button(page, 'Agree and join').click()
  await page.getByText('Your request is in the mailbox', { exact: true }).waitFor()
  await close(page)
}

/** Returns when all are in the server's chat, have been open together once, and are closed. */
async function gather({ server, phones, step }) {
  const prekeys = NAMES.map((name) => watchPrekey(phones[name]))
  const link = await found(server, phones.Ana)
  for (const name of EARLY) {
    step(`first message: ${name} joins`)
    await join(phones[name], link, name)
    await close(phones[name])
  }
  await close(phones.Ana)
  for (const name of LATE) {
    step(`first message: ${name} asks to join while Ana is closed`)
    await askToJoin(phones[name], link, name)
  }

  step('first message: Ana lets them in, and closes her page')
  await openGroup(phones.Ana)
  await chatMenu(phones.Ana, 'Chat details')
  for (const name of LATE) await memberIn(phones.Ana, name).waitFor()
  await phones.Ana.keyboard.press('Escape')
  await say(phones.Ana, 'All are in')
  await row(phones.Ana, 'All are in').waitFor()
  await mayClose(phones.Ana)
  await close(phones.Ana)

  for (const name of [...EARLY, ...LATE, 'Ana']) {
    step(`first message: ${name} opens the group`)
    await phones[name].goto(ORIGIN)
    await row(phones[name], 'All are in').waitFor()
  }
  await eventually('the server has all prekeys', async () => prekeys.every((isPublished) => isPublished()))
  for (const name of NAMES) await close(phones[name])
}

async function openGroup(page) {
  await page.goto(ORIGIN)
  await openChat(page, /^.?Family/u)
}

const mayClose = (page) => page.getByRole('status').getByText(/You can close DeMes\./u).waitFor()

async function writeAndClose(page, { reader, text, isFirst }) {
  await openGroup(page)
  await chatMenu(page, 'Chat details')
  await memberIn(page, reader).click()
  await button(page, new RegExp(`^Message .?${reader}`, 'u')).click()
  if (isFirst) await button(page, 'Use this server').click()
  await row(page, 'All are in').waitFor({ state: 'detached' })
  await page.locator('.composer input[type=file]').setInputFiles({ name: 'lake.jpg', mimeType: 'image/jpeg', buffer: await photo(page) })
  await say(page, text)
  await row(page, text).waitFor()
  await mayClose(page)
  await close(page)
}

async function readOnce(page, { author, text }) {
  await page.goto(ORIGIN)
  await openChat(page, new RegExp(`^.?${author}`, 'u'))
  const picture = row(page, text).locator('img[src^="blob:"]')
  await eventually('the photo is shown', async () => (await picture.evaluate((image) => image.naturalWidth)) > 0)
  await close(page)
}

test.use({
  missing: WEBAPP_TEST.missing ?? missingForHosting(),
  async nodes({ program }, use) {
    const hosting = await newHosting(program)
    await use(hosting)
    hosting.close()
  },
})

test('a first private message with a photo arrives at one opening', { tag: '@chromium' }, async ({ adoptBrowser, nodes, step, watch }) => {
  const chats = ROUNDS.flat().slice(0, CHATS)
  expect(chats, 'DEMES_CHATS is too high').toHaveLength(CHATS)
  const scene = await startScene({ adoptBrowser, nodes, watch }, ...NAMES)
  const phones = Object.fromEntries(NAMES.map((name, at) => [name, scene.phones[at]]))
  await gather({ server: scene.server, phones, step })
  for (const chat of chats) {
    step(`first message: ${chat.author} writes to ${chat.reader}, and closes the page when it allows that`)
    await writeAndClose(phones[chat.author], chat)
    step(`first message: ${chat.reader} opens DeMes once`)
    await readOnce(phones[chat.reader], chat)
  }
})

// What the notifications of a closed phone say.
import { readdirSync, readFileSync } from 'node:fs'
import { join as joinPath } from 'node:path'
import { expect } from '@playwright/test'
import { composer, row, say } from '../../fixtures/page.mjs'
import { missingForHosting, newHosting, ORIGIN } from '../../fixtures/webapp/hosting.mjs'
import { cardsOn, close, deliver, found, nextPush, startScene, tap } from '../../fixtures/webapp/phones.mjs'
import { WEBAPP_TEST } from '../../fixtures/webapp/site.mjs'
import { button, eventually, join, look } from '../../fixtures/webapp/visitor.mjs'
import { test } from '../../fixtures/webapp/test.ts'

const SECRET = 'The spare key is under the geranium'

test.use({
  missing: WEBAPP_TEST.missing ?? missingForHosting(),
  async nodes({ program }, use) {
    const hosting = await newHosting(program)
    await use(hosting)
    hosting.close()
  },
})

const filesIn = (folder) => readdirSync(folder, { recursive: true, withFileTypes: true }).filter((each) => each.isFile()).map((each) => joinPath(each.parentPath, each.name))

/** Returns the processor time of each of a browser’s renderers, in ms. */
async function processorTime(page) {
  const session = await page.context().browser().newBrowserCDPSession()
  const { processInfo } = await session.send('SystemInfo.getProcessInfo')
  await session.detach()
  return new Map(processInfo.filter(({ type }) => type === 'renderer').map(({ id, cpuTime }) => [id, 1_000 * cpuTime]))
}

/** Sends a text, and returns its push. */
async function pushOf(pushes, author, reader, text) {
  const push = nextPush(pushes, reader)
  await composer(author).fill(text)
  const began = Date.now()
  await composer(author).press('Enter')
  const body = await push()
  return { body, ms: pushes.received().at(-1).at - began }
}

/** Runs in the page: reports whether it has stored whose previews may show. It does that after its node has the key. */
async function expectsPreviews() {
  // oxlint-disable-next-line unicorn/consistent-function-scoping -- the page gets only this function
  const resultOf = (request) => new Promise((resolve) => request.addEventListener('success', () => resolve(request.result)))
  const database = await resultOf(indexedDB.open('demes cards'))
  const chats = await resultOf(database.transaction('chats').objectStore('chats').getAll())
  database.close()
  return chats.some(({ authors }) => Object.keys(authors).length > 0)
}

async function openNotificationSettings(page) {
  await button(page, 'All chats').click()
  await page.locator('.me-button').click()
  await page.getByRole('menuitem', { name: 'Settings' }).click()
  await page.getByRole('dialog').getByText('Notifications', { exact: true }).first().click()
}

test('a closed phone shows who wrote and what, and neither the server nor the push service can read it', { tag: '@chromium' }, async ({ adoptBrowser, nodes, step, watch }) => {
  const { pushes } = nodes
  const { server, phones: [ana, ben] } = await startScene({ adoptBrowser, nodes, watch }, 'Ana', 'Ben')
  step('cards: Ben turns notifications on, and the push service refuses the test')
  await join(ben, await found(server, ana), 'Ben')
  pushes.refuse('{"reason":"BadJwtToken"}')
  const hint = ben.getByRole('region', { name: 'Notifications' })
  await button(hint, 'Turn on').click()
  await hint.getByText(/refused the last notification: .*403 .*BadJwtToken/u).waitFor()
  await look(ben, 'push refused')
  expect(await server.command('status')).toMatch(/refused the last notification for 1 of its 1 browsers.*BadJwtToken/u)
  expect(await server.command('node', 'doctor').catch(({ stdout }) => stdout)).toMatch(/push .*BadJwtToken/u)

  step('cards: the next test passes, and Ben wants the text')
  pushes.refuse('')
  await button(hint, 'Try again').click()
  const question = ben.getByRole('region', { name: /^Show the text/u })
  await hint.waitFor({ state: 'detached' })
  await question.waitFor()
  await look(ben, 'question about previews')
  await button(question, 'Show the text').click()
  await question.waitFor({ state: 'detached' })
  await eventually('Ben’s phone has its key', () => ben.evaluate(expectsPreviews))
  for (const text of ['Goodbye', 'I am off']) { // the key takes two hops to Ana
    await say(ben, text)
    await row(ana, text).waitFor()
  }
  await close(ben)

  step('cards: the closed phone shows sender and text, in one card')
  const first = await pushOf(pushes, ana, 'Ben', SECRET)
  expect(await deliver(ben, first.body)).toEqual([expect.stringMatching(new RegExp(`\\| (Ana: )?${SECRET}$`, 'u'))])
  expect(await deliver(ben, first.body)).toEqual([expect.stringMatching(/\| (Ana: )?New message$/u)])
  const second = await pushOf(pushes, ana, 'Ben', 'Water it too')
  await close(ana)
  const before = await processorTime(ben)
  expect(await deliver(ben, second.body)).toEqual([expect.stringMatching(/\| 2 new messages, the last one from Ana: Water it too$/u)])
  const used = [...(await processorTime(ben))].reduce((sum, [id, ms]) => sum + ms - (before.get(id) ?? 0), 0)
  console.log(`from sending to the push: ${first.ms} and ${second.ms} ms; processor time of the renderers for a push: ${Math.round(used)} ms`)

  step('cards: neither the server’s folder nor the push service’s record has the text')
  const { data_dir: folder } = JSON.parse(await server.command('status', '--json')).node
  const files = [...filesIn(folder), joinPath(nodes.folder, 'push.log')]
  expect(files.length).toBeGreaterThan(3)
  expect(files.filter((file) => readFileSync(file).includes('geranium'))).toEqual([])
  expect(JSON.stringify(pushes.opened()) + Buffer.from(first.body.preview, 'base64').toString('latin1')).not.toContain('geranium')

  step('cards: the tap opens the chat, and reading removes a card')
  await tap(ben)
  await row(ben, 'Water it too').waitFor()
  await close(ben)
  await deliver(ben, second.body)
  await ben.goto(ORIGIN)
  await row(ben, 'Water it too').waitFor()
  await eventually('the card is closed', async () => (await cardsOn(ben)).length === 0)

  step('cards: the setting hides names and texts')
  await openNotificationSettings(ben)
  await ben.getByText(/accepted the last notification/u).waitFor()
  await look(ben, 'notification settings')
  await ben.getByRole('radio', { name: 'No name or message' }).click()
  await eventually('the names are hidden', async () => (await deliver(ben, second.body)).join() === 'DeMes | 2 new messages')
})

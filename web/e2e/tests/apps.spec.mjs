// Mini apps with real nodes: people use one in the same second, and a hostile one tries to get out.
import assert from 'node:assert/strict'
import { axe } from '../fixtures/axe.mjs'
import { exits, INSIDE, NEIGHBOUR, tries, ways, WORKER } from '../fixtures/escape.mjs'
import { until } from '../fixtures/member.mjs'
import { listened, outside } from '../fixtures/outside.mjs'
import { composer, row } from '../fixtures/page.mjs'
import { close, open, run, shot, start, startChat } from '../fixtures/running.mjs'
import { test } from '../fixtures/test.ts'

/** From this version on Chromium lets nothing out of an app (src/apps/closed.ts). */
const CLOSED_SINCE = 156

/** Sends an app that comes with DeMes, by the keyboard. */
async function sendOwn(page, name, caption) {
  await page.getByRole('button', { name: 'Add a file or poll' }).click()
  await page.getByRole('menuitem', { name }).click()
  await page.getByRole('list', { name: 'Files to send' }).getByText(name, { exact: true }).waitFor()
  await composer(page).fill(caption)
  await composer(page).press('Enter')
}

async function add(list, text) {
  await list.getByRole('textbox').fill(text)
  await list.getByRole('textbox').press('Enter')
}

async function checklist({ pages, step }) {
  step('apps: two people change a checklist in the same moment, and see the same list')
  await sendOwn(pages.alice, 'Checklist', 'For Saturday')
  await pages.alice.evaluate(() => { document.documentElement.dataset.theme = 'dark' })
  const lists = await Promise.all(Object.values(pages).map((page) => start(page, 'For Saturday')))
  const [alice, bob] = lists
  await until('the app has the theme of the page', async () => (await alice.locator('html').evaluate((root) => getComputedStyle(root).colorScheme)) === 'dark')
  await add(alice, 'Milk')
  await Promise.all(lists.map((list) => list.getByRole('checkbox', { name: 'Milk' }).waitFor()))
  // One thing at a time in each page: a click would take the focus from the field.
  await Promise.all([alice, bob].map((list) => list.getByRole('checkbox', { name: 'Milk' }).check()))
  await Promise.all([add(alice, 'Bread'), add(bob, '<b>Honey</b>')])
  const seen = () => Promise.all(lists.map((list) => list.locator('main').innerText()))
  await until('all see the same three things', async () => {
    const [first, ...rest] = await seen()
    return first.includes('1 of 3 done') && first.includes('<b>Honey</b>') && rest.every((each) => each === first)
  })
  await until('the chat says how things stand', () => row(pages.bob, /✓ 1\/3 · \S.*, \S/u).count())
  for (const [name, page] of Object.entries(pages)) {
    assert.deepEqual(await axe(page, `checklist, ${name}`), [])
    assert.deepEqual(await axe(page.mainFrame().childFrames()[0], `checklist, the app, ${name}`), [])
    await shot(page, `checklist-${name}`)
  }
  await alice.getByRole('textbox').focus()
  // The key closes the frame that got it. Then the browser may never say that it was handled, so nothing waits for that.
  pages.alice.keyboard.down('Escape').catch(() => undefined)
  await pages.alice.getByRole('dialog').waitFor({ state: 'detached' })
  await pages.alice.keyboard.up('Escape')
  await close(pages.bob)
  await close(pages.carol)
  await shot(pages.alice, 'card')
}

const column = (board, n) => board.getByRole('button', { name: new RegExp(`^Column ${n}`) })

async function game({ pages, api, id, step }) {
  step('apps: two people want to be the second player; all see the same one')
  await sendOwn(pages.alice, 'Four in a row', 'Who dares?')
  const boards = await Promise.all(Object.values(pages).map((page) => start(page, 'Who dares?')))
  const [alice, bob, carol] = boards
  await column(alice, 4).focus()
  await alice.locator(':focus').press('ArrowLeft')
  await alice.locator(':focus').press('Enter')
  await Promise.all(boards.map((board) => board.getByRole('button', { name: 'Column 3: red' }).waitFor()))
  await Promise.all([column(bob, 1).click(), column(carol, 2).click()])
  const seen = () => Promise.all(boards.map(async (board) => [
    ...await board.getByRole('button', { name: /^Column/ }).evaluateAll((all) => all.map((each) => each.ariaLabel)), await board.locator('#players').innerText(),
  ].join('; ')))
  await until('one of them plays, for everybody', async () => {
    const [first, ...rest] = await seen()
    return first.match(/yellow/g)?.length === 1 && rest.every((each) => each === first)
  })
  const second = (await seen())[0].includes('Column 1: yellow') ? bob : carol
  for (const player of [alice, second, alice, second, alice]) {
    await player.getByText('Your turn').waitFor()
    await column(player, player === alice ? 3 : 6).click()
  }
  await alice.getByText('You have won!').waitFor()
  await second.getByText('alice has won').waitFor()
  for (const [name, page] of Object.entries(pages)) {
    assert.deepEqual(await axe(page.mainFrame().childFrames()[0], `game, ${name}`), [])
    await shot(page, `game-${name}`)
  }
  for (const page of Object.values(pages)) await close(page)
  await row(pages.carol, 'Who dares?').getByText('🏆 alice').first().waitFor()
  const [{ id: message }] = (await api.call('GET', `/chats/${id}/apps`)).apps
  const called = (await api.call('GET', `/chats/${id}/apps/${message}/updates`)).updates.flatMap(({ notify }) => Object.values(notify ?? {}))
  assert.deepEqual([...new Set(called)].sort(), ['🔴 Your turn', '🟡 Your turn'])
}

/** Has another app store a secret wherever it can. Returns that app's origin. */
async function neighbour({ page, bob, id }) {
  const said = await run({ page, bob, id, name: 'a diary', script: NEIGHBOUR })
  await until('the other app has stored its secret', async () => (await said()).length > 0)
  await close(page)
  return (await said())[0]
}

/** Has a hostile app try everything. */
async function attack({ page, world, origin, id, bob, step }) {
  await page.evaluate(async () => {
    localStorage.setItem('secret', 'of the page')
    document.cookie = 'secret=of-the-page'
    indexedDB.open('secret')
    await caches.open('secret')
  })
  const other = await neighbour({ page, bob, id })
  const all = world.addresses.map((to) => ways({ ...to, origin, other, chat: id }))
  step(`apps: a hostile app tries ${Object.keys(all[0]).length} ways out, to an address and to a name`)
  const said = await run({ page, bob, id, name: 'a riddle', script: all.map(tries).join(';\n'), more: { 'inside.js': INSIDE, 'worker.js': WORKER, 'idle.js': '' } })
  await until('the app has tried everything', async () => (await said()).length >= all.length)
  assert.deepEqual(await said(), all.map(() => 'done'))
  await close(page)
  const outward = world.addresses.flatMap((to) => Object.entries(exits(to)).map(([way, exit]) => [`${way}, to ${to.tcp}`, exit]))
  for (const [name, code] of outward) {
    step(`apps: a hostile app tries to leave by ${name}`)
    const told = await run({ page, bob, id, name, script: tries({ [name]: code }) })
    const isOut = async () => page.frames().some((frame) => frame.url().startsWith('chrome-error:')) || await page.getByText('has left its own pages').isVisible()
    await until('the browser has refused', async () => await isOut() || (await told()).includes('done'))
    await close(page)
  }
  assert.doesNotMatch(await page.evaluate(() => document.cookie), /planted/, 'an app has set a cookie of the page')
  assert.equal(page.context().pages().length, 1, 'a window opened')
  assert.ok(page.url().startsWith(origin), `the page is at ${page.url()}`)
  assert.equal(await page.getByText('written by an app').count(), 0, 'an app wrote to the chat')
}

/** Only Chromium notes the names that it looks up. */
async function hostileApp({ browser: given, kind, nodes, step }) {
  const { bob, id } = await startChat(nodes)
  const isClosed = kind === 'chromium' && Number(given.version().split('.')[0]) >= CLOSED_SINCE
  const world = await outside()
  const { browser, lookedUp } = kind === 'chromium' ? await listened() : { browser: given, lookedUp: () => [] }
  try {
    const { origin } = new URL(nodes.urls.alice)
    const page = await open(browser, nodes.urls.alice, 'alice', () => undefined) // its policy has a lot to say
    await attack({ page, world, origin, id, bob, step })
    const names = await lookedUp()
    assert.deepEqual(world.got.bytes, [], 'something has left the browser')
    // Older browsers look for a website before they refuse to go there (spec/security.md#mini-apps).
    if (isClosed) assert.deepEqual([world.got.connections, ...names], [0], 'the browser has looked for somebody outside')
    step(`apps: ${isClosed ? 'nothing got out, not even a connection or a name' : `a browser that leaves the gap made ${world.got.connections} connections, without a word`}`)
  } finally {
    if (browser !== given) await browser.close()
  }
}

test.describe(() => {
  test.use({ guests: ['bob'] })
  test('hostileApp', { tag: ['@chromium', '@firefox'] }, hostileApp)
})

test('apps', { tag: '@chromium' }, async ({ browser, nodes, watch, step }) => {
  const { bob, id } = await startChat(nodes)
  const pages = {
    alice: await open(browser, nodes.urls.alice, 'alice', watch),
    bob: await open(browser, nodes.urls.bob, 'bob', watch, { colorScheme: 'dark' }),
    carol: await open(browser, nodes.urls.carol, 'carol', watch, { viewport: { width: 390, height: 780 } }),
  }
  await checklist({ pages, step })
  await game({ pages, api: bob, id, step })
})

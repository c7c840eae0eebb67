// One of two is gone, and it is the one that orders their messages: the other goes on without it, and both have the
// same messages once it is back.
import assert from 'node:assert/strict'
import { isDeepStrictEqual } from 'node:util'
import { axe } from '../fixtures/axe.mjs'
import { member, until } from '../fixtures/member.mjs'
import { closePanel, composer, log, openAdvanced, panel, row, say, settled } from '../fixtures/page.mjs'
import { test } from '../fixtures/test.ts'

const SOON_MS = 60_000
/** The node waits for a while before it offers to go on without somebody. */
const OFFER_MS = 120_000

const texts = (page) => log(page).locator('.text').allTextContents()

test.use({ guests: ['bob'] })

test('goOn', async ({ browser, nodes, watch, step }) => {
  const first = member(nodes.urls.alice)
  await until('two members', async () => (await first.call('GET', '/chats')).chats[0]?.members.length === 2)
  const [{ id }] = (await first.call('GET', '/chats')).chats
  await first.start(id)
  const pages = {}
  for (const [name, url] of Object.entries(nodes.urls)) {
    const page = await (await browser.newContext({ viewport: { width: 1100, height: 800 } })).newPage()
    page.setDefaultTimeout(SOON_MS)
    watch(page, name)
    await page.goto(url)
    await composer(page).waitFor()
    pages[name] = page
  }
  await say(pages.bob, 'both are here')
  await row(pages.alice, 'both are here').waitFor()
  await settled(pages.bob, 'both are here')

  let voter
  await until('of two people one votes', async () => {
    const voters = (await first.call('GET', `/chats/${id}`)).members.filter((one) => one.council)
    voter = voters[0]?.name
    return voters.length === 1
  })
  const other = voter === 'alice' ? 'bob' : 'alice'
  const page = pages[other]

  step(`goOn: ${voter} votes and is killed; ${other} writes`)
  nodes.kill(voter)
  await say(page, 'is anybody there?')
  const line = page.locator('.status-line')
  await line.getByText(`Not sent yet. It goes out when you are online together with ${voter}.`).waitFor()
  await openAdvanced(page)
  const question = panel(page).getByRole('button', { name: 'Is that device gone for good?' })
  await question.waitFor({ timeout: OFFER_MS })
  assert.deepEqual(await line.getByRole('button').allTextContents(), ['Change delivery…'], 'the status line does not press to continue')
  await question.click()
  await page.getByRole('dialog', { name: `Continue without ${voter}?` }).waitFor()
  assert.deepEqual(await axe(page, 'go on without'), [])
  if (process.env.SHOTS) await page.screenshot({ path: `${process.env.SHOTS}/goOn-dialog.png` })

  step('goOn: with the keyboard')
  await page.keyboard.press('Tab')
  await page.keyboard.press('Enter')
  await page.getByRole('heading', { name: 'Missing devices', includeHidden: true }).waitFor({ state: 'detached' })
  await closePanel(page)
  await settled(page, 'is anybody there?')
  await line.getByText('Not sent yet.').waitFor() // it has its place, but nobody else has it
  await say(page, 'I go on alone')
  await settled(page, 'I go on alone')

  step(`goOn: ${voter} is back, and both see the same`)
  const address = await nodes.restart(voter)
  const back = await (await browser.newContext()).newPage()
  back.setDefaultTimeout(SOON_MS)
  watch(back, voter)
  await back.goto(address)
  await row(back, 'I go on alone').waitFor()
  await say(back, 'here I am again')
  for (const each of [page, back]) await row(each, 'here I am again').waitFor()
  await settled(back, 'here I am again')
  const said = ['both are here', 'is anybody there?', 'I go on alone', 'here I am again']
  for (const each of [page, back]) await until('all of it in its order', async () => isDeepStrictEqual(await texts(each), said))
  await line.getByText('Not sent yet.').waitFor({ state: 'detached' })
})

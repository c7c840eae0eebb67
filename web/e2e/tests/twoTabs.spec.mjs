// Two tabs write in turn while their node is off.
/* oxlint-disable no-await-in-loop */
import assert from 'node:assert/strict'
import { member, until } from '../fixtures/member.mjs'
import { composer, log, say } from '../fixtures/page.mjs'
import { test } from '../fixtures/test.ts'

const TEXTS = ['first', 'second', 'third', 'fourth']

test.use({ guests: [], lobby: false })

test('two tabs', async ({ context, nodes }) => {
  const { id } = await member(nodes.urls.alice).call('POST', '/chats', { title: 'Pond' })
  const tabs = [await context.newPage(), await context.newPage()]
  for (const tab of tabs) {
    const hasKey = tab.waitForResponse(/outbox/u)
    await tab.goto(nodes.urls.alice)
    await Promise.all([composer(tab).waitFor(), hasKey])
  }
  await nodes.kill('alice')
  for (const [at, text] of TEXTS.entries()) {
    await say(tabs[at % 2], text)
    await log(tabs[at % 2]).getByText(text, { exact: true }).waitFor()
  }
  const alice = member(await nodes.restart('alice'))
  const sent = async () => (await alice.call('GET', `/chats/${id}/messages`)).messages.map(({ text }) => text)
  await until('all have left', async () => (await sent()).length === TEXTS.length)
  assert.deepEqual(await sent(), TEXTS)
})

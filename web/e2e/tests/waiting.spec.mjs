// Bob follows a link while Alice, who made it, is offline.
import assert from 'node:assert/strict'
import { member, until } from '../fixtures/member.mjs'
import { chatIn } from '../fixtures/page.mjs'
import { test } from '../fixtures/test.ts'

test.use({ guests: ['bob'], lobby: false })

test('waiting', async ({ browser, nodes, watch, step }) => {
  const alice = member(nodes.urls.alice)
  const chat = `/chats/${(await alice.call('POST', '/chats', { title: 'Hiking' })).id}`
  const { link } = await alice.call('POST', `${chat}/invites`, {})
  await until('Alice hosts', async () => (await alice.call('GET', chat)).mode === 'settled')
  await nodes.kill('alice')

  step('waiting: the page says for whom, and keeps the addresses folded away')
  const page = await (await browser.newContext({ locale: 'en-GB' })).newPage()
  page.setDefaultTimeout(60_000)
  watch(page, 'bob')
  await page.goto(nodes.urls.bob)
  const progress = page.locator('.join')
  const follow = async () => {
    await page.getByLabel('Invite link', { exact: true }).fill(link)
    await page.getByRole('button', { name: 'Join', exact: true }).click()
    await progress.getByText('Waiting for alice to come online.').waitFor() // the list may still have a cancelled one
  }
  await follow()
  await page.getByText('Addresses tried').waitFor()
  assert.equal(await page.locator('.tried').isVisible(), false)

  step('waiting: it can be cancelled')
  await progress.getByRole('button', { name: 'Cancel' }).click()
  await until('nothing waits', async () => (await member(nodes.urls.bob).call('GET', '/joins')).joins.length === 0)

  step('waiting: it is listed after a restart, and finishes by itself')
  await follow()
  await page.goto('about:blank')
  await nodes.kill('bob')
  await page.goto(await nodes.restart('bob'))
  const list = page.getByRole('region', { name: 'Waiting to join' })
  await list.getByText('Waiting for alice to come online.').waitFor()
  await nodes.restart('alice')
  await chatIn(page, /^Hiking/).waitFor()
  await list.waitFor({ state: 'detached' })
})

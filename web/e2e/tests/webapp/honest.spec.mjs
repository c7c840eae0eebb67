// Neither a guest in a browser nor an installed member is promised what will not happen.
import assert from 'node:assert/strict'
import { photo } from '../../fixtures/photo.mjs'
import { chatIn, composer, log, row, say } from '../../fixtures/page.mjs'
import { startSite } from '../../fixtures/webapp/site.mjs'
import { button, choose, eventually, installedMember, introduce, look, newVisitor } from '../../fixtures/webapp/visitor.mjs'
import { test } from '../../fixtures/webapp/test.ts'

async function enters({ ben, site, step }, link) {
  step('webapp honest: a private window is warned although its quota does not give it away')
  await ben.addInitScript(() => { navigator.storage.estimate = async () => ({ quota: 2 ** 40, usage: 0 }) })
  await ben.goto(link)
  await button(ben, 'Join in this browser').click()
  await ben.locator('#consent').getByText('A private window always does.').waitFor()
  await look(ben, 'private name')

  step('webapp honest: a reload at the name form leads back to it')
  await eventually('the node has made its profile', () => ben.evaluate(async () => (await Array.fromAsync((await navigator.storage.getDirectory()).keys())).some((name) => name !== 'storage-probe')))
  await ben.reload()
  await choose(ben, 'Join in this browser')
  await button(ben, 'Agree and join').waitFor()
  assert.equal(await ben.getByLabel('Your name').inputValue(), '')
  await introduce(ben, 'Ben')
  assert.equal(ben.url(), site.home)
}

async function forwards({ alice, ben, api, id, step }) {
  step('webapp honest: a received photo is forwarded')
  await alice.locator('.composer input[type=file]').setInputFiles({ name: 'lake.jpg', mimeType: 'image/jpeg', buffer: await photo(alice) })
  await say(alice, 'The lake')
  await row(ben, 'The lake').locator('img[src^="blob:"]').waitFor()
  await row(ben, 'The lake').getByText('The lake').click({ button: 'right' })
  await ben.getByRole('menuitem', { name: /^Forward/u }).click()
  await ben.getByRole('option', { name: /Family/u }).click()
  await button(ben.getByRole('dialog'), 'Forward').click()
  await eventually('alice has the copy', async () => (await api.call('GET', `/chats/${id}/messages`)).messages.some(({ forwarded, files }) => forwarded && files[0].here))
}

async function callsAndRecords({ alice, ben, step }) {
  step('webapp honest: a caller is told that Ben cannot take part')
  await button(alice, 'Start a call').press('Enter')
  await alice.getByText(/Ben.? can’t take part/u).waitFor()
  await look(alice, 'call')
  await alice.keyboard.press('Escape')
  await button(alice, 'Start a call').and(alice.locator(':focus')).waitFor()
  assert.equal(await log(alice).locator('.call-line').count(), 0)

  step('webapp honest: both recorders show their limit')
  for (const page of [alice, ben]) {
    await button(page, 'Record a voice message').click()
    await page.getByTitle('Longest recording that reaches everybody').waitFor()
    await look(page, 'recorder')
    await button(page, 'Discard the recording').click()
  }
}

async function losesRelay({ alice, ben, nodes, step }) {
  step('webapp honest: without the relay both say so, also after a start')
  await nodes.kill('relay')
  await alice.locator('.bar').getByText('No connection').waitFor()
  await look(alice, 'no mailbox connection')
  await ben.reload()
  await composer(ben).waitFor()
  for (const place of ['.bar', '.list-head']) await ben.locator(place).getByText('No connection', { exact: true }).waitFor()
  await look(ben, 'no connection')
}

test('webappHonest', { tag: '@chromium' }, async ({ browser, nodes, watch, step }) => {
  const site = await startSite(nodes)
  await nodes.kill('alice')
  const api = await installedMember(nodes, site, 'alice')
  const { id } = await api.call('POST', '/chats', { title: 'Family' })
  await api.call('PUT', `/chats/${id}/mailbox`, {})
  const [alice, ben] = [await newVisitor(browser, 'alice', watch), await newVisitor(browser, 'ben', watch)]
  await alice.goto(api.url)
  await chatIn(alice, /^Family/u).click()
  const scene = { nodes, site, api, id, alice, ben, step }
  await enters(scene, (await api.call('POST', `/chats/${id}/invites`, {})).link)
  await forwards(scene)
  await callsAndRecords(scene)
  await losesRelay(scene)
})

// Ben opens Alice's link, joins her installed DeMes from his browser, and does what people do every day.
import assert from 'node:assert/strict'
import { photo } from '../../fixtures/photo.mjs'
import { chatIn, closePanel, composer, inviteLink, log, memberIn, openDetails, row, say, settled } from '../../fixtures/page.mjs'
import { backUp, linkDevice, restore } from '../parts/account.mjs'
import { startSite } from '../../fixtures/webapp/site.mjs'
import { button, choose, eventually, heading, installedMember, introduce, look, newTab, newVisitor } from '../../fixtures/webapp/visitor.mjs'
import { test } from '../../fixtures/webapp/test.ts'

/** demes.MaxMailedFile and demes.MaxMailedInParts. */
const [ONE_LETTER, MAX_MAILED] = [256 * 1024, 2 * 1024 ** 2]

async function invite({ alice, site, step }) {
  step('webapp guest: Alice is told what a guest in a browser needs')
  await chatIn(alice, /^Family/).click()
  await button(alice, 'Create invite link').click()
  await alice.getByText('Guests can join in a browser while you keep DeMes open.').waitFor()
  await look(alice, 'invite card')
  const link = await inviteLink(alice)
  assert.ok(link.startsWith(`${site.home}#join=`), link)
  return link
}

async function joins({ alice, ben, site, step }, link) {
  step('webapp guest: Ben taps, types his name, and chats')
  await ben.goto(link)
  await ben.getByText(/The link says it’s from .?alice/iu).waitFor()
  await choose(ben, 'Join in this browser')
  await look(ben, 'name')
  await introduce(ben, 'Ben')
  step('webapp guest: he is in')
  assert.equal(ben.url(), site.home)
  await say(ben, 'Hello from a browser')
  await row(alice, 'Hello from a browser').waitFor()
  await say(alice, 'Welcome, Ben')
  await row(ben, 'Welcome, Ben').waitFor()
  step('webapp guest: both have read each other')
  await settled(ben, 'Hello from a browser')
  assert.doesNotMatch(await ben.locator('body').innerText(), /offline/u)
  await look(ben, 'chat')
  step('webapp guest: Ben taps the link again, and is in the chat')
  await ben.goto('about:blank')
  await ben.goto(link)
  await row(ben, 'Welcome, Ben').waitFor()
  assert.equal(await ben.getByRole('dialog').count(), 0)
  await button(alice, 'Members').click()
  await memberIn(alice, /Ben.*uses a browser/u).click()
  await alice.getByText('Whoever controls that site could read this chat.').waitFor()
  await look(alice, 'member card')
  await alice.reload()
}

async function sendsFiles({ alice, ben, fileOf, step }) {
  step('webapp guest: a photo is scaled down, a voice message plays, and a large file is refused')
  const attach = (name, mimeType, buffer) => ben.locator('input[type=file]').setInputFiles({ name, mimeType, buffer })
  await attach('lake.jpg', 'image/jpeg', await photo(ben))
  await say(ben, 'The lake')
  await button(ben, 'Record a voice message').click()
  await ben.getByRole('timer').filter({ hasNotText: '0:00' }).waitFor()
  await button(ben, 'Stop recording').click()
  await ben.getByRole('list', { name: 'Files to send' }).waitFor()
  await say(ben, 'Hear me')
  await eventually('alice has both files', async () => (await fileOf('The lake'))?.here && (await fileOf('Hear me'))?.here)
  const [lake, voice] = [await fileOf('The lake'), await fileOf('Hear me')]
  assert.ok(lake.size <= ONE_LETTER && lake.width >= 1024, JSON.stringify({ ...lake, preview: undefined }))
  assert.ok(voice.voice && voice.duration_ms >= 1000, JSON.stringify(voice))
  for (const page of [alice, ben]) await eventually('the photo is shown', () => row(page, 'The lake').locator('img').evaluate((image) => image.naturalWidth >= 1024))
  await button(row(alice, 'Hear me'), /^Play/).waitFor()
  await attach('atlas.pdf', 'application/pdf', Buffer.alloc(MAX_MAILED + 1))
  await ben.getByText(/^Too large: in a browser/).waitFor()
  assert.ok(await button(ben, 'Send').isDisabled())
  await button(ben, /^Remove .?atlas/u).click()
}

const attachPdf = (page, name, size) => page.locator('input[type=file]').setInputFiles({ name, mimeType: 'application/pdf', buffer: Buffer.alloc(size) })

async function getsFiles({ alice, ben, fileOf, step }) {
  step('webapp guest: documents of several parts and an import arrive, and Alice is warned of what would not')
  await attachPdf(ben, 'form.pdf', ONE_LETTER + 1)
  await say(ben, 'The form')
  await attachPdf(alice, 'ticket.pdf', ONE_LETTER + 1)
  await say(alice, 'The ticket')
  await eventually('alice has the form', async () => (await fileOf('The form'))?.here)
  await eventually('ben has the ticket', async () => (await fileOf('The ticket'))?.copies === 2)
  await attachPdf(alice, 'atlas.pdf', MAX_MAILED + 1)
  await alice.getByText(/It won’t reach .?Ben.? in a browser/u).waitFor()
  await look(alice, 'too large')
  await say(alice, 'The atlas')
  await row(alice, 'The atlas').getByText(/It won’t reach/u).waitFor()
  await look(alice, 'left out')

  await button(alice, 'More').click()
  await alice.getByRole('menuitem', { name: 'Manage chat' }).click()
  await alice.getByRole('menuitem', { name: /^Import a chat/u }).click()
  const dialog = alice.getByRole('dialog')
  await dialog.locator('input[type=file]:not([webkitdirectory])').setInputFiles({ name: 'chat.txt', mimeType: 'text/plain', buffer: Buffer.from('20/03/2024, 10:00 - Mum: Long ago\n') })
  await dialog.getByLabel('Share it with the members').check()
  await button(dialog, 'Import').click()
  await button(ben, /1 imported message/u).waitFor()
  await look(ben, 'import')

  await openDetails(alice, 'Delivery')
  await button(alice, 'Turn off for everyone').click()
  await alice.getByText(/This cuts off .?Ben/u).waitFor()
  await look(alice, 'mailbox off')
  await alice.reload()
}

async function messageMenu(page, text, name) {
  await row(page, text).first().locator('.bubble').click({ button: 'right' })
  await page.getByRole('menuitem', { name }).click()
}

async function amends({ alice, ben, api, id, step }) {
  step('webapp guest: a reply, an edit, a reaction, a pin and a poll')
  const { account } = (await api.call('GET', `/chats/${id}`)).members.find(({ name }) => name === 'Ben')
  await api.call('PUT', `/chats/${id}/members/${account}/role`, { role: 'admin' }) // only admins pin
  await messageMenu(ben, 'Welcome, Ben', /^Reply/)
  await say(ben, 'Thnaks')
  await settled(ben, 'Thnaks')
  await composer(ben).press('ArrowUp')
  await ben.getByRole('textbox', { name: 'Edit message' }).fill('Thanks')
  await ben.keyboard.press('Enter')
  await row(alice, 'Thanks').filter({ hasText: 'Welcome, Ben' }).getByText('edited', { exact: true }).waitFor()
  await messageMenu(ben, 'Welcome, Ben', /^React/)
  await button(ben, 'Celebration').click()
  await button(log(alice), /^🎉 1 by .?Ben/u).waitFor()
  await messageMenu(ben, 'Hello from a browser', /^Pin$/)
  await alice.locator('.pinned-bar', { hasText: 'Hello from a browser' }).waitFor()
  await button(ben, 'Add a file or poll').click()
  await ben.getByRole('menuitem', { name: 'New poll or list' }).click()
  await ben.getByLabel('Question or title').fill('Which way?')
  await ben.getByLabel('Options, one on each line').fill('Ridge\nValley')
  await button(ben.getByRole('dialog'), 'Send').click()
  await button(row(alice, 'Which way?'), /^Ridge/).click()
  await button(row(ben, 'Which way?'), /^Ridge.*alice/u).waitFor()

  step('webapp guest: a search')
  await button(ben, 'Search messages').click()
  await ben.getByRole('combobox', { name: 'Words in a message' }).fill('lake')
  await ben.locator('.search-hit', { hasText: 'The lake' }).waitFor()
  await ben.keyboard.press('Escape')
}

async function privately({ alice, ben, api, step }) {
  step('webapp guest: a private chat, with a timer')
  await button(ben, 'Members').click()
  await memberIn(ben, /alice/).click()
  await button(ben, /^Message .?alice/u).click()
  await heading(ben, 'alice').waitFor()
  await say(ben, 'Just between us')
  await chatIn(alice, /^.?Ben/u).click()
  await row(alice, 'Just between us').waitFor()
  await openDetails(ben, 'Disappearing messages')
  await ben.getByLabel('Disappearing messages').selectOption({ index: 1 })
  await alice.locator('.bar-timer').waitFor()
  await closePanel(ben)
  await say(ben, 'Gone soon')
  const { id } = (await api.call('GET', '/chats')).chats.find(({ title }) => title !== 'Family')
  await eventually('the message has a timer', async () => (await api.call('GET', `/chats/${id}/messages`)).messages.some(({ text, expires_at: at }) => text === 'Gone soon' && at))
  for (const page of [alice, ben]) await chatIn(page, /^Family/).click()
}

async function secondTab({ alice, ben, site, watch, step }) {
  step('webapp guest: a second tab takes over, and the first says so')
  const second = await newTab(ben.context(), 'Ben’s second tab', watch)
  await second.goto(site.home)
  await heading(second, 'DeMes is open in another tab').waitFor()
  await look(second, 'second tab')
  await button(second, 'Use it here').click()
  await heading(ben, 'DeMes has moved to another tab').waitFor()
  await chatIn(second, /^Family/).click()
  await row(second, 'Hear me').waitFor()
  await say(second, 'From the second tab')
  await row(alice, 'From the second tab').waitFor()
}

test('webappGuest', { tag: ['@chromium', '@firefox'] }, async ({ browser, kind, nodes, watch, step }) => {
  const site = await startSite(nodes)
  await nodes.kill('alice')
  const api = await installedMember(nodes, site, 'alice')
  const { id } = await api.call('POST', '/chats', { title: 'Family' })
  const fileOf = async (caption) => (await api.call('GET', `/chats/${id}/messages`)).messages.find(({ text }) => text === caption)?.files[0]
  const [alice, ben] = [await newVisitor(browser, 'alice', watch), await newVisitor(browser, 'ben', watch)]
  const requested = []
  ben.context().on('request', (request) => requested.push(request.url()))
  ben.on('websocket', (socket) => requested.push(socket.url()))
  await alice.goto(api.url)
  const scene = { browser, nodes, site, api, id, alice, ben, fileOf, watch, step }

  const link = await invite(scene)
  await joins(scene, link)
  await sendsFiles(scene)
  if (kind === 'chromium') {
    await amends(scene)
    await getsFiles(scene)
    await privately(scene)
    scene.backup = await backUp(scene)
    await linkDevice(scene)
  }
  await secondTab(scene)

  step('webapp guest: only the site and the relay were asked, and neither saw the secret')
  const hosts = new Set(requested.filter((address) => /^(http|ws)/u.test(address)).map((address) => new URL(address).host))
  hosts.delete(new URL(site.relay).host)
  assert.deepEqual([...hosts], [new URL(site.home).host])
  assert.ok(!site.requested.some((address) => address.includes(link.slice(-40))))

  await ben.context().close()
  if (kind === 'chromium') await restore(scene)
})

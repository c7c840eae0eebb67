// The screen that the browser app shows before its node runs.
import { expect } from '@playwright/test'
import { chatIn, composer, log, row, say } from '../../fixtures/page.mjs'
import { acceptServer, foundChat, freeOrigin, keeperLink, startKeeper } from '../../fixtures/webapp/ownServer.mjs'
import { WEBAPP_TEST } from '../../fixtures/webapp/site.mjs'
import { button, chatMenu, eventually, join, look, newVisitor } from '../../fixtures/webapp/visitor.mjs'
import { test } from '../../fixtures/webapp/test.ts'

test.use(WEBAPP_TEST)

/** Runs in the page. While the flag is set, the node never starts. */
function holdNodeOnRequest() {
  if (location.protocol === 'http:' && localStorage.getItem('hold the node') !== null) Worker.prototype.postMessage = () => undefined
}

/** Runs in the page, and returns the stored screen as text. */
async function readStored() {
  const [key, data] = await Promise.all(['key', 'data'].map(async (name) => (await caches.match(`/last-screen/${name}`))?.arrayBuffer()))
  if (key === undefined || data === undefined) return ''
  const { version, module } = JSON.parse(document.querySelector('meta[name=demes-webapp]').content)
  const parameters = { name: 'AES-GCM', iv: new Uint8Array(12), additionalData: new TextEncoder().encode(`${version} ${module}`) }
  const plain = crypto.subtle.decrypt(parameters, await crypto.subtle.importKey('raw', key, 'AES-GCM', false, ['decrypt']), data)
  return plain.then((bytes) => new TextDecoder().decode(bytes), () => '') // it is between two writes
}

const awaitStored = (page, text) => eventually(`the last screen has "${text}"`, async () => (await page.evaluate(readStored)).includes(text))

/** Ends the page at once, and opens it again. */
async function reopen(page, address, { withNode }) {
  await page.evaluate((hold) => (hold ? localStorage.setItem('hold the node', 'yes') : localStorage.removeItem('hold the node')), !withNode)
  await page.goto('about:blank')
  await page.goto(address)
}

async function startScene({ browser, nodes, watch }) {
  const [alice, origin] = [await foundChat(nodes), await freeOrigin()]
  await startKeeper(nodes, 'box', { origin, link: keeperLink(nodes) })
  await acceptServer(alice, 'box')
  const ben = await newVisitor(browser, 'Ben', watch, { viewport: { width: 390, height: 780 } })
  await ben.addInitScript(holdNodeOnRequest)
  await join(ben, (await alice.call('POST', '/invites', {})).link, 'Ben')
  return { alice, ben, origin, address: `${origin}/#chat=${(await alice.call('GET', '')).id}` }
}

async function messageMenu(page, text, item) {
  await row(page, text).click({ button: 'right' })
  await page.getByRole('menuitem', { name: item }).click()
}

const confirm = (page, name) => button(page.getByRole('alertdialog').or(page.getByRole('dialog')), name).click()

test('the last screen shows before the node runs, and keeps what is sent meanwhile', { tag: '@chromium' }, async ({ browser, nodes, step, watch }) => {
  const { alice, ben, origin, address } = await startScene({ browser, nodes, watch })
  await button(ben, 'All chats').click()
  await alice.call('POST', '/messages', { text: 'Are you coming?' })
  await awaitStored(ben, 'Are you coming?')
  await awaitStored(ben, '"unread":1') // the count is an event of its own

  step('last screen: it shows the chat and the list, says that it is updating, and marks nothing as read')
  await reopen(ben, address, { withNode: false })
  await row(ben, 'Are you coming?').waitFor()
  await expect(ben.locator('.bar')).toContainText('Updating…')
  await expect(ben.locator('.bar')).not.toContainText('online')
  await button(ben, 'All chats').click()
  await expect(chatIn(ben, /Family.*Are you coming\?/u)).toHaveAccessibleName(/1 unread/u)
  await look(ben, 'last list')

  step('last screen: a text that is sent meanwhile survives the page')
  await chatIn(ben, /Family/u).click()
  await say(ben, 'On my way')
  await row(ben, 'On my way').waitFor()
  await look(ben, 'last screen')
  await ben.evaluate(() => sessionStorage.clear())
  await reopen(ben, address, { withNode: false })
  await row(ben, 'On my way').waitFor()
  await ben.evaluate(() => sessionStorage.clear())
  await reopen(ben, origin, { withNode: true })
  await eventually('Alice has the text', async () => (await alice.call('GET', '/messages')).messages.some(({ text }) => text === 'On my way'))
  await alice.call('POST', '/messages', { text: 'Good' })
  await expect(log(ben)).toHaveText(/Are you coming\?.*On my way.*Good/su)
})

/** Runs in the page. The request for the list of chats waits until `releaseList` is called. */
function holdList() {
  const [post, released] = [Worker.prototype.postMessage, new Promise((resolve) => { globalThis.releaseList = resolve })]
  Worker.prototype.postMessage = function (message, transfer) {
    if (message.path === '/api/v1/chats') void released.then(() => post.call(this, message, transfer))
    else post.call(this, message, transfer)
  }
}

test('the chat in view is current before the list is', { tag: '@chromium' }, async ({ browser, nodes, watch }) => {
  const { alice, ben, address } = await startScene({ browser, nodes, watch })
  await alice.call('POST', '/messages', { text: 'Are you coming?' })
  await awaitStored(ben, 'Are you coming?')
  await ben.goto('about:blank')
  await alice.call('POST', '/messages', { text: 'We are waiting' })
  await ben.addInitScript(holdList)
  await ben.goto(address)
  await row(ben, 'We are waiting').waitFor()
  await expect(ben.locator('.bar')).not.toContainText('Updating…')
  await say(ben, 'On my way')
  await eventually('Alice has the answer', async () => (await alice.call('GET', '/messages')).messages.some(({ text }) => text === 'On my way'))
  await button(ben, 'All chats').click()
  await expect(ben.locator('.list-staleness')).toBeVisible()
  await ben.evaluate(() => globalThis.releaseList())
  await expect(ben.locator('.list-staleness')).toBeHidden()
  await expect(chatIn(ben, /Family.*On my way/u)).not.toHaveAccessibleName(/unread/u)
})

test('what is erased is on no last screen', { tag: '@chromium' }, async ({ browser, nodes, step, watch }) => {
  const { alice, ben, address } = await startScene({ browser, nodes, watch })
  const fromAlice = (text) => alice.call('POST', '/messages', { text })
  const ways = {
    'its author deletes it': [fromAlice, ({ id }) => alice.call('DELETE', `/messages/${id}`)],
    'its author edits it': [fromAlice, ({ id }) => alice.call('PATCH', `/messages/${id}`, { text: 'Corrected' })],
    'the user deletes it for everybody': [(text) => say(ben, text), (_, text) => messageMenu(ben, text, /^Delete for everyone/u).then(() => confirm(ben, 'Delete'))],
    'the user deletes it here': [fromAlice, (_, text) => messageMenu(ben, text, /^Delete for me/u).then(() => confirm(ben, 'Delete for me'))],
    'the history is cleared': [fromAlice, () => chatMenu(ben, 'Manage chat', 'Clear history').then(() => confirm(ben, 'Clear history'))],
    'the chat is deleted': [fromAlice, () => chatMenu(ben, 'Manage chat', 'Delete chat').then(() => confirm(ben, 'Leave and delete'))],
  }
  for (const [at, [way, [write, erase]]] of Object.entries(ways).entries()) {
    step(`last screen: ${way}`)
    const text = `Secret number ${at}`
    const message = await write(text)
    await row(ben, text).waitFor()
    await awaitStored(ben, text)
    await erase(message, text)
    await log(ben).getByText(text).waitFor({ state: 'detached' })
    await reopen(ben, address, { withNode: false })
    await composer(ben).or(ben.getByRole('progressbar')).or(ben.getByText(/^(Loading|Opening) DeMes/u)).first().waitFor()
    expect(await ben.locator('body').innerText() + await ben.evaluate(readStored)).not.toContain(text)
    if (way === 'the chat is deleted') break
    await reopen(ben, address, { withNode: true })
    await composer(ben).waitFor()
  }
})

// What the browser app says to those who cannot join, before it downloads its node.
import assert from 'node:assert/strict'
import { startSite, WEBAPP_TEST } from '../../fixtures/webapp/site.mjs'
import { button, choose, heading, installedMember, look, newVisitor, ordinaryLink, reach } from '../../fixtures/webapp/visitor.mjs'
import { test } from '../../fixtures/webapp/test.ts'

const IPHONE = 'Mozilla/5.0 (iPhone; CPU iPhone OS 18_4 like Mac OS X) AppleWebKit/605.1.15 (KHTML, like Gecko) Version/18.4 Mobile/15E148 Safari/604.1'
/** A name that is not localhost, so that plain HTTP is insecure. Chromium resolves it to loopback. */
const INSECURE = 'plain.test'

/** Returns the site, an installed member with a chat, and links to it from before and after it got its mailbox. */
async function invitations(nodes) {
  const site = await startSite(nodes)
  await nodes.kill('alice')
  const alice = await installedMember(nodes, site, 'alice')
  const { id } = await alice.call('POST', '/chats', { title: 'Family' })
  const invite = async () => (await alice.call('POST', `/chats/${id}/invites`, {})).link
  const unmailed = await invite()
  await alice.call('PUT', `/chats/${id}/mailbox`, {})
  return { site, unmailed, link: await invite() }
}

const downloads = (site) => site.requested.filter((address) => address.endsWith('.wasm'))

/** Runs a script in the worker that tests the storage, before the worker's own. */
const beforeProbe = (script) => (page) => page.context().route('**/storage-probe.js', async (route) => {
  const response = await route.fetch()
  await route.fulfill({ response, body: `${script};\n${await response.text()}` })
})

/** Each has a name, what it does to a browser, and the title that the visitor then reads. */
const OBSTACLES = [
  ['no wasm', (page) => page.addInitScript(() => delete globalThis.WebAssembly), 'This browser can’t run DeMes'],
  ['no locks', (page) => page.addInitScript(() => delete Navigator.prototype.locks), 'This browser can’t keep your chats'],
  ['no handles', beforeProbe('delete self.FileSystemSyncAccessHandle'), 'This browser can’t keep your chats'],
  ['private', beforeProbe('navigator.storage.getDirectory = () => Promise.reject(new DOMException("", "SecurityError"))'), 'This window can’t keep your chats'],
  ['incognito', (page) => page.addInitScript(() => { navigator.storage.estimate = async () => ({ quota: 2 ** 31 }) }), 'This looks like a private window'],
  ['full', beforeProbe('FileSystemSyncAccessHandle.prototype.truncate = () => { throw new DOMException("", "QuotaExceededError") }'), 'There is no room for your chats'],
]

test.use({ flags: [...WEBAPP_TEST.flags, `--host-resolver-rules=MAP ${INSECURE} 127.0.0.1`] })

test('webappEntrance', { tag: '@chromium' }, async ({ browser, nodes, watch, step }) => {
  const { site, link, unmailed } = await invitations(nodes)
  const visit = async (name, address, title, prepare = () => undefined, options = {}) => {
    step(`webapp entrance: ${name}`)
    const page = await newVisitor(browser, name, watch, options)
    await prepare(page)
    await page.goto(address)
    await heading(page, title).waitFor()
    await look(page, name)
    return page
  }
  for (const [name, prepare, title] of OBSTACLES) await (await visit(name, link, title, prepare)).context().close()
  await (await visit('insecure', link.replace('localhost', INSECURE), 'This address isn’t secure')).context().close()
  await (await visit('damaged', link.slice(0, -60), 'This invite link is damaged')).context().close()

  const page = await visit('no mailbox', unmailed, 'This link doesn’t work in a browser')
  assert.equal(await page.getByRole('link', { name: 'Open in DeMes' }).getAttribute('href'), ordinaryLink(unmailed))
  await button(page, 'Continue without the link').click()
  await choose(page, 'Paste an invite')
  await look(page, 'paste')
  await page.getByLabel('Invite link').fill('demes://device#CiA')
  await button(page, 'Continue').click()
  await heading(page, 'This is not an invite link').waitFor()
  await button(page, 'Continue without the link').click()
  await button(page, 'Paste an invite').click()
  await button(page, 'Back').click()
  await look(page, 'visitor')
  assert.equal(page.url(), site.home)

  const iphone = await visit('iphone', link, 'Add DeMes to your Home Screen', undefined, { userAgent: IPHONE })
  const manifest = await iphone.evaluate(async () => (await fetch(document.querySelector('link[rel=manifest]').href)).json())
  assert.deepEqual([manifest.display, manifest.start_url, iphone.url()], ['standalone', undefined, link], 'the Home Screen would not start with the link')
  await button(iphone, 'Use it in this browser instead').click()
  await reach(iphone, 'Join in this browser')
  await look(iphone, 'invited')
  assert.deepEqual(downloads(site), [])

  step('webapp entrance: a download that fails')
  await button(page, 'Paste an invite').click()
  await page.getByLabel('Invite link').fill(`Come and join us:\n\n${link}`)
  site.stop()
  await button(page, 'Continue').click()
  await heading(page, 'DeMes couldn’t be loaded').waitFor()
  await look(page, 'no download')
})

// A phone tells its own lost network from a server that does not answer.
import { composer, say, settled } from '../../fixtures/page.mjs'
import { acceptServer, foundChat, freeOrigin, keeperLink, startKeeper } from '../../fixtures/webapp/ownServer.mjs'
import { test } from '../../fixtures/webapp/test.ts'
import { eventually, join, look, newVisitor } from '../../fixtures/webapp/visitor.mjs'

async function says(page, words) {
  for (const place of ['.bar', '.list-head']) await page.locator(place).getByText(words, { exact: true }).waitFor()
}

/** In a network namespace, the browser counts as offline from its start, and sends no event of its own. */
async function setOffline(page, isOffline) {
  await page.context().setOffline(isOffline)
  await page.evaluate((type) => void dispatchEvent(new Event(type)), isOffline ? 'offline' : 'online')
}

test('webappOutage', { tag: '@chromium' }, async ({ browser, nodes, watch, step }) => {
  const [alice, origin] = [await foundChat(nodes), await freeOrigin()]
  await startKeeper(nodes, 'box', { origin, link: keeperLink(nodes) })
  await acceptServer(alice, 'box')
  await eventually('the server is in use', async () => (await alice.memberNamed('box')).server.in_use)
  const ben = await newVisitor(browser, 'Ben', watch)
  await join(ben, (await alice.call('POST', '/invites', {})).link, 'Ben')
  await eventually('Ben has a link through the server', async () => (await alice.memberNamed('Ben')).online)
  await say(ben, 'Hello')
  await settled(ben, 'Hello')
  await ben.evaluate(async () => void (await navigator.serviceWorker.ready))

  step('webapp outage: the server stops')
  await nodes.kill('box')
  const silence = `${new URL(origin).host} does not answer`
  await says(ben, silence)
  await look(ben, 'server does not answer')

  step('webapp outage: the phone loses its network, and finds it again')
  await setOffline(ben, true)
  await says(ben, 'You are offline')
  await look(ben, 'offline')
  await setOffline(ben, false)
  await says(ben, silence)

  step('webapp outage: the app starts without its server')
  await ben.reload()
  await composer(ben).waitFor()
  await says(ben, silence)
})

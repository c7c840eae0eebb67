// Alice's keeper becomes the chat's server. Ben and Cleo join from its site, and have links through it.
import assert from 'node:assert/strict'
import { randomBytes } from 'node:crypto'
import { readFileSync } from 'node:fs'
import { composer, row, say, settled } from '../page.mjs'
import { acceptServer, download, foundChat, freeOrigin, keeperLink, startKeeper } from './ownServer.mjs'
import { WEBAPP_TEST } from './site.mjs'
import { eventually, join, newVisitor } from './visitor.mjs'

/** More than travels by mail, or is fetched without being asked for. */
const VIDEO_BYTES = 6_000_000

const seesOnline = (page, here, all) => page.getByText(`${here} of ${all} online`).first().waitFor()
const awaitOnline = (alice, name, wanted) => eventually(`${name} is online: ${wanted}`, async () => (await alice.memberNamed(name))?.online === wanted)

const setHidden = (page, hidden) => page.evaluate((value) => {
  Object.defineProperty(document, 'hidden', { value, configurable: true })
  document.dispatchEvent(new Event('visibilitychange'))
}, hidden)

async function keeperBecomesServer({ nodes, alice, origin, step }) {
  step('webapp server: a keeper is started again with --web')
  await startKeeper(nodes, 'box', { link: keeperLink(nodes) })
  await awaitOnline(alice, 'box', true)
  await nodes.kill('box')
  await startKeeper(nodes, 'box', { origin })
  await acceptServer(alice, 'box')
}

async function allJoin({ nodes, alice, ben, cleo, origin, step }) {
  step('webapp server: two browsers and an installed member join by one link')
  const { link } = await alice.call('POST', '/invites', { uses: 3 })
  assert.ok(link.startsWith(`${origin}/#join=`), link)
  await nodes.add('dan', '--local-mailboxes')
  nodes.command('dan', ['join', link])
  await Promise.all([join(ben, link, 'Ben'), join(cleo, link, 'Cleo')])
  step('webapp server: they see who is online')
  await Promise.all([seesOnline(ben, 4, 4), seesOnline(cleo, 4, 4)])
  assert.ok((await alice.memberNamed('Ben')).linkable)
  await say(ben, 'Hello by link')
  await settled(cleo, 'Hello by link')
}

async function videoOutlastsItsAuthor({ alice, ben, cleo, step }) {
  step('webapp server: a hidden page has no links, and gets mail')
  await setHidden(cleo, true)
  await awaitOnline(alice, 'Cleo', false)
  const video = randomBytes(VIDEO_BYTES)
  await ben.locator('input[type=file]').setInputFiles({ name: 'holiday.bin', mimeType: 'application/octet-stream', buffer: video })
  await say(ben, 'The video')
  await row(cleo, 'The video').waitFor()
  await eventually('another device has the video', async () => (await alice.fileOf('The video'))?.copies >= 2)
  step('webapp server: a large file arrives while its author is away')
  await setHidden(ben, true)
  await awaitOnline(alice, 'Ben', false)
  await setHidden(cleo, false)
  await seesOnline(cleo, 3, 4)
  assert.ok(video.equals(readFileSync(await download(cleo, row(cleo, 'The video')))))
  await setHidden(ben, false)
  await seesOnline(ben, 4, 4)
}

async function serverIsReplaced({ nodes, alice, ben, cleo, origin, step }) {
  step('webapp server: a new keeper at the same name links the browsers again')
  await nodes.kill('box')
  await Promise.all([awaitOnline(alice, 'Ben', false), awaitOnline(alice, 'Cleo', false)])
  await startKeeper(nodes, 'spare', { origin, link: keeperLink(nodes) })
  await acceptServer(alice, 'spare')
  await Promise.all([awaitOnline(alice, 'Ben', true), awaitOnline(alice, 'Cleo', true)])
  await Promise.all([seesOnline(ben, 4, 4), seesOnline(cleo, 4, 4)])
}

async function removedGetsNothing({ nodes, alice, ben, cleo, step }) {
  step('webapp server: a removed browser gets nothing more')
  nodes.command('alice', ['member', 'remove', 'Cleo'])
  await composer(cleo).waitFor({ state: 'detached' })
  await alice.call('POST', '/messages', { text: 'Without Cleo' })
  await settled(ben, 'Without Cleo')
  await seesOnline(ben, 3, 3)
  assert.equal(await row(cleo, 'Without Cleo').count(), 0)
}

export async function webappServer({ browser, nodes, step, watch }) {
  const [ben, cleo] = await Promise.all(['Ben', 'Cleo'].map((name) => newVisitor(browser, name, watch)))
  const scene = { nodes, step, ben, cleo, alice: await foundChat(nodes), origin: await freeOrigin() }
  await keeperBecomesServer(scene)
  await allJoin(scene)
  await videoOutlastsItsAuthor(scene)
  await serverIsReplaced(scene)
  await removedGetsNothing(scene)
}
Object.assign(webappServer, WEBAPP_TEST)

// Alice's keeper becomes the chat's server. Ben and Cleo join from its site, and have links through it, over TLS: see hosting.mjs.
import assert from 'node:assert/strict'
import { readFileSync } from 'node:fs'
import { composer, row, say, settled } from '../../fixtures/page.mjs'
import { missingForHosting, newHosting, ORIGIN } from '../../fixtures/webapp/hosting.mjs'
import { callsOnChat } from '../../fixtures/webapp/ownServer.mjs'
import { WEBAPP_TEST } from '../../fixtures/webapp/site.mjs'
import { playAndSave, writeVideo } from '../../fixtures/webapp/video.mjs'
import { eventually, join, newVisitor, setHidden } from '../../fixtures/webapp/visitor.mjs'
import { test } from '../../fixtures/webapp/test.ts'

const seesOnline = (page, here, all) => page.getByText(`${here} of ${all} online`).first().waitFor()
const awaitOnline = (alice, name, wanted) => eventually(`${name} is online: ${wanted}`, async () => (await alice.memberNamed(name))?.online === wanted)

/** Adds the calls on its only chat to a node. */
async function inChat(node) {
  const { chats } = await node.call('GET', '/chats')
  return { ...node, ...callsOnChat(node, chats[0].id) }
}

async function foundChat(nodes) {
  const alice = await nodes.startFounder('alice')
  await alice.command('new', 'Family')
  return inChat(alice)
}

const awaitOffer = (alice, name) => eventually(`${name} offers to be the server`, async () => (await alice.memberNamed(name))?.server)

async function keeperBecomesServer({ nodes, alice, step }) {
  step('webapp server: a keeper is started again with --web')
  const keeper = await nodes.startKeeper('box', await alice.command('invite', '--keeper'))
  await awaitOnline(alice, 'box', true)
  await keeper.kill()
  const server = await nodes.startServer('box')
  await awaitOffer(alice, 'box')
  await alice.command('chat', 'server', 'on')
  return server
}

async function allJoin({ nodes, alice, ben, cleo, step }) {
  step('webapp server: two browsers and an installed member join by one link')
  const link = await alice.command('invite', '--uses', '3')
  assert.ok(link.startsWith(`${ORIGIN}/#join=`), link)
  const dan = await nodes.startMember('dan')
  await dan.command('join', link)
  await Promise.all([join(ben, link, 'Ben'), join(cleo, link, 'Cleo')])
  step('webapp server: they see who is online')
  await Promise.all([seesOnline(ben, 4, 4), seesOnline(cleo, 4, 4)])
  assert.ok((await alice.memberNamed('Ben')).linkable)
  await say(ben, 'Hello by link')
  await settled(cleo, 'Hello by link')
  return inChat(dan)
}

/** Types until a page shows it. The sign is short-lived, and is sent only every few seconds. */
const showsTyping = (page, name, type) => eventually(`${name} is seen typing`, async () => {
  await type()
  return page.locator('.typing', { hasText: name }).isVisible()
})

async function allChat({ ben, cleo, dan, step }) {
  step('webapp server: they see who is typing, and chat across strict routers')
  await showsTyping(ben, 'Cleo', () => composer(cleo).press('a'))
  await say(cleo, 'Hello Dan')
  await eventually('dan has the text', async () => (await dan.call('GET', '/messages')).messages.some(({ text }) => text === 'Hello Dan'))
  await showsTyping(cleo, 'dan', () => dan.call('POST', '/typing'))
  await dan.command('send', 'Hello browsers')
  await Promise.all([settled(ben, 'Hello browsers'), settled(cleo, 'Hello browsers')])
}

async function videoOutlastsItsAuthor({ nodes, alice, ben, cleo, dan, step }) {
  step('webapp server: a hidden page has no links, and gets mail')
  await setHidden(cleo, true)
  await awaitOnline(alice, 'Cleo', false)
  const [original, copy] = ['holiday', 'copy'].map((name) => `${nodes.folder}/${name}.mov`)
  const video = writeVideo(original)
  await ben.locator('input[type=file]').setInputFiles(original)
  await say(ben, 'The video')
  await row(cleo, 'The video').waitFor()
  step('webapp server: another device fetches the video')
  await eventually('another device has the video', async () => (await alice.fileOf('The video'))?.copies >= 2)
  step('webapp server: a large file arrives while its author is away')
  await setHidden(ben, true)
  await awaitOnline(alice, 'Ben', false)
  await setHidden(cleo, false)
  await seesOnline(cleo, 3, 4)
  assert.ok(video.equals(await playAndSave(cleo, row(cleo, 'The video'))))
  await dan.command('file', 'save', (await dan.fileOf('The video')).id, '--output', copy)
  assert.ok(video.equals(readFileSync(copy)))
  await setHidden(ben, false)
  await seesOnline(ben, 4, 4)
}

async function serverIsReplaced({ nodes, server, alice, ben, cleo, step }) {
  step('webapp server: a new keeper at the same name links the browsers again')
  await server.kill()
  await Promise.all([awaitOnline(alice, 'Ben', false), awaitOnline(alice, 'Cleo', false)])
  await nodes.startServer('spare', await alice.command('invite', '--keeper'))
  await awaitOffer(alice, 'spare')
  await alice.command('member', 'remove', 'box')
  await Promise.all([awaitOnline(alice, 'Ben', true), awaitOnline(alice, 'Cleo', true)])
  await Promise.all([seesOnline(ben, 4, 4), seesOnline(cleo, 4, 4)])
}

async function removedGetsNothing({ alice, ben, cleo, step }) {
  step('webapp server: a removed browser gets nothing more')
  await alice.command('member', 'remove', 'Cleo')
  await composer(cleo).waitFor({ state: 'detached' })
  await alice.call('POST', '/messages', { text: 'Without Cleo' })
  await settled(ben, 'Without Cleo')
  await seesOnline(ben, 3, 3)
  assert.equal(await row(cleo, 'Without Cleo').count(), 0)
}

test.use({
  missing: WEBAPP_TEST.missing ?? missingForHosting('ffmpeg'),
  async nodes({ program }, use) {
    const hosting = await newHosting(program)
    await use(hosting)
    hosting.close()
  },
})

test('webappServer', { tag: '@chromium' }, async ({ adoptBrowser, kind, nodes, step, watch }) => {
  assert.equal(kind, 'chromium', 'only Chromium is set up to trust pebble')
  const browser = adoptBrowser(await nodes.startBrowser())
  const second = await nodes.startBrowser()
  try {
    const [ben, cleo, alice] = await Promise.all([newVisitor(browser, 'Ben', watch), newVisitor(second, 'Cleo', watch), foundChat(nodes)])
    const scene = { nodes, step, ben, cleo, alice }
    scene.server = await keeperBecomesServer(scene)
    scene.dan = await allJoin(scene)
    await allChat(scene)
    await videoOutlastsItsAuthor(scene)
    await serverIsReplaced(scene)
    await removedGetsNothing(scene)
  } finally {
    await second.close()
  }
})

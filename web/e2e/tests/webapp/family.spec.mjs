// A server behind nginx, and four phones. No member has DeMes installed. hosting.mjs has the setting.
import assert from 'node:assert/strict'
import { composer, inviteLink, memberIn, row, say } from '../../fixtures/page.mjs'
import { missingForHosting, newHosting, ORIGIN } from '../../fixtures/webapp/hosting.mjs'
import { pushesTo, turnNotificationsOn } from '../../fixtures/webapp/phones.mjs'
import { WEBAPP_TEST } from '../../fixtures/webapp/site.mjs'
import { playAndSave, writeVideo } from '../../fixtures/webapp/video.mjs'
import { button, chatMenu, choose, closeDialog, eventually, join, look, newVisitor, openChat, reach, setHidden } from '../../fixtures/webapp/visitor.mjs'
import { test } from '../../fixtures/webapp/test.ts'

const PHONE = { viewport: { width: 390, height: 780 } }

const chatsOf = async (server) => (await server.call('GET', '/chats')).chats
const seesOnline = (page, count) => page.getByText(`${count} of ${count} online`).first().waitFor({ state: 'attached' })

async function openPerson(page, name) {
  await chatMenu(page, 'Chat details')
  await memberIn(page, name).click()
}

async function startBySetupLink(page, link, name) {
  await page.goto(link)
  await reach(page, 'Agree and start')
  await page.getByLabel('Your name').fill(name)
  await look(page, 'setup name')
  await button(page, 'Agree and start').click()
}

async function found({ server, ana, ben, cleo, dan, step }) {
  step('family: Ana opens the setup link')
  const setup = await server.command('node', 'setup-link')
  await startBySetupLink(ana, setup, 'Ana')
  await button(ana, 'Create invite link').click()
  const link = await inviteLink(ana)
  assert.ok(link.startsWith(`${ORIGIN}/#join=`), link)
  await look(ana, 'setup done')
  step('family: three guests join')
  await Promise.all([join(ben, link, 'Ben'), join(cleo, link, 'Cleo'), join(dan, link, 'Dan')])
  await seesOnline(ana, 4)
  await say(ben, 'Hello family')
  await Promise.all([ana, cleo, dan].map((page) => row(page, 'Hello family').waitFor()))
  step('family: the setup link works only once')
  await dan.goto(setup)
  await dan.getByText('This setup link is used or has expired').waitFor()
  await dan.keyboard.press('Escape')
  assert.equal((await chatsOf(server)).length, 1)
  return link
}

async function notify({ nodes: { pushes }, ben, cleo, step }) {
  step('family: Cleo turns notifications on, and closes her page')
  await turnNotificationsOn(cleo)
  await say(cleo, 'Call me for dinner')
  await row(ben, 'Call me for dinner').waitFor()
  await cleo.goto('about:blank')
  step('family: Ben writes and hides his page at once, and the server wakes Cleo')
  await composer(ben).fill('Dinner is ready')
  const began = Date.now()
  await composer(ben).press('Enter')
  await setHidden(ben, true)
  await eventually('the server pushes', async () => pushesTo(pushes, 'cleo').length > 0)
  const push = pushes.received().at(-1)
  console.log(`a push, with no installed member: ${push.at - began} ms`)
  assert.equal(push.path, '/cleo')
  assert.ok(push.bytes > 0, 'the push has no body')
  await setHidden(ben, false)
  await cleo.goto(ORIGIN)
  await openChat(cleo, /Family/u)
  await row(cleo, 'Dinner is ready').waitFor()
}

async function returnByWords({ link, ana, dan, step }, fresh) {
  step('family: Dan is led to his 24 words')
  await button(dan.getByRole('region', { name: 'Notifications' }), 'Not now').click()
  await button(dan, 'All chats').click()
  await button(dan, 'Dismiss').click() // the warning that this browser may delete its data
  await button(dan, 'Show words').click()
  await button(dan.getByRole('dialog'), 'Show words').click()
  await dan.locator('.words').waitFor()
  const words = await dan.locator('.words li').allInnerTexts()
  await dan.context().close()
  step('family: his browser has lost its data, and he returns as the same person')
  await fresh.goto(link)
  await choose(fresh, 'I already use DeMes')
  const form = fresh.getByRole('dialog')
  await form.getByLabel('Device link or 24 words').fill(words.join(' '))
  await button(form, 'Continue').click()
  await choose(fresh, 'Join in this browser') // the server had his name and his list of chats
  await fresh.addLocatorHandler(button(fresh, 'Join'), (offer) => offer.click(), { times: 1 }) // none comes if the chat is back already
  await say(fresh, 'I am back')
  await row(ana, 'I am back').waitFor()
  await seesOnline(ana, 4)
  return fresh
}

async function writeInPrivate({ server, ben, cleo, step }) {
  step('family: Ben writes to Cleo, on the server')
  await openPerson(ben, /Cleo/u)
  await button(ben, /^Message .?Cleo/u).click()
  await button(ben, 'Use this server').click()
  await row(ben, 'Hello family').waitFor({ state: 'detached' })
  await say(ben, 'Just for you')
  await openChat(cleo, /Just for you/u)
  await row(cleo, 'Just for you').waitFor()
  await button(cleo, 'Accept').click()
  await look(cleo, 'private chat')
  assert.equal((await chatsOf(server)).length, 2)
}

async function sendVideo({ nodes, ben, cleo, step }) {
  step('family: Ben sends Cleo a video, and hides his page at once')
  const path = `${nodes.folder}/holiday.mov`
  const video = writeVideo(path)
  await setHidden(cleo, true)
  await ben.locator('input[type=file]').setInputFiles(path)
  await say(ben, 'The video')
  await setHidden(ben, true)
  await ben.getByText('Goes to the server when you can connect').waitFor()
  await setHidden(ben, false)
  await ben.getByText('Stored on the server').waitFor()
  await look(ben, 'stored')
  step('family: Cleo gets it while Ben is away')
  await setHidden(ben, true)
  await setHidden(cleo, false)
  assert.ok(video.equals(await playAndSave(cleo, row(cleo, 'The video'))))
  await setHidden(ben, false)
}

async function remove({ ana, dan, step }) {
  step('family: Ana removes Dan')
  await openPerson(ana, /Dan/u)
  await button(ana, 'Remove from chat').click()
  await button(ana, 'Remove').click()
  await openChat(dan, /Family/u)
  await dan.locator('.chat-over', { hasText: 'You were removed from this chat' }).waitFor()
  await dan.context().close()
  await ana.goto('about:blank')
}

async function loseDisk(scene) {
  const { nodes, ana, ben, cleo, step } = scene
  step('family: the server starts with an empty disk, and Ana opens its setup link')
  await scene.server.kill()
  await say(ben, 'While it was gone')
  const server = await nodes.startServer('spare')
  await ana.goto(await server.command('node', 'setup-link'))
  await button(ana, /^Use it for /u).waitFor()
  await look(ana, 'setup again')
  await button(ana, /^Use it for /u).click()
  await ana.getByRole('dialog').waitFor({ state: 'detached' })
  step('family: both chats come back')
  await seesOnline(ana, 3)
  await eventually('the server has both chats', async () => (await chatsOf(server)).length === 2)
  await row(cleo, 'While it was gone').waitFor()
  await composer(ana).waitFor()
  await look(ana, 'replaced')
}

async function joinAtHome({ nodes, ana, step }) {
  step('family: a laptop in the network of the server joins without a flag')
  await chatMenu(ana, /^Invite/u)
  await button(ana, 'Create invite link').click()
  const laptop = await nodes.startNeighbour('Eve')
  await laptop.call('POST', '/joins', { link: await inviteLink(ana) })
  await closeDialog(ana)
  await eventually('the laptop is in', async () => (await chatsOf(laptop)).length === 1)
  await laptop.command('send', 'From the sofa')
  await row(ana, 'From the sofa').waitFor()
}

test.use({
  missing: WEBAPP_TEST.missing ?? missingForHosting('nginx', 'lego', 'ffmpeg'),
  async nodes({ program }, use) {
    const hosting = await newHosting(program, 'nginx')
    await use(hosting)
    hosting.close()
  },
})

test('webappFamily', { tag: '@chromium' }, async ({ adoptBrowser, kind, nodes, step, watch }) => {
  assert.equal(kind, 'chromium', 'only Chromium is set up to trust pebble')
  const browser = adoptBrowser(await nodes.startBrowser())
  const [ana, ben, cleo, dan] = await Promise.all(['Ana', 'Ben', 'Cleo', 'Dan'].map((name) => newVisitor(browser, name, watch, PHONE)))
  const scene = { nodes, step, ana, ben, cleo, dan, server: await nodes.startServer('box') }
  await nodes.pushes.install(cleo, '/cleo')
  scene.link = await found(scene)
  await notify(scene)
  scene.dan = await returnByWords(scene, await newVisitor(browser, 'Dan again', watch, PHONE))
  await writeInPrivate(scene)
  await sendVideo(scene)
  await remove(scene)
  await loseDisk(scene)
  await joinAtHome(scene)
})

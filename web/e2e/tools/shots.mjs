// Takes pictures of every screen from the nodes of the development mode, in three widths, light and dark, and runs axe on each:
// `npm run shots -- /tmp/shots [only [language]]`.
import { mkdirSync } from 'node:fs'
import { axe } from '../fixtures/axe.mjs'
import { launch, watch } from '../fixtures/browser.mjs'
import { member, until } from '../fixtures/member.mjs'
import { devNodes } from '../fixtures/nodes.mjs'
import { overlay } from './overlay.mjs'

const folder = process.argv[2] ?? '/tmp/shots'
const only = process.argv[3] ?? ''
const locale = process.argv[4] ?? 'en-GB'
mkdirSync(folder, { recursive: true })

const SIZES = { wide: { width: 1440, height: 900 }, medium: { width: 1100, height: 760 }, narrow: { width: 390, height: 780 } }
/** A node offers to continue a chat after 20 seconds without a majority. */
const SOON_MS = 60_000
/** So many pictures are taken side by side. */
const LANES = 4
const pause = (ms) => new Promise((resolve) => setTimeout(resolve, ms))
/** A node's only chat is open already. */
async function openChat(page) {
  if (await page.getByRole('heading', { level: 1, name: 'Saturday hike' }).isVisible()) return
  await page.getByRole('button', { name: /Saturday hike/ }).click()
}

/** A shot of the open chat after some commands to the nodes. */
const told = (commands, act) => ({
  scene: 'chat', who: 'alice',
  act: async (page, _size, nodes) => {
    await openChat(page)
    await page.getByRole('log').getByText('See you there').waitFor()
    for (const command of commands) nodes.say(command)
    await act(page)
  },
})

// Nodes are apart only for moments, or after a long story, and no honest host stalls. So these are laid over a real chat.
const person = (chat, name) => ({ name, device: chat.members.find((member) => member.name === name)?.device ?? `stranger-${name}` })
const isApart = (step, ...names) => (chat) => ({
  apart: { step, people: names.map((name) => person(chat, name)), code: step === 'knocking' ? '482913' : undefined },
})
const isUndoing = (chat) => {
  const change = (id, kind, by, member) => ({ id, kind, role: 'member', at: new Date().toISOString(), after_position: 0, by: person(chat, by), member: person(chat, member) })
  const undone = [change('1', 'role', 'alice', 'bob'), change('2', 'removed', 'alice', 'Zoe')]
  return { apart: { step: 'confirm', people: [person(chat, 'bob')], overruled: [person(chat, 'alice'), person(chat, 'carol')], undone } }
}
const isStalled = (chat) => ({ host: person(chat, 'bob'), can_continue: [person(chat, 'bob')] })
const shown = (fields, act) => ({ ...told([], act), fields })
const apart = (...how) => shown(isApart(...how), (page) => page.locator('.banner-apart').waitFor())

/** Each shot: the scene, who looks, the fields that are laid over the chat, and what is done before the picture. */
const SHOTS = {
  welcome: { scene: 'empty', who: 'alice', act: async () => {} },
  joining: {
    scene: 'empty', who: 'bob',
    act: async (page, _size, nodes) => {
      const alice = member(nodes.urls.alice)
      const chat = await alice.call('POST', '/chats', { title: 'Saturday hike' })
      const { link } = await alice.call('POST', `/chats/${chat.id}/invites`, {})
      nodes.say('kill alice')
      await until('alice is gone', () => alice.call('GET', '/node').then(() => false, () => true))
      await page.getByLabel('Invite link', { exact: true }).fill(link)
      await page.getByRole('button', { name: 'Join', exact: true }).click()
      await page.getByText('Addresses tried').waitFor()
    },
  },
  lobby: {
    scene: 'lobby', who: 'alice',
    act: async (page) => { await openChat(page); await page.getByRole('button', { name: 'Let in' }).waitFor(); await page.locator('.invite-card').waitFor() },
  },
  'lobby-guest': { scene: 'lobby', who: 'bob', act: openChat },
  chat: { scene: 'chat', who: 'alice', act: async (page) => { await openChat(page); await page.getByRole('log').getByText('See you there').waitFor() } },
  'chat-list': { scene: 'chat', who: 'alice', act: async () => {} },
  held: {
    scene: 'chat', who: 'alice',
    act: async (page) => { await openChat(page); await page.getByRole('button', { name: /^(?:Delivered|Read)/ }).last().click(); await page.getByText('Read', { exact: true }).first().waitFor() },
  },
  panel: {
    scene: 'chat', who: 'carol',
    act: async (page) => { await openChat(page); await page.getByRole('button', { name: 'Members' }).click(); await page.getByText('Advanced').click(); await page.locator('summary', { hasText: 'Connection' }).click(); await page.getByText('To host', { exact: true }).waitFor(); await pause(600) },
  },
  invite: { scene: 'chat', who: 'alice', act: async (page) => { await openChat(page); await page.locator('.bar-title').waitFor(); await page.keyboard.press('Alt+KeyI'); await page.locator('[role=dialog] .invite-card > button').click(); await page.locator('.invite-address').waitFor() } },
  'invite-network': { scene: 'chat', who: 'alice', act: async (page) => { await openChat(page); await page.keyboard.press('Alt+i'); await page.locator('.invite-folds .fold-button').last().click(); await page.locator('.network-notice summary').click() } },
  menu: { scene: 'chat', who: 'alice', act: async (page) => { await openChat(page); await page.locator('.bar .icon-menu').click(); await page.getByRole('menu').waitFor() } },
  details: { scene: 'chat', who: 'alice', act: async (page) => { await openChat(page); await page.locator('.bar .icon-menu').click(); await page.locator('.menu .icon-settings').click(); await page.locator('.panel-parts').waitFor() } },
  add: { scene: 'chat', who: 'alice', act: async (page) => { await openChat(page); await page.locator('.composer-add').click(); await page.getByRole('menu').waitFor() } },
  poll: { scene: 'chat', who: 'alice', act: async (page) => { await openChat(page); await page.locator('.composer-add').click(); await page.locator('.menu .icon-poll').click(); await page.getByRole('dialog').waitFor() } },
  search: { scene: 'chat', who: 'alice', act: async (page) => { await openChat(page); await page.keyboard.press('Control+f'); await page.locator('.search > input').fill('the'); await page.locator('.search-hit').first().waitFor() } },
  date: { scene: 'chat', who: 'alice', act: async (page) => { await openChat(page); await page.locator('.day button').first().click(); await page.getByRole('dialog').waitFor() } },
  account: { scene: 'chat', who: 'alice', act: async (page) => { await page.locator('.me-button').click(); await page.locator('.menu .icon-settings').click(); await page.locator('.settings').waitFor() } },
  backup: { scene: 'chat', who: 'alice', act: async (page) => { await SHOTS.account.act(page); await page.getByText('Backup and recovery').click(); await page.getByText('Your 24 words', { exact: true }).waitFor() } },
  'signed-out': {
    scene: 'chat', who: 'alice',
    act: async (page) => {
      const { origin } = new URL(page.url())
      await page.goto(`${origin}/healthz`) // leaves the page, which holds the browser's key open
      await page.evaluate(() => new Promise((deleted) => { sessionStorage.clear(); indexedDB.deleteDatabase('demes').addEventListener('success', deleted) }).then(() => null))
      await page.goto(origin)
      await page.locator('.card').waitFor()
    },
  },
  shortcuts: { scene: 'chat', who: 'alice', act: async (page) => { await openChat(page); await page.keyboard.press('Control+/') } },
  matches: { scene: 'chat', who: 'alice', act: async (page) => { await openChat(page); await page.keyboard.press('Control+k'); await page.getByRole('searchbox').fill('the'); await page.locator('.search-hit').first().waitFor() } },
  handover: {
    scene: 'chat', who: 'alice',
    act: async (page, _size, nodes) => {
      await openChat(page)
      await page.getByRole('log').getByText('See you there').waitFor()
      nodes.say('kill dmitri bob')
      await page.locator('.bar-sub', { hasText: '3 of 5 online' }).waitFor()
      await page.getByLabel('Message', { exact: true }).fill('Did somebody just leave? I noticed nothing')
      await page.keyboard.press('Control+Enter')
      await page.getByRole('button', { name: /^(?:Sent|Delivered|Read)/ }).last().waitFor()
      await pause(500)
    },
  },
  provisional: {
    scene: 'chat', who: 'alice',
    act: async (page, _size, nodes) => {
      await openChat(page)
      await page.getByRole('log').getByText('See you there').waitFor()
      nodes.say('kill bob carol dmitri')
      await pause(900)
      nodes.say('say Esra The train is late, 20 minutes')
      await page.getByLabel('Message', { exact: true }).fill('No hurry. I hold a seat for everybody.')
      await page.keyboard.press('Control+Enter')
      await page.locator('.status-line p').waitFor()
      await pause(700)
    },
  },
  'go-on': {
    scene: 'chat', who: 'alice',
    act: async (page, size, nodes) => {
      await SHOTS.provisional.act(page, size, nodes)
      await page.locator('.continue-link').click()
      await page.getByRole('dialog').waitFor()
    },
  },
  'go-on-alone': told(['kill bob carol dmitri Esra'], async (page) => {
    await page.locator('.composer-field').fill('Is anybody there?')
    await page.keyboard.press('Control+Enter')
    await page.locator('.continue-link').waitFor()
  }),
  'go-on-details': {
    ...told(['kill bob carol dmitri'], async (page) => {
      await page.locator('.bar .icon-menu').click()
      await page.locator('.menu .icon-settings').click()
      await page.locator('.details .continue-link').focus()
    }),
    fields: isApart('confirm', 'Esra'),
  },
  stalled: shown(isStalled, (page) => page.locator('.continue-link').waitFor()),
  'stalled-dialog': shown(isStalled, (page) => page.locator('.continue-link').click()),
  'apart-moving': apart('moving', 'bob', 'carol'),
  'apart-confirm': apart('confirm', 'bob', 'Zoe'),
  'apart-join': shown(isApart('confirm', 'bob', 'Zoe'), (page) => page.locator('.banner-apart button').click()),
  'apart-undoing': shown(isUndoing, (page) => page.locator('.banner-apart button').click()),
  'apart-knocking': apart('knocking', 'bob', 'carol'),
  'apart-ask-invite': apart('ask_invite', 'bob', 'carol'),
  'apart-invite': apart('invite', 'Zoe'),
  lost: {
    scene: 'chat', who: 'alice',
    act: async (page, _size, nodes) => {
      await openChat(page)
      await page.getByRole('log').getByText('See you there').waitFor()
      nodes.say('kill alice')
      await page.getByText('isn’t responding').waitFor()
      await page.getByLabel('Message', { exact: true }).fill('Typed while my node was gone')
      await page.keyboard.press('Control+Enter')
    },
  },
  leave: { scene: 'chat', who: 'alice', act: async (page) => { await openChat(page); await page.locator('.bar .icon-menu').click(); await page.locator('.menu .icon-menu').click(); await page.locator('.menu .icon-leave').click(); await page.getByRole('dialog').waitFor() } },
}

const browser = await launch()
const problems = []

async function take(name, size, colorScheme) {
  const shot = SHOTS[name]
  const nodes = await devNodes(shot.scene)
  const context = await browser.newContext({ locale, viewport: SIZES[size], colorScheme, deviceScaleFactor: size === 'narrow' ? 2 : 1, hasTouch: size === 'narrow' })
  const page = await context.newPage()
  const title = `${name}-${size}-${colorScheme}`
  watch(page, title, problems)
  try {
    if (shot.fields) await overlay(page, 'Saturday hike', shot.fields)
    await page.goto(nodes.urls[shot.who])
    await page.locator('h1:visible, nav:visible').first().waitFor({ timeout: SOON_MS })
    page.setDefaultTimeout(SOON_MS)
    await shot.act(page, size, nodes)
    await pause(350)
    problems.push(...(await axe(page, title)))
    await page.screenshot({ path: `${folder}/${title}.png` })
  } catch (error) {
    problems.push(`${title}: ${error.message}`)
    await page.screenshot({ path: `${folder}/${title}-broken.png` }).catch(() => undefined)
  }
  await context.close()
  nodes.close()
}

const wanted = Object.keys(SHOTS).filter((name) => name.startsWith(only))
const begun = wanted.flatMap((name) => Object.keys(SIZES).flatMap((size) => ['light', 'dark'].map((scheme) => [name, size, scheme]))).values()
await Promise.all(Array.from({ length: LANES }, async () => {
  // oxlint-disable-next-line no-await-in-loop
  for (const each of begun) await take(...each)
}))
await browser.close()
console.log(problems.length === 0 ? 'axe: nothing found; no page errors' : [...new Set(problems)].join('\n'))
process.exitCode = problems.length === 0 ? 0 : 1

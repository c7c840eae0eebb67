// What people do at the entrance of the browser app. With SHOTS, `look` saves pictures of a screen.
import assert from 'node:assert/strict'
import { axe } from '../axe.mjs'
import { member, until } from '../member.mjs'
import { composer } from '../page.mjs'

/** A start of the node takes several seconds of processor time, and tests run side by side. */
const SOON_MS = 180_000

export const eventually = (what, holds) => until(what, holds, SOON_MS)

export const button = (within, name) => within.getByRole('button', { name, exact: typeof name === 'string' })
export const heading = (page, name) => page.getByRole('heading', { name, level: 1 })

/** Returns the `demes:` form of a link that opens the browser app. */
export const ordinaryLink = (link) => decodeURIComponent(link.split('#join=')[1])

export async function newTab(context, name, watch) {
  const page = await context.newPage()
  page.setDefaultTimeout(SOON_MS)
  watch(page, name)
  return page
}

/** Returns a tab of a browser with storage of its own. */
export const newVisitor = async (browser, name, watch, options = {}) => newTab(await browser.newContext({ locale: 'en-GB', ...options }), name, watch)

/** Waits for a button of the first screen. A context of Playwright is a private window, which Chromium's quota may give away. */
export async function reach(page, name) {
  const anyway = button(page, 'Continue anyway')
  await anyway.or(button(page, name)).waitFor()
  if (await anyway.isVisible()) await anyway.click()
  await button(page, name).waitFor()
}

export async function choose(page, name) {
  await reach(page, name)
  await button(page, name).click()
}

export async function introduce(page, name) {
  await page.getByLabel('Your name').fill(name)
  await button(page, 'Agree and join').click()
  await composer(page).waitFor()
}

export async function join(page, link, name) {
  await page.goto(link)
  await choose(page, 'Join in this browser')
  await introduce(page, name)
}

export async function startChat(page, home, name, title) {
  await page.goto(home)
  await choose(page, 'Start a chat')
  await page.getByLabel('Your name').fill(name)
  await page.getByLabel('Chat name').fill(title)
  await button(page, 'Agree and start').click()
  await composer(page).waitFor()
}

export async function chatMenu(page, ...items) {
  await button(page, 'More').click()
  for (const name of items) await page.getByRole('menuitem', { name }).click()
}

export async function closeDialog(page) {
  await button(page.getByRole('dialog'), 'Close').first().click()
  await page.getByRole('dialog').waitFor({ state: 'detached' })
}

/** Starts an installed node that uses the site and its relay. */
export async function installedMember(nodes, site, name) {
  const url = await (name in nodes.urls ? nodes.restart : nodes.add)(name, '--local-mailboxes', '--suggest-relay', site.relay)
  const node = member(url)
  await node.call('PATCH', '/network/settings', { mailboxes: true, web_app: site.home })
  return { ...node, url }
}

/** Runs in a page: returns a small JPEG unlike any other, in base64. */
export function paintPhoto() {
  const canvas = Object.assign(document.createElement('canvas'), { width: 640, height: 480 })
  const brush = canvas.getContext('2d')
  for (const [at, value] of crypto.getRandomValues(new Uint8Array(16)).entries()) {
    brush.fillStyle = `hsl(${value} 70% 50%)`
    brush.fillRect(at * 40, 0, 40, 480)
  }
  return canvas.toDataURL('image/jpeg').split(',')[1]
}

/** Checks that a screen is accessible. */
export async function look(page, name) {
  assert.deepEqual(await axe(page, name), [])
  if (!process.env.SHOTS) return
  const before = page.viewportSize()
  for (const [width, colorScheme] of [[1100, 'light'], [360, 'dark']]) {
    await page.setViewportSize({ width, height: 700 })
    await page.emulateMedia({ colorScheme })
    await page.screenshot({ path: `${process.env.SHOTS}/webapp-${name.replaceAll(' ', '-')}-${colorScheme}.png`, animations: 'disabled' })
  }
  await page.setViewportSize(before)
  await page.emulateMedia({ colorScheme: 'light' })
}

// On a phone, the bar above a chat shows its whole subtitle and the crown's label. With SHOTS=FOLDER, each bar is saved.
import { expect } from '@playwright/test'
import { chatIn, log } from '../fixtures/page.mjs'
import { startChat } from '../fixtures/running.mjs'
import { test } from '../fixtures/test.ts'
import { overlay } from '../tools/overlay.mjs'
import type { Chat, Member } from '../../src/api/types'

test.use({ guests: ['bob'] })

const yesterday = new Date(new Date().setHours(-2, 48)).toISOString()
/** What the node says of the other member, the subtitle, and its lines with a short name. */
const STATES: [string, Partial<Member>, RegExp, number][] = [
  ['online', { online: true }, /is online/u, 1],
  ['away', { online: false, last_seen: yesterday }, /last seen yesterday/u, 2],
  ['outdated', { online: false, incompatible: true }, /until they update/u, 3],
  ['unreachable', { online: false, unreachable: true }, /networks/u, 2],
]

/** Runs in the page: returns the bar's texts that are cut off, and the number of the subtitle's lines. */
function inspect(bar: Element) {
  const outer = bar.getBoundingClientRect()
  const sub = bar.querySelector('.bar-sub') ?? bar
  const inner = sub.getBoundingClientRect()
  const cut = [...sub.querySelectorAll('*')].filter((part) => {
    const box = part.getBoundingClientRect()
    const isClipped = getComputedStyle(part).overflowX === 'hidden' && part.scrollWidth > part.clientWidth
    return isClipped || box.right > inner.right + 1
  })
  if (inner.bottom > outer.bottom) cut.push(sub)
  return { cut: cut.map((part) => part.textContent), lines: Math.round(inner.height / Number.parseFloat(getComputedStyle(sub).lineHeight)) }
}

test('nothing in the bar is cut off at 390 px', async ({ browser, nodes, watch }) => {
  const { bob, id } = await startChat(nodes)
  const { title } = await bob.call('GET', `/chats/${id}`)
  for (const [state, fields, text, usualLines] of STATES) {
    for (const [name, isHost, moreLines] of [['Ben', false, 0], ['Ben', true, 0], ['Grandma Josephine', true, 2]] as const) {
      const context = await browser.newContext({ locale: 'en-US', viewport: { width: 390, height: 600 }, hasTouch: true, isMobile: true })
      const page = await context.newPage()
      watch(page, state)
      await overlay(page, title, (chat: Chat) => {
        const members = chat.members.map((one) => (one.device === chat.me ? one : Object.assign(one, fields, { name })))
        const host = members.find((one) => (one.device !== chat.me) === isHost)
        return { members, host: { ...chat.host, device: host?.device, name: host?.name } }
      })
      await page.goto(nodes.urls['alice'] ?? '')
      await chatIn(page, title).or(log(page)).first().waitFor()
      if (await log(page).isHidden()) await chatIn(page, title).click()
      const bar = page.locator('header.bar')
      await expect(bar.locator('.bar-who')).toHaveText(text)
      await expect(bar.locator('.bar-host')).toContainText(isHost ? name : 'You')
      await page.evaluate(() => document.fonts.ready)
      const { cut, lines } = await bar.evaluate(inspect)
      expect.soft(cut, `${state}, ${name}`).toEqual([])
      expect.soft(lines, `${state}, ${name}`).toBeLessThanOrEqual(usualLines + moreLines)
      for (const [width, colorScheme] of process.env.SHOTS ? [[390, 'light'], [390, 'dark'], [1100, 'light'], [1100, 'dark']] as const : []) {
        await page.setViewportSize({ width, height: 600 })
        await page.emulateMedia({ colorScheme })
        await bar.screenshot({ path: `${process.env.SHOTS}/bar-${width}-${colorScheme}-${state}-${name}-${isHost}.png`, animations: 'disabled' })
      }
      await context.close()
    }
  }
})

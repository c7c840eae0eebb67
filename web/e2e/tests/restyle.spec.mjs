// One selector can make Chromium restyle the whole page at every change. To see which, add the category
// disabled-by-default-devtools.timeline.invalidationTracking to the trace.
import { expect } from '@playwright/test'
import { member } from '../fixtures/member.mjs'
import { chatIn, composer, settled } from '../fixtures/page.mjs'
import { test } from '../fixtures/test.ts'

const MESSAGES = 45

test.use({ guests: [], lobby: false })

/** Returns the most elements that one style recalculation touches during some work. */
async function maxRestyled(browser, page, work) {
  await browser.startTracing(page, { categories: ['devtools.timeline'] })
  await work()
  const { traceEvents } = JSON.parse(await browser.stopTracing())
  return Math.max(...traceEvents.filter(({ name }) => name === 'UpdateLayoutTree').map(({ args }) => args.elementCount ?? 0))
}

test('sending a text does not restyle the earlier messages', async ({ browser, nodes, watch }) => {
  const alice = member(nodes.urls.alice)
  const { id } = await alice.call('POST', '/chats', { title: 'Diary' })
  for (let n = 1; n <= MESSAGES; n++) await alice.call('POST', `/chats/${id}/messages`, { text: `Day ${n}.` })
  for (const [device, hasTouch] of [['a laptop', false], ['a tablet', true]]) {
    const page = await browser.newPage({ hasTouch })
    watch(page, device)
    await page.goto(nodes.urls.alice)
    await chatIn(page, /^Diary/).click()
    await settled(page, `Day ${MESSAGES}.`)
    await composer(page).fill(`From ${device}.`)
    const restyled = await maxRestyled(browser, page, async () => {
      await page.keyboard.press('Control+Enter')
      await settled(page, `From ${device}.`)
    })
    expect(restyled, `elements restyled on ${device}`).toBeGreaterThan(0)
    expect(restyled, `elements restyled on ${device}`).toBeLessThan(MESSAGES)
  }
})

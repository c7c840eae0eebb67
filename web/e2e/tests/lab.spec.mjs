// The lab's page against `demes lab`, by keyboard alone: the host is killed, the chat goes on, faults reach the nodes, a story plays.
import assert from 'node:assert/strict'
import { axe } from '../fixtures/axe.mjs'
import { until } from '../fixtures/member.mjs'
import { startLab } from '../fixtures/runningLab.mjs'
import { test } from '../fixtures/test.ts'

/** More stops than the page has. */
const TABS_LIMIT = 60

const hasFocus = (target) => target.evaluate((element) => element === document.activeElement)

async function tabTo(page, target) {
  const stop = await target.elementHandle()
  const behind = await stop.evaluate((element) => Boolean(document.activeElement.compareDocumentPosition(element) & Node.DOCUMENT_POSITION_PRECEDING))
  for (let tabs = 0; !(await hasFocus(stop)); tabs++) {
    assert.ok(tabs < TABS_LIMIT, `the keyboard does not reach ${target}`)
    await page.keyboard.press(behind ? 'Shift+Tab' : 'Tab')
  }
}

async function drive(page, running, step) {
  const press = async (target, key = 'Enter') => {
    await tabTo(page, target)
    await page.keyboard.press(key)
  }
  const button = (name) => page.getByRole('button', { name, exact: true })
  const row = (name) => page.getByRole('table', { name: 'The map as a table' }).getByRole('row', { name: new RegExp(`^${name} `) })
  const settledAt = (name, text) => page.getByRole('group', { name: `The chat as ${name} sees it` }).getByText(`${text} (settled)`).waitFor()

  await page.getByText(/is the host and puts the messages in order/).waitFor()
  await page.getByRole('button', { name: 'The host dies' }).waitFor()
  for (const part of ['.map', '.stories', '.counters']) {
    const { y, height } = await page.locator(part).boundingBox()
    assert.ok(y + height <= 720, `${part} needs scrolling in a window of 1280 by 720`)
  }

  step('lab: a real message travels over the map, and members stay put for who wants no motion')
  await press(page.getByRole('checkbox', { name: 'Small talk' }), 'Space')
  const { host, members } = await running.call('state')
  const [writer, reader] = members.map(({ name }) => name).filter((name) => name !== host)
  const write = async (text) => {
    await tabTo(page, page.getByRole('textbox', { name: `Write as ${writer}` }))
    await page.keyboard.insertText(text)
    await page.keyboard.press('Enter')
  }
  await Promise.all([page.waitForFunction(() => document.querySelector('.map-dot') !== null), write('<b>before</b>')])
  await settledAt(reader, '<b>before</b>')
  await page.emulateMedia({ reducedMotion: 'reduce' })
  await page.waitForFunction(() => document.querySelector('.map-dot') === null)

  step('lab: the host is killed, and the chat goes on')
  await press(button(`Kill ${host}`))
  await row(host).getByText('killed').waitFor()
  assert.ok(await hasFocus(button(`Revive ${host}`)), 'the focus has left the button')
  await page.getByText(new RegExp(`^(?!${host})\\w+ is the host and puts`)).waitFor()
  await page.waitForFunction(() => {
    const [map, centre] = ['.map', '.spot-host .avatar'].map((part) => document.querySelector(part)?.getBoundingClientRect())
    return centre && Math.hypot(centre.left + centre.right - map.left - map.right, centre.top + centre.bottom - map.top - map.bottom) < 4 // the new host is in the centre
  })
  await write('after')
  await settledAt(reader, 'after')
  assert.equal(await page.locator('.map-dot').count(), 0, 'dots move although motion is reduced')
  assert.deepEqual(await axe(page, 'host killed'), [])
  await press(button(`Revive ${host}`))
  await settledAt(host, 'after')

  step('lab: a story plays')
  await press(page.getByRole('button', { name: 'The host dies' }))
  await page.getByText('All checks held.').waitFor()
  const { story, counters } = await running.call('state')
  assert.deepEqual(await page.getByRole('log', { name: 'The story' }).locator('p').allTextContents(), story.steps.map(({ text }) => text))
  await until('the counters are the lab’s', async () => (await page.locator('.counter dd').allTextContents()).join() === `${counters.settled},0,0,0`)

  step('lab: a city, a delay and a split reach the lab')
  const tab = (name) => page.getByRole('tab', { name })
  await press(tab('Stories'), 'ArrowRight')
  await press(page.getByRole('combobox', { name: 'City of Ann' }), 'ArrowDown')
  await row('Ann').getByText('Amsterdam').waitFor()
  await press(tab('Cities'), 'ArrowRight')
  await press(page.getByRole('slider', { name: 'Delay, each way' }), 'ArrowRight')
  await page.keyboard.press('ArrowRight')
  await row('Ann').getByText('Bo: 20 ms delay').waitFor()
  await page.emulateMedia({ colorScheme: 'dark' })
  assert.deepEqual(await axe(page, 'links, dark'), [])
  await press(tab('Links'), 'ArrowRight')
  await press(button('Split the network'))
  await page.getByText(/^Cut off: /).waitFor()

  step('lab: the page says that the lab has ended')
  await running.stop()
  await page.getByText(/The lab has ended/).waitFor()
}

test.use({ guests: [], lobby: false })

test('lab', async ({ browser, nodes, watch, step }) => {
  await nodes.kill('alice') // the lab has nodes of its own
  const page = await (await browser.newContext({ viewport: { width: 1280, height: 720 }, locale: 'en-GB' })).newPage()
  page.setDefaultTimeout(90_000)
  watch(page, 'lab')
  const running = await startLab(process.env.DEMES_BIN)
  try {
    await page.goto(running.url)
    await drive(page, running, step)
  } finally {
    await running.stop()
  }
})

// An everyday scene and the sandbox of mini apps in WebKit. It is the nearest to Safari that runs on Linux, and has no WebRTC.
import assert from 'node:assert/strict'
import { exits, INSIDE, tries, ways, WORKER } from '../fixtures/escape.mjs'
import { until } from '../fixtures/member.mjs'
import { outside } from '../fixtures/outside.mjs'
import { poseAsClosed, send, startChat } from '../fixtures/running.mjs'
import { ENTER } from '../fixtures/webdriver.mjs'
import { test } from '../fixtures/test.ts'

const FIELD = '//*[@aria-label="Message" and (self::textarea or @role="textbox")]'
const row = (text) => `//*[@role="log"]//*[contains(concat(" ", @class, " "), " message ")][contains(., "${text}")]`
const button = (name) => `//button[starts-with(normalize-space(.), "${name}") or starts-with(@aria-label, "${name}")]`

async function everyday({ page, bob, id, url, step }) {
  step('webkit: signs in, writes and reads')
  await page.goto(url)
  await page.find(FIELD)
  await page.evaluate(() => {
    window.problems = []
    for (const type of ['error', 'unhandledrejection', 'securitypolicyviolation']) {
      addEventListener(type, (event) => window.problems.push(String(event.message ?? event.reason ?? event.violatedDirective)))
    }
  })
  await page.type(FIELD, `hello from WebKit${ENTER}`)
  await page.find(`${row('hello from WebKit')}[contains(@class, "is-settled")]`)
  await until('bob has it', async () => (await bob.call('GET', `/chats/${id}/messages`)).messages.some(({ text }) => text === 'hello from WebKit'))
  await bob.call('POST', `/chats/${id}/messages`, { text: 'an answer with <b>no markup</b>' })
  await page.find(row('an answer with <b>no markup</b>'))
  assert.deepEqual(await page.evaluate(() => window.problems), [])
  step('webkit: stays signed in')
  await page.reload()
  await page.find(row('an answer with'))
}

async function sandbox({ page, bob, id, url, step }) {
  const { origin } = new URL(url)
  const { got, addresses: [to] } = await outside()
  const run = async (name, them, isOver) => {
    const files = { 'index.html': '<!doctype html><body><script src="evil.js"></script>', 'evil.js': tries(them), 'inside.js': INSIDE, 'worker.js': WORKER, 'idle.js': '' }
    const said = await send({ bob, id, caption: name, files })
    await page.evaluate(poseAsClosed)
    await page.click(row(name) + button('Start'))
    await page.find('//iframe')
    await until(`${name} has tried everything`, async () => (await said()).includes('done') || await isOver?.())
    await page.click(`//*[@role="dialog"]${button('Close')}`)
    await until('the app is closed', () => page.evaluate(() => document.querySelector('[role=dialog]') === null))
    return said()
  }
  await page.evaluate(() => {
    localStorage.setItem('secret', 'of the page')
    document.cookie = 'secret=of-the-page'
  })
  const all = ways({ ...to, origin, other: origin, chat: id })
  step(`webkit: a hostile app tries ${Object.keys(all).length} ways out`)
  assert.deepEqual(await run('a riddle', all), ['done'])
  for (const [name, code] of Object.entries(exits(to))) {
    step(`webkit: a hostile app tries to leave by ${name}`)
    await run(name, { [name]: code }, () => page.evaluate(() => document.body.innerText.includes('has left its own pages')))
  }
  assert.deepEqual(got.bytes, [], 'something has left the browser')
  assert.equal((await page.windows()).length, 1, 'a window opened')
  const { cookie, at, text } = await page.evaluate(() => ({ cookie: document.cookie, at: location.origin, text: document.body.innerText }))
  assert.deepEqual([at, /planted/.test(cookie), text.includes('written by an app')], [origin, false, false])
}

test.use({ guests: ['bob'] })

test('safari', { tag: '@webkit' }, async ({ browser: page, nodes, step }) => {
  const scene = { page, ...await startChat(nodes), url: nodes.urls.alice, step }
  await everyday(scene)
  await sandbox(scene)
})

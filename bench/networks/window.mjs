// A page that stays open while a scene plays (window_linux.go).
// Each line of its input is an action and a text. It answers with "ok", or with what went wrong.
import { createInterface } from 'node:readline'
import { launch, watch } from '../../web/e2e/fixtures/browser.mjs'
import { composer, row, say, settled } from '../../web/e2e/fixtures/page.mjs'

const PATIENT_MS = 120_000

const problems = []
const actions = {
  ready() {},
  async open(page, url) {
    await page.goto(url)
    await composer(page).waitFor()
  },
  read: (page, text) => row(page, text).waitFor(),
  write: say,
  settled,
  check() {
    if (problems.length > 0) throw new Error(problems.join('; '))
  },
}

const browser = await launch()
try {
  const page = await browser.newPage({ viewport: { width: 1280, height: 800 }, locale: 'en-GB' })
  page.setDefaultTimeout(PATIENT_MS)
  watch(page, 'page', problems)
  for await (const line of createInterface({ input: process.stdin })) {
    const [action, ...words] = line.split(' ')
    await actions[action](page, words.join(' '))
    console.log('ok')
  }
} catch (error) {
  console.log(error.message.replaceAll('\n', ' '))
} finally {
  await browser.close()
}

// A browser on one computer of `go run ./bench networks`, which starts this file there:
//   node networks.mjs '{"url": "http://…#code=…", "read": "a text", "write": "another", "paths": {"Ann": "direct"}}'
// After each step it prints a line that says what works.
import { launch, watch } from '../fixtures/browser.mjs'
import { composer, openAdvanced, row, say, settled } from '../fixtures/page.mjs'

const SOON_MS = 30_000

const { url, read, write, paths } = JSON.parse(process.argv[2])
const problems = []
const browser = await launch()
console.log('it starts')
try {
  const page = await browser.newPage({ viewport: { width: 1280, height: 800 }, locale: 'en-GB' })
  page.setDefaultTimeout(SOON_MS)
  watch(page, 'page', problems)
  await page.goto(url)
  await composer(page).waitFor()
  console.log('the page signs in and shows the chat')
  await row(page, read).waitFor()
  console.log('it shows a message of the other home')
  await say(page, write)
  await settled(page, write)
  console.log('a message written there settles')
  await openAdvanced(page)
  await page.locator('summary', { hasText: 'Connection' }).click()
  for (const [name, path] of Object.entries(paths)) {
    const member = page.locator('.paths > div').filter({ has: page.locator('dt', { hasText: name }) })
    // oxlint-disable-next-line no-await-in-loop
    await member.locator('dd', { hasText: path }).waitFor()
    console.log(`it says how ${name} is reached: ${path}`)
  }
  if (problems.length > 0) throw new Error(problems.join('; '))
} catch (error) {
  console.error(error.message)
  process.exitCode = 1
} finally {
  await browser.close()
}

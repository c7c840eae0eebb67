// The browser app caches the file of the browser's language with its site, and those of no other.
import assert from 'node:assert/strict'
import { launch } from '../../fixtures/browser.mjs'
import { startSite, WEBAPP_TEST } from '../../fixtures/webapp/site.mjs'
import { test } from '../../fixtures/webapp/test.ts'
import { eventually, newVisitor, startChat } from '../../fixtures/webapp/visitor.mjs'

test('it starts in the browser’s language without its site', { tag: '@chromium' }, async ({ nodes, watch }) => {
  const site = await startSite(nodes)
  const browser = await launch(...WEBAPP_TEST.flags, '--lang=de', '--accept-lang=de')
  try {
    const page = await newVisitor(browser, 'Ben', watch, { locale: 'de' })
    await page.addInitScript(() => sessionStorage.getItem('is German') ?? localStorage.setItem('language', 'en')) // the steps name English buttons
    await startChat(page, site.home, 'Ben', 'Diary')
    await eventually('the site is cached', () => page.evaluate(async () => (await navigator.serviceWorker.getRegistration())?.active?.state === 'activated'))
    assert.deepEqual([...new Set(site.requested.filter((address) => address.includes('/words-')))], ['/assets/words-de.json'])

    site.stop()
    await page.evaluate(() => {
      sessionStorage.setItem('is German', 'yes')
      localStorage.removeItem('language')
    })
    await page.reload()
    await page.getByRole('textbox', { name: 'Nachricht', exact: true }).waitFor()
  } finally {
    await browser.close()
  }
})

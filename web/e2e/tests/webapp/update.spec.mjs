// A server and its phones are updated from the last release, whose program and app are in the folder DEMES_LAST_RELEASE.
import { expect } from '@playwright/test'
import { row, say } from '../../fixtures/page.mjs'
import { missingForHosting, newHosting, ORIGIN } from '../../fixtures/webapp/hosting.mjs'
import { close, found } from '../../fixtures/webapp/phones.mjs'
import { WEBAPP_TEST } from '../../fixtures/webapp/site.mjs'
import { eventually, join, newVisitor } from '../../fixtures/webapp/visitor.mjs'
import { test } from '../../fixtures/webapp/test.ts'

const LAST_RELEASE = process.env.DEMES_LAST_RELEASE
const missingRelease = LAST_RELEASE === undefined ? 'needs the last release: go run ./.ci/releases FOLDER, and set DEMES_LAST_RELEASE' : undefined

test.use({
  missing: WEBAPP_TEST.missing ?? missingForHosting() ?? missingRelease,
  async nodes({ program }, use) {
    const hosting = await newHosting(program)
    await use(hosting)
    hosting.close()
  },
})

const hasUpdate = (page) => page.evaluate(async () => (await navigator.serviceWorker.ready).waiting !== null)

/** Opens the old app until it has fetched the new one, and then opens that. */
async function opensTwice(page, whileOld) {
  await page.goto(ORIGIN)
  await row(page, 'Hello Ben').waitFor()
  await whileOld()
  await eventually('the new app is fetched', () => hasUpdate(page))
  await close(page)
  await page.goto(ORIGIN)
}

test('after its server’s update, a phone gets the new app and sends what it wrote in the old one', { tag: '@chromium' }, async ({ adoptBrowser, nodes, step, watch }) => {
  const browser = adoptBrowser(await nodes.startBrowser())
  const [ana, ben] = await Promise.all(['Ana', 'Ben'].map((name) => newVisitor(browser, name, watch)))
  const oldServer = await nodes.startServerOf(LAST_RELEASE, 'box')
  await nodes.awaitCertificate()
  step('update: Ana and Ben chat with the last release')
  await join(ben, await found(oldServer, ana), 'Ben')
  await say(ana, 'Hello Ben')
  await row(ben, 'Hello Ben').waitFor()
  await close(ben)
  await say(ana, 'Waits at the old server')
  await ana.getByRole('status').getByText(/You can close DeMes\./u).waitFor()

  step('update: the server is replaced, while Ana writes')
  await oldServer.kill()
  await say(ana, 'Written without a server')
  await close(ana)
  await nodes.startServer('box')
  await nodes.awaitCertificate()

  step('update: each phone gets the new app')
  await opensTwice(ana, () => say(ana, 'From Ana’s old app'))
  await opensTwice(ben, () => say(ben, 'From Ben’s old app'))
  await say(ben, 'From the new app')
  for (const page of [ana, ben]) {
    for (const text of ['Waits at the old server', 'Written without a server', 'From Ana’s old app', 'From Ben’s old app', 'From the new app']) {
      await expect(row(page, text)).toHaveCount(1)
    }
    await expect(page.getByText(/update DeMes|newer DeMes/u)).toHaveCount(0)
    expect(await hasUpdate(page)).toBe(false)
  }
})

// The list of chats on a small phone, and how that phone starts again once it is removed.
import { expect } from '@playwright/test'
import { missingForHosting, newHosting } from '../../fixtures/webapp/hosting.mjs'
import { found, startScene } from '../../fixtures/webapp/phones.mjs'
import { WEBAPP_TEST } from '../../fixtures/webapp/site.mjs'
import { test } from '../../fixtures/webapp/test.ts'
import { button, join, look, reach } from '../../fixtures/webapp/visitor.mjs'

test.use({
  missing: WEBAPP_TEST.missing ?? missingForHosting(),
  async nodes({ program }, use) {
    const hosting = await newHosting(program)
    await use(hosting)
    hosting.close()
  },
})

const SMALL = { width: 375, height: 667 }

async function expectRoomyList(page, hint) {
  await expect(page.locator('.me-hint > *')).toHaveText([hint])
  const { height } = await page.locator('.list-body').boundingBox()
  expect(height).toBeGreaterThan(SMALL.height / 2)
}

async function openDevices(page) {
  await button(page, /your profile and settings/u).click()
  await page.getByRole('menuitem', { name: /^Settings/u }).click()
  await page.getByRole('dialog').getByText('Devices', { exact: true }).first().click()
}

/** Counts what the browser app has stored, apart from its program. */
const countStored = (page) => page.evaluate(async () => {
  const files = await Array.fromAsync((await navigator.storage.getDirectory()).keys())
  const screens = await (await caches.open('demes last screen')).keys()
  return files.filter((name) => name === 'demes').length + screens.length + localStorage.length
})

test('the list keeps most of a phone’s screen, and a removed phone starts again', { tag: '@chromium' }, async ({ adoptBrowser, nodes, step, watch }) => {
  const { server, phones: [ana, ben, fresh] } = await startScene({ adoptBrowser, nodes, watch }, 'Ana', 'Ben', 'Fresh')
  await join(ben, await found(server, ana), 'Ben')
  await ben.setViewportSize(SMALL)

  step('removed: one hint shows, and the warning comes first')
  await button(ben, 'All chats').click()
  await expectRoomyList(ben, /This browser may delete your chats/u)
  await look(ben, 'list warning')
  await button(ben, 'Dismiss').click()
  await expectRoomyList(ben, /Get notified about new messages/u)

  step('removed: Ben moves to a new phone')
  await ben.context().grantPermissions(['clipboard-read', 'clipboard-write'])
  await openDevices(ben)
  await button(ben, 'Move to a new phone').click()
  await button(ben, 'Copy link').click()
  await fresh.goto(await ben.evaluate(() => navigator.clipboard.readText()))
  await button(fresh.getByRole('dialog', { name: 'Move to this phone' }), 'Continue').click()
  await button(ben, 'They match').click()
  await ben.getByText(/^The new phone has your/u).waitFor()
  await button(ben, 'Finish, and remove this device').click()
  await ben.getByText(/^You have moved/u).waitFor()

  step('removed: the old phone starts again')
  await ben.reload()
  await ben.locator('.banners').getByRole('button', { name: 'Start again' }).or(ben.locator('.me-hint aside')).locator('visible=true').first().waitFor()
  await look(ben, 'removed phone')
  await button(ben, 'Start again').click()
  await look(ben, 'removed question')
  expect(await countStored(ben)).toBeGreaterThan(0)
  await button(ben, 'Delete and start again').click()
  await reach(ben, 'I already use DeMes')
  expect(await countStored(ben)).toBe(0)
})

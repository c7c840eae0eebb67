// Ben sends a large file from WebKit, which ends a page on a phone if that takes too much memory. DEMES_MB sets the size.
import { truncateSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect } from '@playwright/test'
import { memoryDuring, webKitPages } from '../../fixtures/memory.ts'
import { acceptServer, foundChat, freeOrigin, keeperLink, startKeeper } from '../../fixtures/webapp/ownServer.mjs'
import { test } from '../../fixtures/webapp/test.ts'
import { eventually } from '../../fixtures/webapp/visitor.mjs'
import { copySiteForWebKit, FILE_FLAGS } from '../../fixtures/webapp/webkitFiles.ts'
import { ENTER, type WEBKIT } from '../../fixtures/webdriver.mjs'

const FILE_MB = Number(process.env.DEMES_MB ?? 400)
const MAX_GROWTH_MB = 500
const FIELD = '//textarea[@aria-label="Message"]'

test.use({ flags: FILE_FLAGS })

test('webappLargeFile', { tag: '@webkit' }, async ({ browser, nodes, step }) => {
  const page = browser as unknown as Awaited<ReturnType<typeof WEBKIT.start>>
  const alice = await foundChat(nodes)
  await startKeeper(nodes, 'box', { origin: await freeOrigin(), link: keeperLink(nodes), site: copySiteForWebKit(join(nodes.folder, 'site')) })
  await acceptServer(alice, 'box')

  step('large file: Ben joins')
  await page.goto((await alice.call('POST', '/invites', {})).link)
  await page.click('//button[.="Join in this browser"]')
  await page.type('//input', `Ben${ENTER}`)
  await page.find(FIELD)
  await eventually('Ben is linked', async () => (await alice.memberNamed('Ben'))?.online)

  const path = join(nodes.folder, 'holiday.bin')
  writeFileSync(path, '')
  truncateSync(path, FILE_MB * 1e6)
  const { before, peak } = await memoryDuring(webKitPages(page.group ?? 0), async () => {
    step('large file: his node stores it')
    await page.type('//input[@type="file"]', path)
    await page.find('//*[@aria-label="Files to send"]')
    await page.type(FIELD, `The holiday${ENTER}`)
    await eventually('alice has the message', async () => (await alice.fileOf('The holiday'))?.size === FILE_MB * 1e6)
    step('large file: it goes to the server')
    await expect.poll(async () => (await alice.fileOf('The holiday')).keepers, { timeout: 0 }).toBe(1)
  })
  step(`large file: with ${FILE_MB} MB, the page grows from ${before} to ${peak} MB`)
  expect(peak - before).toBeLessThanOrEqual(MAX_GROWTH_MB)
})

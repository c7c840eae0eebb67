// Ben sends a large file from WebKit, which ends a page on a phone if that takes too much memory. Then he saves the chat.
// DEMES_MB sets the size.
import { execFileSync } from 'node:child_process'
import { readdirSync, statSync, truncateSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect } from '@playwright/test'
import { browserMemoryDuring, memoryDuring, processGroup, webKitPages } from '../../fixtures/memory.ts'
import { acceptServer, foundChat, freeOrigin, keeperLink, startKeeper } from '../../fixtures/webapp/ownServer.mjs'
import { test } from '../../fixtures/webapp/test.ts'
import { eventually } from '../../fixtures/webapp/visitor.mjs'
import { copySiteForWebKit, FILE_FLAGS } from '../../fixtures/webapp/webkitFiles.ts'
import { ENTER, type WEBKIT } from '../../fixtures/webdriver.mjs'

const FILE_MB = Number(process.env.DEMES_MB ?? 400)
const MAX_GROWTH_MB = 500
const MAX_SAVING_GROWTH_MB = 250
const FIELD = '//textarea[@aria-label="Message"]'

const item = (name: string) => `//*[@role="menuitem"][contains(., "${name}")]`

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

  step('large file: Ben saves the chat')
  /** A menu covers its items while it opens. */
  const click = (target: string) => expect(() => page.click(target)).toPass({ timeout: 60_000 })
  const download = () => readdirSync(page.home).map((name) => join(page.home, name)).find((file) => statSync(file).size > FILE_MB * 1e6)
  await click('//header//button[@aria-label="More"]')
  await click(item('Manage chat'))
  const saving = await browserMemoryDuring(processGroup(page.group ?? 0), async () => {
    await click(item('Save as a file'))
    await expect.poll(download, { timeout: 0 }).toBeDefined()
    await page.find('//button[.="Done"]')
  })
  step(`large file: saving the chat, with ${FILE_MB} MB: ${JSON.stringify(saving)}`)
  for (const part of Object.values(saving)) expect(part.peak - part.before).toBeLessThanOrEqual(MAX_SAVING_GROWTH_MB)
  execFileSync(process.env.DEMES_BIN ?? '', ['chat', 'verify', download() ?? ''])
})

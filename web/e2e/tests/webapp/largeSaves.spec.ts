// Ben has a large file in the browser app. He saves the chat and a backup, and restores that. DEMES_MB sets the size.
import { execFileSync } from 'node:child_process'
import { statSync, truncateSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { type Download, expect, type Page } from '@playwright/test'
import { launchProfile } from '../../fixtures/browser.mjs'
import { browserMemoryDuring, processesWith } from '../../fixtures/memory.ts'
import { row, say } from '../../fixtures/page.mjs'
import { acceptServer, foundChat, freeOrigin, keeperLink, startKeeper } from '../../fixtures/webapp/ownServer.mjs'
import { test } from '../../fixtures/webapp/test.ts'
import { button, chatMenu, choose, closeDialog, eventually, join as joinChat, newTab, openChat } from '../../fixtures/webapp/visitor.mjs'

const FILE_MB = Number(process.env.DEMES_MB ?? 300)
const MAX_GROWTH_MB = { page: 200, others: 200 }
/** A fresh node's heap also grows for the backup's key, which takes 64 MiB to derive. */
const MAX_RESTORING_GROWTH_MB = { page: 330, others: 200 }
const PASSPHRASE = 'correct horse battery staple'

async function downloadOf(page: Page, begin: () => Promise<void>): Promise<Download> {
  const [download] = await Promise.all([page.waitForEvent('download'), begin()])
  return download
}

const saveChat = (page: Page) => downloadOf(page, () => chatMenu(page, 'Manage chat', 'Save as a file'))

async function stopsDownloads(page: Page, step: (words: string) => void) {
  step('large saves: cancelling in the page leaves no partial file')
  const first = await saveChat(page)
  await button(page.getByRole('dialog'), 'Cancel').click()
  expect(await first.failure()).not.toBeNull()

  step('large saves: the page reports a download that is cancelled in the browser')
  await (await saveChat(page)).cancel()
  await expect(page.getByRole('dialog').getByRole('alert')).toContainText('wasn’t saved')
}

test('webappLargeSaves', { tag: '@chromium' }, async ({ nodes, step, watch, adoptBrowser }) => {
  /** A private window would hold the node's files in memory. */
  async function openProfile(name: string) {
    const folder = join(nodes.folder, name)
    const context = await launchProfile(folder, { locale: 'en-GB' })
    const browser = context.browser()
    if (browser !== null) adoptBrowser(browser)
    const page: Page = await newTab(context, name, watch)
    async function measure(what: string, work: () => Promise<unknown>, allowed = MAX_GROWTH_MB) {
      step(`large saves: ${what}`)
      const memory = await browserMemoryDuring(processesWith(`--user-data-dir=${folder}`), work)
      step(`large saves: ${what}, with ${FILE_MB} MB: ${JSON.stringify(memory)}`)
      for (const part of ['page', 'others'] as const) expect.soft(memory[part].peak - memory[part].before, `${what}: ${part}`).toBeLessThanOrEqual(allowed[part])
    }
    return { page, measure }
  }

  const alice = await foundChat(nodes)
  const origin = await freeOrigin()
  await startKeeper(nodes, 'box', { origin, link: keeperLink(nodes) })
  await acceptServer(alice, 'box')
  const { page: ben, measure } = await openProfile('ben')
  await joinChat(ben, (await alice.call('POST', '/invites', {})).link, 'Ben')
  await eventually('Ben is linked', async () => (await alice.memberNamed('Ben'))?.online)

  const path = join(nodes.folder, 'holiday.bin')
  writeFileSync(path, '')
  truncateSync(path, FILE_MB * 1e6)
  await measure('sending', async () => {
    await ben.locator('input[type=file]').setInputFiles(path)
    await say(ben, 'The holiday')
    await eventually('alice has the message', () => alice.fileOf('The holiday'))
  })
  await eventually('the server has the file', async () => (await alice.fileOf('The holiday'))?.keepers === 1)
  await ben.reload() // the garbage of sending would hide a growth
  await eventually('Ben is linked again', () => ben.getByText(/is online$/u).isVisible())

  let [zip, backup] = ['', '']
  await measure('saving the chat', async () => { zip = await (await saveChat(ben)).path() })
  await button(ben.getByRole('dialog'), 'Done').click()
  expect(statSync(zip).size).toBeGreaterThan(FILE_MB * 1e6)
  execFileSync(process.env.DEMES_BIN ?? '', ['chat', 'verify', zip])

  await button(ben, /your profile/u).click()
  await ben.getByRole('menuitem', { name: 'Settings' }).click()
  await ben.getByRole('dialog').getByText(/^Backup/u).first().click()
  await button(ben, 'Save a backup').click()
  await ben.getByLabel('Passphrase for the backup').fill(PASSPHRASE)
  await ben.getByLabel('Repeat passphrase').fill(PASSPHRASE)
  await measure('a backup', async () => { backup = await (await downloadOf(ben, () => button(ben, 'Save file').click())).path() })
  await ben.getByText(/^Last backup/u).waitFor()
  expect(statSync(backup).size).toBeGreaterThan(FILE_MB * 1e6)
  await closeDialog(ben)
  await stopsDownloads(ben, step)
  await ben.close()

  const { page: next, measure: measureNext } = await openProfile('next')
  await next.goto(origin)
  await choose(next, 'I already use DeMes')
  await next.getByLabel('Or a backup or account file').setInputFiles(backup)
  await next.getByLabel('Passphrase for the file').fill(PASSPHRASE)
  await measureNext('restoring', () => Promise.all([next.waitForEvent('framenavigated'), button(next, 'Continue').click()]), MAX_RESTORING_GROWTH_MB)
  await openChat(next, 'Family')
  await row(next, 'The holiday').waitFor()
})

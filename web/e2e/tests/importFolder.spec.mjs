// An unpacked export that is larger than an import can be.
import assert from 'node:assert/strict'
import { mkdirSync, rmSync, truncateSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { axe } from '../fixtures/axe.mjs'
import { member } from '../fixtures/member.mjs'
import { log } from '../fixtures/page.mjs'
import { test } from '../fixtures/test.ts'

const PICTURE = Buffer.from('R0lGODlhAQABAIAAAAuAWAAAACwAAAAAAQABAAACAkQBADs=', 'base64')
const LONG_NAME = `${'Großmutters Geburtstag '.repeat(6)}.gif`

function writeExport(folder) {
  mkdirSync(folder, { recursive: true })
  writeFileSync(join(folder, '_chat.txt'), `[13.01.24, 09:00:00] Mum: <attached: ${LONG_NAME}>\n[13.01.24, 09:01:00] Dad: <attached: wedding.mp4>\n[13.01.24, 09:02:00] Mum: lovely\n`)
  writeFileSync(join(folder, LONG_NAME), PICTURE)
  writeFileSync(join(folder, 'wedding.mp4'), '')
  truncateSync(join(folder, 'wedding.mp4'), 2.1e9)
}

test.use({ guests: [], lobby: false })

test('importFolder', async ({ browser, nodes, watch }, info) => {
  const folder = info.outputPath('WhatsApp Chat - Family')
  writeExport(folder)
  await member(nodes.urls.alice).call('POST', '/chats', { title: 'Family' })
  const page = await (await browser.newContext({ viewport: { width: 390, height: 800 }, locale: 'en-GB', colorScheme: 'dark' })).newPage()
  page.setDefaultTimeout(120_000)
  watch(page, 'alice')
  await page.goto(nodes.urls.alice)
  await page.getByRole('button', { name: 'Import from WhatsApp or Telegram' }).click()
  const dialog = page.getByRole('dialog')
  const choosing = page.waitForEvent('filechooser')
  await dialog.getByRole('button', { name: 'Choose a folder' }).click()
  await (await choosing).setFiles(folder)

  await dialog.getByText('3 messages from WhatsApp').waitFor()
  await dialog.getByRole('button', { name: 'Files that don’t fit: 1 (2.1 GB)' }).click()
  await dialog.getByText('wedding.mp4').waitFor()
  assert.deepEqual(await axe(page, 'the files that do not fit'), [])
  if (process.env.SHOTS) await page.screenshot({ path: `${process.env.SHOTS}/over-limit.png` })
  await dialog.getByRole('button', { name: 'Import', exact: true }).click()
  await log(page).getByText('lovely').waitFor()
  await log(page).getByText('wedding.mp4').waitFor()
  await log(page).locator('img').first().evaluate((photo) => photo.decode())
  rmSync(folder, { recursive: true })
})

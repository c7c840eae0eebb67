// Imports a generated WhatsApp export in the browser app, and prints the time and Chromium's memory for each step. Linux only.
// Usage: [MESSAGES=50000] [DEMES_MB=500] DEMES_BIN=PROGRAM DEMES_SITE=FOLDER npm run import-memory
import { statSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { launchProfile } from '../fixtures/browser.mjs'
import { browserMemoryDuring, processesWith } from '../fixtures/memory.ts'
import { realNodes } from '../fixtures/nodes.mjs'
import { log } from '../fixtures/page.mjs'
import { acceptServer, foundChat, freeOrigin, keeperLink, startKeeper } from '../fixtures/webapp/ownServer.mjs'
import { button, chatMenu, join as joinChat, newTab, paintPhoto } from '../fixtures/webapp/visitor.mjs'
import { whatsAppExport } from '../fixtures/whatsAppExport.ts'

const MESSAGES = Number(process.env.MESSAGES ?? 50_000)
/** What a generated photo takes in the archive. */
const PHOTO_MB = 0.232
const PHOTOS = Math.ceil(Number(process.env.DEMES_MB ?? 500) / PHOTO_MB)
const LONG_MS = 1_800_000

const nodes = await realNodes(process.env.DEMES_BIN, { guests: [], lobby: false })
process.on('exit', nodes.close)
const alice = await foundChat(nodes)
await startKeeper(nodes, 'box', { origin: await freeOrigin(), link: keeperLink(nodes) })
await acceptServer(alice, 'box')

const folder = join(nodes.folder, 'ben')
const profile = await launchProfile(folder, { locale: 'en-GB', viewport: { width: 390, height: 800 } })
const page = await newTab(profile, 'ben', () => undefined)
await joinChat(page, (await alice.call('POST', '/invites', {})).link, 'Ben')
page.setDefaultTimeout(LONG_MS)

const path = join(nodes.folder, 'WhatsApp Chat - Family.zip')
writeFileSync(path, whatsAppExport({ messages: MESSAGES, photos: PHOTOS, jpeg: Buffer.from(await page.evaluate(paintPhoto), 'base64') }))
console.log(`${MESSAGES} messages with ${PHOTOS} photos, in ${Math.round(statSync(path).size / 1e6)} MB`)

async function measure(what: string, work: () => Promise<unknown>): Promise<void> {
  const start = performance.now()
  const { page: own, others } = await browserMemoryDuring(processesWith(`--user-data-dir=${folder}`), work)
  const seconds = Math.round((performance.now() - start) / 1000)
  console.log(`${what}: ${seconds} s; the page ${own.before} to ${own.peak} MB, the other processes ${others.before} to ${others.peak} MB`)
}

const dialog = page.getByRole('dialog')
await chatMenu(page, 'Manage chat', 'Import a chat')
await measure('looking at the export', async () => {
  await dialog.locator('input[type=file]:not([webkitdirectory])').setInputFiles(path)
  await dialog.getByText(/messages from WhatsApp/u).waitFor()
})
await measure('importing, until a photo shows', async () => {
  await button(dialog, 'Import').click()
  await dialog.waitFor({ state: 'detached' })
  await log(page).locator('.file-picture img').last().waitFor()
})
await measure('sharing', async () => {
  await button(log(page), 'Share').click()
  await button(dialog, 'Share').click()
  await dialog.waitFor({ state: 'detached' })
})
await profile.close()
process.exit()

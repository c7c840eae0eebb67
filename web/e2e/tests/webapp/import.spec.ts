// Ben brings the family's WhatsApp chat along on his phone, whose page is closed twice on the way.
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, type Page } from '@playwright/test'
import { log, row } from '../../fixtures/page.mjs'
import { acceptServer, foundChat, freeOrigin, keeperLink, startKeeper } from '../../fixtures/webapp/ownServer.mjs'
import { test } from '../../fixtures/webapp/test.ts'
import { button, chatMenu, choose, eventually, join as joinChat, look, newVisitor, openChat, openSettings, paintPhoto } from '../../fixtures/webapp/visitor.mjs'
import { whatsAppExport } from '../../fixtures/whatsAppExport.ts'

const PHONE = { viewport: { width: 390, height: 780 }, hasTouch: true }
/** The photos take 12 MB, so the import passes one checkpoint. */
const SIZE = { messages: 600, photos: 48 }
const PASSPHRASE = 'correct horse battery staple'
const SOON = { timeout: 180_000 }

type Fault = 'full disk' | 'stalled file' | 'stalled sharing'
interface Handle { write(bytes: Uint8Array, options: { at: number }): number }

/** Runs in the node's worker. The fault begins when 10 MB of a file's chunks have been written, and ends with the page. */
function inject(fault: Fault) {
  const scope = globalThis as unknown as { FileSystemSyncAccessHandle: { prototype: Handle } }
  const [handles, blobs, folders] = [scope.FileSystemSyncAccessHandle.prototype, Blob.prototype, FileSystemDirectoryHandle.prototype]
  const [write, read, open] = [handles.write, blobs.arrayBuffer, folders.getFileHandle]
  const never = new Promise<never>(() => undefined)
  let isLate = false
  handles.write = function (bytes, options) {
    const isChunk = bytes.length > 256 * 1024
    if (isChunk) isLate = options.at > 10e6
    if (isChunk && isLate && fault === 'full disk') throw new DOMException('', 'QuotaExceededError')
    return write.call(this, bytes, options)
  }
  blobs.arrayBuffer = function () { return isLate && fault === 'stalled file' ? never : read.call(this) }
  folders.getFileHandle = function (name, options) {
    const stallsNewFiles = isLate && fault === 'stalled sharing'
    return stallsNewFiles ? open.call(this, name).catch(() => never) : open.call(this, name, options)
  }
}

const setFault = (page: Page, fault: Fault) => page.workers().at(-1)?.evaluate(inject, fault)

async function showsPhoto(page: Page) {
  const photo = log(page).locator('.file-picture img').last()
  await expect.poll(() => photo.evaluate((image: HTMLImageElement) => image.naturalWidth), SOON).toBe(640)
}

async function finds(page: Page, word: string) {
  await chatMenu(page, 'Search messages')
  await page.getByRole('combobox', { name: 'Words in a message' }).fill(word)
  await expect(page.locator('.search-hit')).toHaveCount(1, SOON)
  await page.keyboard.press('Escape')
}

async function saveBackup(page: Page): Promise<string> {
  await button(page, 'All chats').click()
  await openSettings(page, 'Backup and recovery')
  await button(page, 'Save a backup').last().click()
  await page.getByLabel('Passphrase for the backup').fill(PASSPHRASE)
  await page.getByLabel('Repeat passphrase').fill(PASSPHRASE)
  const [download] = await Promise.all([page.waitForEvent('download'), button(page, 'Save file').click()])
  return download.path()
}

test('a phone imports a WhatsApp chat, shares it and restores it', { tag: '@chromium' }, async ({ browser, nodes, step, watch }) => {
  const alice = await foundChat(nodes)
  const origin = await freeOrigin()
  await startKeeper(nodes, 'box', { origin, link: keeperLink(nodes) })
  await acceptServer(alice, 'box')
  const ben: Page = await newVisitor(browser, 'ben', watch, PHONE)
  ben.on('dialog', (question) => void question.accept())
  await joinChat(ben, (await alice.call('POST', '/invites', {})).link, 'Ben')
  const cleo: Page = await newVisitor(browser, 'cleo', watch, PHONE)
  await joinChat(cleo, (await alice.call('POST', '/invites', {})).link, 'Cleo')
  const path = join(nodes.folder, 'WhatsApp Chat - Family.zip')
  writeFileSync(path, whatsAppExport({ ...SIZE, jpeg: Buffer.from((await ben.evaluate(paintPhoto)) ?? '', 'base64') }))
  const dialog = ben.getByRole('dialog')
  const input = dialog.locator('input[type=file]:not([webkitdirectory])')
  const imported = ben.getByRole('group', { name: /^Imported from WhatsApp/u, includeHidden: true })

  step('import: a file that is cut short')
  await chatMenu(ben, 'Manage chat', 'Import a chat')
  await input.setInputFiles({ name: 'WhatsApp Chat.zip', mimeType: 'application/zip', buffer: readFileSync(path).subarray(0, 1e6) })
  await dialog.getByText(/It is damaged or cut short/u).waitFor()

  step('import: a full disk')
  await input.setInputFiles(path)
  await dialog.getByText('600 messages from WhatsApp').waitFor()
  await dialog.getByLabel('Share it with the members').check()
  await look(ben, 'import found')
  await setFault(ben, 'full disk')
  await ben.setViewportSize({ width: 1100, height: 780 }) // here the dialog shrinks away from under the second click
  await button(dialog, 'Import').dblclick({ delay: 50 })
  await dialog.getByText(/The disk is full/u).waitFor()
  await ben.setViewportSize(PHONE.viewport)
  await expect(imported).toHaveCount(0)

  step('import: the page is closed halfway')
  await ben.reload()
  await chatMenu(ben, 'Manage chat', 'Import a chat')
  await input.setInputFiles(path)
  await dialog.getByLabel('Share it with the members').check()
  await setFault(ben, 'stalled file')
  await button(dialog, 'Import').dblclick()
  const bar = dialog.getByRole('progressbar', { name: 'Importing…' })
  await expect.poll(async () => Number(await bar.getAttribute('value')), SOON).toBeGreaterThan(0.8)
  await look(ben, 'import running')
  await ben.reload()
  await dialog.getByText(/is paused\.$/u).waitFor()
  await look(ben, 'import paused')
  await expect(imported).toHaveCount(0)

  step('import: it goes on, and the page is closed again before it is shared')
  await setFault(ben, 'stalled sharing')
  await input.setInputFiles(path)
  await dialog.getByRole('progressbar', { name: 'Sharing…' }).waitFor()
  await ben.reload()
  await dialog.getByText('The members don’t have them yet.').waitFor()
  await look(ben, 'import unshared')
  await button(dialog, 'Continue').dblclick()
  await dialog.waitFor({ state: 'detached' })
  await expect(imported).toHaveCount(1)
  await showsPhoto(ben)
  await look(ben, 'import done')
  await finds(ben, 'no177')

  step('import: the members get it once')
  const shared = async () => (await alice.call('GET', '/imports')).imports.map(({ messages, files }: Record<string, number>) => ({ messages, photos: files }))
  await expect.poll(shared, SOON).toEqual([SIZE])
  await showsPhoto(cleo)
  await cleo.close()

  step('import: a backup has it')
  const backup = await saveBackup(ben)
  await ben.close()
  const next: Page = await newVisitor(browser, 'next', watch, PHONE)
  await next.goto(origin)
  await choose(next, 'I already use DeMes')
  await next.getByLabel('Or a backup or account file').setInputFiles(backup)
  await next.getByLabel('Passphrase for the file').fill(PASSPHRASE)
  await Promise.all([next.waitForEvent('framenavigated'), button(next, 'Continue').click()])
  await openChat(next, 'Family')
  await showsPhoto(next)
  await expect(next.getByText('public servers')).toHaveCount(0)

  step('import: it is deleted')
  await button(log(next), 'Delete').click()
  await button(next.getByRole('dialog'), 'Delete for me').click()
  await eventually('the import is gone', async () => (await row(next, 'no599').count()) === 0)
})

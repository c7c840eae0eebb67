// Ben uses the browser app on an iPhone's Home Screen, as far as Chromium can play one.
import { expect, type Page } from '@playwright/test'
import { say } from '../../fixtures/page.mjs'
import { limitCanvases, onHomeScreen, userAgentOf } from '../../fixtures/webapp/iphone.ts'
import { acceptServer, foundChat, freeOrigin, keeperLink, startKeeper } from '../../fixtures/webapp/ownServer.mjs'
import { test } from '../../fixtures/webapp/test.ts'
import { button, chatMenu, closeDialog, eventually, heading, join, look, newTab, openSettings } from '../../fixtures/webapp/visitor.mjs'

const PHONE = { locale: 'en-GB', viewport: { width: 390, height: 800 } }
const PASSPHRASE = 'seven green geese fly over the pond'

/** Runs in a page: returns a JPEG of coloured noise, which compresses badly, in base64. */
function paintNoise({ width, height, grain }: { width: number; height: number; grain: number }): string {
  const noise = Object.assign(document.createElement('canvas'), { width: width / grain, height: height / grain })
  const samples = Uint8ClampedArray.from({ length: 4 * noise.width * noise.height }, (_, at) => (at % 4 === 3 ? 255 : Math.random() * 200))
  noise.getContext('2d')?.putImageData(new ImageData(samples, noise.width), 0, 0)
  const canvas = Object.assign(document.createElement('canvas'), { width, height })
  canvas.getContext('2d')?.drawImage(noise, 0, 0, width, height)
  return canvas.toDataURL('image/jpeg', 0.9).split(',')[1] ?? ''
}

const sharedNames = (page: Page) => page.evaluate(() => sheet.files.map(({ name }) => name))

/** Runs in a page: returns the brightest sample in the middle of the last shared picture. */
async function brightestOfShared(): Promise<number> {
  const pen = new OffscreenCanvas(1, 1).getContext('2d')
  pen?.drawImage(await createImageBitmap(sheet.files.at(-1) as Blob, { resizeWidth: 1, resizeHeight: 1, resizeQuality: 'high' }), 0, 0)
  return Math.max(...(pen?.getImageData(0, 0, 1, 1).data.slice(0, 3) ?? [255]))
}

test('webappIphone', { tag: '@chromium' }, async ({ browser, context, nodes, step, watch }) => {
  const painter = await context.newPage()
  const picture = async (name: string, size: Parameters<typeof paintNoise>[0]) => ({ name, mimeType: 'image/jpeg', buffer: Buffer.from(await painter.evaluate(paintNoise, size), 'base64') })
  const alice = await foundChat(nodes)
  await startKeeper(nodes, 'box', { origin: await freeOrigin(), link: keeperLink(nodes) })
  await acceptServer(alice, 'box')
  const { link } = await alice.call('POST', '/invites', {})

  step('iphone: an older iOS is refused before it joins')
  const old = await newTab(await browser.newContext({ ...PHONE, userAgent: userAgentOf('18.3') }), 'old', watch)
  await old.goto(link)
  await heading(old, 'DeMes needs iOS 18.4 or newer').waitFor()
  await look(old, 'old ios')
  await old.close()

  const phone = await browser.newContext({ ...PHONE, userAgent: userAgentOf('18.4') })
  await phone.addInitScript(onHomeScreen)
  await phone.addInitScript(limitCanvases, 4096 ** 2)
  const ben: Page = await newTab(phone, 'ben', watch)
  const downloads: string[] = []
  ben.on('download', (one) => downloads.push(one.suggestedFilename()))
  await join(ben, link, 'Ben')
  await eventually('Ben is linked', async () => (await alice.memberNamed('Ben'))?.online)
  async function send(file: Awaited<ReturnType<typeof picture>>) {
    await ben.locator('input[type=file]').setInputFiles(file)
    await say(ben, file.name)
    await eventually('alice has the photo', () => alice.fileOf(file.name))
    return alice.fileOf(file.name)
  }

  step('iphone: a detailed photo keeps its size')
  expect((await send(await picture('gravel.jpg', { width: 3000, height: 2000, grain: 2 }))).width).toBeGreaterThanOrEqual(1600)

  step('iphone: a panorama is not white, and is saved through the sheet')
  await send(await picture('panorama.jpg', { width: 16_000, height: 3600, grain: 40 }))
  await button(ben, /^Open picture .?panorama/u).click()
  await button(ben.getByRole('dialog'), /^Save/u).click()
  await expect.poll(() => sharedNames(ben)).toEqual(['panorama.jpg'])
  expect(await ben.evaluate(brightestOfShared)).toBeLessThan(200)
  await closeDialog(ben)

  step('iphone: a saved chat that comes too late for its tap waits for another')
  await ben.evaluate(() => void (sheet.isLate = true))
  await chatMenu(ben, 'Manage chat', 'Save as a file')
  const ready = ben.getByRole('dialog', { name: 'Your file is ready' })
  await button(ready, 'Save').dblclick()
  await button(ben, 'Done').click()
  expect(await sharedNames(ben)).toHaveLength(2)

  step('iphone: a backup counts only once the sheet has taken it')
  await button(ben, 'All chats').first().click()
  await openSettings(ben, 'Backup and recovery')
  await button(ben, 'Save a backup').click()
  await ben.getByLabel('Passphrase for the backup').fill(PASSPHRASE)
  await ben.getByLabel('Repeat passphrase').fill(PASSPHRASE)
  await ben.evaluate(() => Object.assign(sheet, { isLate: true, answer: 'cancel' }))
  await button(ben, 'Save file').click()
  await button(ready, 'Save').click()
  await look(ben, 'file is ready')
  await expect(ben.getByText(/^Last backup/u)).toHaveCount(0)
  await ben.evaluate(() => void (sheet.answer = 'save'))
  await button(ready, 'Save').click()
  await ben.getByText(/^Last backup/u).waitFor()
  expect((await sharedNames(ben)).at(-1)).toMatch(/\.demes-backup$/u)
  await closeDialog(ben)

  step('iphone: a tapped notification navigates the open app to its chat')
  await ben.evaluate((chat) => location.assign(`/#chat=${chat}`), (await alice.call('GET', '')).id)
  await ben.getByRole('log', { name: 'Messages' }).waitFor()

  step('iphone: a profile still opens on an older iOS')
  await phone.addInitScript((userAgent) => Object.defineProperty(navigator, 'userAgent', { value: userAgent }), userAgentOf('17.7'))
  await ben.reload()
  await button(ben, /^Open picture .?panorama/u).waitFor()
  expect(downloads).toEqual([])
})

// Ben sends a photo of 12 megapixels from a phone's screen, in a chat with a server.
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect } from '@playwright/test'
import { memoryDuring } from '../../fixtures/memory.ts'
import { say } from '../../fixtures/page.mjs'
import { photo } from '../../fixtures/photo.mjs'
import { acceptServer, foundChat, freeOrigin, keeperLink, startKeeper } from '../../fixtures/webapp/ownServer.mjs'
import { test } from '../../fixtures/webapp/test.ts'
import { eventually, join as joinChat, look, newVisitor } from '../../fixtures/webapp/visitor.mjs'

/** demes.MaxMailedFile. */
const ONE_LETTER = 256 * 1024
const SIZE = { width: 4032, height: 3024 }

test('webappPhotos', { tag: '@chromium' }, async ({ browser, context, nodes, step, watch }) => {
  const painter = await context.newPage()
  const path = join(nodes.folder, 'lake.jpg')
  writeFileSync(path, await photo(painter, SIZE))
  await painter.close()
  const alice = await foundChat(nodes)
  await startKeeper(nodes, 'box', { origin: await freeOrigin(), link: keeperLink(nodes) })
  await acceptServer(alice, 'box')
  const ben = await newVisitor(browser, 'ben', watch, { viewport: { width: 390, height: 800 } })
  await joinChat(ben, (await alice.call('POST', '/invites', {})).link, 'Ben')
  await eventually('Ben is linked', async () => (await alice.memberNamed('Ben'))?.online)

  const session = await browser.newBrowserCDPSession()
  const renderers = async () => (await session.send('SystemInfo.getProcessInfo')).processInfo.filter(({ type }) => type === 'renderer')
  const spent = async () => (await renderers()).reduce((sum, { cpuTime }) => sum + cpuTime, 0)
  /** Sends the photo, reports what that costs until Alice has the message, and returns its file. */
  async function send(caption: string, choose: () => Promise<void>) {
    const begin = await spent()
    const { before, peak } = await memoryDuring((await renderers()).map(({ id }) => id), async () => {
      await ben.locator('input[type=file]').setInputFiles(path)
      await choose()
      await say(ben, caption)
      await eventually('alice has the message', () => alice.fileOf(caption))
    })
    const file = await alice.fileOf(caption)
    step(`photos: ${caption}: ${file.size} bytes, ${((await spent()) - begin).toFixed(1)} s of processor time, from ${before} to ${peak} MB`)
    return file
  }

  const small = await send('By default', async () => undefined)
  expect(small.size).toBeLessThanOrEqual(ONE_LETTER)
  expect(small.width).toBeGreaterThanOrEqual(1024)
  expect(small.reduced).toBeUndefined()

  const full = await send('In full size', async () => {
    await ben.getByText(/kB, scaled down$/iu).waitFor()
    await ben.getByLabel('Send in full size').check()
  })
  expect(full).toMatchObject(SIZE)

  await ben.locator('input[type=file]').setInputFiles(path)
  await ben.getByText(/kB, scaled down$/iu).waitFor()
  await look(ben, 'scaled photo')
})

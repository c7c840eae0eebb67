// Ben sends pictures from the browser app in a chat without a server. They keep their transparency, animation and size where they fit.
import { crc32, deflateSync } from 'node:zlib'
import { expect } from '@playwright/test'
import { row, say } from '../../fixtures/page.mjs'
import { photo } from '../../fixtures/photo.mjs'
import { callsOnChat } from '../../fixtures/webapp/ownServer.mjs'
import { startSite } from '../../fixtures/webapp/site.mjs'
import { test } from '../../fixtures/webapp/test.ts'
import { button, eventually, installedMember, join, look, newVisitor } from '../../fixtures/webapp/visitor.mjs'

/** demes.MaxMailedFile and demes.MaxMailedInParts. */
const [ONE_LETTER, MAX_MAILED] = [256 * 1024, 2 * 1024 ** 2]

const numbers = (...values: number[]) => Buffer.from(values.map((value) => value.toString(16).padStart(8, '0')).join(''), 'hex')

function chunk(name: string, ...data: Buffer[]): Buffer {
  const named = Buffer.concat([Buffer.from(name), ...data])
  return Buffer.concat([numbers(named.length - 4), named, numbers(crc32(named))])
}

/** Returns a square PNG of noise whose top rows are transparent. An animated one has two frames. */
function png(side: number, isAnimated: boolean): Buffer {
  const line = (y: number) => Buffer.from([0, ...Array.from({ length: 4 * side }, (_, at) => (at % 4 === 3 ? Number(y > side / 8) * 255 : 100 + Math.random() * 32))])
  const pixels = () => deflateSync(Buffer.concat(Array.from({ length: side }, (_, y) => line(y))))
  const control = (sequence: number) => chunk('fcTL', numbers(sequence, side, side, 0, 0), Buffer.from([0, 1, 0, 2, 0, 0]))
  const frames = isAnimated
    ? [chunk('acTL', numbers(2, 0)), control(0), chunk('IDAT', pixels()), control(1), chunk('fdAT', numbers(2), pixels())]
    : [chunk('IDAT', pixels())]
  return Buffer.concat([Buffer.from('89504e470d0a1a0a', 'hex'), chunk('IHDR', numbers(side, side), Buffer.from([8, 6, 0, 0, 0])), ...frames, chunk('IEND')])
}

/** Runs in a page: returns the alpha of a picture's first pixel. */
async function firstAlpha(base64: string) {
  const pen = new OffscreenCanvas(1, 1).getContext('2d')
  pen?.drawImage(await createImageBitmap(new Blob([Uint8Array.from(atob(base64), (letter) => letter.charCodeAt(0))])), 0, 0)
  return pen?.getImageData(0, 0, 1, 1).data[3]
}

/** Runs in a page: like `firstAlpha`, for a picture that it shows. */
async function alphaShown(image: HTMLImageElement) {
  await image.decode()
  const pen = new OffscreenCanvas(1, 1).getContext('2d')
  pen?.drawImage(image, 0, 0)
  return pen?.getImageData(0, 0, 1, 1).data[3]
}

/** Runs in a page: makes its canvases write PNG in place of WebP, as Safari's do. */
function writeNoWebp() {
  const { toBlob } = HTMLCanvasElement.prototype
  HTMLCanvasElement.prototype.toBlob = function (done, type, quality) { toBlob.call(this, done, type === 'image/webp' ? 'image/png' : type, quality) }
}

test('webappPictures', async ({ browser, nodes, step, watch }) => {
  await nodes.kill('alice')
  const node = await installedMember(nodes, await startSite(nodes), 'alice')
  const { id } = await node.call('POST', '/chats', { title: 'Family' })
  const alice = callsOnChat(node, id)
  await alice.call('PUT', '/mailbox', {})
  const ben = await newVisitor(browser, 'ben', watch, { viewport: { width: 390, height: 800 } })
  await join(ben, (await alice.call('POST', '/invites', {})).link, 'Ben')

  async function attach(name: string, buffer: Buffer) {
    step(`pictures: ${name}, of ${buffer.length} bytes`)
    expect(buffer.length).toBeGreaterThan(ONE_LETTER)
    await ben.locator('input[type=file]').setInputFiles({ name, mimeType: name.endsWith('.png') ? 'image/png' : 'image/jpeg', buffer })
  }
  /** Sends what is attached, and returns the bytes that reach Alice. */
  async function send(caption: string): Promise<Buffer> {
    await say(ben, caption)
    await row(ben, caption).waitFor()
    await eventually('alice has the picture', async () => (await alice.fileOf(caption))?.here)
    return node.download(`/chats/${id}/files/${(await alice.fileOf(caption)).id}`)
  }

  await attach('sticker.png', png(600, false))
  const sticker = await send('A sticker')
  expect(sticker.length).toBeLessThanOrEqual(ONE_LETTER)
  expect(await ben.evaluate(firstAlpha, sticker.toString('base64'))).toBe(0)

  const animation = png(300, true)
  await attach('dance.png', animation)
  expect((await send('A dance')).equals(animation)).toBe(true)

  await attach('film.png', png(800, true))
  await ben.getByText(/sent as a still picture/u).waitFor()
  await expect(ben.getByLabel('Send in full size')).toBeHidden()
  await look(ben, 'still picture')
  await button(ben, /^Remove .?film/u).click()

  const lake = await photo(ben, { width: 1400, height: 1000 })
  await attach('lake.jpg', lake)
  await ben.getByText(/kB, scaled down$/iu).waitFor()
  await ben.getByLabel('Send in full size').check()
  expect((await send('The lake')).length).toBeGreaterThan(0.99 * lake.length)

  await ben.evaluate(writeNoWebp)
  await attach('poster.png', png(1100, false))
  await ben.getByText(/, scaled down$/u).waitFor()
  const thumbnail = ben.locator('.attachment-thumbnail img')
  await expect.poll(() => thumbnail.evaluate(alphaShown)).toBe(0)
  await say(ben, 'A poster')
  await eventually('alice has the message', () => alice.fileOf('A poster'))
  const poster = await alice.fileOf('A poster')
  expect(poster.type).toBe('image/png')
  expect(poster.size).toBeLessThanOrEqual(MAX_MAILED)
})

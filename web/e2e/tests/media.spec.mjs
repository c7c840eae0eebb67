// What one browser records and draws, Chromium plays and shows, and the other way round: voice messages, photos and previews.
import assert from 'node:assert/strict'
import { BROWSERS } from '../fixtures/browser.mjs'
import { formats } from './parts/formats.mjs'
import { member, until } from '../fixtures/member.mjs'
import { composer, log, row, settled } from '../fixtures/page.mjs'
import { test } from '../fixtures/test.ts'

const SOON_MS = 60_000
const PLACE = '52.5200 N 13.4050 E'
const TEAL = [0, 128, 128]
/** What compression does to a plain colour. */
const NOISE = 12

const shot = (page, name) => (process.env.SHOTS ? page.screenshot({ path: `${process.env.SHOTS}/media-${name}.png` }) : undefined)

async function open(browser, url, name, watch) {
  const page = await (await browser.newContext({ viewport: { width: 1100, height: 800 } })).newPage()
  page.setDefaultTimeout(SOON_MS)
  watch(page, name)
  await page.goto(url)
  await composer(page).waitFor()
  return page
}

async function send(page, caption) {
  await page.getByRole('list', { name: 'Files to send' }).waitFor()
  await composer(page).fill(caption)
  await composer(page).press('Enter')
  await page.locator('.bubble .attachments').waitFor({ state: 'detached' })
}

async function record(page, caption) {
  await page.getByRole('button', { name: 'Record a voice message' }).click()
  await page.getByRole('button', { name: 'Stop recording' }).waitFor()
  await page.waitForTimeout(1500) // the length of the message
  await page.getByRole('button', { name: 'Stop recording' }).click()
  await send(page, caption)
}

/**
 * Waits until a voice message plays. It listens to events, because the state does not last: on a machine without a speaker, Firefox
 * gives up within milliseconds, and the page then removes the player.
 */
async function plays(page, caption) {
  const heard = await page.evaluateHandle(() => {
    const [events, earlier] = [[], document.querySelector('audio')]
    for (const type of ['playing', 'timeupdate', 'error']) {
      document.addEventListener(type, ({ target }) => target instanceof HTMLAudioElement && target !== earlier && events.push({ type, at: target.currentTime }), true)
    }
    return events
  })
  await row(page, caption).getByRole('button', { name: /^Play/ }).click()
  await until(`"${caption}" plays`, () => heard.evaluate((events) => {
    const hasNoSpeaker = navigator.userAgent.includes('Firefox/') && events.some(({ type }) => type === 'error')
    return events.some(({ type }) => type === 'playing') && (events.some(({ at }) => at > 0) || hasNoSpeaker)
  }))
}

/** Decodes a whole recording, which needs no speaker, and returns its length in seconds. */
const decoded = (page, bytes) => page.evaluate(async (base64) => {
  const { buffer } = Uint8Array.from(atob(base64), (each) => each.charCodeAt(0))
  return (await new OfflineAudioContext(1, 1, 48_000).decodeAudioData(buffer)).duration
}, bytes.toString('base64'))

/** A teal JPEG with a place in its metadata. */
async function photo(page) {
  const plain = Buffer.from(await page.evaluate((colour) => {
    const canvas = Object.assign(document.createElement('canvas'), { width: 900, height: 600 })
    Object.assign(canvas.getContext('2d'), { fillStyle: `rgb(${colour})` }).fillRect(0, 0, 900, 600)
    return canvas.toDataURL('image/jpeg').split(',')[1]
  }, TEAL), 'base64')
  const about = Buffer.from(`Exif\0\0${PLACE}`)
  return Buffer.concat([plain.subarray(0, 2), Buffer.from([0xff, 0xe1, 0, about.length + 2]), about, plain.subarray(2)])
}

/** A teal BMP, which the page draws again as a JPEG where it can. */
function bitmap(side = 64) {
  const head = Buffer.alloc(54, 'BM').fill(0, 2)
  for (const [at, value] of [[2, 54 + 3 * side * side], [10, 54], [14, 40], [18, side], [22, side], [26, 1 + (24 << 16)]]) head.writeUInt32LE(value, at)
  return Buffer.concat([head, Buffer.alloc(3 * side * side, Buffer.from(TEAL.toReversed()))])
}

/** Reports whether every pixel of a picture is teal. */
const isTeal = (page, bytes) => page.evaluate(async ({ base64, colour, noise }) => {
  const picture = await createImageBitmap(new Blob([Uint8Array.from(atob(base64), (each) => each.charCodeAt(0))]))
  const pen = new OffscreenCanvas(picture.width, picture.height).getContext('2d')
  pen.drawImage(picture, 0, 0)
  return pen.getImageData(0, 0, picture.width, picture.height).data.every((value, at) => Math.abs(value - (colour[at % 4] ?? 255)) <= noise)
}, { base64: bytes.toString('base64'), colour: TEAL, noise: NOISE })

/** Sends a picture, checks its pixels and those of its preview, and returns the format of the preview. */
async function sendPicture({ sender, other, stored }, name, mimeType, buffer) {
  await sender.locator('input[type=file]').setInputFiles({ name, mimeType, buffer })
  await send(sender, `look at ${name}`)
  await row(other, `look at ${name}`).waitFor()
  const { preview, content } = await stored(name.split('.')[0])
  assert.ok(await isTeal(other, content), `${name} has other colours`)
  assert.ok(!content.includes(PLACE), `${name} says where it was taken`)
  if (preview === undefined) return undefined
  const small = Buffer.from(preview, 'base64')
  assert.ok(await isTeal(other, small), `the preview of ${name} has other colours`)
  return small[0] === 0xff ? 'JPEG' : /WEBP|PNG/.exec(small.toString('latin1'))?.[0]
}

async function voices({ sender, other, stored, kind, step }) {
  step(`media: a voice message from ${kind}, and one to it`)
  await record(sender, 'hear me')
  const { id, name, type, content } = await stored('Voice message')
  const expected = ['Voice message.webm', 'audio/webm', '\x1aE\xdf\xa3']
  assert.deepEqual([name, type, content.toString('latin1', 0, 4)], expected)
  await record(other, 'and me')
  const answer = await stored('Voice message', id)
  for (const page of [sender, other]) {
    await settled(page, 'and me') // its row moves the other one, and a click at that moment misses
    for (const caption of ['hear me', 'and me']) await plays(page, caption)
    for (const recording of [content, answer.content]) assert.ok(await decoded(page, recording) > 0, 'a recording is empty')
  }
}

async function photos(both) {
  const { sender, other, kind, step } = both
  const previews = kind !== 'resisting'
  step(`media: pictures from ${kind} keep their colours and lose their place`)
  const lake = await photo(other)
  assert.equal(await sendPicture(both, 'lake.jpg', 'image/jpeg', lake), previews ? 'WEBP' : 'JPEG') // by the node
  assert.equal(await sendPicture(both, 'scan.bmp', 'image/bmp', bitmap()), previews ? 'WEBP' : undefined)
  await until('the photo has its size', () => log(sender).getByRole('button', { name: 'Open picture lake.jpg' }).locator('img')
    .evaluate((image) => image.naturalWidth === 900 && image.getAttribute('height') === '600'))
  await shot(sender, kind)
  if (!previews) return

  step('media: a browser that writes PNG when it is asked for WebP')
  await sender.evaluate(() => {
    const { toBlob } = HTMLCanvasElement.prototype
    HTMLCanvasElement.prototype.toBlob = function (done, type, quality) { toBlob.call(this, done, type === 'image/webp' ? 'image/png' : type, quality) }
  })
  assert.equal(await sendPicture(both, 'pond.jpg', 'image/jpeg', lake), 'JPEG')
}

test.use({ guests: ['bob'], missing: BROWSERS.chromium.missing })

test('media', { tag: ['@firefox', '@resisting'] }, async ({ browser, kind, nodes, watch, step }) => {
  const alice = member(nodes.urls.alice)
  await until('two members', async () => (await alice.call('GET', '/chats')).chats[0]?.members.length === 2)
  const [{ id }] = (await alice.call('GET', '/chats')).chats
  await alice.start(id)
  /** Waits for the file whose name begins so, other than the one with the id `except`, and returns it with its content. */
  const stored = async (begin, except) => {
    let file
    await until(`${begin} is sent`, async () => (file = (await alice.call('GET', `/chats/${id}/files`)).files.find((each) => each.name.startsWith(begin) && each.id !== except)))
    const answer = await fetch(`${alice.origin}/api/v1/chats/${id}/files/${file.id}`, { headers: { Authorization: `Bearer ${nodes.urls.alice.split('#token=')[1]}` } })
    return { ...file, content: Buffer.from(await answer.arrayBuffer()) }
  }
  const chromium = await BROWSERS.chromium.start()
  try {
    const both = { sender: await open(browser, nodes.urls.alice, 'alice', watch), other: await open(chromium, nodes.urls.bob, 'bob', watch), nodes, stored, kind, step }
    await voices(both)
    await photos(both)
    await formats(both, { sendPicture, isTeal })
  } finally {
    await chromium.close()
  }
})

// The reduced copy and the preview of a photo look like their original, as the browser draws them.
import assert from 'node:assert/strict'
import { member } from '../fixtures/member.mjs'
import { photoSamples } from '../fixtures/photoSamples.mjs'
import { test } from '../fixtures/test.ts'

/** Makes a file too large for a letter. Decoders ignore it. */
const PADDING = Buffer.alloc(256 * 1024)
/** How far a channel may be off, of 255. */
const TOLERANCE = { copy: 8, preview: 10 }

/** Runs in the browser. Draws a file on white, and returns its shape and its colours at 12 by 12 points. */
async function look(base64) {
  const picture = Object.assign(new Image(), { src: `data:image/png;base64,${base64}` })
  await picture.decode()
  const pen = new OffscreenCanvas(12, 12).getContext('2d', { willReadFrequently: true })
  Object.assign(pen, { fillStyle: 'white', imageSmoothingEnabled: false }).fillRect(0, 0, 12, 12)
  pen.drawImage(picture, 0, 0, 12, 12)
  return { shape: picture.width / picture.height, colours: pen.getImageData(0, 0, 12, 12).data.join() }
}

/** Says how a picture differs from its original; null if it does not. */
function difference(original, made, tolerance) {
  if (Math.abs(original.shape / made.shape - 1) > 0.01) return `has the shape ${made.shape}, want ${original.shape}`
  const [want, got] = [original, made].map(({ colours }) => colours.split(','))
  const errors = want.map((value, at) => Math.abs(value - got[at]))
  const worst = Math.max(...errors)
  const at = errors.indexOf(worst) & ~3
  return worst > tolerance ? `shows ${got.slice(at, at + 3)}, want ${want.slice(at, at + 3)}` : null
}

test.use({ guests: [], lobby: false })

test('reduced', async ({ browser, nodes, step }) => {
  const ana = member(await nodes.add('ana', '--local-mailboxes'))
  const chat = await ana.call('POST', '/chats', { title: 'Photos' })
  await ana.call('PATCH', '/network/settings', { mailboxes: true })
  const page = await browser.newPage()

  step('reduced: copies and previews have the colours and the orientation of their originals')
  const problems = []
  for (const [name, content] of Object.entries(await photoSamples(page))) {
    await ana.upload(`/chats/${chat.id}/files?name=${name}`, Buffer.concat([content, PADDING]))
    const file = (await ana.call('GET', `/chats/${chat.id}/messages?limit=1`)).messages.at(-1).files[0]
    assert.equal(file.name, name)
    if (file.reduced === undefined) {
      problems.push(`${name} has no copy`)
      continue
    }
    const copy = (await ana.download(`/chats/${chat.id}/files/${file.reduced.id}`)).toString('base64')
    const original = await page.evaluate(look, Buffer.concat([content, PADDING.subarray(0, 1024)]).toString('base64'))
    for (const [kind, made] of Object.entries({ copy, preview: file.preview })) {
      const wrong = difference(original, await page.evaluate(look, made), TOLERANCE[kind])
      if (wrong !== null) problems.push(`the ${kind} of ${name} ${wrong}`)
    }
  }
  assert.deepEqual(problems, [])
})

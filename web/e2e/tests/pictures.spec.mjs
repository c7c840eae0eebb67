// A picture is pasted, loses the place that its camera wrote into it, is seen by another member, and outlives its sender.
import assert from 'node:assert/strict'
import { axe } from '../fixtures/axe.mjs'
import { member, until } from '../fixtures/member.mjs'
import { composer, log } from '../fixtures/page.mjs'
import { test } from '../fixtures/test.ts'

const SOON_MS = 60_000
const PLACE = '52.5200 N 13.4050 E'

/** Pastes photos with a place in their metadata into the field. Each has a colour. */
function paste(page, photos) {
  return composer(page).evaluate(async (field, { photos: wanted, place }) => {
    const clipboardData = new DataTransfer()
    for (const [name, colour] of Object.entries(wanted)) {
      const canvas = document.createElement('canvas')
      canvas.width = 900
      canvas.height = 600
      const pen = canvas.getContext('2d')
      pen.fillStyle = colour
      pen.fillRect(0, 0, 900, 600)
      const plain = await new Promise((done) => canvas.toBlob(done, 'image/jpeg'))
      const about = new TextEncoder().encode(`Exif\0\0${place}`)
      const segment = new Uint8Array([0xff, 0xe1, 0, about.length + 2, ...about])
      const bytes = await new Blob([plain.slice(0, 2), segment, plain.slice(2)]).arrayBuffer() // in one piece, as Firefox needs it
      const photo = new File([bytes], name, { type: 'image/jpeg' })
      if (!(await photo.text()).includes(place)) throw new Error('the photo has no place')
      clipboardData.items.add(photo)
    }
    const pasted = new ClipboardEvent('paste', { bubbles: true, cancelable: true })
    field.dispatchEvent(Object.defineProperty(pasted, 'clipboardData', { value: clipboardData })) // Firefox's constructor takes no files
  }, { photos, place: PLACE })
}

/** Waits until a page shows the whole picture, and not only its preview. */
async function sees(page) {
  const picture = log(page).getByRole('button', { name: 'Open picture lake.jpg' })
  await picture.locator('img[src^="blob:"]').waitFor()
  await until('the picture is drawn', () => picture.locator('img').evaluate((image) => image.naturalWidth === 900))
  return picture
}

/** A message's buttons do not cover its author's name, however narrow the chat is. */
async function toolsLeaveTheName(page) {
  const size = page.viewportSize()
  const message = page.locator('.message:has(.message-author):has(img)').last()
  for (const width of [390, 860, size.width]) {
    await page.setViewportSize({ ...size, width })
    await message.hover()
    const overlaps = await message.evaluate((element) => {
      const [name, tools] = ['.message-author .name', '.message-tools'].map((part) => element.querySelector(part).getBoundingClientRect())
      return tools.left < name.right && name.left < tools.right && tools.top < name.bottom && name.top < tools.bottom
    })
    assert.ok(!overlaps, `the buttons cover the name at ${width} px`)
  }
}

test('pictures', { tag: ['@chromium', '@firefox'] }, async ({ browser, kind, nodes, watch, step }) => {
  const alice = member(nodes.urls.alice)
  await until('three members', async () => (await alice.call('GET', '/chats')).chats[0]?.members.length === 3)
  const [{ id }] = (await alice.call('GET', '/chats')).chats
  await alice.start(id)
  const open = async (name) => {
    const page = await (await browser.newContext({ viewport: { width: 1100, height: 800 } })).newPage()
    page.setDefaultTimeout(SOON_MS)
    watch(page, name)
    await page.goto(nodes.urls[name])
    await composer(page).waitFor()
    return page
  }

  step('pictures: alice pastes a photo, and bob sees it')
  const sender = await open('alice')
  await paste(sender, { 'lake.jpg': 'teal' })
  await sender.getByRole('list', { name: 'Files to send' }).getByText('lake.jpg').waitFor()
  assert.deepEqual(await axe(sender, 'attachment'), [])
  await composer(sender).fill('our lake')
  await composer(sender).press('Enter')
  const bob = await open('bob')
  const picture = await sees(bob)
  await log(bob).getByText('our lake').waitFor()

  await toolsLeaveTheName(bob)

  step('pictures: bob opens it with the keyboard')
  await picture.focus()
  await bob.keyboard.press('Enter')
  const viewer = bob.getByRole('dialog', { name: 'lake.jpg' })
  await viewer.getByRole('img', { name: 'lake.jpg' }).waitFor()
  assert.deepEqual(await axe(bob, 'viewer'), [])
  if (process.env.SHOTS) await bob.screenshot({ path: `${process.env.SHOTS}/pictures-viewer.png` })

  step('pictures: the viewer is dark, names the sender, and zooms')
  assert.equal(await viewer.evaluate((it) => getComputedStyle(it).backgroundColor), 'rgb(14, 17, 15)')
  await viewer.getByRole('heading', { name: /^alice/ }).waitFor()
  const frame = viewer.locator('.viewer-frame')
  await (kind === 'chromium' ? frame.dblclick() : frame.dispatchEvent('dblclick')) // Firefox’s driver makes two single clicks
  await viewer.locator('.is-enlarged').waitFor()
  await bob.keyboard.press('0')
  await viewer.locator('.is-enlarged').waitFor({ state: 'detached' })
  await frame.hover()
  await bob.mouse.wheel(0, -200)
  await viewer.locator('.is-enlarged').waitFor()
  await bob.keyboard.press('Escape')
  await viewer.waitFor({ state: 'detached' })
  if (process.env.SHOTS) await bob.screenshot({ path: `${process.env.SHOTS}/pictures-chat.png` })

  step('pictures: alice sends four together, and bob turns the pages')
  await paste(sender, { 'a.jpg': 'tomato', 'b.jpg': 'gold', 'c.jpg': 'seagreen', 'd.jpg': 'slateblue' })
  await sender.getByRole('list', { name: 'Files to send' }).getByText('d.jpg').waitFor()
  await composer(sender).press('Enter')
  const album = log(bob).locator('.album')
  await until('bob has all four', async () => (await album.locator('img[src^="blob:"]').count()) === 4)
  assert.deepEqual(await axe(bob, 'album'), [])
  if (process.env.SHOTS) {
    await bob.screenshot({ path: `${process.env.SHOTS}/album-wide.png` })
    await bob.emulateMedia({ colorScheme: 'dark' })
    await bob.setViewportSize({ width: 390, height: 780 })
    await bob.screenshot({ path: `${process.env.SHOTS}/album-narrow-dark.png` })
    await bob.setViewportSize({ width: 1100, height: 800 })
  }
  await album.getByRole('button', { name: 'Open picture b.jpg' }).click()
  await bob.getByRole('dialog', { name: 'b.jpg' }).waitFor()
  await bob.keyboard.press('ArrowRight')
  await bob.getByRole('dialog', { name: 'c.jpg' }).getByText('3 of 4').waitFor()
  if (process.env.SHOTS) await bob.screenshot({ path: `${process.env.SHOTS}/album-viewer-dark.png` })
  await bob.keyboard.press('Escape')

  step('pictures: bob finds it by the name of a file')
  await bob.keyboard.press('Control+f')
  const search = bob.getByRole('complementary', { name: 'Search messages' })
  await search.getByRole('button', { name: 'Filters' }).click()
  await search.getByRole('checkbox', { name: 'With files' }).check()
  await search.locator('.search-hit').nth(1).waitFor()
  await search.getByRole('combobox', { name: 'Words in a message' }).fill('lake.jp')
  await search.getByText('1 message found').waitFor()
  assert.match(await search.locator('.search-hit').textContent(), /lake\.jpg/)
  if (process.env.SHOTS) await bob.screenshot({ path: `${process.env.SHOTS}/search-files-dark.png` })
  await bob.keyboard.press('Escape')

  step('pictures: the place is gone')
  const { id: file } = (await alice.call('GET', `/chats/${id}/files`)).files.at(-1)
  const { hash } = new URL(nodes.urls.alice)
  const read = async (which) => (await fetch(`${alice.origin}/api/v1/chats/${id}/files/${which}`, { headers: { Authorization: `Bearer ${hash.slice('#token='.length)}` } })).text()
  assert.ok(!(await read(file)).includes(PLACE), 'the sent photo says where it was taken')
  const named = async (name) => (await alice.call('GET', `/chats/${id}/files`)).files.find((each) => each.name === name)
  const arrived = async (name) => {
    await until(`${name} is sent`, async () => (await named(name)) !== undefined)
    return named(name)
  }
  assert.ok((await named('lake.jpg')).preview, 'the photo has no preview')

  step('pictures: the original keeps it')
  await paste(sender, { 'original.jpg': 'navy' })
  await sender.getByRole('checkbox', { name: 'Send the original' }).check()
  await composer(sender).press('Enter')
  assert.ok((await read((await arrived('original.jpg')).id)).includes(PLACE), 'the original was changed')

  step('pictures: a film of an unknown format waits for an answer')
  await sender.locator('input[type=file]').setInputFiles({ name: 'hike.avi', mimeType: 'video/x-msvideo', buffer: Buffer.from(`RIFF\0\0\0\0AVI ${PLACE}`) })
  await composer(sender).press('Enter')
  await sender.getByRole('alert').getByText('hike.avi may tell where it was taken').waitFor()
  assert.equal(await named('hike.avi'), undefined)
  assert.deepEqual(await axe(sender, 'question'), [])
  if (process.env.SHOTS) await sender.screenshot({ path: `${process.env.SHOTS}/pictures-question.png` })
  await sender.bringToFront() // in Firefox, Enter presses a button only in the front window
  await sender.getByRole('button', { name: 'Send the original' }).press('Enter')
  await arrived('hike.avi')

  step('pictures: a canvas that lies puts nothing into a message')
  await sender.evaluate(() => { CanvasRenderingContext2D.prototype.getImageData = (_x, _y, width, height) => new ImageData(width, height) })
  await paste(sender, { 'guarded.jpg': 'plum' })
  await composer(sender).press('Enter')
  const guarded = await arrived('guarded.jpg')
  const JPEG_OF_THE_NODE = '/9j/2w' // a browser's begins with JFIF
  assert.deepEqual([guarded.preview.slice(0, 6), guarded.width, (await read(guarded.id)).includes(PLACE)], [JPEG_OF_THE_NODE, 900, false])

  step('pictures: alice goes, and carol still gets it')
  await until('everybody keeps it', async () => (await member(nodes.urls.carol).call('GET', `/chats/${id}/files`)).files.every(({ copies }) => copies === 3))
  nodes.kill('alice')
  await sees(await open('carol'))
})

// A part of media.spec.mjs: pictures as phones make them, sent from the shell and the page, and chosen as a profile picture.
import assert from 'node:assert/strict'
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { member, until } from '../../fixtures/member.mjs'
import { log } from '../../fixtures/page.mjs'

/** Each is teal, 96 pixels wide, and has this place in its Exif. */
const SAMPLES = { 'placed.heic': 'image/heic', 'placed.avif': 'image/avif', 'moving.apng': 'image/png', 'moving.webp': 'image/webp' }
const PLACE = 'Berlin'

const sample = (name) => readFileSync(new URL(`../../../../internal/files/picture/testdata/${name}`, import.meta.url))

async function allShown(within) {
  for (const name of Object.keys(SAMPLES)) {
    const tile = within.getByRole('button', { name: `Open picture ${name}.dat` })
    await tile.scrollIntoViewIfNeeded()
    await until(`${name} is shown`, () => tile.evaluate((button) => button.querySelector('img')?.naturalWidth === 96))
  }
}

async function fromShell({ sender, other, stored, nodes }) {
  const path = (name) => join(nodes.folder, `${name}.dat`)
  for (const name of Object.keys(SAMPLES)) writeFileSync(path(name), sample(name))
  nodes.command('alice', ['send', ...Object.keys(SAMPLES).flatMap((name) => ['--file', path(name)])])
  for (const [name, expected] of Object.entries(SAMPLES)) {
    const { type, content } = await stored(name)
    assert.deepEqual([type, sample(name).includes(PLACE), content.includes(PLACE)], [expected, true, false])
  }
  await Promise.all([allShown(log(sender)), allShown(log(other))])
}

async function asPortrait({ sender, other, kind, nodes }, isTeal) {
  const alice = member(nodes.urls.alice)
  const own = async () => (await alice.call('GET', '/node')).picture
  await sender.getByRole('button', { name: /your profile and settings/ }).click()
  await sender.getByRole('menuitem', { name: 'Settings' }).click()
  for (const name of kind === 'resisting' ? ['placed.heic'] : ['placed.heic', 'placed.avif']) { // AVIF needs a true canvas
    await sender.getByRole('button', { name: 'Choose a picture' }).waitFor()
    await sender.locator('.picture-buttons input').setInputFiles({ name, mimeType: 'application/octet-stream', buffer: sample(name) })
    await until(`${name} is the picture`, own)
    const answer = await fetch(`${alice.origin}/api/v1/pictures/${await own()}`, { headers: { Authorization: `Bearer ${nodes.urls.alice.split('#token=')[1]}` } })
    assert.ok(await isTeal(other, Buffer.from(await answer.arrayBuffer())), `the picture from ${name} has other colours`)
    await sender.getByRole('button', { name: 'Remove picture' }).click()
  }
}

export async function formats(both, { sendPicture, isTeal }) {
  both.step('media: HEIC, AVIF and animations are pictures, whatever they are called')
  await fromShell(both)
  if (both.kind !== 'resisting') {
    await sendPicture(both, 'phone.heic', 'image/heif', sample('placed.heic'))
    assert.equal((await both.stored('phone')).type, 'image/jpeg')
  }
  await asPortrait(both, isTeal)
}

// Pictures, the card of a person, a chat of two and notes to self. With SHOTS, it takes pictures of each in four looks.
import assert from 'node:assert/strict'
import { axe } from '../fixtures/axe.mjs'
import { member, until } from '../fixtures/member.mjs'
import { chatIn, closePanel, log, memberIn, row, say } from '../fixtures/page.mjs'
import { open, startChat } from '../fixtures/running.mjs'
import { test } from '../fixtures/test.ts'

const button = (within, name) => within.getByRole('button', { name, exact: true })
const gone = (element) => element.waitFor({ state: 'detached' })
const shows = (what, place) => until(what, () => place.locator('img.face-picture').evaluateAll((all) => all.some((img) => img.naturalWidth > 0)))

/** A photo of 12 megapixels. */
async function photo(page, colours) {
  const data = await page.evaluate(([sky, head]) => {
    const canvas = Object.assign(document.createElement('canvas'), { width: 4000, height: 3000 })
    const pen = canvas.getContext('2d')
    Object.assign(pen, { fillStyle: sky }).fillRect(0, 0, 4000, 3000)
    pen.arc(2000, 1200, 600, 0, 2 * Math.PI)
    pen.arc(2000, 3100, 1200, 0, 2 * Math.PI)
    Object.assign(pen, { fillStyle: head }).fill()
    return canvas.toDataURL('image/jpeg').split(',')[1]
  }, colours)
  return { name: 'photo.jpg', mimeType: 'image/jpeg', buffer: Buffer.from(data, 'base64') }
}

async function choose(page, name, file) {
  const [chooser] = await Promise.all([page.waitForEvent('filechooser'), button(page, name).press('Enter')])
  await chooser.setFiles(file)
}

async function close(page) {
  await page.keyboard.press('Escape')
  await gone(page.getByRole('dialog'))
}

async function check(page, name) {
  assert.deepEqual(await axe(page, name), [])
  if (!process.env.SHOTS) return
  const size = page.viewportSize()
  for (const [look, colorScheme, dir, width] of [['dark-rtl-narrow', 'dark', 'rtl', 390], ['light-narrow', 'light', 'ltr', 390], ['dark', 'dark', 'ltr', size.width], ['light', 'light', 'ltr', size.width]]) {
    await page.emulateMedia({ colorScheme })
    await page.evaluate((to) => { document.documentElement.dir = to }, dir)
    await page.setViewportSize({ ...size, width })
    await page.screenshot({ path: `${process.env.SHOTS}/faces-${name}-${look}.png`, animations: 'disabled' })
  }
}

async function pictures({ alice, bob, step }) {
  step('faces: bob chooses his picture, and alice the picture and description of the chat')
  await bob.locator('.me-button').click()
  await bob.getByRole('menuitem', { name: 'Settings' }).click()
  await choose(bob, 'Choose a picture', { name: 'notes.jpg', mimeType: 'image/jpeg', buffer: Buffer.from('no picture') })
  await bob.getByRole('dialog').getByRole('alert').waitFor()
  await choose(bob, 'Choose a picture', await photo(bob, ['#8fc1e3', '#b5651d']))
  await shows('bob sees his picture', bob.getByRole('dialog'))
  await check(bob, 'own')
  await close(bob)
  await shows('alice sees it at his message', row(alice, 'Hello'))

  await alice.locator('.bar .face-button').click()
  await button(alice, 'Edit group').click()
  await choose(alice, 'Choose a picture', await photo(alice, ['#f2d49b', '#3c6e47']))
  await alice.getByRole('textbox', { name: 'Description' }).fill('Saturdays at <b>nine</b>.\nBring water.')
  await button(alice, 'Change picture').waitFor()
  assert.deepEqual(await axe(alice, 'edit group'), [])
  await button(alice, 'Save').click()
  await gone(alice.getByRole('dialog'))
  await check(alice, 'details')
  await closePanel(alice)
  for (const place of ['.bar', '.list-item']) await shows(`bob sees the chat’s picture in ${place}`, bob.locator(place))
  await button(bob, 'Members').click()
  await bob.getByText('Saturdays at <b>nine</b>.').waitFor()
  await check(bob, 'members')
}

async function card({ alice, bob, step }) {
  step('faces: a face, a name, a mention and the list open the same card')
  const opened = alice.getByRole('dialog', { name: 'bob' })
  await say(alice, 'Hi @bob!') // while a name is suggested, Enter takes that
  await button(alice, 'Members').click()
  for (const opener of [button(row(alice, 'Hello'), 'About bob'), button(row(alice, 'Hello'), 'bob'), button(log(alice), '@bob'), memberIn(alice, 'bob')]) {
    await opener.press('Enter')
    await opened.waitFor()
    await close(alice)
    await until('the focus is back', () => opener.evaluate((it) => it === document.activeElement))
  }
  await button(alice, 'Members').click()
  await button(row(alice, 'Hello'), 'About bob').click()
  await opened.getByRole('button', { name: 'Make admin' }).click()
  await opened.getByRole('button', { name: 'Remove as admin' }).waitFor()
  await opened.getByText('1 device').click()
  await check(alice, 'card')

  step('faces: a chat of two is the other person')
  await button(opened, 'Message bob').click()
  await alice.getByRole('heading', { level: 1, name: 'bob', exact: true }).waitFor()
  await say(alice, 'just us')
  await chatIn(bob, /^alice(?!,)/).click()
  await row(bob, 'just us').waitFor()
  await say(bob, 'only us')
  await row(alice, 'only us').waitFor()
  await alice.locator('.bar-sub').getByText('online', { exact: true }).waitFor()
  await shows('the chat has his face', alice.locator('.bar'))
  assert.doesNotMatch(await alice.getByRole('main').innerText(), /admin|host|joined|\d of \d/)
  assert.equal(await button(alice, 'Invite').count(), 0)
  assert.doesNotMatch(await chatIn(alice, /^bob/).innerText(), /bob:/)
  await check(alice, 'two')
}

async function notes({ alice, nodes, step }) {
  step('faces: New chat finds people and the notes')
  await alice.keyboard.press('Alt+n')
  await alice.getByRole('button', { name: 'Message bob' }).waitFor()
  await check(alice, 'new')
  await alice.getByRole('textbox', { name: 'Find a person' }).fill('note')
  await gone(alice.getByRole('button', { name: 'Message bob' }))
  await alice.keyboard.press('Enter')
  await alice.getByRole('heading', { level: 1, name: 'Note to self' }).waitFor()
  await say(alice, 'buy milk')
  await row(alice, 'buy milk').waitFor()
  assert.doesNotMatch(await alice.getByRole('main').innerText(), /invite|host|online|started/i)
  await check(alice, 'notes')
  assert.match(nodes.command('alice', ['tail', '--once', '--chat', nodes.command('alice', ['new', '--notes']).trim()]), /buy milk/)

  step('faces: a chat in the list has a menu, by mouse and by keyboard')
  await chatIn(alice, /^bob/).click({ button: 'right' })
  await alice.getByRole('menuitem', { name: 'Pin', exact: true }).click()
  await chatIn(alice, /^bob.*pinned/).waitFor()
  await gone(alice.getByRole('menu'))
  await chatIn(alice, /^bob/).press('ContextMenu')
  await alice.getByRole('menuitem', { name: 'Unpin' }).waitFor()
  await check(alice, 'menu')
  await alice.keyboard.press('Escape')

  step('faces: a picture that is removed is gone everywhere')
  await member(nodes.urls.bob).call('DELETE', '/picture')
  await gone(chatIn(alice, /^bob/).locator('img'))
}

test.use({ guests: ['bob'] })

test('faces', async ({ browser, nodes, watch, step }) => {
  await startChat(nodes)
  const wide = { viewport: { width: 1440, height: 860 } }
  const [alice, bob] = await Promise.all(['alice', 'bob'].map((name) => open(browser, nodes.urls[name], name, watch, wide)))
  await say(bob, 'Hello')
  for (const part of [pictures, card, notes]) await part({ alice, bob, nodes, step })
  await gone(bob.locator('.me-button img'))
})

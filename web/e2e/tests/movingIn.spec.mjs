// Alice brings an old chat and shares it, sends a message later and a place, and sorts her chats. Bob gets what he should.
import assert from 'node:assert/strict'
import { readFileSync } from 'node:fs'
import { archiveOf } from '../fixtures/archive.mjs'
import { axe } from '../fixtures/axe.mjs'
import { member, until } from '../fixtures/member.mjs'
import { chatIn, composer, log, row } from '../fixtures/page.mjs'
import { saveChat, savedPages } from '../fixtures/savedChat.mjs'
import { test } from '../fixtures/test.ts'

const PICTURE = Buffer.from('R0lGODlhAQABAIAAAAuAWAAAACwAAAAAAQABAAACAkQBADs=', 'base64')
/** Its days could be months. */
const EXPORT = archiveOf({
  'WhatsApp Chat with Family.txt': [
    '03/04/2021, 09:00 - Mum: The <b>key</b> is under the flowerpot',
    ...Array.from({ length: 320 }, (_, at) => `05/06/2021, 10:00 - ${at % 3 === 0 ? 'Mum' : 'Dad'}: Line ${at}`),
    '07/08/2021, 18:30 - Dad: IMG-1.gif (file attached)',
    'The lake',
  ].join('\n'),
  'IMG-1.gif': PICTURE,
})

const press = (within, name, role = 'button') => within.getByRole(role, { name, exact: true }).press('Enter')

test.use({ guests: ['bob', 'carol'], lobby: false })

test('movingIn', async ({ browser, nodes, watch, step }) => {
  const [alice, bob] = [member(nodes.urls.alice), member(nodes.urls.bob)]
  await alice.call('POST', '/chats', { title: 'Work' })
  const { id } = await alice.call('POST', '/chats', { title: 'Family' })
  await bob.call('POST', '/joins', { link: (await alice.call('POST', `/chats/${id}/invites`, {})).link })
  await until('Bob has joined', async () => (await bob.call('GET', '/chats')).chats.some((each) => each.id === id))
  const open = async (name) => {
    const context = await browser.newContext({ viewport: { width: 1100, height: 800 }, locale: 'en-GB', permissions: ['geolocation'], geolocation: { latitude: 52.52, longitude: 13.4, accuracy: 20 } })
    const opened = await context.newPage()
    opened.setDefaultTimeout(60_000)
    watch(opened, name)
    await opened.goto(nodes.urls[name])
    await chatIn(opened, /^Family/).click()
    return opened
  }
  const [page, other] = await Promise.all(['alice', 'bob'].map(open))
  const dialog = page.getByRole('dialog')

  step('movingIn: a dropped export is looked at, and imported')
  await composer(page).evaluate((field, bytes) => {
    const dataTransfer = new DataTransfer()
    dataTransfer.items.add(new File([new Uint8Array(bytes)], 'family.zip'))
    field.dispatchEvent(new DragEvent('drop', { dataTransfer, bubbles: true, cancelable: true }))
  }, [...EXPORT])
  await press(dialog, 'Import a chat')
  await dialog.getByText('322 messages from WhatsApp').waitFor()
  assert.ok(await dialog.getByRole('button', { name: 'Import', exact: true }).isDisabled(), 'the order of the dates is asked for')
  await dialog.getByRole('radio', { name: /^3 April 2021/ }).press('Space')
  await press(dialog, 'Who is who')
  await dialog.getByRole('combobox', { name: /^Dad/ }).selectOption({ label: 'bob' })
  await dialog.getByLabel('Share it with the members').press('Space')
  await dialog.getByLabel('New members see earlier messages').press('Space')
  await press(dialog, 'Details')
  assert.deepEqual(await axe(page, 'what was found'), [])
  await press(dialog, 'Import')
  await log(page).getByRole('group', { name: 'Imported from WhatsApp by you' }).waitFor()

  step('movingIn: Bob reads it as the word of Alice, and finds its first line')
  const past = log(other).getByRole('group', { name: 'Imported from WhatsApp by alice' })
  await past.waitFor()
  await log(other).getByRole('article', { name: /^You, Imported, .*The lake/ }).locator('img').waitFor()
  assert.deepEqual(await axe(other, 'the past'), [])
  await composer(other).press('Control+f')
  await other.getByRole('combobox', { name: 'Words in a message' }).fill('flowerpot')
  await other.getByRole('option', { name: /^Mum.*Imported.*flowerpot/ }).click()
  const first = log(other).getByRole('article', { name: /^Mum, Imported, .*The <b>key<\/b> is under/ })
  await first.and(other.locator(':focus')).waitFor()

  step('movingIn: he stars it and replies to it')
  await first.press('s')
  await first.getByRole('img', { name: 'starred' }).waitFor()
  await first.press('r')
  await composer(other).fill('Found it')
  await composer(other).press('Enter')
  await row(other, 'Found it').waitFor()
  await row(page, 'Found it').getByRole('button', { name: /In reply to Mum Imported/ }).click()
  await log(page).locator('article:focus', { hasText: 'flowerpot' }).waitFor()

  step('movingIn: he saves the chat, which opens from the disk with its past and its photo')
  const file = await saveChat(other)
  const saved = await other.context().newPage()
  await saved.goto(`file://${file}`)
  await saved.getByRole('link').last().click()
  await saved.getByText(/^Not proven Mum .*flowerpot/).scrollIntoViewIfNeeded()
  const withPhoto = savedPages(file).find((path) => readFileSync(path, 'utf8').includes('<img '))
  await saved.goto(`file://${withPhoto}`)
  await saved.locator('.unproven img').scrollIntoViewIfNeeded()
  await saved.locator('.unproven img').evaluate((photo) => photo.decode())
  if (process.env.SHOTS) await saved.screenshot({ path: `${process.env.SHOTS}/saved-past.png` })
  await saved.close()

  step('movingIn: she scrolls from there to the present')
  await until('the list has reached the reply', async () => {
    await log(page).evaluate((list) => list.scrollBy(0, 2000))
    return row(page, 'Found it').isVisible()
  })

  step('movingIn: a later guest has the past too, and jumps to its first day')
  const carol = member(nodes.urls.carol)
  await carol.call('POST', '/joins', { link: (await alice.call('POST', `/chats/${id}/invites`, {})).link })
  const late = await open('carol')
  await log(late).getByRole('group', { name: 'Imported from WhatsApp by alice' }).waitFor()
  await log(late).getByRole('heading').getByRole('button').last().click()
  await late.getByRole('dialog').locator('input[type=date]').fill('2021-04-01')
  await late.keyboard.press('Enter')
  await log(late).locator('article:focus', { hasText: 'flowerpot' }).waitFor()

  step('movingIn: she says which name is hers, and the import has no message that could be deleted')
  await late.getByText('Latest messages').click()
  await press(log(late), 'This is me…')
  await late.getByRole('dialog').getByRole('combobox').selectOption('Mum')
  await press(late.getByRole('dialog'), 'Save')
  await log(late).getByRole('article', { name: /^You, Imported, .*Line 318/ }).waitFor()
  assert.equal(await log(late).getByRole('article', { name: /Imported chat/ }).count(), 0)
  await late.context().close()

  step('movingIn: a message waits for its time, or until she sends it')
  await composer(page).fill('Happy birthday')
  await press(page, 'Add a file or poll')
  await press(page, 'Send later', 'menuitem')
  await press(dialog, 'Tomorrow morning')
  await press(dialog, 'Schedule')
  await dialog.waitFor({ state: 'detached' })
  assert.equal(await composer(page).inputValue(), '')
  await press(page, /^1 scheduled message/)
  await press(dialog, 'Send now')
  await row(other, 'Happy birthday').waitFor()
  await dialog.waitFor({ state: 'detached' })

  step('movingIn: her position')
  await press(page, 'Add a file or poll')
  await press(page, 'Place', 'menuitem')
  await dialog.getByLabel('Link of a map').fill('https://www.openstreetmap.org/#map=7/50.35/12.48')
  await dialog.getByRole('alert').getByText('touch and hold the place').waitFor()
  await press(dialog, 'Use my position')
  await dialog.getByText('Found, within 20 m.').waitFor()
  await dialog.getByRole('link', { name: /^52\.52, 13\.4/ }).waitFor()
  await dialog.getByLabel('Label').fill('the car')
  await press(dialog, 'Send')
  assert.match(await row(other, 'the car').getByRole('link', { name: /^the car 52\.52, 13\.4/ }).getAttribute('href'), /52\.52.+13\.4/)
  await chatIn(other, /Place: the car/).waitFor()

  step('movingIn: a folder')
  await press(page, 'More')
  await press(page, 'Folder', 'menuitem')
  await press(page, 'New folder', 'menuitem')
  await dialog.getByLabel('Name of the folder').fill('Home')
  await press(dialog, 'Save')
  await dialog.waitFor({ state: 'detached' })
  await press(page.getByRole('group', { name: 'Folders' }), 'Home')
  await chatIn(page, /^Work/).waitFor({ state: 'detached' })

  step('movingIn: she deletes the import for everyone')
  await press(log(page).getByRole('group', { name: /^Imported from/ }), 'Delete')
  await dialog.getByText('322 imported messages').waitFor()
  await dialog.getByRole('checkbox').press('Space')
  await press(dialog, 'Delete for everyone')
  await past.waitFor({ state: 'detached' })
  await row(other, 'Found it').getByText('In reply to an earlier message').waitFor()
})

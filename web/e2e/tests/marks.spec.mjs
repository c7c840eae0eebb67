// Bob has two devices. His stars, marks, drafts and settings follow him, and Alice gets no read receipt.
import assert from 'node:assert/strict'
import { axe } from '../fixtures/axe.mjs'
import { member, until } from '../fixtures/member.mjs'
import { chatIn, composer, row } from '../fixtures/page.mjs'
import { test } from '../fixtures/test.ts'

test.use({ guests: [] })

test('marks', async ({ browser, nodes, watch, step }) => {
  const [alice, phone] = [member(nodes.urls.alice), member(await nodes.add('bob'))]
  const { id } = await alice.call('POST', '/chats', { title: 'Hiking' })
  const chat = `/chats/${id}`
  const join = async (guest) => {
    await guest.call('POST', '/joins', { link: (await alice.call('POST', `${chat}/invites`, {})).link })
    await until('Hiking is joined', async () => (await guest.call('GET', '/chats')).chats.some((each) => each.id === id))
  }
  await join(phone)
  const url = await nodes.add('laptop')
  const page = await (await browser.newContext({ viewport: { width: 1100, height: 800 }, locale: 'en-GB' })).newPage()
  page.setDefaultTimeout(60_000)
  watch(page, 'laptop')
  await page.goto(url)
  await page.getByRole('button', { name: 'I already use DeMes' }).click()
  await page.getByLabel('Device link or 24 words').fill((await phone.call('POST', '/account/words', {})).words.join(' '))
  await page.getByLabel('Your name').fill('bob')
  await page.keyboard.press('Enter')
  await page.getByRole('heading', { name: 'Your account is restored' }).waitFor()
  await join(member(url))
  const desk = async () => (await phone.call('GET', chat)).desk
  const choose = async (menu, item) => {
    await page.getByRole('button', { name: menu }).press('Enter')
    await page.getByRole('menuitem', { name: item }).press('Enter')
  }

  step('marks: hidden read receipts follow him, and Alice gets none')
  await choose(/your profile and settings/, 'Settings')
  await page.getByRole('button', { name: /^Privacy and security/ }).press('Enter')
  await page.getByLabel('Hide read receipts').press('Space')
  await until('the phone hides them too', async () => (await phone.call('GET', '/privacy')).hide_read === true)
  assert.deepEqual(await axe(page, 'privacy'), [])
  await page.keyboard.press('Escape')
  await chatIn(page, /^Hiking/).click()
  await alice.call('POST', `${chat}/messages`, { text: 'The door code is 4711' })
  await until('the phone knows what he has read', async () => (await desk()).read_position === 1)

  step('marks: a star, by keyboard')
  await row(page, 'door code').press('s')
  await row(page, 'door code').getByRole('img', { name: 'starred' }).waitFor()
  await until('the phone has the star', async () => (await phone.call('GET', '/stars')).hits.length === 1)
  await choose(/your profile and settings/, 'Starred messages')
  const stars = page.getByRole('dialog', { name: 'Starred messages' })
  await stars.getByRole('button', { name: /door code/ }).waitFor()
  assert.deepEqual(await axe(page, 'stars'), [])
  await stars.getByRole('button', { name: /door code/ }).press('Enter')
  await stars.waitFor({ state: 'detached' })

  step('marks: marked as unread, until he opens the chat')
  await choose(/^More$/, 'Mark as unread')
  await chatIn(page, /marked as unread/).waitFor()
  await until('the phone has the mark', async () => (await desk()).marked_unread === true)
  assert.deepEqual(await axe(page, 'marked as unread'), [])
  await chatIn(page, /^Hiking/).click()
  await until('the mark has ended', async () => (await desk()).marked_unread === undefined)

  step('marks: a draft comes from the phone, but not over what is being typed')
  await phone.call('PATCH', `${chat}/desk`, { draft: 'See you', pinned: true })
  await until('the draft is in the field', async () => await composer(page).inputValue() === 'See you')
  await composer(page).fill('See you at nine')
  await until('the laptop has stored it', async () => (await member(url).call('GET', chat)).desk.draft === 'See you at nine')
  await phone.call('PATCH', `${chat}/desk`, { draft: 'Something else', pinned: false })
  await chatIn(page, /pinned/).waitFor({ state: 'detached' })
  assert.equal(await composer(page).inputValue(), 'See you at nine')
  assert.deepEqual((await alice.call('GET', chat)).members.filter((each) => each.name === 'bob').map((each) => each.read), [0, 0])
})

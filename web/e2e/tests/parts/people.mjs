// One person is one person: chats begin with a name instead of a link, and a second device is not a second member.
import assert from 'node:assert/strict'
import { axe } from '../../fixtures/axe.mjs'
import { until } from '../../fixtures/member.mjs'
import { chatIn, composer, log, memberIn, newChat, row, say, settled } from '../../fixtures/page.mjs'

export async function ofTwo({ alice, bob, step }) {
  step('everyday: alice messages bob: a chat of two, without a link')
  await alice.getByRole('button', { name: 'Members' }).click()
  await memberIn(alice, 'bob').click()
  await alice.getByRole('button', { name: 'Message bob' }).click()
  await alice.getByRole('heading', { level: 1, name: 'bob', exact: true }).waitFor()
  await say(alice, 'just the two of us')
  await chatIn(bob, /^alice/).click()
  await row(bob, 'just the two of us').waitFor()
  await settled(alice, 'just the two of us')
  assert.deepEqual(await axe(alice, 'a chat of two'), [])
  await alice.getByRole('button', { name: 'About this chat' }).click()

  step('everyday: there is only one chat of the two; bob is added to another by name')
  await alice.keyboard.press('Alt+n')
  assert.deepEqual(await axe(alice, 'new chat'), [])
  await alice.getByRole('button', { name: 'Message bob' }).click()
  await alice.getByRole('dialog').waitFor({ state: 'detached' })
  await row(alice, 'just the two of us').waitFor()
  assert.ok(await composer(alice).evaluate((field) => field === document.activeElement), 'one can write at once')
  await newChat(alice, 'New group')
  await alice.keyboard.type('Third')
  await alice.keyboard.press('Enter')
  await alice.getByRole('dialog').waitFor({ state: 'detached' })
  await alice.getByRole('button', { name: 'Add bob' }).click()
  await chatIn(bob, /^Third/).waitFor()
  await alice.getByText('bob is online').waitFor()
  for (const page of [alice, bob]) await chatIn(page, /First/).click()
}

export async function secondDevice({ alice, bob, browser, nodes, open, watch, step }) {
  step('everyday: alice uses DeMes already: her second device takes a link, and both show one code')
  const laptop = await open(browser, await nodes.add('laptop'), 'laptop', watch)
  await alice.locator('.me-button').click()
  await alice.getByRole('menuitem', { name: 'Settings' }).click()
  await alice.getByRole('button', { name: /^Devices/ }).click()
  await alice.getByRole('button', { name: 'Add a device' }).click()
  const link = await alice.getByLabel(/^On the new device/).inputValue()
  await laptop.getByRole('button', { name: 'I already use DeMes' }).click()
  assert.deepEqual(await axe(laptop, 'I already use DeMes'), [])
  await laptop.getByLabel('Device link or 24 words').fill(link)
  await laptop.getByRole('button', { name: 'Continue' }).click()
  const code = await laptop.locator('.code').textContent()
  await alice.getByText(code.replace(' ', '')).or(alice.locator('.device-code', { hasText: code })).first().waitFor()
  await alice.getByRole('button', { name: 'They match' }).click()

  step('everyday: the chats are there, her messages are her own, and she is one member')
  await chatIn(laptop, /^First/).click()
  await until('the newest message is there', async () => { // the chat opens at the first unread one, if it is not known yet what she has read
    await laptop.getByRole('button', { name: /^Latest messages$| new$/ }).click({ timeout: 200 }).catch(() => undefined)
    return log(laptop).locator('.mine', { hasText: 'half a thought' }).isVisible()
  })
  await say(laptop, 'from my laptop')
  await log(alice).locator('.mine', { hasText: 'from my laptop' }).waitFor({ state: 'attached' })
  await bob.getByText('from my laptop').first().waitFor()
  await laptop.getByRole('button', { name: 'Members' }).click()
  await laptop.locator('.panel .member').first().waitFor()
  assert.equal(await laptop.locator('.panel .member').count(), 2)
  await laptop.context().close()
  await alice.keyboard.press('Escape')
  await alice.keyboard.press('Escape')

  step('everyday: alice removes bob from a chat, where she has two devices and he has one')
  await chatIn(bob, /^Third/).click()
  await chatIn(alice, /^Third/).click()
  await alice.getByRole('button', { name: 'Members' }).click()
  await memberIn(alice, 'bob').click()
  await alice.getByRole('button', { name: 'Remove from chat' }).click()
  await alice.getByRole('button', { name: 'Remove', exact: true }).click()
  await bob.getByText('You were removed from this chat').first().waitFor()
  await alice.getByRole('button', { name: 'Remove from chat', includeHidden: true }).waitFor({ state: 'detached' }) // his card closes when her node answers
  await alice.getByRole('button', { name: 'Members' }).click()
  for (const page of [alice, bob]) await chatIn(page, /^First/).click()
  await composer(alice).waitFor()
}

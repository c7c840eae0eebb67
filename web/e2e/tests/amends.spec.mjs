// Two members change what was said: edits, reactions, deletions, the timer, and the code of the epoch, on three real nodes.
import assert from 'node:assert/strict'
import { axe } from '../fixtures/axe.mjs'
import { member, until } from '../fixtures/member.mjs'
import { closePanel, composer, log, openAdvanced, row, say, settled } from '../fixtures/page.mjs'
import { test } from '../fixtures/test.ts'

const SOON_MS = 60_000

async function open(browser, url, name, watch) {
  const context = await browser.newContext({ viewport: { width: 1280, height: 800 } })
  const page = await context.newPage()
  page.setDefaultTimeout(SOON_MS)
  watch(page, name)
  await page.goto(url)
  return page
}

async function details(page) {
  await openAdvanced(page)
  for (const name of ['Disappearing messages', 'Chat settings']) await page.getByRole('button', { name }).click()
  await page.getByRole('heading', { name: 'End-to-end encrypted' }).waitFor()
}

const code = async (page) => (await page.getByRole('group', { name: 'Encryption code' }).textContent())?.trim()

async function changeLines(page) {
  await log(page).getByText('alice removed carol').waitFor()
  return log(page).locator('.change:not(.host-line)').allTextContents()
}

/** Everybody in, and the chat live: by the API, for the page's part of it is tested elsewhere. */
async function started(nodes) {
  const alice = member(nodes.urls.alice)
  await until('three members', async () => (await alice.call('GET', '/chats')).chats[0]?.members.length === 3)
  const [{ id }] = (await alice.call('GET', '/chats')).chats
  await alice.start(id)
  await until('the chat is live', async () => (await member(nodes.urls.bob).call('GET', `/chats/${id}`)).phase === 'live')
  return id
}

test('amends', async ({ browser, nodes, watch, step }) => {
  const id = await started(nodes)
  const alice = await open(browser, nodes.urls.alice, 'alice', watch)
  const bob = await open(browser, nodes.urls.bob, 'bob', watch)
  for (const page of [alice, bob]) await composer(page).waitFor()

  step('amends: Arrow-Up edits the last message, and both see it')
  await say(bob, 'helo')
  await row(alice, 'helo').waitFor()
  await settled(bob, 'helo')
  await composer(bob).press('ArrowUp')
  const changed = bob.getByRole('textbox', { name: 'Edit message' })
  assert.equal(await changed.inputValue(), 'helo')
  await changed.fill('hello <b>all</b>')
  await changed.press('Enter')
  for (const page of [alice, bob]) {
    await row(page, 'hello <b>all</b>').getByText('edited', { exact: true }).waitFor()
    assert.equal(await log(page).locator('.text b').count(), 0, 'an edit became markup')
  }
  await composer(bob).waitFor()

  step('amends: a reaction by keyboard, and one by a click on it')
  await log(alice).focus()
  await alice.keyboard.press('ArrowUp')
  await alice.keyboard.press('+')
  await alice.getByRole('button', { name: 'Celebration' }).click()
  const cheers = row(bob, 'hello').getByRole('button', { name: '🎉 1 by alice' })
  await cheers.waitFor()
  await cheers.click()
  await row(alice, 'hello').getByRole('button', { name: '🎉 2 by you and bob' }).waitFor()
  await row(bob, 'hello').hover()
  await row(bob, 'hello').getByRole('button', { name: 'React' }).click()
  await bob.getByRole('textbox', { name: 'Find an emoji' }).fill('🏳️‍🌈')
  assert.deepEqual(await axe(bob, 'picker'), [])
  await bob.keyboard.press('Enter')
  await row(alice, 'hello').getByRole('button', { name: '🏳️‍🌈 1 by bob' }).waitFor()
  await row(bob, 'hello').getByRole('button', { name: '🏳️‍🌈 1 by you' }).click()
  await row(alice, 'hello').getByRole('button', { name: '🏳️‍🌈 1 by bob' }).waitFor({ state: 'detached' })
  assert.deepEqual(await axe(alice, 'reactions'), [])

  step('amends: no emoji is refused in words')
  await row(bob, 'hello').hover()
  await row(bob, 'hello').getByRole('button', { name: 'React' }).click()
  await bob.getByRole('textbox', { name: 'Find an emoji' }).fill('<i>')
  await bob.keyboard.press('Enter')
  await bob.getByText('This is not an emoji').waitFor()

  step('amends: a deletion asks first, and leaves a quiet place')
  await say(bob, 'said too early')
  await row(alice, 'said too early').waitFor()
  await settled(bob, 'said too early') // the bubble that stands for it until then has no menu
  await row(bob, 'said too early').click({ button: 'right' })
  await bob.getByRole('menuitem', { name: 'Delete for everyone' }).click()
  await bob.getByRole('button', { name: 'Cancel' }).click()
  await row(bob, 'said too early').waitFor()
  await row(bob, 'said too early').click({ button: 'right' })
  await bob.getByRole('menuitem', { name: 'Delete for everyone' }).click()
  assert.deepEqual(await axe(bob, 'delete'), [])
  await bob.getByRole('dialog').getByRole('button', { name: 'Delete', exact: true }).click()
  for (const page of [alice, bob]) {
    await log(page).getByText('Message deleted').waitFor()
    assert.equal(await row(page, 'said too early').count(), 0)
  }

  step('amends: the encryption code is the same on both screens')
  for (const page of [alice, bob]) {
    await details(page)
    await page.getByRole('button', { name: 'Details', exact: true }).click()
  }
  await until('equal codes', async () => (await code(alice)) === (await code(bob)))
  assert.match(await code(alice) ?? '', /^\d{5}( \d{5}){5}$/)
  await alice.getByText('protected against future quantum computers').waitFor()
  assert.deepEqual(await axe(alice, 'details of the founder'), [])
  assert.deepEqual(await axe(bob, 'details of a member'), [])
  assert.equal(await bob.getByRole('combobox').count(), 0, 'a member is offered to change the rules')
  await closePanel(bob)

  step('amends: the timer, the title and a role')
  await alice.getByRole('combobox', { name: 'Disappearing messages' }).selectOption({ label: 'After 1 day' })
  await bob.getByText('Messages disappear after 1 day').waitFor({ state: 'attached' })
  await alice.getByRole('button', { name: 'Edit group' }).click()
  await alice.getByRole('textbox', { name: 'Chat name' }).fill('Ridge & <b>lake</b>')
  await alice.getByRole('button', { name: 'Save', exact: true }).click()
  await bob.getByRole('heading', { name: 'Ridge & <b>lake</b>', level: 1 }).waitFor()
  await alice.getByRole('dialog').waitFor({ state: 'detached' })
  await closePanel(alice)
  await log(alice).getByRole('button', { name: /^(About )?bob$/ }).last().click()
  await alice.getByRole('button', { name: 'Make admin' }).click()
  await until('bob is an admin', async () => (await member(nodes.urls.bob).call('GET', `/chats/${id}`)).members.some((one) => one.name === 'bob' && one.role === 'admin'))
  await alice.keyboard.press('Escape')
  await alice.getByRole('dialog').waitFor({ state: 'detached' })
  await say(alice, 'gone tomorrow')
  const stays = row(bob, 'gone tomorrow').locator('time')
  await stays.waitFor()
  await row(bob, 'gone tomorrow').locator('.timer').waitFor()
  await until('it says when it goes', async () => /Disappears in (?:1 day|23 hours)/.test(await stays.getAttribute('title') ?? ''))
  await details(bob)
  await bob.getByRole('combobox', { name: 'Disappearing messages' }).waitFor()
  await closePanel(bob)

  step('amends: what disappears is gone from both screens')
  await member(nodes.urls.alice).call('PATCH', `/chats/${id}`, { settings: { disappear_after_s: 2 } })
  await bob.getByText('Messages disappear after 2 seconds').waitFor({ state: 'attached' })
  const { position } = await member(nodes.urls.alice).call('GET', `/chats/${id}`)
  await say(bob, 'a secret for two seconds')
  await until('it has disappeared', async () => (await member(nodes.urls.alice).call('GET', `/chats/${id}/messages?after=${position}`)).messages.some(({ deleted }) => deleted))
  for (const page of [alice, bob]) await row(page, /a secret|disappeared/).waitFor({ state: 'detached' })

  step('amends: all of it is there after a reload')
  await bob.reload()
  await row(bob, 'hello <b>all</b>').getByText('edited', { exact: true }).waitFor()
  await row(bob, 'hello').getByRole('button', { name: '🎉 2 by alice and you' }).waitFor()
  assert.equal(await log(bob).getByText(/^Message (?:deleted|disappeared)$/).count(), 1)

  step('amends: who came and went, and what was changed, are the same lines for both')
  const { members } = await member(nodes.urls.alice).call('GET', `/chats/${id}`)
  await member(nodes.urls.alice).call('DELETE', `/chats/${id}/members/${members.find(({ name }) => name === 'carol').device}`)
  assert.deepEqual(await changeLines(bob), await changeLines(alice))
  assert.match((await changeLines(bob)).join(' | '), /carol joined.*after 1 day.*“Ridge & <b>lake<\/b>”.*made bob an admin.*after 2 seconds/u)

  step('amends: a message is deleted for one person, by keyboard')
  await row(bob, 'gone tomorrow').click({ button: 'right' })
  await bob.getByRole('menuitem', { name: 'Reply' }).click()
  await row(bob, 'gone tomorrow').focus()
  await bob.keyboard.press('m')
  await bob.getByRole('menuitem', { name: 'Delete for me' }).press('Enter')
  assert.deepEqual(await axe(bob, 'delete for me'), [])
  await bob.getByRole('dialog').getByRole('button', { name: 'Delete for me' }).press('Enter')
  await log(bob).getByText('Deleted from this device').waitFor()
  await until('nothing quotes it', async () => (await bob.getByText('gone tomorrow').count()) === 0)

  step('amends: a cleared history stays empty, and the other keeps it')
  await bob.getByRole('button', { name: 'More', exact: true }).click()
  await bob.getByRole('menuitem', { name: 'Manage chat' }).click()
  await bob.getByRole('menuitem', { name: 'Clear history' }).click()
  await bob.getByRole('dialog').getByRole('button', { name: 'Clear history' }).click()
  await bob.getByText('You have cleared the history').waitFor()
  await bob.reload()
  await bob.getByText('You have cleared the history').waitFor()
  await row(alice, 'gone tomorrow').waitFor()
})

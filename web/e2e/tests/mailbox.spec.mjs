// Alice and Bob are never online together: they join, write and show a photo through a relay on loopback.
import assert from 'node:assert/strict'
import { axe } from '../fixtures/axe.mjs'
import { member, until } from '../fixtures/member.mjs'
import { chatIn, invitationText, log, openDetails, row, say } from '../fixtures/page.mjs'
import { photo } from '../fixtures/photo.mjs'
import { missingRelay, startRelay } from '../fixtures/relay.mjs'
import { test } from '../fixtures/test.ts'

const paper = (name, size) => ({ name, mimeType: 'application/pdf', buffer: Buffer.alloc(size, 'paper') })

const question = (page) => page.getByRole('group', { name: 'Deliver messages while you are offline?' })

const refusal = (page) => page.getByRole('region', { name: 'Could not join' })

/** Returns the relay states, the open invites and the view of a member's first chat, for a failure message. */
async function describeMailbox({ call }) {
  const [chat] = (await call('GET', '/chats')).chats
  const [box, invites] = await Promise.all([call('GET', `/chats/${chat.id}/mailbox`), call('GET', `/chats/${chat.id}/invites`)])
  return JSON.stringify({ relays: box.relays, invites, chat }, null, 1)
}

test.use({ guests: [], lobby: false, missing: missingRelay })

test('mailbox', async ({ browser, nodes, watch, step }) => {
  const relay = await startRelay(nodes)
  const flags = ['--local-mailboxes', '--suggest-relay', relay]
  /** Starts a person's node, does something in their page, and kills the node. */
  const visit = async (name, act) => {
    const url = await (name in nodes.urls ? nodes.restart : nodes.add)(name, ...flags)
    const page = await (await browser.newContext({ locale: 'en-GB' })).newPage()
    page.setDefaultTimeout(60_000)
    watch(page, name)
    await page.goto(url)
    const result = await act(page, member(url))
    await page.close()
    await nodes.kill(name)
    return result
  }
  await nodes.kill('alice')

  step('mailbox: the first invite asks, and Enter says yes')
  const link = await visit('alice', async (page, alice) => {
    await alice.call('POST', '/chats', { title: 'Family' })
    await chatIn(page, /^Family/).click()
    await page.getByRole('button', { name: 'Create invite link' }).click()
    await question(page).waitFor()
    await axe(page, 'the question')
    await page.keyboard.press('Enter')
    const invitation = await invitationText(page)
    await page.getByText('Guests can open this link while you’re offline.').waitFor()
    return invitation
  })

  step('mailbox: the guest is asked too, and his request waits')
  await visit('bob', async (page) => {
    await page.getByLabel('Invite link', { exact: true }).fill(link)
    await page.getByRole('button', { name: 'Join', exact: true }).click()
    await question(page).getByRole('button', { name: 'Yes' }).click()
    await page.getByText('You will join when alice next opens DeMes.').waitFor()
  })

  step('mailbox: she lets him in, and is not told to close DeMes while a file is too large for the relay')
  await visit('alice', async (page, alice) => {
    await until('bob is a member', async () => (await alice.call('GET', '/chats')).chats[0].members.length === 2).catch(async (error) => {
      throw new Error(`${error.message}\n${await describeMailbox(alice)}`)
    })
    await chatIn(page, /^Family/).click()
    await say(page, 'Good morning')
    await page.locator('input[type=file]').setInputFiles([{ name: 'lake.jpg', mimeType: 'image/jpeg', buffer: await photo(page) }, paper('ticket.pdf', 4_000), paper('atlas.pdf', 2 * 1024 ** 2 + 1)])
    await say(page, 'Look at the lake')
    await page.getByRole('status').getByText(/^Sent to the mailbox\. Waiting for .?bob.?\.$/u).waitFor() // the atlas is only here
    assert.equal(await log(page).getByRole('button', { name: /^Delivered/ }).count(), 0)
  })

  step('mailbox: he is in, has the small file and a copy of the photo, and answers')
  await visit('bob', async (page) => {
    await chatIn(page, /^Family/).click()
    await row(page, 'Look at the lake').getByText(/^The original arrives when you and .?alice.? can connect$/u).waitFor()
    await log(page).getByRole('button', { name: 'Save ticket.pdf' }).waitFor()
    await log(page).getByText(/^Arrives when you and .?alice.? can connect$/u).waitFor()
    assert.equal(await log(page).getByRole('button', { name: 'Save atlas.pdf' }).count(), 0)
    await until('the copy is large', () => row(page, 'Look at the lake').locator('img').evaluate((image) => image.naturalWidth > 1200))
    await say(page, 'Lovely')
    await page.getByRole('status').getByText('Waiting for alice. You can close DeMes.').waitFor()
  })

  step('mailbox: she has his answer, and only now is her text delivered, but not the files of which he lacks one')
  await visit('alice', async (page) => {
    await chatIn(page, /^Family/).click()
    await row(page, 'Lovely').waitFor()
    await row(page, 'Good morning').getByRole('button', { name: /^(?:Delivered|Read by everyone)/ }).waitFor()
    await row(page, 'Look at the lake').getByRole('button', { name: 'Sent', exact: true }).click()
    await page.getByText('Has the message, files not confirmed').waitFor()
    await page.keyboard.press('Escape')
    await openDetails(page, 'Delivery')
    await page.getByRole('list', { name: 'Servers' }).getByText('Works').waitFor()
    await axe(page, 'the relays')
  })

  step('mailbox: a private chat with somebody who is offline says what it waits for')
  await visit('alice', async (page, alice) => {
    const bob = (await alice.call('GET', '/chats')).chats[0].members.find(({ name }) => name === 'bob')
    await alice.call('POST', '/chats', { title: '', with: [bob.account] })
    await chatIn(page, /^.?bob/u).click()
    await say(page, 'Just between us')
    await page.getByRole('status').getByText(/^Waiting for .?bob.? to open DeMes\. You can close it now, but have to open it again after that\.$/u).waitFor()
  })

  step('mailbox: a refusal stays, also after a restart, until the guest dismisses it')
  const cancelled = await visit('alice', async (_, alice) => {
    const invites = `/chats/${(await alice.call('GET', '/chats')).chats[0].id}/invites`
    const made = await alice.call('POST', invites, {})
    await alice.call('DELETE', `${invites}/${made.id}`)
    return made.link
  })
  await visit('carol', async (page) => {
    await page.getByLabel('Invite link', { exact: true }).fill(cancelled)
    await page.getByRole('button', { name: 'Join', exact: true }).click()
    await question(page).getByRole('button', { name: 'Yes' }).click()
    await page.getByText('You will join when alice next opens DeMes.').waitFor()
  })
  await nodes.restart('alice', ...flags)
  await visit('carol', (page) => refusal(page).waitFor())
  await nodes.kill('alice')
  await visit('carol', async (page) => {
    await refusal(page).getByText('Invitation from alice').waitFor()
    await axe(page, 'the refusal')
    await refusal(page).getByRole('button', { name: 'Dismiss' }).click()
    await refusal(page).waitFor({ state: 'detached' })
  })

  step('mailbox: a second device is linked while the first is off, and asks for the chats')
  const pairing = await visit('alice', async (page) => {
    await page.locator('.me-button').click()
    await page.getByRole('menuitem', { name: 'Settings' }).click()
    await page.getByRole('button', { name: /^Devices/ }).click()
    await page.getByRole('button', { name: 'Add a device' }).click()
    await page.getByRole('button', { name: 'They aren’t online together' }).click()
    await page.getByText(/^The link works until/).waitFor()
    return page.locator('#device-link').inputValue()
  })
  const paste = async (page) => {
    await page.getByRole('button', { name: 'I already use DeMes' }).click()
    await page.getByLabel('Device link or 24 words').fill(pairing)
    await page.getByRole('button', { name: 'Continue', exact: true }).click()
  }
  const code = await visit('carol', async (page) => {
    await paste(page)
    await page.getByText('Your request is in the mailbox. You can close DeMes').waitFor()
    return (await page.locator('.code-card .code').textContent()).replace(' ', '')
  })
  await visit('alice', async (_, alice) => {
    await until('alice shows the same code', async () => (await alice.call('GET', '/account/devices')).pending?.code === code)
    await alice.call('POST', '/account/devices/confirm', { code })
    await until('a relay has her answer', async () => !(await alice.call('GET', '/account/devices')).awaited)
  })
  await visit('carol', async (page) => {
    await paste(page)
    await page.getByText('You will join when your other device next opens DeMes.').first().waitFor()
  })
})

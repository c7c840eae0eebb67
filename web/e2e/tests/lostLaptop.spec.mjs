// Bob loses his laptop, and has only the 24 words. Alice's chat of two with him must follow him to the new one.
import assert from 'node:assert/strict'
import { axe } from '../fixtures/axe.mjs'
import { member, until } from '../fixtures/member.mjs'
import { chatIn, row, say } from '../fixtures/page.mjs'
import { test } from '../fixtures/test.ts'

async function chatWith(founder, guest, title) {
  const { id } = await founder.call('POST', '/chats', { title })
  await guest.call('POST', '/joins', { link: (await founder.call('POST', `/chats/${id}/invites`, {})).link })
  await until(`${title} has both`, async () => (await guest.call('GET', '/chats')).chats.some((chat) => chat.id === id))
  return id
}

test.use({ guests: [] })

test('lostLaptop', async ({ browser, nodes, watch, step }) => {
  const open = async (url, name) => {
    const page = await (await browser.newContext({ viewport: { width: 1100, height: 800 }, locale: 'en-GB' })).newPage()
    page.setDefaultTimeout(60_000)
    watch(page, name)
    await page.goto(url)
    return page
  }
  const [ana, old] = [member(nodes.urls.alice), member(await nodes.add('bob'))]
  const group = await chatWith(ana, old, 'Hiking')
  await chatWith(old, ana, 'Just us')
  const { words } = await old.call('POST', '/account/words', {})
  await nodes.kill('bob')

  step('lostLaptop: the words ask for a name, and the page says what is left to do')
  const url = await nodes.add('laptop')
  const bob = await open(url, 'laptop')
  await bob.getByRole('button', { name: 'I already use DeMes' }).click()
  await bob.getByLabel('Device link or 24 words').fill(words.join(' '))
  await bob.getByLabel('Your name').fill('Bob B')
  await bob.keyboard.press('Enter')
  await bob.getByRole('heading', { name: 'Your account is restored' }).waitFor()
  await bob.locator('.welcome-me', { hasText: 'Bob B' }).waitFor()
  assert.deepEqual(await axe(bob, 'restored'), [])

  step('lostLaptop: he joins the group, and removes the old laptop')
  await member(url).call('POST', '/joins', { link: (await ana.call('POST', `/chats/${group}/invites`, {})).link })
  await bob.getByRole('button', { name: 'Show devices' }).click()
  await bob.getByRole('button', { name: /^Remove Device/ }).click()
  await bob.getByRole('dialog', { name: /^Remove Device/ }).getByRole('button', { name: 'Remove' }).click()
  await bob.getByRole('dialog', { name: /^Remove Device/ }).waitFor({ state: 'detached' })
  await bob.keyboard.press('Escape')

  step('lostLaptop: the other chat comes to the new laptop, and the old one is told')
  await chatIn(bob, /^Just us/).click()
  const [alice, found] = [await open(nodes.urls.alice, 'alice'), await open(await nodes.restart('bob'), 'old laptop')]
  await chatIn(found, /^Just us/).click()
  await found.getByText(/It keeps the messages it has, but gets no new ones/).waitFor()
  assert.deepEqual(await axe(found, 'revoked'), [])
  await chatIn(alice, /^Just us/).click()
  await say(alice, 'the door code')
  await row(bob, 'the door code').waitFor()
  assert.equal(await row(found, 'the door code').count(), 0)
})

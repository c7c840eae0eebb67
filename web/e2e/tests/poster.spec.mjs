// A club: a poster, approval, a nuisance who is removed and asks again, and a new leader.
import assert from 'node:assert/strict'
import { readFile } from 'node:fs/promises'
import { axe } from '../fixtures/axe.mjs'
import { member, until } from '../fixtures/member.mjs'
import { chatIn, log, memberIn, row } from '../fixtures/page.mjs'
import { test } from '../fixtures/test.ts'

const button = (within, name) => within.getByRole('button', { name, exact: true })

async function look(page, name) {
  assert.deepEqual(await axe(page, name), [])
  if (process.env.SHOTS) await page.screenshot({ path: `${process.env.SHOTS}/poster-${name}.png`, animations: 'disabled' })
}

test.use({ guests: ['bob', 'carol'], lobby: false })

test('poster', async ({ browser, nodes, watch, step }) => {
  const [alice, bob, carol] = ['alice', 'bob', 'carol'].map((name) => member(nodes.urls[name]))
  const chat = `/chats/${(await alice.call('POST', '/chats', { title: 'Choir' })).id}`
  await alice.call('POST', `${chat}/messages`, { text: 'Welcome' })
  const old = (await alice.call('POST', `${chat}/invites`, { lasting: true })).link
  const page = await (await browser.newContext({ viewport: { width: 1280, height: 800 }, locale: 'en-GB' })).newPage()
  watch(page, 'alice')
  await page.goto(nodes.urls.alice)
  await chatIn(page, /^Choir/).or(log(page)).first().click({ position: { x: 20, y: 20 } })

  step('club: the founder saves the poster from the first card')
  await button(page, 'Options').click()
  await button(page, 'Lasting link for a poster').click()
  const field = page.getByRole('textbox', { name: 'Lasting link for a poster' })
  assert.equal(await field.inputValue(), old)
  await look(page, 'poster')
  await button(page, 'Show QR code').click()
  const [saved] = await Promise.all([page.waitForEvent('download'), button(page, 'Save for printing').click()])
  const shown = await page.getByRole('img', { name: 'Lasting link for a poster' }).getAttribute('src')
  assert.equal(saved.suggestedFilename(), 'demes-poster.svg')
  assert.equal(`data:image/svg+xml;base64,${await readFile(await saved.path(), 'base64')}`, shown)
  await look(page, 'code')
  await page.keyboard.press('Escape')

  step('club: she resets it while a guest waits')
  const { join } = await bob.call('POST', '/joins', { link: old })
  await button(page, 'Let in bob').waitFor()
  await button(page, 'Reset link').click()
  await page.getByText('1 person who waits is refused').waitFor()
  await look(page, 'reset')
  await button(page.getByRole('dialog', { name: 'Reset link' }), 'Reset link').click()
  await page.getByRole('dialog', { name: 'Reset link' }).waitFor({ state: 'detached' })
  const link = await field.inputValue()
  assert.notEqual(link, old)
  await until('bob is told', async () => (await bob.call('GET', `/joins/${join}`)).problem?.title === 'This invite link no longer works')

  step('club: she lets two guests in')
  for (const [name, guest] of Object.entries({ bob, carol })) {
    await guest.call('POST', '/joins', { link })
    await button(page, `Let in ${name}`).click()
    await until(`${name} is in`, async () => (await guest.call('GET', '/chats')).chats[0]?.phase === 'live')
  }

  step('club: a nuisance is removed with her messages, and recognised when she asks again')
  await carol.call('POST', `${chat}/messages`, { text: 'Buy now' })
  await row(page, 'Buy now').waitFor()
  await button(page, 'Members').click()
  await memberIn(page, 'carol').click()
  await button(page, 'Remove from chat').click()
  await page.getByRole('checkbox', { name: 'Delete their messages for everyone' }).check()
  await look(page, 'remove')
  await button(page, 'Remove').click()
  await row(page, 'Buy now').waitFor({ state: 'detached' })
  await until('carol is out', async () => (await carol.call('GET', chat)).phase === 'removed')
  const second = await carol.call('POST', '/joins', { link })
  await page.getByText('was removed from this chat before').waitFor()
  await button(page, 'Decline carol').click()
  await until('carol is told', async () => (await carol.call('GET', `/joins/${second.join}`)).state === 'refused')
  await carol.call('POST', '/joins', { link })
  await page.getByText('was declined before').waitFor()
  await look(page, 'request')
  await button(page, 'Decline carol').click()

  step('club: bob becomes the leader')
  if (!(await memberIn(page, 'bob').isVisible())) await button(page, 'Members').click()
  await memberIn(page, 'alice').getByText('founder', { exact: true }).waitFor()
  await memberIn(page, 'bob').click()
  await page.getByRole('button', { name: /^Make admin/ }).click()
  await button(page, 'Hand the group over to bob').click()
  await look(page, 'leader')
  await button(page, 'Hand over').click()
  await until('bob is the founder', async () => (await bob.call('GET', chat)).members.some(({ name, role }) => name === 'bob' && role === 'founder'))
  assert.equal((await bob.call('GET', `${chat}/link`)).approval, true)
})

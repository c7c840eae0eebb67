// A founder changes her phone: by a move, or with nothing but her 24 words and the server's address.
import { expect } from '@playwright/test'
import { inviteLink, row, say } from '../../fixtures/page.mjs'
import { freeOrigin, startKeeper } from '../../fixtures/webapp/ownServer.mjs'
import { WEBAPP_TEST } from '../../fixtures/webapp/site.mjs'
import { button, choose, eventually, join, look, newVisitor, openChat, openSettings, reach } from '../../fixtures/webapp/visitor.mjs'
import { test } from '../../fixtures/webapp/test.ts'

test.use(WEBAPP_TEST)

const PHONE = { viewport: { width: 390, height: 780 } }

async function typeWords(page, origin, words) {
  await page.goto(origin)
  await choose(page, 'I already use DeMes')
  await page.getByLabel('Device link or 24 words').fill(words)
  await expect(page.getByLabel('Your group’s server')).toHaveValue(origin)
  await look(page, 'words typed')
  await button(page, 'Continue').click()
}

/** Ana founds a chat on a new server, and Ben writes in it. */
async function startFamily({ browser, nodes, watch }) {
  const origin = await freeOrigin()
  await startKeeper(nodes, 'box', { origin })
  const [ana, ben, fresh] = await Promise.all(['Ana', 'Ben', 'Ana’s new phone'].map((name) => newVisitor(browser, name, watch, PHONE)))
  await eventually('the server runs', () => fetch(origin).then(({ ok }) => ok, () => false))
  await ana.goto(nodes.command('box', ['node', 'setup-link']).match(/http\S+/u)[0])
  await reach(ana, 'Agree and start')
  await ana.getByLabel('Your name').fill('Ana')
  await button(ana, 'Agree and start').click()
  await button(ana, 'Create invite link').click()
  await join(ben, await inviteLink(ana), 'Ben')
  await say(ben, 'Hello family')
  await row(ana, 'Hello family').waitFor()
  return { origin, ana, ben, fresh }
}

/** Follows the list's hint to the words, and leaves their dialog open. */
async function readWords(page) {
  await button(page, 'All chats').click()
  await button(page, 'Dismiss').click() // the warning that this browser may delete its data
  await button(page.getByRole('region', { name: 'Notifications' }), 'Not now').click()
  await button(page, 'Show words').click()
  await button(page.getByRole('dialog'), 'Show words').click()
  await page.locator('.words').waitFor()
  return (await page.locator('.words li').allInnerTexts()).join(' ')
}

/** Opens the old phone's link on the new one, and returns the digits once both show them. */
async function scanCode(old, fresh) {
  await button(old, 'Copy link').click()
  await look(old, 'move link')
  const link = await old.evaluate(() => navigator.clipboard.readText())
  await fresh.goto(link)
  await button(fresh.getByRole('dialog', { name: 'Move to this phone' }), 'Continue').click()
  const code = await fresh.locator('.code').innerText()
  await expect(old.locator('.device-code')).toHaveText(code)
  await expect(fresh).toHaveURL(link)
  return code
}

async function removeLostDevice(page) {
  await button(page, 'Remove the lost device…').click()
  await button(page.getByRole('alertdialog').or(page.getByRole('dialog')), /^Remove/u).click()
}

async function writesAgain(page, reader, text) {
  await openChat(page, /Family/u)
  await row(page, 'Hello family').waitFor()
  await say(page, text)
  await row(reader, text).waitFor()
}

test('a member moves to a new phone, and later comes back by that phone’s words', { tag: '@chromium' }, async ({ browser, nodes, step, watch }) => {
  const { origin, ana, ben, fresh } = await startFamily({ browser, nodes, watch })
  step('move: the new phone opens the code of the old one')
  await ana.context().grantPermissions(['clipboard-read', 'clipboard-write'])
  await button(ana, 'All chats').click()
  await openSettings(ana, 'Backup and recovery')
  await button(ana, 'Withdraw the list').waitFor()
  await button(ana, 'All settings').click()
  await ana.getByText('Devices', { exact: true }).click()
  await button(ana, 'Move to a new phone').click()
  await scanCode(ana, fresh)

  step('move: both phones tell of a decline, and the new code replaces the first in the same tab')
  await button(ana, 'Decline').click()
  await ana.getByText(/^This code is new/u).waitFor()
  await fresh.getByText(/Your other device has declined/u).waitFor()
  await look(fresh, 'move declined')
  const code = await scanCode(ana, fresh)

  step('move: the old phone resumes the request after a reload')
  await ana.reload()
  await button(ana, 'All chats').click()
  await openSettings(ana, 'Devices')
  await button(ana, 'Move to a new phone').click()
  await expect(ana.locator('.device-code')).toHaveText(code)
  await button(ana, 'They match').click()

  step('move: the old phone ends by being removed, and is wiped')
  await ana.getByText('The new phone has your 24 words and your chats.').waitFor()
  await look(ana, 'move ready')
  await button(ana, 'Finish, and remove this device').click()
  await ana.getByText(/^You have moved/u).waitFor()
  await look(ana, 'move done')
  await ana.context().close()
  await writesAgain(fresh, ben, 'From my new phone')

  step('move: the new phone’s words restore her')
  const words = await readWords(fresh)
  await fresh.getByText(/has your list of chats/u).waitFor()
  await fresh.context().close()
  const third = await newVisitor(browser, 'Ana’s third phone', watch, PHONE)
  await typeWords(third, origin, words)
  await removeLostDevice(third)
  await writesAgain(third, ben, 'And again')
})

test('the founder comes back by her words alone', { tag: '@chromium' }, async ({ browser, nodes, step, watch }) => {
  const { origin, ana, ben, fresh } = await startFamily({ browser, nodes, watch })
  step('words: the server has Ana’s list unasked, and while she withdraws it her words find nothing')
  const words = await readWords(ana)
  await ana.getByText(/has your list of chats/u).waitFor()
  await look(ana, 'words stored')
  await button(ana, 'Withdraw the list').click()
  await button(ana, 'Store the list').waitFor()
  await expect(ana.getByRole('region', { name: 'Your chats on a new phone' }).getByRole('status')).toBeEmpty()
  await typeWords(fresh, origin, words)
  await fresh.getByText('The server has no list of chats for these words').waitFor()
  await look(fresh, 'words unknown')
  await button(ana, 'Store the list').click()
  await ana.getByText(/has your list of chats/u).waitFor()
  await ana.context().close()

  step('words: her new phone finds the chat, and leads her to remove the phone with the only vote')
  await button(fresh, 'Continue').click()
  await button(fresh, 'Remove the lost device…').waitFor()
  await fresh.getByText(/If it is lost, remove it, [^.]*\.$/u).waitFor()
  await look(fresh, 'words returning')
  await removeLostDevice(fresh)

  step('words: she has the history, and writes again')
  await writesAgain(fresh, ben, 'I am back')
  await expect(row(ben, 'I am back')).toContainText('Ana')
})

// A founder loses her browser's storage, and has nothing but her 24 words and the server's address.
import { expect } from '@playwright/test'
import { inviteLink, row, say } from '../../fixtures/page.mjs'
import { freeOrigin, startKeeper } from '../../fixtures/webapp/ownServer.mjs'
import { WEBAPP_TEST } from '../../fixtures/webapp/site.mjs'
import { button, choose, eventually, join, look, newVisitor, openChat, reach } from '../../fixtures/webapp/visitor.mjs'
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

test('the founder comes back by her words alone', { tag: '@chromium' }, async ({ browser, nodes, step, watch }) => {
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

  step('words: Ana is asked with her words, and until she agrees they find nothing')
  await button(ana, 'All chats').click()
  await button(ana.getByRole('region', { name: 'Notifications' }), 'Not now').click()
  await button(ana, 'Dismiss').click() // the warning that this browser may delete its data
  await button(ana, 'Show words').click()
  await button(ana.getByRole('dialog'), 'Show words').click()
  await ana.locator('.words').waitFor()
  const words = (await ana.locator('.words li').allInnerTexts()).join(' ')
  await look(ana, 'words asked')
  await typeWords(fresh, origin, words)
  await fresh.getByText('The server has no list of chats for these words').waitFor()
  await look(fresh, 'words unknown')
  await button(ana, 'Store the list').click()
  await ana.getByText(/has your list of chats/u).waitFor()
  await ana.context().close()

  step('words: her new phone finds the chat, and leads her to remove the phone with the only vote')
  await button(fresh, 'Continue').click()
  await button(fresh, 'Remove the lost device…').waitFor()
  await look(fresh, 'words returning')
  await button(fresh, 'Remove the lost device…').click()
  await look(fresh, 'words removing')
  await button(fresh.getByRole('alertdialog').or(fresh.getByRole('dialog')), /^Remove/u).click()

  step('words: she has the history, and writes again')
  await openChat(fresh, /Family/u)
  await row(fresh, 'Hello family').waitFor()
  await say(fresh, 'I am back')
  await expect(row(ben, 'I am back')).toContainText('Ana')
})

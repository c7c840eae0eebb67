// A group of phones with an always-on member. hosting.mjs has the setting.
import { expect } from '@playwright/test'
import { composer, inviteLink, memberIn, row, say } from '../../fixtures/page.mjs'
import { missingForHosting, newHosting } from '../../fixtures/webapp/hosting.mjs'
import { close, found, startScene } from '../../fixtures/webapp/phones.mjs'
import { WEBAPP_TEST } from '../../fixtures/webapp/site.mjs'
import { test } from '../../fixtures/webapp/test.ts'
import { button, chatMenu, join, look } from '../../fixtures/webapp/visitor.mjs'

test.use({
  missing: WEBAPP_TEST.missing ?? missingForHosting(),
  async nodes({ program }, use) {
    const hosting = await newHosting(program)
    await use(hosting)
    hosting.close()
  },
})

test('an always-on member lets a guest in while the founder’s phone is closed', { tag: '@chromium' }, async ({ adoptBrowser, nodes, step, watch }) => {
  const { server, phones: [ana, ben] } = await startScene({ adoptBrowser, nodes, watch }, 'Ana', 'Ben')
  step('club: Ana invites a computer, and makes it the always-on member')
  const door = await nodes.startMember('Door')
  await door.command('join', await found(server, ana))
  await ana.reload()
  await composer(ana).waitFor()
  await chatMenu(ana, 'Chat details')
  await button(ana, /^Always-on member/u).click()
  await button(ana, 'Choose a member…').click()
  await expect(ana.getByRole('dialog').last()).toContainText('whoever controls its computer, can read this group')
  await button(ana, /^.?Choose .?Door/u).click()
  await ana.getByText(/Door.? lets guests in/u).waitFor()
  await expect(memberIn(ana, /Door/u)).toContainText('always-on member')
  await look(ana, 'club details')

  step('club: Ana makes a link and closes her page, and Ben joins')
  await button(ana, 'Add people').click()
  await button(ana, 'Create invite link').click()
  const link = await inviteLink(ana)
  await expect.poll(async () => (await door.call('GET', `/chats/${(await door.call('GET', '/chats')).chats[0].id}/invites`)).invites.length).toBe(2)
  await close(ana)
  await join(ben, link, 'Ben')
  await say(ben, 'Hello club')
  await row(ben, 'Hello club').waitFor()
  await expect(ben.locator('.bar')).not.toContainText(/host|mailbox|browser/u)
})

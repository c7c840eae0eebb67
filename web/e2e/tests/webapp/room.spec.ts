// Ben makes room on his phone, in a chat with a server.
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect } from '@playwright/test'
import { row, say } from '../../fixtures/page.mjs'
import { photo } from '../../fixtures/photo.mjs'
import { acceptServer, foundChat, freeOrigin, keeperLink, startKeeper } from '../../fixtures/webapp/ownServer.mjs'
import { test } from '../../fixtures/webapp/test.ts'
import { button, closeDialog, eventually, join as joinChat, look, newVisitor, openSettings } from '../../fixtures/webapp/visitor.mjs'

const REMOVED = 'Removed from this device to make room'

test('webappRoom', { tag: '@chromium' }, async ({ browser, context, nodes, step, watch }) => {
  const path = join(nodes.folder, 'lake.jpg')
  writeFileSync(path, await photo(await context.newPage(), { width: 800, height: 600 }))
  const alice = await foundChat(nodes)
  await startKeeper(nodes, 'box', { origin: await freeOrigin(), link: keeperLink(nodes) })
  await acceptServer(alice, 'box')
  const ben = await newVisitor(browser, 'ben', watch)
  await joinChat(ben, (await alice.call('POST', '/invites', {})).link, 'Ben')
  await ben.locator('input[type=file]').setInputFiles(path)
  await say(ben, 'The lake')
  const copies = async () => (await alice.fileOf('The lake'))?.copies
  await eventually('all have the photo', async () => (await copies()) === 2 && (await alice.fileOf('The lake')).keepers === 1)

  step('room: Ben removes the photo')
  await row(ben, 'The lake').getByText('The lake').click({ button: 'right' })
  await ben.getByRole('menuitem', { name: 'Make room' }).click()
  await ben.getByText(/^1 file .* can be fetched again/u).waitFor()
  await look(ben, 'make room')
  await button(ben, 'Remove from this device').dblclick()
  await ben.getByText(/were freed\.$/u).waitFor()
  await closeDialog(ben)

  step('room: it stays away until he opens it')
  await ben.reload()
  await ben.getByText(REMOVED).waitFor()
  await look(ben, 'removed photo')
  await expect.poll(copies).toBe(1)
  await button(ben, /^Open picture/u).click()
  await eventually('Ben has it again', async () => (await copies()) === 2)
  await ben.keyboard.press('Escape')
  await expect(ben.getByText(REMOVED)).toHaveCount(0)

  step('room: nothing is old enough')
  await openSettings(ben, 'Storage and network')
  await button(ben, 'Make room').click()
  await ben.getByText('No such files are on this device.').waitFor()
  await look(ben, 'make room by age')
})

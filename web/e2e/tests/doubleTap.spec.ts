import { expect } from '@playwright/test'
import { doubleTap, phone, tap } from '../fixtures/finger.mjs'
import { member } from '../fixtures/member.mjs'
import { composer, row } from '../fixtures/page.mjs'
import { test } from '../fixtures/test.ts'

test.use({ guests: [], lobby: false })

test('a double tap counts once, whatever appears under the finger', async ({ browser, nodes, watch }) => {
  await member(nodes.urls.alice).call('POST', '/chats', { title: 'Family' })
  const { page } = await phone(browser, nodes.urls.alice, 'alice', watch)
  const button = (name: string) => page.getByRole('button', { name, exact: true })
  const item = (name: string) => page.getByRole('menuitem', { name })
  await page.evaluate(() => void (navigator.mediaDevices.getUserMedia = () => Promise.reject(Object.assign(document, { title: 'recording' }))))

  await composer(page).fill('hello')
  await doubleTap(button('Send'))
  await expect(row(page, 'hello')).toHaveCount(1)
  expect(await page.title()).not.toBe('recording')

  await doubleTap(button('More'))
  await doubleTap(item('Manage chat'))
  await expect(item('Import a chat')).toBeVisible()
  await expect(page.getByRole('dialog').or(page.getByRole('alertdialog'))).toHaveCount(0)
  await page.keyboard.press('Escape')

  await tap(button('Add a file or poll'))
  await doubleTap(item('New poll'))
  await doubleTap(page.getByRole('dialog').getByRole('button', { name: 'Send' }))
  await expect(page.getByRole('dialog').getByRole('alert')).toHaveText(/^Still needed: .?Question or title/u)
})

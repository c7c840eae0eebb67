// A timer that is set while the other voters are offline shows as waiting, also after a restart, until one returns.
import { expect } from '@playwright/test'
import { member, until } from '../fixtures/member.mjs'
import { openDetails } from '../fixtures/page.mjs'
import { test } from '../fixtures/test.ts'

test.use({ guests: ['bob', 'carol'], lobby: false })

test('a timer shows as waiting', async ({ page, nodes }) => {
  const alice = member(nodes.urls.alice)
  const { id } = await alice.call('POST', '/chats', { title: 'Duck pond' })
  await Promise.all(['bob', 'carol'].map(async (name) => {
    const { link } = await alice.call('POST', `/chats/${id}/invites`, {})
    await member(nodes.urls[name]).call('POST', '/joins', { link })
  }))
  await until('all three vote', async () => (await alice.call('GET', `/chats/${id}`)).members.filter(({ council }) => council).length === 3)
  await Promise.all([nodes.kill('bob'), nodes.kill('carol')])

  await page.goto(nodes.urls.alice)
  await openDetails(page, 'Disappearing messages')
  await page.getByRole('combobox', { name: 'Disappearing messages' }).selectOption('3600')
  const line = page.locator('.change', { hasText: 'set messages to disappear' })
  await expect(line).toContainText('(waiting)')
  await expect(page.getByText('This change waits for')).toContainText('bob')

  await nodes.kill('alice')
  await page.goto(await nodes.restart('alice'))
  await expect(line).toContainText('(waiting)')
  await expect(page.locator('.bar-timer')).toContainText('(waiting)')

  await nodes.restart('bob')
  await expect(line.locator('time')).toBeVisible()
  await expect(line).toHaveCount(1)
  await expect(page.locator('.bar-timer')).not.toContainText('(waiting)')
})

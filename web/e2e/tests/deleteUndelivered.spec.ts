// Deleting a chat asks again while a sent file is only on this device. With SHOTS=FOLDER, the screens are saved.
import { expect } from '@playwright/test'
import { axe } from '../fixtures/axe.mjs'
import { member, until } from '../fixtures/member.mjs'
import { test } from '../fixtures/test.ts'
import { chatMenu } from '../fixtures/webapp/visitor.mjs'
import type { Chat } from '../../src/api/types'

const SCREENS = [{ width: 1280, colorScheme: 'light' }, { width: 390, colorScheme: 'dark' }] as const

test.use({ guests: ['bob'] })

for (const { width, colorScheme } of SCREENS) {
  test(`deleting a chat with an undelivered file asks twice, ${width} px wide`, async ({ browser, nodes, watch }) => {
    const alice = member(nodes.urls.alice)
    const chatsOf = async (name: string): Promise<Chat[]> => (await member(nodes.urls[name]).call('GET', '/chats')).chats
    await until('both are in the lobby', async () => (await chatsOf('alice'))[0]?.members.length === 2)
    const id = (await chatsOf('alice'))[0]?.id
    await alice.start(id)
    await until('bob is in', async () => (await chatsOf('bob'))[0]?.phase === 'live')
    await nodes.kill('bob')
    await alice.upload(`/chats/${id}/files?name=minutes.txt`, 'minutes '.repeat(100_000))

    const context = await browser.newContext({ locale: 'en-GB', viewport: { width, height: 700 }, colorScheme })
    const page = await context.newPage()
    watch(page, 'alice')
    await page.goto(nodes.urls.alice ?? '')
    await chatMenu(page, 'Manage chat', 'Delete chat')
    await page.getByRole('button', { name: 'Leave and delete' }).click()
    await expect(page.getByRole('alert').filter({ hasText: 'they never get it' })).toBeVisible()
    expect(await chatsOf('alice')).toHaveLength(1)
    expect(await axe(page, 'undelivered')).toEqual([])
    if (process.env.SHOTS !== undefined) await page.screenshot({ path: `${process.env.SHOTS}/undelivered-${width}.png`, animations: 'disabled' })

    await page.getByRole('button', { name: 'Delete anyway' }).click()
    await until('the chat is deleted', async () => (await chatsOf('alice')).length === 0)
  })
}

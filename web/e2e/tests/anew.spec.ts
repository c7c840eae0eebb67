// A member starts a group anew without its founder, on a phone. With SHOTS=FOLDER, the screens are saved.
import { expect, type Page } from '@playwright/test'
import { axe } from '../fixtures/axe.mjs'
import { member, until } from '../fixtures/member.mjs'
import { test } from '../fixtures/test.ts'
import type { Chat } from '../../src/api/types'

async function check(page: Page, name: string) {
  expect(await axe(page, name)).toEqual([])
  expect(await page.evaluate(() => document.documentElement.scrollWidth)).toBeLessThanOrEqual(390)
  if (process.env.SHOTS !== undefined) await page.screenshot({ path: `${process.env.SHOTS}/${name}.png`, animations: 'disabled' })
}

test('a group starts anew without its founder', async ({ browser, nodes, watch, step }) => {
  const alice = member(nodes.urls.alice)
  const chatsOf = async (name: string): Promise<Chat[]> => (await member(nodes.urls[name]).call('GET', '/chats')).chats
  await until('all are in the lobby', async () => (await chatsOf('alice'))[0]?.members.length === 3)
  await alice.start((await chatsOf('alice'))[0]?.id)
  const open = async (name: string) => {
    await until(`${name} is in`, async () => (await chatsOf(name))[0]?.phase === 'live')
    const context = await browser.newContext({ locale: 'en-GB', viewport: { width: 390, height: 780 }, hasTouch: true, isMobile: true, reducedMotion: 'reduce' })
    const page = await context.newPage()
    watch(page, name)
    await page.goto(nodes.urls[name] ?? '')
    return page
  }
  const bob = await open('bob')
  await nodes.kill('alice')

  step('the founder’s card offers it')
  const title = (await chatsOf('bob'))[0]?.title ?? ''
  const more = bob.getByRole('main').getByRole('button', { name: 'More', exact: true })
  const row = bob.getByRole('navigation').getByText(title, { exact: true })
  await expect(more.or(row).filter({ visible: true }).first()).toBeVisible()
  if (!(await more.isVisible())) await row.click()
  await more.click()
  await bob.getByRole('menuitem', { name: 'Chat details' }).click()
  await bob.locator('.members').getByRole('button', { name: /alice/iu }).click()
  await bob.getByRole('button', { name: /Start anew without/u }).click()
  const dialog = bob.getByRole('dialog', { name: 'Start this group anew' })
  await expect(dialog.getByRole('checkbox', { name: /alice/iu })).not.toBeChecked()
  await expect(dialog.getByRole('checkbox', { name: /carol/iu })).toBeChecked()
  await check(bob, 'dialog')
  await dialog.getByRole('button', { name: 'Start anew' }).click()
  await expect(bob.getByRole('log').getByText(/I have started this group anew, without alice/iu)).toBeVisible()

  step('the request names who is left out')
  await until('carol is invited', async () => (await chatsOf('carol'))[1]?.anew !== undefined)
  expect((await chatsOf('carol'))[0]?.successor).toBeUndefined()
  const carol = await open('carol')
  const choose = async (text: RegExp) => {
    const back = carol.getByRole('main').getByRole('button', { name: 'All chats' })
    const one = carol.getByRole('navigation').getByRole('listitem').filter({ hasText: text })
    await expect(back.or(one).filter({ visible: true }).first()).toBeVisible()
    if (await back.isVisible()) await back.click()
    await one.getByRole('button').first().click()
  }
  await choose(/^(?![^]*\(new\))/u)
  await expect(carol.getByText(/bob has started this group anew\. Those who are left out/iu)).toBeVisible()
  await check(carol, 'warning')
  await carol.getByRole('button', { name: 'Open the new group' }).click()
  await expect(carol.getByRole('heading', { name: `${title} (new)`, exact: true })).toBeVisible()
  await expect(carol.getByText(/Left out: alice/iu)).toBeVisible()
  await expect(carol.getByRole('button', { name: 'Decline' })).toBeVisible()
  await check(carol, 'request')
  await carol.getByRole('button', { name: 'Accept' }).click()

  step('the old chat has no text field, and leads to the new one')
  await choose(/\(old\)/u)
  await expect(carol.getByText('This group has started anew.')).toBeVisible()
  await expect(carol.getByRole('main').getByRole('textbox')).toHaveCount(0)
  await check(carol, 'old')
  await carol.getByRole('button', { name: 'Open the new group' }).click()
  await expect(carol.getByRole('log').getByText(/I have started this group anew/u)).toBeVisible()
  await expect(carol.getByRole('heading', { name: title, exact: true })).toBeVisible()
  await expect(carol.getByRole('log').getByText(/changed the chat’s name|is now called/u)).toHaveCount(0)
  await check(carol, 'new')
})

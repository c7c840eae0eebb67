// What an import shows, and a group's details, on a phone and a computer. With SHOTS=FOLDER, the screens are saved.
import { execFileSync } from 'node:child_process'
import { mkdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, type Page } from '@playwright/test'
import { axe } from '../fixtures/axe.mjs'
import { member } from '../fixtures/member.mjs'
import { test } from '../fixtures/test.ts'

const PICTURE = Buffer.from('R0lGODlhAQABAIAAAAuAWAAAACwAAAAAAQABAAACAkQBADs=', 'base64')
const PLAIN = ['rm -rf *tmp* dir', 'a ||b|| c', '- 5 degrees', '> 5 people came']
const WHATSAPP = '13/03/2024, 10:00 - Ana: The log says:\n13/03/2024, 10:01 - boiler off\n13/03/2024, 10:02 - Ben: I’ll look\n'
const TITLE = 'The parents of class 4b of the school at the lake, for the trip in May and all that follows'

/** Returns a Telegram export as a tar archive. */
function telegramExport(folder: string) {
  const from = { date: '2024-01-13T09:00:00', from: 'Mum' }
  const messages = [...PLAIN.map((text) => ({ ...from, text })), { ...from, photo: 'end.gif', media_spoiler: true, text: 'How it ends' }]
  mkdirSync(folder, { recursive: true })
  writeFileSync(join(folder, 'result.json'), JSON.stringify({ messages }))
  writeFileSync(join(folder, 'end.gif'), PICTURE)
  return execFileSync('tar', ['-c', '-C', folder, 'result.json', 'end.gif'])
}

async function check(page: Page, name: string) {
  expect(await axe(page, name)).toEqual([])
  if (process.env.SHOTS !== undefined) await page.screenshot({ path: `${process.env.SHOTS}/${name}.png`, animations: 'disabled' })
}

test.use({ guests: [], lobby: false })

for (const [width, colorScheme] of [[390, 'dark'], [1100, 'light']] as const) {
  test(`an import and a description show what was written, at ${width} px`, async ({ browser, nodes, watch }, info) => {
    const alice = member(nodes.urls.alice)
    const { id } = await alice.call('POST', '/chats', { title: TITLE })
    await alice.call('PATCH', `/chats/${id}`, { description: 'The *plan*: https://example.org/trip\n- bring boots' })
    await alice.upload(`/chats/${id}/imports`, telegramExport(info.outputPath('export')))
    await alice.upload(`/chats/${id}/imports`, WHATSAPP)
    const page = await (await browser.newContext({ viewport: { width, height: 800 }, locale: 'en-GB', colorScheme })).newPage()
    watch(page, 'alice')
    await page.goto(nodes.urls.alice ?? '')
    const [log, row] = [page.getByRole('log'), page.getByRole('navigation').getByText(/^The parents/u)]
    await expect(log.or(row).filter({ visible: true }).first()).toBeVisible()
    if (!(await log.isVisible())) await row.click()

    for (const text of PLAIN) await expect(log.getByText(text, { exact: true })).toBeVisible()
    await expect(log.getByRole('article', { name: /perhaps a notice.*boiler off/u })).toBeVisible()
    const covered = log.getByRole('article', { name: /How it ends/u })
    await expect(covered.locator('.bubble img')).toHaveCount(0)
    await covered.scrollIntoViewIfNeeded()
    await check(page, `imported-${width}`)
    await covered.getByRole('button', { name: 'Show spoiler' }).click()
    await expect(covered.locator('.bubble img').last()).toBeVisible()

    await page.getByRole('main').getByRole('button', { name: 'More', exact: true }).click()
    await page.getByRole('menuitem', { name: 'Chat details' }).click()
    await expect(page.locator('.details-name')).toHaveText(TITLE)
    await expect(page.locator('.description')).toHaveText('The *plan*: https://example.org/trip\n- bring boots')
    await expect(page.locator('.description').getByRole('link')).toHaveAttribute('href', 'https://example.org/trip')
    await check(page, `details-${width}`)
  })
}

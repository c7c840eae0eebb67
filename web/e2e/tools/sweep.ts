// The page's part of "go run ./bench sweep": node e2e/tools/sweep.ts URL FOLDER. Linux only.
// It prints "begin" before each action. Afterwards it prints the page's processor time in seconds, and the action's name.
import type { Page } from '@playwright/test'
import { chatIn, composer, log, panel, settled } from '../fixtures/page.mjs'
import { chatMenu, closeDialog, openChat, openSettings } from '../fixtures/webapp/visitor.mjs'
import { visit } from './phoneVisit.mjs'

interface Action {
  name: string
  run: (page: Page) => Promise<unknown>
  /** Undoes the action, without being timed. */
  leave?: (page: Page) => Promise<unknown>
}

const [url = '', folder = ''] = process.argv.slice(2)
const TIMEOUT_MS = 30_000

async function open(page: Page, title: string): Promise<void> {
  await openChat(page, title)
  await page.getByRole('heading', { name: title }).waitFor()
  await log(page).locator('.message').last().waitFor()
}

const actions: Action[] = [
  { name: 'load', run: async (page) => { await page.goto(url); await chatIn(page, /Family/u).or(composer(page)).first().waitFor() } },
  { name: 'open a small chat', run: (page) => open(page, 'Group 3') },
  { name: 'open the large chat', run: (page) => open(page, 'Family') },
  { name: 'type 20 keys', run: (page) => composer(page).pressSequentially('we bring lemon cakes') },
  { name: 'send', run: async (page) => { await composer(page).press('Enter'); await settled(page, 'we bring lemon cakes') } },
  {
    name: 'search the chat',
    run: async (page) => {
      await page.keyboard.press('Control+f')
      await page.locator('input:focus').fill('lake')
      await page.getByText('More than 50 messages found').waitFor()
    },
    leave: (page) => page.keyboard.press('Escape'),
  },
  {
    name: 'list the files',
    run: async (page) => {
      await chatMenu(page, 'Media, files and links')
      await page.getByRole('tab', { name: 'Files' }).click()
      await page.getByRole('dialog').getByText(/^paper-/u).first().waitFor()
    },
    leave: closeDialog,
  },
  {
    name: 'show the details',
    run: async (page) => { await chatMenu(page, 'Chat details'); await panel(page).waitFor() },
    leave: async (page) => { await closeDialog(page); await page.getByRole('button', { name: 'All chats' }).click() },
  },
  { name: 'search all chats', run: async (page) => { await page.getByRole('searchbox').fill('lake'); await page.locator('.search-hit').first().waitFor() } },
  { name: 'open the settings', run: (page) => openSettings(page, 'Devices') },
]

await visit(folder, async ({ page, timeOf }: { page: Page; timeOf: (work: () => Promise<unknown>) => Promise<number> }) => {
  page.setDefaultTimeout(TIMEOUT_MS)
  for (const { name, run, leave } of actions) {
    const seconds = await timeOf(() => {
      console.log('begin')
      return run(page)
    })
    console.log(`${seconds.toFixed(4)} ${name}`)
    await leave?.(page)
  }
})

// The parts of the page that many tests use.
import { until } from './member.mjs'

export const log = (page) => page.getByRole('log', { name: 'Messages' })
/** A chat in the list. */
export const chatIn = (page, name) => page.getByRole('navigation').getByRole('button', { name })
/** A person in the list of members. */
export const memberIn = (page, name) => page.getByRole('region', { name: /^Members/ }).getByRole('button', { name })
export const composer = (page) => page.getByRole('textbox', { name: 'Message', exact: true })
export const row = (page, text) => log(page).locator('.message', { hasText: text })

/** Waits until a message has its place in the chat. */
export const settled = (page, text) => log(page).locator('.message.is-settled', { hasText: text }).waitFor()

export async function say(page, text) {
  await composer(page).fill(text)
  await composer(page).press('Enter')
}

/** Goes to the last of many messages. If more come at once than fit the screen, the list stays at the first unread one. */
export const catchUp = (page, last) => until('the last message is read', async () => {
  const skip = page.locator('.to-newest').or(page.getByRole('button', { name: 'Mark all as read' })).first()
  if (await skip.isVisible()) return void await skip.click({ timeout: 2000 }).catch(() => undefined) // it may go by itself
  return last.isVisible()
})

/** The panel of the open chat: a column, or on a narrow screen a dialog. */
export const panel = (page) => page.getByRole('complementary', { name: 'Chat details' }).or(page.getByRole('dialog', { name: 'Chat details' }))

/** Opens the panel of the open chat, and unfolds one of its rows. */
export async function openDetails(page, name) {
  await page.getByRole('button', { name: 'More', exact: true }).click()
  await page.getByRole('menuitem', { name: 'Chat details' }).click()
  const fold = panel(page).getByRole('button', { name })
  if ((await fold.getAttribute('aria-expanded')) === 'false') await fold.click()
}

export const openAdvanced = (page) => openDetails(page, 'Advanced')

export async function closePanel(page) {
  await page.keyboard.press('Alt+m')
  await page.locator('.panel-parts').waitFor({ state: 'detached' })
}

/** The link on an invite card. */
export const inviteLink = (within) => within.getByLabel('Your link', { exact: true }).inputValue()

/** Unfolds the options of an invite card, and returns the whole invitation. */
export async function invitationText(page) {
  await inviteLink(page)
  await page.getByRole('button', { name: 'Options', exact: true }).click()
  return page.getByLabel('Send this to the people you want to invite').inputValue()
}

/** Opens a form of the dialog for new chats: "New group" or "Join a chat". */
export async function newChat(page, form) {
  await page.keyboard.press('Alt+n')
  await page.getByRole('dialog').getByRole('button', { name: form }).click()
  await page.locator('.new-chat > form input:focus').waitFor()
}

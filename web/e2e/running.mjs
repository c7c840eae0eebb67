// Sends, starts and closes mini apps.
import { archiveOf } from './archive.mjs'
import { row } from './page.mjs'

/** Has bob send an app. Returns a function that returns what its copies have told the chat. */
export async function send({ bob, id, caption, files }) {
  await bob.upload(`/chats/${id}/files?name=app.xdc&text=${encodeURIComponent(caption)}`, archiveOf(files))
  const [{ id: message }] = (await bob.call('GET', `/chats/${id}/apps`)).apps
  return async () => (await bob.call('GET', `/chats/${id}/apps/${message}/updates`)).updates.map(({ payload }) => payload)
}

/** Starts the app in a message, and returns its frame. Older browsers ask first whether a stranger's app is trusted. */
export async function start(page, caption, button = /^Start/) {
  await row(page, caption).getByRole('button', { name: button }).click()
  const anyway = page.getByRole('button', { name: 'Start anyway' })
  await anyway.or(page.locator('iframe.app-frame')).first().waitFor()
  if (await anyway.isVisible()) await anyway.click()
  return page.frameLocator('iframe.app-frame')
}

export async function close(page) {
  await page.getByRole('button', { name: 'Close' }).click()
  await page.getByRole('dialog').waitFor({ state: 'detached' })
}

export const shot = (page, name) => (process.env.SHOTS ? page.screenshot({ path: `${process.env.SHOTS}/apps-${name}.png` }) : undefined)

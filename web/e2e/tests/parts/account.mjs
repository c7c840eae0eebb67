// Ben, who uses a browser, saves and restores a backup, and links an installed device.
import assert from 'node:assert/strict'
import { join } from 'node:path'
import { chatIn, row } from '../../fixtures/page.mjs'
import { button, choose, closeDialog, eventually, installedMember, look, newVisitor } from '../../fixtures/webapp/visitor.mjs'

const PASSPHRASE = 'grüne Enten + 100%'

/** Returns the file. The account's dialog stays open. */
export async function backUp({ ben, nodes, step }) {
  step('webapp guest: the menu has only what works here, and a backup is saved')
  await button(ben, /your profile/).click()
  await ben.getByRole('menuitem', { name: 'Settings' }).waitFor()
  assert.equal(await ben.getByRole('menuitem', { name: /Quit|Open on a phone/ }).count(), 0)
  await ben.getByRole('menuitem', { name: 'Settings' }).click()
  const account = ben.getByRole('dialog', { name: 'Settings' })
  for (const [section, loaded] of [['Storage and network', /mailbox/i], ['Privacy and security', 'Hide read receipts'], ['Backup and recovery', 'Save a backup']]) {
    await button(account, section).click()
    await account.getByText(loaded).first().waitFor()
    assert.doesNotMatch(await account.innerText(), /router|BitTorrent|automatically|Link previews|Set a passphrase/u)
  }
  await look(ben, 'account')
  await button(account, 'Save a backup').click()
  await ben.getByLabel('Passphrase for the backup').fill(PASSPHRASE)
  await ben.getByLabel('Repeat passphrase').fill(PASSPHRASE)
  const [saved] = await Promise.all([ben.waitForEvent('download'), ben.keyboard.press('Enter')])
  const file = join(nodes.folder, 'ben.demes-backup')
  await saved.saveAs(file)
  return file
}

export async function linkDevice({ browser, ben, nodes, site, watch, step }) {
  step('webapp guest: Ben links an installed device')
  await button(ben, /^Devices/).click()
  await button(ben, 'Add a device').click()
  const link = await ben.locator('#device-link').inputValue()
  const laptop = await installedMember(nodes, site, 'laptop')
  const page = await newVisitor(browser, 'laptop', watch)
  await page.goto(laptop.url)
  await button(page, 'I already use DeMes').click()
  await page.getByLabel('Device link or 24 words').fill(link)
  await button(page, 'Continue').click()
  const code = await page.locator('.code-card .code').textContent()
  await ben.locator('.device-asks', { hasText: code }).waitFor()
  await button(ben, 'They match').click()
  await chatIn(page, /^Family/).click()
  await row(page, 'Hello from a browser').waitFor()
  await page.context().close()
  await button(ben.getByRole('dialog', { name: 'Add a device' }), 'Close').first().click()
  await eventually('only the account is open', async () => (await ben.getByRole('dialog', { name: 'Add a device' }).count()) === 0)
  await closeDialog(ben)
  await nodes.kill('laptop')
}

export async function restore({ browser, nodes, site, backup, watch, step }) {
  step('webapp guest: another browser restores the backup while nobody is online')
  await nodes.kill('alice')
  const page = await newVisitor(browser, 'Ben’s new browser', watch)
  await page.goto(site.home)
  await choose(page, 'I already use DeMes')
  await page.getByLabel('Or a backup or account file').setInputFiles(backup)
  await page.getByLabel('Passphrase for the file').fill(PASSPHRASE)
  await page.keyboard.press('Enter')
  await chatIn(page, /^Family/).click()
  await row(page, 'Hear me').waitFor()
  step('webapp guest: the restored browser asks before it uses the relay')
  const warning = page.getByRole('alert').filter({ hasText: 'DeMes isn’t sending or receiving.' })
  await warning.waitFor()
  await look(page, 'restored')
  await button(warning, 'Agree and turn on').click()
  await warning.waitFor({ state: 'detached' })
}

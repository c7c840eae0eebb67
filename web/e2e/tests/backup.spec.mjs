// Alice backs up a chat, then everybody's computer is lost. A new one must show all of it.
import assert from 'node:assert/strict'
import { readdirSync, readFileSync, renameSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { axe } from '../fixtures/axe.mjs'
import { member, until } from '../fixtures/member.mjs'
import { chatIn, row, say, settled } from '../fixtures/page.mjs'
import { test } from '../fixtures/test.ts'

const PASSPHRASE = 'grüne Enten + 100%'

async function typePassphrase(page) {
  await page.getByLabel('Passphrase for the backup').fill(PASSPHRASE)
  await page.getByLabel('Repeat passphrase').fill(PASSPHRASE)
  await page.keyboard.press('Enter')
}

test.use({ guests: [] })

test('backup', async ({ browser, nodes, watch, step }) => {
  const open = async (url, name) => {
    const page = await (await browser.newContext({ viewport: { width: 1100, height: 800 }, locale: 'en-GB' })).newPage()
    page.setDefaultTimeout(60_000)
    watch(page, name)
    await page.goto(url)
    return page
  }
  const [ana, bob] = [member(nodes.urls.alice), member(await nodes.add('bob'))]
  const { id } = await bob.call('POST', '/chats', { title: 'Hiking' })
  await ana.call('POST', '/joins', { link: (await bob.call('POST', `/chats/${id}/invites`, {})).link })
  await until('Alice is in', async () => (await ana.call('GET', '/chats')).chats.some((chat) => chat.id === id))
  await bob.call('POST', `/chats/${id}/messages`, { text: 'the hut is booked' })
  await ana.upload(`/chats/${id}/files?name=route.txt&type=text/plain`, 'left at the lake')

  step('backup: saved by hand, with the keyboard')
  const alice = await open(nodes.urls.alice, 'alice')
  await chatIn(alice, /^Hiking/).click()
  await settled(alice, 'the hut is booked')
  await settled(alice, 'route.txt')
  await alice.getByRole('button', { name: /your profile/ }).click()
  await alice.getByRole('menuitem', { name: 'Settings' }).click()
  await alice.getByRole('button', { name: /^Backup and recovery/ }).click()
  await alice.getByRole('button', { name: 'Save a backup' }).press('Enter')
  const [saved] = await Promise.all([alice.waitForEvent('download'), typePassphrase(alice)])
  assert.match(saved.suggestedFilename(), /^demes-.*\.demes-backup$/)
  const file = join(nodes.folder, 'saved')
  await saved.saveAs(file)
  await alice.getByText(/^Last backup: /).waitFor()

  step('backup: a schedule, and what it says when its folder is gone')
  const folder = join(nodes.folder, 'backups')
  await alice.getByRole('button', { name: 'Back up automatically' }).press('Enter')
  await alice.getByLabel('Folder for backups').fill(folder)
  assert.deepEqual(await axe(alice, 'schedule'), [])
  await typePassphrase(alice)
  await alice.getByText(/^Next: /).waitFor()
  assert.equal(readdirSync(folder).length, 1)
  renameSync(folder, `${folder} unplugged`)
  await alice.getByRole('button', { name: 'Back up now' }).click()
  await alice.getByText(/The backup cannot be written to this folder/).waitFor()
  assert.deepEqual(await axe(alice, 'failed backup'), [])
  await alice.keyboard.press('Escape')
  await alice.getByText('Your last backup failed.').waitFor()
  await alice.context().close()
  await Promise.all([nodes.kill('alice'), nodes.kill('bob')])

  step('backup: a cut file is refused, and the whole one restores the chat without any member')
  const laptop = await open(await nodes.add('laptop'), 'laptop')
  await laptop.getByRole('button', { name: 'I already use DeMes' }).click()
  const restore = async (path) => {
    await laptop.getByLabel('Or a backup or account file').setInputFiles(path)
    await laptop.getByLabel('Passphrase for the file').fill(PASSPHRASE)
    await laptop.keyboard.press('Enter')
  }
  writeFileSync(`${file}.cut`, readFileSync(file).subarray(0, -1))
  await restore(`${file}.cut`)
  await laptop.getByText(/The backup is damaged/).waitFor()
  await restore(file)
  await chatIn(laptop, /^Hiking/).click()
  await laptop.getByText(/This chat was restored from a backup/).waitFor()
  await Promise.all([row(laptop, 'the hut is booked').waitFor(), row(laptop, 'route.txt').waitFor()])
  assert.deepEqual(await axe(laptop, 'restored chat'), [])

  step('backup: the members come back, and the chat goes on')
  await Promise.all([nodes.restart('alice'), nodes.restart('bob')]) // after a start, Bob alone would wait for Alice's old device
  await laptop.getByText(/This chat was restored from a backup/).waitFor({ state: 'detached' })
  await say(laptop, 'back again')
  await settled(laptop, 'back again')
  assert.equal(await row(laptop, 'the hut is booked').count(), 1)
})

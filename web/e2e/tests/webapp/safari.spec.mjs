// Ben joins from WebKit, the engine of Safari, and exchanges texts and photos with Alice.
import assert from 'node:assert/strict'
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { ENTER } from '../../fixtures/webdriver.mjs'
import { startSite } from '../../fixtures/webapp/site.mjs'
import { eventually, installedMember, paintPhoto } from '../../fixtures/webapp/visitor.mjs'
import { FILE_FLAGS, filesInBlobs } from '../../fixtures/webapp/webkitFiles.ts'
import { test } from '../../fixtures/webapp/test.ts'

const FIELD = '//textarea[@aria-label="Message"]'
const row = (text) => `//*[@role="log"]//*[contains(concat(" ", @class, " "), " message ")][contains(., "${text}")]`

test.use({ flags: FILE_FLAGS })

test('webappSafari', { tag: '@webkit' }, async ({ browser: page, nodes, step }) => {
  const site = await startSite(nodes, filesInBlobs)
  await nodes.kill('alice')
  const alice = await installedMember(nodes, site, 'alice')
  const { id } = await alice.call('POST', '/chats', { title: 'Family' })
  await alice.call('PUT', `/chats/${id}/mailbox`, {})
  const atAlice = async (wanted) => (await alice.call('GET', `/chats/${id}/messages`)).messages.find(({ text }) => text === wanted)

  step('webapp in webkit: Ben taps, types his name, and chats')
  await page.goto((await alice.call('POST', `/chats/${id}/invites`, {})).link)
  await page.click('//button[.="Join in this browser"]')
  await page.type('//input', `Ben${ENTER}`)
  await page.type(FIELD, `Hello from WebKit${ENTER}`)
  await eventually('alice has the text', () => atAlice('Hello from WebKit'))
  await alice.call('POST', `/chats/${id}/messages`, { text: 'Welcome, Ben' })
  await page.find(row('Welcome, Ben'))
  await page.find(`${row('Hello from WebKit')}[contains(@class, "is-settled")]`)

  step('webapp in webkit: a photo goes each way')
  const path = join(nodes.folder, 'lake.jpg')
  writeFileSync(path, await page.evaluate(paintPhoto), 'base64')
  await page.type('//input[@type="file"]', path)
  await page.find('//*[@aria-label="Files to send"]')
  await page.type(FIELD, `The lake${ENTER}`)
  await eventually('alice has the photo', async () => (await atAlice('The lake'))?.files[0].here)
  const [photo] = (await atAlice('The lake')).files
  assert.deepEqual([photo.type, photo.width], ['image/jpeg', 640])
  await alice.upload(`/chats/${id}/files?name=hut.jpg&type=image/jpeg&width=640&height=480&text=The+hut`, Buffer.from(await page.evaluate(paintPhoto), 'base64'))
  await page.find(`${row('The hut')}//img`)
  await eventually('the photo is shown', () => page.evaluate(() => [...document.querySelectorAll('.message:not(.mine) img')].some((image) => image.naturalWidth === 640)))
})

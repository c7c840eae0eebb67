// What the browser app of each release has stored opens in today's.
// With DEMES_SAMPLE, it first saves what the site stores as the sample of that release. A sample is never replaced.
import assert from 'node:assert/strict'
import { existsSync, readdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { gunzipSync, gzipSync } from 'node:zlib'
import { chatIn, composer, row, say, settled } from '../../fixtures/page.mjs'
import { startSite } from '../../fixtures/webapp/site.mjs'
import { button, newVisitor, startChat } from '../../fixtures/webapp/visitor.mjs'
import { test } from '../../fixtures/webapp/test.ts'

const RELEASES = fileURLToPath(new URL('../../../../testdata/releases', import.meta.url))
const sampleOf = (release) => join(RELEASES, release, 'browser.json.gz')

const TEXTS = ['Grüße aus dem Browser', 'What to pack']
const FILE = { name: 'list.txt', mimeType: 'text/plain', buffer: Buffer.from('boots, map and tea\n'.repeat(100)) }
const UNSENT = 'Written as the tab closed'

/** Runs in the page: returns the origin's private files by path, and its local storage. */
async function readStorage() {
  const files = {}
  const walk = async (folder, prefix) => {
    for await (const [name, entry] of folder) {
      if (entry.kind === 'directory') await walk(entry, `${prefix}${name}/`)
      else files[prefix + name] = (await (await entry.getFile()).bytes()).toBase64()
    }
  }
  await walk(await navigator.storage.getDirectory(), '')
  return { files, local: { ...localStorage } }
}

/** Runs in the page: the reverse of readStorage. */
async function writeStorage({ files, local }) {
  Object.assign(localStorage, local)
  for (const [path, content] of Object.entries(files)) {
    const names = path.split('/')
    let folder = await navigator.storage.getDirectory()
    for (const name of names.slice(0, -1)) folder = await folder.getDirectoryHandle(name, { create: true })
    const file = await (await folder.getFileHandle(names.at(-1), { create: true })).createWritable()
    await file.write(Uint8Array.fromBase64(content))
    await file.close()
  }
}

// oxlint-disable unicorn/consistent-function-scoping -- the page gets only the function itself
/** Runs in the page: returns the IndexedDB database of unsent messages, with its records as JSON. */
async function readOutbox() {
  const resultOf = (request) => new Promise((resolve) => { request.addEventListener('success', () => resolve(request.result)) })
  const encode = (_, value) => {
    if (value instanceof ArrayBuffer) return { $buffer: new Uint8Array(value).toBase64() }
    return value instanceof Uint8Array ? { $bytes: value.toBase64() } : value
  }
  const database = await resultOf(indexedDB.open('demes outbox'))
  const stores = await Promise.all([...database.objectStoreNames].map(async (name) => {
    const store = database.transaction(name).objectStore(name)
    const [keys, values] = await Promise.all([store.getAllKeys(), store.getAll()].map(resultOf))
    return { name, keyPath: store.keyPath, keys, values: JSON.stringify(values, encode) }
  }))
  database.close()
  return { name: database.name, version: database.version, stores }
}

/** Runs in the page: the reverse of readOutbox. */
async function writeOutbox(outbox) {
  const decode = (_, value) => {
    if (value?.$buffer !== undefined) return Uint8Array.fromBase64(value.$buffer).buffer
    return value?.$bytes === undefined ? value : Uint8Array.fromBase64(value.$bytes)
  }
  const opening = indexedDB.open(outbox.name, outbox.version)
  opening.addEventListener('upgradeneeded', () => {
    for (const { name, keyPath, keys, values } of outbox.stores) {
      const store = opening.result.createObjectStore(name, { keyPath })
      for (const [at, value] of JSON.parse(values, decode).entries()) store.put(value, keyPath === null ? keys[at] : undefined)
    }
  })
  await new Promise((resolve) => { opening.addEventListener('success', resolve) })
  opening.result.close()
}

// oxlint-enable unicorn/consistent-function-scoping

/** Runs in the page: drops all its further requests to the node's worker. */
function cutOffNode() {
  Worker.prototype.postMessage = () => {}
}

/** Goes to a document of the site's origin that runs no node. */
const leaveApp = (page, site) => page.goto(`${site.home}icon.svg`)

async function saveSample(page, site, release) {
  await startChat(page, site.home, 'Ana', 'Diary')
  await say(page, TEXTS[0])
  await page.locator('input[type=file]').setInputFiles(FILE)
  await say(page, TEXTS[1])
  await settled(page, TEXTS[1])
  await page.evaluate(cutOffNode)
  await page.locator('input[type=file]').setInputFiles(FILE)
  await say(page, UNSENT)
  await row(page, UNSENT).waitFor()
  await leaveApp(page, site)
  const sample = { ...await page.evaluate(readStorage), outbox: await page.evaluate(readOutbox) }
  for (const { name, keys } of sample.outbox.stores) assert.equal(keys.length, 1, `the unsent message is in the store ${name}`)
  writeFileSync(sampleOf(release), gzipSync(JSON.stringify(sample)), { flag: 'wx' })
}

async function checkFile(page, text) {
  await settled(page, text)
  const [download] = await Promise.all([page.waitForEvent('download'), button(row(page, text), /list\.txt/).first().click()])
  assert.deepEqual(readFileSync(await download.path()), FILE.buffer)
}

async function openSample(page, site, release) {
  await leaveApp(page, site)
  const sample = JSON.parse(gunzipSync(readFileSync(sampleOf(release))))
  await page.evaluate(writeStorage, sample)
  if (sample.outbox) await page.evaluate(writeOutbox, sample.outbox) // 0.0.5 has none
  await page.goto(site.home)
  await chatIn(page, /^Diary/).click()
  await composer(page).waitFor()
  await settled(page, TEXTS[0])
  await checkFile(page, TEXTS[1])
  if (sample.outbox) await checkFile(page, UNSENT)
  await say(page, 'After the update')
  await settled(page, 'After the update')
}

test('webappReleases', { tag: '@chromium' }, async ({ browser, nodes, watch, step }) => {
  const site = await startSite(nodes)
  await nodes.kill('alice')
  const visit = () => newVisitor(browser, 'ana', watch)
  if (process.env.DEMES_SAMPLE) await saveSample(await visit(), site, process.env.DEMES_SAMPLE)
  const releases = readdirSync(RELEASES).filter((release) => existsSync(sampleOf(release)))
  assert.notDeepEqual(releases, [])
  for (const release of releases) {
    step(`webapp releases: the storage of ${release} opens, and its chat goes on`)
    await openSample(await visit(), site, release)
  }
})

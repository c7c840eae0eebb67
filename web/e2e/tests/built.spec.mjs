// Mini apps as their authors build them: paths from the root, workers, storage, large updates, the realtime channel, links and last words.
import assert from 'node:assert/strict'
import { until } from '../fixtures/member.mjs'
import { close, open, run, send, shot, start, startChat } from '../fixtures/running.mjs'
import { test } from '../fixtures/test.ts'

const PAGE = `<!doctype html><script type="importmap">{"imports":{"show":"/assets/show.js"}}</script>
<script type="module" crossorigin integrity="sha256-AAAA" src="/assets/main.js"></script><script src="strict.js"></script>
<button id="large">Large</button><button id="ping">Ping</button><button id="share">Share</button><button id="import">Import</button>
<a href="mailto:ann@example.org?body=hi">Mail</a> <a href="https://example.org/rules">Rules</a> <a href="second.html" target="_blank">Second</a>`

const MAIN = `import { show } from 'show'
const asked = (request) => new Promise((done) => { request.onsuccess = () => done(request.result) })
const answer = (worker) => new Promise((done) => { worker.onmessage = ({ data }) => done(data) })
const on = (id, act) => { document.getElementById(id).onclick = act }

webxdc.setUpdateListener(({ payload, sender }) => show('update ' + (payload.length > 99 ? payload.length + ' long' : payload) + (sender.address === webxdc.selfAddr ? ', mine' : '')))
const channel = webxdc.joinRealtimeChannel()
channel.setListener((data) => show('realtime ' + data.length + ' of ' + data.at(-1)))
on('large', () => webxdc.sendUpdate({ payload: 'ä'.repeat((webxdc.sendUpdateMaxSize - 20) / 2) }))
on('ping', () => channel.send(new Uint8Array(128000).fill(7)))
on('share', () => webxdc.sendToChat({ file: { name: 'list.txt', plainText: '' } }))
on('import', async () => show('imported ' + await (await webxdc.importFiles({ extensions: ['.txt'] }))[0].text()))
document.addEventListener('visibilitychange', () => document.hidden && webxdc.sendUpdate({ payload: 'goodbye' }))
addEventListener('pagehide', () => { localStorage.closed = Number(localStorage.closed ?? 0) + 1 })
sessionStorage.from = 'the first page'

show('address ' + webxdc.selfAddr)
show('closed ' + (localStorage.closed ?? 0) + ' times')
show('strict ' + isStrict)
show('fetched ' + await (await fetch('/data/words.txt')).text())
show('workers ' + await answer(new Worker('worker.js')) + ' and ' + await answer(new Worker(new URL('worker.js', import.meta.url), { type: 'module' })))
const [canvas, dot] = [document.createElement('canvas').getContext('2d'), Object.assign(new Image(), { src: 'dot.svg' })]
await dot.decode()
canvas.drawImage(dot, 0, 0)
show('opacity ' + canvas.getImageData(0, 0, 1, 1).data[3])
const opening = indexedDB.open('starts')
opening.onupgradeneeded = () => opening.result.createObjectStore('starts', { autoIncrement: true })
const database = await asked(opening), add = () => database.transaction('starts', 'readwrite').objectStore('starts').add(new Blob(['now']))
addEventListener('pagehide', add)
show('row ' + await asked(add()))`

/** As Finder packs a folder that a bundler has written. */
const BUILT = {
  './dist/index.html': PAGE,
  './dist/second.html': '<body><script>document.body.append("from " + sessionStorage.from)</script>',
  './dist/strict.js': `/* of a library */ 'use strict'\nvar isStrict = (function () { return this === undefined })()`,
  './dist/worker.js': `importScripts('data/more.js'); postMessage(more)`,
  './dist/data/more.js': `var more = 'classic'`,
  './dist/dot.svg': '<svg xmlns="http://www.w3.org/2000/svg" width="2" height="2"><rect width="2" height="2"/></svg>',
  './dist/data/words.txt': 'from the root',
  './dist/assets/main.js': MAIN,
  './dist/assets/worker.js': `import { kind } from './show.js'; postMessage(kind)`,
  './dist/assets/show.js': `export const kind = 'module', show = (text) => document.body.append(Object.assign(document.createElement('p'), { textContent: text }))`,
  '__MACOSX/dist/._index.html': '',
}

const shows = (app, ...texts) => Promise.all(texts.map((text) => app.getByText(text, { exact: true }).first().waitFor()))
const press = (app, name) => app.getByRole('button', { name }).click()
const addressIn = (app) => app.getByText(/^address /).innerText()

async function imports(page, app) {
  const [chooser] = await Promise.all([page.waitForEvent('filechooser'), press(app, 'Import')])
  await chooser.setFiles(new URL('../../../LICENSE', import.meta.url).pathname)
  await app.getByText(/^imported .*License/s).waitFor()
}

async function links({ page, app, step }) {
  step('apps: a link that leads outside is shown whole, and opens only if the user wants that')
  await page.evaluate(() => { window.open = (address) => { document.body.dataset.opened = address } })
  const opened = () => page.evaluate(() => document.body.dataset.opened)
  await app.getByRole('link', { name: 'Rules' }).click()
  await page.getByRole('alert').getByText('https://example.org/rules').waitFor()
  await shot(page, 'link')
  await page.getByRole('button', { name: 'Cancel' }).click()
  assert.equal(await opened(), undefined)
  await app.getByRole('link', { name: 'Mail' }).click()
  await page.getByRole('button', { name: 'Open the link' }).click()
  assert.equal(await opened(), 'mailto:ann@example.org?body=hi')
}

/** Closes an app that counts, and opens it again: first at its start, then at the place where something has happened. */
async function returning({ page, bob, id, step }) {
  step('apps: an app finds what it has stored, and opens where something has happened')
  const script = `document.body.insertAdjacentHTML('beforeend', '<button id="up">Up</button><button id="tell">Tell</button><output></output>')
    const show = () => { document.querySelector('output').textContent = 'level ' + (localStorage.level ?? 0) + ' at ' + (location.hash || 'the start') }
    document.querySelector('#up').onclick = () => { localStorage.level = Number(localStorage.level ?? 0) + 1; show() }
    document.querySelector('#tell').onclick = () => webxdc.sendUpdate({ payload: 1, info: 'the second day', href: 'index.html#day2', notify: { '*': 'Look!' } })
    show()`
  await run({ page, bob, id, name: 'a long game', script })
  const app = page.frameLocator('iframe.app-frame')
  await app.getByRole('button', { name: 'Up' }).click()
  await app.getByRole('button', { name: 'Up' }).click()
  await app.getByRole('button', { name: 'Tell' }).click()
  await close(page)
  await start(page, 'a long game')
  await app.getByText('level 2 at the start').waitFor()
  await close(page)
  await start(page, 'a long game', 'the second day')
  await app.getByText('level 2 at #day2').waitFor()
  await close(page)
}

/** Apps often write a handler into their page, which no policy allows. */
async function handlers({ page, bob, id, step }) {
  step('apps: handlers in a page work, also those that an app writes while it runs')
  const script = `const tap = (button, next) => { webxdc.sendUpdate({ payload: button.textContent }); document.body.insertAdjacentHTML('beforeend', next) }
    document.body.insertAdjacentHTML('beforeend', '<button onclick="tap(this, &quot;<input onfocus=tap(document.body)>&quot;)">Tap</button>')`
  await page.bringToFront() // in Firefox, a field hears of its focus only in the front window
  const said = await run({ page, bob, id, name: 'by hand', script })
  const app = page.frameLocator('iframe.app-frame')
  await app.getByRole('button', { name: 'Tap' }).click()
  await app.getByRole('textbox').focus()
  await until('the app has heard both', async () => (await said()).length === 2)
  await close(page)
}

async function troubles({ page, bob, id, step }) {
  step('apps: an app that cannot start says why')
  for (const [caption, html, ...said] of [
    ['incomplete', '<script src="js/game.js"></script>', /missing or damaged/, 'js/game.js'],
    ['online', '<script src="https://cdn.example/vue.js"></script>', /cannot use the internet/, 'https://cdn.example/vue.js'],
    ['faulty', '<script>board.draw()</script>', /cannot start/, /board is not defined/],
  ]) {
    await send({ bob, id, caption, files: { 'index.html': html } })
    await start(page, caption)
    for (const text of said) await page.getByRole('alert').getByText(text).waitFor()
    await shot(page, caption)
    await close(page)
  }
}

async function bundled({ pages, kind, bob, id, step }) {
  step('apps: an app from a bundler finds its files, runs workers and stays strict')
  await send({ bob, id, caption: 'from a bundler', files: BUILT })
  const [one, other] = await Promise.all([pages.alice, pages.bob].map((page) => start(page, 'from a bundler')))
  for (const app of [one, other]) await shows(app, 'fetched from the root', 'workers classic and module', 'strict true', 'closed 0 times', 'opacity 255', 'row 1')
  const address = await addressIn(one)
  assert.notEqual(address, await addressIn(other))

  step('apps: an update and a realtime packet of 128,000 bytes arrive')
  await press(one, 'Large')
  await Promise.all([shows(one, 'update 63990 long, mine'), shows(other, 'update 63990 long')])
  await press(one, 'Ping')
  await shows(other, 'realtime 128000 of 7')
  assert.equal(await one.getByText(/^realtime/).count(), 0, 'an app hears itself')
  await links({ page: pages.alice, app: one, step })

  step('apps: what an app sends and stores when its window closes is kept')
  await close(pages.alice)
  await shows(other, 'update goodbye')
  await start(pages.alice, 'from a bundler')
  await shows(one, 'closed 1 times', address, 'row 3')
  if (kind === 'chromium') await imports(pages.alice, one)
  else step('apps: importFiles is left out: Playwright cannot choose its file in Firefox')
  await press(one, 'Share')
  await pages.alice.getByRole('button', { name: 'Remove list.txt' }).click()
  await other.getByRole('link', { name: 'Second' }).click()
  await shows(other, 'from the first page')
  await close(pages.bob)

  await send({ bob, id, caption: 'the same again', files: BUILT })
  await start(pages.alice, 'the same again')
  await shows(one, 'closed 0 times', 'row 1')
  assert.notEqual(address, await addressIn(one))
  await close(pages.alice)
}

test.use({
  guests: ['bob'],
  /** Playwright's clicks do not reach a frame that Firefox runs in a process of its own. */
  preferences: { 'fission.webContentIsolationStrategy': 0 },
})

test('builtApps', { tag: ['@engine', '@firefox'] }, async ({ browser, kind, nodes, watch, step }) => {
  const { bob, id } = await startChat(nodes)
  const pages = { alice: await open(browser, nodes.urls.alice, 'alice', watch), bob: await open(browser, nodes.urls.bob, 'bob', watch) }
  await bundled({ pages, kind, bob, id, step })
  const page = pages.alice
  await returning({ page, bob, id, step })
  page.removeAllListeners('console').removeAllListeners('pageerror') // the next apps break the policy, or are broken
  await handlers({ page, bob, id, step })
  await troubles({ page, bob, id, step })
})

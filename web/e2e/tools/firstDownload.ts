// Prints what a first visit downloads from a server, in a Chromium with Brotli and in one without. Both join a chat.
// Usage: DEMES_BIN=PROGRAM DEMES_SITE=FOLDER npm run first-download, with a package's site: go run ./release -web FOLDER
import { once } from 'node:events'
import { type AddressInfo, connect, createServer } from 'node:net'
import { launchProfile } from '../fixtures/browser.mjs'
import { realNodes } from '../fixtures/nodes.mjs'
import { acceptServer, foundChat, freeOrigin, keeperLink, startKeeper } from '../fixtures/webapp/ownServer.mjs'
import { join, newTab } from '../fixtures/webapp/visitor.mjs'

/** Starts a TCP proxy that replaces the encodings that requests accept. It counts the bytes of all responses but WebSockets. */
async function startProxy(target: number, encodings: string) {
  let total = 0
  const server = createServer((browser) => {
    const site = connect(target, 'localhost')
    let isWebSocket = false
    browser.on('data', (bytes: Buffer) => {
      const text = bytes.toString('latin1')
      isWebSocket ||= /^Upgrade: websocket/imu.test(text)
      site.write(text.replace(/^Accept-Encoding: .*/imu, `Accept-Encoding: ${encodings}`), 'latin1')
    })
    site.on('data', (bytes: Buffer) => { total += isWebSocket ? 0 : bytes.length })
    site.pipe(browser)
    site.on('error', () => browser.destroy())
    browser.on('error', () => site.destroy())
  })
  await once(server.listen(0, '127.0.0.1'), 'listening')
  return { port: (server.address() as AddressInfo).port, total: () => total }
}

const nodes = await realNodes(process.env.DEMES_BIN, { guests: [], lobby: false })
process.on('exit', nodes.close)
const alice = await foundChat(nodes)
const origin = new URL(await freeOrigin())
await startKeeper(nodes, 'box', { origin: origin.origin, link: keeperLink(nodes) })
await acceptServer(alice, 'box')

async function visit(name: string, encodings: string): Promise<void> {
  const proxy = await startProxy(Number(origin.port), encodings)
  const profile = await launchProfile(`${nodes.folder}/${name}`, { locale: 'en-GB' }, `--host-resolver-rules=MAP ${origin.host} 127.0.0.1:${proxy.port}`)
  const page = await newTab(profile, name, () => undefined)
  await join(page, (await alice.call('POST', '/invites', {})).link, name)
  const joined = proxy.total()
  await page.evaluate(async () => void (await navigator.serviceWorker.ready))
  console.log(`${encodings}: ${(joined / 1e6).toFixed(2)} MB until the chat shows, ${(proxy.total() / 1e6).toFixed(2)} MB until the app is cached`)
  await profile.close()
}

await visit('Ben', 'gzip, br')
await visit('Cleo', 'gzip')
process.exit()

// A plain static file server for the browser app's site, which DEMES_SITE names.
import { createHash } from 'node:crypto'
import { once } from 'node:events'
import { existsSync, readFileSync } from 'node:fs'
import { createServer } from 'node:http'
import { extname, join } from 'node:path'
import { freePort } from '../nodes.mjs'
import { missingRelay, startRelay } from '../relay.mjs'

const FOLDER = process.env.DEMES_SITE ?? ''

const missingSite = FOLDER !== '' && existsSync(join(FOLDER, 'site.json'))
  ? missingRelay
  : 'DEMES_SITE does not name the browser app: go run ./cmd/demes-web -out FOLDER'

const TYPES = {
  '.html': 'text/html', '.js': 'text/javascript', '.css': 'text/css', '.json': 'application/json', '.wasm': 'application/wasm',
  '.svg': 'image/svg+xml', '.png': 'image/png', '.webmanifest': 'application/manifest+json',
}

/** The workers that use the file system. */
const WORKERS = ['assets/node-worker.js', 'assets/storage-probe.js']

const DESCRIPTION = /(?<=name="demes-webapp" content=')[^']*/u
const sha256 = (content) => createHash('sha256').update(content).digest('hex')

/** The built files by name, each with its hash. They are read once, since the module is large. */
let built

const readManifest = () => JSON.parse(readFileSync(join(FOLDER, 'site.json'), 'utf8'))

function readBuilt() {
  const { files } = readManifest()
  return new Map(Object.entries(files).map(([name, hash]) => [name, { hash, content: readFileSync(join(FOLDER, name)) }]))
}

/** Returns the site as a version of the given name that suggests only this relay. Each version has its own name for the module. */
function release(version, relay, prelude) {
  built ??= readBuilt()
  const files = new Map(built)
  const put = (name, text) => files.set(name, { hash: sha256(text), content: Buffer.from(text) })
  const page = String(files.get('index.html').content)
  const original = JSON.parse(DESCRIPTION.exec(page)[0])
  const module = `node-${version}.wasm`
  files.set(module, files.get(original.module))
  files.delete(original.module)
  if (prelude !== undefined) for (const name of WORKERS) put(name, `(${prelude})();\n${files.get(name).content}`)
  put('index.html', page
    .replace(DESCRIPTION, JSON.stringify({ ...original, module, version, relays: [relay] }))
    .replace('connect-src ', `connect-src ${relay} ${relay.replace('ws', 'http')} `))
  put('site.json', JSON.stringify({ ...readManifest(), version, files: Object.fromEntries([...files].map(([name, { hash }]) => [name, hash])) }))
  return files
}

/** Starts a relay and the site. Both end with the nodes. The function `prelude` runs in each of WORKERS, before its own code. */
export async function startSite(nodes, prelude) {
  const relay = await startRelay(nodes)
  let files = release('first', relay, prelude)
  const requested = []
  const server = createServer((request, response) => {
    const name = new URL(request.url, 'http://site').pathname.slice(1) || 'index.html'
    requested.push(request.url)
    const file = files.get(name)
    if (file === undefined) return void response.writeHead(404).end()
    const headers = { 'Content-Type': TYPES[extname(name)] ?? 'application/octet-stream', 'ETag': `"${file.hash}"`, 'Cache-Control': 'no-cache' }
    if (request.headers['if-none-match'] === headers.ETag) return void response.writeHead(304, headers).end()
    response.writeHead(200, { ...headers, 'Content-Length': file.content.length }).end(file.content)
  })
  const port = await freePort()
  const start = () => once(server.listen(port, '127.0.0.1'), 'listening')
  const stop = () => {
    server.close()
    server.closeAllConnections()
  }
  await start()
  nodes.adopt('site', { kill: stop })
  return {
    home: `http://localhost:${port}/`,
    relay,
    /** The addresses of all requests so far. */
    requested,
    start,
    stop,
    /** Serves another version from now on. The file `spoiled` does not have the hash that site.json names. */
    publish(version, spoiled) {
      files = release(version, relay, prelude)
      if (spoiled !== undefined) files.set(spoiled, { hash: 'spoiled', content: Buffer.from('spoiled') })
    },
  }
}

/** What a test of the browser app tells run.mjs. Optimizing the module would cost more processor time than these short tests gain by it. */
export const WEBAPP_TEST = {
  guests: [],
  lobby: false,
  missing: missingSite,
  flags: ['--js-flags=--liftoff-only'],
  preferences: { 'javascript.options.wasm_optimizingjit': false },
}

// The setting of docs/server.md: a rented computer with a name, pebble as the certificate authority, and no other relay or DHT. The
// founder has a public address, and everybody else a strict router. With DEMES_PROXY=caddy, Caddy is in front of the server.
import assert from 'node:assert/strict'
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join, resolve } from 'node:path'
import { launchThrough } from '../browser.mjs'
import { until } from '../member.mjs'
import { missingForInternet, newInternet } from './internet.mjs'
import { WEBAPP_TEST } from './site.mjs'

const NAME = 'chat.example.org'
export const ORIGIN = `https://${NAME}`
const BEHIND_PROXY = '127.0.0.1:8080'
const API_PORT = '3000'
const proxy = process.env.DEMES_PROXY
assert.ok(!proxy || proxy === 'caddy', 'DEMES_PROXY can only be caddy')

export const missingForHosting = (...programs) => missingForInternet(...programs, 'pebble', 'openssl', 'certutil', 'curl', ...(proxy ? [proxy] : []))

const succeeds = (promise) => promise.then(() => true, () => false)
const curl = (computer, ...args) => computer.run('curl', '--silent', '--show-error', '--fail-with-body', '--noproxy', '*', ...args)

/** Starts pebble. The file `root` has the root of what it issues, and `trusted` also its own certificate. */
async function startAuthority(computer, folder) {
  const [privateKey, certificate, config, root, trusted] = ['key', 'pem', 'json', 'root.pem', 'trusted.pem'].map((end) => join(folder, `pebble.${end}`))
  await computer.run('openssl', 'req', '-x509', '-newkey', 'ec', '-pkeyopt', 'ec_paramgen_curve:P-256', '-nodes', '-subj', '/CN=pebble',
    '-addext', `subjectAltName=IP:${computer.address}`, '-keyout', privateKey, '-out', certificate)
  const pebble = { listenAddress: ':14000', managementListenAddress: ':15000', certificate, privateKey, httpPort: 80, tlsPort: 443 }
  writeFileSync(config, JSON.stringify({ pebble }))
  computer.start(['pebble', '-config', config], { PEBBLE_VA_NOSLEEP: '1', PEBBLE_WFE_NONCEREJECT: '0' })
  await until('pebble runs', () => succeeds(curl(computer, '--cacert', certificate, '--output', root, `https://${computer.address}:15000/roots/0`)))
  writeFileSync(trusted, Buffer.concat([readFileSync(certificate), readFileSync(root)]))
  return { directory: `https://${computer.address}:14000/dir`, root, trusted }
}

function startCaddy(computer, folder, { directory, trusted }) {
  const config = join(folder, 'Caddyfile')
  writeFileSync(config, `{\n admin off\n acme_ca ${directory}\n acme_ca_root ${trusted}\n}\n${NAME} {\n reverse_proxy ${BEHIND_PROXY}\n}\n`)
  computer.start(['caddy', 'run', '--config', config], { XDG_DATA_HOME: folder, XDG_CONFIG_HOME: folder })
}

/** Starts a Chromium that checks certificates as usual, and whose user has added one root. */
async function startChromium(computer, home, root) {
  const database = join(home, '.pki', 'nssdb')
  mkdirSync(database, { recursive: true })
  await computer.run('certutil', '-d', `sql:${database}`, '-N', '--empty-password')
  await computer.run('certutil', '-d', `sql:${database}`, '-A', '-n', 'pebble', '-t', 'C,,', '-i', root)
  return launchThrough(computer.prefix, home, ...WEBAPP_TEST.flags)
}

/** Starts a node, and waits until it answers. */
async function startNode(computer, { binary, folder, trusted }, name, args) {
  const data = join(folder, name)
  const program = [binary, '--data', data]
  const options = ['--name', name, '--port', API_PORT, '--no-dht', '--no-port-mapping']
  const child = computer.start([...program, ...args, ...options], { DEMES_KEYCHAIN: 'off', DEMES_LOOPBACK: '', SSL_CERT_FILE: trusted })
  const ended = new Promise((done) => { child.once('exit', done) })
  async function call(method, path, body) {
    const token = readFileSync(join(data, 'api-token'), 'utf8').trim()
    const content = body === undefined ? [] : ['--json', JSON.stringify(body)]
    const text = await curl(computer, '--request', method, '--oauth2-bearer', token, ...content, `http://127.0.0.1:${API_PORT}/api/v1${path}`)
    return text === '' ? undefined : JSON.parse(text)
  }
  await until(`${name} answers`, () => succeeds(call('GET', '/node')))
  return {
    call,
    command: async (...words) => (await computer.run(...program, ...words)).trim(),
    kill: () => { child.kill('SIGKILL'); return ended },
  }
}

export async function newHosting(binary) {
  const folder = mkdtempSync(join(tmpdir(), 'demes-e2e-'))
  const internet = await newInternet(folder)
  const rented = await internet.host(NAME)
  const authority = await startAuthority(await internet.host(), folder)
  if (proxy) startCaddy(rented, folder, authority)
  const setting = { binary: resolve(binary), folder, trusted: authority.trusted }
  const tls = proxy ? ['--web-listen', BEHIND_PROXY] : ['--acme-directory', authority.directory]
  const startKeeper = (name, ...args) => startNode(rented, setting, name, ['serve', ...args])
  return {
    folder,
    startKeeper,
    startServer: (name, ...args) => startKeeper(name, '--web', NAME, '--site-dir', resolve(process.env.DEMES_SITE), ...tls, ...args),
    startFounder: async (name) => startNode(await internet.host(), setting, name, ['run', '--no-browser']),
    startMember: async (name) => startNode(await internet.home(), setting, name, ['run', '--no-browser']),
    startBrowser: async () => startChromium(await internet.home(), mkdtempSync(join(folder, 'home-')), authority.root),
    close() {
      internet.close()
      rmSync(folder, { recursive: true, force: true, maxRetries: 3 })
    },
  }
}

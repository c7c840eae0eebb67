// WebKit, the engine of Safari, as Debian has it. Playwright drives only its own build, so this speaks plain WebDriver.
import { spawn } from 'node:child_process'
import { existsSync, readdirSync } from 'node:fs'
import { until } from './member.mjs'
import { freePort } from './nodes.mjs'

const DRIVER = '/usr/bin/WebKitWebDriver'
const XVFB = '/usr/bin/xvfb-run'
const SOON_MS = 60_000
/** The key of an element's id in WebDriver's answers. */
const ELEMENT = 'element-6066-11e4-a52e-4f735466cecf'
export const ENTER = '\uE007'

function optionsWith(flags) {
  if (flags.length === 0) return {}
  const binary = readdirSync('/usr/lib').flatMap((folder) => ['4.1', '4.0'].map((api) => `/usr/lib/${folder}/webkit2gtk-${api}/MiniBrowser`)).find(existsSync)
  return { 'webkitgtk:browserOptions': { binary, args: ['--automation', ...flags] } }
}

/** Starts the driver on a screen of its own. `flags` are for the browser. Returns one window, whose elements are named by XPath. */
async function start(_preferences, flags = []) {
  const port = await freePort()
  const env = { ...process.env, LANGUAGE: 'en', WEBKIT_DISABLE_COMPOSITING_MODE: '1', NO_AT_BRIDGE: '1' }
  const driver = spawn(XVFB, ['--auto-servernum', '--server-args=-screen 0 1280x900x24', DRIVER, `--port=${port}`], { env, stdio: 'ignore', detached: true })
  const close = () => void process.kill(-driver.pid)
  const ask = async (method, path, body = {}) => {
    const answer = await fetch(`http://127.0.0.1:${port}${path}`, method === 'GET' ? {} : { method, body: JSON.stringify(body) })
    const { value } = await answer.json()
    if (!answer.ok) throw new Error(`${path} ${JSON.stringify(body)}: ${value.error} ${value.message}`)
    return value
  }
  try {
    await until('the driver listens', () => ask('GET', '/status').catch(() => false))
    const { sessionId } = await ask('POST', '/session', { capabilities: { alwaysMatch: { timeouts: { implicit: SOON_MS }, ...optionsWith(flags) } } })
    const call = (method, path, body) => ask(method, `/session/${sessionId}${path}`, body)
    const find = async (value) => (await call('POST', '/element', { using: 'xpath', value }))[ELEMENT]
    await call('POST', '/window/rect', { width: 1200, height: 850 })
    return {
      close,
      contexts: () => [],
      goto: (url) => call('POST', '/url', { url }),
      reload: () => call('POST', '/refresh'),
      find,
      click: async (path) => call('POST', `/element/${await find(path)}/click`),
      type: async (path, text) => call('POST', `/element/${await find(path)}/value`, { text }),
      evaluate: (script) => call('POST', '/execute/sync', { script: `return (${script})()`, args: [] }),
      windows: () => call('GET', '/window/handles'),
    }
  } catch (error) {
    close()
    throw error
  }
}

export const WEBKIT = { start, missing: [DRIVER, XVFB].every(existsSync) ? undefined : 'there is no WebKit (Debian: webkit2gtk-driver xvfb xauth)' }

// The browsers that the tests and the pictures use: Debian's Chromium and Firefox, with nothing going on in the background.
import { existsSync, writeFileSync } from 'node:fs'
import { chromium, firefox } from 'playwright-core'
import { WEBKIT } from './webdriver.mjs'

const CHROMIUM = process.env.CHROMIUM ?? '/usr/bin/chromium'
const HEADLESS_SHELL = `${CHROMIUM}-headless-shell`
const FIREFOX = process.env.FIREFOX ?? '/usr/bin/firefox-esr'

/** With these features, each window loads two pages for its address bar. That costs about a tenth of the tests' processor time. */
const ADDRESS_BAR = ['WebUIOmniboxPopup', 'WebUIOmniboxAimPopup']
/** Chromium obeys only the last list of disabled features, so ours repeats what Playwright 1.65 disables on Linux. */
const BY_PLAYWRIGHT = [
  'AimEnabled', 'AvoidCorsURLLoaderRestartOnRedirect', 'AvoidUnnecessaryBeforeUnloadCheckSync', 'DestroyProfileOnBrowserClose',
  'HttpsFirstBalancedModeAutoEnable', 'HttpsUpgrades', 'LensOverlay', 'MediaRouter', 'NetworkTimeServiceQuerying', 'OptimizationHints',
  'PaintHolding', 'PreconnectToSearch', 'ThirdPartyStoragePartitioning',
]

const chromiumWith = (more) => ({
  executablePath: CHROMIUM,
  headless: true,
  args: [
    '--no-sandbox', '--disable-gpu', '--disable-quic', '--no-first-run', '--disable-background-networking',
    '--disable-component-update', '--disable-sync', '--use-fake-device-for-media-stream', '--use-fake-ui-for-media-stream',
    `--disable-features=${[...ADDRESS_BAR, ...BY_PLAYWRIGHT].join(',')}`, ...more,
  ],
})

/** Starts Chromium, with more arguments. */
export const launch = (...more) => chromium.launch(chromiumWith(more))

/** Starts Chromium through a command such as nsenter, with another home folder. */
export function launchThrough(command, home, ...more) {
  const executablePath = `${home}/chromium`
  writeFileSync(executablePath, `#!/bin/sh\nexec ${command.join(' ')} "$CHROMIUM" "$@"\n`, { mode: 0o700 })
  return chromium.launch({ ...chromiumWith(more), executablePath, env: { ...process.env, CHROMIUM, HOME: home } })
}

/** A test's page lives for seconds, so optimizing its scripts costs more than it saves. */
export const NO_SCRIPT_OPTIMIZER = '--js-flags=--no-turbofan --no-maglev'

/** Starts Chromium's engine without the browser around it, if that is installed. It needs a fifth less processor time. */
export const launchEngine = (...more) =>
  chromium.launch({ ...chromiumWith(more), executablePath: existsSync(HEADLESS_SHELL) ? HEADLESS_SHELL : CHROMIUM })

/** Starts Chromium with a profile in a folder. Returns its context. */
export const launchProfile = (folder, options, ...more) => chromium.launchPersistentContext(folder, { ...chromiumWith(more), ...options })

/** Firefox asks no server of its own accord. Playwright turns off updates, telemetry and the lists of bad sites. */
const QUIET = {
  'app.normandy.enabled': false,
  'browser.region.network.url': '',
  'browser.region.update.enabled': false,
  'browser.topsites.contile.enabled': false,
  'dom.push.connection.enabled': false,
  'extensions.blocklist.enabled': false,
  'extensions.systemAddon.update.enabled': false,
  'media.gmp-manager.url': 'data:,',
  'messaging-system.rsexperimentloader.enabled': false,
  'network.captive-portal-service.enabled': false,
  'network.trr.mode': 5,
  'services.settings.server': 'data:,#remote-settings-dummy/v1', // needs MOZ_REMOTE_SETTINGS_DEVTOOLS
}

/** Playwright changes these, and what a page may do depends on them. They get the values that people have. */
const AS_INSTALLED = {
  'remote.prefs.recommended': false,
  'dom.disable_open_during_load': true,
  'network.http.speculative-parallel-limit': 20,
  'security.fileuri.strict_origin_policy': true,
}

const MICROPHONE = { 'media.navigator.streams.fake': true, 'media.navigator.permission.disabled': true }

/**
 * Playwright sets the colour scheme of every context with a command that Firefox 153 lacks, and has no option against that. So the
 * command may fail, and pages in such a Firefox are light.
 */
function withoutColourScheme(browser) {
  // oxlint-disable-next-line no-underscore-dangle
  const sessions = Object.getPrototypeOf(browser._connection.toImpl(browser)._browserSession)
  sessions.sendStrictly ??= sessions.send
  sessions.send = function (command, about) {
    const answer = this.sendStrictly(command, about)
    return command === 'emulation.setMediaFeaturesOverride' ? answer.catch(() => ({})) : answer
  }
  return browser
}

/** Runs in every frame, and does what Playwright does by itself in Chromium. */
function asInChromium() {
  Document.prototype.hasFocus = () => true // each window stands for a person who looks at it
  // Playwright would set a field's value, which React takes for its own doing. This types the text.
  Object.defineProperty(window, '__pw_bidiInsertText', {
    get: () => (text) => {
      if (document.activeElement instanceof HTMLIFrameElement) return document.activeElement // Playwright goes on in there
      document.execCommand('insertText', false, text)
      return undefined
    },
    set() {},
  })
}

function withFocusAndTyping(browser) {
  const newContext = browser.newContext.bind(browser)
  browser.newContext = async (options) => {
    const context = await newContext(options)
    await context.addInitScript(asInChromium)
    return context
  }
  return browser
}

/** Starts Firefox through WebDriver BiDi, with more preferences and variables of the environment. */
export function launchFirefox(preferences = {}, env = {}) {
  return firefox.launch({
    channel: 'moz-firefox',
    executablePath: FIREFOX,
    headless: true,
    env: { ...process.env, MOZ_REMOTE_SETTINGS_DEVTOOLS: '1', ...env },
    firefoxUserPrefs: { ...QUIET, ...AS_INSTALLED, ...MICROPHONE, ...preferences },
  }).then(withoutColourScheme).then(withFocusAndTyping)
}

const missing = (path, name) => (existsSync(path) ? undefined : `there is no ${name} (set ${name.toUpperCase()})`)

/** The browsers by name. `missing` says why one cannot be started. `resisting` is Firefox with its fingerprint protection. */
export const BROWSERS = {
  chromium: { start: (_, flags = []) => launch(...flags), missing: missing(CHROMIUM, 'Chromium') },
  firefox: { start: (preferences) => launchFirefox(preferences), missing: missing(FIREFOX, 'Firefox') },
  resisting: { start: (preferences) => launchFirefox({ ...preferences, 'privacy.resistFingerprinting': true }), missing: missing(FIREFOX, 'Firefox') },
  webkit: WEBKIT,
}

/** A request that found the node gone is told to the user by the page; browsers log it as well. */
const NODE_IS_GONE = /Failed to load resource|WebSocket connection|ERR_|establish a connection to the server at ws:|was interrupted while the page/

/** The hash of the style that Playwright adds for a screenshot in Firefox. The page's policy refuses it. */
const SCREENSHOT_STYLE = 'sha256-YjaKGiklmzC6wjXA513HAMmzus8VE61XCOT+SmwNZWA='

/** Collects what must never happen in a page: errors, and violations of its Content-Security-Policy. */
export function watch(page, name, problems) {
  const note = (text) => NODE_IS_GONE.test(text) || text.includes(SCREENSHOT_STYLE) || problems.push(`${name}: ${text}`)
  page.on('pageerror', (error) => note(error.message))
  page.on('console', (message) => message.type() === 'error' && note(message.text()))
}

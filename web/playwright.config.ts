// The browser tests: see "Browser tests" in docs/testing.md.
import { defineConfig } from '@playwright/test'
import type { Options } from './e2e/fixtures/test.ts'

/** Recording the pages is expensive, so by default a trace has only actions, console and errors. */
const isFullTrace = Boolean(process.env.DEMES_TRACE)

/** Also matches a misspelt tag, so that every test runs somewhere. */
const NO_OTHER_BROWSER = /^(?!.*@(firefox|resisting|chromium|webkit))/

export default defineConfig<object, Options>({
  testDir: 'e2e/tests',
  testMatch: '*.spec.{mjs,ts}',
  forbidOnly: true,
  retries: 0,
  workers: 3, // tests mostly wait for their nodes, so two processors are enough
  timeout: 300_000, // each `step` restarts it
  expect: { timeout: 60_000 },
  reportSlowTests: null,
  reporter: [['list'], ['json', { outputFile: 'test-results/report.json' }], ['./e2e/fixtures/skipReporter.ts']],
  use: {
    actionTimeout: 30_000,
    navigationTimeout: 180_000,
    trace: { mode: isFullTrace ? 'on' : 'retain-on-failure', snapshots: isFullTrace, screenshots: isFullTrace },
  },
  // A test's tags name its browsers.
  projects: [
    { name: 'engine', use: { browserId: 'engine' }, grep: [/@engine/, NO_OTHER_BROWSER] },
    { name: 'firefox', use: { browserId: 'firefox' }, grep: /@firefox/ },
    { name: 'resisting', use: { browserId: 'resisting' }, grep: /@resisting/ },
    { name: 'chromium', use: { browserId: 'chromium' }, grep: /@chromium/ },
    { name: 'webkit', use: { browserId: 'webkit' }, grep: /@webkit/ },
  ],
})

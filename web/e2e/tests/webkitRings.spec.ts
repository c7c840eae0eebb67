// WebKit starts a sound only during a tap, unless its audio context has run before. Here the page is left alone, and must still sound.
import { spawn } from 'node:child_process'
import { join } from 'node:path'
import { setTimeout } from 'node:timers/promises'
import { expect } from '@playwright/test'
import { startChat } from '../fixtures/running.mjs'
import { test } from '../fixtures/test.ts'
import type { WEBKIT } from '../fixtures/webdriver.mjs'

type Window = Awaited<ReturnType<typeof WEBKIT.start>>
declare const sources: AudioScheduledSourceNode[]
declare const ended: Event[]

const FIELD = '//textarea[@aria-label="Message"]'
/** Well beyond the time for which WebKit remembers a tap. */
const UNTOUCHED_MS = 10_000

/** Runs in the page, and records each sound that it starts. */
function recordSources(): void {
  Object.assign(window, { sources: [], ended: [] })
  const { start } = AudioBufferSourceNode.prototype
  AudioBufferSourceNode.prototype.start = function (...times) {
    sources.push(this)
    this.addEventListener('ended', (event) => ended.push(event))
    start.apply(this, times)
  }
}

test.use({ guests: ['bob'] })

test('a page in WebKit rings and chimes long after its last tap', { tag: '@webkit' }, async ({ browser, program, nodes, step }) => {
  const page = browser as unknown as Window
  const { bob, id } = await startChat(nodes)
  const states = () => page.evaluate(() => sources.map(({ context }) => context.state))
  await page.goto(nodes.urls['alice'])
  await page.click(FIELD)
  await page.evaluate(recordSources)

  step('webkit: a call rings, until it ends')
  await setTimeout(UNTOUCHED_MS)
  const caller = spawn(program, ['call', 'join', '--data', join(nodes.folder, 'bob')], { stdio: 'ignore' })
  nodes.adopt('caller', caller)
  await page.find('//*[@aria-label="Incoming call"]')
  await expect.poll(states).toContain('running')
  await bob.call('DELETE', `/chats/${id}/call`)
  await expect.poll(states).not.toContain('running')

  step('webkit: a message chimes to its end')
  await page.evaluate(() => {
    document.hasFocus = () => false
    sources.length = 0
    ended.length = 0
  })
  await setTimeout(UNTOUCHED_MS)
  await bob.call('POST', `/chats/${id}/messages`, { text: 'psst' })
  await expect.poll(() => page.evaluate(() => ended.length)).toBe(1)
  await expect.poll(states).toEqual(['suspended'])
})

// What Chromium or Firefox has recorded is played, sought in and resumed in both, also if an earlier release sent it unfinished.
import { expect, type Page } from '@playwright/test'
import { BROWSERS } from '../fixtures/browser.mjs'
import { member } from '../fixtures/member.mjs'
import { chatIn, composer, row, say, settled } from '../fixtures/page.mjs'
import { test } from '../fixtures/test.ts'

/** In seconds. */
const LENGTH = 8
const MIDDLE = 4
const TOLERANCE = 0.3

/** Without a speaker, Firefox plays only what is muted. The low speed keeps a recording from ending on a busy machine. */
function playMutedAndSlowly() {
  const { play } = HTMLMediaElement.prototype
  HTMLMediaElement.prototype.play = function () {
    this.muted = true
    this.playbackRate = 0.25
    return play.call(this)
  }
}

/** Notes on each player where its run began. Chromium's `played` claims 0 for one that was positioned before it had loaded. */
function noteStarts() {
  for (const type of ['loadedmetadata', 'seeked']) {
    document.addEventListener(type, ({ target }) => {
      if (target instanceof HTMLAudioElement) target.dataset.start = String(target.currentTime)
    }, true)
  }
}

async function sendRecording(page: Page, caption: string) {
  await page.getByRole('button', { name: 'Record a voice message' }).click()
  await expect(page.getByRole('timer')).toHaveText(new RegExp(`0:(0[${LENGTH}-9]|[1-5])`))
  await page.getByRole('button', { name: 'Stop recording' }).click()
  await page.getByRole('list', { name: 'Files to send' }).waitFor()
  await say(page, caption)
  await settled(page, caption)
}

/** Returns a recorder's stream as it comes, which is what releases up to 0.0.6 send. */
async function recordUnfinished(page: Page): Promise<Buffer> {
  const bytes = await page.evaluate(async (length) => {
    const stream = await navigator.mediaDevices.getUserMedia({ audio: true })
    const recorder = new MediaRecorder(stream, { audioBitsPerSecond: 32_000, mimeType: 'audio/webm' })
    const parts: Blob[] = []
    recorder.addEventListener('dataavailable', ({ data }) => {
      parts.push(data)
      if (parts.length === length) recorder.stop()
    })
    recorder.start(1000)
    await new Promise((resolve) => recorder.addEventListener('stop', resolve))
    for (const track of stream.getTracks()) track.stop()
    return [...new Uint8Array(await new Blob(parts).arrayBuffer())]
  }, LENGTH)
  return Buffer.from(bytes)
}

/** Returns the length that the browser reads in a file's header, or 0. */
const statedLength = (page: Page, content: Buffer) => page.evaluate(async (bytes) => {
  const audio = new Audio(URL.createObjectURL(new Blob([new Uint8Array(bytes)])))
  await new Promise((resolve) => audio.addEventListener('loadedmetadata', resolve))
  return Number.isFinite(audio.duration) ? audio.duration : 0
}, [...content])

/** Waits until the sound has moved on from a position, in a run that began there. */
async function expectPlayingFrom(page: Page, position: number) {
  const distance = () => page.evaluate((from) => {
    const audio = document.querySelector('audio')
    if (audio === null || audio.paused || audio.seeking || audio.dataset.start === undefined) return Infinity
    const start = Number(audio.dataset.start)
    return audio.currentTime > Math.max(start, from) + 0.1 ? Math.abs(start - from) : Infinity
  }, position)
  await expect.poll(distance, { message: `it plays from ${position} s`, intervals: [100] }).toBeLessThan(TOLERANCE)
}

async function playSeekAndResume(page: Page, caption: string) {
  const play = row(page, caption).getByRole('button', { name: /^Play/ })
  const pause = row(page, caption).getByRole('button', { name: /^Pause/ })
  await play.click()
  await expectPlayingFrom(page, 0)
  await row(page, caption).getByRole('slider').fill(String(MIDDLE))
  await expectPlayingFrom(page, MIDDLE)
  await pause.click()
  const position = await page.locator('audio').evaluate((audio: HTMLAudioElement) => audio.currentTime)
  await chatIn(page, 'Other').click()
  await expect(page.locator('audio')).toHaveCount(0)
  await chatIn(page, 'Family').click()
  await play.click()
  await expectPlayingFrom(page, position)
  await pause.click()
}

test.use({ guests: [], lobby: false, missing: BROWSERS.firefox.missing })

test('voiceSeek', async ({ browser, adoptBrowser, nodes, watch, step }) => {
  const url = nodes.urls.alice ?? ''
  const alice = member(url)
  await alice.call('POST', '/chats', { title: 'Other' })
  const { id } = await alice.call('POST', '/chats', { title: 'Family' })
  const files = `/chats/${id}/files`
  const browsers = { Chromium: browser, Firefox: adoptBrowser(await BROWSERS.firefox.start({})) }
  const pages = await Promise.all(Object.entries(browsers).map(async ([name, each]) => {
    const context = await each.newContext({ viewport: { width: 1100, height: 800 } })
    await context.addInitScript(playMutedAndSlowly)
    await context.addInitScript(noteStarts)
    const page: Page = await context.newPage()
    watch(page, name)
    await page.goto(url)
    await chatIn(page, 'Family').click()
    await composer(page).waitFor()
    return { name, page }
  }))

  step('both browsers record')
  const unfinished = await Promise.all(pages.map(async ({ name, page }) => {
    const [content] = await Promise.all([recordUnfinished(page), sendRecording(page, `new from ${name}`)])
    return { caption: `old from ${name}`, content }
  }))
  const sent: { id: string; type: string }[] = (await alice.call('GET', files)).files
  expect(sent.map(({ type }) => type)).toEqual(['audio/webm', 'audio/webm'])
  for (const { caption, content } of unfinished) {
    const query = new URLSearchParams({ name: 'Voice message.webm', type: 'audio/webm', voice: 'true', duration_ms: String(LENGTH * 1000), text: caption })
    await alice.upload(`${files}?${query}`, content)
  }

  const captions = pages.flatMap(({ name }) => [`old from ${name}`, `new from ${name}`]).toReversed()
  await Promise.all(pages.map(async ({ name, page }) => {
    for (const caption of captions) await settled(page, caption)
    for (const caption of captions) {
      step(`${name} plays, seeks and resumes: ${caption}`)
      await playSeekAndResume(page, caption)
    }
    step(`${name} finds a length in the new recordings`)
    for (const file of sent) {
      const content = await alice.download(`${files}/${file.id}`)
      expect(await statedLength(page, content)).toBeGreaterThan(MIDDLE)
    }
  }))
})

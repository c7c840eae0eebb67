// `npm run recording` makes docs/lab.gif from a real run of `demes lab`: the host is killed, and the chat goes on. It needs Go,
// Chromium and ffmpeg. DEMES_BIN names a program that is built already, and an argument another file for the picture.
import assert from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { mkdtempSync, rmSync, statSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join, resolve } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { fileURLToPath } from 'node:url'
import { launch } from '../fixtures/browser.mjs'
import { until } from '../fixtures/member.mjs'
import { startLab } from '../fixtures/runningLab.mjs'

const ROOT = fileURLToPath(new URL('../../..', import.meta.url))
/** The smallest window with the wide layout: GitHub shrinks the picture to about 850 pixels. */
const VIEWPORT = { width: 1100, height: 682 }
const SIZE_LIMIT = 1_000_000
/** The first of these that makes a small enough picture is taken. */
const FRAME_RATES = [50 / 3, 12.5, 10, 25 / 3]

const CITIES = { Ann: 'frankfurt', Bo: 'new-york', Cy: 'madrid', Di: 'cairo', Ed: 'london' }

/** Runs in the page. A headless browser draws no pointer. */
function addPointer() {
  const pointer = document.body.appendChild(document.createElement('div'))
  pointer.style.cssText = 'position: fixed; z-index: 9; left: 0; top: 0; width: 17px; height: 25px; background: #1c2320; pointer-events: none; transition: translate 600ms ease-in-out;' +
    'clip-path: polygon(0 0, 100% 62%, 58% 64%, 80% 95%, 62% 100%, 41% 69%, 0 88%); translate: 720px 370px'
  addEventListener('mousemove', (event) => { pointer.style.translate = `${event.clientX}px ${event.clientY}px` })
}

/** Places the members, and waits until the best placed one hosts. */
async function prepare(lab, page) {
  await until('the chat is live', async () => (await lab.call('state')).phase === 'live')
  await lab.call('chatter', { on: false })
  await lab.call('place', { cities: CITIES })
  await until('the nodes have measured the cities', async () => {
    const { links, succession, host, agreed } = await lab.call('state')
    return agreed && links.every((link) => link.rtt_ms >= link.city_ms) && succession.some((rank) => rank.name === host && rank.score_ms > 20 && rank.why !== 'farther')
  })
  await page.goto(lab.url)
  await page.locator('.spot-host .avatar').waitFor()
  await page.evaluate(addPointer)
  for (const [member, text] of [['Ed', 'Hello from London'], ['Bo', 'Morning!'], ['Cy', 'Hola']]) await lab.call('say', { member, text })
  await sleep(2000)
}

/** Each step waits for the nodes, so a busy machine makes a longer picture and not a wrong one. */
async function perform(lab, page) {
  const state = () => lab.call('state')
  const { host, members } = await state()
  const others = members.map(({ name }) => name).filter((name) => name !== host)
  const say = async (member, text, pause) => {
    await Promise.all([lab.call('say', { member, text }), sleep(pause)])
  }
  const press = async (name) => {
    const { x, y, width, height } = await page.getByRole('button', { name }).boundingBox()
    await page.mouse.move(x + width * 0.85, y + height * 0.7)
    await sleep(800)
    await page.mouse.down()
    await page.mouse.up()
  }

  await say(others[0], 'Call on Saturday?', 1100)
  await say(host, 'Count me in', 1000)
  await press('Kill the host')
  await until('another member hosts', async () => others.includes((await state()).host))
  await sleep(700)
  const next = (await state()).host
  const [one, two, three] = others.filter((name) => name !== next)
  await say(two, `${host} is gone!`, 1100)
  await say(next, 'I took over', 1100)
  await say(three, 'And we chat on', 600)
  await press(`Revive ${host}`)
  await until(`${host} has caught up`, async () => (await state()).members.every(({ messages }) => messages.some(({ text }) => text === 'And we chat on')))
  await sleep(600)
  await say(one, 'Welcome back', 2200)

  const { counters } = await state()
  assert.equal(counters.lost + counters.duplicated + counters.moved, 0, `a promise was broken: ${JSON.stringify(counters)}`)
}

/** Saves what the page shows during `action`, and returns ffmpeg's list of the frames with their real times. */
async function film(page, folder, action) {
  const devtools = await page.context().newCDPSession(page)
  const frames = []
  devtools.on('Page.screencastFrame', ({ data, metadata, sessionId }) => {
    frames.push({ data, at: metadata.timestamp })
    devtools.send('Page.screencastFrameAck', { sessionId }).catch(() => undefined) // the film is over
  })
  await devtools.send('Page.startScreencast', { format: 'png' })
  await action()
  const end = Date.now() / 1000
  await devtools.send('Page.stopScreencast')
  frames.sort((a, b) => a.at - b.at)
  const lines = frames.map(({ data, at }, n) => {
    writeFileSync(join(folder, `${n}.png`), data, 'base64')
    return `file ${n}.png\nduration ${Math.max(0.001, (frames[n + 1]?.at ?? end) - at).toFixed(3)}\n`
  })
  const list = join(folder, 'frames.txt')
  writeFileSync(list, `${lines.join('')}file ${frames.length - 1}.png\n`) // ffmpeg ignores the last duration
  console.log(`${frames.length} frames in ${(end - frames[0].at).toFixed(1)} s; a quiet machine takes about 12 s`)
  return list
}

function encode(list, picture) {
  for (const rate of FRAME_RATES) {
    const filter = `fps=${rate},split[a][b];[a]palettegen=max_colors=128[p];[b][p]paletteuse=dither=none:diff_mode=rectangle`
    execFileSync('ffmpeg', ['-y', '-loglevel', 'error', '-f', 'concat', '-i', list, '-filter_complex', filter, picture], { stdio: 'inherit' })
    const { size } = statSync(picture)
    console.log(`${picture}: ${size} bytes at ${rate.toFixed(1)} frames a second`)
    if (size < SIZE_LIMIT) return
  }
  throw new Error(`the picture is larger than ${SIZE_LIMIT} bytes`)
}

async function record(binary, folder) {
  const browser = await launch('--disable-lcd-text') // coloured edges would fill the palette
  const lab = await startLab(binary)
  try {
    const page = await (await browser.newContext({ viewport: VIEWPORT, locale: 'en-GB', colorScheme: 'light' })).newPage()
    await prepare(lab, page)
    return await film(page, folder, () => perform(lab, page))
  } finally {
    await Promise.all([browser.close(), lab.stop()])
  }
}

const folder = mkdtempSync(join(tmpdir(), 'demes-recording-'))
try {
  const binary = process.env.DEMES_BIN ?? join(folder, 'demes')
  if (!process.env.DEMES_BIN) execFileSync('go', ['build', '-o', binary, './cmd/demes'], { cwd: ROOT, stdio: 'inherit' })
  encode(await record(binary, folder), resolve(process.argv[2] ?? join(ROOT, 'docs', 'lab.gif')))
} finally {
  rmSync(folder, { recursive: true, force: true })
}

// Measures a move between two Chromiums through a server, on Linux (docs/benchmarks.md#a-move):
//
//   DEMES_BIN=PROGRAM DEMES_SITE=FOLDER node e2e/tools/moveBenchmark.mjs [MESSAGES [MEGABYTES]]
import { randomBytes } from 'node:crypto'
import { loadavg } from 'node:os'
import { join } from 'node:path'
import { realNodes } from '../fixtures/nodes.mjs'
import { beginMove, finishMove, moveFromLaptop, READY, startLaptop } from '../fixtures/webapp/moving.mjs'
import { visit } from './phoneVisit.mjs'

const [messages = 30_000, megabytes = 1000] = process.argv.slice(2).map(Number)
const FILE_MB = 2
const WRITERS = 16
const TIMEOUT_MS = 7_200_000

const progress = (text) => console.error(`${new Date().toISOString().slice(11, 19)} ${text}`)

/** Writes the messages into the family's chat, and the files into the notes, so that no server has them. */
async function stock({ alice, family }) {
  let written = 0
  const write = async () => {
    while (written < messages) await family.call('POST', '/messages', { text: `Message ${++written}: shall we meet at the lake on Sunday?` })
  }
  await Promise.all(Array.from({ length: WRITERS }, write))
  const { id } = await alice.call('POST', '/chats', { notes: true })
  for (let n = 0; n < megabytes / FILE_MB; n++) await alice.upload(`/chats/${id}/files?name=${n}.bin`, randomBytes(FILE_MB * 1e6))
}

/** Returns the seconds from the confirmation of the code until the move is ready. */
async function move(old, fresh) {
  await beginMove(old, fresh)
  const began = performance.now()
  await old.getByText(READY).waitFor({ timeout: TIMEOUT_MS })
  const seconds = (performance.now() - began) / 1000
  await finishMove(old)
  return seconds
}

const nodes = await realNodes(process.env.DEMES_BIN, { guests: [], lobby: false })
process.on('exit', nodes.close)
const laptop = await startLaptop(nodes)
const [oldProfile, newProfile] = [join(nodes.folder, 'old'), join(nodes.folder, 'new')]
progress(`an installed node writes ${messages} messages and ${megabytes} MB`)
await stock(laptop)
progress('it moves to the old phone')
await visit(oldProfile, ({ page }) => moveFromLaptop(nodes, laptop.alice, page, TIMEOUT_MS))
progress('that moves to the new phone')
const old = await visit(oldProfile, async ({ page }) => {
  await page.goto(laptop.origin)
  return { fresh: await visit(newProfile, async (fresh) => ({ seconds: await move(page, fresh.page) })) }
})
console.log('| messages | files | until it is ready | the old page’s peak | the new page’s peak |\n|--:|--:|--:|--:|--:|')
console.log(`| ${messages} | ${megabytes} MB | ${old.fresh.seconds.toFixed(0)} s | ${old.peakMB} MB | ${old.fresh.peakMB} MB |\n\nLoad: ${loadavg()[1].toFixed(1)}`)
process.exit()

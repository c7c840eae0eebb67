// Prints Chromium's memory for the index, the first and the largest page of an unpacked saved chat. Linux only.
// Usage: SAVED=FOLDER npm run saved-memory
import { readdirSync, readFileSync, statSync } from 'node:fs'
import { join, resolve } from 'node:path'
import { pathToFileURL } from 'node:url'
import { chromium } from '@playwright/test'

/** Returns the most memory that a process has had, in MB. */
function peakOf(pid: number): number {
  const kib = /^VmHWM:\s+(\d+)/mu.exec(readFileSync(`/proc/${pid}/status`, 'utf8'))?.[1]
  return Math.round(Number(kib) * 1024 / 1e6)
}

async function measure(path: string): Promise<void> {
  const browser = await chromium.launch({ executablePath: process.env.CHROMIUM ?? '/usr/bin/chromium' })
  const page = await browser.newPage()
  await page.goto(pathToFileURL(path).href)
  await page.locator('footer').last().scrollIntoViewIfNeeded()
  await page.screenshot()
  const session = await browser.newBrowserCDPSession()
  const { processInfo } = await session.send('SystemInfo.getProcessInfo')
  const peak = Math.max(...processInfo.filter(({ type }) => type === 'renderer').map(({ id }) => peakOf(id)))
  console.log(`${path}: ${statSync(path).size} bytes; the renderer's peak is ${peak} MB`)
  await browser.close()
}

const folder = resolve(process.env.SAVED ?? '.')
const pages = readdirSync(join(folder, 'pages')).toSorted().map((name) => join(folder, 'pages', name))
const largest = pages.toSorted((a, b) => statSync(b).size - statSync(a).size)
for (const path of [join(folder, 'chat.html'), ...pages.slice(0, 1), ...largest.slice(0, 1)]) await measure(path)

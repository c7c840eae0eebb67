// Saves a chat through its menu, and unpacks the ZIP.
import assert from 'node:assert/strict'
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { inflateRawSync } from 'node:zlib'

/** Unpacks a ZIP that has no comment and is below 4 GB. */
function unpack(zip, folder) {
  const DIRECTORY_ENTRY = 0x02014b50
  for (let at = zip.readUInt32LE(zip.length - 6); zip.readUInt32LE(at) === DIRECTORY_ENTRY;) {
    const nameEnd = at + 46 + zip.readUInt16LE(at + 28)
    const path = join(folder, zip.toString('utf8', at + 46, nameEnd))
    const header = zip.readUInt32LE(at + 42)
    const start = header + 30 + zip.readUInt16LE(header + 26) + zip.readUInt16LE(header + 28)
    const data = zip.subarray(start, start + zip.readUInt32LE(at + 20))
    mkdirSync(dirname(path), { recursive: true })
    writeFileSync(path, zip.readUInt16LE(at + 10) === 0 ? data : inflateRawSync(data))
    at = nameEnd + zip.readUInt16LE(at + 30) + zip.readUInt16LE(at + 32)
  }
}

/** Returns the path of the saved page. It lies beside the download, and is deleted with the browser's files. */
export async function saveChat(page) {
  await page.getByRole('button', { name: 'More', exact: true }).click()
  await page.getByRole('menuitem', { name: 'Manage chat' }).click()
  const [download] = await Promise.all([page.waitForEvent('download'), page.getByRole('menuitem', { name: 'Save as a file' }).click()])
  assert.match(download.suggestedFilename(), /\.zip$/)
  await page.getByRole('dialog').getByRole('button', { name: 'Done' }).click()
  const zip = await download.path()
  unpack(readFileSync(zip), `${zip}-unpacked`)
  return join(`${zip}-unpacked`, 'chat.html')
}

/** The one way in which a file leaves the page. */
import { saveInApp } from '../android/android'
import { isHomeScreenApp } from '../installed/homeScreen'
import { shareFile } from './shareSheet'

/** By then, a browser has begun to read a download's address. */
const DOWNLOAD_START_MS = 60_000

function download(name: string, content: Blob): void {
  const url = URL.createObjectURL(content.slice(0, content.size, 'application/octet-stream')) // with its own type, a browser may rename it
  Object.assign(document.createElement('a'), { href: url, download: name }).click()
  setTimeout(() => URL.revokeObjectURL(url), DOWNLOAD_START_MS)
}

/**
 * Saves a file, and resolves with whether that is done. The user has been told of a failure. A browser does not report how a
 * download ends, so one that has begun counts.
 */
export async function saveFile(name: string, content: Blob): Promise<boolean> {
  if (isHomeScreenApp()) return shareFile(new File([content], name, { type: content.type }))
  const inApp = saveInApp(name, content)
  if (inApp !== null) return inApp
  download(name, content)
  return true
}

import { saveInApp } from '../android/android'

/** Saves a file through the browser. */
export function download(name: string, content: BlobPart, onSaved?: () => void): void {
  const blob = new Blob([content], { type: 'application/octet-stream' })
  if (saveInApp(name, blob, onSaved)) return
  const url = URL.createObjectURL(blob)
  const link = document.createElement('a')
  link.href = url
  link.download = name
  link.click()
  URL.revokeObjectURL(url)
  onSaved?.() // a browser does not report how a download ends
}

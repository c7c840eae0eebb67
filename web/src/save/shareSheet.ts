/**
 * Saves through the share sheet. In an app on an iPhone's Home Screen, a download saves nothing, or leads to a screen without a way
 * back (WebKit's bugs 236943 and 290847).
 */
import { shared } from '../ui/shared'

export interface WaitingFile {
  file: File
  settle: (isSaved: boolean) => void
}

/** The files that wait for a tap, the oldest first. */
export const waitingFiles = shared<readonly WaitingFile[]>([])

/** Opens the sheet. iOS allows that only within five seconds of a tap. */
export async function openSheet(file: File): Promise<'saved' | 'cancelled' | 'failed'> {
  try {
    await navigator.share({ files: [file] })
    return 'saved'
  } catch (error) {
    return error instanceof DOMException && error.name === 'AbortError' ? 'cancelled' : 'failed'
  }
}

/** Has the page ask for a tap, and resolves when the file is saved or given up. */
function awaitTap(file: File): Promise<boolean> {
  return new Promise((resolve) => {
    const settle = (isSaved: boolean) => {
      waitingFiles.set(waitingFiles.get().filter((one) => one.file !== file))
      resolve(isSaved)
    }
    waitingFiles.set([...waitingFiles.get(), { file, settle }])
  })
}

/** Resolves with whether the sheet has taken a file. */
export async function shareFile(file: File): Promise<boolean> {
  const result = navigator.userActivation.isActive ? await openSheet(file) : 'failed'
  return result === 'failed' ? awaitTap(file) : result === 'saved'
}

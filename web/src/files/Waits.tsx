import type { ChatFile } from '../api/types'
import { soon } from '../ui/later'

const WaitLine = soon(async () => (await import('./WaitLine')).WaitLine)

/** Says what files wait for, if any does. The words are no part of the first load. */
export function Waits({ chat, files }: { chat: string; files: readonly ChatFile[] }) {
  return files.some(({ waits, server }) => waits !== undefined || server !== undefined) && <WaitLine chat={chat} files={files} />
}

/** An import that a closed page has interrupted. The node keeps it until it is resumed or cancelled. */
import { useEffect, useState } from 'react'
import type { PausedImport } from '../api/imports'
import { useSession, useStore } from '../state/context'
import { chatTitle } from '../state/directory'
import type { Session } from '../state/session'
import { shared } from '../ui/shared'
import { t } from '../words/words'
import { ImportDialog } from './useDrop'

export const pausedImport = shared<PausedImport | undefined>(undefined)

/** Updates `pausedImport`. Without a response it stays, and the node still has the import. */
export async function refreshPaused(session: Session): Promise<void> {
  await session.api.imports.status().then(({ paused }) => pausedImport.set(paused), () => undefined)
}

const STOPPING_MS = 300

/** Tells the user of an import that closing its dialog has paused, once the node has stopped it. */
export async function announcePause(session: Session, chat: string): Promise<void> {
  const status = await session.api.imports.status().catch(() => undefined)
  const { rooms } = session.store.get()
  const room = rooms[chat]
  if (status === undefined || room === undefined) return
  if (status.paused?.chat === chat) session.toast(t('The import into “{chat}” is paused.', { chat: chatTitle(rooms, room.chat) }))
  else if (status.running.some((one) => one.chat === chat)) setTimeout(() => void announcePause(session, chat), STOPPING_MS)
}

/** Opens the dialog of an import that is paused when the page starts. */
export function PausedImportDialog() {
  const session = useSession()
  const [id, setId] = useState<string>()
  const [open, setOpen] = useState(true)
  const chat = useStore((state) => (id === undefined ? undefined : state.rooms[id]?.chat))
  useEffect(() => void refreshPaused(session).then(() => setId(pausedImport.get()?.chat)), [session])
  return chat !== undefined && <ImportDialog chat={chat} open={open} onClose={() => setOpen(false)} />
}

import { useCallback, useState } from 'react'
import type { Chat } from '../api/types'
import { attach } from '../files/uploads'
import { laterDialog } from '../ui/later'
import { useLastValue } from '../ui/useLastValue'
import { looksLikeExport, mayBeExport } from './kinds'

export const ImportDialog = laterDialog(async () => (await import('./ImportDialog')).ImportDialog)

/** Takes the files that are dropped on a chat. They are attached, but for the export of another messenger a dialog asks first. */
export function useDrop(chat: Chat) {
  const { id } = chat
  const [offered, setOffered] = useState<{ file: File; key: string } | null>(null)
  const last = useLastValue(offered)
  const drop = useCallback((files: File[]) => {
    const [file] = files
    if (file === undefined || files.length > 1 || !mayBeExport(file)) return attach(id, files)
    void looksLikeExport(file).catch(() => false).then((does) => (does ? setOffered({ file, key: crypto.randomUUID() }) : attach(id, files)))
  }, [id])
  const dialog = last !== null && (
    <ImportDialog key={last.key} chat={chat} dropped={{ file: last.file, onSend: () => attach(id, [last.file]) }} open={offered !== null} onClose={() => setOffered(null)} />
  )
  return { drop, dialog }
}

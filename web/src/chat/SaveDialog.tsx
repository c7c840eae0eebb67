import { useEffect, useEffectEvent, useState } from 'react'
import { problemOf } from '../api/request'
import type { Problem } from '../api/types'
import { sizeText } from '../files/size'
import { saveFile } from '../save/save'
import { useSession } from '../state/context'
import { Button } from '../ui/Button'
import { Dialog } from '../ui/Dialog'
import { ProblemText } from '../ui/ProblemText'
import { t } from '../words/words'

/** Saves a chat when it is mounted, and cancels that when it is unmounted. */
function Saving({ chat, onClose }: { chat: string; onClose: () => void }) {
  const { api } = useSession()
  const [bytes, setBytes] = useState(0)
  const [isDone, setDone] = useState(false)
  const [problem, setProblem] = useState<Problem | null>(null)
  const giveUp = useEffectEvent(onClose)
  useEffect(() => {
    const controller = new AbortController()
    const save = async () => {
      const { name, content } = await api.exportChat(chat, setBytes, controller.signal)
      const isSaved = content === null || (await saveFile(name, content))
      if (isSaved) setDone(true)
      else giveUp()
    }
    save().catch((error: unknown) => {
      if (!controller.signal.aborted) setProblem(problemOf(error))
    })
    return () => controller.abort()
  }, [api, chat])
  const isRunning = !isDone && problem === null
  const progress = t('Collecting messages and files: {size}', { size: sizeText(bytes) })
  return (
    <>
      {isRunning && <><progress className="meter" aria-label={progress} /><p className="hint">{progress}</p></>}
      <p role="status">{isDone && t('Unpack the file and open chat.html. Its first lines say if anything is missing.')}</p>
      <ProblemText problem={problem} />
      <div className="dialog-actions"><Button onClick={onClose}>{isRunning ? t('Cancel') : t('Done')}</Button></div>
    </>
  )
}

/** Saves a chat as a ZIP, and shows the progress. */
export function SaveDialog({ chat, open, onClose }: { chat: string; open: boolean; onClose: () => void }) {
  return (
    <Dialog open={open} onClose={onClose} title={t('Save as a file')} description={t('The file has this chat with its photos and imported messages, but no disappearing messages. It is not encrypted.')}>
      {open && <Saving chat={chat} onClose={onClose} />}
    </Dialog>
  )
}

/** Imports the export of another messenger. The node reads the file twice: to say what it has, and to keep it. */
import { useEffect, useRef, useState } from 'react'
import type { Import, NewImport } from '../api/imports'
import { problemOf } from '../api/request'
import type { Chat, Problem } from '../api/types'
import { sizeText } from '../files/size'
import { useSession } from '../state/context'
import { setAskBeforeLeaving } from '../ui/leaving'
import { harmlessFileName, harmlessName } from '../text/harmless'
import { formatNumber } from '../text/time'
import { Button } from '../ui/Button'
import { Dialog } from '../ui/Dialog'
import { Fold } from '../ui/Fold'
import { Icon } from '../ui/Icon'
import { ProblemText } from '../ui/ProblemText'
import { withStop } from '../words/fromNode'
import { t } from '../words/words'
import { placeWarning } from './describe'
import { droppedExport, packChosen } from './folder'
import { Found } from './Found'
import { importsChanged } from './useImports'

/** The node rejects a larger export. */
const LARGEST_EXPORT = 200e9

/** Sends an export to the node. That ends with `stop`, or with the dialog. */
function useSending(chat: string) {
  const session = useSession()
  /** From 0 to 1; null while nothing is sent. */
  const [progress, setProgress] = useState<number | null>(null)
  const [problem, setProblem] = useState<Problem | null>(null)
  const sending = useRef<AbortController>(null)
  useEffect(() => () => sending.current?.abort(), [])
  const send = async (file: File, how: NewImport): Promise<Import | null> => {
    // The node would refuse it, but a browser that is still sending reports only a broken connection.
    const tooLarge = file.size > LARGEST_EXPORT
    setProblem(tooLarge ? { code: 'bad-input', title: t('This export is too large'), detail: withStop(t('Export the chat without media')) } : null)
    if (tooLarge) return null
    const { signal } = (sending.current = new AbortController())
    setProgress(0)
    setAskBeforeLeaving('import', true)
    const answer = await session.api.imports.add(chat, file, how, setProgress, signal).catch((error: unknown) => {
      if (!signal.aborted) setProblem(problemOf(error))
      return null
    })
    setAskBeforeLeaving('import', false)
    setProgress(null)
    if (how.dryRun !== true) importsChanged() // it may have been done when the user cancelled
    return answer
  }
  return { progress, problem, send, stop: () => sending.current?.abort() }
}

function Choose({ onChoose }: { onChoose: (file: File) => void }) {
  const session = useSession()
  const input = useRef<HTMLInputElement>(null)
  const folderInput = useRef<HTMLInputElement>(null)
  useEffect(() => { if (folderInput.current !== null) folderInput.current.webkitdirectory = true }, [])
  const takeDropped = async (data: DataTransfer) => {
    const file = await droppedExport(data).catch(() => session.report({ code: 'bad-input', title: t('This folder can’t be read'), detail: '' }))
    if (file instanceof File) onChoose(file)
  }
  const takeFolder = (target: HTMLInputElement) => {
    if (target.files !== null && target.files.length > 0) onChoose(packChosen(target.files))
    target.value = ''
  }
  useEffect(() => {
    const stop = new AbortController()
    const take = (event: DragEvent) => {
      event.preventDefault()
      event.stopImmediatePropagation() // the chat behind the dialog would attach it
      if (event.type === 'drop' && event.dataTransfer !== null) void takeDropped(event.dataTransfer)
    }
    for (const type of ['dragover', 'drop'] as const) addEventListener(type, take, { capture: true, signal: stop.signal })
    return () => stop.abort()
  })
  return (
    <>
      <p>{t('Bring in the messages of a chat from WhatsApp or Telegram, or of one that DeMes has saved.')}</p>
      <input ref={input} type="file" hidden onChange={({ target }) => { if (target.files?.[0] !== undefined) onChoose(target.files[0]); target.value = '' }} />
      <Button look="primary" icon="file" onClick={() => input.current?.click()}>{t('Choose the export')}</Button>
      <input ref={folderInput} type="file" hidden onChange={({ target }) => takeFolder(target)} />
      <Button onClick={() => folderInput.current?.click()}>{t('Choose a folder')}</Button>
      <Fold title={t('How to export a chat')}>
        <p className="hint">{t('In WhatsApp, choose “Export chat”, with or without media. In Telegram Desktop, choose “Export chat history”, as JSON. For its media, choose the whole folder.')}</p>
      </Fold>
    </>
  )
}

/** Asks which chat to take from a file that has several. */
function ChooseChat({ chats, onChoose }: { chats: NonNullable<Import['chats']>; onChoose: (title: string) => void }) {
  const [chosen, setChosen] = useState(chats[0]?.title ?? '')
  return (
    <form className="stack" onSubmit={(event) => { event.preventDefault(); onChoose(chosen) }}>
      <label className="import-part">
        {t('Which chat do you want to import?')}
        <select className="input" value={chosen} onChange={(event) => setChosen(event.target.value)}>
          {chats.map(({ title, messages }) => <option key={title} value={title}>{harmlessName(title)} ({formatNumber(messages)})</option>)}
        </select>
      </label>
      <div className="dialog-actions"><Button look="primary" type="submit">{t('Next')}</Button></div>
    </form>
  )
}

interface ImportProps {
  chat: Chat
  /** A file that the user has dropped, and may have meant to send. */
  dropped?: { file: File; onSend: () => void } | undefined
  onClose: () => void
}

function Steps({ chat, dropped, onClose }: ImportProps) {
  const session = useSession()
  const [file, setFile] = useState(dropped?.file)
  const [found, setFound] = useState<Import | null>(null)
  const [from, setFrom] = useState<string>()
  const { progress, problem, send, stop } = useSending(chat.id)
  const busy = progress !== null
  const look = async (chosen: File, title?: string) => {
    setFile(chosen)
    setFrom(title)
    setFound(await send(chosen, { dryRun: true, from: title }) ?? found)
  }
  const keep = async (how: NewImport) => {
    const done = file === undefined ? null : await send(file, { ...how, from })
    if (done === null) return
    session.toast(done.existing === true ? t('This chat was imported already') : t('{n} imported messages', { n: done.messages }), t('They are above the first message.'))
    const warning = placeWarning(done)
    if (warning !== null) session.report(warning)
    onClose()
  }
  // Each step takes away the button that had the focus.
  const steps = useRef<HTMLDivElement>(null)
  useEffect(() => steps.current?.focus(), [busy])
  const doing = found === null || found.chats !== undefined ? t('Reading the export…') : t('Importing…')
  return (
    <div ref={steps} className="stack import-steps" tabIndex={-1}>
      {file !== undefined && <p className="file"><Icon name="file" /> <bdi>{harmlessFileName(file.name)}</bdi> <span className="file-size">{sizeText(file.size)}</span></p>}
      <ProblemText problem={problem} />
      {busy && (
        <>
          <p role="status">{doing}</p>
          <progress value={progress < 1 ? progress : undefined} aria-label={doing} />
          <Button onClick={stop}>{t('Cancel')}</Button>
        </>
      )}
      {found !== null && file !== undefined && (
        <div hidden={busy}>
          {found.chats === undefined
            ? <Found chat={chat} found={found} onImport={(how) => void keep(how)} onCancel={onClose} />
            : <ChooseChat chats={found.chats} onChoose={(title) => void look(file, title)} />}
        </div>
      )}
      {found === null && !busy && (dropped === undefined ? <Choose onChoose={(chosen) => void look(chosen)} /> : (
        <>
          <p>{t('This looks like a chat from another messenger.')}</p>
          <div className="dialog-actions">
            <Button onClick={() => { dropped.onSend(); onClose() }}>{t('Send as a file')}</Button>
            <Button look="primary" icon="import" onClick={() => void look(dropped.file)}>{t('Import a chat')}</Button>
          </div>
        </>
      ))}
    </div>
  )
}

export function ImportDialog({ open, ...props }: ImportProps & { open: boolean }) {
  return <Dialog open={open} onClose={props.onClose} title={t('Import a chat')} first=".button-primary"><Steps {...props} /></Dialog>
}

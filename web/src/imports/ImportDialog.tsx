/** Imports the export of another messenger. The node reads the file twice: to say what it has, and to keep it. */
import { useEffect, useRef, useState } from 'react'
import type { Import, NewImport, PausedImport } from '../api/imports'
import type { Chat } from '../api/types'
import { sizeText } from '../files/size'
import { useSession, useStore } from '../state/context'
import { chatTitle } from '../state/directory'
import { harmlessFileName, harmlessName } from '../text/harmless'
import { formatNumber } from '../text/time'
import { Button } from '../ui/Button'
import { Dialog } from '../ui/Dialog'
import { Fold } from '../ui/Fold'
import { Form, Submit } from '../ui/Form'
import { Icon } from '../ui/Icon'
import { ProblemText } from '../ui/ProblemText'
import { t } from '../words/words'
import { placeWarning } from './describe'
import { droppedExport, packChosen } from './folder'
import { Found } from './Found'
import { pausedImport, refreshPaused } from './paused'
import { Progress } from './Progress'
import { useImporting } from './useImporting'

function Choose({ intro, onChoose }: { intro: string; onChoose: (file: File) => void }) {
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
      <p>{intro}</p>
      <input ref={input} type="file" hidden onChange={({ target }) => { if (target.files?.[0] !== undefined) onChoose(target.files[0]); target.value = '' }} />
      <Button look="primary" icon="file" onClick={() => input.current?.click()}>{t('Choose the export')}</Button>
      <input ref={folderInput} type="file" hidden onChange={({ target }) => takeFolder(target)} />
      <Button onClick={() => folderInput.current?.click()}>{t('Choose a folder')}</Button>
      <Fold title={t('How to export a chat')}>
        <p className="hint">{t('In WhatsApp, choose “Export chat”, with or without media. In Telegram Desktop, choose “Export chat history”, as JSON. For its media, choose the whole folder.')}</p>
        <p className="hint">{t('On a phone, save the export to your files. Then choose it here.')}</p>
      </Fold>
    </>
  )
}

/** Asks which chat to take from a file that has several. */
function ChooseChat({ chats, onChoose }: { chats: NonNullable<Import['chats']>; onChoose: (title: string) => void }) {
  const [chosen, setChosen] = useState(chats[0]?.title ?? '')
  return (
    <Form className="stack" onSubmit={() => onChoose(chosen)}>
      <label className="import-part">
        {t('Which chat do you want to import?')}
        <select className="input" value={chosen} onChange={(event) => setChosen(event.target.value)}>
          {chats.map(({ title, messages }) => <option key={title} value={title}>{harmlessName(title)} ({formatNumber(messages)})</option>)}
        </select>
      </label>
      <div className="dialog-actions"><Submit>{t('Next')}</Submit></div>
    </Form>
  )
}

interface PausedProps {
  chat: Chat
  paused: PausedImport
  onChoose: (file: File) => void
  onShare: (ids: string[]) => void
  onDiscard: () => void
}

/** Offers to go on with an import that was interrupted. No browser keeps a chosen file for the next visit. */
function Paused({ chat, paused: { name, size, unshared }, onChoose, onShare, onDiscard }: PausedProps) {
  const title = useStore((state) => chatTitle(state.rooms, chat))
  return (
    <>
      <p><strong>{t('The import into “{chat}” is paused.', { chat: title })}</strong></p>
      <FileLine name={name} size={size} />
      {unshared === undefined ? <Choose intro={t('Choose the same export again, and the import goes on.')} onChoose={onChoose} /> : (
        <>
          <p>{t('All messages are on this device. The members don’t have them yet.')}</p>
          <Button look="primary" onClick={() => onShare(unshared)}>{t('Continue')}</Button>
        </>
      )}
      <Button look="quiet" onClick={onDiscard}>{t('Cancel the import')}</Button>
    </>
  )
}

function FileLine({ name, size }: { name: string; size: number }) {
  return <p className="file"><Icon name="file" /> <bdi>{harmlessFileName(name)}</bdi> <span className="file-size">{sizeText(size)}</span></p>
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
  const { stage, uploaded, problem, send, share, discard, cancel } = useImporting(chat.id)
  const busy = stage !== null
  const anyPaused = pausedImport.useValue()
  const paused = anyPaused?.chat === chat.id && dropped === undefined ? anyPaused : undefined
  useEffect(() => void refreshPaused(session), [session])
  const look = async (chosen: File, title?: string) => {
    setFile(chosen)
    setFrom(title)
    setFound(await send(chosen, { dryRun: true, from: title }) ?? found)
  }
  const finish = (done: Import | null) => {
    if (done === null) return
    session.toast(done.existing === true ? t('This chat was imported already') : t('{n} imported messages', { n: done.messages }), t('They are above the first message.'))
    const warning = placeWarning(done)
    if (warning !== null) session.report(warning)
    onClose()
  }
  const keep = (chosen: File, how: NewImport) => void send(chosen, how).then(finish)
  /** Another file needs the user's choices anew. */
  const resume = ({ name, size, dates, from: title, members, share: isShared }: PausedImport, chosen: File) => {
    if (chosen.name !== name || chosen.size !== size) return void look(chosen)
    setFile(chosen)
    keep(chosen, { dates, from: title, members: new Map(Object.entries(members)), share: isShared })
  }
  const isAtStart = found === null && !busy
  const showsPaused = isAtStart && paused !== undefined
  // Each step takes away the button that had the focus.
  const steps = useRef<HTMLDivElement>(null)
  useEffect(() => steps.current?.focus(), [busy])
  return (
    <div ref={steps} className="stack import-steps" tabIndex={-1}>
      {file !== undefined && !showsPaused && <FileLine name={file.name} size={file.size} />}
      <ProblemText problem={problem} />
      {busy && (
        <>
          <Progress chat={chat.id} first={stage} uploaded={uploaded} />
          <Button onClick={cancel}>{t('Cancel')}</Button>
        </>
      )}
      {found !== null && file !== undefined && (
        <div hidden={busy}>
          {found.chats === undefined
            ? <Found chat={chat} found={found} onImport={(how) => keep(file, { ...how, from })} onCancel={onClose} />
            : <ChooseChat chats={found.chats} onChoose={(title) => void look(file, title)} />}
        </div>
      )}
      {showsPaused && (
        <Paused chat={chat} paused={paused} onChoose={(chosen) => resume(paused, chosen)} onShare={(ids) => void share(ids).then(finish)} onDiscard={discard} />
      )}
      {isAtStart && paused === undefined && (dropped === undefined ? (
        <Choose intro={t('Bring in the messages of a chat from WhatsApp or Telegram, or of one that DeMes has saved.')} onChoose={(chosen) => void look(chosen)} />
      ) : (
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

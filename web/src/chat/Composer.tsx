import { type KeyboardEvent, type MouseEvent, type RefObject, useEffect, useId, useLayoutEffect, useRef, useState } from 'react'
import type { Chat, Message } from '../api/types'
import { Attachments } from '../files/Attachments'
import { fileLimit, isTooLarge } from '../files/limit'
import { canRecord, VoiceButton } from '../files/VoiceButton'
import { attach, takeAttached, useUploads } from '../files/uploads'
import { DraftPreview } from '../previews/DraftPreview'
import { useLinkPreview } from '../previews/useLinkPreview'
import { useCan, useSession, useStore } from '../state/context'
import { storedDraft, storedUnfinished } from '../state/storage'
import { directionOfField } from '../text/direction'
import { IconButton } from '../ui/Button'
import { isComposing } from '../ui/composing'
import { isTouchScreen } from '../ui/touchScreen'
import { t } from '../words/words'
import { AddMenu } from './AddMenu'
import { ComposerAbout } from './ComposerAbout'
import { EmojiButton } from './EmojiButton'
import { formatByKey } from './formatting'
import { pastedFiles } from './pasted'
import { type Suggestion, useCompletion, withEmoji } from './useCompletion'
import { useStoringText } from './useStoringText'

/** The node rejects longer messages: 16 KiB of UTF-8. */
const TEXT_LIMIT_BYTES = 16_384

interface ComposerProps {
  chat: Chat
  names: Map<string, string>
  /** While a thread is open: the message that began it. What is sent replies to it, unless it replies to another. */
  thread?: string
  replyTo: Message | null
  onReplyEnd: () => void
  /** The message that the user is editing. */
  editing: Message | null
  onEditEnd: () => void
  /** Called for Arrow-Up in an empty field. */
  onEditLast: () => void
}

/** Leaves the focus in the field, so that the on-screen keyboard stays open. */
const keepFocus = (event: MouseEvent) => event.preventDefault()

/** An on-screen keyboard has no Shift+Enter, so there Enter begins a line. */
const isSendKey = (event: KeyboardEvent) => event.key === 'Enter' && (isTouchScreen() ? event.ctrlKey || event.metaKey : !event.shiftKey)

function useAutoGrow(field: RefObject<HTMLTextAreaElement | null>, text: string): void {
  useLayoutEffect(() => {
    const area = field.current
    if (area === null) return
    area.style.height = 'auto'
    area.style.height = `${area.scrollHeight + area.offsetHeight - area.clientHeight}px`
  }, [field, text])
}

/** The text in the field: the draft, or the message that the user is editing. The draft comes back afterwards. */
function useText({ id, desk: { draft = '' } }: Chat, editing: Message | null) {
  const session = useSession()
  const initial = () => (editing === null ? storedDraft.get(id) ?? draft : storedUnfinished.get(id, 'edit text') ?? editing.text)
  const [text, setText] = useState(initial)
  const [edited, setEdited] = useState(editing?.id)
  const [nodeDraft, setNodeDraft] = useState(draft)
  if (edited !== editing?.id) {
    setEdited(editing?.id)
    setText(initial())
  }
  if (nodeDraft !== draft) { // perhaps from another browser; a draft that is typed here has priority
    setNodeDraft(draft)
    if (editing === null) setText(initial())
  }
  const change = (next: string) => {
    setText(next)
    if (editing === null) session.draft(id, next)
    else storedUnfinished.set(id, 'edit text', next)
  }
  return { text, change }
}

/** The list of suggestions above the field. */
function Suggestions({ id, suggestions, selected, onAccept }: { id: string; suggestions: Suggestion[]; selected: number; onAccept: (suggestion: Suggestion) => void }) {
  return (
    <div className="suggestions" role="listbox" id={id} aria-label={t('Suggestions')} hidden={suggestions.length === 0}>
      {suggestions.map((suggestion, at) => (
        <div
          key={suggestion.label} role="option" id={`${id}-${at}`} aria-selected={at === selected} tabIndex={-1} className="suggestion"
          onMouseDown={(event) => { keepFocus(event); onAccept(suggestion) }}
        >
          <span className="suggestion-icon" aria-hidden="true">{suggestion.icon}</span><bdi>{suggestion.label}</bdi>
        </div>
      ))}
    </div>
  )
}

/** The field for writing messages. It can always send: messages wait until they can be delivered. */
export function Composer(props: ComposerProps) {
  const { chat, names, thread, replyTo, onReplyEnd, editing, onEditEnd, onEditLast } = props
  const session = useSession()
  const { text, change } = useText(chat, editing)
  const field = useRef<HTMLTextAreaElement>(null)
  const { storingText, keepUntil } = useStoringText(field)
  const shownText = text === '' && editing === null ? storingText : text
  useAutoGrow(field, shownText)
  const uploads = useUploads(chat.id)
  const attached = uploads.length > 0
  const limit = useStore((state) => fileLimit(state, chat.id))
  const tooLarge = editing === null && uploads.some((upload) => isTooLarge(upload, limit))
  const hasFiles = editing === null ? attached : (editing.files ?? []).length > 0
  const isEmpty = text.trim() === '' && !hasFiles
  const tooLong = text.length > TEXT_LIMIT_BYTES / 4 && new TextEncoder().encode(text.trim()).length > TEXT_LIMIT_BYTES

  useEffect(() => {
    if (replyTo !== null || editing !== null) field.current?.focus()
  }, [replyTo, editing, field])
  useEffect(() => {
    const end = field.current?.value.length ?? 0
    field.current?.setSelectionRange(end, end) // a draft goes on where it ended
    // On a touch screen, the keyboard would cover the messages.
    if (matchMedia('(hover: hover)').matches && !isTouchScreen()) field.current?.focus()
  }, [field])

  const link = useLinkPreview(text, useCan('link_previews') && editing === null && !attached)
  const answers = replyTo?.id ?? thread
  const changed = (next: string) => {
    link.typed(next)
    change(next)
    if (next !== '') session.typing(chat.id)
  }
  const id = useId()
  const { suggestions, selected, accept, keyPressed, cursorMoved } = useCompletion({ chat, me: chat.me, names, field, text, onChange: changed })
  const save = async (message: Message, next: string) => {
    if (next === message.text || (await session.edit(message, next))) onEditEnd()
  }
  /** Goes on in the field. An on-screen keyboard stays as it is. */
  const write = () => {
    if (!isTouchScreen()) field.current?.focus()
  }
  const sendFiles = (caption: string) => session.outbox.add(chat.id, { text: caption, replyTo: answers }, takeAttached(chat.id))
  const sendPlace = (place: string) => {
    void session.send(chat.id, place, answers)
    onReplyEnd()
  }
  const clear = () => {
    changed('')
    onReplyEnd()
  }
  const send = () => {
    const message = withEmoji(text.trim())
    if (isEmpty || tooLong || tooLarge) return
    write()
    if (editing !== null) return void save(editing, message)
    const stored = attached ? sendFiles(message) : session.send(chat.id, message, answers, link.preview)
    void keepUntil(stored, text)
    clear()
  }
  const cancel = () => {
    if (editing !== null) onEditEnd()
    else onReplyEnd()
    write()
  }
  const pressed = (event: KeyboardEvent<HTMLTextAreaElement>) => {
    if (isComposing(event.nativeEvent)) return
    if (keyPressed(event) || formatByKey(event)) return event.preventDefault()
    if (isSendKey(event)) send()
    else if (event.key === 'Escape' && (replyTo !== null || editing !== null)) cancel()
    else if (event.key === 'ArrowUp' && text === '' && editing === null && !event.altKey) onEditLast()
    else return
    event.preventDefault()
  }
  return (
    <div className={editing === null ? 'composer' : 'composer composer-editing'}>
      <ComposerAbout names={names} replyTo={replyTo} editing={editing} onCancel={cancel} />
      <Suggestions id={id} suggestions={suggestions} selected={selected} onAccept={accept} />
      {link.preview !== undefined && <DraftPreview preview={link.preview} onDrop={() => { link.drop(); write() }} />}
      <Attachments chat={chat.id} onEmpty={write} />
      <div className="composer-line">
        {editing === null && <AddMenu chat={chat} text={text} replyTo={answers} onAttached={write} onScheduled={clear} onPlace={sendPlace} />}
        <textarea
          ref={field}
          className="composer-field"
          data-region
          rows={1}
          dir={directionOfField(shownText)}
          aria-label={editing === null ? t('Message') : t('Edit message')}
          aria-autocomplete="list"
          aria-controls={id}
          aria-activedescendant={suggestions.length === 0 ? undefined : `${id}-${selected}`}
          placeholder={editing !== null ? t('Edit message') : attached ? t('Add a caption') : thread === undefined ? t('Message') : t('Reply in thread')}
          value={shownText}
          onChange={(event) => {
            changed(event.target.value)
            cursorMoved() // an input method may commit text without a key event
          }}
          onKeyDown={pressed}
          onSelect={cursorMoved}
          onPaste={(event) => {
            const files = pastedFiles(event.clipboardData)
            if (files.length === 0 || editing !== null) return
            event.preventDefault()
            attach(chat.id, files)
          }}
          enterKeyHint={isTouchScreen() ? 'enter' : editing === null ? 'send' : 'done'}
        />
        <EmojiButton field={field} text={text} onChange={changed} />
        {editing === null && text === '' && !attached && canRecord() ? (
          <VoiceButton chat={chat.id} onAttached={write} onSend={() => { void sendFiles(''); onReplyEnd() }} />
        ) : (
          <IconButton
            label={editing === null ? t('Send') : t('Save')} keys="Enter" icon={editing === null ? 'send' : 'check'}
            className="composer-send" disabled={isEmpty || tooLarge} onMouseDown={keepFocus} onClick={send}
          />
        )}
      </div>
      {tooLong && <p role="status" className="composer-problem">{t('This message is too long. Send it in parts.')}</p>}
    </div>
  )
}

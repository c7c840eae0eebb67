import { useCallback, useState } from 'react'
import type { DropFiles, Message } from '../api/types'
import { PinItem } from '../board/PinItem'
import { useSession } from '../state/context'
import { StarItem } from '../stars/Star'
import { isGone } from '../state/gone'
import type { Delivery } from '../state/receipts'
import { hasContent, type Rights } from '../state/rights'
import type { Room } from '../state/state'
import { plainText } from '../text/plain'
import { ThreadItem } from '../threads/Replies'
import { Button } from '../ui/Button'
import { Once, soon } from '../ui/later'
import { useLayer } from '../ui/layers'
import { type Anchor, AnchoredMenu, MenuItem, MenuLine } from '../ui/Menu'
import { OwnWords } from '../ui/OwnWords'
import { isTouchScreen } from '../ui/touchScreen'
import { useLastValue } from '../ui/useLastValue'
import { unescaped } from '../text/plain'
import { t } from '../words/words'
import { DeleteDialog } from './DeleteDialog'
import { placeholderFor } from './MessageBody'
import type { MessageAction } from './MessageRow'
import type { AnchoredMessage } from './MessageState'
import { QuickReactions } from './QuickReactions'
import { SelectTextDialog } from './SelectTextDialog'

const DropDialog = soon(async () => (await import('../files/DropDialog')).DropDialog)
const ForwardDialog = soon(async () => (await import('./ForwardDialog')).ForwardDialog)
const InfoDialog = soon(async () => (await import('./MessageInfo')).InfoDialog)
const ReactionPicker = soon(async () => (await import('./ReactionPicker')).ReactionPicker)
const StateCard = soon(async () => (await import('./StateCard')).StateCard)

interface OpenMenu {
  message: Message
  anchor: Anchor
  /** The element that gets the focus back. */
  back: HTMLElement | null
}

interface ActionsOptions {
  room: Room
  /** The messages of the list, with imported ones. */
  listed: readonly Message[]
  names: Map<string, string>
  me: string
  rights: (message: Message) => Rights
  isMine: (message: Message) => boolean
  deliveryOf: (message: Message) => Delivery
  onReply: (message: Message) => void
  onEdit: (message: Message) => void
}

/** An import is only deleted as a whole. */
const isDeletable = (message: Message) => message.deleted !== true && message.imported === undefined

/** The ids of a message's files that take space here. Those of an import stay with it. */
const storedFiles = ({ files = [], imported }: Message) => files.filter(({ here, reduced }) => imported === undefined && (here || reduced?.here === true)).map(({ id }) => id)

const copy = (messages: readonly Message[]) => void navigator.clipboard.writeText(messages.map((message) => unescaped(message.text)).join('\n'))

/** Carries out everything that the user can do with messages, and renders the menus and dialogs for it. */
export function useMessageActions({ room, listed, names, me, rights, isMine, deliveryOf, onReply, onEdit }: ActionsOptions) {
  const session = useSession()
  const { id } = room.chat
  const [menu, setMenu] = useState<OpenMenu | null>(null)
  const [reacting, setReacting] = useState<AnchoredMessage | null>(null)
  const [state, setState] = useState<AnchoredMessage | null>(null)
  const [info, setInfo] = useState<Message | null>(null)
  const [reading, setReading] = useState<Message | null>(null)
  const [deleting, setDeleting] = useState<Message | null>(null)
  const [deletingHere, setDeletingHere] = useState<Message | null>(null)
  const [dropping, setDropping] = useState<DropFiles | null>(null)
  const [forwarding, setForwarding] = useState<readonly Message[]>([])
  const [selected, setSelected] = useState<ReadonlySet<string> | null>(null)

  const toggle = useCallback((message: Message) => {
    setSelected((before) => {
      const next = new Set(before ?? [])
      if (!next.delete(message.id)) next.add(message.id)
      return next
    })
  }, [])

  const act = useCallback((action: MessageAction, message: Message, anchor: HTMLElement) => {
    switch (action) {
      case 'reply': return onReply(message)
      case 'edit': return onEdit(message)
      case 'react': return setReacting({ message, anchor })
      case 'delete': return setDeleting(message)
      case 'deleteHere': return setDeletingHere(isDeletable(message) ? message : null)
      case 'state':
        session.refresh(id) // who has received it is not reported at once
        return setState({ message, anchor })
      case 'select': return toggle(message)
      case 'resend': return session.outbox.addCopy(id, message, { replyTo: message.reply_to, forwarded: message.forwarded })
      case 'menu': return setMenu({ message, anchor, back: anchor })
    }
  }, [session, id, toggle, onReply, onEdit])

  /** Opens the menu where the pointer is. */
  const openMenuAt = useCallback((message: Message, x: number, y: number, back: HTMLElement) => {
    setMenu({ message, anchor: { getBoundingClientRect: () => new DOMRect(x, y, 0, 0) }, back })
  }, [])

  const selection = listed.filter((message) => selected?.has(message.id) === true && hasContent(message))
  const endSelection = () => setSelected(null)
  useLayer(selected !== null, endSelection)
  const shown = useLastValue(menu)
  // Menus and dialogs have a copy of their message. They close when it goes.
  const gone = (message: Message | null) => message !== null && message.deleted !== true && isGone(room, message, Date.now())
  if (gone(menu?.message ?? null)) setMenu(null)
  if (gone(reading)) setReading(null)
  if (gone(deleting)) setDeleting(null)
  if (gone(deletingHere)) setDeletingHere(null)
  if (forwarding.some(gone)) setForwarding(forwarding.filter((message) => !gone(message)))
  const can = shown === null ? null : rights(shown.message)
  const readable = shown !== null && hasContent(shown.message)
  const stored = shown === null ? [] : storedFiles(shown.message)
  const dialogs = (
    <>
      <AnchoredMenu open={menu !== null} anchor={shown?.anchor ?? null} back={shown?.back ?? null} onClose={() => setMenu(null)}>
        {shown !== null && can !== null && (
          <>
            {isTouchScreen() && <p className="menu-title menu-quote" aria-hidden="true"><OwnWords isPreview>{placeholderFor(shown.message)?.title ?? plainText(shown.message)}</OwnWords></p>}
            {can.react && isTouchScreen() && <QuickReactions message={shown.message} />}
            {can.reply && <MenuItem icon="reply" keys="R" onClick={() => onReply(shown.message)}>{t('Reply')}</MenuItem>}
            <ThreadItem message={shown.message} />
            {can.react && <MenuItem icon="smile" keys="+" onClick={() => shown.back !== null && setReacting({ message: shown.message, anchor: shown.back })}>{t('React')}</MenuItem>}
            {readable && <MenuItem icon="copy" keys="C" onClick={() => copy([shown.message])}>{t('Copy')}</MenuItem>}
            {readable && shown.message.text !== '' && isTouchScreen() && <MenuItem icon="text" onClick={() => setReading(shown.message)}>{t('Select text')}</MenuItem>}
            {readable && <MenuItem icon="forward" keys="F" onClick={() => setForwarding([shown.message])}>{t('Forward')}</MenuItem>}
            {can.react && <PinItem chat={room.chat} message={shown.message} />}
            <StarItem message={shown.message} />
            {can.edit && <MenuItem icon="pen" keys="E" onClick={() => onEdit(shown.message)}>{t('Edit')}</MenuItem>}
            {readable && <MenuItem icon="select" onClick={() => toggle(shown.message)}>{t('Select')}</MenuItem>}
            <MenuItem icon="info" onClick={() => setInfo(shown.message)}>{t('Info')}</MenuItem>
            {stored.length > 0 && <MenuItem icon="file" onClick={() => setDropping({ chat: id, files: stored })}>{t('Make room')}</MenuItem>}
            {isDeletable(shown.message) && <><MenuLine /><MenuItem icon="trash" keys={can.remove ? undefined : 'Del'} danger onClick={() => setDeletingHere(shown.message)}>{t('Delete for me')}</MenuItem></>}
            {can.remove && <MenuItem icon="trash" keys="Del" danger onClick={() => setDeleting(shown.message)}>{t('Delete for everyone')}</MenuItem>}
          </>
        )}
      </AnchoredMenu>
      <Once when={reacting !== null}><ReactionPicker open={reacting} onClose={() => setReacting(null)} /></Once>
      <Once when={state !== null}><StateCard open={state} deliveryOf={deliveryOf} names={names} me={me} onClose={() => setState(null)} /></Once>
      <DeleteDialog message={deleting} own={deleting !== null && isMine(deleting)} here={false} onClose={() => setDeleting(null)} />
      <DeleteDialog message={deletingHere} own={false} here onClose={() => setDeletingHere(null)} />
      <Once when={info !== null}><InfoDialog message={info} names={names} me={me} onClose={() => setInfo(null)} /></Once>
      <Once when={dropping !== null}><DropDialog open={dropping !== null} choice={dropping} onClose={() => setDropping(null)} /></Once>
      <SelectTextDialog message={reading} onClose={() => setReading(null)} />
      <Once when={forwarding.length > 0}><ForwardDialog messages={forwarding} onClose={() => setForwarding([])} /></Once>
      {selected !== null && (
        <div className="selection-bar" role="toolbar" aria-label={t('Selected messages')}>
          <span role="status">{t('{n} selected', { n: selected.size })}</span>
          <Button icon="copy" disabled={selection.length === 0} onClick={() => { copy(selection); endSelection() }}>{t('Copy')}</Button>
          <Button icon="forward" disabled={selection.length === 0} onClick={() => { setForwarding(selection); endSelection() }}>{t('Forward')}</Button>
          <Button look="quiet" onClick={endSelection}>{t('Cancel')}</Button>
        </div>
      )}
    </>
  )
  return {
    act, openMenuAt, selected, endSelection, dialogs,
    copy: (message: Message) => copy([message]),
    forward: (message: Message) => setForwarding([message]),
  }
}

import { useEffect, useState, type ReactNode } from 'react'
import type { Chat } from '../api/types'
import { AdminsPostBar } from '../board/AdminsPostBar'
import { PinnedBar } from '../board/PinnedBar'
import { ChatCall } from '../calls/ChatCall'
import { useCalls } from '../calls/useCalls'
import { HostNews } from '../host/HostNews'
import { RankingProvider } from '../host/RankingProvider'
import { Knocks } from '../lobby/Knocks'
import { PersonCards } from '../members/PersonCards'
import { Partner } from '../members/PersonLink'
import { ScheduledLine } from '../scheduled/ScheduledLine'
import { serversThatDropped, serversWithWarnings } from '../server/warnings'
import { useNames, useStore } from '../state/context'
import { invitationAnew } from '../state/directory'
import { ONE_COLUMN, PANEL_BESIDE, useMedia } from '../ui/useMedia'
import { isGroup, partnerOf } from '../state/partner'
import { storedPanel } from '../state/storage'
import { canManage, canPost } from '../state/rights'
import { ownDevice, type Room } from '../state/state'
import { Messages } from '../threads/Messages'
import { Boundary } from '../ui/Boundary'
import { Dialog } from '../ui/Dialog'
import { later, laterDialog, soon } from '../ui/later'
import { t } from '../words/words'
import { ApartLine } from './ApartLine'
import { Banners } from './Banners'
import { BlockedBar } from './BlockedBar'
import { ChatBar } from './ChatBar'
import { Composer } from './Composer'
import { Typing } from './Typing'
import { whyOver } from './over'
import { useComposerTarget } from './useComposerTarget'
import { findShortcut } from '../ui/shortcut'

const SteadyHostHint = later(async () => (await import('../host/SteadyHost')).SteadyHostHint)
const AdminHint = later(async () => (await import('../members/AdminHint')).AdminHint)
const InvitedAnew = soon(async () => (await import('../anew/InvitedAnew')).InvitedAnew)
const SuccessorBar = soon(async () => (await import('../anew/SuccessorBar')).SuccessorBar)
const WakingHint = soon(async () => (await import('../notifications/NotifyHint')).WakingHint)
const StatusLine = soon(async () => (await import('../status/StatusLine')).StatusLine)
const ServerRequestLine = later(async () => (await import('../server/ServerRequestLine')).ServerRequestLine)
const ServerWarning = later(async () => (await import('../server/ServerWarning')).ServerWarning)
const ServerDropped = later(async () => (await import('../server/ServerDropped')).ServerDropped)
const ServerQuestion = later(async () => (await import('../server/ServerQuestion')).ServerQuestion)
const Panel = later(async () => (await import('../members/Panel')).Panel)
const InviteDialog = laterDialog(async () => (await import('../members/InviteDialog')).InviteDialog)

/** The chat's panel: a column on wide screens, which stays open, and a dialog on others. */
function usePanel() {
  const beside = useMedia(PANEL_BESIDE)
  const [column, setColumn] = useState(storedPanel.get)
  const [dialog, setDialog] = useState(false)
  const toggle = () => {
    if (!beside) return setDialog((open) => !open)
    storedPanel.set(!column)
    setColumn(!column)
  }
  const isJumping = useStore((state) => state.wanted !== null)
  if (isJumping && dialog) setDialog(false) // it would cover the message
  const open = beside ? column : dialog
  return { beside, open, toggle, close: () => setDialog(false) }
}

function useChatKeys(keys: Record<string, () => void>): void {
  useEffect(() => {
    const pressed = (event: KeyboardEvent) => {
      const act = findShortcut(event, keys)
      if (act === undefined) return
      event.preventDefault()
      act()
    }
    addEventListener('keydown', pressed)
    return () => removeEventListener('keydown', pressed)
  })
}

/** Gives the faces and names of a chat their cards, and the crown its ranking. */
function Faces({ chat, me, children }: { chat: Chat; me: string; children: ReactNode }) {
  return <Partner value={partnerOf(chat)?.account}><PersonCards chat={chat} me={me}><RankingProvider chat={chat} me={me}>{children}</RankingProvider></PersonCards></Partner>
}

export function ChatScreen({ room, onSearch }: { room: Room; onSearch: () => void }) {
  const node = useStore((state) => state.node)
  const { chat } = room
  const names = useNames(chat)
  const me = ownDevice(chat, node)
  const panel = usePanel()
  const [inviting, setInviting] = useState(false)
  const [choosingDate, setChoosingDate] = useState(false)
  const target = useComposerTarget(room, me)
  const live = chat.phase === 'live'
  const fresh = useStore((state) => invitationAnew(state.rooms, chat))
  const hidesList = useMedia(ONE_COLUMN)
  const isInCall = useCalls(({ own }) => own !== null)
  useChatKeys({ 'Alt+M': panel.toggle, 'Alt+I': () => live && isGroup(chat) && setInviting(true) })
  const content = <Panel chat={chat} names={names} me={me} />
  const foot = chat.blocked === true ? <BlockedBar chat={chat} /> : live && !canPost(chat, me) ? <AdminsPostBar /> : live ? (
    <Composer
      chat={chat} names={names} thread={room.thread?.id} replyTo={target.replyTo} onReplyEnd={target.endReply}
      editing={target.editing} onEditEnd={target.endEdit} onEditLast={target.editLast}
    />
  ) : (
    <p className="chat-over">
      {whyOver(chat)}
    </p>
  )
  return (
    <Faces chat={chat} me={me}>
      <main className="chat">
        <ChatBar
          chat={chat}
          me={me}
          names={names}
          panelOpen={panel.open}
          onPanel={panel.toggle}
          onInvite={() => setInviting(true)}
          onSearch={onSearch}
          onDetails={() => panel.open || panel.toggle()}
          onDate={() => setChoosingDate(true)}
        />
        <Boundary><ChatCall chat={chat} names={names} /></Boundary>
        <Banners chat={chat} />
        {fresh !== undefined && chat.successor === undefined && <InvitedAnew fresh={fresh} />}
        <Knocks chat={chat} />
        <ApartLine chat={chat} onInvite={() => setInviting(true)} />
        {chat.server_request !== undefined && <ServerRequestLine chat={chat} request={chat.server_request} names={names} />}
        {serversThatDropped(chat).map((server) => <ServerDropped key={server.keeper} server={server} />)}
        {canManage(chat, me) && serversWithWarnings(chat).map((server) => <ServerWarning key={server.keeper} server={server} />)}
        {chat.server_offer !== undefined && <ServerQuestion key={chat.server_offer.keeper} chat={chat} server={chat.server_offer} />}
        {chat.suggests_admin === true && chat.server_offer === undefined && <AdminHint chat={chat} names={names} />}
        {chat.guests_waited === true && chat.suggests_admin !== true && <SteadyHostHint chat={chat} names={names} />}
        {hidesList && !isInCall && chat.problem?.code !== 'device-revoked' && <WakingHint isInChat />}
        <Boundary><PinnedBar room={room} /></Boundary>
        <HostNews chat={chat} names={names} />
        <Boundary>
          <Messages room={room} names={names} me={me} onReply={target.reply} onEdit={target.edit} choosingDate={choosingDate} onChooseDate={setChoosingDate} />
        </Boundary>
        <StatusLine room={room} names={names} />
        <Boundary><ScheduledLine chat={chat} /></Boundary>
        <Typing typing={room.typing} names={names} />
        {live && chat.successor !== undefined ? <SuccessorBar successor={chat.successor} /> : foot}
      </main>
      {panel.beside && panel.open && (
        <aside className="panel" aria-label={t('Chat details')} data-region tabIndex={0}>{content}</aside>
      )}
      {!panel.beside && (
        <Dialog open={panel.open} onClose={panel.close} title={t('Chat details')} shape="side">{content}</Dialog>
      )}
      <InviteDialog chat={chat} open={inviting} onClose={() => setInviting(false)} />
    </Faces>
  )
}

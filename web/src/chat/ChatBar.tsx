import { useContext } from 'react'
import type { Chat } from '../api/types'
import { granterOf, markWaiting, nextSettings, useSettingWaits } from '../details/pending'
import { CallButton } from '../calls/CallButton'
import { Crown } from '../host/Crown'
import { panelName } from '../members/panelName'
import { OpenCard } from '../members/PersonLink'
import { headcount, presence, usesBrowser } from '../members/presence'
import { whyApart } from '../members/versions'
import { useSession, useChatTitle } from '../state/context'
import { isPhoneChat } from '../state/host'
import { useHasLinks, useIsConnected } from '../state/presence'
import { useMedia } from '../ui/useMedia'
import { isGroup, partnerOf } from '../state/partner'
import { people } from '../state/people'
import { unreachableState } from '../state/unreachable'
import { displayName } from '../text/namesakes'
import { formatDuration, formatList, lastSeen } from '../text/time'
import { Button, IconButton } from '../ui/Button'
import { Icon } from '../ui/Icon'
import { soon } from '../ui/later'
import { Name } from '../ui/Name'
import { isWebapp } from '../webapp/site'
import { tRich, t } from '../words/words'
import { ChatFace } from './ChatFace'
import { ChatMenu } from './ChatMenu'
import { whyOver } from './over'

const ChatStaleness = soon(async () => (await import('../mailbox/Staleness')).ChatStaleness)

/** Here more buttons would leave the title no room, so "Invite" and the search are in the menu. */
const NARROW_BAR = '(max-width: 30rem)'

interface ChatBarProps {
  chat: Chat
  me: string
  names: Map<string, string>
  panelOpen: boolean
  onPanel: () => void
  onInvite: () => void
  onSearch: () => void
  onDetails: () => void
  onDate: () => void
}

/** Says who is online. Among two people, that is about the other person. */
function Presence({ chat, me, names }: Pick<ChatBarProps, 'chat' | 'me' | 'names'>) {
  const isConnected = useIsConnected(chat)
  const canConnect = useHasLinks(chat)
  const isNarrow = useMedia(NARROW_BAR)
  if (chat.phase !== 'live') return <>{whyOver(chat)}</>
  if (chat.notes === true) return <>{t('Only you')}</>
  if (!isConnected) return <>{t('Not connected')}</>
  const all = people(chat, me)
  const others = all.filter((person) => !person.you)
  const [other] = others
  if (!canConnect && other !== undefined) return <>{headcount(chat)}</>
  const notIn = chat.mailbox === true ? t('invited') : t('gets your messages when you’re both online')
  if (partnerOf(chat) !== undefined) return <span>{other === undefined ? notIn : presence(other, isPhoneChat(chat))}</span>
  if (!isGroup(chat)) return <>{t('Nobody else is here')}</>
  if (other === undefined) {
    const invited = (chat.invited ?? []).map((person) => displayName(names, person))
    return <>{invited.length === 0 ? t('Just you so far') : t('{who} will join when they’re online', { who: formatList(invited) })}</>
  }
  if (others.length > 1) return <>{t('{here} of {n} online', { here: all.filter((person) => person.online).length, n: all.length })}</>
  const name = <Name>{names.get(other.primary.device) ?? ''}</Name>
  if (other.asleep) return <span>{tRich('{name} is reachable', { name })}</span>
  if (other.online) return <span>{tRich('{name} is online', { name })}</span>
  const apart = usesBrowser(other) && !isPhoneChat(chat) ? t('uses a browser') : whyApart(other.devices) ?? unreachableState(other.devices)
  if (apart !== null) return <span>{name}: {apart}</span>
  const seen = other.lastSeen === null ? null : lastSeen(other.lastSeen, Date.now())
  if (seen !== null && isNarrow) return <span>{name}: {seen}</span>
  return <span>{tRich('{name} is offline', { name })}{seen !== null && ` · ${seen}`}</span>
}

/** Shows that messages disappear, and after what time. */
function Timer({ chat }: { chat: Chat }) {
  const waits = useSettingWaits(chat, 'disappear_after_s')
  const next = nextSettings(chat).disappear_after_s
  const now = chat.settings.disappear_after_s
  const isRequestLonger = granterOf(chat) !== undefined && now > 0 && next > now
  const seconds = next > 0 && !isRequestLonger ? next : now // a timer runs until its end has settled
  if (seconds === 0) return null
  const words = markWaiting(t('Messages disappear after {time}', { time: formatDuration(seconds) }), waits && seconds === next)
  return (
    <span className="bar-timer" title={words}>
      <Icon name="hourglass" />
      <span className="bar-timer-time" aria-hidden="true">{formatDuration(seconds)}</span>
      <span className="visually-hidden">{words}</span>
    </span>
  )
}

/** The bar above a chat, with its name and buttons. */
export function ChatBar({ chat, me, names, panelOpen, onPanel, onInvite, onSearch, onDetails, onDate }: ChatBarProps) {
  const title = useChatTitle(chat)
  const session = useSession()
  const live = chat.phase === 'live'
  const partner = partnerOf(chat)
  const openCard = useContext(OpenCard)
  const invite = live && isGroup(chat) ? onInvite : undefined
  const isNarrow = useMedia(NARROW_BAR)
  const about = partner !== undefined ? () => openCard?.(partner) : onDetails
  const who = <Presence chat={chat} me={me} names={names} />
  return (
    <header className="bar">
      <IconButton label={t('All chats')} icon="back" className="only-narrow" onClick={() => session.select(null)} />
      <button type="button" className="face-button" aria-haspopup="dialog" onClick={about}>
        <ChatFace chat={chat} /><span className="visually-hidden">{t('About {name}', { name: title })}</span>
      </button>
      <div className="bar-words">
        <div className="bar-head">
          <h1 className="bar-title"><bdi role="presentation" className="person-link" onClick={about}>{title}</bdi></h1>
          <Timer chat={chat} />
        </div>
        <p className="bar-sub"><span className="bar-who">{chat.mail === undefined && !isWebapp() ? who : <ChatStaleness chat={chat}>{who}</ChatStaleness>}</span> <Crown chat={chat} me={me} names={names} /></p>
      </div>
      <CallButton chat={chat} />
      {!isNarrow && <IconButton label={t('Search messages')} keys="Ctrl+F" icon="search" onClick={onSearch} />}
      {invite !== undefined && !isNarrow && <Button look="quiet" icon="link" className="bar-invite" aria-label={t('Invite')} title={`${t('Invite')} (Alt+I)`} onClick={invite}><span className="bar-invite-label">{t('Invite')}</span></Button>}
      <IconButton label={panelName(chat)} keys="Alt+M" icon={isGroup(chat) ? 'people' : 'info'} aria-pressed={panelOpen} onClick={onPanel} />
      <ChatMenu chat={chat} onSearch={isNarrow ? onSearch : undefined} onInvite={isNarrow ? invite : undefined} onDetails={onDetails} onDate={onDate} />
    </header>
  )
}

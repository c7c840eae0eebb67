import { type ReactNode, useEffect, useId, useState } from 'react'
import { NetworkDetails } from '../account/NetworkPart'
import type { Chat, Invite } from '../api/types'
import { MailboxOffer } from '../mailbox/MailboxOffer'
import { Question } from '../mailbox/Question'
import { useCan, useSession, useStore } from '../state/context'
import { usesMailbox } from '../state/mailbox'
import { harmlessName } from '../text/harmless'
import { invitation } from '../text/invitation'
import { Button } from '../ui/Button'
import { CopyButton } from '../ui/Copy'
import { Fold } from '../ui/Fold'
import { later } from '../ui/later'
import { t } from '../words/words'
import { AddKnown } from './AddKnown'
import { HistoryChoice } from './HistoryChoice'
import { InviteQr } from './InviteQr'
import { inviteSentences, needsMailbox } from './inviteWords'
import { useInviteStart } from './useInviteStart'
import { useNetwork } from './useNetwork'

const ServerSteps = later(async () => (await import('../server/ServerSteps')).ServerSteps)

/** Creates a chat's invite link, after the question about mailboxes if that is open. */
function useInviteLink(chat: Chat) {
  const session = useSession()
  const [last, setLast] = useState<{ invite: Invite; webApp: string }>()
  const webApp = useStore((state) => chat.web_app ?? state.network?.web_app ?? '')
  const invite = last?.invite ?? null
  const [busy, setBusy] = useState(false)
  const isOutdated = invite !== null && last?.webApp !== webApp
  useEffect(() => {
    if (!isOutdated) return undefined
    let current = true
    const refresh = async () => {
      const made = await session.invite(chat.id).catch(() => null) // the card then offers to create one
      if (current) setLast(made === null ? undefined : { invite: made, webApp })
    }
    void refresh()
    return () => {
      current = false
    }
  }, [session, chat.id, webApp, isOutdated])
  const create = async () => {
    setBusy(true)
    // Both at once: the button that takes the focus must be visible.
    await session.attempt(session.invite(chat.id).then((made) => { setLast({ invite: made, webApp }); setBusy(false) }))
    setBusy(false)
  }
  const { isPreparing, ...start } = useInviteStart(chat, create)
  return { invite, webApp, busy: busy || isPreparing || isOutdated, create, ...start }
}

/** The whole message that the main button copies. */
function Invitation({ text, link }: { text: string; link: string }) {
  const id = useId()
  return (
    <>
      <label htmlFor={id}>{t('Send this to the people you want to invite')}</label>
      <textarea id={id} className="input invite-text" readOnly rows={6} value={text} spellCheck={false} onFocus={(event) => event.target.select()} />
      <div className="invite-buttons"><CopyButton text={link} label={t('Copy link only')} /></div>
    </>
  )
}

interface InviteCardProps {
  chat: Chat
  /** Whether its button is the most important one on the screen. */
  primary?: boolean
  takesFocus?: boolean
  /** Comes first under “Options”. */
  option?: ReactNode
}

/**
 * Invites people by name, or by a link in a message to send. A link takes a click, because an invite makes the node ask others.
 * The chat's setting says which earlier messages they get.
 */
export function InviteCard({ chat, primary = true, takesFocus = false, option }: InviteCardProps) {
  const { invite, webApp, busy, isAsking, ask, create, begin, answered } = useInviteLink(chat)
  const id = useId()
  const name = useStore((state) => state.node?.name ?? '')
  const byMail = useStore((state) => usesMailbox(state, chat))
  const asksStrangers = useStore((state) => state.network?.dht !== false) && !chat.members.some(({ server, online }) => server !== undefined && online)
  const canConnect = useCan('connections')
  const state = { chat, invite, network: useNetwork(), byMail, canConnect, asksStrangers }
  if (isAsking) return <div className="invite-card"><Question takesFocus onAnswer={(yes) => void answered(yes)} /></div>

  const [sentence, ...details] = inviteSentences(state)
  const link = canConnect || byMail ? invite?.link : undefined // otherwise nobody could use it
  const text = link === undefined ? '' : invitation(harmlessName(name), harmlessName(chat.title), link, byMail)
  const look = primary ? 'primary' : 'plain'
  const linkClass = busy ? 'invite invite-busy' : 'invite'
  return (
    <div className="invite-card">
      {chat.phase !== 'lobby' && <HistoryChoice chat={chat} />}
      {chat.phase !== 'lobby' && <AddKnown chat={chat} />}
      <p id={id} role="status" className="hint">{sentence}</p>
      {needsMailbox(state) && <MailboxOffer chat={chat} onAsk={ask} onDone={() => void create()} />}
      {invite === null && (
        <Button look={look} icon="link" autoFocus={takesFocus} aria-describedby={id} disabled={busy} onClick={() => void begin()}>
          {busy ? t('Creating link…') : t('Create invite link')}
        </Button>
      )}
      {link !== undefined && (
        <div className={linkClass}>
          <input className="input invite-address" aria-label={t('Your link')} dir="ltr" readOnly value={link} onFocus={(event) => event.target.select()} />
          <div className="invite-buttons">
            <CopyButton autoFocus look={look} text={text} label={t('Copy invite')} />
            <InviteQr link={link} byMail={byMail} />
          </div>
        </div>
      )}
      <div className="invite-folds">
        <Fold title={t('Options')}>
          {option}
          {webApp === '' && chat.phase === 'live' && canConnect && <Fold title={t('A friend has an iPhone?')}><ServerSteps chat={chat} /></Fold>}
          {link !== undefined && <div className={linkClass}><Invitation text={text} link={link} /></div>}
          {details.map((detail) => <p key={detail} className="hint">{detail}</p>)}
          {canConnect && <NetworkDetails />}
        </Fold>
      </div>
    </div>
  )
}

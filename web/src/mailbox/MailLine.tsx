import { useCalls } from '../calls/useCalls'
import { useNobodyOnline } from '../files/Original'
import { useStore } from '../state/context'
import { useIsConnected } from '../state/presence'
import { undelivered, usesMailbox } from '../state/mailbox'
import type { Room } from '../state/state'
import { Icon } from '../ui/Icon'
import { useLasting } from '../ui/useLasting'
import { t } from '../words/words'
import { behindSign, invitedSign, mailedSign, unsentSign } from './signs'
import { STALE_AFTER_MS } from './Staleness'

/** A message that some have got is posted for the others within this time. */
export const POSTING_MS = 5_000

/** Says below the messages that some are missing, and whether DeMes can be closed, while some of the user's have not reached everybody or the mailbox. It is silent during a call, which closing would end. */
export function MailLine({ room, names }: { room: Room; names: Map<string, string> }) {
  const { chat } = room
  const uses = useStore((state) => usesMailbox(state, chat))
  const isConnected = useIsConnected()
  const alone = useNobodyOnline(chat.id)
  const inCall = useCalls((calls) => calls.isBusy())
  const waiting = undelivered(room)
  const queued = (room.persisting ?? 0) > 0 || room.outbox.some((item) => item.echo === undefined && item.problem === undefined)
  const invited = invitedSign(chat, names)
  const waits = new Set(room.messages.flatMap(({ files = [] }) => files.map((file) => file.waits)))
  const unsent = queued || waits.has('posting') || (invited === null && waiting.some((message) => message.mailed !== true))
  // With somebody online, a message is there in a moment.
  const needsMailbox = waits.has('posting') || waiting.some((message) => message.mailed === true)
  const lacksSome = useLasting(chat.unposted === true && chat.phase === 'live', POSTING_MS)
  const shown = uses && isConnected && (needsMailbox || lacksSome || (alone && (queued || waiting.length > 0)))
  const deferred = waits.has('later') ? t('Files go out over the next days, when DeMes is open.') : t('A file goes out tomorrow, when DeMes is open.')
  const posted = waits.has('later') || waits.has('tomorrow') ? deferred : mailedSign(chat, names)
  const sent = lacksSome ? t('Not sent to everybody yet. Keep DeMes open.') : invited ?? posted
  const isBehind = useLasting(isConnected && chat.behind !== undefined, STALE_AFTER_MS)
  return (
    <div role="status" className="mail-line">
      {isBehind && <p><Icon name="clock" /><span>{behindSign(chat)}</span></p>}
      {shown && !inCall && <p><Icon name={unsent || lacksSome ? 'clock' : 'mailbox'} /><span>{unsent ? unsentSign(chat) : sent}</span></p>}
    </div>
  )
}

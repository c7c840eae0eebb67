import { useState } from 'react'
import { useCalls } from '../calls/useCalls'
import { ContinueLink } from '../chat/ContinueLink'
import { WithoutOnlyVoter } from '../details/MissingDevices'
import { useIsConnected } from '../state/presence'
import type { Room } from '../state/state'
import { missingIn } from '../state/waiting'
import { Icon } from '../ui/Icon'
import { laterDialog } from '../ui/later'
import { useLasting } from '../ui/useLasting'
import { t } from '../words/words'
import { chatWithQueue, isAheadOfStatus, letsGo } from './closing'
import { sentenceOf, type Status } from './sentence'

const DeliveryDialog = laterDialog(async () => (await import('../details/Delivery')).DeliveryDialog)

/** A message that some have got is posted for the others within this time. */
export const POSTING_MS = 5_000
/** A chat seems to be behind for a moment while it applies its mail. */
export const BEHIND_MS = 1_000

const SENT = new Set<Status['cause']>(['mailed', 'stored', 'partly_delivered'])

function useShownStatus(room: Room): Status | undefined {
  const { status } = room.chat
  const isConnected = useIsConnected(room.chat)
  const isInCall = useCalls((calls) => calls.isBusy())
  const isSlow = useLasting(status?.cause === 'partly_posted', POSTING_MS)
  const staysBehind = useLasting(status?.cause === 'behind', BEHIND_MS)
  if (!isConnected) return undefined
  if (status?.cause === 'partly_posted' || status?.cause === 'behind') return isSlow || staysBehind ? status : undefined
  if (!letsGo(room.chat)) return status
  if (isInCall) return undefined // closing would end it
  return isAheadOfStatus(room) ? { cause: 'posting' } : status
}

/** The one line about delivery below a chat's messages, with at most one action. */
export function StatusLine({ room, names }: { room: Room; names: Map<string, string> }) {
  const chat = chatWithQueue(room)
  const status = useShownStatus(room)
  const [isChoosing, setChoosing] = useState(false)
  const about = { chat, names, me: chat.me }
  return (
    <div className={status?.warning === true ? 'status-line banner-warn' : 'status-line'}>
      <div role="status">
        {status !== undefined && <p><Icon name={SENT.has(status.cause) ? 'check' : 'clock'} /><span>{sentenceOf(status.cause, chat, names)}</span></p>}
      </div>
      {status?.action === 'delivery' && (
        <button type="button" className="continue-link" aria-haspopup="dialog" onClick={() => setChoosing(true)}>{t('Change delivery…')}</button>
      )}
      {status?.action === 'continue' && (
        status.cause === 'change' ? <WithoutOnlyVoter {...about} /> : <ContinueLink chat={chat.id} missing={missingIn(chat, names, chat.me)} />
      )}
      <DeliveryDialog {...about} open={isChoosing} onClose={() => setChoosing(false)} />
    </div>
  )
}

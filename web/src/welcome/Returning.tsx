import type { Join } from '../api/types'
import { Question, useUnasked } from '../mailbox/Question'
import { needsConsent } from '../state/mailbox'
import { harmlessName } from '../text/harmless'
import { Button } from '../ui/Button'
import { awaitedBy, problemText } from '../words/fromNode'
import { t } from '../words/words'
import { useSession, useStore } from '../state/context'
import { JoinNotice } from './JoinNotice'
import { LostDevices } from './LostDevices'

function ReturningChat({ join }: { join: Join }) {
  const session = useSession()
  const { chat, problem, waits_for: names } = join
  return (
    <li className="returning">
      <bdi className="list-title">{harmlessName(join.title ?? '')}</bdi>
      <span className="hint" role="status">
        {problem !== undefined && problemText(problem)}
        {problem === undefined && (names ? t('Waiting for {name} to come online.', { name: awaitedBy(join) }) : t('Rejoining…'))}
      </span>
      {join.awaited_devices !== undefined && <LostDevices awaited={join.awaited_devices} />}
      {problem !== undefined && chat !== undefined && (
        <Button look="quiet" onClick={() => void session.forgetReturning(chat)}>{t('Remove from the list')}</Button>
      )}
    </li>
  )
}

/** The joins of the chats that this new device does not have yet. */
export function useMissingChats(): Join[] {
  const rooms = useStore((state) => state.rooms)
  return useStore((state) => state.returning).filter(({ chat }) => chat === undefined || rooms[chat] === undefined)
}

/** The chats that this new device is still rejoining, and whom each of them is waiting for. The list of chats has its own hint. */
export function Returning({ isInList = false }: { isInList?: boolean }) {
  const missing = useMissingChats()
  const unasked = useUnasked()
  if (missing.length === 0) return null
  return (
    <section className="returning-list" aria-label={t('Rejoining your chats')}>
      <h2 className="small-title">{t('Rejoining your chats')}</h2>
      {!isInList && unasked && missing.some(needsConsent) && <Question />}
      <ul>{missing.map((join) => <ReturningChat key={join.join} join={join} />)}</ul>
      {!isInList && <JoinNotice joins={missing} />}
    </section>
  )
}

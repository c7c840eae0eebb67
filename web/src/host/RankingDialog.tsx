import type { Chat } from '../api/types'
import { Diagram } from '../members/Diagram'
import { Ranking } from '../members/Succession'
import { useNames } from '../state/context'
import { fullTime, listTime } from '../text/time'
import { Dialog } from '../ui/Dialog'
import { t } from '../words/words'
import { HostChangeText } from './HostChangeText'

/** The map of a chat's members, their ranking, and the latest changes of host. */
export function RankingDialog({ chat, me, open, onClose }: { chat: Chat; me: string; open: boolean; onClose: () => void }) {
  const names = useNames(chat)
  const changes = chat.host_changes ?? []
  return (
    <Dialog open={open} onClose={onClose} title={t('Who hosts this chat')} description={t('The host’s device puts the messages in order. If it goes, the next in line takes over, as long as enough members are online.')}>
      <div className="ranking">
        <Diagram chat={chat} names={names} me={me} />
        <div className="ranking-words"><Ranking chat={chat} names={names} me={me} /></div>
      </div>
      {changes.length > 0 && (
        <section className="host-changes" aria-labelledby="host-changes">
          <h3 id="host-changes">{t('Latest changes')}</h3>
          <ul>
            {changes.toReversed().map((change) => (
              <li key={change.id}>
                {change.time_hidden !== true && <time className="hint" dateTime={change.at} title={fullTime(change.at)}>{listTime(change.at, Date.now())}</time>}
                <span><HostChangeText chat={chat.id} change={change} names={names} /></span>
              </li>
            ))}
          </ul>
        </section>
      )}
    </Dialog>
  )
}

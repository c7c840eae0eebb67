import { useContext } from 'react'
import type { Chat } from '../api/types'
import { useKnowsPresence } from '../state/presence'
import { showsHost } from '../state/host'
import { isSamePerson } from '../state/people'
import { displayName } from '../text/namesakes'
import { Icon } from '../ui/Icon'
import { Name } from '../ui/Name'
import { t, tRich } from '../words/words'
import { OpenRanking } from './RankingProvider'

interface CrownProps {
  chat: Chat
  me: string
  names: Map<string, string>
}

function Label({ chat, me, names }: CrownProps) {
  const { host } = chat
  if (host === null) return <span className="visually-hidden">{t('Who hosts this chat')}</span>
  if (isSamePerson(chat, me, host.device)) return <span className="bar-host-you" data-short={t('You')}>{t('You host')}</span>
  return <span className="bar-host-other">{tRich('{name} hosts', { name: <Name>{displayName(names, host)}</Name> })}</span>
}

/** Names a group's host in its bar, and opens the ranking. */
export function Crown(props: CrownProps) {
  const { chat } = props
  const knows = useKnowsPresence(chat)
  const openRanking = useContext(OpenRanking)
  if (!knows || !showsHost(chat)) return null
  return (
    <button type="button" className="bar-host" aria-haspopup="dialog" title={t('Show ranking')} onClick={() => openRanking?.()}>
      <Icon name="crown" className={chat.host === null ? undefined : 'host-sign'} />
      <Label {...props} />
    </button>
  )
}

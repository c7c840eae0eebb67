import type { Chat } from '../api/types'
import { displayName } from '../text/namesakes'
import { Icon } from '../ui/Icon'
import { t } from '../words/words'
import { Paths } from './Paths'
import { Succession } from './Succession'

interface ConnectionProps {
  chat: Chat
  names: Map<string, string>
  me: string
}

/** Technical details, for comparing two screens. */
function Facts({ chat, names }: Pick<ConnectionProps, 'chat' | 'names'>) {
  const council = chat.members.filter((member) => member.council).map((member) => displayName(names, member))
  const facts: [string, string | number][] = [
    [t('Settled messages'), chat.position],
    [t('Council'), council.join(', ')],
    [t('Term'), chat.term],
    [t('Head'), `${chat.head.index} · ${chat.head.hash.slice(0, 8)}`],
  ]
  return (
    <dl className="facts">
      {facts.map(([term, value]) => (
        <div key={term}><dt>{term}</dt><dd>{value}</dd></div>
      ))}
    </dl>
  )
}

/** Everything about connections and the host. It is closed until the user opens it. */
export function Connection(props: ConnectionProps) {
  return (
    <details className="connection">
      <summary><Icon name="chevron" /> {t('Connection')}</summary>
      <div className="connection-parts">
        <Paths {...props} />
        <Succession {...props} />
        <Facts chat={props.chat} names={props.names} />
      </div>
    </details>
  )
}

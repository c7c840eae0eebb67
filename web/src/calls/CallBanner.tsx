import type { CallView } from '../api/calls'
import type { Chat } from '../api/types'
import { useSession } from '../state/context'
import { displayName } from '../text/namesakes'
import { formatList } from '../text/time'
import { Avatar } from '../ui/Avatar'
import { Button } from '../ui/Button'
import { t } from '../words/words'
import { MannerButtons } from './Controls'

/** More faces do not fit a narrow screen. The names are all there. */
const FACES = 3

interface CallBannerProps {
  chat: Chat
  names: Map<string, string>
  view: CallView
}

/** Names who is in a chat's call, and offers to join it. */
export function CallBanner({ chat, names, view }: CallBannerProps) {
  const { calls } = useSession()
  const people = [...new Map(view.people.map((each) => [each.account ?? each.device, displayName(names, each)]))]
  return (
    <section className="call-banner" aria-label={t('Ongoing call')}>
      <span className="call-faces">{people.slice(0, FACES).map(([account, name]) => <Avatar key={account} account={account} name={name} size="small" />)}</span>
      <p>{t('{who} are in a call', { who: formatList(people.map(([, name]) => name)), n: people.length })}</p>
      <MannerButtons muted={t('Join muted')} video={t('Join with video')} onJoin={(manner) => calls.ask(chat.id, manner)} />
      <Button look="primary" icon="call" onClick={() => calls.ask(chat.id)}>{t('Join')}</Button>
    </section>
  )
}

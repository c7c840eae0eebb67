import type { Chat, ServerRequest } from '../api/types'
import { useSession } from '../state/context'
import { missingIn } from '../state/waiting'
import { formatList } from '../text/time'
import { Button } from '../ui/Button'
import { Icon } from '../ui/Icon'
import { ProblemText } from '../ui/ProblemText'
import { t, tRich } from '../words/words'
import { hostOf } from './trust'

/** Says that a server is still being added to the chat, or why it was not. */
export function ServerRequestLine({ chat, request, names }: { chat: Chat; request: ServerRequest; names: ReadonlyMap<string, string> }) {
  const session = useSession()
  const host = <bdi>{hostOf(request)}</bdi>
  const problem = request.problem ?? null
  const voters = chat.mode === 'provisional' && (chat.waiting_count ?? 0) > 0 ? missingIn(chat, names, chat.me).away : []
  return (
    <section className="banner banner-mailbox" role="status">
      <Icon name="system" />
      <div className="mailbox-question server-words">
        <strong>{problem === null ? tRich('{host} is not added yet', { host }) : tRich('{host} was not added', { host })}</strong>
        {problem === null && <p>{t('DeMes tries again while it is open. The server has to answer, and other members may have to open DeMes.')}</p>}
        {problem === null && voters.length > 0 && <p>{t('Waiting for {who}.', { who: formatList(voters) })}</p>}
        <ProblemText problem={problem} />
        <div className="banner-actions">
          <Button onClick={() => void session.attempt(session.api.cancelServerRequest(chat.id))}>{problem === null ? t('Cancel') : t('Close')}</Button>
        </div>
      </div>
    </section>
  )
}

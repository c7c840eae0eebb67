/** Says who cannot hear whom in a call, and why. */
import type { Caller } from '../api/calls'
import type { Chat } from '../api/types'
import { useSession } from '../state/context'
import { displayName } from '../text/namesakes'
import { formatList } from '../text/time'
import { Button } from '../ui/Button'
import { t } from '../words/words'
import { callServerOf } from './browsers'
import type { OwnCallState } from './ownCall'

interface TroublesProps {
  chat: Chat
  names: Map<string, string>
  own: OwnCallState
}

function whyNoConnection(chat: Chat, lacksRelay: boolean): string {
  const server = callServerOf(chat)
  const port = String(server?.call_port)
  if (server === undefined) return t('Calls with a browser need the chat’s own server.')
  if (server.call_port_closed === true) return t('The server couldn’t open its port {port} for calls. Tell whoever runs it.', { port })
  if (lacksRelay) return t('The server’s port {port} can’t be reached. This network may block it, or the server’s.', { port })
  return t('Their network may block calls. DeMes keeps trying.')
}

export function CallTroubles({ chat, names, own }: TroublesProps) {
  const { calls } = useSession()
  const everybody = own.view?.people ?? []
  const list = (callers: Caller[]) => formatList(callers.map((each) => displayName(names, each)))
  const stateOf = ({ session }: Caller) => own.pairs.get(session)?.state
  const terminals = everybody.filter(({ misses_browsers }) => misses_browsers === true)
  const browsers = everybody.filter(({ browser }) => browser === true)
  const failed = everybody.filter((each) => stateOf(each) === 'failed' || stateOf(each) === 'no relay')
  return (
    <div className="call-notices" role="status">
      {own.isBlocked && <Button look="primary" icon="speaking" onClick={() => calls.resumeSound()}>{t('Turn on the sound')}</Button>}
      {terminals.length > 0 && (
        <p>{t('{some} and {others} can’t hear each other. A call from the terminal doesn’t reach browsers.', { some: list(terminals), others: list(browsers) })}</p>
      )}
      {failed.length > 0 && (
        <p>{t('You and {who} can’t hear each other.', { who: list(failed) })} {whyNoConnection(chat, failed.some((each) => stateOf(each) === 'no relay'))}</p>
      )}
    </div>
  )
}

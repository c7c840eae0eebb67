import { useState } from 'react'
import type { Chat } from '../api/types'
import { noHostText } from '../host/noHost'
import { useSession } from '../state/context'
import { canManage } from '../state/rights'
import { displayName } from '../text/namesakes'
import { formatDelay } from '../text/time'
import { Button } from '../ui/Button'
import { Icon } from '../ui/Icon'
import { Name } from '../ui/Name'
import { tRich, t } from '../words/words'
import { Diagram } from './Diagram'
import { ranks, rttBetween } from './radial'

interface SuccessionProps {
  chat: Chat
  names: Map<string, string>
  me: string
}

/** Says who is the host and why. */
function Why({ chat, names, me }: SuccessionProps) {
  const { host } = chat
  if (host === null) return <><p>{noHostText(chat)}</p>{chat.mode === 'provisional' && <p className="hint">{t('Messages get through without a host too.')}</p>}</>
  const score = chat.succession.find((ranked) => ranked.device === host.device)?.score_ms ?? null
  const best = chat.succession[0]?.device === host.device
  const name = <bdi><strong>{displayName(names, host)}</strong></bdi>
  const reason = score !== null && best && chat.steady_host === undefined
  if (host.device === me) return <p>{reason ? t('You’re the host because you have the best connection to everyone.') : t('You’re the host.')}</p>
  return <p>{tRich(reason ? '{name} is the host and has the best connection to everyone.' : '{name} is the host.', { name })}</p>
}

/** Returns this device if it is a browser that can take the chat's only vote. It is seldom the next in line. */
function ownBrowser(chat: Chat, me: string) {
  const hasOneVoter = chat.members.filter((member) => member.council).length === 1
  const own = chat.members.find((member) => member.device === me)
  return hasOneVoter && own?.linkable && own.role !== 'member' && !own.council ? own : undefined
}

function HandOver({ chat, names, me }: SuccessionProps) {
  const session = useSession()
  const [busy, setBusy] = useState(false)
  const own = ownBrowser(chat, me)
  const next = own ?? chat.next
  const mayMove = chat.steady_host === undefined || canManage(chat, me)
  if (next === null || chat.mode === 'provisional' || !mayMove) return null
  const isOwn = next.device === me
  const name = displayName(names, next)
  const move = async () => {
    setBusy(true)
    if (await session.attempt(session.api.handover(chat.id, own?.device))) session.toast(isOwn ? t('You’re taking over as host') : t('{name} is taking over as host', { name }))
    setBusy(false)
  }
  return (
    <Button icon="crown" disabled={busy} onClick={() => void move()}>
      <span>{isOwn ? t('Take over as host') : tRich('Make {name} the host', { name: <Name>{name}</Name> })}</span>
    </Button>
  )
}

function Line({ chat, names, me }: SuccessionProps) {
  const line = ranks(chat)
  return (
    <table className="line">
      <caption className="visually-hidden">{t('Host')}</caption>
      <thead>
        <tr>
          <th scope="col"><span className="visually-hidden">{t('Place in line')}</span></th>
          <th scope="col">{t('Member')}</th>
          <th scope="col">{t('To host')}</th>
          <th scope="col">{t('To all')}</th>
        </tr>
      </thead>
      <tbody>
        {chat.succession.map((ranked) => {
          const host = ranked.device === chat.host?.device
          const rtt = chat.host === null ? null : rttBetween(chat, chat.host.device, ranked.device)
          const online = chat.members.find((member) => member.device === ranked.device)?.online ?? false
          return (
            <tr key={ranked.device} className={host ? 'line-host' : online ? '' : 'line-away'}>
              <td>
                {host ? <><Icon name="crown" className="host-sign" /><span className="visually-hidden">{t('host')}</span></> : line.get(ranked.device)}
              </td>
              <th scope="row"><Name you={ranked.device === me}>{displayName(names, ranked)}</Name></th>
              <td>{host ? t('host') : !online ? t('offline') : rtt === null ? '–' : formatDelay(rtt)}</td>
              <td>{ranked.score_ms === null || !online ? '–' : formatDelay(ranked.score_ms)}</td>
            </tr>
          )
        })}
      </tbody>
    </table>
  )
}

/** Explains the host, and lists the members next in line. */
export function Ranking(props: SuccessionProps) {
  return (
    <>
      <Why {...props} />
      {props.chat.succession.length > 0 && <Line {...props} />}
      <p className="hint">{t('“To host” is the round trip to the host. “To all” adds up the one-way times to all members; the lowest goes first.')} {t('A small lead does not change the host.')}</p>
      <HandOver {...props} />
    </>
  )
}

/** Shows the host and the members next in line, as a diagram and as a table. */
export function Succession(props: SuccessionProps) {
  return (
    <section className="panel-part" aria-labelledby="succession">
      <h2 id="succession">{t('Host')}</h2>
      <Diagram {...props} />
      <Ranking {...props} />
    </section>
  )
}

/** A chat's mailbox among its details: the state of each relay, and the choice of relays. */
import { useId, useState } from 'react'
import { useRequest } from '../account/useRequest'
import type { Chat, Mailbox, Relay } from '../api/types'
import { ServerChoice } from '../server/ServerChoice'
import { isServerRelay, relayName } from '../server/relays'
import { useCan, useSession, useStore } from '../state/context'
import { turnOn } from '../state/mailbox'
import { harmlessLine } from '../text/harmless'
import { Button } from '../ui/Button'
import { Fold } from '../ui/Fold'
import { Form, Submit } from '../ui/Form'
import { ProblemText } from '../ui/ProblemText'
import { fromNode } from '../words/fromNode'
import { t, type Text } from '../words/words'
import { Question } from './Question'
import { TurnOff } from './TurnOff'
import { useMailbox } from './useMailbox'

const STATES: Record<Relay['state'], Text> = {
  off: 'Not used by this device',
  connecting: 'Connecting…',
  ready: 'Works',
  idle: 'Resting',
  limited: 'Asks DeMes to slow down',
  refused: 'Takes no messages',
  unreachable: 'Can’t be reached',
}

/** Whether the tag of its state says all about a relay. */
const isPlainlyReady = ({ state, reason }: Pick<Relay, 'state' | 'reason'>) => state === 'ready' && reason === undefined

function Relays({ relays, label }: { relays: readonly Relay[]; label: string }) {
  return (
    <ul className="relays" aria-label={label}>
      {relays.map(({ url, state, reason, detail, coded_detail: coded }) => (
        <li key={url}>
          <code dir="ltr">{harmlessLine(relayName(url))}</code>
          <span className={state === 'ready' ? 'tag tag-good' : 'tag'}>{t(STATES[state])}</span>
          {detail !== undefined && !isPlainlyReady({ state, reason }) && <p className="hint" dir="auto">{fromNode(harmlessLine(detail), coded)}</p>}
        </li>
      ))}
    </ul>
  )
}

function OwnRelays({ relays, onSave }: { relays: readonly Relay[]; onSave: (urls: string[]) => unknown }) {
  const id = useId()
  const [text, setText] = useState(relays.map(({ url }) => relayName(url)).join('\n'))
  const urls = text.split(/[\s,]+/u).filter((url) => url !== '')
  const submit = () => onSave(urls.map((name) => relays.find(({ url }) => relayName(url) === name)?.url ?? name))
  return (
    <Form className="field own-relays" isIncomplete={urls.length === 0} onSubmit={submit}>
      <label htmlFor={id}>{t('Addresses of Nostr relays')}</label>
      <textarea
        id={id} className="input" dir="ltr" rows={3} value={text} placeholder="wss://…" spellCheck={false} autoCapitalize="none"
        aria-describedby={`${id}-hint`} onChange={(event) => setText(event.target.value)}
      />
      <p id={`${id}-hint`} className="hint">{t('One on each line, up to five. DeMes tests them first. Invite links name the servers, so send open ones again.')}</p>
      <Submit look="plain">{t('Use these servers')}</Submit>
    </Form>
  )
}

/** The buttons of somebody who may change the mailbox. */
function Choices({ chat, relays, onChange }: { chat: Chat; relays: readonly Relay[]; onChange: (mailbox: Mailbox) => void }) {
  const { api } = useSession()
  const agreed = useStore((state) => state.network?.mailboxes === true)
  const { problem, busy, run } = useRequest()
  const on = relays.length > 0
  const canConnect = useCan('connections') // without, turning it off would cut this device off for good
  const servers = chat.members.flatMap(({ server }) => server ?? [])
  const isOnlyServer = relays.length === 1 && servers.some((server) => server.in_use) // it has its own button
  const save = (urls?: string[]) => busy || run(async () => onChange(await api.setMailbox(chat.id, urls)))
  return (
    <>
      {servers.map((server) => <ServerChoice key={server.keeper} chat={chat} server={server} onChange={onChange} />)}
      {on && canConnect && !isOnlyServer && <TurnOff chat={chat} onDone={() => onChange({ relays: [], may_change: true })} />}
      {!on && agreed && <Button aria-disabled={busy} onClick={() => void save()}>{t('Turn on the mailbox')}</Button>}
      {agreed && <Fold title={t('Choose your own servers')}><OwnRelays relays={relays} onSave={save} /></Fold>}
      {busy && <p role="status" className="hint">{t('Checking servers…')}</p>}
      <ProblemText problem={problem} />
    </>
  )
}

export function MailboxPart({ chat }: { chat: Chat }) {
  const id = useId()
  const session = useSession()
  const settings = useStore((state) => state.network)
  const [mailbox, setMailbox] = useMailbox(chat)
  if (mailbox === null || settings === null) return null
  const { relays, spares = [], may_change: mayChange } = mailbox
  const on = relays.length > 0
  const fixed = settings.mailboxes_fixed === true
  if (fixed && !on) return null
  return (
    <section className="details-part" aria-labelledby={id}>
      <h3 id={id}>{t('Mailbox')}</h3>
      <p className="hint">
        {on ? t('Messages wait on these servers, encrypted, for members who are offline.') : t('Off: members must be online together, unless the chat has a server.')}
      </p>
      {on && <Relays relays={relays} label={t('Servers')} />}
      {spares.length > 0 && <p className="hint">{t('If none of them works, members use these:')}</p>}
      {spares.length > 0 && <Relays relays={spares} label={t('Spare servers')} />}
      {settings.mailboxes !== true && !fixed && (on ? relays.some(({ url, state }) => state === 'off' || !isServerRelay(url)) : mayChange) && <Question onAnswer={(yes) => void (yes && !on && turnOn(session, chat.id))} />}
      {mayChange ? <Choices chat={chat} relays={relays} onChange={setMailbox} /> : <p className="hint">{t('Only admins can change that.')}</p>}
    </section>
  )
}

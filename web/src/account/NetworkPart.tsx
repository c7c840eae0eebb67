import { useEffect, useId } from 'react'
import type { NetworkChange, NetworkSettings } from '../api/types'
import { HomeServerSwitch } from '../server/HomeServer'
import { useCan, useSession, useStore } from '../state/context'
import { changeNetwork, loadNetwork, usesOwnMailbox } from '../state/mailbox'
import { Icon } from '../ui/Icon'
import { ProblemText } from '../ui/ProblemText'
import { t, type Text } from '../words/words'
import { useRequest } from './useRequest'
import { WebAppPart } from './WebAppPart'

/** Loads whether this node may ask the router and the BitTorrent network, and use mailboxes, and changes it. */
function useNetworkSettings() {
  const session = useSession()
  const settings = useStore((state) => state.network)
  const { problem, run } = useRequest()
  useEffect(() => void run(async () => void (await loadNetwork(session))), [session, run])
  const change = (wanted: NetworkChange) => void run(() => changeNetwork(session, wanted))
  return { settings, problem, change }
}

interface SwitchProps {
  label: Text
  hint: Text
  on: boolean
  /** A flag of the program keeps it off. */
  fixed: boolean
  onChange: (on: boolean) => void
}

function Switch({ label, hint, on, fixed, onChange }: SwitchProps) {
  const id = useId()
  return (
    <div>
      <label className="check">
        <input type="checkbox" checked={on} disabled={fixed} aria-describedby={id} onChange={(event) => onChange(event.target.checked)} />
        <span>{t(label)}</span>
      </label>
      <p id={id} className="hint">{t(fixed ? 'DeMes was started with an option that turns this off.' : hint)}</p>
    </div>
  )
}

function Switches({ settings, problem, change }: ReturnType<typeof useNetworkSettings>) {
  const canConnect = useCan('connections')
  const hasOwn = useStore(usesOwnMailbox)
  const mailLabel = canConnect ? 'Deliver messages while I am offline' : 'Send and receive messages'
  return (
    <div className="network-switches">
      {settings !== null && canConnect && (
        <>
          <Switch
            label="Ask my router to open a port"
            hint="Done for an invite, and while a member is away or elsewhere. People in other networks can then connect directly."
            on={settings.port_mapping}
            fixed={settings.port_mapping_fixed}
            onChange={(on) => change({ port_mapping: on })}
          />
          <Switch
            label="Find people through the BitTorrent network"
            hint="Used for guests, and whenever a member is away. No files are shared there. Some workplaces don’t allow it."
            on={settings.dht}
            fixed={settings.dht_fixed}
            onChange={(on) => change({ dht: on })}
          />
        </>
      )}
      {settings !== null && (
        <Switch
          label={hasOwn ? 'Also use public servers' : mailLabel}
          hint="In chats with a mailbox, DeMes leaves messages, encrypted, on public servers run by others. These see your IP address, and when and how much is sent."
          on={settings.mailboxes === true}
          fixed={settings.mailboxes_fixed === true}
          onChange={(on) => change({ mailboxes: on })}
        />
      )}
      {hasOwn && <p className="hint">{t('Chats with a server of their own work either way.')}</p>}
      <ProblemText problem={problem} />
    </div>
  )
}

/** The switches, among the user's settings. */
export function NetworkPart() {
  const id = useId()
  const state = useNetworkSettings()
  const canConnect = useCan('connections')
  return (
    <section className="account-part" aria-labelledby={id}>
      <h3 id={id}>{canConnect ? t('Reaching other networks') : t('Mailbox')}</h3>
      <Switches {...state} />
      <HomeServerSwitch />
      {canConnect && state.settings !== null && <WebAppPart address={state.settings.web_app ?? ''} />}
    </section>
  )
}

/** Says whom an invite makes this node ask. Until the settings are known, it may be both. */
function sentenceOf(settings: NetworkSettings | null): Text {
  const { dht, port_mapping: router } = settings ?? { dht: true, port_mapping: true }
  if (dht && router) return 'For an invite, DeMes asks your router to open a port. If that fails, it looks for your guests in the BitTorrent network, where strangers see your IP address but no messages.'
  if (dht) return 'For an invite, DeMes looks for your guests in the BitTorrent network, where strangers see your IP address but no messages.'
  if (router) return 'For an invite, DeMes asks your router to open a port.'
  return 'DeMes asks neither your router nor the BitTorrent network.'
}

/** Says the same for somebody who knows neither routers nor BitTorrent. */
function gistOf(settings: NetworkSettings | null): Text {
  const { dht, port_mapping: router } = settings ?? { dht: true, port_mapping: true }
  if (dht) return 'DeMes makes this device reachable, so that guests elsewhere can join. Strangers may then see its internet address, but never your messages.'
  if (router) return 'DeMes makes this device reachable, so that guests elsewhere can join.'
  return 'Guests who are not in your network may be unable to join.'
}

function Details(state: ReturnType<typeof useNetworkSettings>) {
  return (
    <details>
      <summary><Icon name="chevron" /> {t('Network settings')}</summary>
      <p className="hint">{t(sentenceOf(state.settings))}</p>
      <Switches {...state} />
    </details>
  )
}

/** Whom an invite makes this node ask, with the switches. */
export function NetworkDetails() {
  return <div className="network-notice"><Details {...useNetworkSettings()} /></div>
}

/** What the user should know before creating an invite, with the switches. */
export function NetworkNotice({ id }: { id: string }) {
  const state = useNetworkSettings()
  return (
    <div className="network-notice">
      <p id={id} className="hint">{t(gistOf(state.settings))}</p>
      <Details {...state} />
    </div>
  )
}

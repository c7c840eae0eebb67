import { useCallback, useEffect, useState } from 'react'
import { useRequest } from '../account/useRequest'
import type { Browser, Pairing, PairingCode, Push } from '../api/types'
import { useSession, useStore } from '../state/context'
import { keptKey } from '../state/browserKey'
import { countdown, formatDate } from '../text/time'
import { Button } from '../ui/Button'
import { ConfirmDialog } from '../ui/ConfirmDialog'
import { Dialog } from '../ui/Dialog'
import { ManualLink } from '../ui/ProjectLink'
import { ProblemText } from '../ui/ProblemText'
import { Qr } from '../ui/Qr'
import { tRich, t } from '../words/words'

/** How often to check whether a phone has used the code. */
const LOOK_MS = 1_000

interface Phones {
  pairing: Pairing
  /** The browsers that have signed in through the proxy. */
  paired: Browser[]
  push: Push
  /** The id of this browser. */
  own?: string
  /** When this was asked for. */
  at: number
}

/** Loads the phones, again and again while it is shown. */
function usePhones() {
  const session = useSession()
  const [phones, setPhones] = useState<Phones | null>(null)
  const load = useCallback(async () => {
    const at = Date.now()
    const [pairing, browsers, push, kept] = await Promise.all([session.api.pairing(), session.api.browsers(), session.api.push(), keptKey().catch(() => undefined)])
    setPhones({ pairing, paired: browsers.filter(({ origin }) => origin !== undefined), push, own: kept?.id, at })
  }, [session])
  useEffect(() => {
    const look = () => session.inBackground(load())
    const timer = setInterval(look, LOOK_MS)
    look()
    return () => clearInterval(timer)
  }, [session, load])
  return { phones, load }
}

function Code({ made, canType }: { made: PairingCode; canType: boolean }) {
  return (
    <div className="pairing">
      <Qr svg={made.qr_svg} label={t('QR code for your phone')} />
      <p>{tRich('Scan this with your phone’s camera. Or open {address} there, and type this code:', { address: <bdi dir="ltr">{made.origin}</bdi> })}</p>
      {canType ? <p className="pairing-code" dir="ltr">{made.code}</p> : <p><strong>{t('Too many wrong codes were typed. Scan this one, or make a new one.')}</strong></p>}
      <p className="hint">
        {tRich('It works once and expires in {time}. Whoever uses it can read your chats and write as you.', {
          time: <span role="timer" className="countdown">{countdown(made.expires_at, Date.now())}</span>,
        })}
      </p>
    </div>
  )
}

function Paired({ phones: { paired, push, own }, onSignOut }: { phones: Phones; onSignOut: (id: string) => void }) {
  const [asking, setAsking] = useState(false)
  const signOutHere = () => {
    if (own !== undefined) onSignOut(own)
    return Promise.resolve(true)
  }
  return (
    <section className="stack-small" aria-labelledby="paired">
      <h3 id="paired" className="pairing-title">{t('Paired')}</h3>
      <ul className="devices">
        {paired.map(({ id, name, made_at: made }) => (
          <li key={id} className="device">
            <span className="member-words">
              <span className="member-name"><bdi>{name}</bdi></span>
              <span className="hint">
                {[id === own && t('this browser'), t('added on {date}', { date: formatDate(made) }), push.subscriptions.some(({ browser }) => browser === id) && t('gets push')].filter(Boolean).join(' · ')}
              </span>
            </span>
            <Button look="quiet" onClick={() => (id === own ? setAsking(true) : onSignOut(id))}>{t('Sign out')}<span className="visually-hidden"> {name}</span></Button>
          </li>
        ))}
      </ul>
      <ConfirmDialog
        open={asking} onClose={() => setAsking(false)} onConfirm={signOutHere} action={t('Sign out')}
        title={t('Sign this browser out?')} description={t('To come back, you need a new code from the computer that runs DeMes.')}
      />
    </section>
  )
}

function Pairs() {
  const session = useSession()
  const { phones, load } = usePhones()
  const [made, setMade] = useState<{ code: PairingCode; at: number } | null>(null)
  const { problem, run } = useRequest()
  if (phones === null) return null
  const { origin, waiting, tries_left: tries } = phones.pairing
  const isFresh = made !== null && phones.at <= made.at
  const shown = made !== null && (isFresh || waiting)
  const begin = () => run(async () => setMade({ code: await session.api.beginPairing(), at: Date.now() }))
  const signOut = (id: string) => void run(() => session.api.signOut(id).then(load))
  return (
    <>
      {origin === undefined && (
        <p>
          {tRich('Your phone needs an https address for that computer: a name with a certificate, and a proxy in front of DeMes. Then start DeMes with {option}.', { option: <code dir="ltr">--ui-origin</code> })}{' '}
          <ManualLink page="docs/server.md#the-page-of-a-node-elsewhere">{t('How to set this up')}</ManualLink>
        </p>
      )}
      {shown && <Code made={made.code} canType={isFresh || tries > 0} />}
      <ProblemText problem={problem} />
      {origin !== undefined && <Button look={shown ? 'plain' : 'primary'} icon="qr" onClick={() => void begin()}>{made === null ? t('Show a code') : t('Make a new code')}</Button>}
      <div className="stack-small" aria-live="polite">{phones.paired.length > 0 && <Paired phones={phones} onSignOut={signOut} />}</div>
    </>
  )
}

/** Pairs a phone with this node's page, and lists those that are paired. */
export function PairDialog({ open, onClose }: { open: boolean; onClose: () => void }) {
  const isKeeper = useStore((state) => state.node?.keeper === true)
  const description = isKeeper
    ? t('A server holds only encrypted messages, so it has none to show on a phone. Use a computer that is a member of your chats.')
    : t('The computer that runs DeMes has your keys and messages. Your phone is a window to it, and works only while that computer is on.')
  return (
    <Dialog open={open} onClose={onClose} title={t('Open on a phone')} description={description}>
      {!isKeeper && <div className="stack"><Pairs /></div>}
    </Dialog>
  )
}

import { useState } from 'react'
import { useSession, useStore } from '../state/context'
import { canAutostart, loadDesktop } from '../state/desktop'
import type { State } from '../state/state'
import { Button } from '../ui/Button'
import { t } from '../words/words'

/** The node remembers the answer, so no other browser asks again. */
export const offersAutostart = (state: State) => canAutostart(state) && state.desktop?.autostart === 'off' && !state.desktop.autostart_asked

function useAutostart() {
  const session = useSession()
  const on = useStore((state) => state.desktop?.autostart === 'on')
  const [busy, setBusy] = useState(false)
  const set = async (wanted: boolean) => {
    if (busy) return
    setBusy(true)
    await session.attempt(session.api.setAutostart(wanted))
    session.inBackground(loadDesktop(session.store, session.api))
    setBusy(false)
  }
  return { available: useStore(canAutostart), on, set: (wanted: boolean) => void set(wanted) }
}

/** Asks whether DeMes should start with the computer, until the user has answered. */
export function AutostartOffer() {
  const { set } = useAutostart()
  if (!useStore(offersAutostart)) return null
  return (
    <section className="list-hint autostart" aria-label={t('Start with the computer')}>
      <p><strong>{t('Start DeMes with your computer?')}</strong> {t('Messages only reach you while it runs. It starts in the background, without a window.')}</p>
      <div className="account-buttons">
        <Button look="primary" onClick={() => set(true)}>{t('Turn on')}</Button>
        <Button look="quiet" onClick={() => set(false)}>{t('No, thanks')}</Button>
      </div>
    </section>
  )
}

export function AutostartSetting() {
  const { available, on, set } = useAutostart()
  if (!available) return null
  return (
    <label className="check">
      <input type="checkbox" checked={on} onChange={(event) => set(event.target.checked)} />
      <span>{t('Start with the computer')}</span>
    </label>
  )
}

/** The setting on the first screen, unless the offer is shown there. */
export function AutostartCheck() {
  return !useStore(offersAutostart) && <AutostartSetting />
}

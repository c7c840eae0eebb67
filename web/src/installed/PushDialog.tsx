import { useEffect, useState } from 'react'
import type { PushSubscription } from '../api/types'
import { useRequest } from '../account/useRequest'
import { useSession } from '../state/context'
import { storedAnswers } from '../state/storage'
import { Button } from '../ui/Button'
import { Dialog } from '../ui/Dialog'
import { ProblemText } from '../ui/ProblemText'
import { t } from '../words/words'
import { needsHomeScreen } from './homeScreen'
import { canPush, refreshPush, turnPushOff, turnPushOn } from './push'

function PushSwitch() {
  const session = useSession()
  const [entry, setEntry] = useState<PushSubscription | null>(null)
  const { problem, busy, run } = useRequest()
  useEffect(() => void run(async () => setEntry(await refreshPush(session.api))), [session, run])
  const change = () => run(async () => {
    storedAnswers.set('push')
    if (entry === null) return setEntry(await turnPushOn(session.api))
    await turnPushOff(session.api, entry.browser)
    setEntry(null)
  })
  return (
    <>
      <p role="status">
        <strong>{entry === null ? t('Push is off in this browser.') : t('Push is on in this browser, through {service}.', { service: new URL(entry.service).host })}</strong>
      </p>
      {entry?.problem !== undefined && <p className="hint">{t('The last push failed: {reason}', { reason: entry.problem })}</p>}
      <ProblemText problem={problem} />
      <Button look={entry === null ? 'primary' : 'plain'} aria-disabled={busy} onClick={() => busy || void change()}>{entry === null ? t('Turn on') : t('Turn off')}</Button>
    </>
  )
}

/** Says who learns what from Web Push, and turns it on or off for this browser. */
export function PushPart() {
  const without = needsHomeScreen() ? t('On an iPhone or iPad, add DeMes to the Home Screen, and turn this on there.') : t('This browser has no push notifications.')
  return (
    <div className="stack">
      <p className="push-who">{t('They go through the push service of your browser’s maker, such as Apple, Google or Mozilla. It sees when you get one, and the IP addresses of this device and of the computer that runs DeMes. It can’t read names or texts.')}</p>
      {canPush() ? <PushSwitch /> : <p><strong>{without}</strong></p>}
    </div>
  )
}

export function PushDialog({ open, onClose }: { open: boolean; onClose: () => void }) {
  return (
    <Dialog open={open} onClose={onClose} title={t('Push notifications')} description={t('Get notified in this browser while the page is closed.')}>
      <PushPart />
    </Dialog>
  )
}

import { useEffect, useState } from 'react'
import type { Problem } from '../api/types'
import { useSession } from '../state/context'
import { Button } from '../ui/Button'
import { headingOf } from '../words/fromNode'
import { tRich, t } from '../words/words'

/** Returns whether this device can be set up again; null while that is loading. */
function useCanRenew(): boolean | null {
  const session = useSession()
  const [can, setCan] = useState<boolean | null>(null)
  useEffect(() => {
    let gone = false
    session.inBackground(session.api.devices().then((devices) => !gone && setCan(devices.can_add)))
    return () => {
      gone = true
    }
  }, [session])
  return can
}

/** Explains that this device was restored from an old copy, and what to do. */
export function StaleCopy({ problem }: { problem: Problem }) {
  const session = useSession()
  const can = useCanRenew()
  const [busy, setBusy] = useState(false)
  const renew = async () => {
    setBusy(true)
    const done = await session.attempt(session.api.renewDevice())
    if (done) session.toast(t('This is a new device now'), t('It rejoins your chats as soon as other members are online.'))
    setBusy(false)
  }
  return (
    <div className="banner-words">
      <p>
        <strong>{headingOf(problem)}</strong> {t('Other members have newer messages from this device than it has itself. It was restored from a backup, or a copy of it is running somewhere else. Nothing you write here is sent.')}
      </p>
      {can === true && (
        <>
          <p>{t('If a copy is running, stop it first. Then set up this device again: your messages stay, and it rejoins all your chats.')}</p>
          <Button look="primary" disabled={busy} onClick={() => void renew()}>
            {busy ? t('Setting up…') : t('Set up as a new device')}
          </Button>
        </>
      )}
      {can === false && (
        <p>
          {tRich('To set it up again, you need the device that has your 24 words. There, open “Settings”, choose “Add a device” and run the command here with {option} and a new name. Then remove this device.', { option: <code>--profile</code> })}
        </p>
      )}
    </div>
  )
}

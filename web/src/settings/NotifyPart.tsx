import { useEffect, useId, useState } from 'react'
import { useRequest } from '../account/useRequest'
import { inApp } from '../android/port'
import { StayConnected } from '../android/StayConnected'
import type { NotifySettings } from '../api/types'
import { canPush } from '../installed/push'
import { PushPart } from '../installed/PushDialog'
import { isRemote } from '../state/desktop'
import { Button } from '../ui/Button'
import { later } from '../ui/later'
import { ProblemText } from '../ui/ProblemText'
import { isWebapp } from '../webapp/site'
import { countWakeChange } from '../webapp/wakeState'
import { t } from '../words/words'
import { chime } from '../notifications/chime'
import { useSession } from '../state/context'
import { canNotify } from '../notifications/notify'

const WakePart = later(async () => (await import('../webapp/WakePart')).WakePart)

const SHOWN = [['text', 'Name and message'], ['name', 'Name only'], ['nothing', 'No name or message']] as const

function Settings() {
  const { api } = useSession()
  const group = useId()
  const [settings, setSettings] = useState<NotifySettings | null>(null)
  const { problem, run } = useRequest()
  useEffect(() => void run(async () => setSettings(await api.notifications())), [api, run])
  const change = (next: Partial<NotifySettings>) => void run(async () => {
    setSettings(await api.changeNotifications(next))
    countWakeChange()
    if (next.sound === true) void chime()
  })
  return (
    <div className="account-part">
      {settings !== null && (
        <>
          <label className="check">
            <input type="checkbox" checked={settings.sound} onChange={(event) => change({ sound: event.target.checked })} />
            <span>{t('Play a sound')}</span>
          </label>
          <fieldset className="notify-shown">
            <legend>{t('Notifications show')}</legend>
            {SHOWN.map(([show, label]) => (
              <label key={show} className="check">
                <input type="radio" name={group} checked={settings.show === show} onChange={() => change({ show })} />
                <span>{t(label)}</span>
              </label>
            ))}
          </fieldset>
        </>
      )}
      <ProblemText problem={problem} />
    </div>
  )
}

/** Says whether this browser may show notifications, and asks for that. */
function Permission() {
  const heading = useId()
  const [permission, setPermission] = useState(Notification.permission)
  useEffect(() => {
    const look = () => setPermission(Notification.permission) // the user may have been in the browser's settings
    addEventListener('focus', look)
    return () => removeEventListener('focus', look)
  }, [])
  const hasFallback = !isRemote() && !isWebapp()
  const states = {
    granted: t('This browser may show notifications.'),
    default: t('This browser may not show notifications yet.'),
    denied: t('This browser blocks notifications. Allow them in its settings for this page.'),
  }
  return (
    <section className="account-part" aria-labelledby={heading}>
      <h3 id={heading}>{t('In this browser')}</h3>
      <p role="status">{states[permission]}</p>
      {permission !== 'granted' && hasFallback && <p className="hint">{t('Until then, your computer shows them if it can.')}</p>}
      {permission === 'default' && <Button onClick={() => void Notification.requestPermission().then(setPermission)}>{t('Allow notifications')}</Button>}
    </section>
  )
}

/** The settings of this device's notifications. Those of one chat are in its menu. */
export function NotifyPart() {
  const push = useId()
  return (
    <div className="notify-settings">
      <p className="hint">{t('For all chats on this device. To mute one chat, use its menu.')}</p>
      <Settings />
      {canNotify() && !(isWebapp() && canPush()) && <Permission />}
      {inApp() ? <StayConnected /> : (
        <section className="account-part" aria-labelledby={push}>
          <h3 id={push}>{t('Push notifications')}</h3>
          <p>{t('Get notified in this browser while the page is closed.')}</p>
          {isWebapp() ? <WakePart /> : <PushPart />}
        </section>
      )}
    </div>
  )
}

/** The choices for a chat's notifications, which its menu and its panel offer. */
import type { Desk, DeskChange } from '../api/types'
import { shortTime } from '../text/time'
import type { IconName } from '../ui/Icon'
import { t } from '../words/words'

const HOUR_MS = 3_600_000
/** A chat can be muted for this many hours. */
const MUTE_HOURS = [1, 8] as const

type Notifications = Desk['notify'] | 'muted' | `${(typeof MUTE_HOURS)[number]}`

/** Returns the choices. A chat that is muted for a while also shows until when. */
export function notificationOptions({ muted_until }: Desk): { value: Notifications; label: string; icon: IconName }[] {
  return [
    { value: 'all', label: t('All messages'), icon: 'bell' },
    { value: 'mentions', label: t('Only when I’m mentioned'), icon: 'people' },
    ...(muted_until === undefined ? [] : [{ value: 'muted' as const, label: t('Muted until {time}', { time: shortTime(muted_until, Date.now()) }), icon: 'mute' as const }]),
    ...MUTE_HOURS.map((n) => ({ value: `${n}` as const, label: t('Mute for {n} hours', { n }), icon: 'clock' as const })),
    { value: 'none', label: t('Mute until I turn it back on'), icon: 'mute' },
  ]
}

/** Returns the change for a choice. Choosing a level also unmutes the chat. */
export function notificationChange(choice: Notifications, now: number): DeskChange {
  const hours = MUTE_HOURS.find((each) => `${each}` === choice)
  if (hours !== undefined) return { muted_until: new Date(now + hours * HOUR_MS).toISOString() }
  return choice === 'muted' ? {} : { notify: choice as Desk['notify'], muted_until: new Date(0).toISOString() }
}

export const currentNotifications = (desk: Desk): Notifications => (desk.muted_until === undefined ? desk.notify : 'muted')

import { useState } from 'react'
import type { Account, Devices } from '../api/types'
import type { SectionName } from '../settings/useOpenSection'
import { storedAnswers } from '../state/storage'
import { Button } from '../ui/Button'
import { t, type Text } from '../words/words'

interface Reminder {
  /** The name under which "Not now" is remembered. */
  id: string
  label: Text
  title: Text
  text: Text
  action: Text
  /** Where in the account's settings the action leads. */
  group: SectionName
  /** "Not now" lasts only while the page is open. */
  returns?: boolean
  /** Something has gone wrong, so it is shown as a warning. */
  warns?: boolean
  /** `used`: the user has something to lose. */
  isDue: (account: Account, devices: Devices | undefined, used: boolean) => boolean
}

/** The most urgent comes first. */
const REMINDERS: Reminder[] = [
  {
    id: 'lost device', label: 'Your devices', title: 'Have you lost a device?', text: 'It gets your messages until you remove it.', action: 'Show devices', group: 'devices', warns: true,
    isDue: (account, devices) => account.recovered === true &&
      devices?.devices.some((device) => device.revoked !== true && Date.parse(device.added_at) < account.device_number * 1000) === true,
  },
  {
    id: 'backup failed', label: 'Backup', title: 'Your last backup failed.', text: 'DeMes tries again every hour.', action: 'Show why', group: 'recovery', returns: true, warns: true,
    isDue: (account) => account.backup_failed === true,
  },
  {
    id: 'words', label: 'Your 24 words', title: 'Write down your 24 words.', text: 'Only they bring back your account. For messages and files, set up a backup beside them.', action: 'Show words', group: 'recovery',
    isDue: (account, _, used) => used && account.has_words && !account.words_saved,
  },
]

/** Returns what the user should do for their account and has not put off, and a way to put it off. */
export function useReminder(account: Account | undefined, devices: Devices | undefined, used: boolean) {
  const [putOff, setPutOff] = useState(() => REMINDERS.map(({ id }) => id).filter((id) => storedAnswers.get(id)))
  const reminder = account === undefined || account.revoked === true
    ? undefined
    : REMINDERS.find(({ id, isDue }) => !putOff.includes(id) && isDue(account, devices, used))
  const later = () => {
    if (reminder === undefined) return
    if (reminder.returns !== true) storedAnswers.set(reminder.id)
    setPutOff([...putOff, reminder.id])
  }
  return { reminder, later, putOff }
}

export type Reminders = ReturnType<typeof useReminder>

/** Reminds the user of one thing that protects their account. */
export function AccountHint({ reminder, onOpen, onLater }: { reminder: Reminder; onOpen: () => void; onLater: () => void }) {
  return (
    <aside className={reminder.warns === true ? 'words-hint' : 'list-hint'} aria-label={t(reminder.label)}>
      <p><strong>{t(reminder.title)}</strong> {t(reminder.text)}</p>
      <div className="account-buttons">
        <Button look={reminder.warns === true ? 'primary' : 'plain'} onClick={onOpen}>{t(reminder.action)}</Button>
        <Button look="quiet" onClick={onLater}>{t('Not now')}</Button>
      </div>
    </aside>
  )
}

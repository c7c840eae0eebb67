import type { ReactNode } from 'react'
import type { Account, Devices, PendingDevice } from '../api/types'
import { AccountHint, type Reminders } from '../account/AccountHint'
import { DeviceHint } from '../account/DeviceHint'
import { RevokedHint } from '../account/Revoked'
import { AutostartOffer } from '../desktop/Autostart'
import { Outdated } from '../desktop/Outdated'
import type { SectionName } from '../settings/useOpenSection'
import { useStore } from '../state/context'
import { later, soon } from '../ui/later'
import { isWebapp } from '../webapp/site'

const NotifyHint = soon(async () => (await import('../notifications/NotifyHint')).NotifyHint)
const JoinHint = soon(async () => (await import('../welcome/JoinHint')).JoinHint)
const SaveWords = later(async () => (await import('../webapp/SaveWords')).SaveWords)
const EvictionHint = later(async () => (await import('../webapp/EvictionHint')).EvictionHint)

interface HintProps {
  account: Account | undefined
  devices: Devices | undefined
  reminders: Reminders
  /** A device that asks to use the account, unless a dialog shows it. */
  asking: PendingDevice | undefined
  onCompare: (device: PendingDevice) => void
  onOpen: (section: SectionName) => void
}

/** Shows one hint below the list of chats: the most urgent warning, or else an offer. Each passes on to its children if it has nothing to say. */
export function Hint({ account, devices, reminders: { reminder, later: remindLater }, asking, onCompare, onOpen }: HintProps): ReactNode {
  const hasJoins = useStore((state) => state.joins.length + state.returning.length > 0)
  if (account?.revoked === true) return <RevokedHint />
  if (asking !== undefined) return <DeviceHint pending={asking} onOpen={() => onCompare(asking)} />
  const accountHint = reminder && <AccountHint reminder={reminder} onOpen={() => onOpen(reminder.group)} onLater={remindLater} />
  if (reminder?.warns === true) return accountHint
  if (isWebapp() && (account === undefined || devices === undefined)) return null // a warning would replace the hint

  const offer = <NotifyHint><Outdated>{accountHint ?? (isWebapp() ? <SaveWords /> : <AutostartOffer />)}</Outdated></NotifyHint>
  const rest = hasJoins ? <JoinHint>{offer}</JoinHint> : offer
  return isWebapp() ? <EvictionHint onBackup={() => onOpen('recovery')}>{rest}</EvictionHint> : rest
}

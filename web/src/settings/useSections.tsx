import type { ReactNode } from 'react'
import { BlockedPart } from '../account/BlockedPart'
import { DevicesPart } from '../account/DevicesPart'
import { ExportPart } from '../account/ExportPart'
import { LockPart } from '../account/LockPart'
import { NetworkPart } from '../account/NetworkPart'
import { PrivacyPart } from '../account/PrivacyPart'
import { StoragePart } from '../account/StoragePart'
import type { AccountState } from '../account/useAccount'
import type { DevicesState } from '../account/useDevices'
import { ServerFilePart } from '../account/ServerFilePart'
import { WordsPart } from '../account/WordsPart'
import type { Node } from '../api/types'
import { BackupPart } from '../backup/BackupPart'
import { useCan } from '../state/context'
import { Fold } from '../ui/Fold'
import type { IconName } from '../ui/Icon'
import { t } from '../words/words'
import { GeneralPart } from './GeneralPart'
import { NotifyPart } from './NotifyPart'
import { ProfilePart } from './ProfilePart'
import type { SectionName } from './useOpenSection'

export interface Section {
  name: SectionName
  icon: IconName
  title: string
  content: ReactNode
}

/** What the sections show. The account and the devices are null until they are loaded. */
export interface SettingsData {
  node: Node
  account: AccountState | null
  devices: DevicesState | null
}

/** The account file is folded away, because a backup contains all that it does. */
function Recovery({ account, lock, refresh }: AccountState) {
  return (
    <>
      <WordsPart account={account} lock={lock} onDone={refresh} />
      <ServerFilePart account={account} onChanged={refresh} />
      {account.has_words && <BackupPart lock={lock} />}
      {account.has_words && <Fold title={t('Back up without messages')}><ExportPart lock={lock} onDone={refresh} /></Fold>}
    </>
  )
}

/** Returns the sections of the settings that apply to this device. */
export function useSections({ node, account, devices }: SettingsData): Section[] {
  const canLock = useCan('passphrase')
  const lock = canLock && account !== null && <LockPart lock={account.lock} onDone={account.refresh} />
  const sections: Section[] = [
    { name: 'profile', icon: 'smile', title: t('Profile'), content: <ProfilePart node={node} /> },
    { name: 'general', icon: 'language', title: t('General'), content: <GeneralPart /> },
    { name: 'notifications', icon: 'bell', title: t('Notifications'), content: node.keeper !== true && <NotifyPart /> },
    { name: 'privacy', icon: 'lock', title: t('Privacy and security'), content: <>{lock}<PrivacyPart /><BlockedPart /></> },
    { name: 'devices', icon: 'system', title: t('Devices'), content: devices !== null && <DevicesPart state={devices} /> },
    { name: 'recovery', icon: 'archive', title: t('Backup and recovery'), content: account !== null && <Recovery {...account} /> },
    { name: 'storage', icon: 'folder', title: t('Storage and network'), content: <><StoragePart /><NetworkPart /></> },
  ]
  return sections.filter(({ content }) => content !== false)
}

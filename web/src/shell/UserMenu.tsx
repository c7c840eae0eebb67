import { useState } from 'react'
import { useReminder } from '../account/AccountHint'
import { MoveDialog } from '../account/MoveDialog'
import { useAccount } from '../account/useAccount'
import { useDevices } from '../account/useDevices'
import { inApp } from '../android/port'
import { useOwnPicture } from '../members/useOwnPicture'
import { useOpenSection } from '../settings/useOpenSection'
import { harmlessName } from '../text/harmless'
import { Avatar } from '../ui/Avatar'
import { Icon } from '../ui/Icon'
import { Menu, MenuItem, MenuLine } from '../ui/Menu'
import { later, laterDialog } from '../ui/later'
import { t } from '../words/words'
import { useCan, useSession, useStore } from '../state/context'
import { Hint } from './Hint'
import type { DialogName } from './useShortcuts'

const StarsDialog = laterDialog(async () => (await import('../stars/StarsDialog')).StarsDialog)
const QuitDialog = laterDialog(async () => (await import('../desktop/Quit')).QuitDialog)
const PairDialog = laterDialog(async () => (await import('../installed/PairDialog')).PairDialog)
const AddDeviceDialog = laterDialog(async () => (await import('../account/AddDeviceDialog')).AddDeviceDialog)
const IncomingMoveDialog = later(async () => (await import('../account/IncomingMoveDialog')).IncomingMoveDialog)
const SettingsDialog = laterDialog(async () => (await import('../settings/SettingsDialog')).SettingsDialog)

/** The user is reminded of the 24 words and the backup file once a chat has this many messages. */
const WORDS_AFTER = 10

/** The user's name at the end of the chat list, with a menu that leads to the settings. */
export function UserMenu({ onOpen }: { onOpen: (dialog: DialogName) => void }) {
  const session = useSession()
  const node = useStore((state) => state.node)
  const account = useAccount()
  const devices = useDevices()
  const [section, setSection] = useOpenSection()
  const [comparing, setComparing] = useState<'add' | 'move' | null>(null)
  const used = useStore((state) => Object.values(state.rooms).some((room) => room.chat.position >= WORDS_AFTER))
  const reminders = useReminder(account?.account, devices?.devices, used)
  const [starsOpen, setStarsOpen] = useState(false)
  const [quitting, setQuitting] = useState(false)
  const [pairing, setPairing] = useState(false)
  const [canPair, canQuit] = [useCan('pairing') && !inApp(), useCan('quit')]
  useOwnPicture()
  if (node === null) return null
  const pending = devices?.devices.pending
  const needsDevices = pending !== undefined || account?.account.revoked === true
  const unsaved = account !== null && account.account.has_words && !account.account.words_saved
  return (
    <footer className="me">
      <div className="me-hint">
        <Hint
          account={account?.account} devices={devices?.devices} reminders={reminders} asking={section === null && comparing === null ? pending : undefined}
          onCompare={({ move }) => setComparing(move === true ? 'move' : 'add')} onOpen={setSection}
        />
      </div>
      <Menu
        side="top"
        align="start"
        trigger={
          <button type="button" className="me-button">
            <Avatar account={node.account} name={harmlessName(node.name)} />
            <span className="me-words">
              <span className="me-name"><bdi>{harmlessName(node.name)}</bdi></span>
            </span>
            {unsaved && reminders.putOff.includes('words') && <span className="me-dot" title={t('Write down your 24 words.')} />}
            <Icon name="menu" />
            <span className="visually-hidden">, {t('your profile and settings')}</span>
          </button>
        }
      >
        <MenuItem icon="settings" onClick={() => setSection(needsDevices ? 'devices' : 'list')}>{t('Settings')}</MenuItem>
        {node.keeper !== true && <MenuItem icon="star" onClick={() => setStarsOpen(true)}>{t('Starred messages')}</MenuItem>}
        <MenuItem icon="keyboard" keys="Ctrl /" onClick={() => onOpen('shortcuts')}>{t('Keyboard shortcuts')}</MenuItem>
        {canPair && <MenuItem icon="qr" onClick={() => setPairing(true)}>{t('Open on a phone')}</MenuItem>}
        <MenuLine />
        {account?.lock.has_passphrase === true && <MenuItem icon="lock" onClick={() => void session.lock()}>{t('Lock now')}</MenuItem>}
        {canQuit && <MenuItem icon="power" onClick={() => setQuitting(true)}>{t('Quit DeMes')}</MenuItem>}
        <p className="menu-version">DeMes {node.version}</p>
      </Menu>
      <PairDialog open={pairing} onClose={() => setPairing(false)} />
      <StarsDialog open={starsOpen} onClose={() => setStarsOpen(false)} />
      <QuitDialog open={quitting} onClose={() => setQuitting(false)} />
      {devices !== null && <AddDeviceDialog state={devices} open={comparing === 'add'} onClose={() => setComparing(null)} />}
      {devices !== null && comparing === 'move' && <MoveDialog state={devices} open onClose={() => setComparing(null)} />}
      {devices?.devices.incoming_move !== undefined && <IncomingMoveDialog move={devices.devices.incoming_move} />}
      <SettingsDialog node={node} account={account} devices={devices} section={section} onSection={setSection} open={section !== null} onClose={() => setSection(null)} />
    </footer>
  )
}

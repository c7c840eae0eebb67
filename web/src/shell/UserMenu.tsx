import { type FormEvent, useState } from 'react'
import type { AccountGroup } from '../account/AccountDialog'
import { AccountHint, useReminder } from '../account/AccountHint'
import { DeviceHint } from '../account/DeviceHint'
import { useAccount } from '../account/useAccount'
import { useDevices } from '../account/useDevices'
import { inApp } from '../android/port'
import { AutostartItem, AutostartOffer } from '../desktop/Autostart'
import { Outdated } from '../desktop/Outdated'
import { QuitDialog } from '../desktop/Quit'
import { OwnPictureDialog } from '../members/OwnPicture'
import { storedLanguage, storedTheme, type Theme } from '../state/storage'
import { harmlessName } from '../text/harmless'
import { Avatar } from '../ui/Avatar'
import { Button } from '../ui/Button'
import { Dialog } from '../ui/Dialog'
import { Field } from '../ui/Field'
import { Icon, type IconName } from '../ui/Icon'
import { Menu, MenuChoice, MenuItem, MenuLine } from '../ui/Menu'
import { later, laterDialog } from '../ui/later'
import { isWebapp } from '../webapp/site'
import { switchLanguage } from '../words/fromNode'
import { type Language, LANGUAGES, currentLanguage, t } from '../words/words'
import { useCan, useSession, useStore } from './context'
import { NotifyHint } from './NotifyHint'
import { chooseTheme } from './theme'
import type { DialogName } from './useShortcuts'

const StarsDialog = laterDialog(async () => (await import('../stars/StarsDialog')).StarsDialog)
const EvictionHint = later(async () => (await import('../webapp/EvictionHint')).EvictionHint)
const NotifyDialog = laterDialog(async () => (await import('./NotifyDialog')).NotifyDialog)
const PairDialog = laterDialog(async () => (await import('../installed/PairDialog')).PairDialog)
const AddDeviceDialog = laterDialog(async () => (await import('../account/AddDeviceDialog')).AddDeviceDialog)
const AccountDialog = laterDialog(async () => (await import('../account/AccountDialog')).AccountDialog)

/** The user is reminded of the 24 words and the backup file once a chat has this many messages. */
const WORDS_AFTER = 10

const themes = (): { value: Theme; label: string; icon: IconName }[] => [
  { value: 'system', label: t('System'), icon: 'system' },
  { value: 'light', label: t('Light'), icon: 'sun' },
  { value: 'dark', label: t('Dark'), icon: 'moon' },
]
const languages = (Object.keys(LANGUAGES) as Language[]).map((value) => ({ value, label: LANGUAGES[value], icon: 'language' as const }))

function chooseLanguage(next: Language): void {
  storedLanguage.set(next)
  void switchLanguage(next)
}

function RenameForm({ name, onDone }: { name: string; onDone: () => void }) {
  const session = useSession()
  const [next, setNext] = useState(name)
  const save = async (event: FormEvent) => {
    event.preventDefault()
    if (await session.rename(next.trim())) onDone()
  }
  return (
    <form onSubmit={(event) => void save(event)} className="stack">
      <Field label={t('Your name')} value={next} onChange={setNext} autoComplete="off" />
      <Button look="primary" type="submit" disabled={next.trim() === ''}>{t('Save')}</Button>
    </form>
  )
}

/** The user's name at the end of the chat list, with a menu for the account and the settings of the page. */
export function UserMenu({ onOpen }: { onOpen: (dialog: DialogName) => void }) {
  const session = useSession()
  const node = useStore((state) => state.node)
  const account = useAccount()
  const devices = useDevices()
  const [accountOpen, setAccountOpen] = useState(false)
  const [group, setGroup] = useState<AccountGroup>()
  const [comparing, setComparing] = useState(false)
  const used = useStore((state) => Object.values(state.rooms).some((room) => room.chat.position >= WORDS_AFTER))
  const { reminder, later: remindLater, putOff } = useReminder(account?.account, devices?.devices, used)
  const [renaming, setRenaming] = useState(false)
  const [starsOpen, setStarsOpen] = useState(false)
  const [quitting, setQuitting] = useState(false)
  const [setting, setSetting] = useState<'picture' | 'pair' | 'notify' | null>(null)
  const [canPair, canQuit] = [useCan('pairing') && !inApp(), useCan('quit')]
  const [theme, setTheme] = useState<Theme>(storedTheme.get())
  if (node === null) return null
  const choose = (next: Theme) => {
    setTheme(next)
    chooseTheme(next)
  }
  const openAccount = (at?: AccountGroup) => {
    setGroup(at)
    setAccountOpen(true)
  }
  const hint = isWebapp() ? <EvictionHint onBackup={() => openAccount('recovery')} /> : <AutostartOffer />
  const pending = devices?.devices.pending
  const unsaved = account !== null && account.account.has_words && !account.account.words_saved
  return (
    <footer className="me">
      {pending !== undefined && !accountOpen && !comparing && <DeviceHint pending={pending} onOpen={() => setComparing(true)} />}
      <NotifyHint>
        <Outdated>{reminder === undefined ? hint : <AccountHint reminder={reminder} onOpen={() => openAccount(reminder.group)} onLater={remindLater} />}</Outdated>
      </NotifyHint>
      <Menu
        side="top"
        align="start"
        trigger={
          <button type="button" className="me-button">
            <Avatar account={node.account} name={harmlessName(node.name)} />
            <span className="me-words">
              <span className="me-name"><bdi>{harmlessName(node.name)}</bdi></span>
            </span>
            {unsaved && putOff.includes('words') && <span className="me-dot" title={t('Write down your 24 words.')} />}
            <Icon name="menu" />
            <span className="visually-hidden">, {t('your profile and settings')}</span>
          </button>
        }
      >
        {account !== null && <MenuItem icon="people" onClick={() => openAccount()}>{t('Your account')}</MenuItem>}
        <MenuItem icon="pen" onClick={() => setRenaming(true)}>{t('Change your name')}</MenuItem>
        {node.keeper !== true && <MenuItem icon="picture" onClick={() => setSetting('picture')}>{t('Your picture')}</MenuItem>}
        {node.keeper !== true && <MenuItem icon="star" onClick={() => setStarsOpen(true)}>{t('Starred messages')}</MenuItem>}
        <MenuLine />
        {node.keeper !== true && <MenuItem icon="bell" onClick={() => setSetting('notify')}>{t('Notifications')}</MenuItem>}
        <MenuChoice icon="sun" label={t('Theme')} value={theme} options={themes()} onChange={choose} />
        <MenuChoice icon="language" label={t('Language')} value={currentLanguage()} options={languages} onChange={chooseLanguage} />
        <MenuItem icon="keyboard" keys="Ctrl /" onClick={() => onOpen('shortcuts')}>{t('Keyboard shortcuts')}</MenuItem>
        {canPair && <MenuItem icon="qr" onClick={() => setSetting('pair')}>{t('Open on a phone')}</MenuItem>}
        <AutostartItem />
        <MenuLine />
        {account?.lock.has_passphrase === true && <MenuItem icon="lock" onClick={() => void session.lock()}>{t('Lock now')}</MenuItem>}
        {canQuit && <MenuItem icon="power" onClick={() => setQuitting(true)}>{t('Quit DeMes')}</MenuItem>}
        <p className="menu-version">DeMes {node.version}</p>
      </Menu>
      <Dialog
        open={renaming}
        onClose={() => setRenaming(false)}
        title={t('Change your name')}
        description={t('Other members see this name.')}
      >
        <RenameForm name={node.name} onDone={() => setRenaming(false)} />
      </Dialog>
      <OwnPictureDialog node={node} open={setting === 'picture'} onClose={() => setSetting(null)} />
      <PairDialog open={setting === 'pair'} onClose={() => setSetting(null)} />
      <NotifyDialog open={setting === 'notify'} onClose={() => setSetting(null)} />
      <StarsDialog open={starsOpen} onClose={() => setStarsOpen(false)} />
      <QuitDialog open={quitting} onClose={() => setQuitting(false)} />
      {devices !== null && <AddDeviceDialog state={devices} open={comparing} onClose={() => setComparing(false)} />}
      {account !== null && <AccountDialog state={account} devices={devices} group={group} open={accountOpen} onClose={() => setAccountOpen(false)} />}
    </footer>
  )
}

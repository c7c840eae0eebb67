import { type ReactNode, useCallback, useEffect, useState, useSyncExternalStore } from 'react'
import { CallsAnywhere } from '../calls/CallsAnywhere'
import { useWhoCalls } from '../calls/useCalls'
import { ChatScreen } from '../chat/ChatScreen'
import { useDesktop } from '../desktop/useDesktop'
import { PausedImportDialog } from '../imports/paused'
import { usePush } from '../installed/usePush'
import { MailOffWarning } from '../mailbox/MailOffWarning'
import { waitingFiles } from '../save/shareSheet'
import { HomeServerQuestion } from '../server/HomeServer'
import { hasQuit, isRemote } from '../state/desktop'
import { chatTitle } from '../state/directory'
import { forgetInvite } from '../state/opening'
import { isolate } from '../text/direction'
import { useToday } from '../text/today'
import { useRefusals } from '../welcome/useRefusals'
import { drawPicture } from '../members/Picture'
import { selectedRoom, totalUnread } from '../state/state'
import { formatUnread } from '../text/time'
import { Pictures } from '../ui/Avatar'
import { Boundary } from '../ui/Boundary'
import { Logo } from '../ui/Logo'
import { later, laterDialog, Once, soon } from '../ui/later'
import { onLanguageChange, tRich, currentLanguage, t } from '../words/words'
import { useShare } from '../share/offer'
import { ChatList } from './ChatList'
import { ConnectionPill } from './ConnectionPill'
import { useSession, useStore } from '../state/context'
import { KeyLogWarning } from './KeyLogWarning'
import { Toasts } from './Toasts'
import { ONE_COLUMN } from '../ui/useMedia'
import { setBadge } from '../notifications/showNotification'
import { useNotifications } from '../notifications/useNotifications'
import { isWebapp } from '../webapp/site'
import { type DialogName, useShortcuts } from './useShortcuts'
import { useWatching } from './useWatching'

const ReadyFile = later(async () => (await import('../save/ReadyFile')).ReadyFile)
const Welcome = later(async () => (await import('../welcome/Welcome')).Welcome)
const SignInScreen = later(async () => (await import('./SignInScreen')).SignInScreen)
const PairScreen = later(async () => (await import('../installed/PairScreen')).PairScreen)
const NewChatDialog = laterDialog(async () => (await import('../welcome/NewChatDialog')).NewChatDialog)
const ShortcutSheet = laterDialog(async () => (await import('./ShortcutSheet')).ShortcutSheet)
const LobbyScreen = later(async () => (await import('../lobby/LobbyScreen')).LobbyScreen)
const PassphraseScreen = soon(async () => (await import('./PassphraseScreen')).PassphraseScreen)
const QuitScreen = soon(async () => (await import('../desktop/Quit')).QuitScreen)
const Search = soon(async () => (await import('../search/Search')).Search)
const AppWindow = soon(async () => (await import('../apps/AppWindow')).AppWindow)
const ShareDialog = soon(async () => (await import('../share/ShareDialog')).ShareDialog)

/** Shows in the tab's title who is calling, or else the open chat, and the number of unread messages. The app's icon has that too. */
function useTitle(): void {
  const total = useStore((state) => (state.quit ? 0 : totalUnread(state)))
  const unread = formatUnread(total)
  const whoCalls = useWhoCalls()
  const open = useStore((state) => {
    const room = selectedRoom(state)
    return room === null || state.quit ? undefined : chatTitle(state.rooms, room.chat)
  })
  const title = whoCalls ?? open
  useEffect(() => {
    const count = unread === '' ? '' : `(${unread}) `
    document.title = `${count}${title === undefined ? '' : `${isolate(title, 'ltr')} · `}DeMes`
  }, [unread, title])
  useEffect(() => {
    const update = () => void setBadge(total) // a push may have set another
    update()
    addEventListener('focus', update)
    return () => removeEventListener('focus', update)
  }, [total])
}

function NoChat() {
  return (
    <main className="nothing">
      <Logo className="logo logo-faint" />
      <h1>{t('Choose a chat')}</h1>
      <p>{tRich('Or press {keys} to find one.', { keys: <><kbd>Ctrl</kbd> <kbd>K</kbd></> })}</p>
    </main>
  )
}

function SelectedChat({ onSearch }: { onSearch: () => void }) {
  const room = useStore(selectedRoom)
  useWatching(room?.chat.id)
  if (room === null) return <NoChat />
  if (room.chat.phase === 'lobby') return <LobbyScreen key={room.chat.id} room={room} />
  return <ChatScreen key={room.chat.id} room={room} onSearch={onSearch} />
}

function MainView() {
  const session = useSession()
  const [dialog, setDialog] = useState<DialogName | null>(null)
  const empty = useStore((state) => Object.keys(state.rooms).length === 0)
  const selected = useStore((state) => state.selected)
  const invitedBy = useStore((state) => state.invitedBy)
  const runsApp = useStore((state) => state.app !== null)
  const share = useShare()
  const [searches, setSearches] = useState(0)
  const [finds, setFinds] = useState(0)
  // The searches are no dialogs: they stay while chats and dialogs come and go.
  const show = useCallback((name: DialogName) => {
    setDialog(name === 'search' || name === 'find' ? null : name)
    if (name === 'search') setSearches((count) => count + 1)
    if (name !== 'find') return
    // The list with its field may be hidden behind the other search, or behind a chat.
    setSearches(0)
    if (matchMedia(ONE_COLUMN).matches) session.select(null)
    setFinds((count) => count + 1)
  }, [session])
  useShortcuts(show)
  useDesktop()
  usePush()
  useRefusals(empty || dialog === 'new')
  // Selecting a chat closes the dialog, whatever selected it.
  useEffect(() => setDialog(null), [selected])
  // The first screen has its own form, which comes after the name.
  useEffect(() => {
    if (invitedBy !== null && !empty) setDialog('new')
  }, [invitedBy, empty, selected])
  const close = () => {
    forgetInvite(session.store)
    setDialog(null)
  }
  return (
    <>
      <KeyLogWarning />
      <MailOffWarning />
      <Boundary><CallsAnywhere /></Boundary>
      {empty ? (
        <Welcome />
      ) : (
        <div className={selected !== null ? 'app app-chosen' : 'app'}>
          <Boundary><ChatList focusCount={finds} onOpen={show} /></Boundary>
          <Boundary key={selected}><SelectedChat onSearch={() => show('search')} /></Boundary>
          <Once when={searches > 0}><Search asked={searches} onClose={() => setSearches(0)} /></Once>
        </div>
      )}
      <Once when={runsApp}><AppWindow /></Once>
      <Once when={share !== null}><ShareDialog /></Once>
      <PausedImportDialog />
      <ShortcutSheet open={dialog === 'shortcuts'} onClose={close} />
      <NewChatDialog open={dialog === 'new'} onClose={close} />
    </>
  )
}

function Opening() {
  return (
    <main className="nothing" aria-busy="true">
      <Logo className="logo logo-turning" />
      <p>{t('Opening DeMes…')}</p>
    </main>
  )
}

function FileToSave() {
  const [waiting] = waitingFiles.useValue()
  return waiting !== undefined && <ReadyFile key={waiting.file.name} waiting={waiting} />
}

export function App() {
  const gate = useStore((state) => state.gate)
  const quit = useStore(hasQuit)
  const language = useSyncExternalStore(onLanguageChange, currentLanguage)
  useToday()
  useTitle()
  useNotifications()
  const SignIn = isRemote() ? PairScreen : SignInScreen
  const screens: Record<typeof gate.kind, () => ReactNode> = {
    opening: () => <Opening />,
    locked: () => <SignIn problem={gate.kind === 'locked' ? gate.problem : null} />,
    passphrase: () => (isWebapp() ? <Opening /> : <PassphraseScreen />), // a browser's node has none, and is restarting
    ready: () => <MainView />,
  }
  return (
    <Pictures key={language} value={drawPicture}>
      <ConnectionPill />
      {quit ? <QuitScreen /> : screens[gate.kind]()}
      <HomeServerQuestion />
      <FileToSave />
      <Toasts />
    </Pictures>
  )
}

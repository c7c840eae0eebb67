/** Signs in at the node that serves the page, and shows its chats. */
import type { ReactNode } from 'react'
import type { Root } from 'react-dom/client'
import { connectToApp } from '../android/android'
import { isKeptForHomeScreen } from '../installed/homeScreen'
import { isUnderWorker, leaveWorker, startWorker } from '../installed/registration'
import { hasIcon } from '../state/desktop'
import { Session } from '../state/session'
import { Store } from '../state/store'
import { Boundary } from '../ui/Boundary'
import { preloadParts } from '../ui/later'
import { App } from './App'
import { Colours } from './Colours'
import { SessionContext } from '../state/context'
import { followHistory, onNewAddress } from './history'
import { reloadPage } from '../ui/reload'

/** The icon replaces its old window meanwhile. Chromium keeps one for good that reloads while it is being closed. */
const REPLACED_MS = 30_000

/** Fetches the parts that the first screen does not need, once the chats are shown. */
function preloadWhenReady(store: Store): void {
  let hasBegun = false
  const check = () => {
    if (hasBegun || store.get().gate.kind !== 'ready') return
    hasBegun = true
    setTimeout(() => void preloadParts())
  }
  store.subscribe(check)
  check()
}

/** Renders the messenger for a session, with a dialog over it if one is given. */
export function showMessenger(root: Root, session: Session, dialog?: ReactNode): void {
  followHistory(session)
  preloadWhenReady(session.store)
  root.render(
    <SessionContext value={session}>
      <Boundary><Colours><App />{dialog}</Colours></Boundary>
    </SessionContext>,
  )
}

/** Signs in again when the node's new address is pasted into this tab. That changes only the fragment, so the page is not loaded again. */
function followAddress(session: Session): void {
  onNewAddress(() => {
    const { hash } = location
    if (isKeptForHomeScreen()) return reloadPage()
    if (!/^#(token|code|pair|chat|join)=/.test(hash)) return
    history.replaceState(history.state, '', location.pathname)
    void session.open(hash)
  })
}

/** Reloads when the node comes back in another version, which has another page. The tab keeps what was typed. */
function followVersion(store: Store): void {
  let version: string | undefined
  store.subscribe(() => {
    const [before, running] = [version, store.get().node?.version]
    version = running ?? before
    if (before !== undefined && version !== before) setTimeout(reloadPage, hasIcon(store.get()) ? REPLACED_MS : 0)
  })
}

/** Starts the page of an installed node. `fragment` is the one that the page was opened with. */
export function startPage(root: Root, fragment: string): void {
  const session = new Session(new Store())
  connectToApp(session)
  if (isUnderWorker()) void leaveWorker(fragment)
  else if (isKeptForHomeScreen()) session.store.dispatch({ type: 'locked', problem: null })
  else void session.open(fragment)
  startWorker(session.store)
  followAddress(session)
  followVersion(session.store)
  showMessenger(root, session)
}

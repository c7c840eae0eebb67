/** Starts the page. The secret is removed from the address at once. */
import { createRoot } from 'react-dom/client'
import { connectToApp } from './android/android'
import { installWithAddress, isKeptForHomeScreen } from './installed/homeScreen'
import { isUnderWorker, leaveWorker, startWorker } from './installed/registration'
import { App } from './shell/App'
import { Colours } from './shell/Colours'
import { SessionContext } from './shell/context'
import { followHistory } from './shell/history'
import { applyTheme } from './shell/theme'
import { followViewport } from './shell/viewport'
import { storedLanguage, storedTheme } from './state/storage'
import { hasIcon } from './state/desktop'
import { Session } from './state/session'
import { Store } from './state/store'
import { Boundary } from './ui/Boundary'
import { switchLanguage } from './words/fromNode'
import { preferredLanguage } from './words/words'
import './styles/index.css'

const fragment = location.hash
if (isKeptForHomeScreen()) installWithAddress()
else if (fragment !== '') history.replaceState(null, '', location.pathname)

applyTheme(storedTheme.get())
await switchLanguage(storedLanguage.get() ?? preferredLanguage(navigator.languages))
const session = new Session(new Store())
connectToApp(session)
if (isUnderWorker()) void leaveWorker(fragment)
else if (isKeptForHomeScreen()) session.store.dispatch({ type: 'locked', problem: null })
else void session.open(fragment)
startWorker(session.store)

// Pasting the node's new address into this tab only changes the fragment, so the page is not loaded again.
addEventListener('hashchange', () => {
  const { hash } = location
  if (isKeptForHomeScreen()) return location.reload()
  if (!/^#(token|code|pair|chat|join)=/.test(hash)) return
  history.replaceState(history.state, '', location.pathname)
  void session.open(hash)
})

/** The icon replaces its old window meanwhile. Chromium keeps one for good that reloads while it is being closed. */
const REPLACED_MS = 30_000

// A node that comes back in another version has another page. The tab keeps what was typed.
let version: string | undefined
session.store.subscribe(() => {
  const [before, running] = [version, session.store.get().node?.version]
  version = running ?? before
  if (before !== undefined && version !== before) setTimeout(() => location.reload(), hasIcon(session.store.get()) ? REPLACED_MS : 0)
})

followHistory(session)
followViewport()

const root = document.getElementById('root')
if (root !== null) {
  createRoot(root).render(
    <SessionContext value={session}>
      <Boundary><Colours><App /></Colours></Boundary>
    </SessionContext>,
  )
}

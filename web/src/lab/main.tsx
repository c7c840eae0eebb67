/** Starts the lab's page. */
import { createRoot } from 'react-dom/client'
import { applyTheme } from '../state/theme'
import { storedLanguage, storedTheme } from '../state/storage'
import { guardDoubleTaps } from '../ui/doubleTap'
import { matchLanguage } from '../words/match'
import { setLanguage } from '../words/words'
import { LAB_LANGUAGES } from './words'
import { App } from './App'
import { Connection, ConnectionContext } from './connection'
import './styles/index.css'

guardDoubleTaps()
applyTheme(storedTheme.get())
setLanguage(matchLanguage([storedLanguage.get() ?? [], navigator.languages].flat(), LAB_LANGUAGES))

// A browser has six connections to a server, so a hidden tab gives up its own.
const lab = new Connection()
document.addEventListener('visibilitychange', () => (document.hidden ? lab.close() : lab.open()))
lab.open()

const root = document.getElementById('root')
if (root !== null) {
  createRoot(root).render(
    <ConnectionContext value={lab}>
      <App />
    </ConnectionContext>,
  )
}

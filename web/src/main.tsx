/** Starts the page, as that of an installed node or as the browser app. */
import { createRoot } from 'react-dom/client'
import { addIcons, addManifest, isKeptForHomeScreen } from './installed/homeScreen'
import { startPage } from './shell/start'
import { applyTheme } from './state/theme'
import { followViewport } from './shell/viewport'
import { storedLanguage, storedTheme } from './state/storage'
import { guardDoubleTaps } from './ui/doubleTap'
import { unlockSoundOnGesture } from './ui/sound'
import { isWebapp } from './webapp/site'
import { switchLanguage } from './words/switch'
import { preferredLanguage } from './words/words'
import './styles/index.css'

// A token is removed from the address at once. The browser app keeps an invitation there until its node has it.
const fragment = location.hash
const keepsFragment = isKeptForHomeScreen() || isWebapp()
if (fragment !== '' && !keepsFragment) history.replaceState(null, '', location.pathname)
if (!isWebapp()) {
  addManifest(location.hash !== '')
  addIcons()
}

unlockSoundOnGesture()
guardDoubleTaps()
applyTheme(storedTheme.get())
await switchLanguage(storedLanguage.get() ?? preferredLanguage(navigator.languages))
followViewport()

const container = document.getElementById('root')
if (container !== null) {
  const root = createRoot(container)
  if (isWebapp()) void import('./shell/startWebapp').then(({ startWebapp }) => startWebapp(root))
  else startPage(root, fragment)
}

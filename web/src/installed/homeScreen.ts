/**
 * On an iPhone, only a page on the home screen gets pushes, and that page shares no storage with the browser that added it. So the
 * browser leaves a pairing code unused and in its address, and the home screen starts the page with it.
 */
import { isIos } from './apple'

/** Only Apple's browsers have `standalone`. Safari on a Mac sets it in the Dock, where downloads work. */
export const isHomeScreenApp = () => (navigator as { standalone?: boolean }).standalone === true && isIos()

export const isInstalled = () => matchMedia('(display-mode: standalone)').matches || isHomeScreenApp()

/** Whether this is a browser's tab on an iPhone or iPad. */
export const needsHomeScreen = () => isIos() && !isInstalled()

export const isKeptForHomeScreen = () => location.hash.startsWith('#pair=') && needsHomeScreen()

/**
 * Gives the page its manifest. Safari keeps the first one that it reads, so index.html has none. If an iPhone has a link in its address,
 * the manifest has no start address, and what is installed starts with that link.
 */
export function addManifest(hasLink: boolean): void {
  const href = hasLink && needsHomeScreen() ? '/pairing.webmanifest' : '/manifest.webmanifest'
  addLink('manifest', href)
}

/** Gives the page its icons. Until then, an empty one in index.html keeps the browser from fetching any. */
export function addIcons(): void {
  document.querySelector('link[rel=icon]')?.remove()
  addLink('icon', '/icon.svg')
  addLink('apple-touch-icon', '/apple-touch-icon.png')
}

function addLink(rel: string, href: string): void {
  document.head.append(Object.assign(document.createElement('link'), { rel, href }))
}

/** Where the browser finds a running mini app (docs/design.md#mini-apps). */

/** Whether names under .localhost lead to the node. They do unless the page is behind a proxy. */
export const hasNames = () => location.protocol === 'http:' && /^(localhost|127(\.\d+){3})$/u.test(location.hostname)

/** The root of the app that has a name. */
export const rootOf = (name: string) => `http://${name}.localhost${location.port === '' ? '' : `:${location.port}`}/`

/** The address of a place in an app. One that leads out of it is ignored. */
export function placeIn(root: string, place = ''): string {
  const { href } = new URL(root, location.href)
  const found = place !== '' && URL.canParse(place, href) ? new URL(place, href).href : ''
  return found.startsWith(href) ? found : `${href}index.html`
}

// Takes the place of another program's service worker, and leads its tabs to the sweep.
addEventListener('install', () => skipWaiting())

addEventListener('activate', (event) => event.waitUntil((async () => {
  const tabs = await clients.matchAll({ type: 'window' })
  await registration.unregister()
  for (const tab of tabs) {
    const { pathname, search, hash } = new URL(tab.url)
    // Without a new query, an address with a fragment would not be loaded again.
    const query = new URLSearchParams(pathname === SWEEP ? search : '')
    query.append('again', '')
    tab.navigate(`${SWEEP}?${query}${hash}`).catch(() => undefined) // it may be closed by now
  }
})()))

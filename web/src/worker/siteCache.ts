/** Keeps complete versions of the browser app's site in the Cache API. A version is named by the SHA-256 of its site.json. */

const PREFIX = 'demes site '

const MANIFEST = '/site.json'

interface Manifest {
  /** The SHA-256 of each file. */
  files: Record<string, string>
  /** The files that are cached only when they are first used. */
  on_demand?: string[]
}

/** Returns a hexadecimal SHA-256 in the form of Subresource Integrity. */
function integrityOf(hash: string): string {
  const bytes = (hash.match(/../gu) ?? []).map((pair) => Number.parseInt(pair, 16))
  return `sha256-${btoa(String.fromCharCode(...bytes))}`
}

/** Fetches a file, and rejects unless it has the hash. The browser revalidates a copy that it has, and does not download that again. */
async function fetchVerified(path: string, hash: string): Promise<Response> {
  // Browsers ignore an integrity value that they cannot parse.
  if (!/^[\da-f]{64}$/u.test(hash)) throw new Error(`${path} has no valid hash`)
  return fetch(path, { integrity: integrityOf(hash), cache: 'no-cache' })
}

/** Some hosts redirect /index.html, and a page cannot be served from a redirected response. */
const addressOf = (file: string) => `/${file}`.replace(/^\/+/u, '/').replace(/^\/index\.html$/u, '/')

/** Caches the files that every visitor of a version needs, and the texts of one language. It rejects, and keeps none, if one is missing or differs. */
export async function cacheSite(site: string, language: string): Promise<void> {
  const list = await fetchVerified(MANIFEST, site)
  const { files, on_demand: onDemand = [] } = (await list.clone().json()) as Manifest
  const wasCached = await caches.has(PREFIX + site)
  const cache = await caches.open(PREFIX + site)
  const store = async ([file, hash]: [string, string]) => cache.put(addressOf(file), await fetchVerified(addressOf(file), hash))
  const ofLanguage = new Set([`assets/words-${language}.json`, `assets/emoji-${language}.json`, 'assets/emoji-en.json'])
  const isNeeded = (file: string) => !onDemand.includes(file) || ofLanguage.has(file)
  try {
    await Promise.all(Object.entries(files).filter(([file]) => isNeeded(file)).map(store))
    await cache.put(MANIFEST, list)
  } catch (error) {
    if (!wasCached) await caches.delete(PREFIX + site)
    throw error
  }
  if (!(await caches.has(PREFIX + site))) throw new Error('another version was activated, and has deleted this one')
}

export async function deleteOtherSites(site: string): Promise<void> {
  const others = (await caches.keys()).filter((name) => name.startsWith(PREFIX) && name !== PREFIX + site)
  await Promise.all(others.map((name) => caches.delete(name)))
}

/** Responds with a file of a version. What the version does not have comes from the network. */
export async function fromSite(site: string, request: Request): Promise<Response> {
  const address = addressOf(new URL(request.url).pathname)
  return (await findCached(site, address)) ?? (await cacheOnDemand(site, address)) ?? fetch(request)
}

const findCached = (site: string, address: string) => caches.match(address, { cacheName: PREFIX + site, ignoreVary: true })

/** Fetches, verifies and caches a file of a version. It resolves with undefined if the version has no such file. */
async function cacheOnDemand(site: string, address: string): Promise<Response | undefined> {
  const manifest = (await (await findCached(site, MANIFEST))?.json()) as Manifest | undefined
  const file = address.slice(1)
  const hash = manifest?.on_demand?.includes(file) ? manifest.files[file] : undefined
  if (hash === undefined) return undefined
  const response = await fetchVerified(address, hash)
  const cache = await caches.open(PREFIX + site)
  await cache.put(address, response.clone()).catch(() => undefined) // without room, it is fetched again
  return response
}

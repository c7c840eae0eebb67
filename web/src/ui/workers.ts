/** The scripts that the page may start as workers. The last two are the browser app's. */
export const SERVICE_WORKER = '/demes-worker.js'
export const HEIC_WORKER = '/assets/heic.js'
export const REMUX_WORKER = '/assets/remux.js'
export const STORAGE_PROBE = '/assets/storage-probe.js'
export const WEBAPP_WORKER = '/webapp-worker.js'

interface Policy {
  createScriptURL(address: string): string
}

const isKnown = (address: string) => [HEIC_WORKER, REMUX_WORKER, STORAGE_PROBE].includes(address) || address.startsWith(`${WEBAPP_WORKER}?site=`)

/** The only policy that the node allows. It is made at once, so that nothing else can take its name, and knows only these addresses. */
const policy = (globalThis as { trustedTypes?: { createPolicy(name: string, rules: Policy): Policy } }).trustedTypes
  ?.createPolicy('demes-worker', { createScriptURL: (address) => (isKnown(address) ? address : SERVICE_WORKER) })

export const trusted = (address: string) => policy?.createScriptURL(address) ?? address

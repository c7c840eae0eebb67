/** The scripts that the page may start as workers. */
export const SERVICE_WORKER = '/demes-worker.js'
export const HEIC_WORKER = '/assets/heic.js'

interface Policy {
  createScriptURL(address: string): string
}

/** The only policy that the node allows. It is made at once, so that nothing else can take its name, and knows two addresses. */
const policy = (globalThis as { trustedTypes?: { createPolicy(name: string, rules: Policy): Policy } }).trustedTypes
  ?.createPolicy('demes-worker', { createScriptURL: (address) => (address === HEIC_WORKER ? HEIC_WORKER : SERVICE_WORKER) })

export const trusted = (address: typeof SERVICE_WORKER | typeof HEIC_WORKER) => policy?.createScriptURL(address) ?? address

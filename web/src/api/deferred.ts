import type { Transport } from './transport'

/** Returns a transport whose calls wait until the real one exists. */
export function deferredTransport(real: Promise<Transport>): Transport {
  return {
    fetch: async (path, options) => (await real).fetch(path, options),
    upload: async (path, body, options) => (await real).upload(path, body, options),
    openDownload: async (name, signal) => (await real).openDownload(name, signal),
    live(query, listener) {
      const subscribed = real.then((transport) => transport.live(query, listener))
      subscribed.catch(() => listener.closed())
      return () => void subscribed.then((unsubscribe) => unsubscribe(), () => undefined)
    },
  }
}

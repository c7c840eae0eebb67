/** Restarts a node that has stopped by itself, so that the page can keep its port. */
import type { NodePort, StartOptions } from './bridge'

/** A node that stops this often within the window is left stopped: restarting does not mend it. */
const MAX_STOPS = 4
const STOP_WINDOW_MS = 30_000

type Start = (onStop: StartOptions['onStop']) => Promise<NodePort>

/**
 * Starts a node, and returns a port to whichever node runs. Requests wait during a restart; those under way fail, as with a lost
 * connection. onGiveUp is called if a restart fails, or the node keeps stopping.
 */
export async function supervise(start: Start, onGiveUp: (error: unknown) => void): Promise<NodePort> {
  let stops: number[] = []
  let isStopping = false
  const restart = (error: Error) => {
    if (isStopping) return
    const now = performance.now()
    stops = [...stops.filter((at) => now - at < STOP_WINDOW_MS), now]
    if (stops.length >= MAX_STOPS) return onGiveUp(error)
    current = start(restart)
    current.catch(onGiveUp)
  }
  let current = start(restart)
  await current
  const whenRunning = (use: (port: NodePort) => void) => void current.then(use, () => undefined)
  return {
    fetch: (request, content) => current.then((port) => port.fetch(request, content), () => Promise.reject(new TypeError('the node has stopped'))),
    live(query, onEvent, onClose) {
      let isWanted = true
      let unsubscribe: (() => void) | undefined
      const subscribe = (port: NodePort) => {
        if (isWanted) unsubscribe = port.live(query, onEvent, onClose)
      }
      current.then(subscribe, () => isWanted && onClose())
      return () => {
        isWanted = false
        unsubscribe?.()
      }
    },
    check: () => whenRunning((port) => port.check()),
    checkNetwork: () => whenRunning((port) => port.checkNetwork()),
    hidden: () => whenRunning((port) => port.hidden()),
    stop() {
      isStopping = true
      return current.then((port) => port.stop(), () => undefined) // a node that has failed holds no files
    },
  }
}

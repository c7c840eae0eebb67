/** The node's lease outlasts two of these intervals. */
const RENEW_MS = 10_000

/** Calls `renew` now and regularly while the tab is visible, until the returned function is called. */
export function whileVisible(renew: () => void): () => void {
  const renewIfVisible = () => {
    if (!document.hidden) renew()
  }
  const timer = setInterval(renewIfVisible, RENEW_MS)
  document.addEventListener('visibilitychange', renewIfVisible)
  renewIfVisible()
  return () => {
    clearInterval(timer)
    document.removeEventListener('visibilitychange', renewIfVisible)
  }
}

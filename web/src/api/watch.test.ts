import { afterEach, expect, it, vi } from 'vitest'
import { whileVisible } from './watch'

afterEach(() => {
  vi.useRealTimers()
  vi.restoreAllMocks()
})

it('renews the lease only while the tab is visible', () => {
  vi.useFakeTimers()
  const hidden = vi.spyOn(document, 'hidden', 'get').mockReturnValue(false)
  let renewals = 0
  const stop = whileVisible(() => renewals++)
  vi.advanceTimersByTime(10_000)
  expect(renewals).toBe(2)
  hidden.mockReturnValue(true)
  vi.advanceTimersByTime(60_000)
  expect(renewals).toBe(2)
  hidden.mockReturnValue(false)
  document.dispatchEvent(new Event('visibilitychange'))
  expect(renewals).toBe(3)
  stop()
  vi.advanceTimersByTime(60_000)
  expect(renewals).toBe(3)
})

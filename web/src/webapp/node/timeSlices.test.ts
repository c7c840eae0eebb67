import { afterEach, expect, it, vi } from 'vitest'
import { SLICE_MS, timeSlices } from './timeSlices'

afterEach(() => {
  vi.restoreAllMocks()
  vi.useRealTimers()
})

it('postpones a step only while the event loop has waited for a whole slice', () => {
  vi.useFakeTimers({ toFake: ['setTimeout'] })
  const now = vi.spyOn(performance, 'now').mockReturnValue(0)
  const inSlice = timeSlices()
  const done: string[] = []
  inSlice(() => done.push('first'))
  now.mockReturnValue(SLICE_MS)
  inSlice(() => done.push('late'))
  expect(done).toEqual(['first'])
  vi.runAllTimers()
  inSlice(() => done.push('after a turn'))
  expect(done).toEqual(['first', 'late', 'after a turn'])
})

import { act, cleanup, render } from '@testing-library/react'
import { afterEach, expect, it, vi } from 'vitest'
import { clockTime, dayName, shortTime } from './time'
import { useToday } from './today'

afterEach(() => {
  cleanup()
  vi.useRealTimers()
  vi.unstubAllEnvs()
})

function Sent({ at }: { at: string }) {
  useToday()
  return `${dayName(at, vi.getMockedSystemTime()?.getTime() ?? 0)} ${clockTime(at)}`
}

it('follows the zone after a journey, and the day after a sleep', () => {
  vi.stubEnv('TZ', 'Europe/Berlin')
  vi.useFakeTimers({ now: new Date('2026-11-22T12:00:00Z') })
  const { container } = render(<Sent at="2026-11-22T10:00:00Z" />)
  const shown = () => {
    act(() => void vi.advanceTimersByTime(1_000))
    return container.textContent
  }
  expect(shown()).toMatch(/^Today 11:00/u)
  vi.stubEnv('TZ', 'Asia/Tehran')
  expect(shown()).toMatch(/^Today 1:30/u)
  vi.setSystemTime(new Date('2026-11-23T08:00:00Z'))
  expect(shown()).toMatch(/^Yesterday 1:30/u)
})

it('knows yesterday when the clocks were changed', () => {
  vi.stubEnv('TZ', 'Europe/Berlin')
  expect(dayName('2026-03-29T10:00:00Z', Date.parse('2026-03-30T00:30:00+02:00'))).toBe('Yesterday')
  expect(dayName('2026-10-24T10:00:00Z', Date.parse('2026-10-25T23:30:00+01:00'))).toBe('Yesterday')
})

it('names no weekday for a time long ago', () => {
  expect(shortTime('2026-03-10T12:00:00Z', Date.parse('2026-11-22T12:00:00Z'))).toBe('Mar 10')
  expect(shortTime('2022-03-10T12:00:00Z', Date.parse('2026-11-22T12:00:00Z'))).toBe('Mar 10, 2022')
})

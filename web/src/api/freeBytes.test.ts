import { afterEach, expect, it, vi } from 'vitest'
import { freeReceived } from './freeBytes'

afterEach(() => vi.unstubAllGlobals())

it.each([
  ['Chrome/156.0.0.0 Mobile Safari/537.36', 0],
  ['Version/18.5 Mobile/15E148 Safari/604.1', 1],
  ['CriOS/156.0.0.0 Mobile/15E148 Safari/604.1', 1],
])('frees received bytes except in Chromium: %s', (userAgent, calls) => {
  vi.stubGlobal('navigator', { userAgent })
  const transfer = vi.fn()
  freeReceived(new Uint8Array(Object.assign(new ArrayBuffer(1), { transfer })))
  expect(transfer).toHaveBeenCalledTimes(calls)
})

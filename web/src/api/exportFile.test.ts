import { afterEach, expect, it, vi } from 'vitest'
import { setLanguage } from '../words/words'
import { fetchExport } from './exportFile'
import type { Transport } from './transport'

afterEach(() => {
  vi.restoreAllMocks()
  setLanguage('en')
})

it.each([['en-US', '12'], ['en-GB', '24']])('saves a chat with the clock of %s', async (region, clock) => {
  vi.spyOn(navigator, 'languages', 'get').mockReturnValue([region])
  setLanguage('en')
  const fetch = vi.fn((_url: string) => Promise.reject(new Error('offline')))
  await expect(fetchExport({ fetch } as unknown as Transport, 'chat', () => {}, new AbortController().signal)).rejects.toThrow(/./u)
  expect(fetch.mock.calls[0]?.[0]).toContain(`clock=${clock}`)
})

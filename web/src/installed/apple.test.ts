import { afterEach, expect, it, vi } from 'vitest'
import { canOpenExcerpts } from '../push/excerpt'
import { isOutdatedIos } from './apple'

afterEach(() => {
  vi.unstubAllGlobals()
  vi.restoreAllMocks()
})

const ENGINE = 'AppleWebKit/605.1.15 (KHTML, like Gecko)'
const iphone = (system: string, rest: string) => `Mozilla/5.0 (iPhone; CPU iPhone OS ${system} like Mac OS X) ${ENGINE} ${rest}`
const mac = (safari: string) => `Mozilla/5.0 (Macintosh; Intel Mac OS X 10_15_7) ${ENGINE} Version/${safari} Safari/605.1.15`

it.each([
  ['iOS 17', iphone('17_7_2', 'Version/17.8 Mobile/15E148 Safari/604.1'), 5, true, false],
  ['iOS 18.3 on the Home Screen', iphone('18_3_2', 'Mobile/15E148'), 5, true, true],
  ['Chrome on iOS 18.3', iphone('18_3', 'CriOS/134.0.6998.99 Mobile/15E148 Safari/604.1'), 5, true, true],
  ['iOS 18.4', iphone('18_4', 'Version/18.4 Mobile/15E148 Safari/604.1'), 5, false, true],
  ['iOS 26', iphone('18_6', 'Version/26.0 Mobile/15E148 Safari/604.1'), 5, false, true],
  ['an old iPad', mac('17.6'), 5, true, false],
  ['an old Mac', mac('17.6'), 0, false, false],
  ['a WebView of Android', 'Mozilla/5.0 (Linux; Android 15; wv) AppleWebKit/537.36 (KHTML, like Gecko) Version/4.0 Chrome/156.0.0.0 Mobile Safari/537.36', 5, false, true],
])('knows what %s can do', async (_, userAgent, maxTouchPoints, isOutdated, showsText) => {
  vi.stubGlobal('navigator', { userAgent, maxTouchPoints })
  expect([isOutdatedIos(), await canOpenExcerpts()]).toEqual([isOutdated, showsText])
})

it('offers no text where a signature cannot be checked', async () => {
  vi.spyOn(crypto.subtle, 'generateKey').mockRejectedValue(new DOMException('Ed25519', 'NotSupportedError'))
  expect(await canOpenExcerpts()).toBe(false)
})

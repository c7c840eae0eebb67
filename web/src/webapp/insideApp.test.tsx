import { afterEach, expect, it, vi } from 'vitest'
import { addManifest } from '../installed/homeScreen'
import { isInsideApp } from './InsideApp'

const IPHONE = 'Mozilla/5.0 (iPhone; CPU iPhone OS 18_6 like Mac OS X) AppleWebKit/605.1.15 (KHTML, like Gecko)'
const SAFARI = `${IPHONE} Version/26.0 Mobile/15E148 Safari/604.1`
const android = (kind: string) => `Mozilla/5.0 (Linux; Android 15; K${kind}) AppleWebKit/537.36 (KHTML, like Gecko) Chrome/150.0.0.0 Mobile Safari/537.36`

afterEach(() => {
  vi.unstubAllGlobals()
  document.head.replaceChildren()
})

it.each([
  [SAFARI, false, false], [android(''), false, false], [`${IPHONE} Mobile/15E148`, true, false],
  [`${IPHONE} Mobile/15E148 Instagram 400.0`, false, true], [android('; wv'), false, true],
])('tells an embedded browser: %s, on the Home Screen: %s', (userAgent, standalone, isEmbedded) => {
  vi.stubGlobal('navigator', { userAgent, standalone })
  expect(isInsideApp()).toBe(isEmbedded)
})

it.each([[SAFARI, true, 'pairing'], [SAFARI, false, 'manifest'], [android(''), true, 'manifest']])('names one manifest: %s, with a link: %s', (userAgent, hasLink, name) => {
  vi.stubGlobal('navigator', { userAgent })
  addManifest(hasLink)
  expect([...document.querySelectorAll('link[rel=manifest]')].map((link) => link.getAttribute('href'))).toEqual([`/${name}.webmanifest`])
})

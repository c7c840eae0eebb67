import { afterEach, expect, it, vi } from 'vitest'
import { picker } from '../testing/random'
import { fullTime } from '../text/time'
import { catalogues } from './catalogues'
import type { Catalogue } from './forms'
import { fromNode, namesFromNode } from './fromNode'
import { switchLanguage } from './switch'
import { currentLanguage, setLanguage } from './words'

const german = catalogues.get('de') as Catalogue
const rows = Object.entries(german.sentences).map(([english, de]) => ({ english, de: de as string }))
const visible = (text: string) => text.replace(/[\u2066-\u2069]/gu, '')
const inLanguage = (language: 'de' | 'fa', text: string) => {
  setLanguage(language)
  return fromNode(text)
}

afterEach(() => {
  setLanguage('en')
  catalogues.set('de', german)
  vi.unstubAllGlobals()
})

it.each([
  ['The message is too long', 'Die Nachricht ist zu lang'],
  ['It has 20000 bytes, and the limit is 16384. Send it in parts.', 'Sie hat 20.000 Bytes, erlaubt sind 16.384. Sende sie in Teilen.'],
  ['Ask Dr. A. Roy to press Start chat.', 'Bitte Dr. A. Roy, auf „Chat starten“ zu drücken.'],
  ['Try again is offline', 'Try again ist offline'],
  ['$& {1} is offline', '$& {1} ist offline'],
  ['All files together can take 1.5 GB here.', 'Alle Dateien zusammen dürfen hier 1,5 GB belegen.'],
  ['The p2p port 40001 is taken', 'Der P2P-Port 40001 ist belegt'],
  ['/home/a.b cannot be used: permission denied', '/home/a.b ist nicht verwendbar: keine Berechtigung'],
  ['Waiting for 2 of Ann, Bo, Cy.', 'Warten auf 2 von Ann, Bo und Cy.'],
  ['Something from a later release. Try again.', 'Something from a later release. Noch einmal versuchen.'],
  ['', ''],
])('says %j in German', (english, german) => expect(inLanguage('de', english)).toBe(german))

it('writes a time as the page does', () => {
  expect(inLanguage('de', 'It was valid until 2 January 2026 15:04 UTC.')).toBe(`Er galt bis ${fullTime('2026-01-02T15:04:00Z')}.`)
})

it('keeps names and commands in one piece among Persian words, with Persian digits', () => {
  expect(inLanguage('fa', 'Ann (work) is offline')).toBe('\u2066Ann (work)\u2069 آفلاین است')
  expect(inLanguage('fa', 'Start another profile with --profile NAME')).toContain('\u2066--profile NAME\u2069')
  expect(inLanguage('fa', 'Use at least 8 characters.')).toBe('دست‌کم ۸ نویسه بنویسید.')
  expect(visible(namesFromNode('Ann and Bo'))).toBe('Ann و Bo')
})

it('translates any sentences in a row, with any names in them', () => {
  const pick = picker(31)
  setLanguage('de')
  const plain = rows.filter(({ de }) => !/\{\w+:/u.test(de))
  for (const first of plain) {
    const name = pick(['Ann', 'Dr. Roy', 'J. R. Lee', 'علی', '(a+', 'x.pdf', '🙂'])
    const fill = (text: string) => text.replace(/\{n\d\}/gu, '7').replace(/\{\d\}/gu, name)
    const said = [first, pick(plain.filter(({ english }) => !english.startsWith('{')))]
    expect(visible(fromNode(said.map(({ english }) => `${fill(english)}.`).join(' ')))).toBe(said.map(({ de }) => `${fill(de)}.`).join(' '))
  }
})

it('loads only the chosen language, and stays as it is without its file', async () => {
  const fetch = vi.fn().mockRejectedValueOnce(new Error('no node')).mockResolvedValue(new Response(JSON.stringify(german)))
  vi.stubGlobal('fetch', fetch)
  catalogues.delete('de')
  await switchLanguage('en')
  expect(fetch).not.toHaveBeenCalled()
  expect([await switchLanguage('de'), currentLanguage(), fromNode('Try again.')]).toEqual([false, 'en', 'Try again.'])
  await switchLanguage('de')
  expect(fromNode('Try again.')).toBe('Noch einmal versuchen.')
  expect(fetch.mock.calls.flat()).toEqual(['/assets/words-de.json', '/assets/words-de.json'])
})

it('is asked wherever a problem is shown', () => {
  const sources = import.meta.glob<string>(['../**/*.{ts,tsx}', '!**/*.test.*'], { query: '?raw', import: 'default', eager: true })
  const raw = Object.entries(sources).filter(([, source]) => /(?<!fromNode\([\w.?]*)\bproblem\??\.(title|detail)/u.test(source)).map(([path]) => path)
  // These pass a problem on: as the message of an exception, and to a toast.
  expect(raw).toEqual(['../api/request.ts', '../state/session.ts'])
})

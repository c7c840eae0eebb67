import { afterEach, expect, it, vi } from 'vitest'
import type { NodeSentence, NodeValue } from '../api/types'
import { fullTime } from '../text/time'
import { catalogueOf, compile, readLocales } from './build/locales'
import { catalogues } from './catalogues'
import type { Catalogue } from './forms'
import { fromNode, problemText } from './fromNode'
import { switchLanguage } from './switch'
import { currentLanguage, setLanguage } from './words'

const german = catalogues.get('de') as Catalogue
const visible = (text: string) => text.replace(/[\u2066-\u2069]/gu, '')
const said = (code: string, ...values: NodeValue[]): NodeSentence => ({ code, values })
const stop = (sentence: NodeSentence) => ({ ...sentence, stop: true })
const number = (n: number) => ({ text: String(n), number: n })
const inLanguage = (language: string, ...coded: NodeSentence[]) => {
  if (!catalogues.has(language)) catalogues.set(language, catalogueOf(readLocales('locales'), language))
  vi.stubGlobal('navigator', { languages: ['de-DE'] })
  setLanguage(language)
  return fromNode('English', coded)
}

afterEach(() => {
  setLanguage('en')
  catalogues.set('de', german)
  vi.unstubAllGlobals()
})

it.each([
  [[said('The message is too long')], 'Die Nachricht ist zu lang'],
  [[stop(said('It has {n1} bytes, and the limit is {n2}', number(20000), number(16384))), stop(said('Send the message in parts'))], 'Sie hat 20.000 Bytes, erlaubt sind 16.384. Sende die Nachricht in Teilen.'],
  [[stop(said('Ask {1} to press Start chat', { text: 'Dr. A. Roy' }))], 'Bitte Dr. A. Roy, auf „Chat starten“ zu drücken.'],
  [[said('{1} is offline', { text: 'Try again' })], 'Try again ist offline'],
  [[stop(said('{1} is offline', { text: '$& {1}' }))], '$& {1} ist offline.'],
  [[said('{1} is offline', { text: 'Ann\n\u202EBo' })], 'Ann Bo ist offline'],
  [[said('All files together can take {1} here', { text: '1.5 GB', bytes: 1.5e9 })], 'Alle Dateien zusammen dürfen hier 1,5 GB belegen'],
  [[said('The p2p port {n1} is taken', number(40001))], 'Der P2P-Port 40001 ist belegt'],
  [[said('{1} cannot be used: {2}', { text: '/home/a.b' }, { text: '', words: [said('permission denied')] })], '/home/a.b ist nicht verwendbar: keine Berechtigung'],
  [[said('Waiting for {1}', { text: '', words: [said('{n1} of {2}', number(2), { text: '', list: ['Ann, Jr.', 'Bo', 'Cy'] })] })], 'Warten auf 2 von Ann, Jr., Bo und Cy'],
  [[stop(said('A later release says {1}', { text: 'this' })), stop(said('Try again'))], 'A later release says this. Noch einmal versuchen.'],
  [[said('constructor')], 'constructor'],
])('says %j in German', (coded, text) => expect(inLanguage('de', ...coded)).toBe(text))

it('writes a time as the page does', () => {
  const time = '2026-01-02T15:04:00Z'
  expect(inLanguage('de', said('It was valid until {1}', { text: '', time }))).toBe(`Er galt bis ${fullTime(time)}`)
})

it('keeps names and commands in one piece among Persian words, with Persian digits', () => {
  expect(inLanguage('fa', said('{1} is offline', { text: 'Ann (work)' }))).toBe('\u2066Ann (work)\u2069 آفلاین است')
  expect(inLanguage('fa', said('Start another profile with --profile NAME'))).toContain('\u2066--profile NAME\u2069')
  expect(inLanguage('fa', stop(said('Use at least {n1} characters', number(8))))).toBe('دست‌کم ۸ نویسه بنویسید.')
})

it('takes the plural form and the full stop of the language', () => {
  catalogues.set('ru', { texts: {}, sentences: { '{n1} files': compile('{n1, plural, one {# файл} few {# файла} other {# файлов}}') } })
  expect([2, 5, 21].map((n) => inLanguage('ru', said('{n1} files', number(n))))).toEqual(['2 файла', '5 файлов', '21 файл'])
  expect(inLanguage('zh-Hans', stop(said('Try again')))).toMatch(/[^.]。$/u)
})

it('translates every sentence, with any name in it', () => {
  for (const [code, forms] of Object.entries(german.sentences)) {
    const values = [...code.matchAll(/\{(n?)\d\}/gu)].map(([, isNumber]) => (isNumber === '' ? { text: 'J. R. (a+' } : number(7)))
    const wanted = (typeof forms === 'string' ? forms : forms.other).replace(/\{n\d(?::plain)?\}/gu, '7').replace(/\{\d\}/gu, 'J. R. (a+')
    expect(visible(inLanguage('de', said(code, ...values)))).toBe(wanted)
  }
})

it('shows the node’s own English', () => {
  expect(fromNode('It has 20000 bytes', [said('It has {n1} bytes', number(20000))])).toBe('It has 20000 bytes')
})

it('leaves the sentences of an older node or a stored problem in English, and translates the rest', () => {
  const english = 'The relay wants payment. It says: pay. Try again.'
  const coded = [stop(said('The relay wants payment')), stop(said('It says: {1}', { text: 'pay' })), stop(said('Try again'))]
  expect(fromNode(english, coded)).toBe(english)
  setLanguage('de')
  expect(fromNode(english, coded)).toBe('The relay wants payment. It says: pay. Noch einmal versuchen.')
})

it('leaves a text without codes as it is', () => {
  setLanguage('de')
  expect(problemText({ code: 'page', title: 'Try again', detail: 'Try again.' })).toBe('Try again. Try again.')
})

it('loads only the chosen language, and stays as it is without its file', async () => {
  const fetch = vi.fn().mockRejectedValueOnce(new Error('no node')).mockResolvedValue(new Response(JSON.stringify(german)))
  const again = () => fromNode('Try again.', [stop(said('Try again'))])
  vi.stubGlobal('fetch', fetch)
  catalogues.delete('de')
  await switchLanguage('en')
  expect(fetch).not.toHaveBeenCalled()
  expect([await switchLanguage('de'), currentLanguage(), again()]).toEqual([false, 'en', 'Try again.'])
  await switchLanguage('de')
  expect(again()).toBe('Noch einmal versuchen.')
  expect(fetch.mock.calls.flat()).toEqual(['/assets/words-de.json', '/assets/words-de.json'])
})

it('is asked wherever a problem is shown', () => {
  const sources = import.meta.glob<string>(['../**/*.{ts,tsx}', '!**/*.test.*', '!./fromNode.ts'], { query: '?raw', import: 'default', eager: true })
  const raw = Object.entries(sources).filter(([, source]) => /\bproblem\??\.(title|detail)/iu.test(source)).map(([path]) => path)
  expect(raw).toEqual(['../api/request.ts']) // the message of an exception
})

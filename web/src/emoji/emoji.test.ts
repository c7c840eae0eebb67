import { afterEach, expect, it } from 'vitest'
import { emojiRows, namesIn } from './build'
import { COMMON } from './common'
import { placeAfter, type Place } from './EmojiGrid'
import { recentEmoji, rememberEmoji, setSkinTone, toned, tonedSign } from './habits'
import { emojiCalled, findEmoji } from './search'
import { emojiOf } from './set'

const rows = emojiRows()
const sets = { en: emojiOf(rows, 'en'), de: emojiOf(rows, 'de', namesIn('de')), fa: emojiOf(rows, 'fa', namesIn('fa')) }

afterEach(() => localStorage.clear())

it('has the common emoji as keyboards type them', () => {
  expect(rows.length).toBeGreaterThan(1900)
  expect([...COMMON.keys()].filter((emoji) => !sets.en.some((one) => one.emoji === emoji))).toEqual([])
})

it.each([
  ['en', 'heart', '❤️'], ['en', 'cof', '☕'], ['en', 'flag germany', '🇩🇪'], ['en', '-1', '👎'], ['en', 'otter', '🦦'], ['en', '👋🏽', '👋🏽'],
  ['de', 'Herz', '❤️'], ['de', 'kaese', '🧀'], ['de', 'Deutschland', '🇩🇪'], ['de', 'giraffe', '🦒'], ['de', 'hedgehog', '🦔'],
  ['fa', 'قلب قرمز', '❤️'], ['fa', 'ايران', '🇮🇷'], ['fa', 'hedgehog', '🦔'],
] as const)('in %s, %j finds %s first', (language, typed, emoji) => expect(findEmoji(sets[language], typed)[0]?.emoji).toBe(emoji))

it('finds nothing for what is no name', () => expect(['xyzzy', '<i>', '(['].flatMap((typed) => findEmoji(sets.de, typed))).toEqual([]))

it('gives the chosen skin tone to what has a skin', () => {
  setSkinTone(3)
  expect(['thumbsup', 'handshake', 'woman_technologist', 'otter'].flatMap((code) => emojiCalled(sets.en, code) ?? []).map((one) => toned(one))).toEqual(['👍🏽', '🤝🏽', '👩🏽‍💻', '🦦'])
  expect(['🙏', '🎉'].map(tonedSign)).toEqual(['🙏🏽', '🎉'])
})

it('remembers the last sixteen, each once', () => {
  const used = [...COMMON.keys()].slice(0, 20)
  for (const emoji of [...used, ...used.slice(10, 11)]) rememberEmoji(emoji)
  expect(recentEmoji()).toEqual([used[10], ...used.toReversed().filter((emoji) => emoji !== used[10])].slice(0, 16))
})

it.each<[string, Place, Place | undefined]>([
  ['ArrowRight', [0, 5], [1, 0]], ['ArrowLeft', [1, 0], [0, 5]], ['ArrowLeft', [0, 0], [0, 0]], ['ArrowDown', [0, 3], [0, 5]], ['ArrowDown', [0, 5], [1, 1]],
  ['ArrowDown', [1, 2], [1, 2]], ['ArrowUp', [1, 2], [0, 5]], ['ArrowUp', [0, 2], undefined], ['PageDown', [0, 2], [1, 0]], ['End', [0, 0], [1, 2]],
])('%s leads from %j to %j', (key, from, to) => expect(placeAfter(key, from, [6, 3], 4)).toEqual(to))

it.each([['es', 'gato'], ['fr', 'chat'], ['pt', 'gato'], ['ru', 'кошка'], ['zh-Hans', '猫'], ['ar', 'قطة'], ['hi', 'बिल्ली'], ['xx', undefined]])(
  'names the cat in %s', (language, name) => expect(namesIn(language)['🐈']?.[0]).toBe(name))

import { expect, it } from 'vitest'
import type { Chat } from '../api/types'
import { after, chat, live, member, message, node } from '../testing/samples'
import { displayName, displayNames, Namesakes } from '../text/namesakes'
import { chatTitle, everybody, invitationAnew, wholeTitle } from './directory'
import { reduce } from './reduce'

const person = (id: string, name: string) => member(id, { account: id, name })
const [me, first, second] = [member('alice'), person('1111aa', 'Anna'), person('2222bb', 'anna')]
const roomsOf = (...chats: Chat[]) => after(chat(), { type: 'opened', node, chats, asOf: 0, at: 0 }).rooms

it.each([
  ['Anna', 'Anna'], ['Anna', 'ANNA'], ['José', 'Jose\u0301'], ['Anna', 'Аnnа'], ['Ali', 'AIi'], ['Weiß', 'WEISS'], ['Anna', 'Ａｎｎａ'], ['Ben Lee', 'Ben\u00A0 Lee'],
  ['علی', 'علي'], ['کمال', 'كمال'], ['علی\u200Cرضا', 'علی رضا'], ['한솔', '한솔'.normalize('NFD')], ['O’Neil', "O'Neil"], ['Anna', 'Anna · 1111'],
])('tells %s from %s', (one, other) => {
  const all = new Namesakes([['1111aa', one], ['2222bb', other], ['3333cc', 'Zoe']])
  expect([all.tag('1111aa', one), all.tag('2222bb', other), all.tag('3333cc', 'Zoe')]).toEqual([' · 1111', ' · 2222', ''])
})

it('shows as much of two ids as tells them apart', () => {
  expect(new Namesakes([['1111aab', 'Anna'], ['1111abb', 'Anna']]).label('1111aab', 'Anna')).toBe('Anna · 1111aa')
})

it('tells somebody who has left from a member', () => {
  expect(displayName(displayNames([first]), { device: 'gone', account: '9999zz', name: 'Anna' })).toBe('Anna · 9999')
})

it('gives a person the same label in every chat, and tells chats apart', () => {
  const chats = [
    chat({ id: 'aaaa1', untitled: true, title: 'Anna', members: [me, first] }),
    chat({ id: 'bbbb1', untitled: true, title: 'anna', members: [me], invited: [second] }),
    chat({ id: 'cccc1', title: 'Family' }), chat({ id: 'dddd1', title: 'FAMILY' }), chat({ id: 'eeee1', title: 'Hike' }),
  ]
  const rooms = roomsOf(...chats)
  expect(chats.map((each) => chatTitle(rooms, each))).toEqual(['Anna · 1111', 'anna · 2222', 'Family · cccc', 'FAMILY · dddd', 'Hike'])
  expect(displayName(displayNames([me, first], everybody(rooms)), first)).toBe('Anna · 1111')
})

it('does not compare names again for a message', () => {
  const state = after(chat())
  expect(everybody(reduce(state, live({ type: 'message', message: message('bob', 1) })).rooms)).toBe(everybody(state.rooms))
})

it('knows an empty chat by its field, whatever the node calls it', () => {
  const empty = chat({ title: 'Any words', untitled: true, empty: true, members: [me] })
  expect(chatTitle(roomsOf(empty), empty)).toBe('Empty chat')
})

it('marks a new start of a group until it is accepted, and then the old group', () => {
  const old = chat({ id: 'aaaa1', title: 'Family', members: [me, first] })
  const fresh = chat({ id: 'bbbb2', title: 'Family', members: [me, first], anew: { chat: old.id } })
  const titles = (...chats: Chat[]) => chats.map((one) => chatTitle(roomsOf(...chats), one))
  const [byMember, byStranger] = [{ ...fresh, request: first }, { ...fresh, request: second }]
  expect(titles(old, byMember)).toEqual(['Family', 'Family (new)'])
  expect(titles(old, byStranger)).toEqual(['Family · aaaa', 'Family · bbbb'])
  expect(titles({ ...old, successor: fresh.id }, fresh)).toEqual(['Family (old)', 'Family'])
  expect([byMember, byStranger].map((one) => invitationAnew(roomsOf(old, one), old)?.id)).toEqual([fresh.id, undefined])
})

it('has the whole of a long title', () => {
  const long = chat({ title: `${'Parents '.repeat(10)}$& co` })
  expect(wholeTitle(roomsOf(long), long)).toBe(long.title)
})

import { act, cleanup, screen } from '@testing-library/react'
import type { ReactNode } from 'react'
import { afterEach, beforeEach, expect, it, vi } from 'vitest'
import type { Chat, Join, Node } from '../api/types'
import { draw } from '../testing/draw'
import { chat, member, node, roomOf } from '../testing/samples'
import { JoinProgress } from '../welcome/JoinProgress'
import { BEHIND_MS, POSTING_MS, StatusLine } from '../status/StatusLine'
import { mailedSign } from './signs'
import { ChatStaleness, ListStaleness, STALE_AFTER_MS } from './Staleness'
import { ANSWER_MS } from './useJoinSign'

beforeEach(() => void vi.useFakeTimers())
afterEach(() => {
  cleanup()
  vi.restoreAllMocks()
  vi.useRealTimers()
})

const IN_BROWSER: Node = { ...node, capabilities: [] }
const settings = { dht: false, port_mapping: false, dht_fixed: false, port_mapping_fixed: false, mailboxes: true, mailboxes_asked: true }
const apart = (more: Partial<Chat>, isOnline = false) => chat({ mailbox: true, members: [member('alice'), member('bob', { online: isOnline })], ...more })
const show = (part: ReactNode, on: Node, ...chats: Chat[]) => draw(part, { type: 'opened', node: on, chats, asOf: 0, at: 0 }, { type: 'network', settings })
const pass = (ms: number) => act(() => void vi.advanceTimersByTime(ms))

it.each<[string, Node, Chat, string]>([
  ['a browser without a relay', IN_BROWSER, apart({ mail: 'unreachable' }), 'No connection'],
  ['an installed member without a relay', node, apart({ mail: 'unreachable' }), 'No connection'],
  ['a member who is still reading', node, apart({ mail: 'updating' }), 'Updating…'],
  ['a member who is connected to another', node, apart({ mail: 'unreachable' }, true), ''],
  ['a member who has read everything', IN_BROWSER, apart({}), ''],
])('tells %s how current the chat and the list are, after a moment', (_, on, shown, words) => {
  const { container } = show(<><h1><ListStaleness /></h1><p><ChatStaleness chat={shown}>2 members</ChatStaleness></p></>, on, shown)
  expect(container.textContent).toBe('2 members')
  pass(STALE_AFTER_MS)
  expect([...container.children].map((part) => part.textContent)).toEqual([words, words || '2 members'])
})

const servedBy = (origin: string, id = 'c1') => {
  const server = member('server', { keeper: true, online: false, server: { keeper: 'server', origin, serves_app: true, in_use: true } })
  return apart({ id, mail: 'unreachable', members: [...apart({}).members, server] })
}

it.each([
  ['https://chat.example.org', true, 'chat.example.org does not answer'],
  ['https://chat.example.org', false, 'You are offline'],
  ['http://localhost:8080', false, 'localhost:8080 does not answer'],
])('says why %s is out of reach if onLine is %s', (origin, isOnline, words) => {
  vi.spyOn(navigator, 'onLine', 'get').mockReturnValue(isOnline)
  show(<><ListStaleness /><ChatStaleness chat={servedBy(origin)}>2 members</ChatStaleness></>, IN_BROWSER, servedBy(origin))
  pass(STALE_AFTER_MS)
  expect(screen.getAllByRole('status').map((sign) => sign.textContent)).toEqual([words, words])
})

it('blames the server only while the network is there', () => {
  const { container } = show(<ListStaleness />, node, servedBy('https://chat.example.org'))
  pass(STALE_AFTER_MS)
  act(() => void dispatchEvent(new Event('offline')))
  expect(container.textContent).toBe('You are offline')
  act(() => void dispatchEvent(new Event('online')))
  expect(container.textContent).toBe('chat.example.org does not answer')
})

it('names no server in the list if several do not answer', () => {
  const { container } = show(<ListStaleness />, IN_BROWSER, servedBy('https://a.example.org'), servedBy('https://b.example.org', 'c2'))
  pass(STALE_AFTER_MS)
  expect(container.textContent).toBe('No connection')
})

it('does not call the whole list disconnected for one chat’s dead servers', () => {
  const { container } = show(<ListStaleness />, IN_BROWSER, apart({ mail: 'unreachable' }), apart({ id: 'c2' }))
  pass(STALE_AFTER_MS)
  expect(container.textContent).toBe('')
})

it('asks to stay while the mailbox lacks a message that only some have', () => {
  const { session, draw: redraw } = show(null, node, apart({ status: { cause: 'partly_posted' } }, true))
  redraw(<StatusLine room={roomOf(session.store.get())} names={new Map()} />)
  expect(screen.getByRole('status').textContent).toBe('')
  pass(POSTING_MS)
  expect(screen.getByRole('status').textContent).toBe('Not sent to everybody yet. Keep DeMes open.')
})

it.each([['known', 'Some messages are missing.'], ['possible', 'messages may be missing']] as const)('says that a chat is behind: %s', (behind, words) => {
  const { session, draw: redraw } = show(null, node, apart({ behind, status: { cause: 'behind' } }))
  redraw(<StatusLine room={roomOf(session.store.get())} names={new Map()} />)
  pass(BEHIND_MS)
  expect(screen.getByRole('status').textContent).toContain(words)
})

it('promises nothing for what is written while behind', () => {
  expect(mailedSign(apart({ behind: 'known' }))).toContain('only after your next visit')
})

it('mentions a long absence only if nobody else reads', () => {
  const members = [member('alice'), member('bob', { no_mailbox: true, long_away: true })]
  expect(mailedSign(apart({ members, status: { cause: 'mailed', can_close: true } }))).toMatch(/^Nothing has come from .* You can close DeMes\.$/)
  expect(mailedSign(apart({ members: [...members, member('carol')] }))).toMatch(/^Waiting for/)
})

it('gives a member who is online time to answer, before it sends a guest away', () => {
  const problem = { code: 'unreachable', title: 'Your request is in the mailbox', detail: 'You will join when Ana next opens DeMes.' }
  const join: Join = { join: 'j', state: 'connecting', mailed: true, problem, tried: [] }
  show(<JoinProgress join={join} />, IN_BROWSER)
  expect(screen.getByRole('status').textContent).toBe('Asking to join…Waiting for a member to let you in.')
  pass(ANSWER_MS)
  expect(screen.getByRole('status').textContent).toBe(problem.title + problem.detail)
})

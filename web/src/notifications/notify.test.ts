import { expect, it } from 'vitest'
import type { LiveEvent } from '../api/types'
import { after, change, chat, live, message } from '../testing/samples'
import { notificationIn } from './notify'

const told = message('bob', 9, { text: '**hello**', tree: [{ kind: 'paragraph', children: [{ kind: 'bold', children: [{ kind: 'text', text: 'hello' }] }] }] })
const notify = (text: string, id: string): LiveEvent => ({
  type: 'notify', seq: 9, run: 'r1', chat: 'c1', detail: { title: 'Hike', from: 'bob', text, message: id, mention: false, count: 1 },
})
const state = after(chat(), live({ type: 'message', message: told }))

it('tells what the node wants to be told', () => {
  expect(notificationIn(state, notify('hello', told.id))).toEqual({ chat: 'c1', title: 'Hike', body: 'bob: hello' })
  expect(notificationIn(state, notify('another', 'dev-bob/8'))?.body).toBe('bob: another')
})

it('does not repeat the name in a private chat', () => {
  const ofTwo = after(chat({ untitled: true, members: chat().members.slice(0, 2) }))
  expect(notificationIn(ofTwo, notify('ring me', told.id))?.body).toBe('ring me')
})

it('is silent about a message by itself: the node knows what its user wants', () => {
  expect(notificationIn(state, { type: 'message', seq: 9, run: 'r1', chat: 'c1', message: told })).toBeNull()
})

it('tells of a new member', () => {
  const detail = { title: 'Hike', from: 'dora', text: 'joined the chat', message: '', mention: false, count: 1, change: change(0) }
  expect(notificationIn(state, { type: 'notify', seq: 9, run: 'r1', chat: 'c1', detail })?.body).toBe('dora joined')
})

it('keeps the text of a disappearing message from the system', () => {
  const detail = { title: 'Hike', from: 'bob', text: 'hello', message: told.id, mention: false, count: 1, disappears: true }
  expect(notificationIn(state, { type: 'notify', seq: 9, run: 'r1', chat: 'c1', detail })?.body).toBe('bob: Disappearing message')
})

it.each([
  [{ kind: 'photo', text: 'photo', uncaptioned: 1 }, 'Hike', 'bob: 📷 Photo'],
  [{ kind: 'photo', text: '3 photos', uncaptioned: 3 }, 'Hike', 'bob: 📷 3 photos'],
  [{ kind: 'voice', text: 'voice message', uncaptioned: 1, duration_ms: 66_600 }, 'Hike', 'bob: 🎤 Voice message (1:07)'],
  [{ kind: 'poll', text: 'Lunch?' }, 'Hike', 'bob: 📊 Lunch?'],
  [{ kind: 'file', text: 'plan.txt' }, 'Hike', 'bob: 📎 plan.txt'],
  [{ text: 'bye', count: 3 }, 'Hike', '3 new messages, the last one from bob: bye'],
  [{ hidden: true }, 'Hike', 'bob: New message'],
  [{ hidden: true, title: '', from: '' }, 'DeMes', 'New message'],
] as const)('says what a message brings, unless that is hidden: %j', (more, title, body) => {
  const detail = { title: 'Hike', from: 'bob', text: '', message: told.id, mention: false, count: 1, ...more }
  expect(notificationIn(state, { type: 'notify', seq: 9, run: 'r1', chat: 'c1', detail })).toEqual({ chat: 'c1', title, body })
})

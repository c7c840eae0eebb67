import { expect, it } from 'vitest'
import type { LiveEvent } from '../api/types'
import { after, change, chat, live, message } from '../testing/samples'
import { notificationIn } from './notify'

const told = message('bob', 9, { text: '**hello**', tree: [{ kind: 'paragraph', children: [{ kind: 'bold', children: [{ kind: 'text', text: 'hello' }] }] }] })
const notify = (text: string, id: string): LiveEvent => ({
  type: 'notify', seq: 9, run: 'r1', chat: 'c1', detail: { title: 'Hike', from: 'bob', text, message: id, mention: false, count: 1 },
})
const state = after(chat(), live({ type: 'message', message: told }))

it('tells what the node wants to be told, without the marks', () => {
  expect(notificationIn(state, notify('**hello**', told.id))).toEqual({ chat: 'c1', title: 'Hike', body: 'bob: hello' })
  expect(notificationIn(state, notify('another', 'dev-bob/8'))?.body).toBe('bob: another')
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

it('says what a message without a caption brings', () => {
  const photo = message('bob', 9, { text: '', files: [{ id: 'f', name: 'IMG_1.jpg', type: 'image/jpeg', size: 1, here: false, copies: 1 }] })
  expect(notificationIn(after(chat(), live({ type: 'message', message: photo })), notify('photo', photo.id))?.body).toBe('bob: photo')
})

import { expect, it } from 'vitest'
import type { Message } from '../api/types'
import { after, chat, loaded, roomOf, settled } from '../testing/samples'
import { readInThread } from './reading'

const root = settled('alice', 1, 1)
const reply = (author: string, position: number): Message => ({ ...settled(author, position, position), reply_to: root.id })

/** Returns how far one has read who sees the thread up to its message number `last`. */
function read(messages: Message[], last = -1): number {
  const replies = messages.filter((message) => message === root || message.reply_to === root.id)
  const room = roomOf(after(
    chat({ position: messages.length, desk: { unread: messages.length - 1, read_position: 1, notify: 'all' } }), loaded(...messages),
    { type: 'thread', chat: 'c1', from: root }, { type: 'thread loaded', chat: 'c1', from: root.id, id: root.id, messages: replies },
  ))
  return readInThread(room, root.id, replies.at(last)?.id)
}

it('counts the replies on the screen as read, and passes the user’s own messages', () => {
  expect(read([root, reply('bob', 2), settled('alice', 3, 3), reply('carol', 4)])).toBe(4)
  expect(read([root, reply('bob', 2), reply('carol', 3)], 1)).toBe(2)
})

it('stops before an unread message outside the thread', () => expect(read([root, reply('bob', 2), settled('carol', 3, 3), reply('bob', 4)])).toBe(2))

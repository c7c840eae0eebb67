import { afterEach, expect, it, vi } from 'vitest'
import { Api } from '../api/client'
import { httpTransport } from '../api/http'
import { ApiError, unreachable } from '../api/request'
import type { LiveListener } from '../api/transport'
import type { LiveEvent } from '../api/types'
import { chat, node, settled } from '../testing/samples'
import { Connection } from './connection'
import { sortedRooms } from './state'
import { Store } from './store'

afterEach(() => void vi.useRealTimers())

it('opens no socket while the node is gone, and one soon after it is back', async () => {
  vi.useFakeTimers()
  let [running, sockets] = [false, 0]
  const live: Api['live'] = (_since, { closed }) => {
    sockets++
    if (!running) setTimeout(closed)
    return () => undefined
  }
  const answer = () => (running ? Promise.resolve({}) : Promise.reject(new ApiError(unreachable())))
  const api = Object.defineProperties(new Api(httpTransport('token')), { live: { value: live }, node: { value: answer } })
  const connection = new Connection(new Store(), api, { opened: vi.fn(), event: vi.fn(), passphrase: vi.fn(), locked: vi.fn() })
  await vi.advanceTimersByTimeAsync(600_000)
  expect(sockets).toBe(1)
  running = true
  await vi.advanceTimersByTimeAsync(5_000)
  expect(sockets).toBe(2)
  connection.close()
})

it('holds back what the node reports until the page has its first list of chats', async () => {
  let [socket, answer] = [null as LiveListener | null, () => {}]
  const live: Api['live'] = (_since, listener) => {
    socket = listener
    return () => undefined
  }
  const [store, early] = [new Store(), settled('bob', 1, 1)]
  const list = { type: 'opened', node, chats: [chat(), chat({ id: 'c2' }), chat({ id: 'c3' })], asOf: 0, at: 5_000 } as const
  const previews = [{ chat: 'c3', at: new Date(3_000).toISOString() }, { chat: 'c2', at: new Date(2_000).toISOString() }, { chat: 'c1', at: new Date(1_000).toISOString() }]
  const connection = new Connection(store, Object.defineProperty(new Api(httpTransport('token')), 'live', { value: live }), {
    opened: () => new Promise<void>((done) => { answer = done }).then(() => store.dispatch({ ...list, chats: [...list.chats], previews })),
    event: (event) => store.dispatch({ type: 'live', event, at: 6_000 }),
    passphrase: vi.fn(),
    locked: vi.fn(),
  })
  socket?.opened()
  socket?.event({ type: 'latency', run: 'r', seq: 1, chat: 'c2', detail: chat({ id: 'c2' }) } as LiveEvent)
  socket?.event({ type: 'settled', run: 'r', seq: 2, chat: 'c1', messages: [early] } as LiveEvent)
  answer()
  await vi.waitFor(() => expect(sortedRooms(store.get().rooms).map((room) => [room.chat.id, room.last?.id])).toEqual([['c1', early.id], ['c3', undefined], ['c2', undefined]]), 10_000)
  connection.close()
})

import { afterEach, beforeEach, expect, it, vi } from 'vitest'
import { chat, live, message, node } from '../testing/samples'
import { Store } from './store'

beforeEach(() => void vi.useFakeTimers())
afterEach(() => void vi.useRealTimers())

function watched() {
  const store = new Store()
  store.dispatch({ type: 'opened', node, chats: [chat()], asOf: 0, at: 0 })
  const listener = vi.fn()
  store.subscribe(listener)
  return { store, listener }
}

it('announces live events that arrive together once', () => {
  const { store, listener } = watched()
  for (let n = 1; n <= 300; n++) store.dispatch(live({ type: 'message', message: message('bob', n) }))
  expect(listener).not.toHaveBeenCalled()
  vi.advanceTimersByTime(1_000)
  expect(listener).toHaveBeenCalledOnce()
})

it('announces a message after a pause without delay, and collects those that follow it', () => {
  const { store, listener } = watched()
  const receive = (n: number) => {
    store.dispatch(live({ type: 'message', message: message('bob', n) }))
    vi.advanceTimersByTime(1)
  }
  for (let n = 1; n <= 10; n++) receive(n)
  expect(listener).toHaveBeenCalledOnce()
  vi.advanceTimersByTime(1_000)
  expect(listener).toHaveBeenCalledTimes(2)
  receive(11)
  expect(listener).toHaveBeenCalledTimes(3)
})

it('announces what the user does right away, with the live events before it', () => {
  const { store, listener } = watched()
  store.dispatch(live({ type: 'message', message: message('bob', 1) }))
  store.dispatch({ type: 'selected', chat: 'c1' })
  expect(listener).toHaveBeenCalledOnce()
  vi.advanceTimersByTime(1_000)
  expect(listener).toHaveBeenCalledOnce()
})

import { expect, it, vi } from 'vitest'
import type { Api } from '../api/client'
import type { Change } from '../api/types'
import { change, chat, live, node, settled } from '../testing/samples'
import { Pages } from './pages'
import { Store } from './store'

const LONG = 5_000

/** A node with a long chat. Each request waits until its answer is called. */
function slowNode() {
  const answers: (() => void)[] = []
  const messages = (_: string, { after = 0, before = LONG + 1, limit = 0 }) =>
    new Promise((resolve) => {
      const all = Array.from({ length: Math.min(limit, before - after - 1) }, (__, at) => settled('bob', after + at + 1, after + at + 1))
      answers.push(() => resolve({ messages: all, head: { generation: 1, position: LONG, hash: '' } }))
    })
  return { api: { messages, changes: () => Promise.resolve({ changes: [] }) } as unknown as Api, answerNewest: () => answers.pop()?.() }
}

async function open(position: number) {
  const store = new Store()
  store.dispatch({ type: 'opened', node, chats: [chat({ position: LONG })], asOf: 0, at: 0 })
  const slow = slowNode()
  const pages = new Pages(store, () => slow.api)
  const around = (at: number) => {
    const done = pages.load('c1', 'around', at)
    slow.answerNewest()
    return done
  }
  await around(position)
  const positions = () => (store.get().rooms['c1']?.messages ?? []).map((message) => message.position ?? 0)
  return { pages, slow, around, positions }
}

it('adds the messages before the window', async () => {
  const { pages, slow, positions } = await open(3_000)
  const first = positions()[0] ?? 0
  const older = pages.load('c1', 'older')
  slow.answerNewest()
  await older
  expect(positions()[0]).toBe(first - 100)
})

it.each(['older', 'newer'] as const)('drops %s messages that arrive after the user has jumped elsewhere', async (where) => {
  const { pages, slow, around, positions } = await open(3_000)
  const late = pages.load('c1', where)
  await around(1_000)
  slow.answerNewest()
  await late
  const all = positions()
  expect((all.at(-1) ?? 0) - (all[0] ?? 0)).toBe(all.length - 1)
})

it('shows a message that arrives during a jump from the past to the end', async () => {
  const store = new Store()
  const [old, known, sent] = [settled('bob', 1, 1), settled('bob', 2, LONG), settled('alice', 1, LONG + 1)]
  const messages = vi.fn().mockResolvedValueOnce({ messages: [old] }).mockResolvedValueOnce({ messages: [known] }).mockResolvedValue({ messages: [known, sent] })
  const pages = new Pages(store, () => ({ messages, changes: () => Promise.resolve({ changes: [] }) }) as unknown as Api)
  store.dispatch({ type: 'opened', node, chats: [chat({ position: LONG })], asOf: 0, at: 0 })
  await pages.load('c1', 'around', 1)
  const jump = pages.load('c1', 'latest')
  store.dispatch(live({ type: 'message', message: sent }))
  await jump
  expect(store.get().rooms['c1']).toMatchObject({ messages: [known, sent], last: sent })
})

it('keeps the changes of the latest request, whichever answer comes last', async () => {
  const store = new Store()
  store.dispatch({ type: 'opened', node, chats: [chat()], asOf: 0, at: 0 })
  const answers: ((answer: { changes: Change[] }) => void)[] = []
  const pages = new Pages(store, () => ({ changes: () => new Promise((resolve) => void answers.push(resolve)) }) as unknown as Api)
  const requests = [pages.loadChanges('c1'), pages.loadChanges('c1')]
  answers[1]?.({ changes: [change(0), change(1)] })
  answers[0]?.({ changes: [change(0)] })
  await Promise.all(requests)
  expect(store.get().rooms['c1']?.changes).toHaveLength(2)
})

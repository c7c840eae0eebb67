import { expect, it, vi } from 'vitest'
import type { Api } from '../api/client'
import { ApiError } from '../api/request'
import { chat, node } from '../testing/samples'
import { Session } from './session'
import { Store } from './store'

const problem = { code: 'storage', title: 'The chat cannot be read', detail: '', status: 500 }

it('says once why the messages of the selected chat do not come, and again when it is selected anew', async () => {
  const store = new Store()
  const messages = vi.fn<() => Promise<never>>(() => Promise.reject(new ApiError(problem)))
  vi.spyOn(new Session(store), 'api', 'get').mockReturnValue({ messages, changes: () => Promise.resolve({ changes: [] }) } as unknown as Api)
  store.dispatch({ type: 'opened', node, chats: [chat()], asOf: 0, at: 0 })
  store.dispatch({ type: 'selected', chat: 'c1' })
  await vi.waitFor(() => expect(store.get().toasts.map(({ title }) => title)).toEqual([problem.title]), 10_000)
  store.dispatch({ type: 'connection', to: 'open', at: 0 })
  expect(messages).toHaveBeenCalledTimes(1)
  store.dispatch({ type: 'selected', chat: null })
  store.dispatch({ type: 'selected', chat: 'c1' })
  expect(messages).toHaveBeenCalledTimes(2)
})

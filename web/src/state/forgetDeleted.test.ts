import { expect, it, vi } from 'vitest'
import { chat, live, node } from '../testing/samples'
import { forgetDeleted } from './forgetDeleted'
import { storedDraft, storedOutbox, storedReads } from './storage'
import { Store } from './store'

it('leaves nothing of a deleted chat in the page or in the browser', async () => {
  const store = new Store()
  forgetDeleted(store, () => undefined)
  store.dispatch({ type: 'opened', node, chats: [chat(), chat({ id: 'c2' })], asOf: 0, at: 0 })
  store.dispatch({ type: 'selected', chat: 'c1' })
  storedDraft.set('c1', 'unsaid')
  storedOutbox.set(node.device, 'c1', [{ key: 'k', text: 'unsent', at: '', sending: false }])
  storedReads.set(node.device, { c1: 1, c2: 2 })
  store.dispatch(live({ type: 'deleted' }))
  await vi.waitFor(() => expect(storedDraft.get('c1')).toBeNull(), 10_000)
  expect([Object.keys(store.get().rooms), store.get().selected]).toEqual([['c2'], null])
  expect([storedDraft.get('c1'), storedOutbox.get(node.device, 'c1'), storedReads.get(node.device)]).toEqual([null, [], { c2: 2 }])
})

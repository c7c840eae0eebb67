import { expect, it } from 'vitest'
import { chat, live, node } from '../testing/samples'
import { openFirstChat, openWantedChat } from './opening'
import { Store } from './store'

it.each([[['c1'], ['c1']], [['c1', 'c2'], []]])('of the chats %j opens %j, also if news of one comes before the list', (ids, wanted) => {
  const [store, opened] = [new Store(), [] as string[]]
  openFirstChat(store, (id) => opened.push(id))
  store.dispatch(live({ type: 'members', detail: chat() }))
  store.dispatch({ type: 'opened', node, chats: ids.map((id) => chat({ id })), asOf: 0, at: 0 })
  expect(opened).toEqual(wanted)
})

/** Returns a page that shows c1, on which the user has tapped a notification of c2. That is not there yet. */
function tapped() {
  const store = new Store()
  const select = (id: string | null) => store.dispatch({ type: 'selected', chat: id })
  const has = (...ids: string[]) => store.dispatch({ type: 'opened', node, chats: ids.map((id) => chat({ id })), asOf: 0, at: 0 })
  const joins = () => store.dispatch({ type: 'joins', joins: [{ join: 'j1', chat: 'c2', state: 'connecting', tried: [] }] })
  openWantedChat(store, select)
  has('c1')
  select('c1')
  store.dispatch({ type: 'lasting', change: { wantedChat: 'c2' } })
  return { select, has, joins, selected: () => store.get().selected }
}

it('shows the list while a wanted chat is being joined, and opens the chat when it arrives', () => {
  const page = tapped()
  expect(page.selected()).toBe('c1')
  page.joins()
  expect(page.selected()).toBeNull()
  page.has('c1', 'c2')
  expect(page.selected()).toBe('c2')
})

it('stays in a chat that the user has opened meanwhile', () => {
  const page = tapped()
  page.joins()
  page.select('c1')
  page.has('c1', 'c2')
  expect(page.selected()).toBe('c1')
})

import { expect, it } from 'vitest'
import { chat, live, node } from '../testing/samples'
import { openFirstChat } from './opening'
import { Store } from './store'

it.each([[['c1'], ['c1']], [['c1', 'c2'], []]])('of the chats %j opens %j, also if news of one comes before the list', (ids, wanted) => {
  const [store, opened] = [new Store(), [] as string[]]
  openFirstChat(store, (id) => opened.push(id))
  store.dispatch(live({ type: 'members', detail: chat() }))
  store.dispatch({ type: 'opened', node, chats: ids.map((id) => chat({ id })), asOf: 0, at: 0 })
  expect(opened).toEqual(wanted)
})

import { readFileSync } from 'node:fs'
import { expect, it, vi } from 'vitest'
import type { Chat } from '../api/types'
import { openWantedChat } from '../state/opening'
import { Store } from '../state/store'
import { chat, node } from '../testing/samples'
import { hasChosenBrowser, openOrOffer, rememberChoice } from './returning'

const { links } = JSON.parse(readFileSync('../spec/vectors/links.json', 'utf8')) as { links: Record<'ana' | 'persian', { link: string; chat: string }> }
const { link, chat: id } = links.ana

/** Opens the link before the node has listed its chats. */
function tap(chats: Chat[]) {
  const [store, select] = [new Store(), vi.fn()]
  openWantedChat(store, select)
  openOrOffer(store, link)
  store.dispatch({ type: 'opened', node, chats, asOf: 0, at: 0 })
  return { selected: select.mock.calls, offered: store.get().invitedBy }
}

it('opens the chat for a member who taps its link again', () => {
  expect(tap([chat(), chat({ id })])).toEqual({ selected: [[id]], offered: null })
})

it.each<[string, Chat]>([
  ['is in other chats', chat()],
  ['has left', chat({ id, phase: 'left' })],
  ['was removed', chat({ id, phase: 'removed' })],
  ['needs a new invite', chat({ id, apart: { step: 'ask_invite', people: [] } })],
])('offers the link to a user who %s', (_, known) => expect(tap([known])).toEqual({ selected: [], offered: link }))

it('remembers the choice of this browser for every link of a chat', async () => {
  expect(await hasChosenBrowser(link)).toBe(false)
  await rememberChoice(link)
  expect(await hasChosenBrowser(links.persian.link)).toBe(true)
})

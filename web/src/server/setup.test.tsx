import { act, cleanup, fireEvent, screen } from '@testing-library/react'
import type { ReactNode } from 'react'
import { afterEach, expect, it, vi } from 'vitest'
import type { Api } from '../api/client'
import type { NetworkSettings } from '../api/types'
import { askAboutHomeServer, mayGetHomeServer } from '../state/homeServer'
import { draw } from '../testing/draw'
import { chat, member, node } from '../testing/samples'
import { SetupDialog } from '../webapp/SetupDialog'
import { AddServer } from './AddServer'
import { Dependents } from './Dependents'
import { HomeServerQuestion } from './HomeServer'
import { ServerRequestLine } from './ServerRequestLine'

afterEach(cleanup)

const SERVER = { keeper: 'dev-kim', origin: 'https://chat.example.org', serves_app: true, in_use: true }
const FAMILY = chat({ mailbox: true, own_mailbox: true, members: [member('alice', { role: 'founder' })] })
const press = (name: string) => act(async () => void fireEvent.click(screen.getByRole('button', { name })))

async function show(part: ReactNode, api: Partial<Api>, shown = FAMILY) {
  const drawn = draw(null, { type: 'opened', node, chats: [shown], asOf: 0, at: 0 }, { type: 'network', settings: { mailboxes: false } as NetworkSettings })
  vi.spyOn(drawn.session, 'api', 'get').mockReturnValue({ homeServer: async () => ({}), ...api } as Api)
  vi.spyOn(drawn.session, 'refetch').mockResolvedValue()
  vi.spyOn(drawn.session, 'select').mockReturnValue()
  await act(async () => drawn.draw(part))
  return drawn.session
}

it.each([['Use this server', 1], ['Not for this chat', 0]])('says what the server sees, and stores only a yes: %s', async (label, stored) => {
  const api = { homeServer: async () => ({ server: { ...SERVER, chat: FAMILY.id, title: 'Family' } }), answerHomeServer: vi.fn(async () => ({})) }
  const session = await show(<HomeServerQuestion />, api)
  const asked = askAboutHomeServer(session)
  expect((await screen.findByRole('dialog')).textContent).toMatch(/who is in each chat.*could take the keys/u)
  await press(label)
  expect(await asked).toBe(true)
  expect(api.answerHomeServer).toHaveBeenCalledTimes(stored)
})

it('asks about the server also before the node has told its network settings', async () => {
  const { session } = draw(<HomeServerQuestion />, { type: 'opened', node, chats: [FAMILY], asOf: 0, at: 0 })
  const api: Partial<Api> = { homeServer: async () => ({ server: { ...SERVER, chat: FAMILY.id, title: 'Family' } }) }
  vi.spyOn(session, 'api', 'get').mockReturnValue(api as Api)
  expect(mayGetHomeServer(session.store.get(), '', ['acc-bob'])).toBe(true)
  const asked = askAboutHomeServer(session)
  await screen.findByRole('dialog')
  await press('Not for this chat')
  expect(await asked).toBe(true)
})

it('names the server of a pasted link before it adds it', async () => {
  const api = { checkSetupLink: async () => SERVER, addServer: vi.fn(async () => FAMILY) }
  await show(<AddServer chat={FAMILY} />, api)
  fireEvent.change(screen.getByLabelText('Setup link'), { target: { value: 'LINK' } })
  await press('Continue')
  expect(document.body.textContent).toMatch(/chat\.example\.org.*could take the keys/u)
  expect(api.addServer).not.toHaveBeenCalled()
  await press('Use this server')
  expect(api.addServer).toHaveBeenCalledExactlyOnceWith(FAMILY.id, 'LINK')
})

it.each([[location.origin, 1], [SERVER.origin, 0]])('starts a newcomer’s chat unasked only at the page’s own server: %s', async (origin, started) => {
  const api = { checkSetupLink: async () => ({ ...SERVER, origin }), createChat: async () => FAMILY, addServer: vi.fn(async () => FAMILY) }
  await show(<SetupDialog link="LINK" title="Family" />, api)
  expect(api.addServer).toHaveBeenCalledTimes(started)
})

it('starts a server’s chat without sharing its history', async () => {
  const api = { checkSetupLink: async () => ({ ...SERVER, origin: location.origin }), createChat: vi.fn(async () => FAMILY), addServer: async () => FAMILY }
  await show(<SetupDialog link="LINK" title="Family" />, api)
  expect(api.createChat).toHaveBeenCalledExactlyOnceWith('Family', [], false, true)
})

it.each([[[SERVER.origin], 1], [['https://other.example.org'], 0], [[], 0]])('offers a member’s chat only to the replacement of its lost server: %j', async (origins, offered) => {
  const joined = { ...FAMILY, members: [member('alice', { role: 'member' })], replaceable_origins: origins }
  await show(<SetupDialog link="LINK" title={null} />, { checkSetupLink: async () => SERVER }, joined)
  expect(screen.queryAllByRole('button', { name: /^Use it for/u })).toHaveLength(offered)
})

it('tells two chats of one title apart, and offers none that has started anew', async () => {
  const chats = [{ ...FAMILY, id: 'old1', successor: 'new1' }, { ...FAMILY, id: 'new1' }, { ...FAMILY, id: 'twin' }]
  const session = await show(<SetupDialog link="LINK" title={null} />, { checkSetupLink: async () => SERVER })
  act(() => session.store.dispatch({ type: 'opened', node, chats, asOf: 1, at: 1 }))
  const offered = screen.getAllByRole('button', { name: /^Use it for/u })
  expect(offered.map(({ textContent }) => /· (\w+)/u.exec(textContent)?.[1])).toEqual(['new1', 'twin'])
})

it('names the voter for whom a new server waits', async () => {
  const waiting = chat({ mode: 'provisional', waiting_count: 1, members: [member('alice', { council: false }), member('bob', { council: true, online: false })] })
  await show(<ServerRequestLine chat={waiting} request={{ origin: SERVER.origin }} names={new Map()} />, {}, waiting)
  expect(screen.getByRole('status').textContent).toMatch(/Waiting for .?bob.?\./u)
})

it('names the chats that a removal would cut off', async () => {
  await show(<Dependents chat={FAMILY} />, { serverDependents: async () => ({ titles: ['Cleo', 'Garden'] }) })
  expect(screen.getByRole('alert').textContent).toMatch(/Cleo.* and .*Garden/u)
})
